#include "server/recovery/chunks.h"

#include <errno.h>
#include <sherd/ecc.h>
#include <stdlib.h>
#include <string.h>

#include "client/engine/holders.h"
#include "coord/map/namespace.h"
#include "coord/operation/large/chunk.h"
#include "server/common/upload_stamp.h"

enum {
    CHECKS_MAX = 32,
    REPLACED_MAX = 4096,
    TIMEOUT_MS = 3000,
    GRACE_MS = 60000,   /* after a value was seen to be replaced: somebody may be reading it */
    NOTED_MS = 7200000, /* by then its chunks have gone, if this node looked after them */
};

/* An upload whose stamp lies in the future is over when this has passed on the monotonic clock: its
 * client gives up by its own, and nodes refuse what it sent before as ahead or as long past. */
enum { FUTURE_GRACE_MS = SHERD_WITHIN_MS_MAX + SHERD_CLOCK_BEHIND_MAX_MS + GRACE_MS };

/* LOOK -> SHUT -> LOOK_AGAIN -> LEASES -> DELETE, or to the end from any of them. One question
 * about an upload is enough: its other chunks WAIT for the answer. */
enum step { IDLE, WAIT, LOOK, SHUT, LOOK_AGAIN, LEASES, DELETE };

struct upload {
    uint64_t stamp, client, owner_hash;
    uint16_t ns; /* not compared: owner_hash covers it */
};

struct check {
    struct sherd_chunks *all;
    struct sherd_op op;
    struct sherd_holders_call leases;
    enum step step;
    uint64_t now_ms, wall_ms;
    struct upload upload;
    size_t key_size, owner_size;
    uint8_t key[SHERD_KEY_BYTES_MAX], owner[SHERD_KEY_BYTES_MAX]; /* as nodes know them */
};

/* An upload that is not its owner's value, since when that is known. */
struct replaced {
    struct upload upload; /* stamp 0: the place is free */
    uint64_t since_ms;
    bool is_dead; /* and never will be: none of its chunks is needed */
};

struct sherd_chunks {
    struct sherd_engine *engine;
    struct sherd_jobs *jobs;
    unsigned running;
    struct check checks[CHECKS_MAX];
    struct replaced replaced[REPLACED_MAX];
};

int sherd_chunks_new(struct sherd_chunks **out)
{
    *out = calloc(1, sizeof(**out));
    return *out ? 0 : -ENOMEM;
}

void sherd_chunks_free(struct sherd_chunks *c) { free(c); }

bool sherd_chunks_have_room(const struct sherd_chunks *c) { return c->running < CHECKS_MAX; }

static bool is_same(const struct upload *a, const struct upload *b)
{
    return a->stamp == b->stamp && a->client == b->client && a->owner_hash == b->owner_hash;
}

static void on_done(struct sherd_op *op);

static bool begin(struct check *c, enum step step, enum sherd_op_kind kind)
{
    struct sherd_bytes own = {c->key, c->key_size}, owner = {c->owner, c->owner_size};

    c->step = step;
    c->op = (struct sherd_op){
        .kind = kind,
        .key = step == DELETE ? own : owner,
        .large = c->upload.stamp, /* the simulator knows the upload by it */
        .timeout_ms = TIMEOUT_MS,
        .done = on_done,
        .context = c,
    };
    if (sherd_engine_submit(c->all->engine, &c->op) == 0) return true;
    c->op.outcome = SHERD_NO_MEMORY; /* it has found out nothing */
    return false;
}

static void end(struct check *c)
{
    c->step = IDLE;
    c->all->running--;
}

static void on_leases(void *context)
{
    struct check *c = context;

    if (c->leases.locked > 0 || c->leases.acks == 0 || !begin(c, DELETE, SHERD_OP_DELETE)) end(c);
}

static bool ask_for_leases(struct check *c)
{
    struct sherd_bytes owner = sherd_key_within((struct sherd_bytes){c->owner, c->owner_size});
    const struct sherd_chunk first = {c->upload.stamp, c->upload.client, 0, owner};
    uint8_t key[SHERD_KEY_BYTES_MAX];
    const struct sherd_request question = {
        .kind = SHERD_LEASE, .key = {key, sherd_chunk_key_in(c->upload.ns, &first, key)}
    };

    c->step = LEASES;
    c->leases = (struct sherd_holders_call){.done = on_leases, .context = c};
    return sherd_holders_ask(c->all->engine, &question, &c->leases);
}

/* The chunk goes, or is listed again. */
static void conclude(struct check *c, bool is_dead)
{
    if (!is_dead || !ask_for_leases(c)) end(c);
}

static struct replaced *find(struct sherd_chunks *c, const struct upload *upload)
{
    for (struct replaced *r = c->replaced; r < c->replaced + REPLACED_MAX; r++)
        if (is_same(&r->upload, upload)) return r;
    return NULL;
}

static const struct sherd_namespace *namespace_of(const struct sherd_chunks *c,
                                                  const struct upload *upload)
{
    const struct sherd_map *map = sherd_engine_map(c->engine);

    return map ? sherd_namespaces_numbered(&map->namespaces, upload->ns) : NULL;
}

static bool is_cache(const struct sherd_namespace *ns) { return ns && ns->kind == SHERD_CACHE; }

static struct replaced *older_of(struct replaced *a, struct replaced *b)
{
    return a && a->since_ms <= b->since_ms ? a : b;
}

/* Who loses a place begins the grace anew. So it is a free one, or that of an upload that is over:
 * dead, of a namespace that is gone, or noted hours ago (another node looks after its chunks now).
 * Else a store takes a cache's, whose chunks may have been evicted and then are never listed again.
 * NULL: all wait for their grace to pass. */
static struct replaced *place(const struct check *c)
{
    struct replaced *over = NULL, *cached = NULL;

    for (struct replaced *r = c->all->replaced; r < c->all->replaced + REPLACED_MAX; r++) {
        if (r->upload.stamp == 0) return r;
        const struct sherd_namespace *ns = namespace_of(c->all, &r->upload);
        if (r->is_dead || !ns || r->since_ms + NOTED_MS <= c->now_ms)
            over = older_of(over, r);
        else if (is_cache(ns))
            cached = older_of(cached, r);
    }
    if (over) return over;
    return is_cache(namespace_of(c->all, &c->upload)) ? NULL : cached;
}

/* Whether the answer says that the upload is its owner's value. */
static bool is_value(const struct check *c)
{
    return c->op.outcome == SHERD_OK && c->op.large == c->upload.stamp &&
           c->op.uploader == c->upload.client;
}

/* Whether it says that the value is another one, or none. */
static bool is_replaced(const struct check *c)
{
    return c->op.outcome == SHERD_NOT_FOUND || (c->op.outcome == SHERD_OK && !is_value(c));
}

static bool is_grace_over(const struct replaced *r, const struct check *c)
{
    bool is_of_future = sherd_upload_stamp_is_of_future(c->upload.stamp, c->wall_ms);

    return r && r->since_ms + (is_of_future ? FUTURE_GRACE_MS : GRACE_MS) <= c->now_ms;
}

/* The note of it, which may be a new one; NULL: there is no place. */
static const struct replaced *note_replaced(const struct check *c)
{
    struct replaced *r = find(c->all, &c->upload);

    if (r) return r;
    r = place(c);
    if (r) *r = (struct replaced){c->upload, c->now_ms, false};
    return r;
}

/* The question about the upload is over, for all of its chunks. */
static void conclude_all(struct check *c)
{
    struct replaced *r = find(c->all, &c->upload);
    bool is_dead = c->step == LOOK_AGAIN && is_replaced(c);

    if (r) r->is_dead = is_dead;
    if (r && is_value(c)) *r = (struct replaced){0}; /* the grace begins when it is replaced */
    conclude(c, is_dead);
    for (struct check *o = c->all->checks; o < c->all->checks + CHECKS_MAX; o++)
        if (o->step == WAIT && is_same(&o->upload, &c->upload)) conclude(o, is_dead);
}

static void on_shut(void *context, struct sherd_bytes key, enum sherd_outcome outcome)
{
    struct check *c = context;

    (void)key;
    if (outcome != SHERD_OK || !begin(c, LOOK_AGAIN, SHERD_OP_LOOK)) conclude_all(c);
}

/* As a job: it reads the owner's value, and may write it anew. */
static bool begin_to_shut(struct check *c)
{
    struct sherd_bytes owner = {c->owner, c->owner_size};
    bool is_of_future = sherd_upload_stamp_is_of_future(c->upload.stamp, c->wall_ms);
    uint64_t stamp = is_of_future ? c->wall_ms << 16 : c->upload.stamp;

    c->step = SHUT;
    return sherd_jobs_shut(c->all->jobs, owner, stamp, sherd_jobs_size_found(&c->op), on_shut, c) ==
           0;
}

static void on_done(struct sherd_op *op)
{
    struct check *c = op->context;
    const struct replaced *note = NULL;

    if (c->step == LOOK && is_replaced(c)) note = note_replaced(c);
    if (c->step == DELETE)
        end(c);
    else if (!is_grace_over(note, c) || !begin_to_shut(c))
        conclude_all(c);
}

static bool is_asked(const struct sherd_chunks *c, const struct upload *upload)
{
    for (const struct check *o = c->checks; o < c->checks + CHECKS_MAX; o++)
        if (o->step != IDLE && o->step < LEASES && is_same(&o->upload, upload)) return true;
    return false;
}

void sherd_chunks_start(struct sherd_chunks *c, struct sherd_bytes key, const struct sherd_turn *t)
{
    struct check *check = c->checks;
    const struct replaced *known;
    struct sherd_chunk chunk;
    bool is_being_asked;

    if (!sherd_chunks_have_room(c) || key.size > SHERD_KEY_BYTES_MAX) return;
    if (!sherd_chunk_parse(sherd_key_within(key), &chunk)) return;
    while (check->step != IDLE)
        check++;
    memcpy(check->key, key.data, key.size);
    check->key_size = key.size;
    check->owner_size = sherd_key_in(sherd_key_namespace(key), chunk.owner, check->owner);
    check->upload =
        (struct upload){chunk.stamp, chunk.client, sherd_checksum(check->owner, check->owner_size),
                        sherd_key_namespace(key)};
    check->now_ms = t->now_ms;
    check->wall_ms = t->wall_ms;
    known = find(c, &check->upload);
    is_being_asked = is_asked(c, &check->upload);
    if (is_being_asked && !is_grace_over(known, check)) return; /* it cannot go yet */
    c->engine = t->engine;
    c->jobs = t->jobs;
    c->running++;
    check->all = c;
    if (known && known->is_dead)
        conclude(check, true);
    else if (is_being_asked)
        check->step = WAIT;
    else if (!begin(check, LOOK, SHERD_OP_LOOK))
        end(check);
}
