/* A durable store in a process that has few addresses, as under `ulimit -v`. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <unistd.h>

#include <cmocka.h>

#include "server/store/lmdb/lmdb.h"
#include "tests/unit/server/store/lmdb/lmdb_fixture.h"

static struct sherd_lmdb_turn *turn_of(struct lmdb_fixture *f)
{
    return sherd_lmdb_turn_of(f->store);
}

/* Beside those that it has now, which with a sanitizer are terabytes. */
static void leave_addresses(uint64_t bytes)
{
    FILE *in = fopen("/proc/self/statm", "re");
    char pages[128];
    struct rlimit limit;

    assert_non_null(in);
    assert_non_null(fgets(pages, sizeof(pages), in));
    fclose(in);
    assert_int_equal(getrlimit(RLIMIT_AS, &limit), 0);
    limit.rlim_cur = strtoull(pages, NULL, 10) * (uint64_t)sysconf(_SC_PAGESIZE) + bytes;
    if (limit.rlim_cur > limit.rlim_max) skip();
    assert_int_equal(setrlimit(RLIMIT_AS, &limit), 0);
}

static int teardown(void **state)
{
    struct rlimit limit;

    if (getrlimit(RLIMIT_AS, &limit) < 0) return -1;
    limit.rlim_cur = limit.rlim_max;
    return setrlimit(RLIMIT_AS, &limit) < 0 ? -1 : lmdb_teardown(state);
}

static bool has_room_for_a_value(struct lmdb_fixture *f)
{
    turn_of(f)->space->asked_us = 0;
    assert_int_equal(f->store->ops->sync(f->store), 0);
    return f->store->ops->has_room(f->store, 1, 1, false);
}

static bool has_room_for_a_delete(struct lmdb_fixture *f)
{
    return f->store->ops->has_room(f->store, 1, 0, true);
}

static void the_reserve_is_kept_of_a_map_that_cannot_grow(void **state)
{
    const uint64_t small = 8 << 20; /* less than the least reserve */
    struct lmdb_fixture *f = *state;

    lmdb_open(f, 0);
    sherd_lmdb_env_close(turn_of(f)->env);
    turn_of(f)->env->map_bytes = small;
    assert_true(has_room_for_a_value(f));
    leave_addresses(small);
    assert_false(has_room_for_a_value(f));
    assert_true(has_room_for_a_delete(f));
}

static void a_file_above_its_map_gets_pages_to_spare(void **state)
{
    struct lmdb_fixture *f = *state;

    lmdb_open(f, 0);
    sherd_lmdb_env_close(turn_of(f)->env);
    turn_of(f)->env->map_bytes = 4096;
    lmdb_change(f, 50, 50);
}

static void a_map_that_had_grown_is_as_large_again(void **state)
{
    struct lmdb_fixture *f = *state;
    uint64_t first;

    leave_addresses(UINT64_C(4) << 30);
    lmdb_open(f, 0);
    first = turn_of(f)->env->map_bytes;
    lmdb_close(f);
    assert_int_equal(truncate(f->data, (off_t)first), 0);
    leave_addresses(3 * first + first / 8);
    lmdb_open(f, 0);
    assert_int_equal(turn_of(f)->env->map_bytes, 2 * first);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_reserve_is_kept_of_a_map_that_cannot_grow, lmdb_setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(a_file_above_its_map_gets_pages_to_spare, lmdb_setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(a_map_that_had_grown_is_as_large_again, lmdb_setup,
                                        teardown),
    };

    return cmocka_run_group_tests_name("store_lmdb_addresses", tests, NULL, NULL);
}
