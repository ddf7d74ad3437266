#include "tests/simulation/actors/lease.h"

enum { IN_FLIGHT_US = 300 * SIM_MS };

struct swap {
    struct sim_cluster *cluster;
    struct sim_tenure tenure;
    struct sim_record record;
};

static bool is_etcd(const struct sim_cluster *c) { return c->config.seed / 3 % 2 != 0; }

struct sim_record sim_lease_acquire(struct sim_cluster *c, struct sim_tenure *out)
{
    c->lease.current.term++;
    *out = c->lease.current;
    return c->lease.record;
}

void sim_lease_lose(struct sim_cluster *c)
{
    c->lease.current.term++;
    c->lease.record = (struct sim_record){0};
}

static bool apply(const struct swap *swap)
{
    struct sim_lease *lease = &swap->cluster->lease;

    if (swap->tenure.term != lease->current.term) return false;
    if (is_etcd(swap->cluster) && swap->tenure.revision != lease->current.revision) return false;
    lease->record = swap->record;
    lease->current.revision++;
    return true;
}

static void apply_late(void *context, uint64_t argument)
{
    const struct swap *swap = context;

    (void)argument;
    if (apply(swap)) sim_trace(&swap->cluster->world, "lease: a late swap takes effect");
}

/* It takes effect now, or later, or never. */
static void leave_in_doubt(const struct swap *swap)
{
    struct sim_cluster *c = swap->cluster;
    uint64_t fate = sim_below(&c->world, 3);

    c->counts->doubtful_swaps++;
    sim_trace(&c->world, "lease: a swap of map %u, live %u, has an unknown result",
              (unsigned)sherd_map_peek_version(swap->record.bytes), (unsigned)swap->record.live);
    if (fate == 0) return;
    if (fate == 1 || !is_etcd(c)) {
        apply(swap);
        return;
    }

    struct swap *late = sim_alloc_raw(&c->world, sizeof(*late));
    *late = *swap;
    sim_after(&c->world, sim_below(&c->world, IN_FLIGHT_US), apply_late, late, 0);
}

enum sim_swap sim_lease_swap(struct sim_cluster *c, struct sim_tenure *tenure,
                             struct sim_record record)
{
    struct swap swap = {c, *tenure, record};

    if (!c->keeper.is_file_lost && sim_bad_luck(c, c->weather.keeper_doubts)) {
        leave_in_doubt(&swap);
        return SIM_SWAP_UNKNOWN;
    }
    if (!apply(&swap)) {
        c->counts->stale_swaps++;
        return SIM_SWAP_STALE;
    }
    tenure->revision = c->lease.current.revision;
    return SIM_SWAP_DONE;
}
