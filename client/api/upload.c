/* upload.c - a value of any size: in chunks, a few on the way at a time, visible at once. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/api/client.h"
#include "client/base/clock.h"
#include "coord/operation/chunk.h"

enum { GIVE_BACK_MS = 2000 }; /* for all of it, and for its last chunk once more */

/* A chunk being filled, or on the way. */
struct sending {
    struct sherd_op op;
    uint8_t key[SHERD_KEY_BYTES_MAX];
    uint8_t *bytes; /* SHERD_VALUE_MAX of them */
    size_t size;
};

struct sherd_upload {
    struct sherd_client *client;
    uint64_t stamp; /* 0 before the first chunk; from then on the engine is pinned */
    uint64_t ttl_ms, size, end_us;
    bool is_closed;    /* a commit was tried: nothing is added any more */
    bool is_uncertain; /* a commit ended UNCERTAIN: the value may stand */
    bool is_committed;
    uint8_t shards_missing;     /* of the chunk that lacked most */
    uint32_t ns;                /* of all that it writes; 0: not known yet */
    uint32_t sent;              /* chunks; the next one is filled in sending[sent % AHEAD] */
    enum sherd_outcome outcome; /* other than OK: it has failed */
    struct sending sending[SHERD_CHUNKS_AHEAD];
    struct sherd_bytes key;
    uint8_t key_bytes[SHERD_KEY_MAX];
};

int sherd_put_begin(struct sherd_client *c, struct sherd_bytes key, uint64_t ttl_ms,
                    uint32_t within_ms, struct sherd_upload **out)
{
    struct sherd_upload *u = NULL;

    if (!sherd_client_is_key(key)) return -EINVAL;
    u = calloc(1, sizeof(*u));
    if (!u) return -ENOMEM;
    if (within_ms == 0 || within_ms > SHERD_WITHIN_MS_MAX) within_ms = SHERD_WITHIN_MS_MAX;
    u->client = c;
    memcpy(u->key_bytes, key.data, key.size);
    u->key = (struct sherd_bytes){u->key_bytes, key.size};
    u->ttl_ms = ttl_ms;
    u->end_us = sherd_clock_now_us() + within_ms * UINT64_C(1000);
    *out = u;
    return 0;
}

static struct sending *current(struct sherd_upload *u)
{
    return &u->sending[u->sent % SHERD_CHUNKS_AHEAD];
}

static bool is_over(const struct sherd_upload *u) { return sherd_clock_now_us() >= u->end_us; }

/* Its time is up, or another chunk has failed for good. */
static bool is_given_up(const struct sherd_upload *u)
{
    return u->outcome != SHERD_OK || is_over(u);
}

/* What is worth another try of a chunk, which has a name that nobody else writes to. A time-out may
 * be that of a caller who came back late: nobody was polling. */
static bool is_passing(enum sherd_outcome outcome, unsigned tries)
{
    if (outcome == SHERD_UNCERTAIN) return true;
    return tries == 0 &&
           (outcome == SHERD_TIMEOUT || outcome == SHERD_NO_QUORUM || outcome == SHERD_NO_CLUSTER);
}

static int wait_for(struct sherd_upload *u, struct sending *s)
{
    int rc = sherd_client_wait(u->client, &s->op);

    for (unsigned tries = 0; rc == 0 && is_passing(s->op.outcome, tries) && !is_given_up(u);
         tries++) {
        rc = sherd_engine_submit(sherd_client_engine(u->client), &s->op);
        if (rc == 0) rc = sherd_client_wait(u->client, &s->op);
    }
    if (rc == 0 && u->outcome == SHERD_OK) /* of the value, a chunk changes nothing */
        u->outcome = s->op.outcome == SHERD_UNCERTAIN ? SHERD_TIMEOUT : s->op.outcome;
    if (rc == 0)
        u->shards_missing = (uint8_t)MAX(u->shards_missing, s->op.shards_total - s->op.shards_held);
    return rc;
}

/* By its number: one of that name that is made anew meanwhile is another one. */
static int find_namespace(struct sherd_upload *u)
{
    const struct sherd_map *map = NULL;
    int rc = u->ns == 0
                 ? sherd_client_wait_for_map(u->client, sherd_client_timeout_ms(u->client), &map)
                 : 0;

    if (u->ns == 0) u->ns = sherd_client_namespace(u->client);
    if (rc == 0 && u->ns == 0) u->outcome = map ? SHERD_NO_NAMESPACE : SHERD_NO_CLUSTER;
    return rc;
}

static struct sherd_bytes key_of(const struct sherd_upload *u, uint32_t index,
                                 uint8_t out[SHERD_KEY_BYTES_MAX])
{
    const struct sherd_chunk chunk = {
        .stamp = u->stamp,
        .client = sherd_engine_client(sherd_client_engine(u->client)),
        .index = index,
        .owner = u->key,
    };

    return (struct sherd_bytes){out, sherd_chunk_key(&chunk, out)};
}

/* A value that was refused, or given up, never becomes whole: what it took is free again at once,
 * for who is told to make room. What cannot be deleted now, servers delete later (PROTOCOL 8). */
static void give_back(struct sherd_upload *u)
{
    uint64_t end_us = sherd_clock_now_us() + GIVE_BACK_MS * 1000;
    uint8_t key[SHERD_KEY_BYTES_MAX];

    if (u->is_committed || u->is_uncertain) return; /* the value stands, or may */
    for (; u->sent > 0 && sherd_clock_now_us() < end_us; u->sent--) {
        struct sherd_op op = {.kind = SHERD_OP_DELETE,
                              .ns = u->ns,
                              .key = key_of(u, u->sent - 1, key),
                              .timeout_ms = GIVE_BACK_MS};

        if (sherd_engine_submit(sherd_client_engine(u->client), &op) < 0) return;
        if (sherd_client_wait(u->client, &op) < 0) return;
        /* FULL: its nodes refused the chunk, too. A cache may take all the time to say so. */
        if (op.outcome != SHERD_OK && op.outcome != SHERD_FULL) return;
    }
}

/* It leaves now, whatever the caller does next. */
static int see_off(struct sherd_engine *e, const struct sherd_op *op)
{
    int rc = sherd_engine_poll(e, 0);

    while (rc >= 0 && op->internal && (sherd_engine_is_holding(e) || sherd_engine_has_waiting(e)))
        rc = sherd_engine_poll(e, SHERD_POLL_MS); /* a start does not end a poll */
    return rc;
}

/* Of the namespace that it began in, which may be gone. */
static bool is_too_big(const struct sherd_upload *u)
{
    return sherd_client_namespace(u->client) == u->ns &&
           sherd_rules_forbid(sherd_engine_namespace(sherd_client_engine(u->client)), u->size);
}

/* Ends an upload whose commit would be refused: until then its chunks take others' room. */
static int check_limits(struct sherd_upload *u)
{
    const struct sherd_map *map = NULL;
    int rc = 0;

    if (is_too_big(u)) /* by a map from before the caller's pause, maybe */
        rc = sherd_client_wait_for_map(u->client, sherd_client_timeout_ms(u->client), &map);
    if (rc == 0 && is_too_big(u))
        u->outcome = SHERD_TOO_BIG;
    else if (rc == 0 && is_over(u))
        u->outcome = SHERD_TIMEOUT;
    return rc;
}

/* Only a value with chunks needs the cluster's time, and a number: small ones would use all numbers
 * up in seconds. */
static void draw_stamp(struct sherd_upload *u)
{
    struct sherd_engine *e = sherd_client_engine(u->client);

    sherd_engine_pin(e, u->end_us); /* the chunks' keys and the version name one client */
    /* Later than its end by each node's clock, which may be ahead of the cluster's time. */
    u->stamp = sherd_engine_clock_in(e, sherd_clock_ms_until(u->end_us) +
                                            (uint64_t)SHERD_CLOCK_AHEAD_MAX_MS);
    u->stamp |= sherd_client_next_upload(u->client);
}

/* Sends the current chunk, and makes room for the next one. */
static int send_current(struct sherd_upload *u)
{
    struct sending *s = current(u);
    int rc = find_namespace(u);

    if (rc == 0 && u->outcome == SHERD_OK) rc = check_limits(u);
    if (rc < 0 || u->outcome != SHERD_OK) return rc;
    if (u->stamp == 0) draw_stamp(u);
    s->op = (struct sherd_op){.kind = SHERD_OP_SET, .ns = u->ns};
    s->op.key = key_of(u, u->sent, s->key);
    s->op.value = (struct sherd_bytes){s->bytes, s->size};
    rc = sherd_engine_submit(sherd_client_engine(u->client), &s->op);
    if (rc < 0) return rc;
    u->sent++;
    rc = see_off(sherd_client_engine(u->client), &s->op);
    if (rc >= 0) rc = wait_for(u, current(u));
    current(u)->size = 0;
    return rc;
}

/* Adds what fits into the current chunk. */
static int fill(struct sending *s, struct sherd_bytes *more)
{
    size_t size = SHERD_VALUE_MAX - s->size;

    if (!s->bytes) s->bytes = malloc(SHERD_VALUE_MAX);
    if (!s->bytes) return -ENOMEM;
    if (size > more->size) size = more->size;
    memcpy(s->bytes + s->size, more->data, size);
    s->size += size;
    more->data = (const uint8_t *)more->data + size;
    more->size -= size;
    return 0;
}

int sherd_put_write(struct sherd_upload *u, struct sherd_bytes more, enum sherd_outcome *outcome)
{
    int rc = 0;

    if (u->is_closed) return -EINVAL;
    if (more.size > SHERD_LARGE_MAX - u->size) u->outcome = SHERD_TOO_BIG;
    if (u->outcome == SHERD_OK) u->size += more.size;
    while (more.size > 0 && u->outcome == SHERD_OK && rc == 0) {
        if (current(u)->size == SHERD_VALUE_MAX) rc = send_current(u);
        if (rc == 0 && u->outcome == SHERD_OK) rc = fill(current(u), &more);
    }
    *outcome = u->outcome;
    if (rc < 0) u->outcome = SHERD_NO_MEMORY; /* some of it is missing: it must never be whole */
    if (rc == 0 && u->outcome != SHERD_OK) give_back(u);
    return rc;
}

/* Until every chunk has its quorum. */
static int send_rest(struct sherd_upload *u)
{
    int rc = current(u)->size > 0 ? send_current(u) : 0;

    for (unsigned i = 0; i < SHERD_CHUNKS_AHEAD && rc == 0; i++)
        rc = wait_for(u, &u->sending[i]);
    if (rc < 0) u->outcome = SHERD_NO_MEMORY; /* what is missing is not known */
    return rc;
}

/* The caller has been told that an earlier commit may stand: only success says more. */
static void be_consistent(struct sherd_upload *u, struct sherd_op *result)
{
    if (result->outcome == SHERD_UNCERTAIN) u->is_uncertain = true;
    if (u->is_uncertain && result->outcome != SHERD_OK) result->outcome = SHERD_UNCERTAIN;
}

static uint32_t timeout_ms_of(const struct sherd_upload *u)
{
    return MIN(sherd_clock_ms_until(u->end_us), sherd_client_timeout_ms(u->client));
}

/* There a chunk may be evicted at any time, and the value is a miss. */
static bool is_in_cache(const struct sherd_upload *u)
{
    return sherd_client_namespace(u->client) == u->ns &&
           sherd_engine_namespace(sherd_client_engine(u->client))->kind == SHERD_CACHE;
}

/* Chunks were acknowledged up to minutes ago. A value that has lost one since must not be
 * acknowledged, nor replace one that is whole. Damage that no node has found yet is not seen. */
static int look_at_chunks(struct sherd_upload *u, enum sherd_outcome *outcome)
{
    struct look {
        struct sherd_op op;
        uint8_t key[SHERD_KEY_BYTES_MAX];
    } *looks = calloc(u->sent, sizeof(*looks));
    uint32_t count = 0;
    int rc = looks ? 0 : -ENOMEM;

    *outcome = SHERD_OK;
    while (rc == 0 && count < u->sent) {
        looks[count].op = (struct sherd_op){.kind = SHERD_OP_LOOK,
                                            .ns = u->ns,
                                            .key = key_of(u, count, looks[count].key),
                                            .timeout_ms = timeout_ms_of(u)};
        rc = sherd_engine_submit(sherd_client_engine(u->client), &looks[count].op);
        if (rc == 0) count++;
    }
    for (uint32_t i = 0; i < count; i++) {
        struct sherd_op *op = &looks[i].op;
        int waited = sherd_client_wait(u->client, op);

        if (rc == 0) rc = waited;
        if (rc == 0 && op->outcome != SHERD_OK && *outcome != SHERD_LOST)
            *outcome = op->outcome == SHERD_NOT_FOUND ? SHERD_LOST : op->outcome;
    }
    free(looks);
    return rc;
}

/* As patiently as the chunks were written. */
static int check_chunks(struct sherd_upload *u, enum sherd_outcome *outcome)
{
    int rc;

    if (u->sent == 0 || is_over(u) || is_in_cache(u)) return 0;
    rc = look_at_chunks(u, outcome);
    if (rc == 0 && is_passing(*outcome, 0) && !is_over(u)) rc = look_at_chunks(u, outcome);
    return rc;
}

static int write_value(struct sherd_upload *u, struct sherd_op *result)
{
    int rc = check_chunks(u, &result->outcome);

    if (result->outcome == SHERD_OK && is_over(u)) result->outcome = SHERD_TIMEOUT;
    if (rc < 0 || result->outcome != SHERD_OK) return rc;
    result->timeout_ms = timeout_ms_of(u);
    rc = sherd_engine_submit(sherd_client_engine(u->client), result);
    if (rc < 0) return rc;
    rc = sherd_client_wait(u->client, result);
    if (rc < 0) u->is_uncertain = true;
    u->is_committed = rc == 0 && result->outcome == SHERD_OK;
    if (u->is_committed)
        result->shards_held =
            (uint8_t)MIN(result->shards_held, result->shards_total - u->shards_missing);
    return rc;
}

int sherd_put_commit(struct sherd_upload *u, struct sherd_op *result)
{
    const struct sending *only = current(u);
    int rc = sherd_engine_check_poll(sherd_client_engine(u->client));

    if (rc < 0) return rc;
    if (u->is_committed) return -EINVAL;
    *result = (struct sherd_op){.kind = SHERD_OP_SET, .key = u->key, .ttl_ms = u->ttl_ms};
    u->is_closed = true;
    if (u->sent == 0) {
        result->value = (struct sherd_bytes){only->bytes, only->size};
    } else {
        rc = send_rest(u);
        result->kind = SHERD_OP_JOIN;
        result->ns = u->ns;
        result->large = u->stamp;
        result->number = (int64_t)u->size;
    }
    result->outcome = u->outcome;
    if (rc == 0 && u->outcome == SHERD_OK)
        rc = write_value(u, result);
    else if (rc == 0)
        give_back(u);
    if (rc == 0) be_consistent(u, result);
    return rc;
}

void sherd_put_end(struct sherd_upload *u)
{
    if (!u) return;
    for (unsigned i = 0; i < SHERD_CHUNKS_AHEAD; i++)
        if (u->sending[i].op.internal)
            sherd_engine_forget(sherd_client_engine(u->client), &u->sending[i].op);
    /* One that has failed has tried already, or lacks the memory to. */
    if (u->outcome == SHERD_OK && sherd_engine_check_poll(sherd_client_engine(u->client)) == 0)
        give_back(u);
    for (unsigned i = 0; i < SHERD_CHUNKS_AHEAD; i++)
        free(u->sending[i].bytes);
    if (u->stamp != 0) sherd_engine_unpin(sherd_client_engine(u->client));
    free(u);
}
