#include "client/engine/operations/sharing.h"

#include <sys/param.h>

#include "client/engine/operations/waiting.h"

/* The library's own reads are parts of larger operations, which may ask more of them. */
static bool is_plain_read(const struct sherd_op *op)
{
    return (op->kind == SHERD_OP_GET || op->kind == SHERD_OP_LOOK) &&
           sherd_waiting_counted_from_us(op) != 0;
}

static bool can_carry_read(const struct sherd_run *carrier, const struct sherd_run *run)
{
    return carrier != run && carrier->user && carrier->pending.start &&
           carrier->user->kind == run->user->kind && is_plain_read(carrier->user) &&
           sherd_run_has_same_key(carrier, run);
}

bool sherd_sharing_add_read(struct sherd_sharing *sharing, struct sherd_run *run)
{
    uint64_t key_hash = run->op.key_hash;
    /* A GET and a LOOK of one key have different entries. */
    struct sherd_recent_read *recent =
        &sharing->reads[(key_hash / SHERD_DEFAULT_PARTITIONS + run->op.goal) % SHERD_SHARING_READS];

    if (!is_plain_read(run->user)) return false;
    if (recent->key_hash == key_hash && recent->run && can_carry_read(recent->run, run)) {
        sherd_run_add_follower(recent->run, run);
        run->carrier = recent->run;
        return true;
    }
    *recent = (struct sherd_recent_read){key_hash, run};
    return false;
}

/* A rider's deadline can end the round (deadlines.h), so it must not come before the time at which
 * the carrier would give up anyway. */
static bool can_carry_increment(const struct sherd_run *carrier, const struct sherd_run *run)
{
    return run->user->kind == SHERD_OP_INCREMENT && run->op.ack_quorum == carrier->op.ack_quorum &&
           run->op.deadline_us >= carrier->op.abort_at_us;
}

/* Computes the run's increment as if `before` were stored. Returns false if it would be refused. */
static bool increment(const struct sherd_run *run, const struct sherd_new_value *before,
                      uint64_t wall_ms, struct sherd_new_value *out)
{
    const struct sherd_current current = {
        .exists = !before->tombstone,
        .bytes = before->head,
        .attributes = before->attributes,
        .expires_ms = before->expires_ms,
        .ttl_ms = run->rules.ttl_ms,
    };

    return sherd_compute(run->user, &current, wall_ms, out) == SHERD_OK &&
           !sherd_rules_forbid(&run->rules, sherd_new_value_size(out));
}

void sherd_sharing_add_increments(struct sherd_run *carrier, uint64_t wall_ms,
                                  struct sherd_new_value *value)
{
    struct sherd_run *last = carrier;
    struct sherd_new_value next;
    uint16_t position = 0;

    if (carrier->user->kind != SHERD_OP_INCREMENT) return;
    sherd_sharing_dismiss(carrier);
    for (struct sherd_run *run = carrier->first_follower; run; run = run->next_follower) {
        if (!can_carry_increment(carrier, run) || !increment(run, value, wall_ms, &next)) break;
        last->interim = (struct sherd_interim){
            .position = ++position,
            .size = value->tombstone ? 0 : (uint32_t)sherd_new_value_size(value),
            .number = value->number,
            .expires_ms = value->tombstone ? 0 : value->expires_ms,
        };
        *value = next;
        value->head.data = value->digits;
        run->carrier = carrier;
        last = run;
    }
}

void sherd_sharing_dismiss(struct sherd_run *carrier)
{
    carrier->interim.position = 0;
    for (struct sherd_run *run = carrier->first_follower; run && run->carrier;
         run = run->next_follower) {
        run->carrier = NULL;
        run->interim.position = 0;
    }
}

uint64_t sherd_sharing_last_deadline_us(const struct sherd_run *carrier)
{
    uint64_t last_us = 0;

    for (const struct sherd_run *run = carrier->first_follower; run && run->carrier;
         run = run->next_follower)
        last_us = MAX(last_us, run->op.deadline_us);
    return last_us;
}
