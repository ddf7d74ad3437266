/* plan.c - from options and properties to the work. */
#include "bench/load/plan.h"

static int choose_workload(const struct bench_options *o, struct bench_workload *out)
{
    const char *name = o->workload != NULL ? o->workload : "a";
    bool has_properties = o->properties[0] != NULL || o->settings[0] != NULL;
    int code = 0;

    if (o->workload != NULL && has_properties)
        return bench_fail(BENCH_USAGE, "-w and -P or -p both name a workload: give only one");
    if (has_properties) code = bench_workload_read(o->properties, o->settings, out);
    if (!has_properties && !bench_workload_find(name, out))
        return bench_fail(BENCH_USAGE, "no workload '%.60s'; see sherd-bench run --help", name);
    if (code != 0) return code;
    if (!has_properties) out->operations = o->records;
    if (!has_properties || bench_is_given(o, BENCH_RECORDS)) out->records = o->records;
    if (!has_properties || bench_is_given(o, BENCH_VALUE)) out->value_size = (size_t)o->value_size;
    if (bench_is_given(o, BENCH_DURATION)) out->operations = 0;
    if (bench_is_given(o, BENCH_OPERATIONS)) out->operations = o->operations;
    out->key_size = (size_t)o->key_size;
    if (o->wanted != NULL && !bench_wanted_find(o->wanted, &out->wanted))
        return bench_fail(BENCH_USAGE,
                          "--wanted must be zipfian, scrambled, uniform, latest or ordered, not "
                          "'%.60s'",
                          o->wanted);
    return 0;
}

static void set_pace(const struct bench_options *o, struct bench_work *work)
{
    const struct bench_workload *load = work->workload;
    unsigned threads = bench_is_given(o, BENCH_THREADS) ? (unsigned)o->threads : load->threads;
    bool has_threads = threads != 0; /* each of YCSB's waits for its one operation */

    work->clients =
        has_threads && !bench_is_given(o, BENCH_CLIENTS) ? threads : (unsigned)o->clients;
    work->depth = has_threads && !bench_is_given(o, BENCH_DEPTH) ? 1 : (unsigned)o->depth;
    work->target = bench_is_given(o, BENCH_TARGET) ? o->target : load->target;
}

/* A run ends with its operations or its time, whichever is over first; and so does its warm-up. */
static void set_ends(const struct bench_options *o, struct bench_work *work)
{
    const struct bench_workload *load = work->workload;

    work->operations = load->operations != 0 ? load->operations : UINT64_MAX;
    work->duration_ms = bench_is_given(o, BENCH_DURATION) ? o->duration_ms : load->duration_ms;
    if (bench_is_given(o, BENCH_WARMUP)) {
        work->warmup = o->warmup;
        return;
    }
    work->warmup = load->operations != 0 ? load->operations / BENCH_WARMUP_PART : UINT64_MAX;
    if (work->duration_ms != 0) work->warmup_ms = work->duration_ms / BENCH_WARMUP_PART + 1;
}

int bench_plan(const struct bench_options *o, struct bench_workload *load, struct bench_work *work)
{
    int code = choose_workload(o, load);

    if (code != 0) return code;
    *work = (struct bench_work){
        .ns = o->ns,
        .workload = load,
        .timeout_ms = (uint32_t)o->timeout_ms,
        .ack_quorum = o->quorum,
        .coalesce = o->coalesce,
        .near_bytes = o->near_bytes,
        .seed = bench_is_given(o, BENCH_SEED) ? o->seed : bench_now_ns(),
        .fill = o->fill,
        .verify = o->verify || load->verifies,
    };
    set_pace(o, work);
    set_ends(o, work);
    return 0;
}
