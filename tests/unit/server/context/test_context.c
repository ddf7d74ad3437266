/* The readings of a host, from a made-up /proc and /sys; the samples; and their history. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include <cmocka.h>

#include "server/context/context.h"
#include "tests/support/folder.h"

enum { HOUR_MS = 3600 * 1000 };

static char root[64];
static struct sherd_context *context;

static int set_up(void **state)
{
    (void)state;
    snprintf(root, sizeof(root), "/tmp/sherd-context.XXXXXX");
    context = calloc(1, sizeof(*context));
    if (!context || !mkdtemp(root)) return -1;
    context->host.root = root;
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    free(context);
    return folder_remove(root);
}

static void put(const char *name, const char *text)
{
    char path[256];
    FILE *file;

    snprintf(path, sizeof(path), "%s/%s", root, name);
    for (char *at = strchr(path + strlen(root), '/'); at; at = strchr(at + 1, '/')) {
        *at = '\0';
        (void)mkdir(path, 0700);
        *at = '/';
    }
    file = fopen(path, "we");
    assert_non_null(file);
    assert_true(fputs(text, file) >= 0);
    assert_int_equal(fclose(file), 0);
}

static void assert_use(struct sherd_cgroup_use use, uint64_t limit, uint64_t used)
{
    assert_int_equal(use.limit, limit);
    assert_int_equal(use.used, used);
}

static void the_tightest_group_of_version_2_counts(void **state)
{
    (void)state;
    put("proc/self/cgroup", "0::/a/b\n");
    put("sys/fs/cgroup/a/b/memory.max", "max\n");
    put("sys/fs/cgroup/a/b/cpu.max", "max 100000\n");
    assert_use(sherd_cgroup_memory(root), UINT64_MAX, 0);
    assert_use(sherd_cgroup_cpu(root), UINT64_MAX, 0);
    put("sys/fs/cgroup/a/memory.max", "9000\n");
    put("sys/fs/cgroup/a/memory.current", "5000\n");
    put("sys/fs/cgroup/a/memory.stat", "anon 1\nactive_file 7\ninactive_file 1000\n");
    put("sys/fs/cgroup/a/cpu.max", "200000 100000\n");
    put("sys/fs/cgroup/a/b/cpu.max", "25000 50000\n");
    put("sys/fs/cgroup/a/b/cpu.stat", "usage_usec 77\nuser_usec 70\n");
    assert_use(sherd_cgroup_memory(root), 9000, 4000);
    assert_use(sherd_cgroup_cpu(root), 500, 77);
}

static void a_container_of_version_1_sees_its_group_as_the_root(void **state)
{
    (void)state;
    put("proc/self/cgroup", "5:cpuset:/\n4:memory:/docker/x\n2:cpu,cpuacct:/docker/x\n0::/\n");
    put("sys/fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712\n");
    put("sys/fs/cgroup/cpu/cpu.cfs_quota_us", "-1\n");
    assert_use(sherd_cgroup_memory(root), UINT64_MAX, 0);
    assert_use(sherd_cgroup_cpu(root), UINT64_MAX, 0);
    put("sys/fs/cgroup/memory/memory.limit_in_bytes", "8000\n");
    put("sys/fs/cgroup/memory/memory.usage_in_bytes", "3000\n");
    put("sys/fs/cgroup/memory/memory.stat", "inactive_file 1\ntotal_inactive_file 500\n");
    put("sys/fs/cgroup/cpu/cpu.cfs_quota_us", "150000\n");
    put("sys/fs/cgroup/cpu/cpu.cfs_period_us", "100000\n");
    put("sys/fs/cgroup/cpuacct/cpuacct.usage", "5000000\n");
    assert_use(sherd_cgroup_memory(root), 8000, 2500);
    assert_use(sherd_cgroup_cpu(root), 1500, 5000);
}

static void the_host_is_read_within_its_group(void **state)
{
    struct sherd_host_reading r;

    (void)state;
    sherd_host_read(&context->host, &r);
    assert_int_equal(r.cpus + r.memory_total_bytes + r.network_in_bytes, 0);
    put("proc/meminfo", "MemTotal:   100 kB\nMemFree:  1 kB\nMemAvailable:  60 kB\n");
    put("proc/self/net/dev", "Inter-| Receive\n face |bytes\n    lo: 999 1 0 0 0 0 0 0 999 1\n"
                             "  eth0: 10 1 0 0 0 0 0 0 20 1\n  eth1:5 1 0 0 0 0 0 0 7 1\n");
    put("proc/thread-self/schedstat", "11 22 3\n");
    put("proc/self/task/7/comm", "ZMQbg/IO/0\n");
    put("proc/self/task/7/schedstat", "5 6 1\n");
    put("proc/self/task/8/comm", "other\n");
    put("proc/self/task/8/schedstat", "50 60 1\n");
    sherd_host_read(&context->host, &r);
    assert_int_equal(r.memory_used_bytes, 40 << 10);
    assert_int_equal(r.memory_total_bytes, 100 << 10);
    assert_int_equal(r.network_in_bytes, 15);
    assert_int_equal(r.network_out_bytes, 27);
    assert_int_equal(r.thread_wait_ns, 22);
    assert_int_equal(r.io_wait_ns, 6);
    put("proc/self/cgroup", "0::/\n");
    put("sys/fs/cgroup/memory.max", "9000\n");
    put("sys/fs/cgroup/memory.current", "5000\n");
    sherd_host_read(&context->host, &r);
    assert_int_equal(r.memory_used_bytes, 5000);
    assert_int_equal(r.memory_total_bytes, 9000);
}

static void a_node_is_busy_with_its_own_work_or_when_starved(void **state)
{
    /* Milliseconds of one second, on one processor. */
    static const struct {
        uint64_t turns, run, wait, idle, quota, group_used, cpu_percent, busy_percent;
    } cases[] = {
        {1,   1,   0,   990, 0,   0,   1,   0 }, /* idle */
        {900, 50,  0,   950, 0,   0,   5,   90}, /* waits for its disk */
        {300, 400, 400, 500, 0,   0,   50,  80}, /* runs or waits for a processor */
        {1,   1,   19,  0,   0,   0,   100, 95}, /* has little to do, and is starved */
        {10,  10,  0,   0,   0,   0,   100, 1 }, /* the host is busy, but lets it run */
        {1,   1,   9,   800, 200, 200, 100, 90}, /* its group has used up its quota */
    };

    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
        uint64_t limit = cases[i].quota != 0 ? cases[i].quota : UINT64_MAX;
        struct sherd_reading before = {
            .host = {.group_cpu.limit = limit, .network_in_bytes = 9}
        };
        struct sherd_reading after = {
            .service = {.now_us = 1000000, .turns_us = cases[i].turns * 1000, .requests = 70},
            .host = {.cpus = 1,
                        .cpu_ticks = 1000,
                        .cpu_idle_ticks = cases[i].idle,
                        .group_cpu = {limit, cases[i].group_used * 1000},
                        .thread_run_ns = cases[i].run * 1000000,
                        .thread_wait_ns = cases[i].wait * 1000000}
        };
        struct sherd_sample s = sherd_sampler_compare(&before, &after);

        assert_int_equal(s.cpu_percent, cases[i].cpu_percent);
        assert_int_equal(s.busy_percent, cases[i].busy_percent);
        assert_int_equal(s.cpu_millicores, cases[i].quota != 0 ? cases[i].quota : 1000);
        assert_int_equal(s.requests_per_second, 70);
        assert_int_equal(s.network_in_bytes_per_second, 0);
    }
}

/* Checks the history's size, and one figure of its oldest sample. */
static void assert_history(uint64_t last_ms, json_int_t step_ms, size_t count, json_int_t oldest)
{
    char *text = sherd_context_text(context, last_ms);
    json_t *all = json_loads(text, 0, NULL), *history = json_object_get(all, "history");

    assert_true(json_is_array(history));
    assert_int_equal(json_integer_value(json_object_get(all, "step_ms")), step_ms);
    assert_int_equal(json_array_size(history), count);
    assert_int_equal(
        json_integer_value(json_object_get(json_array_get(history, 0), "cpu_millicores")), oldest);
    json_decref(all);
    free(text);
}

static void add_seconds(uint64_t first, uint64_t end)
{
    for (uint64_t second = first; second < end; second++)
        sherd_timeline_add(&context->timeline, second * 1000,
                           &(struct sherd_sample){.cpu_millicores = 2 * second});
    context->last.service.now_us = (end - 1) * 1000000;
}

static void the_history_has_means_for_a_day_and_shows_gaps(void **state)
{
    (void)state;
    assert_history(HOUR_MS, 10000, 0, 0);
    add_seconds(0, 90000);
    assert_history(0, 1000, 0, 0);
    assert_history(120000, 1000, 120, 179760);
    assert_history(HOUR_MS, 10000, 360, 172809);
    assert_history(UINT64_MAX, 300000, 288, 7499);
    add_seconds(90100, 90101);
    assert_history(60000, 1000, 1, 180200);
}

static void the_strain_is_the_mean_of_three_seconds(void **state)
{
    struct sherd_service_reading r = {.now_us = 1000000, .full_percent = 12};

    (void)state;
    for (unsigned second = 0; second < 5; second++) {
        assert_true(sherd_context_is_due(context, r.now_us));
        sherd_context_sample(context, &r);
        assert_false(sherd_context_is_due(context, r.now_us + 900000));
        assert_int_equal(sherd_context_strain(context).busy_percent, second < 3 ? 30 * second : 90);
        assert_int_equal(sherd_context_strain(context).full_percent, 12);
        r.now_us += 1000000;
        r.turns_us += 900000;
    }
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(the_tightest_group_of_version_2_counts),
        CASE(a_container_of_version_1_sees_its_group_as_the_root),
        CASE(the_host_is_read_within_its_group),
        CASE(a_node_is_busy_with_its_own_work_or_when_starved),
        CASE(the_history_has_means_for_a_day_and_shows_gaps),
        CASE(the_strain_is_the_mean_of_three_seconds),
    };

    return cmocka_run_group_tests_name("context", tests, NULL, NULL);
}
