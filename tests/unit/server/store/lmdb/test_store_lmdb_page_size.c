/* The durable store under a kernel with pages of 64 KiB, as some for arm64 have. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <unistd.h>

#include <cmocka.h>

#include "tests/unit/server/store/lmdb/lmdb_fixture.h"

long __sysconf(int name);

static bool is_pretending; /* not before main(): a sanitizer asks, too */

/* In the place of the C library's, also for LMDB. */
SHERD_API __attribute__((no_sanitize("address", "undefined"))) long sysconf(int name)
{
    return is_pretending && name == _SC_PAGESIZE ? 64 << 10 : __sysconf(name);
}

static void a_map_may_grow(void **state)
{
    static const uint8_t map[500000];
    struct lmdb_fixture *f = *state;

    is_pretending = true;
    lmdb_open(f, 0);
    is_pretending = false;
    for (uint16_t i = 0; i < 256; i++) /* small notes, beside the large pieces of the others */
        f->store->ops->drop_partition(f->store, i);
    for (size_t size = 25000; size <= sizeof(map); size += 6100) {
        struct sherd_bytes bytes = {map, size}, fewer = {map, size / 5};

        assert_int_equal(f->store->ops->save(f->store, SHERD_NOTE_NODE, fewer), 0);
        assert_int_equal(f->store->ops->save(f->store, SHERD_NOTE_MAP, bytes), 0);
        assert_int_equal(f->store->ops->sync(f->store), 0);
    }
    lmdb_close(f);
    lmdb_open(f, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_map_may_grow, lmdb_setup, lmdb_teardown),
    };

    return cmocka_run_group_tests_name("store_lmdb_page_size", tests, NULL, NULL);
}
