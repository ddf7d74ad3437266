#include "tests/chaos/faults/faults.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>

#include "tests/chaos/dice.h"
#include "tests/chaos/faults/keepers.h"
#include "tests/chaos/faults/links.h"
#include "tests/chaos/members.h"

enum {
    SECOND_US = 1000000,
    CLOCK_LIMIT_MS = 40000,
    CLOCK_WIDTH_MS = 50000, /* two clocks more than 60 s apart refuse each other */
    DAY_MS = 86400000,
    STEP_US = 20 * SECOND_US, /* after a leap, writes may end with CLOCK for so long */
    FIRST_LOAD_US = 3 * SECOND_US,
    TROUBLE_US = 4 * SECOND_US, /* how long a rebuild is disturbed, before it is let finish */
    WIPE_WAIT_US = 20 * SECOND_US,
    PAUSE_MAX_US = 15 * SECOND_US,
    NOTICE_MS = 1000, /* a write with `ack = quorum` may not know of a loss yet (PROTOCOL 9.2) */
};

static const struct {
    const char *text;
    unsigned weight;
} kinds[] = {
#define X(name, text, weight) {text, weight},
    FAULTS_MAP(X)
#undef X
};

#ifdef SHERD_TEST_HOOKS
static const bool has_hooks = true;
#else
static const bool has_hooks = false;
#endif

/* ---- Beginning ---- */

/* Who is dead by now comes back with nothing. */
static void lose_nodes(struct faults *f, struct fault *x)
{
    struct chaos *c = f->chaos;

    allowance_lose(&f->allowance, x);
    for (unsigned i = 0; i < c->nodes; i++)
        if (c->durable && (x->a & bit(i))) chaos_wipe(c, i);
}

static bool begin_kill(struct faults *f, struct fault *x, struct dice *d, uint32_t *ms)
{
    struct chaos *c = f->chaos;
    uint32_t node = roll(d, c->nodes);
    bool keeps;

    *ms = roll(d, 8) == 0 ? c->vacate_after_ms + roll(d, 3000) : between(d, 1, 3000);
    keeps = c->durable && roll(d, 3) > 0;
    if (c->processes[node].pid == 0) return false;
    if (keeps ? !allowance_silence(&f->allowance, x, bit(node), ms)
              : !allowance_may_lose_one(&f->allowance))
        return false;
    x->a = bit(node);
    chaos_say(c, "kill node %u, to be started again, %s, after %u ms", node,
              keeps ? "with its state" : "empty", *ms);
    chaos_kill(c, node);
    f->kept += keeps;
    if (!keeps) lose_nodes(f, x);
    return true;
}

/* Every other time the keeper's state is lost too, but only while no new map is on its way: a node
 * that alone had it would need an operator. Nobody can succeed such a keeper until it is back. */
static bool begin_kill_keeper(struct faults *f, struct fault *x, struct dice *d, uint32_t *ms)
{
    struct chaos *c = f->chaos;
    bool may_lose_state = !c->has_moves && c->clean_us + ALLOWANCE_FRESH_US > test_now_us() &&
                          chaos_are_up(c, all_members(c));
    bool keeps = c->durable && roll(d, 3) > 0;

    if (!keepers_aim(&f->allowance, x, d, ms)) return false;
    if (may_lose_state && (c->seed + f->keeper_loss_chances++) % 2 == 0) {
        chaos_say(c, "the keeper's state is lost");
        chaos_wipe_keeper(c, (unsigned)__builtin_ctz(x->a));
        x->deposed_us = 0;
        keeps = false;
    }
    chaos_say(c, "kill the keeper, node %s, to be started again %s", show_hosts(x->a),
              keeps ? "with its state" : "empty");
    chaos_kill_set(c, x->a);
    f->kept += keeps;
    if (!keeps) lose_nodes(f, x);
    return true;
}

/* Whoever is silent meanwhile for another reason could be silent for too long. */
static bool begin_kill_all(struct faults *f, struct fault *x, struct dice *d, uint32_t *ms)
{
    struct chaos *c = f->chaos;

    *ms = between(d, 1, 2000);
    if (!chaos_are_up(c, all_nodes(c))) return false;
    if (!allowance_silence(&f->allowance, x, all_nodes(c), ms)) return false;
    x->a = all_nodes(c);
    chaos_say(c, "kill all nodes at once, to be started again, with their state, after %u ms", *ms);
    chaos_kill_set(c, x->a);
    return true;
}

static bool is_idle(const struct chaos *c)
{
    for (unsigned i = c->nodes; i < c->hosts; i++)
        if (c->control->busy[i] > 0) return false;
    return true;
}

/* Makes clients pause until every value is on every node. */
static bool wait_whole(struct chaos *c)
{
    uint64_t until_us = test_now_us() + PAUSE_MAX_US, idle_us = 0;

    c->control->pause = true;
    while (test_now_us() < until_us) {
        chaos_check(c);
        if (idle_us == 0 && is_idle(c)) idle_us = test_now_us();
        if (idle_us != 0 && c->whole_us > idle_us) return true;
        test_pause_ms(5);
    }
    c->control->pause = false;
    return false;
}

static bool begin_wipe(struct faults *f, struct fault *x, struct dice *d, uint32_t *ms)
{
    struct chaos *c = f->chaos;
    uint32_t set = pick_hosts(d, all_nodes(c), c->m);

    *ms = between(d, 1, 4000);
    chaos_say(c, "clients pause, to lose m nodes at once");
    if (!wait_whole(c)) {
        chaos_say(c, "not whole in time: nobody is killed");
        return false;
    }
    x->a = set;
    chaos_say(c, "kill nodes %s, to be started again, empty, after %u ms", show_hosts(set), *ms);
    chaos_kill_set(c, set);
    lose_nodes(f, x);
    test_pause_ms(NOTICE_MS);
    c->control->pause = false;
    return true;
}

static void start_nodes(struct faults *f, uint32_t set)
{
    struct chaos *c = f->chaos;

    for (unsigned i = 0; i < c->nodes; i++)
        if ((set & bit(i)) && c->processes[i].pid == 0) chaos_start_node(c, i);
    chaos_say(c, "node %s started", show_hosts(set));
}

/* Enough nodes are there to lose, and none is a spare. */
static bool can_return(const struct chaos *c)
{
    return c->durable && !c->has_moves && c->m >= 2 && c->k >= c->m;
}

static void wait_checking(struct chaos *c, uint32_t ms)
{
    for (uint64_t until_us = test_now_us() + ms * 1000ULL; test_now_us() < until_us;) {
        chaos_check(c);
        test_pause_ms(5);
    }
}

struct survivor {
    struct cluster cluster;
    unsigned node;
};

static bool is_marked_out(void *context)
{
    struct survivor *survivor = context;
    struct cluster *cluster = &survivor->cluster;
    struct cluster_node_stats stats;
    struct sherd_cluster_info info;
    enum sherd_outcome outcome = SHERD_NO_QUORUM;

    /* The answer of a node brings the client the newest map. */
    return cluster_node_stats(cluster, survivor->node, &stats) &&
           sherd_cluster_describe(cluster->client, &outcome, &info) == 0 && outcome == SHERD_OK &&
           info.degraded == info.partitions && info.unclean == 0;
}

static void mark_out(struct chaos *c, uint32_t nodes)
{
    struct survivor survivor = {chaos_cluster(c), (unsigned)__builtin_ctz(~nodes)};

    chaos_say(c, "kill nodes %s, until they are marked out", show_hosts(nodes));
    chaos_kill_set(c, nodes);
    if (!test_wait(is_marked_out, &survivor,
                   (4ULL * c->vacate_after_ms + CLUSTER_HEALTHY_MS) * test_patience()))
        test_fail("nodes %s are not marked out", show_hosts(nodes));
    sherd_close(survivor.cluster.client);
}

static void pause_clients(struct chaos *c)
{
    c->control->pause = true;
    while (!is_idle(c))
        wait_checking(c, 5);
}

/* In the end fewer than k nodes that never left have their shards. Clients pause from the loss of
 * the disk until all is rebuilt, because they would rightly be told LOST meanwhile. */
static bool begin_return(struct faults *f, struct fault *x, struct dice *d, uint32_t *ms)
{
    struct chaos *c = f->chaos;
    uint32_t first = pick_hosts(d, all_nodes(c), c->m - 1);
    uint32_t last = pick_hosts(d, all_nodes(c) & ~first, 1);
    uint32_t wiped = pick_hosts(d, all_nodes(c) & ~first & ~last, 1);
    struct cluster cluster;

    *ms = 1;
    if (!can_return(c) || !wait_whole(c)) return false;
    c->control->pause = false;
    mark_out(c, first);
    wait_checking(c, between(d, 500, 1500)); /* writes that they miss */
    chaos_say(c, "kill node %s: k are left, and take dense writes", show_hosts(last));
    chaos_kill_set(c, last);
    wait_checking(c, c->vacate_after_ms + NOTICE_MS);
    pause_clients(c);
    chaos_say(c, "node %s loses its disk, and then the others return", show_hosts(wiped));
    chaos_kill_set(c, wiped);
    chaos_wipe(c, (unsigned)__builtin_ctz(wiped));
    start_nodes(f, wiped);
    wait_checking(c, roll(d, 2000));
    start_nodes(f, first | last);
    cluster = chaos_cluster(c);
    cluster_wait_healthy(&cluster, CLUSTER_HEALTHY_MS);
    sherd_close(cluster.client);
    c->control->pause = false;
    allowance_lose(&f->allowance, x);
    return true;
}

static bool begin_stop(struct faults *f, struct fault *x, struct dice *d, uint32_t *ms)
{
    struct chaos *c = f->chaos;
    unsigned count = x->kind == FAULT_STOP ? 1 : between(d, 2, 3);
    uint32_t set = pick_hosts(d, all_nodes(c), count);

    *ms = roll(d, 5) == 0 ? between(d, 2000, 10000) : between(d, 50, 2500);
    if (!chaos_are_up(c, set)) return false;
    if (!allowance_silence(&f->allowance, x, set, ms)) return false;
    x->a = set;
    chaos_say(c, "stop node %s for %u ms", show_hosts(set), *ms);
    chaos_signal_set(c, set, SIGSTOP);
    return true;
}

static bool begin_client_kill(struct faults *f, struct fault *x, struct dice *d, uint32_t *ms)
{
    struct chaos *c = f->chaos;
    uint32_t worker = roll(d, CHAOS_WORKERS);

    *ms = between(d, 1, 1000);
    if (c->processes[c->nodes + worker].pid == 0) return false;
    x->a = bit(c->nodes + worker);
    chaos_say(c, "kill client %u", c->nodes + worker);
    chaos_kill(c, c->nodes + worker);
    return true;
}

/* In its place comes one that ends at a step. */
static bool begin_client_step(struct faults *f, struct fault *x, struct dice *d, uint32_t *ms)
{
    static const char *const steps[] = {"prepare_sent",  "first_ack",   "quorum",
                                        "before_commit", "commit_half", "abort_sent"};
    struct chaos *c = f->chaos;
    uint32_t worker = roll(d, CHAOS_WORKERS);
    const char *step = steps[roll(d, LEN(steps))];
    char die_at[40];

    snprintf(die_at, sizeof(die_at), "%s:%u", step, between(d, 1, step[0] == 'a' ? 3 : 40));
    *ms = 6000; /* until then it must have come to it */
    if (!has_hooks || c->processes[c->nodes + worker].pid == 0) return false;
    x->a = bit(c->nodes + worker);
    chaos_say(c, "client %u is replaced by one that dies at %s", c->nodes + worker, die_at);
    chaos_kill(c, c->nodes + worker);
    chaos_start_worker(c, worker, die_at);
    return true;
}

static int64_t draw_clock(const struct faults *f, struct dice *d, unsigned host)
{
    if (host < f->chaos->nodes) return f->clock_low_ms + roll(d, CLOCK_WIDTH_MS + 1);
    return (int64_t)roll(d, 20 * DAY_MS) - 10 * (int64_t)DAY_MS;
}

static void leap(struct faults *f, int64_t by_ms)
{
    struct chaos *c = f->chaos;

    chaos_say(c, "the clocks of all servers leap by %+lld ms", (long long)by_ms);
    c->control->stepping_until_us = test_now_us() + STEP_US;
    f->clock_low_ms += by_ms;
    for (unsigned i = 0; i < c->nodes; i++)
        *c->clocks[i] += by_ms;
}

static bool begin_leap(struct faults *f, struct dice *d, uint32_t *ms)
{
    *ms = between(d, 1000, 8000);
    leap(f, DAY_MS);
    return true;
}

static bool begin_clock(struct faults *f, struct fault *x, struct dice *d, uint32_t *ms)
{
    struct chaos *c = f->chaos;
    unsigned host = roll(d, c->hosts);
    int64_t offset_ms = draw_clock(f, d, host);

    (void)x;
    *ms = 1;
    chaos_say(c, "the clock of host %u jumps from %+lld ms to %+lld ms", host,
              (long long)*c->clocks[host], (long long)offset_ms);
    *c->clocks[host] = offset_ms;
    return true;
}

static bool begin(struct faults *f, struct fault *x, struct dice *d, uint32_t *ms)
{
    switch (x->kind) {
    case FAULT_KILL: return begin_kill(f, x, d, ms);
    case FAULT_KILL_KEEPER: return begin_kill_keeper(f, x, d, ms);
    case FAULT_STOP_KEEPER:
    case FAULT_ISOLATE_KEEPER:
    case FAULT_KEEPER_NO_ETCD:
    case FAULT_MEMBER_KILL:
    case FAULT_MEMBER_STOP:
    case FAULT_MEMBER_CUT: return keepers_begin(&f->allowance, x, d, ms);
    case FAULT_WIPE: return begin_wipe(f, x, d, ms);
    case FAULT_STOP:
    case FAULT_STOP_SOME: return begin_stop(f, x, d, ms);
    case FAULT_HALVES:
    case FAULT_ONE_WAY:
    case FAULT_LINK:
    case FAULT_ISOLATE:
    case FAULT_CLIENT_CUT:
    case FAULT_SLOW: return links_begin(&f->allowance, x, d, ms);
    case FAULT_CLIENT_KILL: return begin_client_kill(f, x, d, ms);
    case FAULT_CLIENT_STEP: return begin_client_step(f, x, d, ms);
    case FAULT_CLOCK: return begin_clock(f, x, d, ms);
    case FAULT_LEAP: return begin_leap(f, d, ms);
    case FAULT_RETURN: return begin_return(f, x, d, ms);
    case FAULT_KILL_ALL: return begin_kill_all(f, x, d, ms);
    case FAULT_KINDS: break;
    }
    abort();
}

/* ---- Ending ---- */

static void continue_hosts(struct chaos *c, uint32_t set)
{
    chaos_signal_set(c, set, SIGCONT);
    chaos_say(c, "host %s goes on", show_hosts(set));
}

static void end_client(struct chaos *c, struct fault *x)
{
    unsigned host = (unsigned)__builtin_ctz(x->a);
    struct chaos_process *p = &c->processes[host];
    bool kept_going = p->pid != 0;

    if (kept_going) chaos_kill(c, host);
    chaos_start_worker(c, host - c->nodes, NULL);
    chaos_say(c, "client %u started%s", host, kept_going ? "; it had not come to the step" : "");
}

static void end(struct faults *f, struct fault *x)
{
    struct chaos *c = f->chaos;

    x->active = false;
    switch (x->kind) {
    case FAULT_KILL:
    case FAULT_KILL_KEEPER:
    case FAULT_WIPE:
    case FAULT_KILL_ALL: start_nodes(f, x->a); break;
    case FAULT_MEMBER_KILL: members_start(c, x->a); break;
    case FAULT_STOP:
    case FAULT_STOP_KEEPER:
    case FAULT_MEMBER_STOP:
    case FAULT_STOP_SOME: continue_hosts(c, x->a); break;
    case FAULT_ISOLATE_KEEPER:
    case FAULT_KEEPER_NO_ETCD:
    case FAULT_MEMBER_CUT:
    case FAULT_HALVES:
    case FAULT_ONE_WAY:
    case FAULT_LINK:
    case FAULT_ISOLATE:
    case FAULT_CLIENT_CUT:
    case FAULT_SLOW: links_end(c, x); break;
    case FAULT_CLIENT_KILL:
    case FAULT_CLIENT_STEP: end_client(c, x); break;
    case FAULT_LEAP: leap(f, -DAY_MS); break;
    case FAULT_CLOCK:
    case FAULT_RETURN:
    case FAULT_KINDS: break;
    }
    allowance_end_fault(&f->allowance, x);
}

/* A client that has come to its step is replaced soon, and not only at the end of the fault. */
static bool is_over(const struct faults *f, struct fault *x)
{
    if (x->deposed_us != 0) keepers_await_successor(f->chaos, x);
    if (x->deposed_us != 0) return false;
    return test_now_us() >= x->end_us ||
           (x->kind == FAULT_CLIENT_STEP && f->chaos->processes[__builtin_ctz(x->a)].pid == 0);
}

/* ---- The turn ---- */

static bool is_possible(const struct faults *f, unsigned kind)
{
    if (kind > FAULT_RETURN) return f->chaos->members > 0;
    if (kind == FAULT_RETURN) return can_return(f->chaos);
    return kind != FAULT_KILL_ALL || f->chaos->durable;
}

static unsigned weight_of(const struct faults *f, unsigned kind)
{
    return is_possible(f, kind) ? kinds[kind].weight : 0;
}

static bool troubles_servers(enum fault_kind kind)
{
    return kind < FAULT_CLIENT_KILL || kind >= FAULT_KILL_ALL;
}

static bool is_missing(const struct faults *f, unsigned kind)
{
    return f->counts[kind] == 0 && is_possible(f, kind) && (kind != FAULT_CLIENT_STEP || has_hooks);
}

static enum fault_kind pick_kind(const struct faults *f, struct dice *d)
{
    unsigned count = FAULT_KINDS, first = roll(d, 2 * count), sum = 0, at;

    /* Every other time one that has not come yet, if there is any. */
    for (unsigned i = first; first < count && i < first + count; i++)
        if (is_missing(f, i % count)) return (enum fault_kind)(i % count);
    for (unsigned i = 0; i < count; i++)
        sum += weight_of(f, i);
    at = roll(d, sum);
    for (unsigned i = 0; i < count; i++) {
        if (at < weight_of(f, i)) return (enum fault_kind)i;
        at -= weight_of(f, i);
    }
    abort();
}

/* One step of each kind at a time: what ends it must undo what began it. */
static struct fault *find_place(struct faults *f, enum fault_kind kind)
{
    struct fault *place = NULL;

    for (unsigned i = 0; i < FAULTS_AT_ONCE; i++) {
        if (!f->list[i].active) place = &f->list[i];
        if (f->list[i].active && f->list[i].kind == kind) return NULL;
    }
    return place;
}

/* Servers and their links are left alone for a while, so that what they lost is rebuilt and more
 * may be lost; or until everything is well, for the loss of m. Clients are not. */
static bool is_spared(const struct faults *f, enum fault_kind kind)
{
    uint64_t now_us = test_now_us();

    if (!troubles_servers(kind)) return false;
    return f->awaited_until_us > now_us || (f->allowance.losing && f->allowance.back_us != 0 &&
                                            now_us > f->allowance.back_us + TROUBLE_US);
}

static bool is_calm(const struct faults *f)
{
    for (unsigned i = 0; i < FAULTS_AT_ONCE; i++)
        if (f->list[i].active && troubles_servers(f->list[i].kind)) return false;
    return !f->allowance.losing && f->chaos->weak == 0 &&
           f->chaos->heard_us > f->allowance.silent_us;
}

/* The loss of m and their return come only once it is calm, and so does a fault that deposes the
 * keeper if it has not found its chance by itself. */
static bool needs_calm(const struct faults *f, enum fault_kind kind)
{
    bool deposes = kind == FAULT_KILL_KEEPER || kind == FAULT_STOP_KEEPER ||
                   kind == FAULT_ISOLATE_KEEPER || kind == FAULT_KEEPER_NO_ETCD;

    return kind == FAULT_WIPE || kind == FAULT_RETURN || (deposes && is_missing(f, kind));
}

static enum fault_kind choose_kind(struct faults *f, struct dice *d)
{
    enum fault_kind kind = pick_kind(f, d);

    if (f->awaited_until_us > test_now_us() && is_calm(f)) {
        f->awaited_until_us = 0;
        return f->awaited;
    }
    if (!needs_calm(f, kind)) return is_spared(f, kind) ? FAULT_KINDS : kind;
    if (f->awaited_until_us < test_now_us()) {
        f->awaited = kind;
        f->awaited_until_us = test_now_us() + WIPE_WAIT_US;
    }
    return FAULT_KINDS;
}

static void step(struct faults *f)
{
    struct dice d = {f->chaos->seed * 0x9e3779b97f4a7c15 + ++f->step * 0xd6e8feb86659fd93};
    uint32_t pause_ms = between(&d, 100, 1500), ms = 0;
    enum fault_kind kind = choose_kind(f, &d);
    struct fault *place = find_place(f, kind);
    struct fault x = {.kind = kind, .active = true};

    f->next_us = test_now_us() + (uint64_t)pause_ms * 1000;
    if (kind == FAULT_KINDS || place == NULL || !begin(f, &x, &d, &ms)) return;
    x.end_us = test_now_us() + (uint64_t)ms * 1000;
    f->counts[kind]++;
    *place = x;
}

/* Whether what was lost is all there again. */
static void note_recovery(struct faults *f)
{
    uint64_t clean_us = f->chaos->clean_us;
    uint32_t ms;

    if (!f->allowance.losing || f->allowance.back_us == 0 || clean_us <= f->allowance.back_us)
        return;
    f->allowance.losing = false;
    ms = (uint32_t)((clean_us - f->allowance.back_us) / 1000);
    chaos_say(f->chaos, "all rebuilt, %u ms later", ms);
    if (f->recovery_count < FAULT_RECOVERIES_MAX) f->recoveries_ms[f->recovery_count++] = ms;
}

void faults_init(struct faults *f, struct chaos *c)
{
    struct dice d = {c->seed ^ 0xc10c};

    *f = (struct faults){.chaos = c, .allowance = {.chaos = c}};
    f->clock_low_ms = -CLOCK_LIMIT_MS + (int64_t)roll(&d, 2 * CLOCK_LIMIT_MS - CLOCK_WIDTH_MS + 1);
    for (unsigned i = 0; i < c->hosts; i++)
        *c->clocks[i] = draw_clock(f, &d, i);
}

void faults_begin(struct faults *f)
{
    if (!can_return(f->chaos)) return;
    f->next_us = test_now_us() + FIRST_LOAD_US;
    f->awaited = FAULT_RETURN;
    f->awaited_until_us = f->next_us + WIPE_WAIT_US;
}

void faults_turn(struct faults *f)
{
    chaos_check(f->chaos);
    note_recovery(f);
    for (unsigned i = 0; i < FAULTS_AT_ONCE; i++)
        if (f->list[i].active && is_over(f, &f->list[i])) end(f, &f->list[i]);
    if (test_now_us() >= f->next_us) step(f);
}

void faults_heal(struct faults *f)
{
    for (unsigned i = 0; i < FAULTS_AT_ONCE; i++)
        if (f->list[i].active) end(f, &f->list[i]);
    net_mend_all(&f->chaos->net);
    /* All as the latest: what was written by it need not be waited for. */
    for (unsigned i = 0; i < f->chaos->nodes; i++)
        *f->chaos->clocks[i] = f->clock_low_ms + CLOCK_WIDTH_MS;
    chaos_check(f->chaos);
}

static int compare(const void *a, const void *b)
{
    uint32_t x = *(const uint32_t *)a, y = *(const uint32_t *)b;

    return (x > y) - (x < y);
}

void faults_say(const struct faults *f)
{
    uint32_t sorted[FAULT_RECOVERIES_MAX];

    for (unsigned i = 0; i < FAULT_KINDS; i++)
        if (f->counts[i] > 0)
            test_say("fault: %-33s %llu times", kinds[i].text, (unsigned long long)f->counts[i]);
    test_say("fault: %-33s %u times", "the keeper's state lost", f->chaos->keepers_lost);
    if (f->chaos->durable)
        test_say("killed one at a time, %llu servers came back with their state",
                 (unsigned long long)f->kept);
    for (unsigned i = 0; i < f->recovery_count; i++)
        sorted[i] = f->recoveries_ms[i];
    qsort(sorted, f->recovery_count, sizeof(sorted[0]), compare);
    if (f->recovery_count > 0)
        test_say("rebuilt %u times; all whole after %.1f s (median), %.1f s at most",
                 f->recovery_count, (double)sorted[f->recovery_count / 2] / 1000,
                 (double)sorted[f->recovery_count - 1] / 1000);
}

const char *faults_missing(const struct faults *f)
{
    for (unsigned i = 0; i < FAULT_KINDS; i++)
        if (is_missing(f, i)) return kinds[i].text;
    return f->chaos->durable && f->kept == 0 ? "a killed server came back with its state" : NULL;
}
