#include "coord/wire/wire.h"

#include <errno.h>

#include "coord/wire/deltas.h"
#include "coord/wire/fields.h"

/* What the kinds carry. KNOWN marks a kind that exists. */
enum request_field {
    KNOWN = 1,
    EPOCH = 2,
    BALLOT = 4,
    ACKED = 8,
    VALUE = 16, /* ballot, version, meta, crc, shard, expect, home */
    LIST = 32,  /* partition, what, limit, records */
    SINCE = 64,
    KEY = 128,
    BODY = 256,
    PARTITION = 512,
};

static const uint16_t request_fields[] = {
    [SHERD_PREPARE] = KNOWN | EPOCH | VALUE | KEY,
    [SHERD_PROMISE] = KNOWN | EPOCH | BALLOT | KEY,
    [SHERD_READ] = KNOWN | EPOCH | KEY,
    [SHERD_COMMIT] = KNOWN | EPOCH | BALLOT | ACKED | KEY,
    [SHERD_ABORT] = KNOWN | EPOCH | BALLOT | KEY,
    [SHERD_CONFIRM] = KNOWN | EPOCH | PARTITION | SINCE | BODY,
    [SHERD_LEASE] = KNOWN | KEY | BODY,
    [SHERD_UPLOADED] = KNOWN | EPOCH | BALLOT | KEY | BODY,
    [SHERD_FORGET] = KNOWN | EPOCH | PARTITION | SINCE | BODY,
    [SHERD_INSERT] = KNOWN | EPOCH | VALUE | SINCE | KEY,
    [SHERD_SHED] = KNOWN | EPOCH | BALLOT | KEY,
    [SHERD_DISCARD] = KNOWN | EPOCH | BALLOT | KEY,
    [SHERD_SETTLE] = KNOWN | EPOCH | KEY,
    [SHERD_RECALL] = KNOWN | EPOCH | BALLOT | KEY,
    [SHERD_QUEUE] = KNOWN | EPOCH | BALLOT | SINCE | KEY,
    [SHERD_LIST] = KNOWN | EPOCH | LIST | SINCE | KEY | BODY,
    [SHERD_PING] = KNOWN,
    [SHERD_GET_MAP] = KNOWN,
    [SHERD_SEAL] = KNOWN | BODY,
    [SHERD_LIVE] = KNOWN | SINCE,
    [SHERD_STATS] = KNOWN | SINCE,
    [SHERD_RECOVER] = KNOWN,
    [SHERD_RESERVE] = KNOWN | SINCE,
    [SHERD_GET_USERS] = KNOWN | SINCE,
    [SHERD_HEARTBEAT] = KNOWN | BODY,
    [SHERD_ACCEPT_LOSS] = KNOWN | EPOCH | SINCE,
    [SHERD_NAMESPACE] = KNOWN | EPOCH | SINCE | BODY,
    [SHERD_STARTING] = KNOWN | SINCE,
    [SHERD_SET_USER] = KNOWN | BODY,
    [SHERD_USAGE] = KNOWN | BODY,
    [SHERD_FIND_KEEPER] = KNOWN,
    [SHERD_NODE] = KNOWN | EPOCH | SINCE | BODY,
    [SHERD_REBALANCE] = KNOWN | EPOCH | SINCE | BODY,
    [SHERD_CONTEXT] = KNOWN | BODY,
    [SHERD_POOL] = KNOWN | EPOCH | SINCE | BODY,
    [SHERD_METER] = KNOWN | BODY,
    [SHERD_ACCOUNT] = KNOWN | SINCE | BODY,
    [SHERD_MIRROR] = KNOWN | PARTITION | BODY,
    [SHERD_PAUSE] = KNOWN | SINCE | BODY,
    [SHERD_LIST_ORDERED] = KNOWN | KEY | BODY,
    [SHERD_RAFT] = KNOWN | KEY | BODY,
    [SHERD_ORIGIN] = KNOWN | KEY | BODY,
    [SHERD_CONFIGURE] = KNOWN | EPOCH | SINCE | BODY,
    [SHERD_MIGRATE] = KNOWN | EPOCH | SINCE,
};

enum answer_field { MAP_VERSION = 2, MAX = 4, ENTRIES = 8, ANSWER_BODY = 16, FENCE = 32 };

static const uint8_t answer_fields[] = {
    [SHERD_ACK] = KNOWN,
    [SHERD_NACK] = KNOWN | MAX,
    [SHERD_PROMISED] = KNOWN | MAP_VERSION | MAX | FENCE | ENTRIES,
    [SHERD_STATE] = KNOWN | FENCE | ENTRIES,
    [SHERD_RECALLED] = KNOWN | MAX | ENTRIES,
    [SHERD_ABORTED] = KNOWN,
    [SHERD_STALE] = KNOWN | MAP_VERSION,
    [SHERD_PAGE] = KNOWN | FENCE | ANSWER_BODY,
    [SHERD_PONG] = KNOWN | MAP_VERSION | ANSWER_BODY,
    [SHERD_MAP] = KNOWN | ANSWER_BODY,
    [SHERD_SEALED] = KNOWN | MAP_VERSION,
    [SHERD_STATS_ARE] = KNOWN | ANSWER_BODY,
    [SHERD_HEARD] = KNOWN | ANSWER_BODY,
    [SHERD_USERS] = KNOWN | ANSWER_BODY,
    [SHERD_RESULT] = KNOWN | ANSWER_BODY,
};

/* The numbers of a record's first group (deltas.h). Clients count in three parts of an id. */
enum { ID_LOW, ID_MIDDLE, ID_HIGH, HEAD_EPOCH };
enum { REQUEST_FLAGS = HEAD_EPOCH + 1, REQUEST_ACKED, REQUEST_KEY_SIZE };
enum { ANSWER_REASON = HEAD_EPOCH + 1, ANSWER_CONFIRMED, ANSWER_COLLECTED, ANSWER_ENTRY_COUNT };

/* The numbers of an entry's group. A ballot without an entry has only the first three. */
enum {
    BALLOT_EPOCH,
    BALLOT_CLOCK,
    BALLOT_CLIENT,
    ENTRY_SHAPE, /* the form, then the flags of the value, then the size of its attributes */
    ENTRY_SIZE,
    ENTRY_EXPIRES,
    ENTRY_UPLOADER,
    ENTRY_SHARD_SIZE,
};

enum {
    SHAPE_MAX = SHERD_ATTRIBUTES_BYTES_MAX << 16 | UINT16_MAX,
    REQUEST_HAS_OPTIONS = 0x8000, /* among the flags: see skip_options() */
    ANSWER_HAS_OPTIONS = 0x80,
    REASON_LAST = SHERD_REASON_NO_CREDIT,
    LIST_LAST = SHERD_LIST_UPLOADS,
};

static uint16_t request_fields_of(uint8_t kind)
{
    if (kind >= SHERD_NODE_KINDS) return KNOWN | EPOCH | SINCE | BODY;
    if (kind >= SHERD_KEY_KINDS) return KNOWN | EPOCH | BALLOT | SINCE | KEY | BODY;
    return kind < sizeof(request_fields) / sizeof(request_fields[0]) ? request_fields[kind] : 0;
}

static uint8_t answer_fields_of(uint8_t kind)
{
    return kind < sizeof(answer_fields) ? answer_fields[kind] : 0;
}

/* Envelope */

int sherd_wire_put_envelope(struct sherd_writer_buffer *out, const struct sherd_envelope *e)
{
    if (room(out) < SHERD_ENVELOPE_BYTES) return -ENOBUFS;

    uint8_t *at = out->data + out->size;
    at = sherd_bytes_put_u16(at, SHERD_WIRE_MAGIC);
    at = sherd_bytes_put_u8(at, e->version != 0 ? e->version : SHERD_WIRE_VERSION);
    at = sherd_bytes_put_u8(at, e->type);
    at = sherd_bytes_put_u32(at, e->count);
    at = sherd_bytes_put_u64(at, e->session);
    at = sherd_bytes_put_u64(at, e->number);
    at = sherd_bytes_put_u64(at, e->incarnation);
    at = sherd_bytes_put_u64(at, e->map_version);
    sherd_bytes_put_u64(at, e->clock);
    out->size += SHERD_ENVELOPE_BYTES;
    return 0;
}

void sherd_wire_set_count(uint8_t *data, uint32_t count)
{
    SHERD_ASSERT(count <= SHERD_RECORDS_MAX);
    sherd_bytes_put_u32(data + 4, count);
}

int sherd_wire_open(struct sherd_wire_reader *in, const struct sherd_bytes *frames,
                    size_t frame_count, struct sherd_envelope *out)
{
    if (frame_count == 0 || frames[0].size < SHERD_ENVELOPE_BYTES ||
        frames[0].size > SHERD_MESSAGE_BYTES_MAX)
        return -EBADMSG;

    struct sherd_bytes_reader b = sherd_bytes_read(frames[0]);
    uint16_t magic = sherd_bytes_take_u16(&b);
    uint8_t version = sherd_bytes_take_u8(&b);
    struct sherd_envelope e = {.type = sherd_bytes_take_u8(&b)};
    e.count = sherd_bytes_take_u32(&b);
    e.session = sherd_bytes_take_u64(&b);
    e.number = sherd_bytes_take_u64(&b);
    e.incarnation = sherd_bytes_take_u64(&b);
    e.map_version = sherd_bytes_take_u64(&b);
    e.clock = sherd_bytes_take_u64(&b);
    if (magic != SHERD_WIRE_MAGIC || version != SHERD_WIRE_VERSION || e.count > SHERD_RECORDS_MAX ||
        (e.type != SHERD_REQUESTS && e.type != SHERD_ANSWERS))
        return -EBADMSG;

    memset(in, 0, offsetof(struct sherd_wire_reader, keys));
    in->has_skipped = false;
    in->frames = frames;
    in->frame_count = frame_count;
    in->next_frame = 1;
    in->at = SHERD_ENVELOPE_BYTES;
    in->left = e.count;
    in->type = e.type;
    *out = e;
    return 0;
}

/* What there is to read: 0 for a record, -ENODATA or -EBADMSG. */
static int next_record(const struct sherd_wire_reader *in, uint8_t type,
                       struct sherd_bytes_reader *b)
{
    *b = sherd_bytes_read(in->frames[0]);
    b->at += in->at;
    if (in->type != type) return -EBADMSG;
    if (in->left != 0) return 0;
    return b->at == b->end && in->next_frame == in->frame_count ? -ENODATA : -EBADMSG;
}

/* A broken record has spoilt the history, so the reader then refuses everything. */
static int end_record(struct sherd_wire_reader *in, const struct sherd_bytes_reader *b)
{
    if (b->broken) {
        in->type = 0;
        return -EBADMSG;
    }
    in->at = (size_t)(b->at - (const uint8_t *)in->frames[0].data);
    in->left--;
    return 0;
}

/* A record may end with options: their size (`u16`), and fields that a reader can do without. This
 * release knows none. */
static void skip_options(struct sherd_wire_reader *in, struct sherd_bytes_reader *b)
{
    sherd_bytes_take(b, sherd_bytes_take_u16(b));
    in->has_skipped = true;
}

/* Ids, ballots and entries, each against the one before */

static inline void put_id(struct delta_writer *w, uint64_t id)
{
    put_delta(w, ID_LOW, id & UINT16_MAX);
    put_delta(w, ID_MIDDLE, id >> 16 & UINT16_MAX);
    put_delta(w, ID_HIGH, id >> 32);
}

static inline uint64_t take_id(struct delta_reader *d)
{
    uint64_t id = take_delta(d, ID_LOW, UINT16_MAX);

    id |= take_delta(d, ID_MIDDLE, UINT16_MAX) << 16;
    return id | take_delta(d, ID_HIGH, UINT32_MAX) << 32;
}

static inline void put_ballot_deltas(struct delta_writer *w, struct sherd_ballot ballot)
{
    put_delta(w, BALLOT_EPOCH, ballot.epoch);
    put_delta(w, BALLOT_CLOCK, ballot.clock);
    put_delta(w, BALLOT_CLIENT, ballot.client);
}

static inline struct sherd_ballot take_ballot_deltas(struct delta_reader *d)
{
    struct sherd_ballot ballot = {.epoch = (uint32_t)take_delta(d, BALLOT_EPOCH, UINT32_MAX)};

    ballot.clock = take_delta(d, BALLOT_CLOCK, UINT64_MAX);
    ballot.client = take_delta(d, BALLOT_CLIENT, UINT64_MAX);
    return ballot;
}

static uint8_t *put_next_ballot(uint8_t *at, struct sherd_wire_history *history,
                                struct sherd_ballot ballot)
{
    struct delta_writer w = begin_put_deltas(at, history->entry);

    put_ballot_deltas(&w, ballot);
    return end_put_deltas(&w);
}

static struct sherd_ballot take_next_ballot(struct sherd_bytes_reader *b,
                                            struct sherd_wire_history *history)
{
    struct delta_reader d = begin_take_deltas(b, history->entry);
    struct sherd_ballot ballot = take_ballot_deltas(&d);

    end_take_deltas(&d);
    return ballot;
}

/* A shard above `inline_max` is a frame of its own, and only its size is written. */
static uint8_t *put_next_entry(uint8_t *at, struct sherd_wire_history *history,
                               const struct sherd_entry *e, size_t inline_max)
{
    struct delta_writer w = begin_put_deltas(at, history->entry);
    const struct sherd_meta *m = &e->meta;
    unsigned form = form_of(e) | (sherd_meta_has_fields(m) ? FORM_FIELDS : 0U);

    SHERD_ASSERT(e->shard.data == NULL || e->shard.size <= SHERD_CODED_BYTES_MAX);
    put_ballot_deltas(&w, e->ballot);
    put_delta(&w, ENTRY_SHAPE,
              form | (uint64_t)(uint8_t)m->flags << 8 | (uint64_t)m->attributes_size << 16);
    put_delta(&w, ENTRY_SIZE, m->size);
    put_delta(&w, ENTRY_EXPIRES, m->expires_ms);
    if (m->flags & SHERD_META_LARGE) put_delta(&w, ENTRY_UPLOADER, m->uploader);
    if (form & FORM_SHARD) put_delta(&w, ENTRY_SHARD_SIZE, e->shard.size);
    at = end_put_deltas(&w);
    if (form & FORM_FIELDS) at = sherd_meta_put_fields(at, m);
    if (form & FORM_VERSION) at = put_ballot(at, e->version);
    at = sherd_bytes_put_u64(at, m->checksum);
    at = sherd_bytes_put_u32(at, e->crc);
    if (e->shard.data == NULL || e->shard.size > inline_max) return at;
    sherd_copy_uncached(at, e->shard.data, e->shard.size);
    return at + e->shard.size;
}

static struct sherd_bytes take_frame(struct sherd_bytes_reader *b, struct sherd_wire_reader *in,
                                     size_t size)
{
    bool is_here = in->next_frame < in->frame_count && in->frames[in->next_frame].size == size;

    sherd_bytes_require(b, is_here);
    return is_here ? in->frames[in->next_frame++] : (struct sherd_bytes){NULL, 0};
}

static void take_next_entry(struct sherd_bytes_reader *b, struct sherd_wire_reader *in,
                            size_t inline_max, struct sherd_entry *out)
{
    struct delta_reader d = begin_take_deltas(b, in->history.entry);
    struct sherd_ballot ballot = take_ballot_deltas(&d);
    uint64_t shape = take_delta(&d, ENTRY_SHAPE, SHAPE_MAX);
    struct sherd_meta *m = &out->meta;
    uint8_t form = (uint8_t)shape;
    size_t size = 0;

    apply_form(b, form & (uint8_t)~FORM_FIELDS, out);
    out->ballot = ballot;
    m->flags = (uint8_t)(shape >> 8);
    m->attributes_size = (uint16_t)(shape >> 16);
    m->size = (uint32_t)take_delta(&d, ENTRY_SIZE, UINT32_MAX);
    m->expires_ms = take_delta(&d, ENTRY_EXPIRES, UINT64_MAX);
    if (m->flags & SHERD_META_LARGE) m->uploader = take_delta(&d, ENTRY_UPLOADER, UINT64_MAX);
    if (form & FORM_SHARD) size = (size_t)take_delta(&d, ENTRY_SHARD_SIZE, SHERD_CODED_BYTES_MAX);
    end_take_deltas(&d);
    if ((form & FORM_FIELDS) && !sherd_meta_take_fields(b, m)) in->has_skipped = true;
    out->version = take_version(b, form, ballot);
    m->checksum = sherd_bytes_take_u64(b);
    out->crc = sherd_bytes_take_u32(b);
    sherd_bytes_require(b, is_valid_meta(m));
    if (form & FORM_SHARD)
        out->shard = size > inline_max ? take_frame(b, in, size) : sherd_bytes_take(b, size);
}

/* Keys. A short one leaves out all the bytes with which the last short key began too. */

static size_t shared_bytes(const struct sherd_wire_history *history, struct sherd_bytes key)
{
    const uint8_t *bytes = key.data;
    size_t most = key.size < history->key_size ? key.size : history->key_size, at = 0;

    while (most - at >= sizeof(uint64_t) &&
           memcmp(bytes + at, history->key + at, sizeof(uint64_t)) == 0)
        at += sizeof(uint64_t);
    while (at < most && bytes[at] == history->key[at])
        at++;
    return at;
}

static bool is_short_key(size_t size) { return size != 0 && size <= SHERD_WIRE_SHORT_KEY_MAX; }

static uint8_t *put_next_key(uint8_t *at, struct sherd_wire_history *history,
                             struct sherd_bytes key)
{
    SHERD_ASSERT(key.size <= SHERD_KEY_BYTES_MAX);
    if (!is_short_key(key.size)) return sherd_bytes_put(at, key);

    size_t shared = shared_bytes(history, key);
    struct sherd_bytes rest = {(const uint8_t *)key.data + shared, key.size - shared};

    sherd_bytes_put(history->key, key);
    history->key_size = key.size;
    return sherd_bytes_put(sherd_bytes_put_u8(at, (uint8_t)shared), rest);
}

static struct sherd_bytes take_next_key(struct sherd_bytes_reader *b, struct sherd_wire_reader *in,
                                        size_t size)
{
    if (!is_short_key(size)) return sherd_bytes_take(b, size);

    struct sherd_wire_history *history = &in->history;
    size_t most = size < history->key_size ? size : history->key_size;
    size_t shared = sherd_bytes_take_u8(b);

    sherd_bytes_require(b, shared <= most);
    struct sherd_bytes rest = sherd_bytes_take(b, size - shared);
    if (b->broken) return rest;

    /* One encoding: no byte that could have been shared is sent. */
    sherd_bytes_require(b, shared == most || *(const uint8_t *)rest.data != history->key[shared]);
    uint8_t *key = in->keys[in->key_count++ % SHERD_WIRE_KEYS_KEPT];
    memcpy(key, history->key, sizeof(history->key)); /* a constant size is faster */
    sherd_bytes_put(key + shared, rest);
    sherd_bytes_put(history->key + shared, rest);
    history->key_size = size;
    return shared == 0 ? rest : (struct sherd_bytes){key, size};
}

/* Requests */

static uint8_t *put_request_head(uint8_t *at, struct sherd_wire_history *history,
                                 const struct sherd_request *r, uint16_t has)
{
    at = sherd_bytes_put_u8(at, r->kind);
    at = sherd_bytes_put_u8(at, r->slot);

    struct delta_writer w = begin_put_deltas(at, history->head);
    put_id(&w, r->id);
    if (has & EPOCH) put_delta(&w, HEAD_EPOCH, r->epoch);
    put_delta(&w, REQUEST_FLAGS, r->flags);
    if (has & ACKED) put_delta(&w, REQUEST_ACKED, r->acked);
    if (has & KEY) put_delta(&w, REQUEST_KEY_SIZE, r->key.size);
    at = end_put_deltas(&w);
    return has & KEY ? put_next_key(at, history, r->key) : at;
}

static uint8_t *put_value(uint8_t *at, struct sherd_wire_history *history,
                          const struct sherd_request *r)
{
    const struct sherd_entry e = {.ballot = r->ballot,
                                  .version = r->version,
                                  .meta = r->meta,
                                  .crc = r->crc,
                                  .shard = r->shard};

    at = put_next_entry(at, history, &e, SHERD_SHARD_INLINE_MAX);
    if (r->flags & SHERD_WITH_EXPECT) at = put_ballot(at, r->expect);
    if (!sherd_request_has_home(r)) return at;
    at = sherd_bytes_put_u16(at, r->home.partition);
    return sherd_bytes_put_u32(at, r->home.map_version);
}

static uint8_t *put_list(uint8_t *at, const struct sherd_request *r)
{
    at = sherd_bytes_put_u16(at, r->partition);
    at = sherd_bytes_put_u8(at, r->what);
    at = sherd_bytes_put_u32(at, r->limit);
    return sherd_bytes_put_u16(at, r->records);
}

int sherd_wire_put_request(struct sherd_writer_buffer *out, struct sherd_wire_history *history,
                           const struct sherd_request *r)
{
    uint16_t has = request_fields_of(r->kind);

    SHERD_ASSERT(has != 0 && r->slot < SHERD_SLOTS_MAX);
    if (room(out) < sherd_wire_request_bytes_max(r)) return -ENOBUFS;

    uint8_t *at = put_request_head(out->data + out->size, history, r, has);
    if (has & BALLOT) at = put_next_ballot(at, history, r->ballot);
    if (has & VALUE) at = put_value(at, history, r);
    if (has & LIST) at = put_list(at, r);
    if (has & PARTITION) at = sherd_bytes_put_u16(at, r->partition);
    if ((has & SINCE) || sherd_request_is_sliced(r)) at = sherd_bytes_put_u64(at, r->since);
    if (has & BODY) at = put_body(at, r->body);
    out->size = (size_t)(at - out->data);
    SHERD_ASSERT(out->size <= out->capacity);
    return 0;
}

/* Returns the fields that the kind has. */
static uint16_t take_request_head(struct sherd_bytes_reader *b, struct sherd_wire_reader *in,
                                  struct sherd_request *r)
{
    r->kind = sherd_bytes_take_u8(b);
    r->slot = sherd_bytes_take_u8(b);

    uint16_t has = request_fields_of(r->kind);
    struct delta_reader d = begin_take_deltas(b, in->history.head);
    size_t key_size = 0;

    r->id = take_id(&d);
    if (has & EPOCH) r->epoch = (uint32_t)take_delta(&d, HEAD_EPOCH, UINT32_MAX);
    r->flags = (uint16_t)take_delta(&d, REQUEST_FLAGS, UINT16_MAX);
    if (has & ACKED) r->acked = (uint32_t)take_delta(&d, REQUEST_ACKED, UINT32_MAX);
    if (has & KEY) key_size = (size_t)take_delta(&d, REQUEST_KEY_SIZE, SHERD_KEY_BYTES_MAX);
    end_take_deltas(&d);
    sherd_bytes_require(b, has != 0 && r->slot < SHERD_SLOTS_MAX);
    if ((has & KEY) == 0) return has;
    sherd_bytes_require(b, key_size != 0 || (has & LIST));
    r->key = take_next_key(b, in, key_size);
    return has;
}

static void take_value(struct sherd_bytes_reader *b, struct sherd_wire_reader *in,
                       struct sherd_request *r)
{
    size_t frame = in->next_frame;
    struct sherd_entry e;

    take_next_entry(b, in, SHERD_SHARD_INLINE_MAX, &e);
    sherd_bytes_require(b, !e.committed && !e.has_shard && !e.shed);
    r->ballot = e.ballot;
    r->version = e.version;
    r->meta = e.meta;
    r->crc = e.crc;
    r->shard = e.shard;
    if (in->next_frame != frame) r->shard_frame = (int)frame;
    if (r->flags & SHERD_WITH_EXPECT) r->expect = take_ballot(b);
    if (!sherd_request_has_home(r)) return;
    r->home.partition = sherd_bytes_take_u16(b);
    r->home.map_version = sherd_bytes_take_u32(b);
    sherd_bytes_require(b, r->home.partition < SHERD_PARTITIONS);
}

static void take_list(struct sherd_bytes_reader *b, struct sherd_request *r)
{
    r->partition = sherd_bytes_take_u16(b);
    r->what = sherd_bytes_take_u8(b);
    r->limit = sherd_bytes_take_u32(b);
    r->records = sherd_bytes_take_u16(b);
    sherd_bytes_require(b, r->what <= LIST_LAST);
}

int sherd_wire_next_request(struct sherd_wire_reader *in, struct sherd_request *out)
{
    struct sherd_bytes_reader b;

    int rc = next_record(in, SHERD_REQUESTS, &b);
    if (rc < 0) return rc;

    *out = (struct sherd_request){.shard_frame = -1};
    uint16_t has = take_request_head(&b, in, out);
    if (has & BALLOT) out->ballot = take_next_ballot(&b, &in->history);
    if (has & VALUE) take_value(&b, in, out);
    if (has & LIST) take_list(&b, out);
    if (has & PARTITION) out->partition = sherd_bytes_take_u16(&b);
    sherd_bytes_require(&b, out->partition < SHERD_PARTITIONS);
    if ((has & SINCE) || sherd_request_is_sliced(out)) out->since = sherd_bytes_take_u64(&b);
    if (has & BODY)
        out->body = take_body(&b, has & LIST ? SHERD_KEY_BYTES_MAX : SHERD_MESSAGE_BYTES_MAX);
    if (out->flags & REQUEST_HAS_OPTIONS) skip_options(in, &b);
    out->flags &= REQUEST_HAS_OPTIONS - 1;
    return end_record(in, &b);
}

/* Answers */

size_t sherd_wire_answer_bytes_max(const struct sherd_answer *a)
{
    if (a->kind == SHERD_PAGE) return SHERD_WIRE_PAGE_HEAD_BYTES + a->body.size;

    uint8_t has = answer_fields_of(a->kind);
    size_t size = SHERD_WIRE_ANSWER_FIELDS_MAX + (has & ANSWER_BODY ? a->body.size : 0);

    for (uint8_t i = 0; (has & ENTRIES) && i < a->entry_count; i++) {
        struct sherd_bytes shard = a->entries[i].shard;

        size += SHERD_WIRE_ENTRY_FIELDS_MAX;
        if (shard.data != NULL && shard.size <= sherd_wire_inline_max(a)) size += shard.size;
    }
    return size;
}

/* What precedes a body has a fixed size, so that the body can be written in its place first. */
static uint8_t *put_fixed_head(uint8_t *at, const struct sherd_answer *a, uint8_t has)
{
    at = sherd_bytes_put_u64(at, a->id);
    at = sherd_bytes_put_u32(at, a->epoch);
    at = sherd_bytes_put_u8(at, a->reason);
    if ((has & FENCE) == 0) return at;
    return sherd_bytes_put_u32(sherd_bytes_put_u32(at, a->fence.confirmed), a->fence.collected);
}

static uint8_t *put_answer_head(uint8_t *at, struct sherd_wire_history *history,
                                const struct sherd_answer *a, uint8_t has)
{
    at = sherd_bytes_put_u8(at, a->kind);
    at = sherd_bytes_put_u8(at, a->slot);
    at = sherd_bytes_put_u8(at, a->flags);
    if (has & ANSWER_BODY) return put_fixed_head(at, a, has);

    struct delta_writer w = begin_put_deltas(at, history->head);
    put_id(&w, a->id);
    put_delta(&w, HEAD_EPOCH, a->epoch);
    put_delta(&w, ANSWER_REASON, a->reason);
    if (has & FENCE) put_delta(&w, ANSWER_CONFIRMED, a->fence.confirmed);
    if (has & FENCE) put_delta(&w, ANSWER_COLLECTED, a->fence.collected);
    if (has & ENTRIES) put_delta(&w, ANSWER_ENTRY_COUNT, a->entry_count);
    return end_put_deltas(&w);
}

int sherd_wire_put_answer(struct sherd_writer_buffer *out, struct sherd_wire_history *history,
                          const struct sherd_answer *a)
{
    uint8_t has = answer_fields_of(a->kind);
    uint8_t count = has & ENTRIES ? a->entry_count : 0;

    SHERD_ASSERT(has != 0 && a->slot < SHERD_SLOTS_MAX && count <= SHERD_ENTRIES_MAX);
    if (room(out) < sherd_wire_answer_bytes_max(a)) return -ENOBUFS;

    uint8_t *at = put_answer_head(out->data + out->size, history, a, has);
    if (has & MAP_VERSION) at = sherd_bytes_put_u64(at, a->map_version);
    if (has & MAX) at = put_ballot(at, a->max);
    for (uint8_t i = 0; i < count; i++)
        at = put_next_entry(at, history, &a->entries[i], sherd_wire_inline_max(a));
    if (has & ANSWER_BODY) at = put_body(at, a->body);
    out->size = (size_t)(at - out->data);
    SHERD_ASSERT(out->size <= out->capacity);
    return 0;
}

static void take_fixed_head(struct sherd_bytes_reader *b, uint8_t has, struct sherd_answer *a)
{
    a->id = sherd_bytes_take_u64(b);
    a->epoch = sherd_bytes_take_u32(b);
    a->reason = sherd_bytes_take_u8(b);
    if ((has & FENCE) == 0) return;
    a->fence.confirmed = sherd_bytes_take_u32(b);
    a->fence.collected = sherd_bytes_take_u32(b);
}

static void take_head_deltas(struct sherd_bytes_reader *b, struct sherd_wire_history *history,
                             uint8_t has, struct sherd_answer *a)
{
    struct delta_reader d = begin_take_deltas(b, history->head);

    a->id = take_id(&d);
    a->epoch = (uint32_t)take_delta(&d, HEAD_EPOCH, UINT32_MAX);
    a->reason = (uint8_t)take_delta(&d, ANSWER_REASON, UINT8_MAX);
    if (has & FENCE) a->fence.confirmed = (uint32_t)take_delta(&d, ANSWER_CONFIRMED, UINT32_MAX);
    if (has & FENCE) a->fence.collected = (uint32_t)take_delta(&d, ANSWER_COLLECTED, UINT32_MAX);
    if (has & ENTRIES)
        a->entry_count = (uint8_t)take_delta(&d, ANSWER_ENTRY_COUNT, SHERD_ENTRIES_MAX);
    end_take_deltas(&d);
}

/* Returns the fields that the kind has. */
static uint8_t take_answer_head(struct sherd_bytes_reader *b, struct sherd_wire_history *history,
                                struct sherd_answer *a)
{
    a->kind = sherd_bytes_take_u8(b);
    a->slot = sherd_bytes_take_u8(b);
    a->flags = sherd_bytes_take_u8(b);

    uint8_t has = answer_fields_of(a->kind);
    if (has & ANSWER_BODY)
        take_fixed_head(b, has, a);
    else
        take_head_deltas(b, history, has, a);
    sherd_bytes_require(b, has != 0 && a->slot < SHERD_SLOTS_MAX && a->reason <= REASON_LAST &&
                               a->fence.collected <= a->fence.confirmed);
    return has;
}

int sherd_wire_next_answer(struct sherd_wire_reader *in, struct sherd_answer *out)
{
    struct sherd_bytes_reader b;

    int rc = next_record(in, SHERD_ANSWERS, &b);
    if (rc < 0) return rc;

    /* Not the entries: most answers have one or none, and zeroing a dozen would be the cost. */
    memset(out, 0, offsetof(struct sherd_answer, entries));
    out->body = (struct sherd_bytes){NULL, 0};
    uint8_t has = take_answer_head(&b, &in->history, out);
    if (has & MAP_VERSION) out->map_version = sherd_bytes_take_u64(&b);
    if (has & MAX) out->max = take_ballot(&b);
    for (uint8_t i = 0; i < out->entry_count && !b.broken; i++)
        take_next_entry(&b, in, sherd_wire_inline_max(out), &out->entries[i]);
    if (has & ANSWER_BODY) out->body = take_body(&b, SHERD_MESSAGE_BYTES_MAX);
    if (out->flags & ANSWER_HAS_OPTIONS) skip_options(in, &b);
    out->flags &= ANSWER_HAS_OPTIONS - 1;
    return end_record(in, &b);
}
