/* test_loopback.c - the connection on which the benchmark asks its rivals. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio_ext.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

#include "bench/loopback.h"

/* Else a rival pays for many system calls, where sherd has one. */
static void a_batch_of_small_values_leaves_at_once(void **state)
{
    static const char value[1024];
    char port[BENCH_PORT_SIZE];
    struct bench_link link;
    int listener;

    (void)state;
    assert_int_equal(bench_port_choose(port), 0);
    listener = bench_port_listen((uint16_t)atoi(port));
    assert_true(listener >= 0);
    assert_int_equal(bench_link_open(port, sizeof(value), &link), 0);
    for (int i = 0; i < 64; i++)
        assert_int_equal(fwrite(value, sizeof(value), 1, link.out), 1);
    assert_int_equal(__fpending(link.out), 64 * sizeof(value));
    assert_true(__fbufsize(link.in) >= 64 * sizeof(value));
    close(listener);
    __fpurge(link.out);
    bench_link_close(&link);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_batch_of_small_values_leaves_at_once)};

    return cmocka_run_group_tests_name("loopback", tests, NULL, NULL);
}
