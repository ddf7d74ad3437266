#include "server/recovery/large/leftovers.h"

#include <errno.h>
#include <sherd/ecc.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "coord/map/namespace.h"
#include "coord/operation/large/chunk.h"
#include "server/common/upload_stamp.h"
#include "server/recovery/large/disposal.h"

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

/* The steps follow each other, or lead to the end. One question about an upload is enough: its
 * other chunks WAIT for the answer. */
enum step : uint8_t {
    IDLE,
    WAIT,
    LOOK,
    CLAIM, /* then the grace has to be over */
    SHUT_CLAIM,
    CLAIM_AGAIN,
    SHUT,
    LOOK_AGAIN,
    DISPOSE,
};

struct upload {
    uint64_t stamp, client, owner_hash;
    uint16_t ns; /* not compared: owner_hash covers it */
};

struct check {
    struct sherd_chunks *all;
    struct sherd_disposal disposal;
    struct sherd_disposal_lane lane; /* before that, for the questions */
    enum step step;
    uint64_t now_ms, wall_ms;
    struct upload upload;
    uint32_t owner_bytes; /* of the value that stands */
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

static struct sherd_bytes chunk_key(const struct check *c, uint32_t index, uint8_t *out)
{
    struct sherd_bytes owner = sherd_key_within((struct sherd_bytes){c->owner, c->owner_size});
    const struct sherd_chunk chunk = {c->upload.stamp, c->upload.client, index, owner};

    return (struct sherd_bytes){out, sherd_chunk_key_in(c->upload.ns, &chunk, out)};
}

static struct sherd_bytes key_of_step(struct check *c)
{
    if (c->step >= CLAIM && c->step <= CLAIM_AGAIN)
        return chunk_key(c, SHERD_CHUNK_CLAIM, c->lane.key);
    return (struct sherd_bytes){c->owner, c->owner_size};
}

static bool begin_look(struct check *c, enum step step)
{
    struct sherd_op *op = &c->lane.op;

    c->step = step;
    *op = (struct sherd_op){.kind = SHERD_OP_LOOK,
                            .key = key_of_step(c),
                            .timeout_ms = TIMEOUT_MS,
                            .done = on_done,
                            .context = c};
    if (sherd_engine_submit(c->all->engine, op) == 0) return true;
    op->outcome = SHERD_NO_MEMORY; /* it has found out nothing */
    return false;
}

static void end(struct check *c)
{
    c->step = IDLE;
    c->all->running--;
}

static size_t own_chunk(void *context, uint8_t key[static SHERD_KEY_BYTES_MAX])
{
    struct check *c = context;
    size_t size = c->key_size;

    memcpy(key, c->key, size);
    c->key_size = 0;
    return size;
}

static void on_disposed(void *context, enum sherd_disposal_end) { end(context); }

/* The chunk goes, or is listed again. */
static void conclude(struct check *c, bool is_dead)
{
    uint8_t lease[SHERD_KEY_BYTES_MAX];

    if (!is_dead) {
        end(c);
        return;
    }
    c->step = DISPOSE;
    c->disposal = (struct sherd_disposal){.engine = c->all->engine,
                                          .next = own_chunk,
                                          .done = on_disposed,
                                          .context = c,
                                          .lanes = &c->lane,
                                          .lane_count = 1};
    sherd_disposal_start(&c->disposal, chunk_key(c, 0, lease));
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

/* Whether the answer says that the upload is its owner's value, or still has its claim. */
static bool is_alive(const struct check *c)
{
    const struct sherd_op *op = &c->lane.op;

    if (c->step == SHUT_CLAIM || c->step == SHUT || op->outcome != SHERD_OK) return false;
    return c->step == CLAIM || c->step == CLAIM_AGAIN ||
           (op->large == c->upload.stamp && op->uploader == c->upload.client);
}

/* Whether it says that the value is another one or none, or that there is no claim. */
static bool is_replaced(const struct check *c)
{
    return c->lane.op.outcome == SHERD_NOT_FOUND ||
           (c->lane.op.outcome == SHERD_OK && !is_alive(c));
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
    if (r && is_alive(c)) *r = (struct replaced){0}; /* the grace begins when it is replaced */
    conclude(c, is_dead);
    for (struct check *o = c->all->checks; o < c->all->checks + CHECKS_MAX; o++)
        if (o->step == WAIT && is_same(&o->upload, &c->upload)) conclude(o, is_dead);
}

static void on_shut(void *context, struct sherd_bytes, enum sherd_outcome outcome)
{
    struct check *c = context;

    if (outcome != SHERD_OK || !begin_look(c, c->step + 1)) conclude_all(c);
}

/* As a job: it reads the key's value, and may write it anew. The time is taken after the claim was
 * found missing, so it lies beyond the last one's end. */
static bool begin_to_shut(struct check *c, enum step step)
{
    uint64_t clock = sherd_engine_time_ms(c->all->engine) << 16;

    if (!sherd_upload_stamp_is_of_future(c->upload.stamp, c->wall_ms))
        clock = MAX(clock, sherd_stamp_clock(c->upload.stamp));
    c->step = step;
    return sherd_jobs_shut(c->all->jobs, key_of_step(c), clock, step == SHUT ? c->owner_bytes : 0,
                           on_shut, c) == 0;
}

static bool go_on(struct check *c)
{
    if (!is_replaced(c)) return false;
    switch (c->step) {
    case LOOK: c->owner_bytes = sherd_jobs_size_found(&c->lane.op); return begin_look(c, CLAIM);
    case CLAIM: return is_grace_over(note_replaced(c), c) && begin_to_shut(c, SHUT_CLAIM);
    case CLAIM_AGAIN: return begin_to_shut(c, SHUT);
    default: return false;
    }
}

static void on_done(struct sherd_op *op)
{
    if (!go_on(op->context)) conclude_all(op->context);
}

static bool is_asked(const struct sherd_chunks *c, const struct upload *upload)
{
    for (const struct check *o = c->checks; o < c->checks + CHECKS_MAX; o++)
        if (o->step != IDLE && o->step < DISPOSE && is_same(&o->upload, upload)) return true;
    return false;
}

void sherd_chunks_start(struct sherd_chunks *c, struct sherd_bytes key, const struct sherd_turn *t)
{
    struct check *check = c->checks;
    const struct replaced *known;
    struct sherd_chunk chunk;
    bool is_being_asked;

    if (!sherd_chunks_have_room(c) || key.size > SHERD_KEY_BYTES_MAX) return;
    if (!sherd_chunk_parse(sherd_key_within(key), &chunk) || chunk.index == SHERD_CHUNK_CLAIM)
        return;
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
    else if (!begin_look(check, LOOK))
        end(check);
}
