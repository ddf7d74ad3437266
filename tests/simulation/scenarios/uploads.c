#include "tests/simulation/scenarios/uploads.h"

#include <sys/param.h>

#include "client/engine/holders.h"
#include "client/value/compute.h"
#include "coord/operation/large/chunk.h"
#include "server/recovery/large/leftovers.h"
#include "server/recovery/large/reclaim.h"
#include "tests/simulation/actors/engine.h"
#include "tests/simulation/network.h"
#include "tests/simulation/scenarios/namespaces.h"
#include "tests/simulation/story.h"

enum {
    UPLOADS_MAX = 24,
    CHUNKS_MAX = 4,
    WITHIN_MS_MAX = 600,
    RENEWALS_MAX = 4,
    RENEWED_MS = 2 * WITHIN_MS_MAX,
    LEASE_US = 500 * SIM_MS,
    HELD_UP_US = 1500 * SIM_MS, /* beyond the stamp, at most */
};

struct upload {
    uint8_t key, count;
    uint64_t stamp, client;
    uint8_t node[CHUNKS_MAX]; /* who looks after each chunk */
    uint32_t left;            /* chunks, as bits */
    uint64_t until_ms;        /* its writer's ballots are below this */
    /* The claim, as one linearizable register. */
    uint64_t claim_expires_ms, claim_shut_ms, renewal_ms;
    uint8_t renewals; /* that are still to come */
    bool is_waiting;  /* for an operation that commits it */
    uint64_t leased_until_us;
    bool is_evicted;
    uint64_t gone_order; /* world.order when the first went; 0: none has */
};

/* What server/recovery/large/ takes for the engine of a node. */
struct sherd_engine {
    struct sim_client *daemon;
    uint64_t life; /* of the daemon, for which `chunks` was made */
    int64_t skew_ms;
    struct sherd_chunks *chunks;
    struct sherd_reclaim *reclaim;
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
    sherd_reclaim_free(e->reclaim);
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

/* As client/api/large/upload_chunks.c; NULL: there are too many. */
static struct upload *begin(const struct sim_op *o)
{
    struct sim_client *cl = o->client;
    struct sim_cluster *c = cl->cluster;
    uint64_t now_ms = MAX(sim_wall_ms(c, cl->skew_ms), sherd_clock_wall_ms(cl->clock.last));
    struct upload *u = &c->uploads->list[c->uploads->count];

    if (c->uploads->count == UPLOADS_MAX) return NULL;
    *u = (struct upload){.key = o->key, .client = cl->client};
    u->until_ms = now_ms + 1 + sim_below(&c->world, WITHIN_MS_MAX);
    u->stamp = SHERD_STAMP_CHECKED | u->until_ms << 16 | c->uploads->count++;
    u->count = (uint8_t)(1 + sim_below(&c->world, CHUNKS_MAX));
    u->left = (1U << u->count) - 1;
    for (uint8_t i = 0; i < u->count; i++)
        u->node[i] = (uint8_t)sim_below(&c->world, c->nodes);
    if (sim_below(&c->world, 4) == 0) u->leased_until_us = c->world.now_us + LEASE_US;
    c->counts->uploads++;
    return u;
}

static void send_renewal(void *context, uint64_t place);

/* As client/api/large/claimant.c. A renewal may arrive long after it was sent. */
static void receive_renewal(void *context, uint64_t place)
{
    struct sim_cluster *c = context;
    struct upload *u = &c->uploads->list[place];

    if (u->renewal_ms < u->claim_shut_ms) return;
    u->claim_expires_ms = u->renewal_ms + RENEWED_MS;
    if (!u->is_waiting) return;
    u->until_ms = u->claim_expires_ms;
    sim_trace(&c->world, "the claim of upload %u is renewed", (unsigned)place);
    if (--u->renewals > 0)
        sim_after(&c->world, sim_below(&c->world, RENEWED_MS) * SIM_MS, send_renewal, c, place);
}

static void send_renewal(void *context, uint64_t place)
{
    struct sim_cluster *c = context;
    struct upload *u = &c->uploads->list[place];
    uint64_t delay_us = sim_below(&c->world, 2) == 0 ? 0 : sim_below(&c->world, HELD_UP_US);

    u->renewal_ms = sim_wall_ms(c, 0);
    if (!c->calm && u->is_waiting && u->renewal_ms < u->until_ms)
        sim_after(&c->world, delay_us, receive_renewal, c, place);
}

/* One whose chunks take long to write. A later operation commits it. */
static void begin_long(const struct sim_op *o)
{
    struct sim_cluster *c = o->client->cluster;
    struct upload *u = begin(o);

    if (!u) return;
    u->is_waiting = true;
    u->renewals = (uint8_t)(1 + sim_below(&c->world, RENEWALS_MAX));
    send_renewal(c, u->stamp & UINT16_MAX);
}

static struct upload *take_long(const struct sim_op *o)
{
    struct sim_cluster *c = o->client->cluster;

    for (struct upload *u = c->uploads->list; u < c->uploads->list + c->uploads->count; u++) {
        if (!u->is_waiting || u->key != o->key || u->until_ms <= sim_wall_ms(c, 0) ||
            u->until_ms == sherd_clock_wall_ms(sherd_stamp_clock(u->stamp)))
            continue;
        u->is_waiting = false;
        return u;
    }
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
    if (sim_below(&c->world, 4) == 0) begin_long(o);
    u = take_long(o);

    uint64_t uploader = u ? u->client : 0;

    if (!u) u = begin(o);
    if (!u) return;
    make_large(o, u->stamp, uploader);
    o->op.before_clock = u->until_ms << 16; /* as client/engine/operations/admission.c */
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

/* ---- the engine of server/recovery/large/ ---- */

/* As client/engine/operations/results.c. */
static void on_done(struct sim_op *o)
{
    struct sherd_op *op = o->context;

    if (!o->over) return;
    sim_trace(&o->client->cluster->world, "%s: %s key %u, for an upload: %s",
              sim_who(o->client->address).text, op->kind == SHERD_OP_SHUT ? "shuts" : "looks at",
              o->key, sherd_outcome_name(o->op.outcome));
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

static void tell_done(void *context, uint64_t life)
{
    struct sim_op *o = context;
    struct sherd_op *op = o->context;

    if (o->client->life == life) op->done(op);
}

static void delete_chunk(struct sim_cluster *c, struct upload *u, uint32_t index)
{
    sim_trace(&c->world, "chunk %u of upload %u goes", index, (unsigned)(u->stamp & UINT16_MAX));
    if (c->world.now_us < u->leased_until_us && !u->is_evicted)
        sim_fail(&c->world, "key %u: a chunk goes although a download holds a lease", u->key);
    u->left &= ~(1U << index);
    if (u->gone_order != 0) return;
    u->gone_order = c->world.order + 1;
    c->counts->collected++;
}

static enum sherd_outcome on_chunk(const struct sherd_engine *e, const struct sherd_op *op,
                                   const struct sherd_chunk *chunk)
{
    struct sim_cluster *c = e->daemon->cluster;
    struct upload *u = upload_of(c, chunk->stamp);
    bool is_there = chunk->index == SHERD_CHUNK_CLAIM
                        ? sherd_engine_time_ms(e) < u->claim_expires_ms
                        : (u->left >> chunk->index & 1) != 0;

    if (op->kind == SHERD_OP_DELETE) delete_chunk(c, u, chunk->index);
    if (op->kind == SHERD_OP_SHUT)
        u->claim_shut_ms = MAX(u->claim_shut_ms, sherd_clock_wall_ms(op->large));
    return op->kind == SHERD_OP_LOOK && !is_there ? SHERD_NOT_FOUND : SHERD_OK;
}

static uint8_t key_of(struct sim_cluster *c, struct sherd_bytes key)
{
    const struct upload *u = c->uploads->list;

    while (sim_key_bytes(c, u->key).size != key.size ||
           !sherd_bytes_has_prefix(key, sim_key_bytes(c, u->key)))
        u++;
    return u->key;
}

/* As the real one, it ends nothing before it has returned. */
int sherd_engine_submit(struct sherd_engine *e, struct sherd_op *op)
{
    struct sim_cluster *c = e->daemon->cluster;
    struct sherd_chunk chunk = {0};
    bool is_chunk = sherd_chunk_parse(sherd_key_within(op->key), &chunk);
    uint8_t key = is_chunk ? upload_of(c, chunk.stamp)->key : key_of(c, op->key);
    enum sherd_goal goal = op->kind == SHERD_OP_SHUT ? SHERD_GOAL_FINISH : SHERD_GOAL_LOOK;
    struct sim_op *o = sim_op_new(e->daemon, goal, key, op->timeout_ms * (uint64_t)SIM_MS);

    SHERD_ASSERT(op->kind != SHERD_OP_ADD && (is_chunk || op->kind != SHERD_OP_DELETE));
    o->context = op;
    o->done = on_done;
    if (op->kind == SHERD_OP_SHUT) o->op.shut_clock = op->large & ~(uint64_t)UINT16_MAX;
    if (is_chunk) op->outcome = on_chunk(e, op, &chunk);
    sim_after(&c->world, 0, is_chunk ? tell_done : submit, o, e->life);
    return 0;
}

uint64_t sherd_engine_time_ms(const struct sherd_engine *e)
{
    return sim_wall_ms(e->daemon->cluster, e->skew_ms);
}

struct question {
    const struct sim_client *daemon;
    struct sherd_holders_call *call;
};

static void tell_leases(void *context, uint64_t life)
{
    const struct question *q = context;

    if (q->daemon->life == life) q->call->done(q->call->context);
}

/* The question for leases, which one holder answers. */
bool sherd_holders_ask(struct sherd_engine *e, const struct sherd_request *request,
                       struct sherd_holders_call *call)
{
    struct sim_cluster *c = e->daemon->cluster;
    struct question *q = sim_alloc(&c->world, sizeof(*q));
    struct sherd_chunk chunk;
    bool is_chunk = sherd_chunk_parse(sherd_key_within(request->key), &chunk);

    SHERD_ASSERT(is_chunk && chunk.index == 0);
    *q = (struct question){e->daemon, call};
    call->locked = c->world.now_us < upload_of(c, chunk.stamp)->leased_until_us;
    call->acks = !call->locked;
    sim_after(&c->world, 0, tell_leases, q, e->life);
    return true;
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
    if (rc == 0) rc = sherd_reclaim_new(&e->reclaim);
    SHERD_ASSERT(rc == 0);
    return e;
}

static struct sherd_turn turn_of(struct sim_node *n)
{
    struct sherd_engine *e = engine_of(n);

    e->skew_ms = n->skew_ms;
    return (struct sherd_turn){.engine = e,
                               .jobs = &e->jobs,
                               .now_ms = n->cluster->world.now_us,
                               .wall_ms = sim_wall_ms(n->cluster, n->skew_ms)};
}

static void reclaim(struct sim_node *n, struct sherd_bytes news)
{
    const struct sherd_turn turn = turn_of(n);

    sherd_reclaim_turn(turn.engine->reclaim, news, &turn);
}

/* The expiry of large values is not simulated. */
void sim_uploads_hear(struct sim_node *n, uint8_t key, const struct sherd_record *before,
                      const struct sherd_record *after)
{
    const struct sherd_last_commit stood = sherd_last_commit_of(before);
    struct sherd_upload_news news[SHERD_UPLOAD_NEWS_A_STEP];
    uint8_t page[SHERD_UPLOAD_NEWS_BYTES + SHERD_KEY_BYTES_MAX];

    if (sherd_upload_news_of_step(&stood, after, news) == 0 || news->fate == SHERD_UPLOAD_STANDS)
        return;

    struct upload *u = upload_of(n->cluster, news->upload.stamp);

    if (news->fate == SHERD_UPLOAD_EVICTED) u->is_evicted = true;
    news->owner = sim_key_bytes(n->cluster, key);
    news->upload.chunks = u->count; /* the entry's size is not a real one */
    reclaim(n, (struct sherd_bytes){page, (size_t)(sherd_upload_news_put(page, news) - page)});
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
    const struct sherd_turn turn = turn_of(n);
    uint8_t key[SHERD_KEY_BYTES_MAX];
    size_t size = sherd_chunk_key_in(sherd_key_namespace(owner), &chunk, key);

    sherd_chunks_start(turn.engine->chunks, (struct sherd_bytes){key, size}, &turn);
}

void sim_uploads_collect(struct sim_node *n)
{
    struct sim_cluster *c = n->cluster;
    uint64_t slowest_ms = sim_wall_ms(c, n->skew_ms) - 2 * SIM_UPLOADS_SKEW_MS;

    if (c->uploads) reclaim(n, (struct sherd_bytes){NULL, 0});
    for (uint8_t i = 0; c->uploads && i < c->uploads->count; i++) {
        const struct upload *u = &c->uploads->list[i];

        if (slowest_ms < sherd_clock_wall_ms(sherd_stamp_clock(u->stamp))) continue;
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
