#include "tests/simulation/actors/mirror.h"

#include "tests/simulation/actors/node.h"

enum { PATIENCE_US = 100 * SIM_MS };

/* A request for one key's record, and then its answer. */
struct page {
    struct sim_node *target, *source;
    uint16_t partition;
    uint64_t started; /* of the target */
    struct sim_mirror asked;
    struct sim_cell cell;
    struct sherd_ballot floor;
    struct sherd_collection collection;
};

static void send(struct sim_cluster *c, sim_action arrive, struct page *page)
{
    const struct sim_weather *w = &c->weather;
    uint64_t limit_us = sim_bad_luck(c, w->late) ? w->late_us : 2 * w->delay_us;

    if (!sim_bad_luck(c, w->loss))
        sim_after(&c->world, 20 + sim_below(&c->world, limit_us), arrive, page, 0);
}

static bool is_reached(const struct sim_node *from, const struct sim_node *to)
{
    const struct sim_cluster *c = to->cluster;

    return to->up && to->frozen_until_us <= c->world.now_us &&
           c->network.cut_until_us[from->id][to->id] <= c->world.now_us;
}

/* The first key of the partition from `key` on, or c->names. */
static uint8_t next_key(const struct sim_cluster *c, uint16_t partition, uint8_t key)
{
    while (key < c->names && sim_partition_of(c, key) != partition)
        key++;
    return key;
}

static bool is_current(const struct sim_mirror *m, const struct sherd_partition_state *state)
{
    return m->incarnation == state->incoming && m->frozen_in == state->frozen_in;
}

static uint8_t *report_of(struct sim_node *n, uint16_t partition)
{
    return &(n->states[partition].frozen_in != 0 ? n->scanned : n->rebuilt)[partition / 8];
}

static void ask(struct sim_node *n, uint16_t partition);

static void take(void *context, uint64_t argument)
{
    const struct page *page = context;
    struct sim_node *n = page->target;
    struct sim_mirror *m = &n->mirrors[page->partition];
    struct sherd_partition_state *state = &n->states[page->partition];

    (void)argument;
    if (!is_reached(page->source, n) || n->started != page->started || m->id != page->asked.id ||
        !is_current(m, state) || sim_node_refuses_changes(n))
        return;
    if (page->asked.key != SIM_NAMES_MAX) {
        sim_cell_copy(&n->cells[page->asked.key], &page->cell);
        m->key = (uint8_t)(page->asked.key + 1);
        ask(n, page->partition);
        return;
    }
    sim_trace(&n->cluster->world, "node %u: has copied partition %u, frozen in map %u", n->id,
              page->partition, m->frozen_in);
    sherd_partition_restore_floor(state, page->floor, &page->collection);
    *report_of(n, page->partition) |= (uint8_t)(1u << page->partition % 8);
    *m = (struct sim_mirror){0};
    sim_node_report(n);
}

static void serve(void *context, uint64_t argument)
{
    struct page *page = context;
    struct sim_cluster *c = page->source->cluster;
    const struct sherd_partition_state *state = &page->source->states[page->partition];

    (void)argument;
    if (!is_reached(page->target, page->source) || state->outgoing != page->asked.incarnation ||
        state->frozen_in != page->asked.frozen_in)
        return;
    /* Only now is it known which keys there are. SIM_NAMES_MAX stands for the end. */
    page->asked.key = next_key(c, page->partition, page->asked.key);
    if (page->asked.key < c->names)
        sim_cell_copy(&page->cell, &page->source->cells[page->asked.key]);
    else
        page->asked.key = SIM_NAMES_MAX;
    page->floor = state->floor;
    page->collection = state->collection;
    send(c, take, page);
}

static void ask(struct sim_node *n, uint16_t partition)
{
    struct sim_cluster *c = n->cluster;
    const struct sherd_partition *p = &n->map->map->partitions[partition];
    struct sim_mirror *m = &n->mirrors[partition];
    struct page *page = sim_alloc_raw(&c->world, sizeof(*page));

    m->id = c->world.order; /* unique, since each request adds an event or is lost */
    m->give_up_us = c->world.now_us + PATIENCE_US;
    page->target = n;
    page->source = &c->node[p->node[p->move.slot]];
    page->partition = partition;
    page->started = n->started;
    page->asked = *m;
    send(c, serve, page);
}

void sim_mirror_look(struct sim_node *n)
{
    struct sim_cluster *c = n->cluster;

    for (uint16_t i = 0; i < c->partitions; i++) {
        const struct sherd_partition_state *state = &n->states[i];
        struct sim_mirror *m = &n->mirrors[i];

        if (state->incoming == 0 || (*report_of(n, i) >> i % 8 & 1)) continue;
        if (!is_current(m, state))
            *m = (struct sim_mirror){.incarnation = state->incoming, .frozen_in = state->frozen_in};
        if (m->give_up_us <= c->world.now_us) ask(n, i);
    }
}
