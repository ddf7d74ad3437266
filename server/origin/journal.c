#include "server/origin/journal.h"

#include "server/origin/doubt.h"

enum sherd_outcome sherd_journal_read(struct sherd_worker *w, struct sherd_stored_change *out)
{
    *out = (struct sherd_stored_change){};
    if (w->ns.tier != SHERD_TIER_DISK) return SHERD_NOT_FOUND; /* it cannot write behind */
    return sherd_origin_change_load(w, SHERD_ORIGIN_JOURNAL, out);
}

enum sherd_outcome sherd_journal_add(struct sherd_worker *w,
                                     const struct sherd_origin_change *change)
{
    return sherd_origin_change_store(w, SHERD_ORIGIN_JOURNAL, change, UINT64_MAX);
}

static enum sherd_outcome note_refusal(struct sherd_worker *w, struct sherd_version version)
{
    const struct sherd_origin_refusal refusal = {
        sherd_ballot_of(version), {w->reason, strlen(w->reason)}
    };
    uint8_t bytes[SHERD_ORIGIN_REFUSAL_BYTES_MAX];
    struct sherd_op set = {
        .kind = SHERD_OP_SET,
        .value = {bytes, sherd_origin_refusal_encode(&refusal, bytes)},
        .ttl_ms = UINT64_MAX,
        .timeout_ms = SHERD_WORKER_STEP_MS
    };

    return sherd_worker_run_on(w, SHERD_ORIGIN_REFUSAL, &set);
}

/* If this fails, the finder has the key flushed again. */
static void clear_refusal(struct sherd_worker *w)
{
    struct sherd_op delete = {.kind = SHERD_OP_DELETE, .timeout_ms = SHERD_WORKER_STEP_MS};

    if (sherd_worker_look_for(w, SHERD_ORIGIN_REFUSAL) != SHERD_NOT_FOUND)
        sherd_worker_run_on(w, SHERD_ORIGIN_REFUSAL, &delete);
}

static enum sherd_outcome remove_entry(struct sherd_worker *w, struct sherd_version version)
{
    struct sherd_op remove = {.kind = SHERD_OP_REMOVE,
                              .expect = version,
                              .use_expect = true,
                              .timeout_ms = SHERD_WORKER_STEP_MS};

    if (sherd_worker_run_on(w, SHERD_ORIGIN_JOURNAL, &remove) == SHERD_OK) clear_refusal(w);
    return remove.outcome;
}

static enum sherd_outcome send_entry(struct sherd_worker *w,
                                     const struct sherd_stored_change *entry,
                                     struct sherd_origin_lock *lock)
{
    enum sherd_outcome outcome = sherd_doubt_push(w, &entry->change, lock);

    if (outcome == SHERD_OK) {
        atomic_fetch_add(&w->counters->flushed, 1);
        return remove_entry(w, entry->stored.version);
    }
    if (!w->is_refused) return outcome;
    outcome = note_refusal(w, entry->stored.version);
    return outcome == SHERD_OK ? SHERD_UNSUPPORTED : outcome;
}

enum sherd_outcome sherd_journal_flush(struct sherd_worker *w, bool gives_up)
{
    struct sherd_origin_lock lock = {.prefix = SHERD_LOCK_FLUSH, .gives_up = gives_up};
    enum sherd_outcome outcome = sherd_doubt_take_lock(w, &lock);
    struct sherd_stored_change entry;

    if (outcome != SHERD_OK) return outcome;
    outcome = sherd_journal_read(w, &entry);
    if (outcome == SHERD_OK) {
        outcome = send_entry(w, &entry, &lock);
    } else if (outcome == SHERD_NOT_FOUND || outcome == SHERD_LOST) {
        clear_refusal(w);
        if (outcome == SHERD_LOST) outcome = SHERD_UNSUPPORTED;
    }
    sherd_value_fini(&entry.stored);
    sherd_origin_lock_release(w, &lock);
    return outcome == SHERD_NOT_FOUND ? SHERD_OK : outcome;
}

enum sherd_outcome sherd_journal_supersede(struct sherd_worker *w,
                                           const struct sherd_origin_change *change)
{
    struct sherd_origin_lock lock = {.prefix = SHERD_LOCK_FLUSH};
    struct sherd_op delete = {.kind = SHERD_OP_DELETE, .timeout_ms = SHERD_WORKER_STEP_MS};
    enum sherd_outcome outcome = sherd_doubt_take_lock(w, &lock);

    if (outcome != SHERD_OK) return outcome;
    outcome = sherd_doubt_push(w, change, &lock);
    if (outcome == SHERD_OK && sherd_worker_run_on(w, SHERD_ORIGIN_JOURNAL, &delete) != SHERD_OK)
        outcome = SHERD_UNCERTAIN;
    if (outcome == SHERD_OK) clear_refusal(w);
    sherd_origin_lock_release(w, &lock);
    return outcome;
}

enum sherd_outcome sherd_journal_discard(struct sherd_worker *w, struct sherd_version version)
{
    struct sherd_origin_lock lock = {.prefix = SHERD_LOCK_FLUSH};
    enum sherd_outcome outcome = sherd_doubt_take_lock(w, &lock);

    if (outcome != SHERD_OK) return outcome;
    outcome = remove_entry(w, version);
    sherd_origin_lock_release(w, &lock);
    return outcome;
}
