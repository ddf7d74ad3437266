#include "server/accounts/audit/challenge.h"

#include <errno.h>
#include <stdlib.h>

#include "client/engine/maps.h"

enum { TIMEOUT_MS = 2000 };

static void take_entry(struct sherd_challenge *c, uint8_t slot, const struct sherd_entry *e)
{
    if (slot != c->slot && e->committed && sherd_ballot_compare(e->ballot, c->newest.ballot) > 0)
        c->newest = (struct sherd_entry){
            .ballot = e->ballot, .version = e->version, .meta = e->meta, .committed = true};
    if (!e->shard.data || !sherd_piece_is_intact(e, c->k)) return;
    c->bytes += e->shard.size;
    if (sherd_pieces_add(&c->pieces, slot, e, NULL) < 0) c->is_void = true;
}

static void on_state(void *context, const struct sherd_answer *a)
{
    const struct sherd_challenge_call *call = context;

    call->challenge->waiting--;
    for (uint8_t i = 0; a && a->kind == SHERD_STATE && i < a->entry_count; i++)
        take_entry(call->challenge, call->slot, &a->entries[i]);
}

static void ask_voters(struct sherd_challenge *c)
{
    const struct sherd_map *map = sherd_engine_map(c->engine);
    const struct sherd_partition *p = sherd_map_find(map, c->key, sherd_maps_hash_key(map, c->key));
    int own = sherd_partition_slot_of(p, c->node);
    struct sherd_request r = {.kind = SHERD_READ,
                              .flags = SHERD_WITH_SHARD | SHERD_UNNOTICED,
                              .epoch = p->epoch,
                              .key = c->key,
                              .shard_frame = -1};

    sherd_pieces_reset(&c->pieces);
    c->newest = (struct sherd_entry){0};
    c->is_void = own < 0 || !sherd_slots_has(p->voters, (uint8_t)own) ||
                 sherd_codes_prepare(&c->codes, map) < 0;
    if (c->is_void) return;
    c->slot = (uint8_t)own;
    c->k = p->k;
    c->m = p->m;
    for (uint32_t rest = p->voters; rest != 0; rest &= rest - 1) {
        r.slot = sherd_slots_first(rest);
        c->calls[r.slot] = (struct sherd_challenge_call){c, r.slot};

        int rc = sherd_engine_call(c->engine, p->node[r.slot], &r, TIMEOUT_MS, on_state,
                                   &c->calls[r.slot]);

        c->waiting += rc == 0;
        c->is_void |= rc == -ENOMEM;
    }
}

void sherd_challenge_begin(struct sherd_challenge *c, struct sherd_engine *engine, uint16_t node,
                           struct sherd_bytes key)
{
    c->engine = engine;
    c->node = node;
    c->key = key;
    c->bytes = 0;
    c->is_repeated = false;
    ask_voters(c);
}

/* Decodes the value from the node's shard and the lowest k - 1 of these peers' shards. */
static enum sherd_challenge_result decode(const struct sherd_challenge *c,
                                          const struct sherd_bytes shards[], uint32_t peers)
{
    const void *chosen[SHERD_SLOTS_MAX] = {0};
    size_t size = shards[c->slot].size;
    uint8_t k = sherd_meta_k(&c->newest.meta, c->k);

    chosen[c->slot] = shards[c->slot].data;
    for (unsigned count = 1; count < k; count++, peers &= peers - 1) {
        if (peers == 0) return SHERD_CHALLENGE_FAILED;

        uint8_t slot = sherd_slots_first(peers);

        if (shards[slot].size != size) return SHERD_CHALLENGE_FAILED;
        chosen[slot] = shards[slot].data;
    }

    struct sherd_joined joined = {.value = malloc(sherd_meta_coded_size(&c->newest.meta))};
    int rc = joined.value ? sherd_shards_join(c->codes.list[k][sherd_code_width(c->k, c->m) - k],
                                              chosen, size, &c->newest.meta, &joined)
                          : -ENOMEM;

    free(joined.value);
    free(joined.packed);
    if (rc == -ENOMEM) return SHERD_CHALLENGE_VOID;
    return rc == 0 ? SHERD_CHALLENGE_PASSED : SHERD_CHALLENGE_FAILED;
}

static enum sherd_challenge_result judge(const struct sherd_challenge *c)
{
    struct sherd_bytes shards[SHERD_SLOTS_MAX] = {0};
    uint32_t peers = 0;

    if (c->is_void || !c->newest.committed || sherd_meta_coded_size(&c->newest.meta) == 0 ||
        sherd_meta_is_empty(&c->newest.meta, sherd_engine_time_ms(c->engine)))
        return SHERD_CHALLENGE_VOID;
    for (size_t i = 0; i < c->pieces.count; i++) {
        const struct sherd_piece *piece = &c->pieces.list[i];

        if (!sherd_piece_is_of(piece, c->newest.version, &c->newest.meta)) continue;
        shards[piece->slot] = (struct sherd_bytes){c->pieces.copies + piece->offset, piece->size};
        if (piece->slot != c->slot) peers |= sherd_slot(piece->slot);
    }
    if (sherd_slots_count(peers) + 1 < sherd_meta_k(&c->newest.meta, c->k))
        return SHERD_CHALLENGE_VOID;
    if (!shards[c->slot].data) return SHERD_CHALLENGE_FAILED;

    enum sherd_challenge_result result = decode(c, shards, peers);

    /* The wrong shard may be a peer's, so each is left out in turn. */
    for (uint32_t rest = peers; rest != 0 && result == SHERD_CHALLENGE_FAILED; rest &= rest - 1)
        result = decode(c, shards, peers & ~sherd_slot(sherd_slots_first(rest)));
    return result;
}

enum sherd_challenge_result sherd_challenge_step(struct sherd_challenge *c)
{
    if (c->waiting != 0) return SHERD_CHALLENGE_WAIT;

    enum sherd_challenge_result result = judge(c);

    if (result != SHERD_CHALLENGE_FAILED) return result;
    if (c->is_repeated)
        return sherd_ballot_equal(c->newest.version, c->failed_version) ? SHERD_CHALLENGE_FAILED
                                                                        : SHERD_CHALLENGE_VOID;
    c->is_repeated = true;
    c->failed_version = c->newest.version;
    ask_voters(c);
    return SHERD_CHALLENGE_WAIT;
}

void sherd_challenge_fini(struct sherd_challenge *c)
{
    for (uint8_t slot = 0; c->waiting != 0 && slot < SHERD_SLOTS_MAX; slot++)
        sherd_engine_cancel(c->engine, &c->calls[slot]);
    sherd_pieces_fini(&c->pieces);
    sherd_codes_fini(&c->codes);
}
