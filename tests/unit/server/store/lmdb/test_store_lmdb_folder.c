/* What an operator may do to the folder of a durable store. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "tests/unit/server/store/lmdb/lmdb_fixture.h"

enum { PATH_SIZE = 128, SYNC_MS = 1000 };

static uint64_t keys_of(const struct lmdb_fixture *f)
{
    struct sherd_store_stats stats;

    f->store->ops->stats(f->store, &stats);
    return stats.keys;
}

/* Opens and fills it. Returns how many keys it has. */
static uint64_t fill(struct lmdb_fixture *f)
{
    lmdb_open(f, SYNC_MS);
    lmdb_change(f, 50, 10);
    assert_int_equal(f->store->ops->sync(f->store), 0);
    assert_true(keys_of(f) > 0);
    return keys_of(f);
}

static void renamed_while_open_it_is_closed_in_order(void **state)
{
    struct lmdb_fixture *f = *state;
    uint64_t keys = fill(f);
    char other[PATH_SIZE];

    snprintf(other, sizeof(other), "%s.other", f->directory);
    assert_int_equal(rename(f->directory, other), 0);
    lmdb_close(f);
    assert_int_equal(rename(other, f->directory), 0);
    lmdb_open(f, SYNC_MS);
    assert_int_equal(keys_of(f), keys);
}

static void without_its_identity_it_is_not_called_damaged(void **state)
{
    struct lmdb_fixture *f = *state;
    uint64_t keys = fill(f);
    char identity[PATH_SIZE], other[PATH_SIZE];

    lmdb_close(f);
    snprintf(identity, sizeof(identity), "%s/identity", f->directory);
    snprintf(other, sizeof(other), "%s/other", f->directory);
    assert_int_equal(rename(identity, other), 0);
    assert_int_equal(lmdb_try_open(f, SYNC_MS), -EIDRM);
    write_whole(identity, "", 0);
    assert_int_equal(lmdb_try_open(f, SYNC_MS), -EIDRM);
    assert_int_equal(rename(other, identity), 0);
    lmdb_open(f, SYNC_MS);
    assert_int_equal(keys_of(f), keys);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(renamed_while_open_it_is_closed_in_order, lmdb_setup,
                                        lmdb_teardown),
        cmocka_unit_test_setup_teardown(without_its_identity_it_is_not_called_damaged, lmdb_setup,
                                        lmdb_teardown),
    };

    return cmocka_run_group_tests_name("store_lmdb_folder", tests, NULL, NULL);
}
