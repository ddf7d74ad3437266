/* The meters of the gateway's threads: their sum, their bound, and what counts as stuck. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "client/gateway/core/meter.h"
#include "client/metrics/text.h"

static void assert_reports(const struct gateway_meters *all, const char *line)
{
    struct sherd_metrics out = {0};

    gateway_meters_report(all, &out);

    char *text = sherd_metrics_finish(&out);
    assert_non_null(text);
    assert_non_null(strstr(text, line));
    free(text);
}

static void threads_are_added_up(void **state)
{
    struct gateway_meters *all = gateway_meters_new(2);
    struct gateway_labels labels = {"redis", "get", "shop"};

    (void)state;
    gateway_meter_count(gateway_meters_take(all), labels, SHERD_NO_QUORUM, 1000000);
    gateway_meter_count(gateway_meters_take(all), labels, SHERD_NO_QUORUM, 2000000);
    assert_reports(all, "outcome=\"no_quorum\",namespace=\"shop\"} 2\n");
    assert_reports(all, "_sum{protocol=\"redis\",kind=\"get\",namespace=\"shop\"} 3");
    gateway_meters_free(all);
}

static void series_beyond_the_limit_lose_their_namespace(void **state)
{
    struct gateway_meters *all = gateway_meters_new(1);
    struct gateway_meter *meter = gateway_meters_take(all);
    char name[SHERD_NS_NAME_SIZE];
    struct gateway_labels labels = {"http", "get_value", name};

    (void)state;
    for (int i = 0; i < GATEWAY_SERIES_MAX + 5; i++) {
        (void)snprintf(name, sizeof(name), "n%d", i);
        gateway_meter_count(meter, labels, SHERD_OK, 1);
    }
    labels.ns = "n0";
    gateway_meter_count(meter, labels, SHERD_OK, 1);
    assert_reports(all, "outcome=\"ok\",namespace=\"\"} 5\n");
    assert_reports(all, "outcome=\"ok\",namespace=\"n0\"} 2\n");
    gateway_meters_free(all);
}

static void only_a_thread_in_an_old_turn_is_stuck(void **state)
{
    struct gateway_meters *all = gateway_meters_new(2);

    (void)state;
    gateway_meter_set_busy(gateway_meters_take(all), 9000);

    struct gateway_meter *second = gateway_meters_take(all);
    assert_false(gateway_meters_are_stuck(all, 5000));
    gateway_meter_set_busy(second, 1000);
    assert_true(gateway_meters_are_stuck(all, 5000));
    gateway_meter_set_busy(second, 0);
    assert_false(gateway_meters_are_stuck(all, 5000));
    gateway_meters_free(all);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(threads_are_added_up),
        cmocka_unit_test(series_beyond_the_limit_lose_their_namespace),
        cmocka_unit_test(only_a_thread_in_an_old_turn_is_stuck),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
