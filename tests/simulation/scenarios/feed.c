#include "tests/simulation/scenarios/feed.h"

#include <string.h>

#include "coord/operation/feed.h"
#include "tests/simulation/scenarios/namespaces.h"
#include "tests/simulation/story.h"

enum { TOLD_MAX = 2 * SIM_HISTORY_MAX, DELAY_MS = SIM_FEED_DELAY_US / SIM_MS };

struct versions {
    uint16_t count;
    struct sherd_ballot list[TOLD_MAX];
};

struct sim_feed {
    uint64_t started[SIM_NODES_MAX]; /* of the life that is heard */
    struct {
        struct sherd_feed feed;
        struct sherd_feed_mark last;
        uint32_t epoch;
        bool over;
        struct versions told, acked, failed;
    } keys[SIM_KEYS_MAX];
};

/* What one node said of one key. */
struct said {
    struct sim_node *node;
    uint64_t started;
    uint8_t key, slot, count;
    struct sherd_entry entries[];
};

static const struct sherd_partition *partition_of(const struct sim_cluster *c, uint8_t key)
{
    return &c->keeper.file->map->partitions[sim_partition_of(c, key)];
}

/* What all voters of a settled key have committed; zero: nothing. */
static struct sherd_feed_mark standing(const struct sim_cluster *c, uint8_t key)
{
    const struct sherd_partition *p = partition_of(c, key);
    struct sherd_feed_mark mark = {SHERD_BALLOT_ZERO, SHERD_BALLOT_ZERO};

    for (uint32_t rest = p->voters; rest != 0; rest &= rest - 1) {
        const struct sim_node *n = &c->node[p->node[sherd_slots_first(rest)]];
        const struct sherd_record *r = &n->cells[key].record;
        if (r->count == 0 || sherd_ballot_compare(r->entries[0].ballot, mark.ballot) <= 0) continue;
        mark = (struct sherd_feed_mark){r->entries[0].ballot, r->entries[0].version};
    }
    return mark;
}

void sim_feed_open(struct sim_cluster *c)
{
    if (c->config.seed % 8 > 1 || !c->keeper.file) return; /* with transactions and without */
    c->feed = sim_alloc(&c->world, sizeof(*c->feed));
    sim_feed_begin(c);
}

void sim_feed_begin(struct sim_cluster *c)
{
    if (!c->feed) return;
    memset(c->feed, 0, sizeof(*c->feed));
    for (uint8_t i = 0; i < c->nodes; i++)
        c->feed->started[i] = c->node[i].started;
    for (uint8_t i = 0; i < c->keys; i++) {
        c->feed->keys[i].epoch = partition_of(c, i)->epoch;
        c->feed->keys[i].last = standing(c, i);
    }
}

static void add(struct versions *v, struct sherd_ballot version)
{
    if (v->count < TOLD_MAX) v->list[v->count++] = version;
}

static bool has(const struct versions *v, struct sherd_ballot version)
{
    for (uint16_t i = 0; i < v->count; i++)
        if (sherd_ballot_equal(v->list[i], version)) return true;
    return false;
}

static uint32_t told_by(const struct sim_cluster *c, const struct sherd_partition *p)
{
    uint32_t slots = 0;

    for (uint32_t rest = p->voters; rest != 0; rest &= rest - 1) {
        uint8_t slot = sherd_slots_first(rest);
        uint16_t node = p->node[slot];
        if (c->node[node].started == c->feed->started[node]) slots |= sherd_slot(slot);
    }
    return slots;
}

static void take(void *context, uint64_t argument)
{
    struct said *s = context;
    struct sim_node *n = s->node;
    struct sim_cluster *c = n->cluster;
    uint16_t partition = sim_partition_of(c, s->key);
    const struct sherd_partition *p = NULL;
    struct sherd_feed_entry change;
    struct sherd_feed_mark *last = &c->feed->keys[s->key].last;

    (void)argument;
    if (!n->up || n->started != s->started) return; /* it was not asked in time */
    p = &n->map->map->partitions[partition];
    if (p->epoch != c->feed->keys[s->key].epoch) c->feed->keys[s->key].over = true;
    if (c->feed->keys[s->key].over) return;
    sherd_feed_add(&c->feed->keys[s->key].feed, s->slot, s->entries, s->count);
    while (sherd_feed_next(&c->feed->keys[s->key].feed, p, told_by(c, p), last, &change) ==
           SHERD_FEED_NEXT) {
        *last = (struct sherd_feed_mark){change.ballot, change.version};
        if (has(&c->feed->keys[s->key].told, change.version))
            sim_fail(&c->world, "key %u: who watches was told twice of version %s", s->key,
                     sim_ballot_name(change.version).text);
        add(&c->feed->keys[s->key].told, change.version);
        sim_trace(&c->world, "watch: key %u is %s", s->key, sim_ballot_name(change.version).text);
    }
}

void sim_feed_hear(struct sim_node *n, uint8_t key, const struct sherd_record *before,
                   const struct sherd_record *after)
{
    struct sim_cluster *c = n->cluster;
    struct sherd_entry entries[SHERD_ENTRIES_MAX];
    const struct sherd_partition_state *state = &n->states[sim_partition_of(c, key)];
    uint8_t count = 0;
    struct said *s = NULL;

    if (!c->feed || key >= c->keys || n->started != c->feed->started[n->id]) return;
    count = sherd_feed_describe(before, after, entries);
    if (count == 0) return;
    if (c->feed->keys[key].epoch != state->epoch) c->feed->keys[key].over = true;
    s = sim_alloc(&c->world, sizeof(*s) + count * sizeof(entries[0]));
    *s = (struct said){
        .node = n, .started = n->started, .key = key, .slot = state->slot, .count = count};
    memcpy(s->entries, entries, count * sizeof(entries[0]));
    /* Not drawn: the rest of the schedule is the same as without. */
    sim_after(&c->world, (c->config.seed + 1) * (n->id + 7u) * 7919 % DELAY_MS * SIM_MS, take, s,
              0);
}

void sim_feed_note(struct sim_cluster *c, uint8_t key, struct sherd_ballot version,
                   enum sherd_outcome outcome)
{
    if (!c->feed || key >= c->keys || sherd_ballot_is_zero(version)) return;
    if (outcome == SHERD_OK)
        add(&c->feed->keys[key].acked, version);
    else if (outcome != SHERD_UNCERTAIN)
        add(&c->feed->keys[key].failed, version);
}

/* Whether nothing that was acknowledged can still be missing: all voters were heard, in one epoch,
 * and no change is in doubt (then a client asks what stands). */
static bool must_know_all(const struct sim_cluster *c, uint8_t key)
{
    const struct sherd_partition *p = partition_of(c, key);
    uint32_t told = told_by(c, p);
    struct sherd_feed feed = c->feed->keys[key].feed;
    struct sherd_feed_entry change;

    return sim_key_is_there(c, key) && !c->feed->keys[key].over &&
           p->epoch == c->feed->keys[key].epoch && told == p->voters &&
           sherd_feed_next(&feed, p, told, &c->feed->keys[key].last, &change) != SHERD_FEED_DOUBT;
}

void sim_feed_judge(struct sim_cluster *c)
{
    for (uint8_t key = 0; c->feed && !c->lossy && key < c->keys; key++) {
        const struct versions *told = &c->feed->keys[key].told;
        const struct versions *acked = &c->feed->keys[key].acked;
        struct sherd_ballot last = c->feed->keys[key].last.version;
        bool all = must_know_all(c, key);
        c->counts->watched += all;
        for (uint16_t i = 0; i < acked->count; i++)
            if ((all || sherd_ballot_compare(acked->list[i], last) <= 0) &&
                !has(told, acked->list[i]))
                sim_fail(&c->world, "key %u: who watches was not told of version %s", key,
                         sim_ballot_name(acked->list[i]).text);
        for (uint16_t i = 0; i < told->count; i++)
            if (has(&c->feed->keys[key].failed, told->list[i]))
                sim_fail(&c->world, "key %u: who watches was told of version %s, which never was",
                         key, sim_ballot_name(told->list[i]).text);
    }
}
