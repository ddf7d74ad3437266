/* wire.h - messages to and from bytes.
 *
 * One ZeroMQ message is frame 0 = envelope and records, followed by one frame for each shard that
 * is too large to travel inline, in the order of the records that name them. Everything is
 * little-endian, without padding. Decoding trusts nothing: every length is checked against the
 * frame, every count, flag and enum against its limit, and what is not understood is -EBADMSG.
 * Each record is coded against those before it in its message, and against nothing else. Decoded
 * views point into the frames, except for keys (sherd_wire_next_request). A message has one
 * encoding: what was decoded encodes to the same bytes. The layout in full: docs/formats.md. */
#ifndef SHERD_COORD_WIRE_WIRE_H
#define SHERD_COORD_WIRE_WIRE_H

#include "coord/wire/message.h"

enum { SHERD_WIRE_MAGIC = 0x6873 /* "sh" */, SHERD_WIRE_VERSION = 4 };

enum sherd_envelope_type { SHERD_REQUESTS = 1, SHERD_ANSWERS = 2 };

/* Frame 0 begins with this (SHERD_ENVELOPE_BYTES): u16 magic, u8 wire version, u8 type, u32 record
 * count, then the five u64 in this order. */
struct sherd_envelope {
    uint8_t type;         /* enum sherd_envelope_type */
    uint32_t count;       /* records that follow, at most SHERD_RECORDS_MAX */
    uint64_t session;     /* random, new on every connection; answers echo it */
    uint64_t number;      /* requests: of the message in its session, from 1; answers: the credit */
    uint64_t incarnation; /* requests: the receiver's, as the sender knows it, 0: not known;
                             answers: the sender's own */
    uint64_t map_version; /* newest map that the sender has */
    uint64_t clock;       /* sender's hybrid logical clock */
    uint8_t version;      /* to be written, as agreed (versions.h); 0: SHERD_WIRE_VERSION */
};

enum { SHERD_ENVELOPE_BYTES = 48 };

/* Bytes being written: the caller owns `data`; `size` never passes `capacity`. */
struct sherd_writer_buffer {
    uint8_t *data;
    size_t size, capacity;
};

enum {
    SHERD_WIRE_GROUP_NUMBERS = 8,
    SHERD_WIRE_SHORT_KEY_MAX = 128, /* longer keys share no prefix */
    SHERD_WIRE_KEYS_KEPT = 32,
    /* The most that a record takes beside its key, shards, body and entries. */
    SHERD_WIRE_REQUEST_FIELDS_MAX = 176,
    SHERD_WIRE_ANSWER_FIELDS_MAX = 64,
    SHERD_WIRE_ENTRY_FIELDS_MAX = 112,
    SHERD_WIRE_PAGE_HEAD_BYTES = 28, /* exactly: what comes before the body of a PAGE */
};

/* What the records of a message have said so far, which the next record does not repeat. A writer
 * must zero it for each message, and pass the same one for all records of that message. */
struct sherd_wire_history {
    uint64_t head[SHERD_WIRE_GROUP_NUMBERS], entry[SHERD_WIRE_GROUP_NUMBERS];
    size_t key_size;
    uint8_t key[SHERD_WIRE_SHORT_KEY_MAX]; /* the last short key */
};

/* Whether a request's shard of this size travels as a frame of its own. */
static inline bool sherd_wire_is_framed(size_t shard_size)
{
    return shard_size > SHERD_SHARD_INLINE_MAX;
}

/* The room that a request needs. It does not count a shard that travels as a frame. */
static inline size_t sherd_wire_request_bytes_max(const struct sherd_request *r)
{
    return SHERD_WIRE_REQUEST_FIELDS_MAX + r->key.size + r->body.size +
           (sherd_wire_is_framed(r->shard.size) ? 0 : r->shard.size);
}

/* The largest shard that this answer has inline. A frame takes as long as copies of some 64 KiB do,
 * but no memory: the node chooses. */
static inline size_t sherd_wire_inline_max(const struct sherd_answer *a)
{
    return a->flags & SHERD_ANSWER_FRAMED ? SHERD_SHARD_SMALL_MAX : SHERD_SHARD_INLINE_MAX;
}

/* The room that an answer needs. It does not count shards that travel as frames. For a PAGE it is
 * exact, so a buffer that holds the body in its place already need not grow and move. */
size_t sherd_wire_answer_bytes_max(const struct sherd_answer *a);

static inline bool sherd_answer_is_denied(const struct sherd_answer *a)
{
    return a->kind == SHERD_NACK && a->reason == SHERD_REASON_DENIED;
}

/* The credit that a message of so many bytes, in all its frames, uses. */
static inline size_t sherd_wire_credit_of(size_t bytes)
{
    return bytes > SHERD_MESSAGE_FREE_MAX ? bytes : 0;
}

/* All writers return 0, or -ENOBUFS without the room named above: then nothing was changed. A kind
 * that is not theirs, or a size, slot or count beyond its limit, is a programmer error (asserted).
 * Fields that the kind does not carry are ignored. A shard travels if its `data` is not NULL.
 * One that travels as a frame is not copied: the caller sends it after frame 0, in order. */
int sherd_wire_put_envelope(struct sherd_writer_buffer *out, const struct sherd_envelope *e);
/* Sets the count of an envelope already written at the start of `data`. */
void sherd_wire_set_count(uint8_t *data, uint32_t count);
int sherd_wire_put_request(struct sherd_writer_buffer *out, struct sherd_wire_history *history,
                           const struct sherd_request *r);

/* A body comes last. If it is in that place of *out already, it stays there. */
int sherd_wire_put_answer(struct sherd_writer_buffer *out, struct sherd_wire_history *history,
                          const struct sherd_answer *a);

/* A message being read. frames[0] is the envelope's frame; more are framed shards. */
struct sherd_wire_reader {
    const struct sherd_bytes *frames;
    size_t frame_count;
    size_t next_frame; /* the next framed shard */
    size_t at;         /* in frame 0 */
    uint32_t left;     /* records not read yet */
    uint8_t type;      /* enum sherd_envelope_type: which of the two next functions may be used */
    bool has_skipped;  /* fields of a later release */
    struct sherd_wire_history history;
    size_t key_count;                                             /* of the short keys so far */
    uint8_t keys[SHERD_WIRE_KEYS_KEPT][SHERD_WIRE_SHORT_KEY_MAX]; /* the last of those */
};

/* Reads the envelope. -EBADMSG: not ours, or beyond a limit. */
int sherd_wire_open(struct sherd_wire_reader *in, const struct sherd_bytes *frames,
                    size_t frame_count, struct sherd_envelope *out);

/* The next record: 0, -ENODATA at the end (also checks that nothing is left over: then -EBADMSG),
 * -EBADMSG. After -EBADMSG the rest of the message cannot be read, and *out is undefined. What the
 * kind does not carry is zero; a version left out is the ballot; key_hash is 0. Of an answer's
 * entries only the first entry_count are written. The answers' reader refuses requests, and the
 * other way round.
 *
 * A request's key may point into the reader, which keeps those of the last SHERD_WIRE_KEYS_KEPT
 * requests. A caller that needs a key for longer must copy it. */
int sherd_wire_next_request(struct sherd_wire_reader *in, struct sherd_request *out);
int sherd_wire_next_answer(struct sherd_wire_reader *in, struct sherd_answer *out);

/* The items of a PAGE's body: a key and the entries that a node holds under it (shards are always
 * inline here). put: 0 or -ENOBUFS. next: 0, -ENODATA, -EBADMSG; `at` starts at 0, and only a good
 * item moves it. */
int sherd_wire_put_item(struct sherd_writer_buffer *out, struct sherd_bytes key,
                        const struct sherd_entry *entries, uint8_t count);
int sherd_wire_next_item(struct sherd_bytes body, size_t *at, struct sherd_bytes *key,
                         struct sherd_entry *entries /* SHERD_ENTRIES_MAX */, uint8_t *count);
size_t sherd_wire_item_bytes(struct sherd_bytes key, const struct sherd_entry *entries,
                             uint8_t count);

#endif
