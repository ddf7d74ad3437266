#include "server/context/sampler.h"

#include <sys/param.h>

#define GROWTH(field) growth(before->field, after->field)

static double growth(uint64_t before, uint64_t after)
{
    return after > before ? (double)(after - before) : 0;
}

static double share(double part, double whole) { return whole > 0 ? MIN(part / whole, 1) : 0; }

static uint64_t percent(double fraction) { return (uint64_t)(100 * fraction + 0.5); }

static uint64_t per_second(double count, double us)
{
    return us > 0 ? (uint64_t)(count * 1e6 / us + 0.5) : 0;
}

/* A quota is of no use while others take the processors, so the higher of both shares counts. */
static double cpu_share(const struct sherd_reading *before, const struct sherd_reading *after)
{
    double ticks = GROWTH(host.cpu_ticks);
    double of_cpus = share(MAX(ticks - GROWTH(host.cpu_idle_ticks), 0), ticks);
    double quota_us = GROWTH(service.now_us) * (double)after->host.group_cpu.limit / 1000;
    double of_quota = share(GROWTH(host.group_cpu.used), quota_us);

    return before->host.group_cpu.limit == after->host.group_cpu.limit ? MAX(of_cpus, of_quota)
                                                                       : of_cpus;
}

static double busy_share(const struct sherd_reading *before, const struct sherd_reading *after)
{
    double wait_us = GROWTH(host.thread_wait_ns) / 1000;
    double demand_us = GROWTH(host.thread_run_ns) / 1000 + wait_us;
    double occupied = share(MAX(GROWTH(service.turns_us), demand_us), GROWTH(service.now_us));
    double io_wait_us = GROWTH(host.io_wait_ns) / 1000;
    double io_demand_us = GROWTH(host.io_run_ns) / 1000 + io_wait_us;
    double starved =
        share(wait_us + io_wait_us, demand_us + io_demand_us) * cpu_share(before, after);

    return MAX(occupied, starved);
}

struct sherd_sample sherd_sampler_compare(const struct sherd_reading *before,
                                          const struct sherd_reading *after)
{
    const struct sherd_host_reading *host = &after->host;
    double us = GROWTH(service.now_us);

    return (struct sherd_sample){
        .time_ms = after->service.wall_ms,
        .busy_percent = percent(busy_share(before, after)),
        .full_percent = after->service.full_percent,
        .requests_per_second = per_second(GROWTH(service.requests), us),
        .cpu_percent = percent(cpu_share(before, after)),
        .cpu_millicores = MIN(host->cpus * 1000, host->group_cpu.limit),
        .memory_used_bytes = host->memory_used_bytes,
        .memory_total_bytes = host->memory_total_bytes,
        .disk_used_bytes = host->disk_used_bytes,
        .disk_total_bytes = host->disk_total_bytes,
        .disk_percent = percent(share(GROWTH(host.disk_busy_ms) * 1000, us)),
        .disk_read_bytes_per_second = per_second(GROWTH(host.disk_read_bytes), us),
        .disk_written_bytes_per_second = per_second(GROWTH(host.disk_written_bytes), us),
        .network_in_bytes_per_second = per_second(GROWTH(host.network_in_bytes), us),
        .network_out_bytes_per_second = per_second(GROWTH(host.network_out_bytes), us),
    };
}
