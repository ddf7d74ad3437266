/* download.c - a value of any size, read in its order, a few chunks ahead. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "client/api/client.h"
#include "coord/operation/chunk.h"

/* A chunk on the way, or here. */
struct fetching {
    struct sherd_op op;
    uint8_t key[SHERD_KEY_BYTES_MAX];
    bool is_asked;
    uint32_t index;
};

struct sherd_download {
    struct sherd_client *client;
    struct sherd_version version;
    uint64_t stamp, size, at;
    struct sherd_value whole; /* of a value that is not in chunks */
    struct fetching fetching[SHERD_CHUNKS_AHEAD];
    struct sherd_bytes key;
    uint8_t key_bytes[SHERD_KEY_MAX];
};

/* A get tells of a large value all that a look does, and brings a small one. */
int sherd_get_begin(struct sherd_client *c, struct sherd_bytes key, struct sherd_op *look,
                    struct sherd_download **out)
{
    struct sherd_download *d = calloc(1, sizeof(*d));
    int rc = 0;

    if (!d) return -ENOMEM;
    *look = (struct sherd_op){.kind = SHERD_OP_GET, .key = key};
    rc = sherd_run(c, look);
    if (rc == 0 && look->large != 0) look->outcome = SHERD_OK;
    if (rc < 0 || look->outcome != SHERD_OK) {
        free(d);
        return rc;
    }
    d->client = c;
    d->version = look->result.version;
    d->stamp = look->large;
    d->size = look->size;
    d->whole = look->result;
    look->result.data = NULL; /* a look brings no bytes */
    look->result.size = 0;
    memcpy(d->key_bytes, key.data, key.size);
    d->key = (struct sherd_bytes){d->key_bytes, key.size};
    *out = d;
    return 0;
}

void sherd_get_seek(struct sherd_download *d, uint64_t at) { d->at = at; }

static struct fetching *place_of(struct sherd_download *d, uint32_t index)
{
    return &d->fetching[index % SHERD_CHUNKS_AHEAD];
}

/* One that is still on the way is let go of: its answer is for nobody. */
static void drop(struct sherd_download *d, struct fetching *f)
{
    if (f->op.internal) sherd_engine_forget(sherd_client_engine(d->client), &f->op);
    sherd_value_fini(&f->op.result);
    f->is_asked = false;
}

static int ask(struct sherd_download *d, uint32_t index)
{
    struct fetching *f = place_of(d, index);
    struct sherd_chunk chunk = {
        .stamp = d->stamp, .client = d->version.client, .index = index, .owner = d->key};
    int rc;

    if (f->is_asked && f->index == index) return 0;
    drop(d, f);
    f->op = (struct sherd_op){.kind = SHERD_OP_GET};
    f->op.key = (struct sherd_bytes){f->key, sherd_chunk_key(&chunk, f->key)};
    f->index = index;
    rc = sherd_engine_submit(sherd_client_engine(d->client), &f->op);
    f->is_asked = rc == 0;
    return rc;
}

/* Chunks go only when their value has; those of a cache also by themselves. Then the value is a
 * miss, and its entry goes, for the rest to follow. */
static int forget(struct sherd_download *d, enum sherd_outcome *outcome)
{
    struct sherd_op gone = {
        .kind = SHERD_OP_REMOVE, .key = d->key, .expect = d->version, .use_expect = true};

    *outcome = SHERD_NOT_FOUND;
    return sherd_run(d->client, &gone);
}

static int explain_loss(struct sherd_download *d, enum sherd_outcome *outcome)
{
    struct sherd_op look = {.kind = SHERD_OP_LOOK, .key = d->key};
    int rc = sherd_run(d->client, &look);
    bool same = look.outcome == SHERD_OK && look.large == d->stamp &&
                look.result.version.client == d->version.client;

    const struct sherd_namespace *ns = sherd_engine_namespace(sherd_client_engine(d->client));
    bool is_cache = ns && ns->kind == SHERD_CACHE;
    if (rc == 0 && same && is_cache) return forget(d, outcome);
    if (look.outcome == SHERD_OK)
        *outcome = same ? SHERD_LOST : SHERD_CONFLICT;
    else /* in a cache the entry may have been evicted, too */
        *outcome = look.outcome == SHERD_NOT_FOUND && !is_cache ? SHERD_CONFLICT : look.outcome;
    return rc;
}

/* Asks for the chunk and some after it, and waits for it. */
static int wait_for(struct sherd_download *d, uint32_t index)
{
    uint32_t last = (uint32_t)((d->size - 1) / SHERD_VALUE_MAX);
    int rc = 0;

    for (uint32_t i = index; i <= last && i - index < SHERD_CHUNKS_AHEAD && rc == 0; i++)
        rc = ask(d, i);
    if (rc == 0) rc = sherd_engine_poll(sherd_client_engine(d->client), 0); /* they leave now */
    if (rc >= 0) rc = sherd_client_wait(d->client, &place_of(d, index)->op);
    if (rc < 0) drop(d, place_of(d, index));
    return rc;
}

/* The bytes from d->at to the end of their chunk. */
static int fetch(struct sherd_download *d, struct sherd_bytes *out, enum sherd_outcome *outcome)
{
    uint32_t index = (uint32_t)(d->at / SHERD_VALUE_MAX);
    size_t before = (size_t)(d->at % SHERD_VALUE_MAX);
    uint64_t left = d->size - d->at;
    const struct sherd_op *op = &place_of(d, index)->op;
    int rc = wait_for(d, index);

    if (rc == 0 && op->outcome != SHERD_OK && op->outcome != SHERD_NOT_FOUND) {
        drop(d, place_of(d, index)); /* the caller may have come back late: nobody was polling */
        rc = wait_for(d, index);
    }
    if (rc < 0) return rc;
    *outcome = op->outcome;
    if (op->outcome != SHERD_OK) {
        drop(d, place_of(d, index)); /* asked again when it is read again */
        return *outcome == SHERD_NOT_FOUND ? explain_loss(d, outcome) : 0;
    }
    if (left > SHERD_VALUE_MAX - before) left = SHERD_VALUE_MAX - before;
    if (op->result.size != before + left) {
        *outcome = SHERD_LOST;
        return 0;
    }
    *out = (struct sherd_bytes){(const uint8_t *)op->result.data + before, (size_t)left};
    return 0;
}

/* What is at hand from d->at on; nothing at the end, or if it cannot be had. */
static int next_bytes(struct sherd_download *d, struct sherd_bytes *out,
                      enum sherd_outcome *outcome)
{
    *out = (struct sherd_bytes){NULL, 0};
    *outcome = SHERD_OK;
    if (d->at >= d->size) return 0;
    if (d->stamp != 0) return fetch(d, out, outcome);
    *out = (struct sherd_bytes){(const uint8_t *)d->whole.data + d->at, (size_t)(d->size - d->at)};
    return 0;
}

int sherd_get_read(struct sherd_download *d, void *buffer, size_t size, size_t *got,
                   enum sherd_outcome *outcome)
{
    struct sherd_bytes bytes = {0};
    int rc = 0;

    *outcome = SHERD_OK;
    if (size > 0) rc = next_bytes(d, &bytes, outcome);
    *got = size < bytes.size ? size : bytes.size;
    if (*got > 0) memcpy(buffer, bytes.data, *got);
    d->at += *got;
    return rc;
}

int sherd_get_take(struct sherd_download *d, struct sherd_value *part, enum sherd_outcome *outcome)
{
    struct fetching *f = place_of(d, (uint32_t)(d->at / SHERD_VALUE_MAX));
    struct sherd_bytes bytes;
    int rc = next_bytes(d, &bytes, outcome);

    *part = (struct sherd_value){.version = d->version};
    if (bytes.size == 0) return rc;
    if (bytes.data == f->op.result.data) {
        part->data = f->op.result.data;
        f->op.result.data = NULL;
        drop(d, f);
    } else { /* the rest of a chunk; or a small value, which stays for who seeks back */
        part->data = malloc(bytes.size);
        if (!part->data) return -ENOMEM;
        memcpy(part->data, bytes.data, bytes.size);
    }
    part->size = bytes.size;
    d->at += bytes.size;
    return 0;
}

void sherd_get_end(struct sherd_download *d)
{
    if (!d) return;
    for (unsigned i = 0; i < SHERD_CHUNKS_AHEAD; i++)
        drop(d, &d->fetching[i]);
    sherd_value_fini(&d->whole);
    free(d);
}
