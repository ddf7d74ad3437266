/* worker.c - one client of a benchmark, and the operations it keeps in flight. */
#include "bench/load/worker.h"

#include <errno.h>
#include <poll.h>
#include <sherd/near.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/prctl.h>

#include "bench/bench.h"
#include "bench/load/scan.h"

enum { POLL_MS = 100 };

struct bench_slot {
    struct sherd_op op;
    struct bench_worker *worker;
    enum bench_kind kind;
    uint64_t started_ns; /* or when it was due */
    uint64_t part_ns;    /* when what is in flight now began */
    uint64_t inserted;   /* BENCH_INSERT: which of this client's */
    bool busy;
    struct bench_key key;
    unsigned char *value;
    struct bench_scan scan;
    bool has_scanned_wrong;
};

/* ---- What became of it ---- */

static bool is_right(const struct bench_worker *w, const struct bench_key *key,
                     struct sherd_bytes value)
{
    size_t size = w->work->workload->value_size;

    if (value.size != size || !bench_value_is_of(key, value.data, size)) return false;
    return !w->work->verify || bench_value_is_whole(value.data, size);
}

static unsigned result_of(const struct bench_slot *s)
{
    const struct sherd_op *op = &s->op;
    bool wrong =
        op->kind == SHERD_OP_GET && op->outcome == SHERD_OK &&
        !is_right(s->worker, &s->key, (struct sherd_bytes){op->result.data, op->result.size});

    return wrong ? BENCH_WRONG : op->outcome;
}

static void count(struct bench_worker *w, unsigned kind, unsigned result, uint64_t took_ns)
{
    pthread_mutex_lock(&w->lock);
    w->lately->seen[kind].results[result]++;
    if (result == SHERD_OK) bench_histogram_record(&w->lately->seen[kind].latency, took_ns);
    pthread_mutex_unlock(&w->lock);
}

static void count_event(struct bench_worker *w, enum bench_event event, uint64_t times)
{
    pthread_mutex_lock(&w->lock);
    w->lately->events[event] += times;
    pthread_mutex_unlock(&w->lock);
}

static void end(struct bench_slot *s, unsigned result)
{
    struct bench_worker *w = s->worker;
    uint64_t took_ns = bench_now_ns() - s->started_ns;

    count(w, s->kind, result, took_ns);
    count(w, BENCH_ALL, result, took_ns);
    if (s->kind == BENCH_INSERT && result != SHERD_OK && s->inserted < w->inserted_max)
        w->inserted_max = s->inserted; /* what is perhaps not there is not read */
    s->busy = false;
    w->idle[w->idle_count++] = s;
}

/* ---- One operation ---- */

static void note_submitted(struct bench_slot *s, int rc)
{
    struct bench_worker *w = s->worker;

    if (rc == 0) return;
    w->rc = rc;
    w->idle[w->idle_count++] = s;
}

static void on_done(struct sherd_op *op);
static uint64_t begin_due(struct bench_worker *w);

/* Without --verify the bytes between the marks stay: to draw them would slow large sets down. */
static void make_value(struct bench_slot *s, size_t size)
{
    if (s->worker->work->verify)
        bench_value_fill(bench_random_next(&s->worker->fillings), s->value, size);
    bench_value_mark(&s->key, s->value, size);
}

static void submit_new(struct bench_slot *s, enum sherd_op_kind kind)
{
    size_t size = s->worker->work->workload->value_size;

    if (kind == SHERD_OP_SET) make_value(s, size);
    s->op = (struct sherd_op){
        .kind = kind,
        .key = {s->key.text, s->key.size                    },
        .value = {s->value,    kind == SHERD_OP_SET ? size : 0},
        .timeout_ms = s->worker->work->timeout_ms,
        .ack_quorum = s->worker->work->ack_quorum,
        .coalesce = s->worker->work->coalesce,
        .done = on_done,
        .context = s,
    };
    s->part_ns = bench_now_ns();
    note_submitted(s, sherd_submit(s->worker->client, &s->op));
}

static void on_read(struct bench_slot *s, unsigned result)
{
    struct bench_worker *w = s->worker;

    if (s->op.degraded) count_event(w, BENCH_DEGRADED, 1);
    if (s->kind == BENCH_CHANGE) count(w, BENCH_READ, result, bench_now_ns() - s->part_ns);
    if (result == SHERD_OK && w->work->fill) count_event(w, BENCH_HIT, 1);
    if (result == SHERD_NOT_FOUND && w->work->fill) {
        /* What would be fetched from elsewhere is written. */
        count_event(w, BENCH_MISS, 1);
        submit_new(s, SHERD_OP_SET);
    } else if (s->kind == BENCH_CHANGE && result == SHERD_OK) {
        submit_new(s, SHERD_OP_SET);
    } else {
        end(s, result);
    }
}

static void on_written(struct bench_slot *s, unsigned result)
{
    struct bench_worker *w = s->worker;

    if (result == SHERD_OK && !s->op.ack_quorum && s->op.shards_held < s->op.shards_total)
        count_event(w, BENCH_EXPOSED, 1);
    if (s->kind == BENCH_CHANGE) count(w, BENCH_UPDATE, result, bench_now_ns() - s->part_ns);
    end(s, result);
}

static void on_done(struct sherd_op *op)
{
    struct bench_slot *s = op->context;
    unsigned result = result_of(s);

    sherd_value_fini(&op->result);
    if (op->kind == SHERD_OP_GET)
        on_read(s, result);
    else
        on_written(s, result);
    /* Here and not after the poll: what begins now shares messages with the COMMITs of what has
     * ended. */
    begin_due(s->worker);
}

/* ---- A scan ---- */

static void on_scanned_value(void *context, const struct bench_key *key, struct sherd_bytes value,
                             bool is_degraded)
{
    struct bench_slot *s = context;

    if (is_degraded) count_event(s->worker, BENCH_DEGRADED, 1);
    s->has_scanned_wrong |= !is_right(s->worker, key, value);
}

static void on_scanned(void *context, enum sherd_outcome outcome)
{
    struct bench_slot *s = context;

    end(s, s->has_scanned_wrong ? BENCH_WRONG : outcome);
    begin_due(s->worker);
}

static void scan(struct bench_slot *s)
{
    struct bench_worker *w = s->worker;
    size_t count = 1 + bench_random_next(&w->chooser.random) % w->work->workload->scan_max;

    s->has_scanned_wrong = false;
    note_submitted(s, bench_scan_begin(&s->scan, &s->key, count));
}

/* Returns 0 or -ENOMEM. */
static int prepare_scans(struct bench_worker *w)
{
    size_t scan_max = w->work->workload->scan_max;

    if (w->work->workload->share[BENCH_SCAN] <= 0) return 0;
    w->scan_reads = calloc(w->work->depth * scan_max, sizeof(*w->scan_reads));
    if (!w->scan_reads) return -ENOMEM;
    for (unsigned i = 0; i < w->work->depth; i++)
        w->slots[i].scan = (struct bench_scan){.client = w->client,
                                               .reads = w->scan_reads + i * scan_max,
                                               .take = on_scanned_value,
                                               .done = on_scanned,
                                               .context = &w->slots[i]};
    return 0;
}

/* ---- One after the other ---- */

/* This client's inserts before the first that has not ended yet, or failed. */
static uint64_t inserted_for_sure(const struct bench_worker *w)
{
    uint64_t sure = w->chooser.inserted < w->inserted_max ? w->chooser.inserted : w->inserted_max;

    if (w->work->workload->wanted != BENCH_LATEST) return 0; /* nobody asks */
    for (unsigned i = 0; i < w->work->depth; i++) {
        const struct bench_slot *s = &w->slots[i];
        if (s->busy && s->kind == BENCH_INSERT && s->inserted < sure) sure = s->inserted;
    }
    return sure;
}

static void begin(struct bench_worker *w, uint64_t started_ns)
{
    const struct bench_workload *load = w->work->workload;
    struct bench_slot *s = w->idle[--w->idle_count];
    uint64_t record;

    s->kind = bench_choose_kind(&w->chooser);
    s->inserted = w->chooser.inserted;
    record = s->kind == BENCH_INSERT ? bench_choose_insert(&w->chooser)
                                     : bench_choose_record(&w->chooser, inserted_for_sure(w));
    s->key = bench_key_of(record, load->value_size, load->key_size);
    s->started_ns = started_ns;
    s->busy = true;
    w->left--;
    switch (s->kind) {
    case BENCH_READ:
    case BENCH_CHANGE: submit_new(s, SHERD_OP_GET); break;
    case BENCH_SCAN: scan(s); break;
    default: submit_new(s, SHERD_OP_SET); break;
    }
}

/* They would have waited longest of all: each counts with the time that it has waited so far. */
static void count_not_begun(struct bench_worker *w, uint64_t count, uint64_t now)
{
    enum { STEPS_MAX = 100000 };
    uint64_t step = count / STEPS_MAX + 1, gap_ns = bench_gap_ns(w->work);

    pthread_mutex_lock(&w->lock);
    w->lately->events[BENCH_NOT_BEGUN] += count;
    for (uint64_t i = 0; i < count; i += step) {
        struct bench_seen *seen = w->lately->seen;
        uint64_t waited_ns = now - (w->due_ns + i * gap_ns), times = MIN(step, count - i);

        bench_histogram_record_times(&seen[bench_choose_kind(&w->chooser)].latency, waited_ns,
                                     times);
        bench_histogram_record_times(&seen[BENCH_ALL].latency, waited_ns, times);
    }
    pthread_mutex_unlock(&w->lock);
}

/* The time is over. Who keeps up wakes a little late, too. */
static void stop(struct bench_worker *w, uint64_t now)
{
    enum { WAKING_NS = 10000000 };
    uint64_t gap_ns = bench_gap_ns(w->work);

    if (gap_ns != 0 && w->due_ns + WAKING_NS < w->until_ns)
        count_not_begun(w, MIN(w->left, (w->until_ns - w->due_ns - 1) / gap_ns + 1), now);
    w->left = 0;
}

/* Begins what can be begun. When there is more to do, unless an operation ends before; UINT64_MAX:
 * not before. */
static uint64_t begin_due(struct bench_worker *w)
{
    uint64_t gap_ns = bench_gap_ns(w->work);

    while (w->rc == 0 && w->left > 0 && w->idle_count > 0) {
        uint64_t now = bench_now_ns(), due = gap_ns == 0 ? now : w->due_ns;
        if (now >= w->until_ns) {
            stop(w, now);
        } else if (due <= now) {
            w->due_ns += gap_ns;
            begin(w, due);
        } else {
            return due < w->until_ns ? due : w->until_ns;
        }
    }
    return UINT64_MAX;
}

/* Milliseconds are too coarse for what is due in between. */
static int poll_until(struct bench_worker *w, uint64_t at_ns)
{
    struct pollfd fd = {.fd = sherd_fd(w->client), .events = POLLIN};
    int ended = sherd_poll(w->client, 0), own_ms = sherd_next_timeout_ms(w->client);
    uint64_t now = bench_now_ns(), ns = at_ns > now ? at_ns - now : 0;

    if (ended != 0) return ended;
    if (own_ms >= 0 && (uint64_t)own_ms * 1000000 < ns) ns = (uint64_t)own_ms * 1000000;
    ppoll(&fd, 1, &(struct timespec){(time_t)(ns / 1000000000), (long)(ns % 1000000000)}, NULL);
    return 0;
}

void bench_worker_pass(struct bench_worker *w, uint64_t operations, uint64_t until_ns)
{
    w->left = operations;
    w->until_ns = until_ns;
    /* The clients take turns. */
    w->due_ns = bench_now_ns() + bench_gap_ns(w->work) * w->chooser.client / w->work->clients;
    while (w->rc == 0) {
        uint64_t more_ns = begin_due(w);
        int rc;
        if (w->left == 0 && w->idle_count == w->work->depth) return;
        rc = more_ns == UINT64_MAX ? sherd_poll(w->client, POLL_MS) : poll_until(w, more_ns);
        if (rc < 0) w->rc = rc;
    }
}

static int open_worker(struct bench_worker *w)
{
    const struct bench_work *work = w->work;
    struct sherd_options options = {
        .conf = work->conf, .ns = work->ns, .timeout_ms = work->timeout_ms};
    size_t room = work->workload->value_size > 0 ? work->workload->value_size : 1;

    prctl(PR_SET_TIMERSLACK, 1UL); /* what is due is begun in time */
    w->inserted_max = UINT64_MAX;
    w->fillings.state = ~w->chooser.random.state;

    w->slots = calloc(work->depth, sizeof(*w->slots));
    w->idle = calloc(work->depth, sizeof(struct bench_slot *));
    w->values = reallocarray(NULL, work->depth, room);
    if (!w->slots || !w->idle || !w->values) return -ENOMEM;
    for (unsigned i = 0; i < work->depth; i++) {
        w->slots[i].worker = w;
        w->slots[i].value = w->values + i * room;
        bench_value_fill(bench_random_next(&w->chooser.random), w->slots[i].value,
                         work->workload->value_size);
        w->idle[w->idle_count++] = &w->slots[i];
    }

    int rc = sherd_open(&options, &w->client, w->error, sizeof(w->error));

    if (rc == 0) rc = prepare_scans(w);
    if (rc < 0 || work->near_bytes == 0) return rc;
    return sherd_near_enable(w->client, &(struct sherd_near_options){.bytes = work->near_bytes});
}

void bench_worker_open(struct bench_worker *w) { w->rc = open_worker(w); }

void bench_worker_close(struct bench_worker *w)
{
    for (unsigned i = 0; w->scan_reads && i < w->work->depth; i++)
        bench_scan_fini(&w->slots[i].scan);
    sherd_close(w->client);
    free(w->slots);
    free(w->idle);
    free(w->values);
    free(w->scan_reads);
}
