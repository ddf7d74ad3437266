/* download.c - a value of any size: finds its chunks for the reader, and explains a missing one.
 *
 * A call sets the download's stage, and advance() takes it as far as it can go without waiting.
 * The calls that wait run advance() between polls, and sherd_get_submit() from an alarm. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/api/large/chunks.h"
#include "client/base/clock.h"

enum { STREAM_BYTES = 1 << 20 }; /* who reads so much in order is taken to read all the rest */

enum stage : uint8_t {
    IDLE,     /* no call is under way */
    FETCHING, /* the bytes at the position */
    LOOKING,  /* at the value's entry, because their chunk is gone */
    REMOVING, /* the entry of a cached value that has lost a chunk */
};

struct sherd_download {
    struct sherd_client *client;
    struct sherd_engine *engine;
    uint32_t ns;
    struct sherd_version version;
    struct sherd_chunk name; /* of all chunks, but for the index; no stamp if there are none */
    uint64_t size, at;
    uint64_t run_start, run_end; /* where it was last sought, and how far it fetches from there */
    uint64_t begun_us;
    struct sherd_value whole;         /* of a value that is not in chunks */
    struct sherd_blob_reader *reader; /* of one that is */

    /* The call under way. */
    enum stage stage;
    uint64_t wanted;       /* bytes */
    struct sherd_op entry; /* the operation of LOOKING and REMOVING */
    enum sherd_outcome outcome;
    struct sherd_value *part;
    sherd_done_fn *done; /* null if the caller waits */
    void *context;
    struct sherd_alarm alarm;

    uint8_t key[SHERD_KEY_MAX];
};

/* ---- chunks ---- */

static void wake(void *context)
{
    struct sherd_download *d = context;

    if (d->done) sherd_engine_set_alarm(d->engine, &d->alarm, 0);
}

static void on_entry(struct sherd_op *op) { wake(op->context); }

static void locate(void *context, uint64_t offset, struct sherd_piece_site *out)
{
    const struct sherd_download *d = context;
    uint32_t bytes = sherd_chunk_bytes(d->name.stamp);

    sherd_chunk_name(d->name, (uint32_t)(offset / bytes), &out->key);
    out->start = offset - offset % bytes;
    out->size = MIN(d->size - out->start, bytes);
    out->place = sherd_chunk_place(&d->name) + out->start / SHERD_BLOCK_BYTES;
    out->is_plain = sherd_stamp_is_plain(d->name.stamp);
}

/* Nothing is gained by ending within a block, or within a chunk that has no checks. */
static void aim(struct sherd_download *d, uint64_t size)
{
    uint64_t unit = sherd_stamp_is_plain(d->name.stamp) ? SHERD_VALUE_MAX : SHERD_BLOCK_BYTES;

    if (!d->reader || d->at >= d->size) return;
    d->run_end = MIN(roundup(d->at + MIN(size, d->size - d->at), unit), d->size);
    sherd_blob_reader_aim(d->reader, d->at, d->run_end);
}

/* A read after a seek fetches only its own bytes. Each further one in order fetches more ahead. */
static void aim_ahead(struct sherd_download *d)
{
    uint64_t run = d->at - d->run_start, size = MAX(d->wanted, 2 * run);

    if (d->at < d->run_end) return;
    aim(d, MAX(run, d->wanted) > STREAM_BYTES ? UINT64_MAX : size);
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
                                 .done = on_entry,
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
    struct sherd_bytes next;

    if (d->at >= d->size || !d->reader) {
        end_with(d, SHERD_OK);
        return true;
    }
    aim_ahead(d);

    enum sherd_outcome outcome = sherd_blob_reader_peek(d->reader, &next);

    if (outcome == SHERD_OK && next.size == 0) return false;
    if (outcome == SHERD_NOT_FOUND || (outcome == SHERD_LOST && writes_to_origin(d)))
        ask_entry(d, SHERD_OP_LOOK, LOOKING);
    else
        end_with(d, outcome);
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

static int begin_call(struct sherd_download *d, uint64_t wanted)
{
    if (d->stage != IDLE) return -EBUSY;
    d->stage = FETCHING;
    d->wanted = wanted;
    return 0;
}

static int wait_for_bytes(struct sherd_download *d, uint64_t wanted, enum sherd_outcome *outcome)
{
    int rc = begin_call(d, wanted);

    *outcome = SHERD_OK;
    if (rc < 0) return rc;
    while (rc >= 0 && !advance(d))
        rc = sherd_engine_poll(d->engine, -1);
    if (rc >= 0) {
        *outcome = d->outcome;
        return 0;
    }
    sherd_chunks_forget(d->engine, &d->entry);
    d->stage = IDLE;
    return rc;
}

/* The requests for the next chunks leave now, whatever the caller does next. A failure shows in the
 * next call. */
static void see_off(struct sherd_download *d)
{
    if (d->reader && d->at < d->size) (void)sherd_engine_poll(d->engine, 0);
}

size_t sherd_get_copy(struct sherd_download *d, void *buffer, size_t size)
{
    if (d->at >= d->size || size == 0) return 0;
    if (d->reader) {
        sherd_blob_reader_renew(d->reader);
        size = sherd_blob_reader_copy(d->reader, buffer, size);
    } else {
        size = MIN(size, d->size - d->at);
        memcpy(buffer, (const uint8_t *)d->whole.data + d->at, size);
    }
    d->at += size;
    return size;
}

/* Copies the bytes at hand into *part. Returns 0 or -ENOMEM. */
static int hand_over(struct sherd_download *d, struct sherd_value *part)
{
    if (d->at >= d->size) return 0;

    size_t size = d->reader ? MIN(d->run_end - d->at, SHERD_PIECE_BYTES) : d->size - d->at;

    part->data = malloc(size);
    if (!part->data) return -ENOMEM;
    part->size = sherd_get_copy(d, part->data, size);
    return 0;
}

static void ring(void *context)
{
    struct sherd_download *d = context;
    sherd_done_fn *done = d->done;

    if (!advance(d)) return;
    if (d->part) *d->part = (struct sherd_value){.version = d->version};
    if (d->part && d->outcome == SHERD_OK && hand_over(d, d->part) < 0)
        d->outcome = SHERD_NO_MEMORY;
    d->done = nullptr;
    done(d->context, d->outcome);
}

static bool open_reader(struct sherd_download *d)
{
    struct sherd_piece_key first;

    sherd_chunk_name(d->name, 0, &first);
    d->reader = sherd_blob_reader_new(d->client, &(struct sherd_blob_source){
                                                     .ns = d->ns,
                                                     .locate = locate,
                                                     .lease_key = {first.data, first.size},
                                                     .wake = wake,
                                                     .context = d
    });
    return d->reader != nullptr;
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
    if (d->name.stamp != 0 && !open_reader(d)) {
        free(d);
        return -ENOMEM;
    }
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
    look->result.data = nullptr; /* a look brings no bytes; the attributes are the caller's */
    look->result.size = 0;
    return 0;
}

void sherd_get_seek(struct sherd_download *d, uint64_t at)
{
    if (at == d->at) return;
    d->at = d->run_start = d->run_end = at;
    if (d->reader) sherd_blob_reader_aim(d->reader, at, at);
    wake(d);
}

void sherd_get_expect(struct sherd_download *d, uint64_t size) { aim(d, size); }

void sherd_get_renew(struct sherd_download *d)
{
    if (d->reader) sherd_blob_reader_renew(d->reader);
}

int sherd_get_submit(struct sherd_download *d, struct sherd_value *part, sherd_done_fn *done,
                     void *context)
{
    int rc = done ? begin_call(d, UINT64_MAX) : -EINVAL;

    if (rc < 0) return rc;
    d->part = part;
    d->done = done;
    d->context = context;
    wake(d);
    return 0;
}

int sherd_get_read(struct sherd_download *d, void *buffer, size_t size, size_t *got,
                   enum sherd_outcome *outcome)
{
    int rc = 0;

    *got = 0;
    *outcome = SHERD_OK;
    if (size > 0) rc = wait_for_bytes(d, size, outcome);
    if (size == 0 || rc < 0 || *outcome != SHERD_OK) return rc;
    *got = sherd_get_copy(d, buffer, size);
    see_off(d);
    return 0;
}

int sherd_get_take(struct sherd_download *d, struct sherd_value *part, enum sherd_outcome *outcome)
{
    int rc = wait_for_bytes(d, UINT64_MAX, outcome);

    *part = (struct sherd_value){.version = d->version};
    if (rc < 0 || *outcome != SHERD_OK) return rc;
    rc = hand_over(d, part);
    see_off(d);
    return rc;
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
    sherd_blob_reader_free(d->reader);
    sherd_value_fini(&d->whole);
    free(d);
}
