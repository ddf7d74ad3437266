#include "coord/audit.h"

/* Nothing was written in the next epoch, so it need not be among the open ones. */
void sherd_audit_foresee(const struct sherd_partition *p, uint32_t slots,
                         struct sherd_partition *out)
{
    *out = *p;
    out->epoch = p->epoch + 1;
    out->voters = slots;
    out->learners = 0;
}

static bool can_be_read(const struct sherd_partition *p, const struct sherd_answers *a,
                        const struct sherd_seen *seen, uint64_t wall_ms)
{
    return !seen || sherd_meta_is_empty(&seen->meta, wall_ms) ||
           sherd_slots_count(sherd_answers_shards(a, seen->version)) >= p->k;
}

/* A transaction may go either way: then both its value and the one before it are needed. */
bool sherd_audit_key_survives(const struct sherd_partition *foreseen, const struct sherd_answers *a,
                              uint64_t wall_ms)
{
    struct sherd_choice choice;

    sherd_choose(foreseen, a, wall_ms, &choice);
    if (choice.verdict == SHERD_CHOICE_WAIT || choice.verdict == SHERD_CHOICE_LOST) return false;
    if (!choice.seen || !sherd_seen_is_provisional(choice.seen)) return true;
    return can_be_read(foreseen, a, choice.seen, wall_ms) &&
           can_be_read(foreseen, a, choice.settled, wall_ms);
}
