/* A log whose reader has stopped (client/base/log.h). */
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "client/base/log.h"

enum { DEADLINE_S = 20, PIPE_BYTES = 1 << 18 /* four of the largest pages */, LINES = 10000 };

static unsigned count_lines(const char *text)
{
    unsigned count = 0;

    for (; *text != '\0'; text++)
        count += *text == '\n';
    return count;
}

static void lines_that_nobody_reads_are_counted_and_dropped(void **state)
{
    static char before[PIPE_BYTES + 1], after[PIPE_BYTES + 1];
    int ends[2], own = dup(STDERR_FILENO);
    char wanted[64];
    ssize_t size;

    (void)state;
    assert_int_equal(pipe(ends), 0);
    assert_int_equal(fcntl(ends[1], F_SETPIPE_SZ, PIPE_BYTES), PIPE_BYTES);
    alarm(DEADLINE_S);
    dup2(ends[1], STDERR_FILENO);
    for (int i = 0; i < LINES; i++)
        log_error("line %d", i);
    size = read(ends[0], before, PIPE_BYTES);
    log_error("heard again");
    log_error("and again");
    dup2(own, STDERR_FILENO);
    assert_true(size > 0);
    assert_true(read(ends[0], after, PIPE_BYTES) > 0);

    snprintf(wanted, sizeof(wanted), ": %u lines are missing", LINES - count_lines(before));
    assert_non_null(strstr(after, wanted));
    assert_non_null(strstr(after, "heard again"));
    assert_int_equal(count_lines(after), 3);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(lines_that_nobody_reads_are_counted_and_dropped),
    };

    return cmocka_run_group_tests_name("log", tests, NULL, NULL);
}
