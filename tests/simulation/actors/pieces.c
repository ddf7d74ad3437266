#include "tests/simulation/actors/pieces.h"

#include <string.h>

#include "tests/simulation/actors/value.h"
#include "tests/simulation/story.h"

static uint8_t k_of(const struct sim_op *o, const struct sherd_meta *meta)
{
    return sherd_meta_k(meta, sim_op_code(o)->k);
}

/* The place for a slot's shard of one version: nodes show it once for each ballot that carried it.
 */
static struct sim_piece *piece_of(struct sim_op *o, uint8_t slot, const struct sherd_entry *e)
{
    struct sim_piece *p = o->pieces;

    while (p &&
           (p->slot != slot || p->k != e->meta.k || !sherd_ballot_equal(p->version, e->version)))
        p = p->next;
    if (p) return p;
    p = sim_alloc(&o->client->cluster->world, sizeof(*p));
    p->next = o->pieces;
    return o->pieces = p;
}

/* As the client does (client/value/pieces.h): a shard of another size or CRC is none. */
static bool is_intact(const struct sim_op *o, struct sherd_entry *e)
{
    if (e->shard.size == sherd_ecc_shard_size(k_of(o, &e->meta), sherd_meta_coded_size(&e->meta)) &&
        sherd_crc32c(e->shard.data, e->shard.size) == e->crc)
        return true;
    sim_trace(&o->client->cluster->world, "%s: a shard of key %u is broken",
              sim_who(o->client->address).text, o->key);
    e->has_shard = false;
    e->shard = (struct sherd_bytes){NULL, 0};
    return false;
}

void sim_pieces_keep(struct sim_op *o, struct sherd_answer *a)
{
    if ((a->id & UINT16_MAX) != o->op.round) return;
    if (a->kind != SHERD_STATE && a->kind != SHERD_PROMISED) return;
    if (o->pieces_round != o->op.round) o->pieces = NULL;
    o->pieces_round = o->op.round;
    for (uint8_t i = 0; i < a->entry_count; i++) {
        struct sherd_entry *e = &a->entries[i];
        if (!e->shard.data) continue;
        if (!is_intact(o, e)) {
            a->flags |= SHERD_ANSWER_DAMAGED; /* sizes are never wrong here */
            continue;
        }
        struct sim_piece *p = piece_of(o, a->slot, e);
        SHERD_ASSERT(e->shard.size <= SIM_VALUE_BYTES_MAX);
        p->slot = a->slot;
        p->k = e->meta.k;
        p->version = e->version;
        p->size = (uint8_t)e->shard.size;
        memcpy(p->bytes, e->shard.data, e->shard.size);
    }
}

static void gather(const struct sim_op *o, const void *pieces[SIM_SLOTS_MAX])
{
    size_t size = sherd_ecc_shard_size(k_of(o, &o->op.found), sherd_meta_coded_size(&o->op.found));

    memset(pieces, 0, SIM_SLOTS_MAX * sizeof(pieces[0]));
    for (const struct sim_piece *p = o->pieces; p; p = p->next) {
        if (sherd_ballot_equal(p->version, o->op.version) && p->k == o->op.found.k &&
            p->size == size)
            pieces[p->slot] = p->bytes;
    }
}

bool sim_pieces_join(struct sim_op *o, uint8_t *bytes)
{
    const void *pieces[SIM_SLOTS_MAX];
    size_t size = sherd_meta_coded_size(&o->op.found);
    int64_t value = 0;

    gather(o, pieces);
    if (size > SIM_VALUE_BYTES_MAX) return false;
    if (sherd_ecc_join(sim_op_code(o)->ecc[k_of(o, &o->op.found)], pieces, size, bytes) < 0)
        return false;
    if (o->op.found.flags & SHERD_META_LARGE) /* see uploads.h */
        return sim_value_read(bytes, size, &value) && value == o->op.found.size;
    return sherd_checksum(bytes, size) == o->op.found.checksum;
}
