#include "server/origin/journal.h"

#include "server/origin/lock.h"

/* The attributes of a deletion: one named "deleted", with an empty value. Values have none. */
static const char deleted[] = "\007\000\000deleted";

enum sherd_outcome sherd_journal_read(struct sherd_worker *w, struct sherd_journal_entry *out)
{
    struct sherd_op get = {.kind = SHERD_OP_GET};

    if (w->ns.tier != SHERD_TIER_DISK) return SHERD_NOT_FOUND; /* it cannot write behind */
    if (sherd_worker_run_on(w, SHERD_ORIGIN_JOURNAL, &get) != SHERD_OK) return get.outcome;
    *out = (struct sherd_journal_entry){
        .change.is_deletion = get.result.attributes.size != 0,
        .change.value = {get.result.data, get.result.size},
        .stored = get.result,
    };
    return SHERD_OK;
}

enum sherd_outcome sherd_journal_add(struct sherd_worker *w,
                                     const struct sherd_origin_change *change)
{
    struct sherd_op set = {.kind = SHERD_OP_SET, .value = change->value, .ttl_ms = UINT64_MAX};

    if (change->is_deletion) set.attributes = (struct sherd_bytes){deleted, sizeof(deleted) - 1};
    return sherd_worker_run_on(w, SHERD_ORIGIN_JOURNAL, &set);
}

static enum sherd_outcome flush_locked(struct sherd_worker *w, bool *is_in_flight)
{
    struct sherd_journal_entry entry = {0};
    enum sherd_outcome outcome = sherd_journal_read(w, &entry);

    if (outcome != SHERD_OK) return outcome;

    struct sherd_op remove = {.kind = SHERD_OP_REMOVE,
                              .expect = entry.stored.version,
                              .use_expect = true,
                              .timeout_ms = SHERD_WORKER_STEP_MS};

    outcome = sherd_origin_push(w, &entry.change, is_in_flight);
    sherd_value_fini(&entry.stored);
    if (outcome != SHERD_OK) return outcome;
    atomic_fetch_add(&w->counters->flushed, 1);
    return sherd_worker_run_on(w, SHERD_ORIGIN_JOURNAL, &remove);
}

enum sherd_outcome sherd_journal_flush(struct sherd_worker *w, bool gives_up)
{
    struct sherd_origin_lock lock = {.prefix = SHERD_LOCK_FLUSH, .gives_up = gives_up};
    enum sherd_outcome outcome = sherd_origin_lock_take(w, &lock);
    bool is_in_flight = false;

    if (outcome != SHERD_OK) return outcome;
    outcome = flush_locked(w, &is_in_flight);
    if (!is_in_flight) sherd_origin_lock_release(w, &lock);
    return outcome == SHERD_NOT_FOUND ? SHERD_OK : outcome;
}
