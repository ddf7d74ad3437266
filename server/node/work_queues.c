#include "server/node/work_queues.h"

#include "server/store/undecided.h"

enum {
    UNDECIDED_SHARE = 32, /* of the budget, at most, for that queue */
    QUEUE_SHARE = 128,    /* ... and for each of the others */
    UNDECIDED_ITEMS_MAX = 1 << 20,
    QUEUE_ITEMS_MAX = 1 << 16,
    QUEUE_ITEMS_MIN = 1024,
    SWEEP_LATE_MS = 2000,  /* so long after an item is due the resolver has asked for it */
    REPAIR_LATE_MS = 1000, /* likewise for a repair */
};

/* `most`, a power of two as the capacities of a queue are, or a smaller one that fits. */
static size_t items_within(uint64_t bytes, size_t most)
{
    while (most > QUEUE_ITEMS_MIN && most * sizeof(struct sherd_queue_item) > bytes)
        most /= 2;
    return most;
}

/* Queues grow just when memory is short. */
void sherd_work_queues_bound(struct sherd_work_queues *queues, uint64_t budget_bytes)
{
    queues->undecided.count_max = items_within(budget_bytes / UNDECIDED_SHARE, UNDECIDED_ITEMS_MAX);
    queues->repair.count_max = queues->dead.count_max = queues->bounds.count_max =
        queues->chunks.count_max = queues->victims.count_max = queues->sheds.count_max =
            items_within(budget_bytes / QUEUE_SHARE, QUEUE_ITEMS_MAX);
}

void sherd_work_queues_fini(struct sherd_work_queues *queues)
{
    sherd_queue_fini(&queues->undecided);
    sherd_queue_fini(&queues->repair);
    sherd_queue_fini(&queues->dead);
    sherd_queue_fini(&queues->bounds);
    sherd_queue_fini(&queues->chunks);
    sherd_queue_fini(&queues->victims);
    sherd_queue_fini(&queues->sheds);
}

void sherd_work_queues_repair_later(struct sherd_work_queues *queues,
                                    const struct sherd_store_key *key, uint64_t due_ms)
{
    struct sherd_queue_item item = {
        .due_ms = due_ms, .hash = key->hash, .partition = key->partition};

    /* What does not fit is found by a pass over the whole partition. */
    if (!sherd_queue_push(&queues->repair, item))
        atomic_fetch_or(&queues->signals->rescan_asked[key->partition / 64],
                        UINT64_C(1) << (key->partition % 64));
}

bool sherd_work_queues_has_repairs(const struct sherd_work_queues *queues)
{
    uint64_t rescans = 0;

    for (unsigned i = 0; i < SHERD_PARTITIONS / 64; i++)
        rescans |= atomic_load(&queues->signals->rescan_asked[i]);
    return rescans != 0 || queues->repair.count != 0 || queues->has_repair_page ||
           atomic_load(&queues->signals->backlog) != 0;
}

bool sherd_work_queues_has_overdue_repairs(const struct sherd_work_queues *queues)
{
    const struct sherd_queue *q = &queues->repair;

    return !atomic_load(&queues->signals->is_backlog_new) ||
           (q->count > 0 && sherd_queue_at(q, 0)->due_ms + REPAIR_LATE_MS < queues->clock->now_ms);
}

void sherd_work_queues_resolve_later(struct sherd_work_queues *queues,
                                     const struct sherd_store_key *key, struct sherd_ballot ballot)
{
    uint64_t slot = queues->partitions->states[key->partition].slot;
    struct sherd_queue_item item = {.due_ms = queues->clock->now_ms + SHERD_SWEEP_AFTER_MS +
                                              slot * SHERD_SWEEP_PER_SLOT_MS,
                                    .hash = key->hash,
                                    .ballot = ballot,
                                    .partition = key->partition};

    if (!sherd_queue_push(&queues->undecided, item)) queues->undecided_lost = true;
}

void sherd_work_queues_collect_later(struct sherd_work_queues *queues, uint16_t partition,
                                     uint64_t hash)
{
    sherd_queue_push(&queues->dead,
                     (struct sherd_queue_item){.hash = hash, .partition = partition});
}

void sherd_work_queues_tidy_later(struct sherd_work_queues *queues, uint16_t partition,
                                  uint64_t hash, const struct sherd_record *record)
{
    struct sherd_queue_item item = {.due_ms = queues->clock->now_ms + SHERD_COLLECT_PAUSE_MS,
                                    .hash = hash,
                                    .ballot = sherd_ballot_max(record->promised, record->refused),
                                    .partition = partition};

    sherd_queue_push(&queues->bounds, item);
}

static size_t namespace_of(const struct sherd_work_queues *queues, uint16_t partition)
{
    const struct sherd_namespaces *all = &queues->partitions->namespaces;
    const struct sherd_namespace *ns = sherd_namespaces_of_partition(all, partition);

    return ns ? (size_t)(ns - all->list) : 0;
}

uint32_t sherd_work_queues_pause_ms(const struct sherd_work_queues *queues, uint16_t partition)
{
    return sherd_pause_ms(&queues->pauses[namespace_of(queues, partition)], queues->clock->now_ms);
}

/* What a CONFIRM inserts is in a round already. */
void sherd_work_queues_note_garbage(struct sherd_work_queues *queues, const struct sherd_request *r,
                                    const struct sherd_record *record,
                                    const struct sherd_change *change)
{
    const struct sherd_partition_state *state = &queues->partitions->states[r->partition];
    bool is_of_batch = r->kind == SHERD_INSERT && r->id == 0;

    if (change->is_fenced)
        sherd_pause_note_refusal(&queues->pauses[namespace_of(queues, r->partition)],
                                 queues->clock->now_ms);
    if (!sherd_change_is_any(change) || is_of_batch) return;
    if (record->count == 0 && sherd_record_has_bounds(record))
        sherd_work_queues_tidy_later(queues, r->partition, r->key_hash, record);
    /* The holder of the lowest slot leads the rounds. */
    if (record->count == 1 && (change->committed || change->put_committed || change->dropped) &&
        (record->entries[0].meta.flags & SHERD_META_TOMBSTONE) && state->clean &&
        sherd_slots_first(state->holders) == state->slot)
        sherd_work_queues_collect_later(queues, r->partition, r->key_hash);
}

/* Nearly all that was noted two seconds ago has been decided: none of that is looked up. */
bool sherd_work_queues_is_decided(const struct sherd_work_queues *queues,
                                  const struct sherd_queue_item *item)
{
    if (queues->partitions->states[item->partition].incarnation == 0)
        return true; /* the holders see to it */
    return !sherd_ballot_is_zero(item->ballot) &&
           !sherd_stores_has_undecided(queues->stores, item->ballot.clock);
}

void sherd_work_queues_drop_decided(struct sherd_work_queues *queues)
{
    struct sherd_queue *q = &queues->undecided;
    struct sherd_queue_item item;

    while (q->count > 0 && sherd_work_queues_is_decided(queues, sherd_queue_at(q, 0)))
        sherd_queue_pop_due(q, UINT64_MAX, &item);
    /* One that is undecided keeps all behind it there. When they are many, it goes round once. */
    if (q->count < q->count_max / 2) return;
    for (size_t left = q->count; left > 0 && sherd_queue_pop_due(q, UINT64_MAX, &item); left--)
        if (!sherd_work_queues_is_decided(queues, &item)) sherd_queue_push(q, item);
}

bool sherd_work_queues_has_overdue(const struct sherd_work_queues *queues)
{
    const struct sherd_queue *q = &queues->undecided;

    for (size_t i = 0; i < q->count; i++) {
        const struct sherd_queue_item *item = sherd_queue_at(q, i);
        bool is_old = item->is_again || item->due_ms + SWEEP_LATE_MS < queues->clock->now_ms;
        if (is_old && !sherd_work_queues_is_decided(queues, item)) return true;
    }
    /* Of these the queue knows nothing. */
    return queues->undecided_lost || (queues->is_searching && queues->lost_spans != 0);
}

void sherd_work_queues_begin_search(struct sherd_work_queues *queues)
{
    queues->is_searching = true;
    queues->undecided_lost = false;
    queues->lost_spans = UINT64_MAX;
    queues->undecided.count = 0; /* what is queued would be queued twice */
}

/* A search may take half an hour, and mostly others have decided what it looks for long before. */
void sherd_work_queues_continue_search(struct sherd_work_queues *queues)
{
    static_assert(SHERD_UNDECIDED_SPANS == 64, "a bit for each");

    for (unsigned span = 0; span < SHERD_UNDECIDED_SPANS; span++)
        if (!sherd_stores_has_undecided(queues->stores, sherd_store_undecided_clock(span)))
            queues->lost_spans &= ~(UINT64_C(1) << span);
}

void sherd_work_queues_end_search(struct sherd_work_queues *queues)
{
    queues->is_searching = false;
}
