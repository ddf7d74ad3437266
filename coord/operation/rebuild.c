#include "coord/operation/rebuild.h"

/* What is undecided in this epoch goes to the learner too, and is its writer's affair, or the
 * sweep's; interfering here would only disturb a writer. */
static bool is_in_flight(const struct sherd_partition *p, const struct sherd_seen *seen)
{
    return seen->committed == 0 && seen->ballot.epoch == p->epoch;
}

static void drop_in_flight(const struct sherd_partition *p, struct sherd_answers *a)
{
    uint16_t kept = 0;

    for (uint16_t i = 0; i < a->count; i++)
        if (!is_in_flight(p, &a->seen[i])) a->seen[kept++] = a->seen[i];
    a->count = kept;
}

/* The Finish of an interrupted write may need the learner's vote, as beside a full voter. Readers
 * find that write by the voters of its own epoch. Not so a plain set, which a transaction's write
 * must hold up (PROTOCOL 6.1). */
static bool can_wait(const struct sherd_answers *a, const struct sherd_choice *choice)
{
    return choice->verdict == SHERD_CHOICE_POSSIBLE && !sherd_seen_is_provisional(choice->seen) &&
           !a->overflow;
}

/* What stands above a complete value does no harm: it is in flight, or from an older epoch in which
 * no votes are cast any more. */
enum sherd_rebuild_need sherd_rebuild_need_of(const struct sherd_partition *p,
                                              struct sherd_answers *a, uint64_t wall_ms,
                                              const struct sherd_seen **complete)
{
    struct sherd_choice choice;

    sherd_choose(p, a, wall_ms, &choice);
    if (choice.seen && is_in_flight(p, choice.seen)) {
        drop_in_flight(p, a);
        sherd_choose(p, a, wall_ms, &choice);
    }
    if (can_wait(a, &choice)) return SHERD_REBUILD_TRY;
    if (choice.verdict != SHERD_CHOICE_COMPLETE) return SHERD_REBUILD_REPAIR;
    if (choice.seen && sherd_choose_recovered(p, a, choice.seen)) return SHERD_REBUILD_REPAIR;
    *complete = choice.seen;
    return choice.seen ? SHERD_REBUILD_SHARD : SHERD_REBUILD_NOTHING;
}

bool sherd_rebuild_is_stale(const struct sherd_partition *p, const struct sherd_answers *a,
                            const struct sherd_seen *seen, uint8_t slot)
{
    if (!sherd_slots_has(seen->holds, slot) || seen->ballot.epoch >= p->epoch) return false;
    for (const struct sherd_seen *other = a->seen; other < a->seen + a->count; other++) {
        if ((other->holds & p->voters) == 0) continue;
        if (sherd_ballot_equal(other->version, seen->version) &&
            other->meta.checksum == seen->meta.checksum)
            return false;
        if (other < seen && sherd_meta_is_remnant(&seen->meta, &other->meta)) return false;
    }
    return true;
}
