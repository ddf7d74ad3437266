#include "server/recovery/recovery.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/base/log.h"
#include "client/base/sparse.h"
#include "coord/base/bytes.h"
#include "coord/map/retained.h"
#include "coord/map/stand_in.h"
#include "server/recovery/pass.h"
#include "server/recovery/precedence.h"

enum {
    PASSES_MAX = 16,       /* some decode while others wait for pages */
    PASSES_CAPPED_MAX = 4, /* with a cap on the rate: clients wait behind their pages */
    PASS_BYTES = 2 * SHERD_VALUE_BYTES_MAX, /* that one may have at hand */
    AGAIN_MS = 200,                         /* doubled each time a pass does not succeed, up to */
    AGAIN_MS_MAX = 2000,
    /* Of a scan or catch-up whose repairs fail: each try may read all values. */
    IN_VAIN_AGAIN_MS_MAX = 30000,
    ROOM_AGAIN_MS_MAX = 5000, /* between tries for room: less than signals.h remembers one */
    GATE_MS = 100,            /* between two looks whether enough voters answer */
    RESCAN_AFTER_MS = 1000,   /* whoever was away may do it itself */
    BUSY_MS = 5,
    BURST_MS = 4 * BUSY_MS, /* clients' requests wait behind it, and turns may be late */
    IDLE_MS = 50,
};

/* Where a pass was cut short: the next one of its kind, epoch and incarnation goes on there. */
struct bookmark {
    enum sherd_pass_kind kind;
    uint32_t epoch, incarnation;
    size_t key_size; /* 0: there is none */
};

/* What is to be done in one partition. */
struct work {
    bool votes; /* this node, in a partition that is not lost: it may have missed something */
    bool rebuild, scan, catch_up;
    bool recover;      /* the catch-up is one that RECOVER asked for */
    bool follows_move; /* the catch-up is only the check of a slot that has moved here */
    bool running;
    bool catch_up_again; /* asked for while a pass runs, which may be past what it is for */
    uint64_t since;      /* of the catch-up */
    uint64_t due_ms, began_ms;
    uint32_t again_ms;
    bool lacked_room;      /* the last pass of this rebuild */
    bool takes_unverified; /* this rebuild: pass.h */
    struct bookmark bookmark;
};

struct sherd_recovery {
    struct sherd_pass_tools tools;
    struct work work[SHERD_PARTITIONS]; /* the first `count` are looked at: the map has so many */
    uint16_t count;
    struct sherd_pass passes[PASSES_MAX];
    uint64_t passes_fitting; /* into memory */
    bool must_survey;        /* the map changed since it was looked at */
    bool surveyed;           /* there was a map to look at */
    bool missed;             /* something, since missed_since, from before there was a map */
    uint64_t missed_since;
    uint64_t room_due_ms; /* then one of the rebuilds that lacked room may try again */
    uint32_t room_again_ms;
    struct sherd_precedence precedence;
    uint16_t next[SHERD_PASS_KINDS]; /* partition to look at first */
    uint64_t recover_seen;           /* RECOVERs taken up */
    uint32_t task, done;             /* as in progress */
    uint64_t keys, bytes;            /* of passes that are over, in this task */
    /* Apart, as few are ever touched. */
    uint8_t bookmark_keys[SHERD_PARTITIONS][SHERD_KEY_BYTES_MAX];
};

static const char *const task_names[] = {"idle", "rebuild", "scan", "catch-up"};

void sherd_recovery_tune(struct sherd_recovery *r, uint64_t rate_bytes, uint64_t spare_bytes)
{
    r->passes_fitting = 1 + spare_bytes / PASS_BYTES;
    if (rate_bytes != 0) r->passes_fitting = MIN(r->passes_fitting, PASSES_CAPPED_MAX);
    if (rate_bytes == r->tools.throttle.rate.bytes_per_second) return;
    /* A debt or a rest that was due to a low rate would hold up a higher one. */
    r->tools.throttle.rate =
        (struct sherd_rate){.bytes_per_second = rate_bytes, .burst_ms = BURST_MS};
    sherd_throttle_forget(&r->tools.throttle);
}

int sherd_recovery_new(uint64_t rate_bytes, uint64_t spare_bytes, struct sherd_recovery **out)
{
    struct sherd_recovery *r = sherd_sparse_alloc(sizeof(*r));

    if (!r) return -ENOMEM;
    sherd_recovery_tune(r, rate_bytes, spare_bytes);
    for (unsigned i = 0; i < PASSES_MAX; i++)
        r->passes[i].tools = &r->tools;
    *out = r;
    return 0;
}

void sherd_recovery_free(struct sherd_recovery *r)
{
    if (!r) return;
    for (unsigned i = 0; i < PASSES_MAX; i++)
        sherd_pass_fini(&r->passes[i]);
    sherd_codes_fini(&r->tools.codes);
    free(r->tools.scratch);
    free(r);
}

/* What is wanted */

/* A learner's rebuild finds all that a catch-up would; who holds nothing has nothing to catch up.
 */
static void want_catch_up(struct work *w, uint64_t since, uint64_t due_ms)
{
    if (!w->votes) return;
    w->catch_up_again = w->running;
    if (w->bookmark.kind == SHERD_PASS_CATCH_UP) w->bookmark.key_size = 0;
    if (!w->catch_up || since < w->since) w->since = since;
    if (!w->catch_up) w->due_ms = due_ms;
    w->catch_up = true;
    w->follows_move = false;
}

/* What its repairs failed for may be over. */
static void end_long_rest(struct work *w)
{
    if (w->again_ms > AGAIN_MS_MAX) w->due_ms = w->again_ms = 0;
}

void sherd_recovery_catch_up(struct sherd_recovery *r, uint64_t since)
{
    if (!r->surveyed) {
        r->missed_since = r->missed && r->missed_since < since ? r->missed_since : since;
        r->missed = true;
        return;
    }
    for (unsigned i = 0; i < r->count; i++) {
        end_long_rest(&r->work[i]);
        want_catch_up(&r->work[i], since, 0);
    }
}

uint64_t sherd_recovery_missed_since(const struct sherd_recovery *r)
{
    uint64_t since = r->missed ? r->missed_since : UINT64_MAX;

    for (unsigned i = 0; i < r->count; i++)
        if (r->work[i].catch_up && r->work[i].since < since) since = r->work[i].since;
    return since;
}

static bool wants_scan(const struct sherd_sealed *sealed, uint16_t index, int slot)
{
    const struct sherd_partition *p = &sealed->map->partitions[index];

    return sherd_partition_needs_scan(p) && sherd_slots_first(p->voters) == slot &&
           !sherd_bit(sealed->report.scanned, index);
}

/* Whether a pass of this node may run. In a salvage only those of the learners that retain shards
 * do. */
static bool is_workable(const struct sherd_sealed *sealed, uint16_t index)
{
    const struct sherd_partition *p = &sealed->map->partitions[index];
    int slot = sherd_sealed_own_slot(sealed, index);

    if (slot < 0) return false;
    if (!p->salvage) return sherd_sealed_is_open(sealed, index);
    return p->epoch <= sealed->report.live && sherd_slots_has(p->learners, (uint8_t)slot) &&
           (sealed->report.retained[index] & SHERD_RETAINED_WHOLE) != 0;
}

/* Looks at the map: after it changed. What is new is due at once. */
static void survey(struct sherd_recovery *r, const struct sherd_sealed *sealed)
{
    r->count = sealed->map->partition_count; /* they never get fewer */
    for (uint16_t i = 0; i < r->count; i++) {
        struct work *w = &r->work[i];
        int slot = sherd_sealed_own_slot(sealed, i);
        bool open = is_workable(sealed, i);
        bool votes = slot >= 0 && !sealed->map->partitions[i].lost &&
                     sherd_slots_has(sealed->map->partitions[i].voters, (uint8_t)slot);
        bool rebuild = open &&
                       sherd_slots_has(sherd_partition_rebuilders(&sealed->map->partitions[i]),
                                       (uint8_t)slot) &&
                       !sherd_bit(sealed->report.rebuilt, i);
        bool scan = open && votes && wants_scan(sealed, i, slot);

        end_long_rest(w);
        if ((rebuild && !w->rebuild) || (scan && !w->scan)) w->due_ms = w->again_ms = 0;
        w->takes_unverified = false; /* it may be another rebuild now */
        w->lacked_room = w->lacked_room && rebuild;
        w->rebuild = rebuild;
        w->scan = scan;
        w->votes = votes;
        if (!votes) w->catch_up = w->recover = false;
    }
    r->surveyed = true;
    if (r->missed) sherd_recovery_catch_up(r, r->missed_since);
    r->missed = false;
}

static void take_recover(struct sherd_recovery *r, const struct sherd_turn *t)
{
    uint64_t asked = atomic_load(&t->signals->recover_asked);

    if (asked == r->recover_seen || !r->surveyed) return;
    r->recover_seen = asked;
    r->room_due_ms = 0;
    for (unsigned i = 0; i < r->count; i++) {
        want_catch_up(&r->work[i], 0, 0);
        r->work[i].recover = r->work[i].catch_up;
        r->work[i].due_ms = 0;
    }
}

/* Partitions of which the service, or the queue of repairs, lost track. However old an entry is, it
 * may lack a shard: keys wait for their repair while a holder is away. A pass under way may be past
 * what was lost, so it is asked for anew after that. */
static void take_rescans(struct sherd_recovery *r, const struct sherd_turn *t)
{
    for (unsigned i = 0; i < r->count; i++) {
        _Atomic uint64_t *word = &t->signals->rescan_asked[i / 64];
        uint64_t bit = UINT64_C(1) << (i % 64);

        if ((atomic_load(word) & bit) == 0 || r->work[i].running) continue;

        bool has_moved = (atomic_load(&t->signals->moved_here[i / 64]) & bit) != 0;
        bool follows_move = has_moved && (!r->work[i].catch_up || r->work[i].follows_move);

        want_catch_up(&r->work[i], 0, t->now_ms + RESCAN_AFTER_MS);
        r->work[i].follows_move = follows_move;
        /* There is no moment in which nothing says that something is missing. */
        if (r->work[i].catch_up) atomic_store(&t->signals->seen, 0);
        atomic_fetch_and(word, ~bit);
        atomic_fetch_and(&t->signals->moved_here[i / 64], ~bit);
    }
}

static void answer_recover(struct sherd_recovery *r, const struct sherd_turn *t)
{
    if (atomic_load(&t->signals->recover_done) == r->recover_seen) return;
    for (unsigned i = 0; i < r->count; i++)
        if (r->work[i].recover || r->work[i].rebuild) return;
    atomic_store(&t->signals->recover_done, r->recover_seen);
}

/* Which pass a partition needs first. */
static bool kind_of(const struct work *w, enum sherd_pass_kind *kind)
{
    *kind = w->rebuild ? SHERD_PASS_REBUILD : w->scan ? SHERD_PASS_SCAN : SHERD_PASS_CATCH_UP;
    return w->rebuild || w->scan || w->catch_up;
}

bool sherd_recovery_is_busy(const struct sherd_recovery *r)
{
    enum sherd_pass_kind kind;

    for (unsigned i = 0; i < r->count; i++)
        if (kind_of(&r->work[i], &kind)) return true;
    return false;
}

uint32_t sherd_recovery_backlog(const struct sherd_recovery *r)
{
    uint32_t count = r->missed;

    for (unsigned i = 0; i < r->count; i++)
        count += r->work[i].catch_up;
    return count;
}

bool sherd_recovery_suspects_gaps(const struct sherd_recovery *r)
{
    for (const struct work *w = r->work; w < r->work + r->count; w++)
        if (w->catch_up && (!w->follows_move || w->again_ms > AGAIN_MS_MAX)) return true;
    return r->missed;
}

/* Progress */

static uint32_t count_wanting(const struct sherd_recovery *r, enum sherd_pass_kind wanted)
{
    enum sherd_pass_kind kind;
    uint32_t count = 0;

    for (unsigned i = 0; i < r->count; i++)
        count += kind_of(&r->work[i], &kind) && kind == wanted;
    return count;
}

static uint32_t task_of(enum sherd_pass_kind kind)
{
    static const uint8_t tasks[] = {[SHERD_PASS_REBUILD] = SHERD_TASK_REBUILD,
                                    [SHERD_PASS_SCAN] = SHERD_TASK_SCAN,
                                    [SHERD_PASS_CATCH_UP] = SHERD_TASK_CATCH_UP};

    return tasks[kind];
}

static void store_progress(struct sherd_progress *p, uint32_t done, uint32_t left, uint64_t keys,
                           uint64_t bytes)
{
    atomic_store(&p->partitions_done, done);
    atomic_store(&p->partitions_total, done + left);
    atomic_store(&p->keys_done, keys);
    atomic_store(&p->bytes_done, bytes);
}

static void change_task(struct sherd_recovery *r, uint32_t task, const struct sherd_turn *t)
{
    struct sherd_progress *p = t->progress;

    if (r->task != SHERD_TASK_IDLE)
        log_info("%s: %u partitions, %llu keys, %llu bytes", task_names[r->task], r->done,
                 (unsigned long long)r->keys, (unsigned long long)r->bytes);
    r->task = task;
    if (task == SHERD_TASK_IDLE) {
        store_progress(p, r->done, 0, r->keys, r->bytes);
        atomic_store(&p->keys_total, r->keys);
        atomic_store(&p->ended_ms, t->now_ms);
    } else {
        r->done = 0;
        r->keys = r->bytes = 0;
        atomic_store(&p->started_ms, t->now_ms);
        atomic_store(&p->ended_ms, 0);
    }
    atomic_store(&p->task, task);
}

/* The most urgent kind of work there is; `left`: how many partitions wait for it. */
static uint32_t look_for_task(const struct sherd_recovery *r, uint32_t *left)
{
    for (unsigned i = SHERD_PASS_REBUILD; i <= SHERD_PASS_CATCH_UP; i++) {
        enum sherd_pass_kind kind = (enum sherd_pass_kind)i;

        *left = count_wanting(r, kind);
        if (*left > 0) return task_of(kind);
    }
    return SHERD_TASK_IDLE;
}

static void show_progress(struct sherd_recovery *r, const struct sherd_turn *t)
{
    uint32_t left, task = look_for_task(r, &left);
    uint64_t keys, bytes;

    if (task != r->task) change_task(r, task, t);
    if (task == SHERD_TASK_IDLE) return;
    keys = r->keys;
    bytes = r->bytes;
    for (unsigned i = 0; i < PASSES_MAX; i++) {
        const struct sherd_pass *pass = &r->passes[i];

        if (pass->state == SHERD_PASS_IDLE || task_of(pass->kind) != task) continue;
        keys += pass->keys;
        bytes += pass->bytes;
    }
    store_progress(t->progress, r->done, left, keys, bytes);
    atomic_store(&t->progress->keys_total, r->done ? r->keys * (r->done + left) / r->done : 0);
}

/* Passes */

static void on_done(struct sherd_recovery *r, const struct sherd_pass *pass,
                    struct sherd_sealed *sealed, const struct sherd_turn *t)
{
    struct work *w = &r->work[pass->partition];

    switch (pass->kind) {
    case SHERD_PASS_REBUILD:
        w->rebuild = false;
        sherd_sealed_set_rebuilt(sealed, pass->partition, pass->epoch, t->signals);
        break;
    case SHERD_PASS_SCAN:
        w->scan = false;
        sherd_sealed_set_scanned(sealed, pass->partition, pass->epoch);
        break;
    case SHERD_PASS_CATCH_UP:
        w->catch_up = w->catch_up_again;
        w->recover = w->recover && w->catch_up_again;
        break;
    }
    /* The keeper mostly waits for what is done everywhere, and each report costs it a look at all
     * partitions: but for the last, they go with the next heartbeat. */
    if (pass->kind != SHERD_PASS_CATCH_UP && count_wanting(r, pass->kind) == 0)
        sealed->urgent = true;
    if (task_of(pass->kind) == r->task) {
        r->done++;
        r->keys += pass->keys;
    }
}

/* It failed because the epoch is over: nothing to wait for. */
static bool is_old(const struct sherd_pass *pass, const struct sherd_sealed *sealed)
{
    return pass->partition >= sealed->map->partition_count ||
           sealed->map->partitions[pass->partition].epoch != pass->epoch;
}

static void log_unverified(const struct sherd_pass *pass)
{
    log_warn("partition %u: %u values have shards that fit their CRCs, but not the checksum: %s",
             pass->partition, pass->unverified,
             pass->takes_unverified ? "rebuilt from them" : "trying others");
}

/* Once a shard has found room the next try follows at once; once a partition has, all do. */
static void note_room(struct sherd_recovery *r, const struct sherd_pass *pass)
{
    struct work *w = &r->work[pass->partition];

    if (pass->bytes != 0) r->room_due_ms = r->room_again_ms = 0;
    if (w->lacked_room && pass->state == SHERD_PASS_DONE) {
        for (unsigned i = 0; i < r->count; i++)
            r->work[i].lacked_room = false;
    }
    w->lacked_room = pass->met_full && w->rebuild;
}

static void set_bookmark(struct sherd_recovery *r, const struct sherd_pass *pass)
{
    struct work *w = &r->work[pass->partition];
    struct sherd_bytes key = {pass->settled.bytes, pass->settled.size};

    if (key.size == 0 || (pass->kind == SHERD_PASS_CATCH_UP && w->catch_up_again)) return;
    w->bookmark = (struct bookmark){pass->kind, pass->epoch, pass->incarnation, key.size};
    sherd_bytes_put(r->bookmark_keys[pass->partition], key);
    if (task_of(pass->kind) == r->task) r->keys += pass->keys;
}

static void end_pass(struct sherd_recovery *r, struct sherd_pass *pass, struct sherd_sealed *sealed,
                     const struct sherd_turn *t)
{
    struct work *w = &r->work[pass->partition];
    bool rebuilt = pass->kind == SHERD_PASS_REBUILD;

    atomic_fetch_add(rebuilt ? &t->progress->rebuilt_keys : &t->progress->repaired, pass->made);
    atomic_fetch_add(&t->progress->rebuilt_bytes, pass->bytes);
    if (task_of(pass->kind) == r->task) r->bytes += pass->bytes;
    if (pass->unverified != 0) log_unverified(pass);
    /* Those cannot be read, and all other values of the partition wait for their protection. */
    if (sherd_pass_left_only_unverifiable(pass, sealed)) w->takes_unverified = true;
    w->running = false;
    note_room(r, pass);
    if (pass->state == SHERD_PASS_DONE) {
        w->again_ms = 0;
        w->due_ms = 0;
        w->bookmark.key_size = 0;
        on_done(r, pass, sealed, t);
    } else {
        bool is_stuck = w->again_ms != 0 && !is_old(pass, sealed);
        bool is_in_vain = pass->kind != SHERD_PASS_REBUILD && pass->unresolved != 0;
        uint32_t most_ms = is_in_vain ? IN_VAIN_AGAIN_MS_MAX : AGAIN_MS_MAX;

        if (is_stuck)
            sherd_precedence_yield(&r->precedence, pass->kind, t->now_ms - w->began_ms, t->now_ms);
        w->again_ms = w->again_ms == 0 ? AGAIN_MS : MIN(w->again_ms * 2, most_ms);
        w->due_ms = is_old(pass, sealed) ? 0 : t->now_ms + w->again_ms;
        set_bookmark(r, pass);
    }
    if (pass->left_to_catch_up != 0) want_catch_up(w, 0, t->now_ms + AGAIN_MS_MAX);
    sherd_pass_reset(pass);
}

/* With fewer than r voters a rebuild fetches all their shards, and makes none. It is tried once. */
static bool is_worth_rebuilding(const struct work *w, const struct sherd_partition *p,
                                const struct sherd_turn *t)
{
    bool has_failed = w->again_ms != 0;

    return !has_failed || p->salvage ||
           sherd_turn_count_heard(t, p, p->voters) >= sherd_partition_quorum(p).r;
}

/* Scan and catch-up can only succeed when every voter answers: until then, nothing is tried. */
static bool may_start(struct work *w, enum sherd_pass_kind kind, uint16_t index,
                      const struct sherd_sealed *sealed, const struct sherd_turn *t)
{
    const struct sherd_partition *p = &sealed->map->partitions[index];

    if (!is_workable(sealed, index)) return false;
    if (kind == SHERD_PASS_REBUILD && is_worth_rebuilding(w, p, t)) return true;
    if (sherd_turn_hears(t, p, p->voters)) return true;
    w->due_ms = t->now_ms + GATE_MS;
    return false;
}

/* Each try fetches what is here already, and what does not fit. So until one gets on, they take
 * turns, more and more rarely. */
static bool take_turn(struct sherd_recovery *r, const struct sherd_turn *t)
{
    if (t->now_ms < r->room_due_ms) return false;
    r->room_again_ms =
        r->room_again_ms == 0 ? AGAIN_MS : MIN(r->room_again_ms * 2, ROOM_AGAIN_MS_MAX);
    r->room_due_ms = t->now_ms + r->room_again_ms;
    return true;
}

static struct sherd_pass_order order_of(const struct sherd_recovery *r, enum sherd_pass_kind kind,
                                        uint16_t index, const struct sherd_sealed *sealed)
{
    const struct sherd_partition *p = &sealed->map->partitions[index];
    const struct work *w = &r->work[index];
    const struct bookmark *b = &w->bookmark;
    bool goes_on = b->kind == kind && b->epoch == p->epoch &&
                   b->incarnation == p->incarnation[sherd_sealed_own_slot(sealed, index)];

    return (struct sherd_pass_order){
        .kind = kind,
        .partition = index,
        .since = kind == SHERD_PASS_CATCH_UP ? w->since : 0,
        .after = {r->bookmark_keys[index], goes_on ? b->key_size : 0},
        .takes_unverified = w->takes_unverified,
 /* An operator who asks for a check expects the records to be read. */
        .trusts_summaries = kind == SHERD_PASS_CATCH_UP && !w->recover,
    };
}

/* Starts a pass of this kind that is due, in a free place. False: there is none. */
static bool start_one(struct sherd_recovery *r, struct sherd_pass *pass,
                      enum sherd_pass_kind wanted, const struct sherd_sealed *sealed,
                      const struct sherd_turn *t)
{
    uint16_t count = sealed->map->partition_count;

    for (uint16_t i = 0; i < count; i++) {
        uint16_t index = (uint16_t)((r->next[wanted] + i) % count);
        struct work *w = &r->work[index];
        struct sherd_pass_order order;
        enum sherd_pass_kind kind;

        if (w->running || w->due_ms > t->now_ms || !kind_of(w, &kind) || kind != wanted) continue;
        if (!may_start(w, kind, index, sealed, t)) continue;
        if (w->lacked_room && !take_turn(r, t)) continue;
        order = order_of(r, kind, index, sealed);
        if (sherd_pass_start(pass, &order, sealed, t) < 0) {
            w->due_ms = t->now_ms + AGAIN_MS;
            continue;
        }
        w->running = true;
        w->catch_up_again = false;
        w->began_ms = t->now_ms;
        r->next[wanted] = (uint16_t)((index + 1) % count);
        return true;
    }
    return false;
}

static void start_passes(struct sherd_recovery *r, const struct sherd_sealed *sealed,
                         const struct sherd_turn *t)
{
    enum sherd_pass_kind kinds[SHERD_PASS_KINDS];
    unsigned rank = 0;

    sherd_precedence_order(&r->precedence, t->now_ms, kinds);
    for (unsigned i = 0; i < PASSES_MAX && i < r->passes_fitting; i++) {
        if (r->passes[i].state != SHERD_PASS_IDLE) continue;
        while (rank < SHERD_PASS_KINDS && !start_one(r, &r->passes[i], kinds[rank], sealed, t))
            rank++;
    }
}

/* True: more can be done at once. */
static bool turn_passes(struct sherd_recovery *r, enum sherd_pass_kind kind,
                        struct sherd_sealed *sealed, const struct sherd_turn *t)
{
    bool at_hand = false;

    for (unsigned i = 0; i < PASSES_MAX; i++) {
        struct sherd_pass *pass = &r->passes[i];

        if (pass->state == SHERD_PASS_IDLE || pass->kind != kind) continue;
        /* It may take long to get to what did not fit. */
        if (r->work[pass->partition].lacked_room && pass->bytes == 0)
            sherd_signals_note_full(t->signals, t->now_ms);
        if (sherd_pass_turn(pass, sealed, t)) at_hand = true;
        if (pass->state != SHERD_PASS_RUNNING) {
            end_pass(r, pass, sealed, t);
            at_hand = true;
        }
    }
    return at_hand;
}

/* The codes, and the scratch; once there is a map. */
static bool has_tools(struct sherd_recovery *r, const struct sherd_map *map)
{
    struct sherd_pass_tools *tools = &r->tools;

    if (!tools->scratch) tools->scratch = malloc(SHERD_PASS_SCRATCH_BYTES);
    return tools->scratch && sherd_codes_prepare(&tools->codes, map) == 0;
}

/* Whether a partition that is to be rebuilt here cannot lose another voter. */
static bool is_urgent(const struct sherd_recovery *r, const struct sherd_map *map,
                      const struct sherd_turn *t)
{
    for (unsigned i = 0; i < r->count; i++) {
        const struct sherd_partition *p = &map->partitions[i];

        if (r->work[i].rebuild && sherd_turn_count_heard(t, p, p->voters) <= p->k) return true;
    }
    return false;
}

static uint32_t running_wait_ms(const struct sherd_recovery *r, const struct sherd_turn *t)
{
    uint64_t rest_ms = sherd_throttle_rest_ms(&r->tools.throttle, t->now_us);

    return rest_ms != 0 && rest_ms < BUSY_MS ? (uint32_t)rest_ms : BUSY_MS;
}

uint32_t sherd_recovery_turn(struct sherd_recovery *r, struct sherd_sealed *sealed, bool changed,
                             const struct sherd_turn *t)
{
    bool at_hand, running = false;

    r->must_survey = r->must_survey || changed;
    if (!sealed->map || !has_tools(r, sealed->map)) return IDLE_MS; /* no memory: the next turn */
    take_recover(r, t);
    take_rescans(r, t);
    if (r->must_survey) survey(r, sealed);
    r->must_survey = false;
    sherd_rate_fill(&r->tools.throttle.rate, t->now_ms);
    start_passes(r, sealed, t);
    for (unsigned i = 0; i < PASSES_MAX; i++)
        if (r->passes[i].state != SHERD_PASS_IDLE) running = true;
    if (!running) sherd_throttle_forget(&r->tools.throttle);
    if (r->tools.throttle.rate.bytes_per_second != 0)
        r->tools.throttle.is_urgent = is_urgent(r, sealed->map, t);
    /* All share the throttle: each kind has what is left by those before it. */
    at_hand = turn_passes(r, SHERD_PASS_REBUILD, sealed, t);
    at_hand |= turn_passes(r, SHERD_PASS_SCAN, sealed, t);
    at_hand |= turn_passes(r, SHERD_PASS_CATCH_UP, sealed, t);
    show_progress(r, t);
    answer_recover(r, t);
    return at_hand ? 0 : running ? running_wait_ms(r, t) : IDLE_MS;
}
