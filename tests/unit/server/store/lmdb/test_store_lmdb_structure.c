/* test_store_lmdb_structure.c - damage that is aimed at what holds a store's file together.
 *
 *   test_store_store_lmdb_structure [STORES [FIRST]]
 *
 * Nearly all bytes of a file are under a CRC, or unused, and a blind edit seldom meets one of the
 * few that LMDB goes by. Stores and edits follow from their number, but for the store's identity
 * and for how much of its journal it finds time to merge. */
#include <errno.h>
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "coord/base/bytes.h"
#include "server/store/lmdb/format/check.h"
#include "tests/support/random.h"
#include "tests/unit/server/store/lmdb/lmdb_damage.h"

enum { EDITS = 100, CHANGES_MAX = 400, LATER_CHANGES_MAX = 60 };

/* The format, as in server/store/lmdb/format/pages.c. */
enum {
    PAGE = 4096,
    METAS = 2,
    HEAD_BYTES = 16,
    META_BYTES = 136,
    COMMIT_AT = HEAD_BYTES + META_BYTES - 8, /* the number of a meta's commit */
    FREE_ENTRIES_AT = HEAD_BYTES + 24 + 32,  /* how many lists of free pages it counts */
    DEPTH_AT = 6,                            /* in a tree */
    NODE_BYTES = 8,
    NUMBER_BYTES = 8, /* of a page, or of a commit: the key of a list of free pages */
    TREE_BYTES = 48,
    PAGE_BRANCH = 1,
    PAGE_LEAF = 2,
    NODE_BIG = 1,
    NODE_TREE = 2,
};

static unsigned first_store, store_count = 2;

/* Places in a file of `size` bytes. */
struct targets {
    size_t *at;
    size_t count, size;
};

static void add_targets(struct targets *t, size_t from, size_t count)
{
    assert_true(from + count <= t->size && t->count + count <= t->size);
    for (size_t i = 0; i < count; i++)
        t->at[t->count++] = from + i;
}

/* Its head and key; and where its value tells of pages, the beginning of that. */
static size_t node_structure_bytes(const uint8_t *node, bool is_leaf)
{
    struct sherd_bytes_reader in = sherd_bytes_read((struct sherd_bytes){node, NODE_BYTES});
    size_t value_size = sherd_bytes_take_u32(&in);
    unsigned flags = sherd_bytes_take_u16(&in);
    size_t key_size = sherd_bytes_take_u16(&in), head = NODE_BYTES + key_size;

    if (!is_leaf) return head;
    if (flags & NODE_BIG) return head + NUMBER_BYTES;
    if (!(flags & NODE_TREE) && key_size != NUMBER_BYTES) return head;
    return head + MIN(value_size, TREE_BYTES);
}

static void add_page(struct targets *t, const uint8_t *file, size_t at)
{
    struct sherd_bytes_reader in = sherd_bytes_read((struct sherd_bytes){file + at, PAGE});
    unsigned flags, lower;

    if (sherd_bytes_take_u64(&in) != at / PAGE) return; /* in the middle of a large value */
    add_targets(t, at, HEAD_BYTES);
    sherd_bytes_take_u16(&in); /* unused */
    flags = sherd_bytes_take_u16(&in);
    lower = sherd_bytes_take_u16(&in);
    sherd_bytes_take_u16(&in); /* upper */
    if (flags != PAGE_BRANCH && flags != PAGE_LEAF) return;
    add_targets(t, at + HEAD_BYTES, lower - HEAD_BYTES);
    for (unsigned i = HEAD_BYTES; i < lower; i += sizeof(uint16_t)) {
        size_t node = at + sherd_bytes_take_u16(&in);
        add_targets(t, node, node_structure_bytes(file + node, flags == PAGE_LEAF));
    }
}

static struct targets find_targets(const struct whole *w)
{
    struct targets t = {calloc(w->size, sizeof(*t.at)), 0, w->size};

    assert_non_null(t.at);
    for (size_t i = 0; i < METAS; i++)
        add_targets(&t, i * PAGE, HEAD_BYTES + META_BYTES);
    for (size_t at = METAS * PAGE; at < w->size; at += PAGE)
        add_page(&t, w->data, at);
    return t;
}

/* Mostly a number near the right one: those pass the most checks. */
static uint8_t damage(uint8_t byte, uint64_t *random)
{
    switch (random_next(random) % 6) {
    case 0: return (uint8_t)(byte + 1);
    case 1: return (uint8_t)(byte - 1);
    case 2: return (uint8_t)(byte + random_next(random) % 17 - 8);
    case 3: return (uint8_t)(byte ^ 1u << random_next(random) % 8);
    case 4: return 0;
    default: return UINT8_MAX;
    }
}

/* Half of them have merged records beside their journal, and some of those a dropped partition. */
static struct whole make_store(struct lmdb_fixture *f, unsigned number)
{
    f->random = number;
    lmdb_open(f, 0);
    lmdb_change(f, 1 + (unsigned)(random_next(&f->random) % CHANGES_MAX), 10);
    if (number % 2 == 1) {
        lmdb_merge_all(f);
        if (number % 3 == 1) f->store->ops->drop_partition(f->store, 1);
        lmdb_change(f, (unsigned)(random_next(&f->random) % LATER_CHANGES_MAX), 5);
    }
    return close_whole(f);
}

/* Returns how many of the edits cost something. */
static unsigned damage_store(struct lmdb_fixture *f, unsigned number)
{
    struct whole w = make_store(f, number);
    struct targets t = find_targets(&w);
    uint64_t random = number;
    unsigned noticed = 0;

    for (unsigned i = 0; i < EDITS; i++) {
        size_t at = t.at[random_next(&random) % t.count];
        uint8_t was = w.data[at];

        while (w.data[at] == was)
            w.data[at] = damage(was, &random);
        noticed += lost_of(f, w.data, w.size, &w) != 0;
        w.data[at] = was;
    }
    free(t.at);
    free_whole(&w);
    assert_int_equal(sherd_store_lmdb_remove(f->directory), 0);
    return noticed;
}

static void damaged_structure_is_mended_or_refused(void **state)
{
    unsigned noticed = 0;

    for (unsigned i = first_store; i < first_store + store_count; i++) {
        print_message("store %u\n", i); /* before: LMDB may abort */
        noticed += damage_store(*state, i);
    }
    assert_true(noticed > store_count * EDITS / 10); /* else it aims at nothing */
}

/* Each ends with a commit that changes something. */
static struct whole make_small(struct lmdb_fixture *f, unsigned commits)
{
    assert_int_equal(sherd_store_lmdb_remove(f->directory), 0);
    lmdb_open(f, 0);
    lmdb_change(f, 10 * commits, 10);
    return close_whole(f);
}

/* Less by two, its number makes the last commit look like the one before last. */
static void hide_last_commit(uint8_t *file)
{
    uint8_t *even = &file[COMMIT_AT], *odd = even + PAGE;

    *(*even > *odd ? even : odd) -= 2;
}

static void wrong_number_of_a_commit_does_not_undo_it(void **state)
{
    struct lmdb_fixture *f = *state;

    for (unsigned commits = 1; commits <= 4; commits++) {
        struct whole w = make_small(f, commits);

        hide_last_commit(w.data);
        assert_int_equal(lost_of(f, w.data, w.size, &w), 0);
        free_whole(&w);
    }
}

/* LMDB looks at the numbers for each transaction, and would write over that commit. */
static void nor_does_it_under_an_open_store(void **state)
{
    struct lmdb_fixture *f = *state;
    struct whole w = make_small(f, 3);
    int fd = open(f->data, O_WRONLY | O_CLOEXEC);

    lmdb_open(f, 0);
    assert_false(f->store->was_mended);
    hide_last_commit(w.data);
    assert_int_equal(pwrite(fd, w.data, METAS * PAGE, 0), METAS * PAGE);
    close(fd);
    assert_true(f->store->ops->sync(f->store) < 0);
    assert_int_equal(f->store->ops->sync(f->store), -ENOTRECOVERABLE);
    lmdb_close(f);
    lmdb_open(f, 0);
    assert_true(f->store->was_mended);
    assert_int_equal(go_on(f, &w.content), 0);
    free_whole(&w);
}

static void wrong_depth_of_an_empty_tree_costs_nothing(void **state)
{
    static const char name[] = SHERD_LMDB_DB_JOURNAL;
    struct lmdb_fixture *f = *state;
    struct whole w;

    lmdb_open(f, 0);
    lmdb_change(f, 50, 10);
    lmdb_merge_all(f);
    w = close_whole(f);
    for (uint8_t *at = w.data;
         (at = memmem(at, w.size - (size_t)(at - w.data), name, strlen(name)));) {
        at += strlen(name);
        at[DEPTH_AT] ^= 1;
    }
    assert_int_equal(lost_of(f, w.data, w.size, &w), 0);
    free_whole(&w);
}

/* It has to be mended, and nothing of it is missing. */
static void damage_harmlessly(const struct lmdb_fixture *f, struct whole *w)
{
    for (size_t i = 0; i < METAS; i++)
        w->data[i * PAGE + FREE_ENTRIES_AT] ^= 1;
    write_whole(f->data, w->data, w->size);
}

static void outage_during_a_mend_leaves_the_file(void **state)
{
    struct lmdb_fixture *f = *state;
    struct whole w = make_small(f, 10);
    char copy[sizeof(f->data)];
    int rc;

    damage_harmlessly(f, &w);
    snprintf(copy, sizeof(copy), "%s/new", f->directory);
    spoil_reads_while(copy);
    rc = lmdb_try_open(f, 0);
    spoil_reads_while(NULL);
    assert_int_equal(rc, -EIO);
    lmdb_open(f, 0);
    assert_int_equal(go_on(f, &w.content), 0);
    free_whole(&w);
}

/* Unless they are appended, LMDB leaves pages half empty. */
static void mended_file_is_no_larger(void **state)
{
    enum { KEYS = 1000 };
    static const uint8_t shard[SHERD_STORED_INLINE_MAX];
    struct lmdb_fixture *f = *state;
    struct stat before, after;
    struct whole w;

    lmdb_open(f, 0);
    for (uint64_t i = 1; i <= KEYS; i++) {
        struct sherd_store_key key = {
            1, i, {&i, sizeof(i)}
        };
        lmdb_put(f->store, &key, shard, sizeof(shard), i);
    }
    w = close_whole(f);
    damage_harmlessly(f, &w);
    assert_int_equal(stat(f->data, &before), 0);
    lmdb_open(f, 0);
    assert_int_equal(stat(f->data, &after), 0);
    assert_int_not_equal(after.st_ino, before.st_ino);
    assert_in_range(after.st_size, 0, before.st_size / 8 * 9);
    assert_int_equal(go_on(f, &w.content), 0);
    free_whole(&w);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, lmdb_setup, lmdb_teardown)

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        TEST(wrong_number_of_a_commit_does_not_undo_it),
        TEST(nor_does_it_under_an_open_store),
        TEST(wrong_depth_of_an_empty_tree_costs_nothing),
        TEST(outage_during_a_mend_leaves_the_file),
        TEST(mended_file_is_no_larger),
        TEST(damaged_structure_is_mended_or_refused),
    };

    if (argc > 1) store_count = (unsigned)strtoul(argv[1], NULL, 10);
    if (argc > 2) first_store = (unsigned)strtoul(argv[2], NULL, 10);
    return cmocka_run_group_tests_name("store_lmdb_structure", tests, NULL, NULL);
}
