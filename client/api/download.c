/* download.c - a value of any size, read in its order, a few chunks ahead.
 *
 * A call sets the download's stage, and advance() takes it as far as it can go without waiting.
 * The calls that wait run advance() between polls, and sherd_get_submit() from an alarm. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/api/download_lease.h"
#include "client/base/clock.h"

enum stage {
    IDLE,     /* no call is under way */
    FETCHING, /* the chunk at the position */
    LOOKING,  /* at the value's entry, because that chunk is gone */
    REMOVING, /* the entry of a cached value that has lost a chunk */
};

/* A chunk on the way, or here. */
struct fetching {
    struct sherd_chunk_op get;
    bool is_asked;
    uint32_t index;
};

struct sherd_download {
    struct sherd_client *client;
    struct sherd_engine *engine;
    uint32_t ns;
    struct sherd_version version;
    struct sherd_chunk name; /* of all chunks, but for the index; no stamp if there are none */
    uint64_t size, at;
    uint64_t begun_us;
    struct sherd_value whole; /* of a value that is not in chunks */
    struct fetching fetching[SHERD_CHUNKS_AHEAD];
    struct sherd_download_lease lease;

    /* The call under way. */
    enum stage stage;
    bool is_second_try;
    struct sherd_op entry; /* the operation of LOOKING and REMOVING */
    enum sherd_outcome outcome;
    struct sherd_value *part;
    sherd_done_fn *done; /* NULL if the caller waits */
    void *context;
    struct sherd_alarm alarm;

    uint8_t key[SHERD_KEY_MAX];
};

/* ---- chunks ---- */

static void wake(struct sherd_op *op)
{
    struct sherd_download *d = op->context;

    if (d->done) sherd_engine_set_alarm(d->engine, &d->alarm, 0);
}

static struct fetching *place_of(struct sherd_download *d, uint64_t index)
{
    return &d->fetching[index % SHERD_CHUNKS_AHEAD];
}

static struct fetching *current(struct sherd_download *d)
{
    return place_of(d, d->at / SHERD_VALUE_MAX);
}

/* One that is still on the way is let go of: its answer is for nobody. */
static void drop(struct sherd_download *d, struct fetching *f)
{
    sherd_chunks_forget(d->engine, &f->get.op);
    sherd_value_fini(&f->get.op.result);
    f->is_asked = false;
}

static void ask(struct sherd_download *d, uint32_t index)
{
    const struct sherd_op get = {.kind = SHERD_OP_GET, .ns = d->ns, .done = wake, .context = d};
    struct fetching *f = place_of(d, index);
    struct sherd_chunk chunk = d->name;

    if (f->is_asked && f->index == index) return;
    drop(d, f);
    chunk.index = f->index = index;
    f->is_asked = true;
    sherd_chunk_op_submit(&f->get, d->engine, &get, &chunk);
}

/* Asks for the chunk at the position and some after it. */
static void ask_ahead(struct sherd_download *d)
{
    uint32_t first = (uint32_t)(d->at / SHERD_VALUE_MAX);
    uint32_t last = (uint32_t)((d->size - 1) / SHERD_VALUE_MAX);

    for (uint32_t i = first; i <= last && i - first < SHERD_CHUNKS_AHEAD; i++)
        ask(d, i);
}

/* ---- the steps; each returns false if it has to wait ---- */

static void end_with(struct sherd_download *d, enum sherd_outcome outcome)
{
    d->outcome = outcome;
    d->stage = IDLE;
}

static void ask_entry(struct sherd_download *d, enum sherd_op_kind kind, enum stage stage)
{
    d->entry = (struct sherd_op){.kind = kind,
                                 .ns = d->ns,
                                 .key = d->name.owner,
                                 .skip_origin = true,
                                 .done = wake,
                                 .context = d};
    if (kind == SHERD_OP_REMOVE) {
        d->entry.expect = d->version;
        d->entry.use_expect = true;
    }
    d->stage = stage;
    if (sherd_engine_submit(d->engine, &d->entry) < 0) end_with(d, SHERD_BAD_ARGUMENT);
}

/* Then the origin has each value too, so a refresh destroys none. */
static bool writes_to_origin(const struct sherd_download *d)
{
    struct sherd_ns_rules rules;

    return sherd_ns_rules(d->client, d->ns, &rules) && rules.write != SHERD_NS_WRITE_NONE;
}

static bool fetch(struct sherd_download *d)
{
    struct fetching *f = current(d);
    enum sherd_outcome outcome;

    if (d->at >= d->size || d->name.stamp == 0) {
        end_with(d, SHERD_OK);
        return true;
    }
    ask_ahead(d);
    if (f->get.op.internal) return false;
    outcome = f->get.op.outcome;
    if (outcome == SHERD_OK) {
        uint64_t size = MIN(d->size - (uint64_t)f->index * SHERD_VALUE_MAX, SHERD_VALUE_MAX);

        end_with(d, f->get.op.result.size == size ? SHERD_OK : SHERD_LOST);
        return true;
    }
    drop(d, f); /* it is asked for again when it is read again */
    if (outcome == SHERD_NOT_FOUND || (outcome == SHERD_LOST && writes_to_origin(d)))
        ask_entry(d, SHERD_OP_LOOK, LOOKING);
    else if (d->is_second_try)
        end_with(d, outcome);
    d->is_second_try = true; /* the first may have timed out while the caller did not poll */
    return true;
}

static bool has_origin(const struct sherd_download *d)
{
    struct sherd_ns_rules rules;

    return sherd_ns_rules(d->client, d->ns, &rules) && rules.has_origin;
}

/* Chunks go only when their value has; those of a cache also by themselves. Then the value is a
 * miss, and its entry is removed, so that the other chunks follow. With an origin the value is
 * fetched again instead, and the caller begins anew, as after any change. */
static bool explain_loss(struct sherd_download *d)
{
    const struct sherd_op *look = &d->entry;
    bool is_cached, is_same;

    if (look->internal) return false;
    is_cached = sherd_chunks_are_cached(d->client, d->ns);
    is_same = look->large == d->name.stamp && look->uploader == d->name.client;
    if (look->outcome == SHERD_OK && is_same && (is_cached || writes_to_origin(d)))
        ask_entry(d, has_origin(d) ? SHERD_OP_REFRESH : SHERD_OP_REMOVE, REMOVING);
    else if (look->outcome == SHERD_OK)
        end_with(d, is_same ? SHERD_LOST : SHERD_CONFLICT);
    else /* in a cache the entry may have been evicted, too */
        end_with(d, look->outcome == SHERD_NOT_FOUND && (!is_cached || has_origin(d))
                        ? SHERD_CONFLICT
                        : look->outcome);
    return true;
}

static bool await_removal(struct sherd_download *d)
{
    if (d->entry.internal) return false;
    if (d->entry.kind == SHERD_OP_REFRESH && d->entry.outcome == SHERD_DENIED)
        end_with(d, SHERD_LOST); /* a reader may not refresh */
    else if (d->entry.kind == SHERD_OP_REFRESH)
        end_with(d, d->entry.outcome == SHERD_OK ? SHERD_CONFLICT : d->entry.outcome);
    else
        end_with(d, SHERD_NOT_FOUND);
    return true;
}

/* Returns true when the call has ended. After OK, the bytes at the position are at hand. */
static bool advance(struct sherd_download *d)
{
    static bool (*const steps[])(struct sherd_download *) = {
        [FETCHING] = fetch,
        [LOOKING] = explain_loss,
        [REMOVING] = await_removal,
    };

    while (d->stage != IDLE)
        if (!steps[d->stage](d)) return false;
    return true;
}

/* ---- calls ---- */

static int begin_call(struct sherd_download *d)
{
    if (d->stage != IDLE) return -EBUSY;
    d->stage = FETCHING;
    d->is_second_try = false;
    sherd_download_lease_renew(&d->lease);
    return 0;
}

static int wait_for_bytes(struct sherd_download *d, enum sherd_outcome *outcome)
{
    int rc = begin_call(d);

    *outcome = SHERD_OK;
    if (rc < 0) return rc;
    while (rc >= 0 && !advance(d))
        rc = sherd_engine_poll(d->engine, -1);
    /* The requests for the next chunks leave now, whatever the caller does next. */
    if (rc >= 0 && d->name.stamp != 0 && d->at < d->size) rc = sherd_engine_poll(d->engine, 0);
    if (rc >= 0) {
        *outcome = d->outcome;
        return 0;
    }
    sherd_chunks_forget(d->engine, &d->entry);
    d->stage = IDLE;
    return rc;
}

/* The bytes from the position to the end of their chunk, after a call that ended with OK. */
static struct sherd_bytes bytes_at_hand(struct sherd_download *d)
{
    const struct sherd_value *from = d->name.stamp != 0 ? &current(d)->get.op.result : &d->whole;
    size_t before = (size_t)(d->at % SHERD_VALUE_MAX);

    if (d->at >= d->size) return (struct sherd_bytes){NULL, 0};
    return (struct sherd_bytes){(const uint8_t *)from->data + before, from->size - before};
}

/* Moves the bytes at hand into *part. Returns 0 or -ENOMEM. */
static int hand_over(struct sherd_download *d, struct sherd_value *part)
{
    struct fetching *f = current(d);
    struct sherd_bytes bytes = bytes_at_hand(d);

    if (bytes.size == 0) return 0;
    if (bytes.data == f->get.op.result.data) {
        part->data = f->get.op.result.data;
        f->get.op.result.data = NULL;
        drop(d, f);
    } else { /* the rest of a chunk; or a small value, which stays for a caller that seeks back */
        part->data = malloc(bytes.size);
        if (!part->data) return -ENOMEM;
        memcpy(part->data, bytes.data, bytes.size);
    }
    part->size = bytes.size;
    d->at += bytes.size;
    return 0;
}

static void ring(void *context)
{
    struct sherd_download *d = context;
    sherd_done_fn *done = d->done;

    if (!advance(d)) return;
    *d->part = (struct sherd_value){.version = d->version};
    if (d->outcome == SHERD_OK && hand_over(d, d->part) < 0) d->outcome = SHERD_NO_MEMORY;
    d->done = NULL;
    done(d->context, d->outcome);
}

static int new_download(struct sherd_client *c, const struct sherd_op *read,
                        struct sherd_download **out)
{
    struct sherd_download *d = calloc(1, sizeof(*d));

    if (!d) return -ENOMEM;
    d->client = c;
    d->engine = sherd_client_engine(c);
    d->ns = read->ns;
    d->version = read->result.version;
    memcpy(d->key, read->key.data, read->key.size);
    d->name.stamp = read->large;
    d->name.client = read->uploader;
    d->name.owner = (struct sherd_bytes){d->key, read->key.size};
    d->size = read->size;
    d->begun_us = sherd_clock_now_us();
    d->alarm = (struct sherd_alarm){.ring = ring, .context = d};
    if (d->name.stamp != 0) sherd_download_lease_init(&d->lease, c, d->ns, &d->name);
    *out = d;
    return 0;
}

int sherd_get_open(struct sherd_client *c, const struct sherd_op *read, struct sherd_download **out)
{
    bool is_read = read->kind == SHERD_OP_GET || read->kind == SHERD_OP_LOOK;

    if (!is_read || read->internal || read->large == 0 || read->size > SHERD_LARGE_MAX ||
        read->ns > UINT16_MAX || !sherd_client_is_key(read->key))
        return -EINVAL;
    return new_download(c, read, out);
}

/* A get tells of a large value all that a look does, and brings a small one. Unless the value has
 * chunks, the whole download is therefore counted as a get. */
int sherd_get_begin(struct sherd_client *c, struct sherd_bytes key, struct sherd_op *look,
                    struct sherd_download **out)
{
    uint64_t begun_us = sherd_clock_now_us();
    int rc;

    *look = (struct sherd_op){.kind = SHERD_OP_GET, .key = key};
    rc = sherd_client_is_key(key) ? sherd_client_run_inner(c, look) : -EINVAL;
    if (rc < 0) return rc;
    if (look->large != 0) {
        look->outcome = SHERD_OK;
    } else {
        sherd_engine_count(sherd_client_engine(c), 0, SHERD_USAGE_GET, look->outcome, begun_us);
        sherd_engine_note_key(sherd_client_engine(c), 0, key);
    }
    if (look->outcome != SHERD_OK) return 0;
    rc = new_download(c, look, out);
    if (rc < 0) {
        sherd_value_fini(&look->result);
        return rc;
    }
    (*out)->begun_us = begun_us;
    (*out)->whole = (struct sherd_value){.data = look->result.data, .size = look->result.size};
    look->result.data = NULL; /* a look brings no bytes; the attributes are the caller's */
    look->result.size = 0;
    return 0;
}

void sherd_get_seek(struct sherd_download *d, uint64_t at)
{
    d->at = at;
    if (d->done) sherd_engine_set_alarm(d->engine, &d->alarm, 0);
}

void sherd_get_renew(struct sherd_download *d) { sherd_download_lease_renew(&d->lease); }

int sherd_get_submit(struct sherd_download *d, struct sherd_value *part, sherd_done_fn *done,
                     void *context)
{
    int rc = done && part ? begin_call(d) : -EINVAL;

    if (rc < 0) return rc;
    d->part = part;
    d->done = done;
    d->context = context;
    sherd_engine_set_alarm(d->engine, &d->alarm, 0);
    return 0;
}

int sherd_get_read(struct sherd_download *d, void *buffer, size_t size, size_t *got,
                   enum sherd_outcome *outcome)
{
    struct sherd_bytes bytes;
    int rc = 0;

    *got = 0;
    *outcome = SHERD_OK;
    if (size > 0) rc = wait_for_bytes(d, outcome);
    if (size == 0 || rc < 0 || *outcome != SHERD_OK) return rc;
    bytes = bytes_at_hand(d);
    *got = MIN(size, bytes.size);
    if (*got > 0) memcpy(buffer, bytes.data, *got);
    d->at += *got;
    return 0;
}

int sherd_get_take(struct sherd_download *d, struct sherd_value *part, enum sherd_outcome *outcome)
{
    int rc = wait_for_bytes(d, outcome);

    *part = (struct sherd_value){.version = d->version};
    return rc < 0 || *outcome != SHERD_OK ? rc : hand_over(d, part);
}

void sherd_get_end(struct sherd_download *d)
{
    if (!d) return;
    if (d->name.stamp != 0) {
        sherd_engine_count(d->engine, d->ns, SHERD_USAGE_DOWNLOAD, d->outcome, d->begun_us);
        sherd_engine_note_key(d->engine, d->ns, d->name.owner);
    }
    sherd_engine_cancel_alarm(d->engine, &d->alarm);
    sherd_chunks_forget(d->engine, &d->entry);
    for (unsigned i = 0; i < SHERD_CHUNKS_AHEAD; i++)
        drop(d, &d->fetching[i]);
    sherd_download_lease_fini(&d->lease);
    sherd_value_fini(&d->whole);
    free(d);
}
