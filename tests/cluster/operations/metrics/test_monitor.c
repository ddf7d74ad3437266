/* What a real cluster cannot show quickly: a service that is stuck for minutes, and the exact text
 * of awkward labels and of histograms. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "client/metrics/histogram.h"
#include "server/monitor/health.h"

static void only_a_long_hang_fails_liveness(void **state)
{
    static const struct {
        uint64_t stuck_ms;
        enum sherd_standing standing;
        bool refuses, is_live, is_ready;
    } cases[] = {
        {0,      SHERD_STANDING_SERVING,     false, true,  true },
        {0,      SHERD_STANDING_SERVING,     true,  true,  false},
        {0,      SHERD_STANDING_NO_MAP,      false, true,  false},
        {0,      SHERD_STANDING_UNCONFIRMED, false, true,  false},
        {119000, SHERD_STANDING_SERVING,     false, true,  false},
        {120000, SHERD_STANDING_SERVING,     false, false, false},
    };
    static struct sherd_progress progress;
    static struct sherd_signals signals;
    struct sherd_vitals vitals = {true, &progress, &signals};

    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
        progress.stuck_ms = cases[i].stuck_ms;
        progress.standing = cases[i].standing;
        signals.refuses = cases[i].refuses;
        assert_int_equal(sherd_health_check(&vitals, SHERD_PROBE_LIVE).is_ok, cases[i].is_live);
        assert_int_equal(sherd_health_check(&vitals, SHERD_PROBE_READY).is_ok, cases[i].is_ready);
        assert_true(sherd_health_check(&vitals, SHERD_PROBE_STARTED).is_ok);
    }
}

static void samples_are_escaped_and_grouped(void **state)
{
    struct sherd_metrics m = {0};
    char *text;

    (void)state;
    sherd_metrics_add(&m, SHERD_METRIC_HITS, SHERD_LABELS("a\"b\\c\nd"), UINT64_MAX);
    sherd_metrics_add_real(&m, SHERD_METRIC_CLOCK_SKEW, NULL, -0.25);
    sherd_metrics_add(&m, SHERD_METRIC_HITS, SHERD_LABELS("e"), 0);
    text = sherd_metrics_finish(&m);
    assert_non_null(strstr(text,
                           "# TYPE sherd_hits_total counter\n"
                           "sherd_hits_total{namespace=\"a\\\"b\\\\c\\nd\"} 18446744073709551615\n"
                           "sherd_hits_total{namespace=\"e\"} 0\n"));
    assert_non_null(strstr(text, "\nsherd_clock_skew_seconds -0.25\n"));
    free(text);
}

static void buckets_are_cumulative_and_include_their_bound(void **state)
{
    static const char *const lines[] = {"le=\"5e-05\"} 0\n",
                                        "le=\"0.0001\"} 1\n",
                                        "le=\"0.00025\"} 2\n",
                                        "le=\"10\"} 2\n",
                                        "le=\"+Inf\"} 3\n",
                                        "_sum{namespace=\"n\",kind=\"get\"} 11.000201\n",
                                        "_count{namespace=\"n\",kind=\"get\"} 3\n"};
    struct sherd_histogram histogram = {0};
    struct sherd_metrics m = {0};
    char *text;

    (void)state;
    sherd_histogram_add(&histogram, 100);
    sherd_histogram_add(&histogram, 101);
    sherd_histogram_add(&histogram, 11000000);
    sherd_metrics_add_histogram(&m, SHERD_METRIC_OPERATION_DURATION, SHERD_LABELS("n", "get"),
                                &histogram);
    text = sherd_metrics_finish(&m);
    for (size_t i = 0; i < sizeof(lines) / sizeof(*lines); i++)
        assert_non_null(strstr(text, lines[i]));
    free(text);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_long_hang_fails_liveness),
        cmocka_unit_test(samples_are_escaped_and_grouped),
        cmocka_unit_test(buckets_are_cumulative_and_include_their_bound),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
