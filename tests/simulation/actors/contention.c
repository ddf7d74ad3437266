#include "tests/simulation/actors/contention.h"

#include "tests/simulation/cluster.h"
#include "tests/simulation/network.h"
#include "tests/simulation/story.h"

void sim_contention_start(struct sim_node *n)
{
    struct sim_contention *c = &n->contention;
    uint64_t seed = n->cluster->config.seed;

    c->started_us = n->cluster->world.now_us;
    c->history = (struct sherd_history){
        .ring = c->proposals, .capacity = seed % 3 == 0 ? 1 + seed % 2 : SIM_PROPOSALS_MAX};
    c->queue = (struct sherd_key_queue){.places = c->places, .capacity = SIM_PLACES_MAX};
}

static uint64_t now_ms(const struct sim_node *n) { return n->cluster->world.now_us / SIM_MS; }

static void send(struct sim_node *n, const struct sherd_place_address *to,
                 const struct sherd_answer *a)
{
    struct sherd_envelope e = {.type = SHERD_ANSWERS,
                               .count = 1,
                               .session = to->session,
                               .incarnation = n->incarnation,
                               .map_version = n->all.version,
                               .clock = n->clock.last};

    sim_send_answer(n->cluster, n->id, to->bytes[0], &e, a);
}

void sim_contention_hand_out_turns(struct sim_node *n)
{
    struct sherd_key_queue *q = &n->contention.queue;
    const struct sherd_place *place;

    while ((place = sherd_key_queue_next(q, now_ms(n))) != NULL) {
        struct sherd_answer a = {.kind = SHERD_ACK,
                                 .id = place->id,
                                 .slot = place->slot,
                                 .flags = sherd_key_queue_flags(q, place->key_hash, place->client)};

        n->cluster->counts->turns++;
        sim_trace(&n->cluster->world, "node %u: gives %s its turn", n->id,
                  sim_who(place->address.bytes[0]).text);
        send(n, &place->address, &a);
    }
}

void sim_contention_serve(struct sim_node *n, uint8_t from, const struct sherd_envelope *e,
                          const struct sherd_request *r, uint8_t key)
{
    const struct sherd_partition_state *state = &n->states[r->partition];
    const struct sherd_place_address address = {.session = e->session, .size = 1, .bytes = {from}};
    struct sherd_answer a = {.kind = SHERD_NACK, .reason = SHERD_REASON_FULL};

    if (r->kind == SHERD_RECALL) {
        sherd_history_recall(&n->contention.history, r, &n->cells[key].record, state->floor, &a);
        sim_trace(&n->cluster->world, "node %u: recalls %u proposals of %s for %s%s", n->id,
                  a.entry_count, sim_ballot_name(r->ballot).text, sim_who(from).text,
                  a.flags & SHERD_ANSWER_END ? "" : ", and may have forgotten some");
    } else if (sherd_key_queue_serve(&n->contention.queue, r, &address, now_ms(n))) {
        sim_contention_hand_out_turns(n);
        return;
    }
    a.id = r->id;
    a.slot = r->slot;
    a.epoch = state->epoch;
    send(n, &address, &a);
}

void sim_contention_note(struct sim_node *n, const struct sherd_request *r,
                         const struct sherd_change *change, struct sherd_answer *a)
{
    sherd_history_note(&n->contention.history, r, change);
    if (r->kind == SHERD_PREPARE)
        a->flags |= sherd_key_queue_flags(&n->contention.queue, r->key_hash, r->ballot.client);
}
