/* The copy that fetches ahead copies what memcpy would, and touches nothing else. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "coord/base/prefetch.h"

enum {
    SIZE_MAX_TRIED = SHERD_COPY_AHEAD_MIN + SHERD_AHEAD_BYTES,
    ROOM = SIZE_MAX_TRIED + 2 * SHERD_LINE_BYTES
};

static void every_size_is_copied_exactly(void **state)
{
    static uint8_t from[ROOM], to[ROOM], expected[ROOM];

    (void)state;
    sherd_copy_uncached(NULL, NULL, 0); /* for the sanitizer to judge */
    for (size_t i = 0; i < ROOM; i++)
        from[i] = (uint8_t)(1 + i % 251); /* never 0, and no line like the next */
    for (size_t size = 0; size <= SIZE_MAX_TRIED; size++) {
        size_t to_at = size % 61, from_at = size % 59;

        memset(to, 0, ROOM);
        memset(expected, 0, ROOM);
        memcpy(expected + to_at, from + from_at, size);
        sherd_copy_uncached(to + to_at, from + from_at, size);
        if (memcmp(to, expected, ROOM) != 0) fail_msg("%zu bytes", size);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(every_size_is_copied_exactly)};

    return cmocka_run_group_tests_name("prefetch", tests, NULL, NULL);
}
