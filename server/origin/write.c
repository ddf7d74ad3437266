#include "server/origin/write.h"

#include <sherd/attributes.h>
#include <stdlib.h>
#include <string.h>

#include "coord/base/bytes.h"
#include "server/origin/doubt.h"
#include "server/origin/fetch.h"
#include "server/origin/journal.h"
#include "server/origin/lock.h"

/* Estimates of the cluster's time differ by about as much. */
static constexpr uint64_t PROMPT_MS = 20;

struct write {
    struct sherd_worker *worker;
    struct sherd_op op; /* the caller's */
    struct sherd_origin_lock lock;
    bool keeps_lock; /* until it lapses */
    bool is_journaled;

    struct sherd_op read; /* of the old value, if the operation depends on it */
    struct sherd_new_value made;
    uint8_t *joined; /* both parts of `made`, if it has two */
    struct sherd_origin_change change;
    struct sherd_origin_result result;
};

static struct sherd_op op_of(const struct sherd_origin_request *r)
{
    struct sherd_op op = {
        .kind = (enum sherd_op_kind)r->kind,
        .value = r->value,
        .expect = sherd_version_of(r->expect),
        .use_expect = r->use_expect,
        .delta = r->delta,
        .ttl_ms = r->ttl_ms,
        .expires_ms = r->expires_ms,
        .attributes = r->attributes,
    };

    if (r->large == 0) return op;
    op.kind = r->kind == SHERD_OP_SET   ? SHERD_OP_JOIN
              : r->kind == SHERD_OP_CAS ? SHERD_OP_JOIN_CAS
                                        : SHERD_OP_JOIN_REPLACE;
    op.large = r->large;
    op.number = (int64_t)r->large_size;
    op.internal_before_ms = r->before_ms;
    op.delta = (int64_t)r->uploader;
    return op;
}

static enum sherd_outcome take_lock(struct sherd_worker *w, struct sherd_origin_lock *lock)
{
    enum sherd_outcome outcome = sherd_doubt_take_lock(w, lock);

    if (outcome != SHERD_OK || !lock->has_lapsed) return outcome;
    return sherd_worker_drop_cached(w) ? SHERD_OK : SHERD_NO_QUORUM;
}

/* Fills `read` from the cache, after a fetch if need be. Returns OK also if there is no value. */
static enum sherd_outcome read_old(struct write *x)
{
    bool wants_bytes = sherd_plan_of(x->op.kind).want_value && x->op.kind != SHERD_OP_TOUCH;
    struct sherd_fetch fetch = {.must_cache = x->op.kind == SHERD_OP_TOUCH};
    enum sherd_outcome outcome = SHERD_OK;
    bool was_lost = false;

    while (outcome == SHERD_OK && !fetch.is_uncached) {
        x->read = (struct sherd_op){.kind = wants_bytes ? SHERD_OP_GET : SHERD_OP_LOOK};
        if (sherd_worker_run(x->worker, &x->read) == SHERD_LOST && !was_lost)
            was_lost = true;
        else if (x->read.outcome != SHERD_NOT_FOUND)
            return x->read.outcome;
        outcome = sherd_fetch_run(x->worker, &fetch);
    }
    x->read.outcome = outcome;
    x->read.result = fetch.value;
    return outcome == SHERD_NOT_FOUND ? SHERD_OK : outcome;
}

static enum sherd_outcome compute(struct write *x)
{
    const struct sherd_worker *w = x->worker;
    const struct sherd_value *old = &x->read.result;
    const struct sherd_current current = {
        .exists = x->read.outcome == SHERD_OK,
        .version = old->version,
        .bytes = {old->data, old->size},
        .attributes = old->attributes,
        .expires_ms = old->expires_ms,
        .ttl_ms = w->ns.ttl_ms,
    };
    struct sherd_new_value *made = &x->made;
    enum sherd_outcome outcome = sherd_compute(&x->op, &current, sherd_now_ms(w->client), made);
    struct sherd_bytes type;

    if (outcome != SHERD_OK) return outcome;
    x->change.is_deletion = made->tombstone;
    if (made->tombstone) return SHERD_OK;
    if (sherd_rules_forbid(&w->ns, sherd_new_value_size(made))) return SHERD_TOO_BIG;
    /* An origin keeps no attributes, so such a value would come back as a string. */
    if (sherd_attributes_find(made->attributes, SHERD_ATTRIBUTE_REDIS_TYPE, &type))
        return SHERD_UNSUPPORTED;
    x->change.chunks = made->chunks;
    x->change.value = made->head;
    if (made->tail.size == 0) return SHERD_OK;
    x->joined = malloc(made->head.size + made->tail.size);
    if (!x->joined) return SHERD_NO_QUORUM;
    sherd_bytes_put(sherd_bytes_put(x->joined, made->head), made->tail);
    x->change.value = (struct sherd_bytes){x->joined, made->head.size + made->tail.size};
    return SHERD_OK;
}

/* What the origin can never take must not be acknowledged. */
static enum sherd_outcome write_behind(struct write *x)
{
    struct sherd_worker *w = x->worker;

    if (!sherd_worker_backend(w)) return SHERD_ORIGIN_FAILED;
    if (!x->change.is_deletion) {
        struct sherd_backend_result check =
            sherd_backend_check(w->backend, w->key.name, x->change.value.size);

        if (check.status != SHERD_BACKEND_OK) return sherd_worker_fail(w, &check);
    }

    enum sherd_outcome outcome = sherd_journal_add(w, &x->change);

    x->keeps_lock = outcome == SHERD_UNCERTAIN;
    x->is_journaled = outcome == SHERD_OK;
    if (!x->is_journaled || sherd_worker_still_writes_behind(w)) return outcome;
    /* Whoever changes the origin next may have found the journal empty already. */
    return sherd_journal_flush(w, false) == SHERD_OK ? SHERD_OK : SHERD_UNCERTAIN;
}

/* An older write may still be in the journal, and must not reach the origin afterwards. */
static enum sherd_outcome write_through(struct write *x)
{
    enum sherd_outcome outcome = x->worker->ns.tier == SHERD_TIER_DISK
                                     ? sherd_worker_look_for(x->worker, SHERD_ORIGIN_JOURNAL)
                                     : SHERD_NOT_FOUND;

    if (outcome == SHERD_NOT_FOUND) return sherd_doubt_push(x->worker, &x->change, &x->lock);
    if (outcome != SHERD_OK) return SHERD_NO_QUORUM;
    outcome = sherd_journal_supersede(x->worker, &x->change);
    x->lock.lingers = outcome == SHERD_UNCERTAIN;
    return outcome;
}

static void note_stored(struct write *x, const struct sherd_op *stored)
{
    x->result.version = sherd_ballot_of(stored->result.version);
    x->result.expires_ms = stored->result.expires_ms;
    x->result.shards_held = stored->shards_held;
    x->result.shards_total = stored->shards_total;
}

static bool store_in_cache(struct write *x)
{
    const struct sherd_chunks_name *chunks = &x->change.chunks;
    struct sherd_op op = {
        .kind = chunks->stamp != 0 ? SHERD_OP_JOIN : SHERD_OP_SET,
        .value = x->change.value,
        .attributes = x->made.attributes,
        .expires_ms = x->made.expires_ms != 0 ? x->made.expires_ms : UINT64_MAX,
        .large = chunks->stamp,
        .number = (int64_t)chunks->size,
        .internal_before_ms = x->op.internal_before_ms,
        .delta = (int64_t)chunks->uploader,
    };

    if (x->change.is_deletion) op = (struct sherd_op){.kind = SHERD_OP_DELETE};
    op.timeout_ms = SHERD_WORKER_STEP_MS;
    if (!sherd_origin_lock_is_safe(&x->lock) || sherd_worker_run(x->worker, &op) != SHERD_OK)
        return false;
    note_stored(x, &op);
    return true;
}

/* The write has taken effect, or may have, so the old value must not stay in the cache. */
static enum sherd_outcome follow_in_cache(struct write *x, enum sherd_outcome outcome)
{
    if (outcome == SHERD_OK && store_in_cache(x)) return SHERD_OK;
    if (!sherd_worker_drop_cached(x->worker)) {
        x->keeps_lock = true;
        return SHERD_UNCERTAIN;
    }
    /* An uploader that is told OK announces that its chunks have become the value. */
    if (x->change.chunks.stamp != 0) return SHERD_UNCERTAIN;
    x->result.version = sherd_ballot_of(sherd_worker_uncached_version(x->change.value));
    return outcome;
}

/* An expiry says how long a value is cached, so the origin is not told. */
static enum sherd_outcome touch(struct write *x)
{
    enum sherd_outcome outcome = sherd_worker_run(x->worker, &x->op);

    note_stored(x, &x->op);
    return outcome == SHERD_NOT_FOUND && x->read.outcome == SHERD_OK ? SHERD_FULL : outcome;
}

static enum sherd_outcome write_locked(struct write *x)
{
    bool is_blind = sherd_plan_of(x->op.kind).goal == SHERD_GOAL_SET;
    enum sherd_outcome outcome = is_blind ? SHERD_OK : read_old(x);

    if (outcome != SHERD_OK) return outcome == SHERD_UNCERTAIN ? SHERD_NO_QUORUM : outcome;
    if (x->op.kind == SHERD_OP_TOUCH) return touch(x);
    outcome = compute(x);
    if (outcome != SHERD_OK) return outcome;

    bool is_behind = x->worker->ns.write_mode == SHERD_WRITE_BEHIND && x->change.chunks.stamp == 0;

    outcome = is_behind ? write_behind(x) : write_through(x);
    return outcome == SHERD_OK || outcome == SHERD_UNCERTAIN ? follow_in_cache(x, outcome)
                                                             : outcome;
}

static void answer(struct write *x, struct sherd_origin_job *job, enum sherd_outcome outcome)
{
    const struct sherd_value *old = &x->read.result;

    x->result.outcome = outcome;
    x->result.number = x->made.number;
    if (outcome != SHERD_OK) {
        x->result.value = (struct sherd_bytes){x->worker->reason, strlen(x->worker->reason)};
    } else if (x->op.kind == SHERD_OP_TAKE) {
        x->result.version = sherd_ballot_of(old->version);
        x->result.expires_ms = old->expires_ms;
        x->result.attributes = old->attributes;
        x->result.value = (struct sherd_bytes){old->data, old->size};
    }
    sherd_origin_job_answer(job, &x->result);
}

bool sherd_origin_write(struct sherd_worker *w, struct sherd_origin_job *job,
                        sherd_origin_confirmer *confirm, void *context)
{
    struct write x = {.worker = w,
                      .op = op_of(&job->request),
                      .lock.prefix = SHERD_LOCK_WRITE,
                      .read.outcome = SHERD_NOT_FOUND};
    enum sherd_outcome outcome =
        w->ns.write_mode == SHERD_WRITE_NONE ? SHERD_NO_NAMESPACE : take_lock(w, &x.lock);

    if (outcome == SHERD_OK) {
        bool is_prompt = sherd_now_ms(w->client) - PROMPT_MS <= job->request.sent_ms;

        outcome = is_prompt || confirm(context, job) ? write_locked(&x) : SHERD_NO_QUORUM;
        if (!x.keeps_lock) sherd_origin_lock_release(w, &x.lock);
    }
    answer(&x, job, outcome);
    sherd_value_fini(&x.read.result);
    free(x.joined);
    return x.is_journaled || x.keeps_lock || x.lock.lingers;
}

void sherd_origin_discard(struct sherd_worker *w, struct sherd_origin_job *job)
{
    struct sherd_origin_lock lock = {.prefix = SHERD_LOCK_WRITE};
    enum sherd_outcome outcome = take_lock(w, &lock);

    if (outcome == SHERD_OK) {
        outcome = sherd_journal_discard(w, sherd_version_of(job->request.expect));
        if (outcome == SHERD_UNCERTAIN || (outcome == SHERD_OK && !sherd_worker_drop_cached(w)))
            outcome = SHERD_UNCERTAIN; /* the lock lapses, and the cached value goes then */
        else
            sherd_origin_lock_release(w, &lock);
    }
    sherd_origin_job_end(job, outcome);
}

/* A failure needs no retry, because the finder comes back for as long as there is a doubt. */
static void undo_overtaking(struct sherd_worker *w)
{
    struct sherd_origin_lock write = {.prefix = SHERD_LOCK_WRITE};
    struct sherd_origin_lock flush = {.prefix = SHERD_LOCK_FLUSH};

    if (!sherd_doubt_is_overtaken(w) || take_lock(w, &write) != SHERD_OK) return;
    if (sherd_doubt_take_lock(w, &flush) == SHERD_OK) {
        sherd_doubt_repair(w, &write);
        flush.lingers = write.lingers;
        sherd_origin_lock_release(w, &flush);
    }
    sherd_origin_lock_release(w, &write);
}

enum sherd_outcome sherd_origin_settle(struct sherd_worker *w, bool checks_origin)
{
    struct sherd_origin_lock lock = {.prefix = SHERD_LOCK_WRITE, .gives_up = true};
    enum sherd_outcome outcome = sherd_journal_flush(w, true);

    if (outcome != SHERD_OK && outcome != SHERD_UNSUPPORTED) return outcome;
    if (checks_origin) undo_overtaking(w);
    outcome = sherd_worker_look_for(w, SHERD_LOCK_WRITE);
    if (outcome != SHERD_OK) return outcome == SHERD_NOT_FOUND ? SHERD_OK : outcome;
    outcome = take_lock(w, &lock);
    if (outcome != SHERD_OK) return outcome;
    sherd_origin_lock_release(w, &lock);
    return lock.has_lapsed ? SHERD_CONFLICT : SHERD_OK; /* its holder may have left an entry */
}
