/* ceiling.c - sherd-bench ceiling: what ZeroMQ alone does here with the messages of our protocol.
 *
 * Echo servers (echo.h), and one client with a DEALER for each. An operation is one record to every
 * server and one from it (a set's COMMIT rides with the next PREPARE); records go in batches, one
 * message each. No erasure code, no store, no checks: what is left to us to lose. */
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>
#include <zmq.h>

#include "bench/baseline/echo.h"
#include "bench/bench.h"
#include "bench/loopback.h"
#include "bench/report/histogram.h"

enum {
    SERVERS_MAX = 32,
    ROUNDS_MAX = 2,
    IN_FLIGHT_MAX = 65536,
    FAVOUR_NS = 10000000, /* gets go to the same servers for so long, as the client's do */
};

struct pattern {
    const char *name;
    unsigned rounds;
    size_t ask[ROUNDS_MAX], answer[ROUNDS_MAX]; /* bytes of a record */
    unsigned asked;                             /* servers: all for a set, k for a get */
    unsigned needed;                            /* answers */
};

struct rig {
    const struct bench_options *options;
    unsigned servers;
    pid_t pids[SERVERS_MAX];
    char endpoints[SERVERS_MAX][BENCH_ECHO_ENDPOINT_SIZE];
    void *context, *sockets[SERVERS_MAX];
    int epoll;
    uint32_t to_read;     /* sockets that were signalled, or sent on: that may swallow the signal */
    unsigned char *bytes; /* what is sent */
    struct {
        unsigned round, missing;
        uint32_t turn;
        uint64_t began_ns;
    } * batches;
    struct bench_histogram *latencies; /* of the batches, in ns; one for each run */
    size_t run;
    uint64_t batches_left, batches_done;
};

static int connect_all(struct rig *r)
{
    r->context = zmq_ctx_new();
    r->epoll = epoll_create1(EPOLL_CLOEXEC);
    if (r->context == NULL || r->epoll < 0) return -errno;
    for (unsigned i = 0; i < r->servers; i++) {
        struct epoll_event event = {.events = EPOLLIN | EPOLLET, .data.u32 = i};
        int fd = -1;
        size_t size = sizeof(fd);
        r->sockets[i] = zmq_socket(r->context, ZMQ_DEALER);
        if (r->sockets[i] == NULL) return -errno;
        bench_echo_unlimit(r->sockets[i]);
        if (zmq_connect(r->sockets[i], r->endpoints[i]) < 0) return -errno;
        zmq_getsockopt(r->sockets[i], ZMQ_FD, &fd, &size);
        if (epoll_ctl(r->epoll, EPOLL_CTL_ADD, fd, &event) < 0) return -errno;
    }
    return 0;
}

static void take_down(struct rig *r)
{
    for (unsigned i = 0; i < r->servers; i++) {
        kill(r->pids[i], SIGKILL);
        waitpid(r->pids[i], NULL, 0);
        if (r->sockets[i] != NULL) zmq_close(r->sockets[i]);
    }
    if (r->context != NULL) zmq_ctx_term(r->context);
    if (r->epoll >= 0) close(r->epoll);
    free(r->bytes);
    free(r->batches);
    free(r->latencies);
}

/* Sends the batch's current round. */
static int send_round(struct rig *r, const struct pattern *p, uint32_t batch)
{
    unsigned round = r->batches[batch].round;
    struct bench_echo_head head = {batch, r->batches[batch].turn,
                                   (uint32_t)bench_echo_size(r->options, p->answer[round])};
    unsigned first = (unsigned)(bench_now_ns() / FAVOUR_NS % r->servers);
    size_t size = bench_echo_size(r->options, p->ask[round]);

    if (round == 0) r->batches[batch].began_ns = bench_now_ns();
    r->batches[batch].missing = p->needed;
    for (unsigned i = 0; i < p->asked; i++) {
        unsigned server = (first + i) % r->servers;
        int rc = bench_echo_send(r->sockets[server], &head, r->bytes, size);
        if (rc < 0) return rc;
        r->to_read |= UINT32_C(1) << server;
    }
    return 0;
}

/* An answer came: the next round, or the next batch, when it was the last one needed. */
static int take_answer(struct rig *r, const struct pattern *p, const struct bench_echo_head *head)
{
    uint32_t batch = head->batch;

    if (head->turn != r->batches[batch].turn || --r->batches[batch].missing > 0) return 0;
    r->batches[batch].turn++;
    if (++r->batches[batch].round == p->rounds) {
        r->batches[batch].round = 0;
        r->batches_done++;
        bench_histogram_record(&r->latencies[r->run], bench_now_ns() - r->batches[batch].began_ns);
        if (r->batches_left == 0) return 0;
        r->batches_left--;
    }
    return send_round(r, p, batch);
}

static int receive_answer(struct rig *r, unsigned server, struct bench_echo_head *head)
{
    zmq_msg_t frame;
    int rc;

    zmq_msg_init(&frame);
    rc = bench_echo_receive(r->sockets[server], head, &frame, ZMQ_DONTWAIT);
    zmq_msg_close(&frame);
    return rc;
}

/* Takes what the sockets have that may have something. */
static int take_all(struct rig *r, const struct pattern *p)
{
    for (unsigned i = 0; i < r->servers; i++) {
        struct bench_echo_head head;
        int rc;
        if ((r->to_read >> i & 1) == 0) continue;
        while ((rc = receive_answer(r, i, &head)) == 0) {
            rc = take_answer(r, p, &head);
            if (rc < 0) return rc;
        }
        if (rc != -EAGAIN) return rc;
        r->to_read &= ~(UINT32_C(1) << i);
    }
    return 0;
}

/* -ECHILD: one has ended. */
static int check_servers(const struct rig *r)
{
    for (unsigned i = 0; i < r->servers; i++)
        if (bench_has_ended(r->pids[i])) return -ECHILD;
    return 0;
}

static int await_answers(struct rig *r)
{
    struct epoll_event events[SERVERS_MAX];
    int count = epoll_wait(r->epoll, events, SERVERS_MAX, 100);

    for (int i = 0; i < count; i++)
        r->to_read |= UINT32_C(1) << events[i].data.u32;
    return count != 0 ? 0 : check_servers(r);
}

static int drive(struct rig *r, const struct pattern *p, uint64_t batches, uint32_t in_flight)
{
    r->batches_left = batches;
    r->batches_done = 0;
    for (uint32_t i = 0; i < in_flight && r->batches_left > 0; i++, r->batches_left--) {
        int rc = send_round(r, p, i);
        if (rc < 0) return rc;
    }
    while (r->batches_done < batches) {
        int rc = r->to_read != 0 ? take_all(r, p) : await_answers(r);
        if (rc < 0) return rc;
    }
    return 0;
}

/* Of the client and all servers, so far. */
static double processor_us(const struct rig *r)
{
    double us = 0;

    for (unsigned i = 0; i <= r->servers; i++) {
        struct timespec time;
        clockid_t clock;

        if (clock_getcpuclockid(i < r->servers ? r->pids[i] : 0, &clock) == 0 &&
            clock_gettime(clock, &time) == 0)
            us += (double)time.tv_sec * 1e6 + (double)time.tv_nsec / 1e3;
    }
    return us;
}

static void print_result(const struct rig *r, const struct pattern *p, const double *rates,
                         size_t median, double cpu_us_op)
{
    const struct bench_options *o = r->options;
    double p50_us = (double)bench_histogram_quantile(&r->latencies[median], 0.5) / 1e3;
    double mb_s = rates[median] * (double)(o->record * 4) / 1e6;

    if (o->json) {
        printf("{\"workload\":\"ceiling %s\",\"record\":%llu,\"batch\":%llu,\"depth\":%llu,"
               "\"rounds\":%u,\"ops_s\":%.0f,\"mb_s\":%.1f,\"cpu_us_op\":%.2f,"
               "\"latency_us\":{\"p50\":%.1f}}\n",
               p->name, (unsigned long long)o->record, (unsigned long long)o->batch,
               (unsigned long long)o->depth, p->rounds, rates[median], mb_s, cpu_us_op, p50_us);
    } else {
        printf("ceiling %s: %.0f ops/s  %.1f MB/s at k = 4, a batch in %.0f us  (runs:", p->name,
               rates[median], mb_s, p50_us);
        for (size_t i = 0; i < o->runs; i++)
            printf(" %.0f", rates[i]);
        puts(")");
    }
    fflush(stdout);
}

static int measure(struct rig *r, const struct pattern *p)
{
    const struct bench_options *o = r->options;
    uint64_t batches = (o->operations + o->batch - 1) / o->batch;
    uint32_t in_flight = (uint32_t)((o->depth + o->batch - 1) / o->batch);
    double *rates = calloc(o->runs, sizeof(*rates));
    uint64_t warmup = (batches - 1) / BENCH_WARMUP_PART + 1;
    double cpu_us;
    int rc = rates == NULL ? -ENOMEM : 0;

    r->run = 0;
    if (rc == 0) rc = drive(r, p, warmup, in_flight);
    cpu_us = processor_us(r);
    for (; r->run < o->runs && rc == 0; r->run++) {
        uint64_t started = bench_now_ns();
        r->latencies[r->run] = (struct bench_histogram){0};
        rc = drive(r, p, batches, in_flight);
        rates[r->run] = (double)(batches * o->batch) * 1e9 / (double)(bench_now_ns() - started);
    }
    cpu_us = (processor_us(r) - cpu_us) / (double)(o->runs * batches * o->batch);
    if (rc == 0) rc = check_servers(r); /* a quorum goes on without one */
    if (rc == 0) print_result(r, p, rates, bench_median(rates, o->runs), cpu_us);
    free(rates);
    return rc;
}

static int set_up(struct rig *r)
{
    const struct bench_options *o = r->options;

    r->bytes = bench_echo_new_bytes(o);
    r->batches = calloc(IN_FLIGHT_MAX, sizeof(*r->batches));
    r->latencies = calloc(o->runs, sizeof(*r->latencies));
    if (r->bytes == NULL || r->batches == NULL || r->latencies == NULL) return -ENOMEM;
    for (; r->servers < o->servers; r->servers++) {
        int rc = bench_echo_start(o, &r->pids[r->servers], r->endpoints[r->servers]);
        if (rc < 0) return rc;
    }
    return connect_all(r);
}

static int run(const struct bench_options *o)
{
    struct rig r = {.options = o, .epoll = -1};
    unsigned n = (unsigned)o->servers, k = n - n / 3, acks = o->quorum ? (n + k + 1) / 2 : n;
    const char *set = o->quorum ? "set to a quorum" : "set";
    const struct pattern patterns[] = {
        {set,   (unsigned)o->rounds, {o->record, o->answer}, {o->answer, o->answer}, n, acks},
        {"get", 1,                   {o->answer, 0},         {o->record, 0},         k, k   },
    };
    bool both = o->set == o->get;
    int rc;

    if (o->record * o->batch > UINT32_MAX || o->answer * o->batch > UINT32_MAX)
        return bench_fail(BENCH_USAGE, "--record times --batch must be less than 4 GiB");
    if (o->echo) return bench_echo_serve(o);
    rc = set_up(&r);
    if (rc == 0 && (both || o->set)) rc = measure(&r, &patterns[0]);
    if (rc == 0 && (both || o->get)) rc = measure(&r, &patterns[1]);
    take_down(&r);
    if (rc == -ECHILD) return bench_fail(BENCH_ENVIRONMENT, "an echo server has ended");
    if (rc != 0) return bench_fail(BENCH_ENVIRONMENT, "%s", strerror(-rc));
    return both ? bench_machine_print(o) : 0;
}

const struct bench_command bench_ceiling = {
    .name = "ceiling",
    .summary = "what there is to reach: ZeroMQ alone with our messages, memcpy, CRC, ISA-L",
    .help = "A set is one round to all of the echo servers, a get one to two thirds (k of 4+2).\n"
            "With --quorum a set ends with five answers of six.\n"
            "MB/s counts four records an operation: a value's data shards. A whole batch is in\n"
            "flight at least, whatever --depth says.\n\n"
            "  sherd-bench ceiling\n"
            "  sherd-bench ceiling --record 256KiB --batch 1 --depth 16 --operations 2000\n",
    .options = BENCH_TAKES(SERVERS) | BENCH_TAKES(BATCH) | BENCH_TAKES(RECORD) |
               BENCH_TAKES(ANSWER) | BENCH_TAKES(OPERATIONS) | BENCH_TAKES(DEPTH) |
               BENCH_TAKES(RUNS) | BENCH_TAKES(ROUNDS) | BENCH_TAKES(SET) | BENCH_TAKES(GET) |
               BENCH_TAKES(CELL) | BENCH_TAKES(QUORUM) | BENCH_TAKES(ECHO),
    .run = run,
};
