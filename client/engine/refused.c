#include "client/engine/refused.h"

enum { FIRST_ANSWER_US = 500000 }; /* how long a server that has not said anything is waited for */

static bool may_serve(const struct sherd_peers *ps, const struct sherd_peer *p)
{
    if (p->state == SHERD_PEER_READY) return !p->late;
    return (!p->tried || p->state == SHERD_PEER_GREETING) &&
           ps->now_us < p->attempt_us + FIRST_ANSWER_US;
}

enum sherd_outcome sherd_refused_by_cluster(const struct sherd_peers *ps)
{
    enum sherd_outcome outcome = SHERD_OK;
    size_t servers = 0, refusing = 0;

    if (!sherd_peers_may_refuse(ps)) return SHERD_OK;
    for (size_t i = 0; i < ps->count; i++) {
        const struct sherd_peer *p = ps->list[i];
        enum sherd_outcome refusal = sherd_peer_refusal(ps, p);

        /* Once there is a map, seeds that it does not name are not asked any more. */
        if (p->node == SHERD_KEEPER || (p->node == SHERD_NO_PEER_NODE && ps->map_version != 0))
            continue;
        servers++;
        if (refusal == SHERD_OK && may_serve(ps, p)) return SHERD_OK;
        if (refusal == SHERD_OK) continue;
        refusing++;
        outcome = refusal;
    }
    return 2 * refusing >= servers ? outcome : SHERD_OK;
}

enum sherd_outcome sherd_refused_by_partition(const struct sherd_peers *ps,
                                              const struct sherd_partition *p, uint8_t needed)
{
    enum sherd_outcome outcome = SHERD_OK;
    uint8_t left = 0;

    for (uint32_t rest = p->voters; rest != 0; rest &= rest - 1) {
        enum sherd_outcome refusal =
            sherd_peer_refusal(ps, sherd_peers_of(ps, p->node[sherd_slots_first(rest)]));

        if (refusal == SHERD_OK)
            left++;
        else
            outcome = refusal;
    }
    return left < needed ? outcome : SHERD_OK;
}

bool sherd_refused_describe(const struct sherd_peers *ps, char out[SHERD_REFUSAL_TEXT_SIZE])
{
    size_t counts[SHERD_REFUSAL_VERSION + 1] = {0};
    const struct sherd_peer *shown = NULL;

    for (size_t i = 0; i < ps->count; i++) {
        const struct sherd_peer *p = ps->list[i];

        if (sherd_peer_refusal(ps, p) == SHERD_OK) continue;
        counts[p->refusal.cause]++;
        if (!shown || counts[p->refusal.cause] > counts[shown->refusal.cause]) shown = p;
    }
    if (shown) sherd_refusal_describe(&shown->refusal, shown->endpoint, ps->versions, out);
    return shown != NULL;
}

/* A run is ended only between two of its rounds, so the answers that are on their way still count.
 * A write that may have taken effect ends as it would at its deadline. */
static void end_run(struct sherd_admission *a, struct sherd_run *run, enum sherd_outcome of_cluster)
{
    struct sherd_event event = {.kind = SHERD_EVENT_REFUSED, .outcome = of_cluster};
    const struct sherd_partition *p = run->op.partition;

    if (!run->active || run->is_follower || run->op.phase != SHERD_PHASE_WAITING || !p || p->k == 0)
        return;
    if (event.outcome == SHERD_OK) {
        struct sherd_quorum quorum = sherd_partition_quorum(p);

        event.outcome =
            sherd_refused_by_partition(a->peers, p, run->is_write ? quorum.q : quorum.r);
    }
    if (event.outcome == SHERD_OK) return;
    if (run->op.alive) event.outcome = SHERD_UNCERTAIN;
    sherd_stepper_step(a->stepper, run, &event);
}

void sherd_refused_end_operations(struct sherd_admission *a)
{
    enum sherd_outcome outcome;

    if (!sherd_peers_may_refuse(a->peers)) return;
    outcome = sherd_refused_by_cluster(a->peers);
    for (uint32_t i = 0; i < sherd_pool_size(a->pool); i++)
        end_run(a, sherd_pool_at(a->pool, i), outcome);
    if (outcome == SHERD_OK) return;
    /* An operation that its callback submits again waits for the next turn. */
    for (size_t left = a->waiting->count; left > 0 && a->waiting->first; left--) {
        struct sherd_op *op = a->waiting->first;

        sherd_admission_forget(a, op);
        sherd_results_end(a->results, op, outcome);
    }
}
