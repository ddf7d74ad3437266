#include "tests/simulation/scenarios/markers.h"

#include <string.h>

#include "tests/simulation/scenarios/expiry.h"

static struct sim_marker *marker_of(struct sim_cluster *c, int key, struct sherd_ballot version)
{
    for (uint8_t i = 0; i < c->marker_count; i++)
        if (c->markers[i].key == key && sherd_ballot_equal(c->markers[i].version, version))
            return &c->markers[i];
    return NULL;
}

void sim_markers_note(struct sim_node *n, const struct sherd_request *r, int key)
{
    struct sim_cluster *c = n->cluster;

    if (r->kind != SHERD_PREPARE || !(r->meta.flags & SHERD_META_LOST)) return;
    if (!c->lossy && !sim_expiry_is_due(c, &r->meta))
        sim_fail(&c->world, "key %d is called lost, and too little was lost for it", key);
    c->key[key].is_marked = true;
    if (key >= c->keys || marker_of(c, key, r->version)) return;
    c->counts->lost_markers++;
    struct history_call *call = history_add(&c->history[key], HISTORY_LOSS, c->world.order);
    if (!call) return;
    call->value = HISTORY_LOST;
    sim_expiry_note_marker(c, (uint8_t)key, &r->meta);
    if (c->marker_count == SIM_MARKERS_MAX) return; /* open for ever: it excuses more, not less */
    c->markers[c->marker_count++] = (struct sim_marker){r->version, (uint8_t)key, call};
}

/* A cache has no marker of a loss: it proposes that there is no value. */
static void note_miss(struct sim_cluster *c, uint8_t key, const struct sherd_seen *lost)
{
    bool is_due = lost && sim_expiry_is_due(c, &lost->meta);

    c->counts->misses += !is_due;
    c->counts->early_misses += is_due;
    if (!c->lossy && !is_due)
        sim_fail(&c->world, "key %u is lost, and too little was lost for it", key);
    if (key >= c->keys) return;

    /* Where nothing else can have been lost, it excuses the end of that one value only. */
    bool is_that_one = is_due && !c->lossy;
    struct history_call *call =
        history_add(&c->history[key], is_that_one ? HISTORY_CAS : HISTORY_LOSS, c->world.order);
    if (call && is_that_one) call->expect = sim_expiry_value_of(c, key, &lost->meta);
}

void sim_markers_judge(const struct sim_op *o)
{
    struct sim_cluster *c = o->client->cluster;
    const struct sherd_partition *p = o->op.partition;
    struct sherd_answers answers = o->op.finisher.answers;
    struct sherd_seen seen[SHERD_FINISHER_SEEN_MAX];
    uint32_t unheard = sherd_partition_holders(p) & ~o->op.finisher.answered;
    struct sherd_choice choice;

    answers.seen = memcpy(seen, answers.seen, answers.count * sizeof(*seen));
    for (uint32_t rest = unheard; rest; rest &= rest - 1) {
        uint8_t slot = sherd_slots_first(rest);
        const struct sim_node *n = &c->node[p->node[slot]];
        const struct sherd_record *record = &n->cells[o->key].record;
        if (n->states[sim_partition_of(c, o->key)].incarnation == p->incarnation[slot])
            sherd_answers_add(&answers, slot, record->entries, record->count);
    }
    sherd_choose(p, &answers, sim_wall_ms(c, o->client->skew_ms), &choice);
    if (choice.verdict == SHERD_CHOICE_COMPLETE || choice.verdict == SHERD_CHOICE_POSSIBLE)
        sim_fail(&c->world, "key %u is called lost, and who was not asked has it", o->key);
    if (c->cache) note_miss(c, o->key, choice.seen);
}

void sim_markers_note_decided(struct sim_cluster *c, const struct sherd_record *record, int key)
{
    for (uint8_t i = 0; i < record->count; i++) {
        const struct sherd_entry *e = &record->entries[i];
        if (e->committed && !(e->meta.flags & SHERD_META_LOST))
            c->key[key].decided = sherd_ballot_max(c->key[key].decided, e->version);
        if (!e->committed || !(e->meta.flags & SHERD_META_LOST)) continue;
        struct sim_marker *marker = marker_of(c, key, e->version);
        if (marker && history_is_open(marker->call)) marker->call->end = c->world.order;
    }
}

void sim_markers_note_revival(const struct sim_op *o, int64_t value)
{
    struct sim_cluster *c = o->client->cluster;
    struct sherd_ballot decided = c->key[o->key].decided;
    struct history_call *call = history_add(&c->history[o->key], HISTORY_SET, c->world.order);

    c->counts->revived++;
    if (call) call->value = value;
    if (sherd_ballot_compare(decided, o->op.version) > 0 &&
        sherd_ballot_compare(decided, o->op.chosen) < 0)
        sim_fail(&c->world, "key %u: a value comes back that had been replaced", o->key);
}
