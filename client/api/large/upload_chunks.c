/* upload_chunks.c - the steps of an upload that give its bytes to the writer. */
#include <stdlib.h>
#include <string.h>

#include "client/api/large/upload.h"
#include "client/engine/maps.h"

/* ---- the writer ---- */

/* The stamp is later than that time by each node's clock, which may be ahead of the cluster's. */
static void draw_name(struct sherd_upload *u)
{
    uint64_t clock = sherd_engine_clock_in(u->engine, MIN(left_ms_of(u), CLAIM_MS));

    u->named_until_ms = sherd_clock_wall_ms(clock);
    u->name.stamp = SHERD_STAMP_CHECKED | (u->named_until_ms + SHERD_CLOCK_AHEAD_MAX_MS) << 16 |
                    sherd_client_next_upload(u->client);
}

static void name_chunk(void *context, uint32_t index, struct sherd_piece_key *out)
{
    const struct sherd_upload *u = context;

    sherd_chunk_name(u->name, index, out);
}

static enum sherd_outcome open_writer(struct sherd_upload *u)
{
    static const uint8_t no_bucket[sizeof(uint64_t)];
    struct sherd_piece_key claim;

    sherd_chunk_name(u->name, SHERD_CHUNK_CLAIM, &claim);

    const struct sherd_blob_plan plan = {
        .ns = u->ns,
        .place = sherd_chunk_place(&u->name),
        .name = name_chunk,
        .claim_key = {claim.data, claim.size       },
        .claim_owner = {no_bucket,  sizeof(no_bucket)},
        .claim_ms = left_ms_of(u) > CLAIM_MS ? CLAIM_MS : 0,
        .named_until_ms = u->named_until_ms,
        .is_cached = u->is_cached,
        .fitting = u->fitting,
        .wake = wake,
        .context = u
    };

    u->writer = sherd_blob_writer_new(u->client, &plan);
    return u->writer ? SHERD_OK : SHERD_NO_MEMORY;
}

void sherd_upload_close_writer(struct sherd_upload *u)
{
    sherd_blob_writer_free(u->writer, false);
    u->writer = nullptr;
}

bool sherd_upload_reach(struct sherd_upload *u, enum sherd_blob_goal goal,
                        enum sherd_outcome *outcome)
{
    if (sherd_blob_writer_must_wait(u->writer, goal)) return false;
    *outcome = sherd_blob_writer_status(u->writer)->outcome;
    if (*outcome == SHERD_CONFLICT) *outcome = SHERD_TIMEOUT; /* its claim has lapsed */
    return true;
}

/* ---- taking bytes ---- */

static void on_map(void *context)
{
    struct sherd_upload *u = context;

    u->is_waiting = false;
    u->has_new_map = true;
    wake(u);
}

/* Only a value with chunks needs the cluster's time, and a number: small ones would use all numbers
 * up in seconds. The pin makes the chunks' keys and the version name one client. */
static void on_pinned(void *context)
{
    struct sherd_upload *u = context;

    draw_name(u);
    u->name.client = sherd_engine_client(u->engine);
    on_map(u);
}

static bool is_too_big(const struct sherd_upload *u)
{
    const struct sherd_namespace *ns = sherd_chunks_namespace(u->client, u->ns);
    uint32_t value_max = ns ? sherd_maps_value_max(ns) : 0;

    return value_max != 0 && MAX(u->size, u->expected_size) > value_max;
}

/* Fixes the namespace by its number, because one of that name that is made anew is another one.
 * Ends an upload whose commit would be refused, because until then its chunks take capacity. */
static enum sherd_outcome judge_limits(struct sherd_upload *u)
{
    struct sherd_ns_rules rules;

    if (u->ns == 0) {
        enum sherd_outcome outcome = sherd_engine_map_outcome(u->engine);

        if (outcome != SHERD_OK) return outcome;
        if (!sherd_ns_rules(u->client, u->write.ns, &rules)) return SHERD_NO_NAMESPACE;
        u->ns = rules.number;
        u->is_cached = sherd_chunks_are_cached(u->client, rules.number);
    }
    if (is_too_big(u)) return SHERD_TOO_BIG;
    return is_over(u) ? SHERD_TIMEOUT : SHERD_OK;
}

static bool check_limits(struct sherd_upload *u)
{
    if (u->is_waiting) return false;
    /* A limit may be that of a map from before a pause of the caller's. */
    if (!u->has_new_map && (u->ns == 0 || is_too_big(u))) {
        u->is_waiting = true;
        sherd_engine_await_map(u->engine, &u->wait, sherd_client_timeout_ms(u->client), on_map, u);
        return false;
    }
    u->outcome = judge_limits(u);
    return true;
}

/* A cache must not evict anything for a value that cannot fit. A node refuses a chunk at once if
 * its index shows that. So one byte goes to the key of the last chunk. It expires, in case the
 * value turns out to be shorter. */
static bool probe(struct sherd_upload *u)
{
    const struct sherd_op set = {
        .kind = SHERD_OP_SET,
        .ns = u->ns,
        .value = {"", 1},
        .ttl_ms = 1,
        .done = on_op,
        .context = u
    };
    const struct sherd_namespace *ns = sherd_chunks_namespace(u->client, u->ns);
    struct sherd_chunk last = u->name;

    last.index = sherd_chunk_count(last.stamp, MAX(u->size, u->expected_size)) - 1;
    if (!u->is_probing) sherd_chunk_op_submit(&u->probe, u->engine, &set, &last);
    u->is_probing = u->probe.op.internal != nullptr;
    if (u->is_probing) return false;
    if (u->probe.op.outcome != SHERD_FULL)
        u->fitting = last.index + 1;
    else if (!ns || !ns->compress)
        u->outcome = SHERD_FULL;
    return true;
}

static void pass_on(struct sherd_upload *u, struct sherd_bytes bytes)
{
    sherd_blob_writer_add(u->writer, bytes);
    u->begun = sherd_chunk_count(u->name.stamp, sherd_blob_writer_status(u->writer)->added);
    u->has_new_map = false;
}

static bool begin_chunks(struct sherd_upload *u)
{
    if (u->name.stamp == 0) {
        u->is_waiting = true;
        sherd_engine_await_pin(u->engine, &u->wait, u->end_us, on_pinned, u);
        return false;
    }
    if (u->is_cached && !probe(u)) return false;
    if (!has_failed(u)) u->outcome = open_writer(u);
    if (!has_failed(u)) pass_on(u, (struct sherd_bytes){u->first, u->first_size});
    free(u->first);
    u->first = nullptr;
    return true;
}

static struct sherd_bytes take_more(struct sherd_upload *u, size_t most)
{
    struct sherd_bytes taken = {u->more.data, MIN(u->more.size, most)};

    u->more.data = (const uint8_t *)taken.data + taken.size;
    u->more.size -= taken.size;
    return taken;
}

/* The buffer grows with the value, so that a small value takes little memory. */
static void keep_first(struct sherd_upload *u)
{
    struct sherd_bytes bytes = take_more(u, SHERD_VALUE_MAX - u->first_size);

    if (u->first_size + bytes.size > u->first_capacity) {
        size_t capacity = MAX(u->first_size + bytes.size, 2 * u->first_capacity);
        uint8_t *grown = realloc(u->first, MIN(capacity, SHERD_VALUE_MAX));

        if (!grown) {
            u->outcome = SHERD_NO_MEMORY;
            return;
        }
        u->first = grown;
        u->first_capacity = capacity;
    }
    memcpy(u->first + u->first_size, bytes.data, bytes.size);
    u->first_size += bytes.size;
}

/* Chunks are begun only when more follows, so a value that can be written at once has none. */
static bool take_some(struct sherd_upload *u)
{
    if (!u->writer && u->first_size < SHERD_VALUE_MAX) {
        keep_first(u);
        return true;
    }
    if (!check_limits(u)) return false;
    if (has_failed(u)) return true;
    if (!u->writer) return begin_chunks(u);
    if (!sherd_upload_reach(u, SHERD_BLOB_SPACE, &u->outcome)) return false;
    if (!has_failed(u)) pass_on(u, take_more(u, SHERD_PIECE_BYTES));
    return true;
}

bool sherd_upload_take(struct sherd_upload *u)
{
    while (u->more.size > 0 && !has_failed(u))
        if (!take_some(u)) return false;
    if (u->writer && !has_failed(u) && !sherd_upload_reach(u, SHERD_BLOB_SPACE, &u->outcome))
        return false;
    u->stage = has_failed(u) ? DELETING : IDLE;
    return true;
}

bool sherd_upload_flush(struct sherd_upload *u)
{
    if (has_chunks(u) && !has_failed(u) && !is_name_spent(u)) {
        if (!check_limits(u)) return false;
        if (!has_failed(u) && !sherd_upload_reach(u, SHERD_BLOB_STORED, &u->outcome)) return false;
    }
    u->commit.outcome = u->outcome;
    u->stage = has_failed(u) ? DELETING : is_name_spent(u) ? RENAMING : CHECKING;
    return true;
}

/* ---- renaming ---- */

static void on_old_part(void *context, enum sherd_outcome outcome)
{
    struct sherd_upload *u = context;

    u->renaming.is_reading = false;
    u->renaming.outcome = outcome;
    wake(u);
}

static enum sherd_outcome begin_renaming(struct sherd_upload *u)
{
    const struct sherd_op old = {.kind = SHERD_OP_LOOK,
                                 .ns = u->ns,
                                 .key = u->write.key,
                                 .size = u->size,
                                 .large = u->name.stamp,
                                 .uploader = u->name.client};

    if (is_over(u)) return SHERD_TIMEOUT;
    if (sherd_get_open(u->client, &old, &u->renaming.download) < 0) return SHERD_NO_MEMORY;
    sherd_upload_close_writer(u);
    draw_name(u);
    return open_writer(u);
}

void sherd_upload_end_renaming(struct sherd_upload *u, bool is_complete)
{
    if (u->renaming.download && !is_complete) {
        sherd_upload_close_writer(u);
        sherd_upload_announce_end(u, u->name.stamp, (struct sherd_version){});
        u->name.stamp = u->spent_stamp;
    }
    sherd_get_end(u->renaming.download);
    sherd_value_fini(&u->renaming.part);
    u->renaming = (struct renaming){};
}

static bool copy_chunks(struct sherd_upload *u)
{
    struct renaming *r = &u->renaming;

    if (r->is_reading) return false;
    if (r->outcome != SHERD_OK) return true;
    sherd_blob_writer_add(u->writer, (struct sherd_bytes){r->part.data, r->part.size});
    sherd_value_fini(&r->part);
    r->part = (struct sherd_value){};
    if (sherd_blob_writer_status(u->writer)->added == u->size)
        return sherd_upload_reach(u, SHERD_BLOB_STORED, &r->outcome);
    if (!sherd_upload_reach(u, SHERD_BLOB_SPACE, &r->outcome)) return false;
    if (r->outcome != SHERD_OK) return true;
    r->is_reading = sherd_get_submit(r->download, &r->part, on_old_part, u) == 0;
    SHERD_ASSERT(r->is_reading);
    return false;
}

/* If the earlier commit took effect and its value was replaced, the chunks may be gone. This commit
 * then fails, which the caller sees as UNCERTAIN. */
bool sherd_upload_rename(struct sherd_upload *u)
{
    if (!u->renaming.download) u->renaming.outcome = begin_renaming(u);
    if (!copy_chunks(u)) return false;
    u->commit.outcome = u->renaming.outcome;
    sherd_upload_end_renaming(u, u->commit.outcome == SHERD_OK);
    u->stage = u->commit.outcome == SHERD_OK ? CHECKING : IDLE;
    return true;
}
