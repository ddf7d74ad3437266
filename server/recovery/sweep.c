#include "server/recovery/sweep.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/engine/maps.h"
#include "coord/map/decision.h"
#include "coord/wire/wire.h"
#include "server/recovery/decisions.h"
#include "server/recovery/large/leftovers.h"
#include "server/recovery/large/reclaim.h"

enum {
    SWEEP_MS = 500,
    ASKED_MS = 100,
    LEFTOVER_MS = 2000,
    REMOVAL_MS = 50,
    BRISK_MS = 10,       /* instead of that, for victims ... */
    BRISK_FOR_MS = 1000, /* ... so long after the last were listed */
    PAGE_BYTES = 64 << 10,
    OWN_TIMEOUT_MS = 2000,
    FINISHING_MAX = 64,
    SETTLING_MAX = 16,
    BRIEF_MS = 300,    /* of a FINISH that may well be in vain, and that other jobs wait for */
    OUTAGE_MS = 10000, /* without a write quorum, until other caches make room instead */
    REMOVALS_MAX = 512,
    /* The engine keeps about 8 KiB for each operation that it has ever run at once. So each of the
     * two kinds of removal gets half of the spare bytes. */
    REMOVAL_SPARE_BYTES = 16 << 10,
    REMOVALS_MIN = 64,
    KEYS_A_TURN = 256,
};

/* One of the lists that the service keeps for us: its page, worked off key by key. */
struct list {
    uint8_t what; /* enum sherd_list_what */
    bool asking;
    bool more;        /* the page was not the last: ask for the next as soon as it is done */
    uint64_t arrived; /* pages */
    uint64_t every_ms, due_ms;
    uint8_t *page;
    size_t size, at;
};

/* Values that caches let go (EVICT), or their parity (SHED). */
struct removal {
    struct sherd_sweep *sweep;
    struct list list;
    enum sherd_op_kind kind;
    unsigned running;
};

struct sherd_sweep {
    struct list uploads;
    struct list undecided, asked, repair, leftover;
    struct removal evict, shed;
    uint64_t brisk_until_ms;
    unsigned finishing, settling;
    bool has_brief;                       /* one of those has BRIEF_MS */
    uint8_t unwritable[SHERD_PARTITIONS]; /* times in a row that each had no write quorum */
    uint64_t count_due_ms;                /* when that is looked at next */
    struct sherd_progress *progress;
    struct sherd_signals *signals;
    struct sherd_jobs *jobs;
    struct sherd_repairs *repairs;
    struct sherd_forget *forget;
    struct sherd_chunks *chunks;
    struct sherd_reclaim *reclaim;
    struct sherd_decisions *decisions;
};

int sherd_sweep_new(struct sherd_sweep **out)
{
    struct sherd_sweep *s = calloc(1, sizeof(*s));

    if (!s) return -ENOMEM;
    s->undecided = (struct list){.what = SHERD_LIST_UNDECIDED, .every_ms = SWEEP_MS};
    s->asked = (struct list){.what = SHERD_LIST_ASKED, .every_ms = ASKED_MS};
    s->repair = (struct list){.what = SHERD_LIST_REPAIR, .every_ms = SWEEP_MS};
    s->uploads = (struct list){.what = SHERD_LIST_UPLOADS, .every_ms = REMOVAL_MS};
    s->leftover = (struct list){.what = SHERD_LIST_LEFTOVERS, .every_ms = LEFTOVER_MS};
    s->evict = (struct removal){
        s, {.what = SHERD_LIST_EVICT, .every_ms = REMOVAL_MS},
         SHERD_OP_EVICT, 0
    };
    s->shed = (struct removal){
        s, {.what = SHERD_LIST_SHED, .every_ms = REMOVAL_MS},
         SHERD_OP_SHED, 0
    };
    if (sherd_repairs_new(&s->repairs) < 0 || sherd_forget_new(&s->forget) < 0 ||
        sherd_chunks_new(&s->chunks) < 0 || sherd_decisions_new(&s->decisions) < 0 ||
        sherd_reclaim_new(&s->reclaim) < 0) {
        sherd_sweep_free(s);
        return -ENOMEM;
    }
    *out = s;
    return 0;
}

void sherd_sweep_free(struct sherd_sweep *s)
{
    if (!s) return;
    free(s->undecided.page);
    free(s->asked.page);
    free(s->repair.page);
    free(s->leftover.page);
    free(s->uploads.page);
    free(s->evict.list.page);
    free(s->shed.list.page);
    sherd_repairs_free(s->repairs);
    sherd_forget_free(s->forget);
    sherd_chunks_free(s->chunks);
    sherd_reclaim_free(s->reclaim);
    sherd_decisions_free(s->decisions);
    free(s);
}

uint32_t sherd_sweep_backlog(const struct sherd_sweep *s)
{
    return sherd_repairs_count(s->repairs);
}

bool sherd_sweep_has_overdue_repairs(const struct sherd_sweep *s)
{
    return sherd_repairs_has_overdue(s->repairs);
}

/* Pages */

static void on_page(void *context, const struct sherd_answer *answer)
{
    struct list *l = context;

    l->asking = false;
    if (!answer || answer->kind != SHERD_PAGE) return; /* asked for again when due */
    free(l->page);
    l->size = l->at = 0;
    l->page = malloc(answer->body.size ? answer->body.size : 1);
    if (!l->page) return;
    if (answer->body.size != 0) memcpy(l->page, answer->body.data, answer->body.size);
    l->size = answer->body.size;
    l->more = (answer->flags & SHERD_ANSWER_END) == 0;
    l->arrived++;
}

/* Asks for a page when the one at hand is worked off. */
static void fill(struct list *l, const struct sherd_turn *t)
{
    struct sherd_request r = {.kind = SHERD_LIST,
                              .what = l->what,
                              .limit = PAGE_BYTES,
                              .since = l->arrived,
                              .shard_frame = -1};

    if (l->asking || l->at < l->size || (!l->more && t->now_ms < l->due_ms)) return;
    if (sherd_engine_call(t->engine, t->self, &r, OWN_TIMEOUT_MS, on_page, l) < 0) return;
    l->asking = true;
    l->more = false;
    l->due_ms = t->now_ms + l->every_ms;
}

static bool next_item(struct list *l, struct sherd_bytes *key,
                      struct sherd_entry entries[SHERD_ENTRIES_MAX], uint8_t *count)
{
    if (l->at >= l->size) return false;
    if (sherd_wire_next_item((struct sherd_bytes){l->page, l->size}, &l->at, key, entries, count) ==
        0)
        return true;
    l->at = l->size;
    return false;
}

struct listed {
    struct sherd_bytes key;
    uint32_t value_size; /* the largest that this node holds under it */
};

static bool next_key(struct list *l, struct listed *out)
{
    struct sherd_entry entries[SHERD_ENTRIES_MAX];
    uint8_t count = 0;

    if (!next_item(l, &out->key, entries, &count)) return false;
    out->value_size = 0;
    for (uint8_t i = 0; i < count; i++)
        out->value_size = sherd_jobs_larger(out->value_size, &entries[i].meta);
    return true;
}

static bool can_write(const struct sherd_engine *e, struct sherd_bytes key)
{
    const struct sherd_map *map = sherd_engine_map(e);

    return map &&
           sherd_engine_can_write(e, sherd_map_find(map, key, sherd_maps_hash_key(map, key)));
}

/* Undecided entries */

static void on_finished(void *context, struct sherd_bytes key, enum sherd_outcome outcome)
{
    struct sherd_sweep *s = context;

    (void)key;
    s->finishing--; /* what could not be finished is listed again */
    if (outcome == SHERD_OK || outcome == SHERD_NOT_FOUND) atomic_fetch_add(&s->progress->swept, 1);
}

static void on_brief_finished(void *context, struct sherd_bytes key, enum sherd_outcome outcome)
{
    struct sherd_sweep *s = context;

    s->has_brief = false;
    on_finished(s, key, outcome);
}

static bool start_finish(struct sherd_sweep *s, const struct listed *key, uint32_t ms,
                         sherd_job_done *done)
{
    if (sherd_jobs_finish(s->jobs, SHERD_OP_FINISH, key->key, key->value_size, ms, done, s) < 0)
        return false;
    s->finishing++;
    return true;
}

/* Without a write quorum only a decision can be handed on, as of a dead client's transaction. The
 * other keys of an outage fail, again and again. False: the key must wait for its turn. */
static bool finish(struct sherd_sweep *s, const struct listed *key)
{
    if (can_write(s->jobs->engine, key->key))
        start_finish(s, key, SHERD_SWEEP_TIMEOUT_MS, on_finished);
    else if (!sherd_jobs_would_hold_up(s->jobs, key->value_size))
        start_finish(s, key, SHERD_JOB_TIMEOUT_MS, on_finished);
    else if (!s->has_brief)
        s->has_brief = start_finish(s, key, BRIEF_MS, on_brief_finished);
    else
        return false;
    return true;
}

static void finish_some(struct sherd_sweep *s)
{
    struct listed next;

    for (size_t at = s->undecided.at; s->finishing < FINISHING_MAX; at = s->undecided.at) {
        if (!next_key(&s->undecided, &next)) return;
        if (finish(s, &next)) continue;
        s->undecided.at = at;
        return;
    }
}

/* Keys that clients have asked for */

static void on_settled(void *context, struct sherd_bytes key, enum sherd_outcome outcome)
{
    struct sherd_sweep *s = context;

    (void)key;
    (void)outcome; /* a client that still waits asks again */
    s->settling--;
}

/* They have places of their own, so that no client can hold up the resolver. */
static void settle_some(struct sherd_sweep *s)
{
    struct listed next;

    while (s->settling < SETTLING_MAX && next_key(&s->asked, &next)) {
        uint32_t ms = can_write(s->jobs->engine, next.key) ? SHERD_SWEEP_TIMEOUT_MS : BRIEF_MS;

        if (sherd_jobs_finish(s->jobs, SHERD_OP_SETTLE, next.key, next.value_size, ms, on_settled,
                              s) == 0)
            s->settling++;
    }
}

/* What caches let go */

static void remove_some(struct removal *l);

/* The next one at once: writers wait for the room. */
static void on_gone(void *context, struct sherd_bytes key, enum sherd_outcome outcome)
{
    struct removal *l = context;
    struct sherd_progress *progress = l->sweep->progress;

    if (l->kind == SHERD_OP_EVICT && outcome == SHERD_OK)
        sherd_reclaim_note_evicted(l->sweep->reclaim, key);
    l->running--; /* what was to be evicted and stands is chosen again */
    if (l->kind == SHERD_OP_EVICT)
        atomic_fetch_add(&progress->evicted, outcome == SHERD_OK);
    else
        atomic_fetch_add(outcome == SHERD_OK ? &progress->shed : &l->sweep->signals->unshed, 1);
    remove_some(l);
}

static void remove_some(struct removal *l)
{
    struct sherd_entry entries[SHERD_ENTRIES_MAX];
    struct sherd_bytes key;
    uint8_t count = 0;
    uint64_t fitting = l->sweep->jobs->spare_bytes / REMOVAL_SPARE_BYTES;
    uint64_t most = MIN(MAX(fitting, REMOVALS_MIN), REMOVALS_MAX);

    while (l->running < most && next_item(&l->list, &key, entries, &count)) {
        if (count != 1) continue;
        /* Its job would only wait, in the place of one that makes room. */
        if (l->kind == SHERD_OP_EVICT && !can_write(l->sweep->jobs->engine, key)) continue;
        if (sherd_jobs_start_if(l->sweep->jobs, l->kind, key, entries, on_gone, l) == 0)
            l->running++;
    }
}

/* Writers of a full cache get only about a sixteenth of its room from one list to the next. */
static uint32_t victims_every_ms(const struct sherd_sweep *s, const struct sherd_turn *t)
{
    return t->now_ms < s->brisk_until_ms ? BRISK_MS : REMOVAL_MS;
}

static void fill_victims(struct sherd_sweep *s, const struct sherd_turn *t)
{
    struct list *l = &s->evict.list;

    if (l->size != 0) s->brisk_until_ms = t->now_ms + BRISK_FOR_MS;
    l->every_ms = victims_every_ms(s, t);
    fill(l, t);
}

/* The service is not to count on room from there. But a short outage is to cost other caches
 * nothing. */
static void tell_unwritable(struct sherd_sweep *s, const struct sherd_turn *t)
{
    const struct sherd_map *map = sherd_engine_map(t->engine);

    if (!map || t->now_ms < s->count_due_ms) return;
    s->count_due_ms = t->now_ms + SWEEP_MS;
    for (uint16_t i = 0; i < map->partition_count; i++) {
        if (sherd_engine_can_write(t->engine, &map->partitions[i]))
            s->unwritable[i] = 0;
        else if (s->unwritable[i] < OUTAGE_MS / SWEEP_MS)
            s->unwritable[i]++;
        atomic_store(&t->signals->is_unwritable[i], s->unwritable[i] == OUTAGE_MS / SWEEP_MS);
    }
}

static bool has_cache(const struct sherd_map *map)
{
    for (uint16_t i = 0; map && i < map->namespaces.count; i++)
        if (map->namespaces.list[i].kind == SHERD_CACHE) return true;
    return false;
}

/* What uploads and transactions left behind. */
static void look_after(struct sherd_sweep *s, struct sherd_bytes key,
                       const struct sherd_sealed *sealed, const struct sherd_turn *t)
{
    struct sherd_ballot id;

    if (!can_write(t->engine, key)) return; /* it could not go, and would keep others waiting */
    if (sherd_decision_parse(key, &id))
        sherd_decisions_start(s->decisions, key, sealed, t);
    else
        sherd_chunks_start(s->chunks, key, t);
}

uint32_t sherd_sweep_turn(struct sherd_sweep *s, const struct sherd_sealed *sealed,
                          const struct sherd_turn *t)
{
    struct listed next;

    s->progress = t->progress;
    s->signals = t->signals;
    s->jobs = t->jobs;
    fill(&s->undecided, t);
    fill(&s->asked, t);
    fill(&s->repair, t);
    fill(&s->leftover, t);
    sherd_reclaim_turn(s->reclaim, (struct sherd_bytes){s->uploads.page, s->uploads.size}, t);
    s->uploads.size = 0;
    fill(&s->uploads, t);
    if (has_cache(sealed->map)) {
        tell_unwritable(s, t);
        fill_victims(s, t);
        fill(&s->shed.list, t);
    }
    finish_some(s);
    settle_some(s);
    remove_some(&s->evict);
    atomic_store(&t->signals->is_evicting, s->evict.running > 0);
    remove_some(&s->shed);
    for (int i = 0; i < KEYS_A_TURN && sherd_repairs_has_room(s->repairs); i++) {
        if (!next_key(&s->repair, &next)) break;
        sherd_repairs_add(s->repairs, next.key, next.value_size, t);
    }
    sherd_repairs_turn(s->repairs, sealed, t);
    sherd_forget_turn(s->forget, sealed, t);
    while (sherd_chunks_have_room(s->chunks) && sherd_decisions_have_room(s->decisions) &&
           next_key(&s->leftover, &next))
        look_after(s, next.key, sealed, t);
    return victims_every_ms(s, t);
}
