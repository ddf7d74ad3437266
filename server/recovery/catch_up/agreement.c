#include "server/recovery/catch_up/agreement.h"

#include <sys/param.h>

enum { TRIES = 3, ASK_TIMEOUT_MS = 2000 };

static void on_summary(void *context, const struct sherd_answer *answer)
{
    struct sherd_agreement *a = context;
    struct sherd_agreement_round *round = &a->round;
    struct sherd_digest digest;

    round->waiting--;
    if (!answer || answer->kind != SHERD_PAGE || answer->epoch != a->epoch ||
        !sherd_digest_decode(answer->body, &digest)) {
        round->has_failed = true;
        return;
    }
    if (round->answered++ == 0) round->first = digest;
    if (!sherd_digest_summaries_agree(round->first, digest)) round->differs = true;
    round->reached = MIN(round->reached, digest.last);
}

static void ask_voters(struct sherd_agreement *a, const struct sherd_partition *p,
                       const struct sherd_turn *t)
{
    static const uint8_t body[SHERD_DIGEST_SUMMARY_BYTES];
    struct sherd_request r = {
        .kind = SHERD_LIST,
        .what = SHERD_LIST_DIGEST,
        .epoch = a->epoch,
        .partition = a->partition,
        .body = {body, sizeof(body)},
        .shard_frame = -1
    };

    a->round = (struct sherd_agreement_round){.reached = UINT64_MAX};
    for (uint32_t rest = p->voters; rest != 0 && !a->round.has_failed; rest &= rest - 1) {
        r.slot = sherd_slots_first(rest);
        if (sherd_engine_call(t->engine, p->node[r.slot], &r, ASK_TIMEOUT_MS, on_summary, a) == 0)
            a->round.waiting++;
        else
            a->round.has_failed = true;
    }
}

void sherd_agreement_seek(struct sherd_agreement *a, uint16_t index,
                          const struct sherd_partition *p, const struct sherd_turn *t)
{
    *a = (struct sherd_agreement){
        .state = SHERD_AGREEMENT_ASKING, .partition = index, .epoch = p->epoch};
    ask_voters(a, p, t);
}

/* A voter may need several rounds to sum up its memory. Those that get further are not tries. */
static enum sherd_agreement_state judge(struct sherd_agreement *a)
{
    const struct sherd_agreement_round *round = &a->round;
    bool is_whole = round->reached == UINT64_MAX;

    if (round->has_failed) return SHERD_AGREEMENT_NONE;
    if (is_whole && !round->differs) return SHERD_AGREEMENT_FOUND;
    if (is_whole || round->reached <= a->reached) a->tries++;
    a->reached = MAX(a->reached, round->reached);
    return a->tries < TRIES ? SHERD_AGREEMENT_ASKING : SHERD_AGREEMENT_NONE;
}

enum sherd_agreement_state sherd_agreement_turn(struct sherd_agreement *a,
                                                const struct sherd_partition *p,
                                                const struct sherd_turn *t)
{
    if (a->state != SHERD_AGREEMENT_ASKING || a->round.waiting != 0) return a->state;
    a->state = p ? judge(a) : SHERD_AGREEMENT_NONE;
    if (a->state == SHERD_AGREEMENT_ASKING) ask_voters(a, p, t);
    return a->state;
}
