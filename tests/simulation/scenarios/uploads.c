#include "tests/simulation/scenarios/uploads.h"

#include <sys/param.h>

#include "client/value/compute.h"
#include "coord/operation/chunk.h"
#include "server/recovery/chunks.h"
#include "tests/simulation/actors/engine.h"
#include "tests/simulation/network.h"
#include "tests/simulation/scenarios/namespaces.h"
#include "tests/simulation/story.h"

enum {
    UPLOADS_MAX = 24,
    CHUNKS_MAX = 4,
    WITHIN_MS_MAX = 600,
    HELD_UP_US = 1500 * SIM_MS, /* beyond the stamp, at most */
};

struct upload {
    uint8_t key, count;
    uint64_t stamp, client;
    uint8_t node[CHUNKS_MAX]; /* who looks after each chunk */
    uint32_t left;            /* chunks, as bits */
    uint64_t gone_order;      /* world.order when the first went; 0: none has */
};

/* What server/recovery/chunks.c takes for the engine of a node. */
struct sherd_engine {
    struct sim_client *daemon;
    uint64_t life; /* of the daemon, for which `chunks` was made */
    struct sherd_chunks *chunks;
    struct sherd_jobs jobs;
};

struct sim_uploads {
    uint8_t count;
    struct upload list[UPLOADS_MAX];
    struct sherd_engine engines[SIM_NODES_MAX];
};

void sim_uploads_open(struct sim_cluster *c)
{
    if (c->config.uploads) c->uploads = sim_alloc(&c->world, sizeof(*c->uploads));
}

static void close_engine(struct sherd_engine *e)
{
    sherd_chunks_free(e->chunks);
    sherd_jobs_fini(&e->jobs);
}

void sim_uploads_close(struct sim_cluster *c)
{
    for (uint8_t i = 0; c->uploads && i < c->nodes; i++)
        close_engine(&c->uploads->engines[i]);
}

/* The low bits of a stamp are the upload's place. */
static struct upload *upload_of(const struct sim_cluster *c, uint64_t stamp)
{
    SHERD_ASSERT((stamp & UINT16_MAX) < c->uploads->count);
    return &c->uploads->list[stamp & UINT16_MAX];
}

/* ---- callers ---- */

/* As client/api/upload.c; NULL: there are too many. */
static struct upload *begin(const struct sim_op *o)
{
    struct sim_client *cl = o->client;
    struct sim_cluster *c = cl->cluster;
    uint64_t now_ms = MAX(sim_wall_ms(c, cl->skew_ms), sherd_clock_wall_ms(cl->clock.last));
    struct upload *u = &c->uploads->list[c->uploads->count];

    if (c->uploads->count == UPLOADS_MAX) return NULL;
    *u = (struct upload){.key = o->key, .client = cl->client};
    u->stamp = (now_ms + 1 + sim_below(&c->world, WITHIN_MS_MAX)) << 16 | c->uploads->count++;
    u->count = (uint8_t)(1 + sim_below(&c->world, CHUNKS_MAX));
    u->left = (1U << u->count) - 1;
    for (uint8_t i = 0; i < u->count; i++)
        u->node[i] = (uint8_t)sim_below(&c->world, c->nodes);
    c->counts->uploads++;
    return u;
}

/* The client's last one for this key, or NULL. */
static struct upload *last_of(const struct sim_op *o)
{
    struct sim_uploads *all = o->client->cluster->uploads;

    for (uint8_t i = all->count; i-- > 0;)
        if (all->list[i].key == o->key && all->list[i].client == o->client->client)
            return &all->list[i];
    return NULL;
}

/* As client/value/coded.c. */
static void make_large(struct sim_op *o, uint64_t stamp, uint64_t uploader)
{
    uint32_t coded_size = o->op.meta.size;

    o->op.meta = (struct sherd_meta){.checksum = stamp,
                                     .uploader = uploader,
                                     .size = (uint32_t)o->value,
                                     .flags = SHERD_META_LARGE};
    if (coded_size > sizeof(uint64_t) && o->value % 2 == 0)
        o->op.meta.attributes_size = (uint16_t)(coded_size - sizeof(uint64_t));
}

void sim_uploads_give(struct sim_op *o)
{
    struct sim_cluster *c = o->client->cluster;
    const struct upload *u = NULL;

    if (!c->uploads || c->calm || sim_below(&c->world, 4) == 0) return;
    if (sim_below(&c->world, 3) == 0) u = last_of(o);
    if (!u) u = begin(o);
    if (!u) return;
    make_large(o, u->stamp, 0);
    o->op.before_clock = sherd_chunk_before(u->stamp); /* as client/engine/operations/admission.c */
}

void sim_uploads_update(struct sim_op *o)
{
    const struct sherd_meta *found = &o->op.found;

    o->op.before_clock = 0;
    if (o->kind == HISTORY_CAS && o->value != 0) sim_uploads_give(o);
    if (!o->op.keeps_chunks || (found->flags & SHERD_META_LARGE) == 0) return;
    make_large(o, found->checksum, sherd_meta_uploader(found, o->op.version));
    o->client->cluster->counts->touched++;
}

void sim_uploads_hold_up(const struct sim_op *o)
{
    struct sim_cluster *c = o->client->cluster;
    uint64_t nodes = 0, time_us = 0;

    if ((o->op.before_clock == 0 && !o->op.keeps_chunks) || sim_below(&c->world, 2) == 0) return;
    nodes = sim_random(&c->world) | sim_random(&c->world);
    time_us = WITHIN_MS_MAX * SIM_MS + sim_below(&c->world, HELD_UP_US);
    c->held_until_us = MAX(c->held_until_us, c->world.now_us + time_us);
    sim_trace(&c->world, "%s: a large value is held up for %u us, to nodes %x",
              sim_who(o->client->address).text, (unsigned)time_us,
              (unsigned)nodes & ((1U << c->nodes) - 1));
    for (uint8_t i = 0; i < c->nodes; i++)
        if (nodes >> i & 1) sim_network_hold(c, o->client->address, i, time_us);
}

static bool has_found_large(const struct sim_op *o)
{
    return (o->op.goal == SHERD_GOAL_GET || o->op.goal == SHERD_GOAL_LOOK) &&
           o->op.outcome == SHERD_OK && (o->op.found.flags & SHERD_META_LARGE);
}

void sim_uploads_look(struct sim_op *o)
{
    struct sim_cluster *c = o->client->cluster;
    const struct upload *u = NULL;

    if (!has_found_large(o)) return;
    u = upload_of(c, o->op.found.checksum);
    o->current = o->op.found.size;
    if (u->gone_order != 0 && u->gone_order <= o->began_order)
        sim_fail(&c->world, "key %u: the large value %lld is there, and a chunk of it has gone",
                 o->key, (long long)o->current);
}

/* ---- the engine of server/recovery/chunks.c ---- */

/* As client/engine/operations/results.c. */
static void on_done(struct sim_op *o)
{
    struct sherd_op *op = o->context;

    if (!o->over) return;
    sim_trace(&o->client->cluster->world, "%s: %s key %u, for upload %u: %s",
              sim_who(o->client->address).text, op->kind == SHERD_OP_SHUT ? "shuts" : "looks at",
              o->key, (unsigned)(op->large & UINT16_MAX), sherd_outcome_name(o->op.outcome));
    op->outcome = o->op.outcome;
    op->large = has_found_large(o) ? o->op.found.checksum : 0;
    op->uploader = sherd_meta_uploader(&o->op.found, o->op.version);
    op->result.version = sherd_version_of(o->op.version);
    op->done(op);
}

static void submit(void *context, uint64_t life)
{
    struct sim_op *o = context;

    if (o->client->life == life) sim_op_submit(o);
}

static void tell_deleted(void *context, uint64_t life)
{
    struct sim_op *o = context;
    struct sherd_op *op = o->context;

    if (o->client->life == life) op->done(op);
}

static void delete_chunk(struct sim_cluster *c, struct upload *u, struct sherd_bytes key)
{
    struct sherd_chunk chunk;
    bool is_chunk = sherd_chunk_parse(sherd_key_within(key), &chunk);

    SHERD_ASSERT(is_chunk);
    sim_trace(&c->world, "chunk %u of upload %u goes", chunk.index,
              (unsigned)(u->stamp & UINT16_MAX));
    u->left &= ~(1U << chunk.index);
    if (u->gone_order != 0) return;
    u->gone_order = c->world.order + 1;
    c->counts->collected++;
}

/* As the real one, it ends nothing before it has returned. */
int sherd_engine_submit(struct sherd_engine *e, struct sherd_op *op)
{
    struct sim_cluster *c = e->daemon->cluster;
    struct upload *u = upload_of(c, op->large);
    enum sherd_goal goal = op->kind == SHERD_OP_SHUT ? SHERD_GOAL_FINISH : SHERD_GOAL_LOOK;
    struct sim_op *o = sim_op_new(e->daemon, goal, u->key, op->timeout_ms * (uint64_t)SIM_MS);

    o->context = op;
    o->done = on_done;
    if (op->kind == SHERD_OP_SHUT) o->op.shut_clock = sherd_chunk_before(op->large);
    if (op->kind == SHERD_OP_DELETE) delete_chunk(c, u, op->key);
    sim_after(&c->world, 0, op->kind == SHERD_OP_DELETE ? tell_deleted : submit, o, e->life);
    return 0;
}

/* Only for the log of a repair, of which there is none. */
const struct sherd_map *sherd_engine_map(const struct sherd_engine *e)
{
    (void)e;
    return NULL;
}

/* ---- nodes ---- */

static struct sherd_engine *engine_of(struct sim_node *n)
{
    struct sherd_engine *e = &n->cluster->uploads->engines[n->id];
    int rc;

    if (e->chunks && e->life == n->daemon.life) return e;
    close_engine(e);
    *e = (struct sherd_engine){.daemon = &n->daemon, .life = n->daemon.life, .jobs.engine = e};
    rc = sherd_chunks_new(&e->chunks);
    SHERD_ASSERT(rc == 0);
    return e;
}

/* Whether a voter has nothing but its entry; or the marker of a loss, for which chunks stay too. */
static bool stands(const struct sim_cluster *c, const struct upload *u)
{
    const struct sherd_partition *p = &c->keeper.file->map->partitions[sim_partition_of(c, u->key)];

    for (uint32_t rest = p->voters; rest != 0; rest &= rest - 1) {
        const struct sherd_record *r =
            &c->node[p->node[sherd_slots_first(rest)]].cells[u->key].record;
        const struct sherd_meta *meta = &r->entries[0].meta;

        if (r->count == 1 && (meta->checksum == u->stamp || (meta->flags & SHERD_META_LOST)))
            return true;
    }
    return false;
}

static bool is_left(const struct sim_cluster *c, const struct upload *u)
{
    return u->left != 0 && sim_key_is_there(c, u->key) && !stands(c, u);
}

static void list_chunk(struct sim_node *n, const struct upload *u, uint32_t index)
{
    struct sim_cluster *c = n->cluster;
    struct sherd_bytes owner = sim_key_bytes(c, u->key);
    const struct sherd_chunk chunk = {u->stamp, u->client, index, sherd_key_within(owner)};
    struct sherd_engine *e = engine_of(n);
    /* A thousand times as fast: the minute of grace takes 60 ms. */
    const struct sherd_turn turn = {.engine = e,
                                    .jobs = &e->jobs,
                                    .now_ms = c->world.now_us,
                                    .wall_ms = sim_wall_ms(c, n->skew_ms)};
    uint8_t within[SHERD_KEY_BYTES_MAX], key[SHERD_KEY_BYTES_MAX];
    size_t size = sherd_chunk_key(&chunk, within);

    size = sherd_key_in(sherd_key_namespace(owner), (struct sherd_bytes){within, size}, key);
    sherd_chunks_start(e->chunks, (struct sherd_bytes){key, size}, &turn);
}

void sim_uploads_collect(struct sim_node *n)
{
    struct sim_cluster *c = n->cluster;
    uint64_t slowest_ms = sim_wall_ms(c, n->skew_ms) - 2 * SIM_UPLOADS_SKEW_MS;

    for (uint8_t i = 0; c->uploads && i < c->uploads->count; i++) {
        const struct upload *u = &c->uploads->list[i];

        if (slowest_ms < sherd_clock_wall_ms(u->stamp)) continue;
        if (c->calm && !is_left(c, u)) continue; /* else it would never be calm */
        for (uint32_t j = 0; j < u->count; j++)
            if ((u->left >> j & 1) && u->node[j] == n->id) list_chunk(n, u, j);
    }
}

bool sim_uploads_are_left(const struct sim_cluster *c)
{
    for (uint8_t i = 0; c->uploads && i < c->uploads->count; i++)
        if (is_left(c, &c->uploads->list[i])) return true;
    return false;
}
