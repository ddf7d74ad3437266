#include "server/keeper/claim.h"

enum { CLAIM_MS = 4000 }; /* to meet a new life: an attempt at its old address may take 3 s */

static bool has_lapsed(const struct sherd_keeper_claims *c, const struct sherd_keeper_claim *claim)
{
    return claim->last_ms == 0 || c->authority->now_ms - claim->last_ms > CLAIM_MS;
}

/* Whether somebody else is seen than at the last report. */
static bool take_sighting(struct sherd_keeper_claims *c, uint16_t node)
{
    struct sherd_keeper_claim *claim = &c->of[node];
    uint64_t life = has_lapsed(c, claim) ? 0 : atomic_load(&c->sightings->seen[node]);

    if (life == claim->seen.life) return false;
    claim->seen = (struct sherd_sighting){life, c->authority->now_ms};
    return true;
}

/* The present life is seen, too, while a stranger claims its place. */
static bool is_settled(const struct sherd_keeper_claims *c, const struct sherd_report *r)
{
    return r->incarnation == c->of[r->node].seen.life &&
           r->incarnation != c->authority->membership.members[r->node].incarnation;
}

/* Has the background look again, as long as it is refused: names change, and machines go. */
static void renew_claim(struct sherd_keeper_claims *c, const struct sherd_report *r)
{
    struct sherd_keeper_claim *claim = &c->of[r->node];

    if (has_lapsed(c, claim)) atomic_store(&c->sightings->seen[r->node], 0);
    claim->last_ms = c->authority->now_ms;
    atomic_store(&c->sightings->sought[r->node], r->incarnation);
}

/* The time begins anew when the last that was not seen has been, or is silent. */
static void note_unseen(struct sherd_keeper_claims *c, const struct sherd_report *r, bool is_unseen)
{
    struct sherd_keeper_claim *claim = &c->of[r->node];

    if (!is_unseen) {
        if (r->incarnation == claim->unseen) claim->unseen = 0;
        return;
    }
    if (claim->unseen == 0 || c->authority->now_ms - claim->last_unseen_ms > CLAIM_MS)
        claim->first_unseen_ms = c->authority->now_ms;
    claim->unseen = r->incarnation;
    claim->last_unseen_ms = c->authority->now_ms;
}

enum sherd_newcomer sherd_keeper_claims_judge(struct sherd_keeper_claims *c,
                                              const struct sherd_report *r)
{
    struct sherd_keeper_claim *claim = &c->of[r->node];
    bool is_news = take_sighting(c, r->node);
    enum sherd_newcomer verdict =
        sherd_newcomer_judge(&c->authority->membership, r, claim->seen, c->authority->now_ms);

    if (verdict == SHERD_NEWCOMER_WELCOME && is_settled(c, r))
        *claim = (struct sherd_keeper_claim){0};
    if (verdict == SHERD_NEWCOMER_WELCOME || verdict == SHERD_NEWCOMER_ELSEWHERE) return verdict;
    renew_claim(c, r);
    note_unseen(c, r, verdict == SHERD_NEWCOMER_UNSEEN);
    if (verdict == SHERD_NEWCOMER_EARLY && is_news && c->authority->live != 0)
        sherd_keeper_peers_ask_all(c->peers);
    if (verdict == SHERD_NEWCOMER_UNSEEN &&
        c->authority->now_ms - claim->first_unseen_ms < CLAIM_MS)
        return SHERD_NEWCOMER_EARLY;
    return verdict;
}
