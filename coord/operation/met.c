#include "coord/operation/met.h"

#include <stddef.h>

enum { AWAY_FIRST_MS = 1000, AWAY_GROWTH = 4, AWAY_MAX_MS = 16000, DENIED_US = 30000000 };
enum { QUEUE_US = 200000, REFUSAL_US = 1000000 };

static struct sherd_meeting *find(struct sherd_met *met, struct sherd_ballot id)
{
    for (size_t i = 0; met && i < SHERD_MET_MAX; i++)
        if (met->list[i].clock == id.clock && met->list[i].client == id.client)
            return &met->list[i];
    return NULL;
}

static struct sherd_meeting *find_or_add(struct sherd_met *met, struct sherd_ballot id,
                                         uint64_t now_us)
{
    struct sherd_meeting *m = find(met, id);

    if (m || !met) return m;
    m = &met->list[met->next];
    *m = (struct sherd_meeting){.clock = id.clock, .client = id.client, .since_us = now_us};
    met->next = (uint8_t)((met->next + 1U) % SHERD_MET_MAX);
    return m;
}

uint64_t sherd_met_since(struct sherd_met *met, struct sherd_ballot id, uint64_t now_us)
{
    const struct sherd_meeting *m = find_or_add(met, id, now_us);

    return m ? m->since_us : now_us;
}

void sherd_met_stay_away(struct sherd_met *met, struct sherd_ballot id, uint64_t now_us,
                         uint64_t random)
{
    struct sherd_meeting *m = find_or_add(met, id, now_us);

    if (!m || now_us < m->away_until_us) return;
    if (m->away_ms < AWAY_MAX_MS)
        m->away_ms = m->away_ms ? m->away_ms * AWAY_GROWTH : AWAY_FIRST_MS;
    m->away_until_us = now_us + random % (m->away_ms * UINT64_C(1000));
}

bool sherd_met_is_away(struct sherd_met *met, struct sherd_ballot id, uint64_t now_us)
{
    const struct sherd_meeting *m = find(met, id);

    return m && now_us < m->away_until_us;
}

void sherd_met_note_denial(struct sherd_met *met, uint64_t now_us)
{
    if (met) met->denied_until_us = now_us + DENIED_US;
}

bool sherd_met_was_denied(const struct sherd_met *met, uint64_t now_us)
{
    return met && now_us < met->denied_until_us;
}

void sherd_met_note_queue(struct sherd_met *met, uint64_t key_hash, uint64_t now_us)
{
    if (!met) return;
    met->queues[key_hash % SHERD_MET_QUEUES] =
        (struct sherd_met_queue){key_hash, now_us + QUEUE_US};
}

bool sherd_met_has_queue(const struct sherd_met *met, uint64_t key_hash, uint64_t now_us)
{
    const struct sherd_met_queue *queue = met ? &met->queues[key_hash % SHERD_MET_QUEUES] : NULL;

    return queue && queue->key_hash == key_hash && now_us < queue->until_us;
}

struct sherd_shunned *sherd_met_find_refusal(struct sherd_met *met, struct sherd_shunned like,
                                             uint64_t now_us)
{
    for (size_t i = 0; met && i < SHERD_MET_REFUSALS; i++) {
        struct sherd_shunned *r = &met->refusals[i];

        if (r->node == like.node && r->ns == like.ns && r->is_of_reserve == like.is_of_reserve &&
            now_us < r->until_us)
            return r;
    }
    return nullptr;
}

void sherd_met_note_refusal(struct sherd_met *met, struct sherd_shunned refusal, uint64_t now_us)
{
    if (!met) return;

    struct sherd_shunned *place = sherd_met_find_refusal(met, refusal, now_us);
    struct sherd_shunned *oldest = met->refusals;

    for (size_t i = 1; i < SHERD_MET_REFUSALS; i++)
        if (met->refusals[i].until_us < oldest->until_us) oldest = &met->refusals[i];
    refusal.until_us = met->refusals_until_us = now_us + REFUSAL_US;
    *(place ? place : oldest) = refusal;
}
