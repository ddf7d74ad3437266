/* claim.c - what the keeper finds out about a new life before it listens to it (PROTOCOL
 * 7.11). */
#include "server/keeper/keeper_parts.h"

enum { CLAIM_MS = 4000 }; /* to meet a new life: an attempt at its old address may take 3 s */

static bool has_lapsed(const struct sherd_keeper *k, const struct sherd_keeper_claim *claim)
{
    return claim->last_ms == 0 || k->now_ms - claim->last_ms > CLAIM_MS;
}

/* Whether somebody else is seen than at the last report. */
static bool take_sighting(struct sherd_keeper *k, uint16_t node)
{
    struct sherd_keeper_claim *claim = &k->peers[node].claim;
    uint64_t life = has_lapsed(k, claim) ? 0 : atomic_load(&k->sightings->seen[node]);

    if (life == claim->seen.life) return false;
    claim->seen = (struct sherd_sighting){life, k->now_ms};
    return true;
}

/* The present life is seen, too, while a stranger claims its place. */
static bool is_settled(const struct sherd_keeper *k, const struct sherd_report *r)
{
    return r->incarnation == k->peers[r->node].claim.seen.life &&
           r->incarnation != k->membership.members[r->node].incarnation;
}

/* Has the background look again, as long as it is refused: names change, and machines go. */
static void renew_claim(struct sherd_keeper *k, const struct sherd_report *r)
{
    struct sherd_keeper_claim *claim = &k->peers[r->node].claim;

    if (has_lapsed(k, claim)) atomic_store(&k->sightings->seen[r->node], 0);
    claim->last_ms = k->now_ms;
    atomic_store(&k->sightings->sought[r->node], r->incarnation);
}

/* The time begins anew when the last that was not seen has been, or is silent. */
static void note_unseen(struct sherd_keeper *k, const struct sherd_report *r, bool is_unseen)
{
    struct sherd_keeper_claim *claim = &k->peers[r->node].claim;

    if (!is_unseen) {
        if (r->incarnation == claim->unseen) claim->unseen = 0;
        return;
    }
    if (claim->unseen == 0 || k->now_ms - claim->last_unseen_ms > CLAIM_MS)
        claim->first_unseen_ms = k->now_ms;
    claim->unseen = r->incarnation;
    claim->last_unseen_ms = k->now_ms;
}

enum sherd_newcomer sherd_keeper_judge(struct sherd_keeper *k, const struct sherd_report *r)
{
    struct sherd_keeper_claim *claim = &k->peers[r->node].claim;
    bool is_news = take_sighting(k, r->node);
    enum sherd_newcomer verdict = sherd_newcomer_judge(&k->membership, r, claim->seen, k->now_ms);

    if (verdict == SHERD_NEWCOMER_WELCOME && is_settled(k, r))
        *claim = (struct sherd_keeper_claim){0};
    if (verdict == SHERD_NEWCOMER_WELCOME || verdict == SHERD_NEWCOMER_ELSEWHERE) return verdict;
    renew_claim(k, r);
    note_unseen(k, r, verdict == SHERD_NEWCOMER_UNSEEN);
    if (verdict == SHERD_NEWCOMER_EARLY && is_news && k->live != 0) sherd_keeper_ask_all(k);
    if (verdict == SHERD_NEWCOMER_UNSEEN && k->now_ms - claim->first_unseen_ms < CLAIM_MS)
        return SHERD_NEWCOMER_EARLY;
    return verdict;
}
