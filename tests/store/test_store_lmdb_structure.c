/* test_store_lmdb_structure.c - damage that is aimed at what holds a store's file together.
 *
 *   test_store_store_lmdb_structure [STORES [FIRST]]
 *
 * Nearly all bytes of a file are under a CRC, or unused, and a blind edit seldom meets one of the
 * few that LMDB goes by. Stores and edits follow from their number, but for the store's identity
 * and for how much of its journal it finds time to merge. */
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "coord/bytes.h"
#include "tests/store/lmdb_damage.h"
#include "tests/support/random.h"

enum { EDITS = 100, CHANGES_MAX = 400, LATER_CHANGES_MAX = 60 };

/* The format, as in server/store_lmdb_pages.c. */
enum {
    PAGE = 4096,
    METAS = 2,
    META_BYTES = 152,
    HEAD_BYTES = 16,
    NODE_BYTES = 8,
    NUMBER_BYTES = 8, /* of a page, or of a commit: the key of a list of free pages */
    TREE_BYTES = 48,
    PAGE_BRANCH = 1,
    PAGE_LEAF = 2,
    NODE_BIG = 1,
    NODE_TREE = 2,
};

static unsigned first_store, store_count = 8;

/* What is being tried: said if an assertion fails, or LMDB aborts. */
static struct trial {
    unsigned store;
    size_t at;
    uint8_t was, is;
} trial;

/* Places in a file. */
struct targets {
    size_t *at;
    size_t count;
};

static void add_targets(struct targets *t, size_t from, size_t count)
{
    for (size_t i = 0; i < count; i++)
        t->at[t->count++] = from + i;
}

/* Its head and key; and where its value tells of pages, the beginning of that. */
static size_t node_structure_bytes(const uint8_t *node)
{
    struct sherd_bytes_reader in = sherd_bytes_read((struct sherd_bytes){node, NODE_BYTES});
    size_t value_size = sherd_bytes_take_u32(&in);
    unsigned flags = sherd_bytes_take_u16(&in);
    size_t key_size = sherd_bytes_take_u16(&in), head = NODE_BYTES + key_size;

    if (flags & NODE_BIG) return head + NUMBER_BYTES;
    if (!(flags & NODE_TREE) && key_size != NUMBER_BYTES) return head;
    return head + (value_size < TREE_BYTES ? value_size : TREE_BYTES);
}

static void add_page(struct targets *t, const uint8_t *file, size_t at)
{
    struct sherd_bytes_reader in = sherd_bytes_read((struct sherd_bytes){file + at, PAGE});
    unsigned flags, lower;

    if (sherd_bytes_take_u64(&in) != at / PAGE) return; /* in the middle of a large value */
    add_targets(t, at, HEAD_BYTES);
    flags = sherd_bytes_take_u32(&in) >> 16;
    lower = sherd_bytes_take_u32(&in) & UINT16_MAX;
    if (flags != PAGE_BRANCH && flags != PAGE_LEAF) return;
    add_targets(t, at + HEAD_BYTES, lower - HEAD_BYTES);
    for (unsigned i = HEAD_BYTES; i < lower; i += sizeof(uint16_t)) {
        size_t node = at + sherd_bytes_take_u16(&in);
        add_targets(t, node, node_structure_bytes(file + node));
    }
}

static struct targets find_targets(const struct whole *w)
{
    struct targets t = {calloc(w->size, sizeof(*t.at)), 0};

    assert_non_null(t.at);
    for (size_t i = 0; i < METAS; i++)
        add_targets(&t, i * PAGE, META_BYTES);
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
        if (number % 3 == 0) f->store->ops->drop_partition(f->store, 1);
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

        trial = (struct trial){number, at, w.data[at], damage(w.data[at], &random)};
        w.data[at] = trial.is;
        noticed += lost_of(f, w.data, w.size, &w.content) != 0;
        w.data[at] = trial.was;
    }
    free(t.at);
    free_whole(&w);
    assert_int_equal(sherd_store_lmdb_remove(f->directory), 0);
    return noticed;
}

static void damaged_structure_is_mended_or_refused(void **state)
{
    unsigned noticed = 0;

    for (unsigned i = 0; i < store_count; i++)
        noticed += damage_store(*state, first_store + i);
    assert_true(noticed > store_count * EDITS / 10); /* else it aims at nothing */
}

static void tell_trial(void)
{
    print_message("store %u: byte %zu of page %zu was %u, and is %u\n", trial.store,
                  trial.at % PAGE, trial.at / PAGE, trial.was, trial.is);
}

static void on_abort(int signal)
{
    (void)signal;
    tell_trial();
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(damaged_structure_is_mended_or_refused, lmdb_setup,
                                        lmdb_teardown),
    };
    int failed;

    if (argc > 1) store_count = (unsigned)strtoul(argv[1], NULL, 10);
    if (argc > 2) first_store = (unsigned)strtoul(argv[2], NULL, 10);
    signal(SIGABRT, on_abort);
    failed = cmocka_run_group_tests_name("store_lmdb_structure", tests, NULL, NULL);
    if (failed != 0) tell_trial();
    return failed;
}
