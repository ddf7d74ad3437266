#include "coord/membership/audit.h"

/* Nothing was written in the next epoch, so it need not be among the open ones. */
void sherd_audit_foresee(const struct sherd_partition *p, uint32_t slots,
                         struct sherd_partition *out)
{
    *out = *p;
    out->epoch = p->epoch + 1;
    out->voters = slots;
    out->learners = 0;
}

static bool lacks_shards(const struct sherd_partition *p, const struct sherd_answers *a,
                         const struct sherd_seen *seen, uint64_t wall_ms)
{
    return seen && !sherd_meta_is_empty(&seen->meta, wall_ms) &&
           sherd_slots_count(sherd_answers_supply(a, seen).shards) <
               sherd_meta_k(&seen->meta, p->k);
}

static bool may_be_aborted(const struct sherd_seen *seen, uint64_t wall_ms)
{
    return sherd_seen_is_provisional(seen) ||
           sherd_clock_wall_ms(seen->ballot.clock) + SHERD_AUDIT_ABANDONED_MS > wall_ms;
}

/* Below what may yet be aborted, the next is looked at too. An older one is taken to be finished,
 * though its writer may have a longer deadline (PROTOCOL 10), and to bury all that is lower: a key
 * that was written by many at once mostly has some of that, with too few shards. */
bool sherd_audit_key_survives(const struct sherd_partition *foreseen, const struct sherd_answers *a,
                              uint64_t wall_ms)
{
    for (struct sherd_answers rest = *a;; rest.seen++, rest.count--) {
        struct sherd_choice choice;

        sherd_choose(foreseen, &rest, wall_ms, &choice);
        if (lacks_shards(foreseen, &rest, choice.seen, wall_ms)) return false;
        if (choice.verdict != SHERD_CHOICE_POSSIBLE) return choice.verdict == SHERD_CHOICE_COMPLETE;
        if (!may_be_aborted(choice.seen, wall_ms)) return true;
    }
}
