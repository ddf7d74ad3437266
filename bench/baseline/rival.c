/* rival.c - another store on this machine, to compare with. */
#include "bench/baseline/rival.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "bench/baseline/dialect.h"
#include "bench/baseline/etcd.h"
#include "bench/load/choose.h"
#include "bench/loopback.h"

enum {
    SERVERS_MAX = 3,
    COMMAND_SIZE = 1024,
    URL_SIZE = 32,
    TRY_EVERY_MS = 20,
    TRIES_MAX = 500,
    REPLICAS_MS = 5000,
};

struct server {
    pid_t process;
    char port[BENCH_PORT_SIZE];
    char url[URL_SIZE], peer_url[URL_SIZE]; /* of etcd */
};

struct bench_rival {
    const struct kind *kind;
    const struct bench_options *options;
    enum bench_rival_figure figure;
    struct server servers[SERVERS_MAX];
    struct bench_link link;  /* to the first */
    struct bench_etcd *etcd; /* instead, if it is one */
    unsigned char *value;
    char folder[sizeof("/dev/shm/sherd-bench.XXXXXX")]; /* in memory, where all of them live */
    FILE *janitor;                                      /* removes it */
};

struct kind {
    const char *name, *program;
    unsigned servers;
    bool waits;                          /* for the replicas */
    const struct bench_dialect *dialect; /* NULL: etcd's */
    void (*describe)(const struct bench_rival *r, const struct server *s, char *command);
};

/* ---- Their command lines ---- */

/* A small backlog saves memory, but makes a primary write to its replicas in small pieces. */
static void describe_redis(const struct bench_rival *r, const struct server *s, char *command)
{
    bool is_primary = s == r->servers;

    snprintf(command, COMMAND_SIZE,
             "exec redis-server --port %s --bind 127.0.0.1 --save '' --appendonly no "
             "--repl-diskless-sync-delay 0 --repl-diskless-load on-empty-db %s %s %s",
             s->port, r->figure == BENCH_RIVAL_MEMORY ? "--repl-backlog-size 16kb" : "",
             is_primary ? "" : "--replicaof 127.0.0.1", is_primary ? "" : r->servers[0].port);
}

/* -M: a set fails rather than evicts, else less would be held than was stored. */
static void describe_memcached(const struct bench_rival *r, const struct server *s, char *command)
{
    (void)r;
    snprintf(command, COMMAND_SIZE, "exec memcached -l 127.0.0.1 -p %s -m 2048 -M -I 8m -u root",
             s->port);
}

/* The first asks for votes long before the others would: it leads, and is the one that is asked. */
static void describe_etcd(const struct bench_rival *r, const struct server *s, char *command)
{
    const struct server *all = r->servers;
    int self = (int)(s - all);

    snprintf(command, COMMAND_SIZE,
             "exec etcd --name %d --data-dir %d --listen-client-urls %s "
             "--advertise-client-urls %s --listen-peer-urls %s --initial-advertise-peer-urls %s "
             "--initial-cluster 0=%s,1=%s,2=%s --election-timeout %d "
             "--initial-election-tick-advance=false --quota-backend-bytes 8589934592 "
             "--max-request-bytes 8388608",
             self, self, s->url, s->url, s->peer_url, s->peer_url, all[0].peer_url, all[1].peer_url,
             all[2].peer_url, self == 0 ? 500 : 5000);
}

static const struct kind kinds[] = {
    {"redis",      "redis-server", 1, false, &bench_redis,     describe_redis    },
    {"redis-wait", "redis-server", 3, true,  &bench_redis,     describe_redis    },
    {"memcached",  "memcached",    1, false, &bench_memcached, describe_memcached},
    {"etcd",       "etcd",         3, false, NULL,             describe_etcd     },
};

/* ---- Asking ---- */

static bool has_lost_a_server(const struct bench_rival *r)
{
    for (unsigned i = 0; i < r->kind->servers; i++)
        if (bench_has_ended(r->servers[i].process)) return true;
    return false;
}

/* The others may go on without it, and be faster or hold less. */
static int check_servers(const struct bench_rival *r)
{
    if (!has_lost_a_server(r)) return 0;
    return bench_fail(BENCH_ENVIRONMENT, "a server of %s has ended", bench_rival_name(r));
}

static void ask_for_replicas(struct bench_rival *r, unsigned wait_ms)
{
    char ms[12];
    int digits = snprintf(ms, sizeof(ms), "%u", wait_ms);

    fprintf(r->link.out, "*3\r\n$4\r\nWAIT\r\n$1\r\n2\r\n$%d\r\n%s\r\n", digits, ms);
}

static bool is_with_replicas(struct bench_rival *r)
{
    char line[32];

    return fgets(line, sizeof(line), r->link.in) != NULL && strcmp(line, ":2\r\n") == 0;
}

static struct bench_key key_of(const struct bench_rival *r, uint64_t record)
{
    return bench_key_of(record, (size_t)r->options->value_size, (size_t)r->options->key_size);
}

/* Writes first: memcached takes no more while values that were asked for wait to be sent. */
static void ask(struct bench_rival *r, const struct bench_batch *b)
{
    size_t size = (size_t)r->options->value_size;

    for (size_t i = 0; i < b->writes.count; i++) {
        struct bench_key key = key_of(r, b->writes.list[i]);
        bench_value_mark(&key, r->value, size);
        if (r->etcd)
            bench_etcd_put(r->etcd, &key, r->value, size);
        else
            r->kind->dialect->set(r->link.out, &key, r->value, size);
    }
    for (size_t i = 0; i < b->reads.count; i++) {
        struct bench_key key = key_of(r, b->reads.list[i]);
        if (r->etcd)
            bench_etcd_get(r->etcd, &key);
        else
            r->kind->dialect->get(r->link.out, &key, i == 0, i + 1 == b->reads.count);
    }
}

static bool hear_etcd(struct bench_rival *r, const struct bench_batch *b)
{
    if (!bench_etcd_ask(r->etcd)) return false;
    for (size_t i = 0; i < b->reads.count; i++) {
        struct bench_key key = key_of(r, b->reads.list[i]);
        size_t size = 0;
        const unsigned char *value = bench_etcd_value(r->etcd, b->writes.count + i, &size);
        if (!value || size != r->options->value_size) return false;
        if (!bench_value_is_of(&key, value, size)) return false;
    }
    return true;
}

/* False: an answer was wrong, or there was none. */
static bool exchange(struct bench_rival *r, const struct bench_batch *b)
{
    size_t size = (size_t)r->options->value_size;
    bool waits = r->kind->waits && b->writes.count > 0;

    ask(r, b);
    if (r->etcd) return hear_etcd(r, b);
    if (waits) ask_for_replicas(r, REPLICAS_MS);
    if (fflush(r->link.out) != 0) return false;
    for (size_t i = 0; i < b->writes.count; i++)
        if (!r->kind->dialect->is_stored(r->link.in)) return false;
    for (size_t i = 0; i < b->reads.count; i++) {
        struct bench_key key = key_of(r, b->reads.list[i]);
        if (!r->kind->dialect->take_value(r->link.in, r->value, size, i + 1 == b->reads.count))
            return false;
        if (!bench_value_is_of(&key, r->value, size)) return false;
    }
    return !waits || is_with_replicas(r);
}

static int pass(struct bench_rival *r, struct bench_chooser *c, uint64_t left)
{
    size_t depth = (size_t)r->options->depth;
    uint64_t *room = calloc(3 * depth, sizeof(*room));
    struct bench_batch b = {0};
    bool good = true;

    if (room == NULL) return bench_fail(BENCH_ENVIRONMENT, "no memory");
    b.writes.list = room;
    b.reads.list = room + depth;
    b.changes.list = room + 2 * depth;
    c->next = 0; /* what goes in order begins anew after the warm-up */
    while (good && (left > 0 || b.changes.count > 0)) {
        left -= bench_choose_batch(c, depth, left, &b);
        good = exchange(r, &b);
    }
    free(room);
    if (good) return check_servers(r);
    return bench_fail(BENCH_FAILED, "%s gave a wrong answer, or had no room", bench_rival_name(r));
}

int bench_rival_rate(struct bench_rival *r, const struct bench_work *work, double *rate)
{
    struct bench_chooser c = bench_chooser_of(work->workload, work->seed, 0, 1);
    int code = pass(r, &c, work->warmup);
    uint64_t started = bench_now_ns();

    if (code == 0) code = pass(r, &c, work->operations);
    if (code == 0) *rate = (double)work->operations * 1e9 / (double)(bench_now_ns() - started);
    return code;
}

int bench_rival_fill(struct bench_rival *r)
{
    const struct bench_workload load = {
        .share[BENCH_UPDATE] = 1, .wanted = BENCH_ORDERED, .records = r->options->records};
    struct bench_chooser c = bench_chooser_of(&load, 0, 0, 1);

    return pass(r, &c, load.records);
}

int bench_rival_held(const struct bench_rival *r, struct bench_rival_held *out)
{
    *out = (struct bench_rival_held){0};
    for (unsigned i = 0; i < r->kind->servers; i++) {
        struct bench_link link = {0};
        int rc = r->kind->dialect ? bench_link_open(r->servers[i].port, 0, &link) : 0;
        if (rc < 0)
            return bench_fail(BENCH_ENVIRONMENT, "a server of %s cannot be asked what it holds: %s",
                              bench_rival_name(r), strerror(-rc));
        if (r->kind->dialect) out->used += r->kind->dialect->held(link.in, link.out);
        bench_link_close(&link);
        out->resident += bench_resident(r->servers[i].process);
    }
    return check_servers(r);
}

/* ---- Its life ---- */

const char *bench_rival_name(const struct bench_rival *r) { return r->kind->name; }

static int choose_ports(struct server *s)
{
    char port[BENCH_PORT_SIZE], peer_port[BENCH_PORT_SIZE];
    int rc = bench_port_choose(port);

    if (rc == 0) rc = bench_port_choose(peer_port);
    if (rc != 0) return rc;
    strcpy(s->port, port);
    snprintf(s->url, sizeof(s->url), "http://127.0.0.1:%s", port);
    snprintf(s->peer_url, sizeof(s->peer_url), "http://127.0.0.1:%s", peer_port);
    return 0;
}

static int connect_first(struct bench_rival *r)
{
    const struct bench_options *o = r->options;

    if (r->kind->dialect)
        return bench_link_open(r->servers[0].port, (size_t)o->value_size, &r->link);
    return bench_etcd_open(r->servers[0].port, (size_t)o->depth, (size_t)o->value_size, &r->etcd);
}

/* It answers, and its replicas are there. */
static bool is_ready(struct bench_rival *r)
{
    uint64_t record = 0;
    const struct bench_batch one = {.writes.list = &record, .writes.count = 1};

    if (!r->link.in && !r->etcd && connect_first(r) != 0) return false;
    if (r->etcd) return exchange(r, &one);
    if (!r->kind->waits) return true;
    ask_for_replicas(r, TRY_EVERY_MS);
    return fflush(r->link.out) == 0 && is_with_replicas(r);
}

static int start(struct bench_rival *r)
{
    char command[COMMAND_SIZE];
    int rc = 0;

    r->value = malloc((size_t)r->options->value_size + 1);
    if (!r->value) return -ENOMEM;
    bench_value_fill(1, r->value, (size_t)r->options->value_size);
    strcpy(r->folder, "/dev/shm/sherd-bench.XXXXXX");
    if (!mkdtemp(r->folder)) return -errno;
    snprintf(command, sizeof(command), "rm -rf %s", r->folder);
    r->janitor = bench_clean_up_later(command);
    for (unsigned i = 0; rc == 0 && i < r->kind->servers; i++)
        rc = choose_ports(&r->servers[i]);
    for (unsigned i = 0; rc == 0 && i < r->kind->servers; i++) {
        r->kind->describe(r, &r->servers[i], command);
        rc = bench_loopback_start(r->folder, command, &r->servers[i].process);
    }
    for (unsigned i = 0; rc == 0 && !is_ready(r); i++) {
        if (has_lost_a_server(r)) return -ECHILD;
        if (i == TRIES_MAX) return -ETIMEDOUT;
        bench_sleep_ms(TRY_EVERY_MS);
    }
    return rc;
}

int bench_rival_check_build(void)
{
    if (bench_etcd_is_built) return 0;
    return bench_fail(BENCH_ENVIRONMENT, "built without libnghttp2, which etcd needs: "
                                         "conf/install-deps.sh --compare, and cmake again");
}

static int start_new(const struct kind *kind, enum bench_rival_figure figure,
                     const struct bench_options *o, struct bench_rival **out)
{
    struct bench_rival *r = calloc(1, sizeof(*r));
    int rc;

    if (r == NULL) return -ENOMEM;
    r->kind = kind;
    r->options = o;
    r->figure = figure;
    rc = start(r);
    if (rc == 0)
        *out = r;
    else
        bench_rival_stop(r);
    return rc;
}

int bench_rival_start(const char *name, enum bench_rival_figure figure,
                      const struct bench_options *o, struct bench_rival **out)
{
    const struct kind *kind = NULL;
    int rc;

    for (size_t i = 0; i < LEN(kinds); i++)
        if (strcmp(kinds[i].name, name) == 0) kind = &kinds[i];
    if (kind == NULL)
        return bench_fail(BENCH_USAGE, "--with: redis, redis-wait, memcached or etcd, not '%.60s'",
                          name);
    rc = kind->dialect ? 0 : bench_rival_check_build();
    if (rc != 0) return rc;
    rc = start_new(kind, figure, o, out);
    /* A port that was free when it was chosen may be taken when the server binds it. */
    if (rc == -ETIMEDOUT || rc == -ECHILD) rc = start_new(kind, figure, o, out);
    if (rc == 0) return 0;
    return bench_fail(BENCH_ENVIRONMENT, "%s does not start: %s", kind->program,
                      rc == -ECHILD ? "conf/install-deps.sh --compare installs it" : strerror(-rc));
}

void bench_rival_stop(struct bench_rival *r)
{
    if (r == NULL) return;
    bench_link_close(&r->link);
    bench_etcd_close(r->etcd);
    for (unsigned i = 0; i < SERVERS_MAX; i++) {
        if (r->servers[i].process <= 0) continue;
        kill(r->servers[i].process, SIGKILL);
        waitpid(r->servers[i].process, NULL, 0);
    }
    if (r->janitor) pclose(r->janitor);
    free(r->value);
    free(r);
}
