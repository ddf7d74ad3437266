/* test_store_lmdb_damage.c - a durable store whose file is not what was written: it says so, or
 * what it gives is right, or it says which shard is not. */
#include <errno.h>
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>
#include <sherd/ecc.h>

#include "server/store/lmdb/format/pages.h"
#include "server/store/lmdb/lmdb.h"
#include "tests/support/random.h"
#include "tests/unit/server/store/lmdb/lmdb_damage.h"
#include "tests/unit/server/store/store_model.h"

#define LEN(a) (sizeof(a) / sizeof((a)[0]))

enum {
    CHANGES = 400,
    OLD_FILES = 12,
    PAGE = 4096,
    HEADS = 64, /* bytes at the start of a page: its head, and where its nodes are */
};

static struct whole make_whole(struct lmdb_fixture *f)
{
    lmdb_open(f, 0);
    lmdb_change(f, CHANGES, 10);
    return close_whole(f);
}

static int is_refused(struct lmdb_fixture *f, const void *data, size_t size,
                      const struct whole *then)
{
    return lost_of(f, data, size, then) != 0;
}

/* Whether opening the first `size` bytes makes another file. No record may be missing in it, and
 * shards only if the file was cut. */
static int is_made_anew(struct lmdb_fixture *f, const struct whole *w, size_t size)
{
    struct stat before, after;
    struct content now = {0};

    lmdb_files_restore(f, w->files);
    write_whole(f->data, w->data, size);
    assert_int_equal(stat(f->data, &before), 0);
    lmdb_open(f, 0);
    assert_int_equal(stat(f->data, &after), 0);
    assert_int_equal(content_read(f->store, &now), 0);
    assert_true(content_equals(&now, &w->content, size < w->size));
    content_free(&now);
    assert_int_equal(go_on(f, &w->content), 0);
    lmdb_close(f);
    return before.st_ino != after.st_ino;
}

static void cut_file_is_refused(void **state)
{
    struct lmdb_fixture *f = *state;
    struct whole w = make_whole(f);
    const size_t sizes[] = {
        0, 1, 100, PAGE, 2 * PAGE, 3 * PAGE, w.size / 2, w.size / 4 * 3, w.size - PAGE, w.size - 1};
    int refused = 0;

    for (size_t i = 0; i < LEN(sizes); i++) /* it may have lost nothing but shards */
        refused += is_refused(f, w.data, sizes[i], &w) || is_made_anew(f, &w, sizes[i]);
    assert_true(refused >= 8);
    assert_int_equal(is_refused(f, w.data, w.size, &w), 0);
    free_whole(&w);
}

static unsigned flips = 1000;

/* A third of them anywhere, a third where pages begin, a third in the two metas. */
static size_t some_byte(uint64_t *random, size_t size, unsigned number)
{
    size_t any = random_next(random) % size;

    if (number % 3 == 0) return any;
    if (number % 3 == 1) return any / PAGE * PAGE + any % HEADS;
    return any % 2 * PAGE + any / 2 % 160;
}

static void flipped_bits_are_noticed(void **state)
{
    struct lmdb_fixture *f = *state;
    struct whole w = make_whole(f);
    uint64_t random = 99;
    unsigned noticed = 0, all = 0, forgotten = 0;

    for (unsigned i = 0; i < flips; i++) {
        size_t at = some_byte(&random, w.size, i);
        unsigned char bit = (unsigned char)(1u << random_next(&random) % 8);
        w.data[at] ^= bit;
        unsigned lost = lost_of(f, w.data, w.size, &w);
        w.data[at] ^= bit;
        noticed += lost != 0;
        if (at >= 2 * PAGE) all += lost == LOST_ALL; /* without the metas there is nothing */
        if (lost != LOST_ALL) forgotten += lost;
    }
    assert_true(noticed > flips / 8);
    assert_true(forgotten > flips / 20);
    assert_true(all < flips / 50);
    assert_int_equal(is_refused(f, w.data, w.size, &w), 0);
    free_whole(&w);
}

static void what_cannot_be_read_is_damage(void **state)
{
    struct lmdb_fixture *f = *state;
    struct whole w = make_whole(f);
    unsigned partly_lost = 0;

    for (size_t at = 2 * PAGE; at < w.size; at += 3 * PAGE) {
        spoil_sector((off_t)at);
        unsigned lost = lost_of(f, w.data, w.size, &w);
        partly_lost += lost != 0 && lost != LOST_ALL;
    }
    assert_true(partly_lost >= 3); /* few pages are of records */
    free_whole(&w);
}

/* A page that is as it was some syncs ago: a write that never arrived. Not the metas: the file of a
 * disk that forgot the last of them is the file of one sync before. */
static void lost_writes_are_noticed(void **state)
{
    struct lmdb_fixture *f = *state;
    unsigned char *old[OLD_FILES];
    size_t sizes[OLD_FILES];
    struct whole w;
    int refused = 0;

    lmdb_open(f, 0);
    lmdb_change(f, CHANGES, 10);
    for (unsigned i = 0; i < OLD_FILES; i++) {
        static const uint8_t map[3 * PAGE]; /* of several pieces; old ones have another size */
        struct sherd_bytes note = {map, sizeof(map) - i};

        assert_int_equal(f->store->ops->save(f->store, SHERD_NOTE_MAP, note), 0);
        assert_int_equal(f->store->ops->sync(f->store), 0);
        old[i] = read_whole(f->data, &sizes[i]);
        lmdb_change(f, 3, 1000);
    }
    w = close_whole(f);
    for (unsigned i = 0; i < OLD_FILES; i++) {
        for (size_t at = 2 * PAGE; at + PAGE <= w.size && at + PAGE <= sizes[i]; at += PAGE) {
            unsigned char page[PAGE];
            if (memcmp(w.data + at, old[i] + at, PAGE) == 0) continue;
            memcpy(page, w.data + at, PAGE);
            memcpy(w.data + at, old[i] + at, PAGE);
            refused += is_refused(f, w.data, w.size, &w);
            memcpy(w.data + at, page, PAGE);
        }
        free(old[i]);
    }
    assert_true(refused > 10);
    free_whole(&w);
}

/* The longest list of free pages, and a page that is in use. */
struct pages {
    struct sherd_lmdb_tree records;
    uint8_t list[PAGE];
    size_t list_size;
};

static int find_records(void *context, const struct sherd_lmdb_node *node)
{
    struct pages *p = context;

    if (*(const char *)node->key.data == 'r') sherd_lmdb_pages_tree(node->value, &p->records);
    return 0;
}

static int find_list(void *context, const struct sherd_lmdb_node *node)
{
    struct pages *p = context;

    if (node->value.size <= p->list_size || node->value.size > sizeof(p->list)) return 0;
    p->list_size = node->value.size;
    memcpy(p->list, node->value.data, node->value.size);
    return 0;
}

/* What is free, LMDB writes to: a page in use must not be. Nor may one be free twice. */
static void page_in_use_is_not_free(void **state)
{
    struct lmdb_fixture *f = *state;
    struct whole w = make_whole(f);
    struct sherd_lmdb_pages file;
    struct pages p = {0};
    unsigned char *at = w.data;
    int found = 0, fd = open(f->data, O_RDONLY | O_CLOEXEC);

    assert_true(fd >= 0);
    assert_int_equal(sherd_lmdb_pages_open(&file, fd, SHERD_LMDB_HIGHER), 0);
    assert_int_equal(sherd_lmdb_pages_walk(&file, &file.newest.main, 0, find_records, &p), 0);
    assert_int_equal(sherd_lmdb_pages_walk(&file, &file.newest.free, 0, find_list, &p), 0);
    sherd_lmdb_pages_close(&file);
    close(fd);
    assert_true(p.list_size >= 3 * sizeof(uint64_t)); /* how many, and the pages */
    while ((at = memmem(at, w.size - (size_t)(at - w.data), p.list, p.list_size))) {
        unsigned char *first = at + sizeof(uint64_t);
        memcpy(first, &p.records.root, sizeof(uint64_t));
        found += is_made_anew(f, &w, w.size);
        memcpy(first, p.list + 2 * sizeof(uint64_t), sizeof(uint64_t));
        found += is_made_anew(f, &w, w.size);
        memcpy(at, p.list, p.list_size);
        at++;
    }
    assert_int_equal(found, 2); /* in one place; elsewhere the list is of another time */
    free_whole(&w);
}

/* Keys in the database that nobody counted, or that are gone. */

static const struct sherd_store_key some_key = {
    3, 33, {"some", 4}
};

static const struct sherd_stored_name some_name = {3, 0, 33};

enum meddling { LOSE_RECORD, LOSE_ENTRY, LOSE_SHARD, CUT_SHARD, ADD_SHARD };

/* Changes the database without counting, as if by itself. */
static void meddle(struct sherd_lmdb_turn *m, enum meddling how, size_t shard_size)
{
    const uint64_t back = how == ADD_SHARD ? 0 : SHERD_STORED_HEADER_BYTES + shard_size;
    uint64_t address = htobe64(m->metadata->now.next_id - back); /* of the last shard of the tail */
    MDB_val key = {sizeof(address), &address}, value = sherd_lmdb_val("short", 5);

    assert_int_equal(sherd_lmdb_turn_begin(m), 0);
    if (how == LOSE_RECORD) {
        assert_int_equal(mdb_drop(m->env->txn, m->env->records, 0), 0);
    } else if (how == LOSE_ENTRY) { /* of what comes back all is right, but that it is old */
        assert_int_equal(mdb_drop(m->env->txn, m->env->journal, 0), 0);
    } else if (how == LOSE_SHARD) {
        assert_int_equal(mdb_del(m->env->txn, m->env->shards, &key, NULL), 0);
    } else {
        assert_int_equal(mdb_put(m->env->txn, m->env->shards, &key, &value, 0), 0);
    }
    assert_int_equal(sherd_lmdb_turn_commit(m), 0);
}

static void what_does_not_add_up_is_noticed(void **state)
{
    static const struct {
        enum meddling how;
        bool has_record, has_shard;
    } rows[] = {
        {LOSE_RECORD, false, false},
        {LOSE_ENTRY,  false, false},
        {LOSE_SHARD,  true,  false},
        {CUT_SHARD,   true,  false},
        {ADD_SHARD,   true,  true },
    };
    static const uint8_t shard[3000];
    struct lmdb_fixture *f = *state;
    struct sherd_record record;

    for (size_t i = 0; i < LEN(rows); i++) {
        lmdb_open(f, 0);
        lmdb_put(f->store, &some_key, shard, sizeof(shard), 1);
        lmdb_merge_all(f);
        if (rows[i].how != LOSE_RECORD) lmdb_put(f->store, &some_key, shard, sizeof(shard), 2);
        meddle(sherd_lmdb_turn_of(f->store), rows[i].how, sizeof(shard));
        lmdb_close(f);
        lmdb_open(f, 0);
        assert_int_equal(f->store->ops->load(f->store, &some_key, false, &record),
                         rows[i].has_record ? 0 : -EUCLEAN);
        assert_int_equal(drop_forgotten(f->store), !rows[i].has_record);
        assert_int_equal(f->store->ops->load(f->store, &some_key, true, &record), 0);
        assert_int_equal(record.count, rows[i].has_record);
        assert_int_equal(f->store->damaged, rows[i].has_record && !rows[i].has_shard);
        assert_int_equal(f->store->lacking[0], f->store->damaged << some_key.partition);
        lmdb_put(f->store, &some_key, shard, sizeof(shard), 3); /* and it can be repaired */
        lmdb_close(f);
        assert_int_equal(sherd_store_lmdb_remove(f->directory), 0);
    }
}

/* Nodes write their shards of the same keys in the same order: their files are alike, page by page.
 * Whichever part is the other's, its shard is never taken for this one's. */
static void pages_of_another_store_are_noticed(void **state)
{
    struct lmdb_fixture *f = *state;
    struct whole both[2], *own = &both[1];

    for (uint8_t i = 0; i < 2; i++) {
        assert_int_equal(sherd_store_lmdb_remove(f->directory), 0);
        lmdb_open(f, 0);
        lmdb_put(f->store, &some_key, &i, 1, 1);
        both[i] = close_whole(f);
    }
    assert_int_equal(own->size, both[0].size);
    for (size_t at = own->size - PAGE; at > 0; at -= PAGE) {
        struct sherd_record record;
        memcpy(own->data + at, both[0].data + at, PAGE);
        write_whole(f->data, own->data, own->size);
        if (lmdb_try_open(f, 0) == -EUCLEAN) continue;
        if (f->store->ops->load(f->store, &some_key, true, &record) == 0)
            assert_memory_equal(record.entries[0].shard.data, "\1", 1);
        lmdb_close(f);
    }
    free_whole(&both[0]);
    free_whole(own);
}

/* Damage that is met later */

static void damaged_shard_is_not_shown(void **state)
{
    struct lmdb_fixture *f = *state;
    static const size_t sizes[] = {2000, 5000, 60000};
    uint8_t *shard = malloc(60000);
    struct sherd_record record;

    assert_non_null(shard);
    memset(shard, 0x5a, 60000);
    for (size_t i = 0; i < LEN(sizes); i++) {
        struct sherd_change none = {.committed = 1};
        lmdb_open(f, 0);
        lmdb_put(f->store, &some_key, shard, sizes[i], i + 1);
        lmdb_close(f);
        flip_in_file(f, shard, 1000);
        lmdb_open(f, 0);
        assert_int_equal(f->store->ops->load(f->store, &some_key, false, &record), 0);
        assert_true(record.entries[0].has_shard);
        assert_int_equal(f->store->damaged, 0);
        assert_int_equal(f->store->ops->load(f->store, &some_key, true, &record), 0);
        assert_int_equal(f->store->damaged, 1);
        assert_false(record.entries[0].has_shard);
        assert_null(record.entries[0].shard.data);
        /* Everything else goes on, and the bytes are still there for whoever wants to look. */
        assert_int_equal(f->store->ops->apply(f->store, &some_key, &record, &none, NULL), 0);
        assert_int_equal(f->store->ops->load(f->store, &some_key, true, &record), 0);
        assert_int_equal(f->store->damaged, 1);
        assert_true(record.entries[0].committed);
        assert_int_equal(f->store->ops->strip(f->store, &some_key, record.entries[0].handle), 0);
        assert_int_equal(f->store->ops->load(f->store, &some_key, true, &record), 0);
        assert_int_equal(f->store->damaged, 0);
        assert_int_equal(f->store->ops->sync(f->store), 0);
        lmdb_close(f);
    }
    free(shard);
}

/* A record that goes bad under an open store: its partition is damaged, until it is dropped. */
static void damage_while_open_costs_the_partition(void **state)
{
    struct lmdb_fixture *f = *state;
    struct sherd_store_key key, cursor = {.partition = 3};
    struct sherd_record record;
    uint8_t shard[200];

    memset(shard, 0x5a, sizeof(shard));
    for (int i = 0; i < 4; i++) {
        bool by_next = i % 2, is_merged = i / 2;
        lmdb_open(f, 0);
        lmdb_put(f->store, &some_key, shard, sizeof(shard), 1);
        flip_in_file(f, shard, sizeof(shard));
        if (is_merged) lmdb_merge_all(f);
        if (by_next)
            assert_int_equal(f->store->ops->next(f->store, 3, &cursor, false, &key, &record),
                             -EUCLEAN);
        else
            assert_int_equal(f->store->ops->load(f->store, &some_key, false, &record), -EUCLEAN);
        assert_int_equal(f->store->ops->fault(f->store), 0);
        f->store->ops->drop_partition(f->store, 3);
        assert_int_equal(f->store->ops->sync(f->store), 0);
        assert_int_equal(f->store->ops->load(f->store, &some_key, false, &record), 0);
        assert_int_equal(record.count, 0);
        lmdb_close(f);
        lmdb_open(f, 0);
        assert_int_equal(drop_forgotten(f->store), 0);
        lmdb_close(f);
        assert_int_equal(sherd_store_lmdb_remove(f->directory), 0);
    }
}

/* Were it taken for an entry that nobody needs, the value before would be all that is left. */
static void entry_with_a_damaged_key_is_not_thrown_away(void **state)
{
    struct lmdb_fixture *f = *state;
    static const uint8_t shard[100];
    uint8_t key[SHERD_STORED_NUMBERED_KEY_BYTES];

    lmdb_open(f, 0);
    lmdb_put(f->store, &some_key, shard, sizeof(shard), 1);
    lmdb_merge_all(f);
    lmdb_put(f->store, &some_key, shard, sizeof(shard), 2);
    sherd_stored_numbered_key(2, some_name, key);
    flip_in_file(f, key + 9, sizeof(key) - 9); /* now it is of another partition */
    sherd_lmdb_turn_of(f->store)->committed_us = 0;
    assert_int_equal(f->store->ops->sync(f->store), -EIO);
    lmdb_close(f);
    lmdb_open(f, 0);
    assert_true(f->store->forgotten[0] >> some_key.partition & 1);
}

/* The journal has 1, 3, 3, 4. Its keys still ascend, as the second 3 is of a later partition. */
static void entry_with_the_number_of_the_next_is_mended(void **state)
{
    struct lmdb_fixture *f = *state;
    struct sherd_store_key later = some_key;
    uint8_t key[SHERD_STORED_NUMBERED_KEY_BYTES];
    struct content content;

    lmdb_open(f, 0);
    later.partition++;
    for (uint8_t i = 1; i <= 4; i++)
        lmdb_put(f->store, i <= 2 ? &some_key : &later, &i, 1, i);
    assert_int_equal(content_read(f->store, &content), 0);
    lmdb_close(f); /* without another sync, which might merge them */
    sherd_stored_numbered_key(2, some_name, key);
    flip_in_file(f, key + 7, sizeof(key) - 7);
    lmdb_open(f, 0);
    assert_int_equal(go_on(f, &content), 0);
    content_free(&content);
}

/* A segment is deleted, or loses its second half, while the store is closed. */
static void missing_segment_costs_only_its_shards(void **state)
{
    static const uint8_t shard[100000]; /* too large for the tail */
    struct lmdb_fixture *f = *state;
    struct sherd_store_key other = some_key;
    struct sherd_record record;
    char path[192];

    snprintf(path, sizeof(path), "%s/segment-0000000000000001", f->directory);
    other.partition++;
    for (int is_cut = 0; is_cut < 2; is_cut++) {
        lmdb_open(f, 0);
        lmdb_put(f->store, &other, shard, sizeof(shard), 1);
        lmdb_put(f->store, &some_key, shard, sizeof(shard), 1);
        lmdb_close(f);
        assert_int_equal(is_cut ? truncate(path, sizeof(shard) * 3 / 2) : unlink(path), 0);
        lmdb_open(f, 0);
        assert_int_equal(f->store->lacking[0], (is_cut ? 1 : 3) << some_key.partition);
        assert_int_equal(f->store->ops->load(f->store, &some_key, true, &record), 0);
        assert_true(record.count == 1 && f->store->damaged == 1 && f->store->unreadable == 0);
        lmdb_put(f->store, &some_key, shard, sizeof(shard), 2); /* the repair */
        lmdb_close(f);
        lmdb_open(f, 0);
        assert_int_equal(f->store->lacking[0], !is_cut << other.partition);
        assert_int_equal(f->store->ops->load(f->store, &other, true, &record), 0);
        assert_int_equal(f->store->damaged, !is_cut);
        lmdb_close(f);
        assert_int_equal(sherd_store_lmdb_remove(f->directory), 0);
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, lmdb_setup, lmdb_teardown)

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        TEST(cut_file_is_refused),
        TEST(flipped_bits_are_noticed),
        TEST(lost_writes_are_noticed),
        TEST(what_does_not_add_up_is_noticed),
        TEST(damaged_shard_is_not_shown),
        TEST(missing_segment_costs_only_its_shards),
        TEST(damage_while_open_costs_the_partition),
        TEST(page_in_use_is_not_free),
        TEST(what_cannot_be_read_is_damage),
        TEST(pages_of_another_store_are_noticed),
        TEST(entry_with_a_damaged_key_is_not_thrown_away),
        TEST(entry_with_the_number_of_the_next_is_mended),
    };

    if (argc > 1 && strcmp(argv[1], "--small") == 0) flips /= 4;
    return cmocka_run_group_tests_name("store_lmdb_damage", tests, NULL, NULL);
}
