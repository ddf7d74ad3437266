/* chunk_writer.h - the chunks of one upload: fills and sends them, checks them, or deletes them.
 *
 * It holds SHERD_CHUNKS_AHEAD chunks at most, and never polls. A function that returns false has
 * to wait for an operation. Call it again after `wake`, until it returns true. */
#ifndef SHERD_CLIENT_API_CHUNK_WRITER_H
#define SHERD_CLIENT_API_CHUNK_WRITER_H

#include "client/api/chunks.h"

/* How long a write that ended FULL has waited for space. Zero if it has not. */
struct sherd_room_wait {
    uint64_t until_us, again_us;
};

/* A chunk that is being filled, or is on its way. */
struct sherd_chunk_buffer {
    struct sherd_chunk_op write;
    uint8_t *bytes;
    size_t size, capacity;
    unsigned retries;
    struct sherd_room_wait room;
};

/* The owner sets the first group of members, `ns`, `is_cached` and `name` before the first chunk is
 * sent, and zeroes the rest. */
struct sherd_chunk_writer {
    struct sherd_engine *engine;
    void (*wake)(void *context); /* called from a poll when an operation has ended */
    void *context;
    uint64_t end_us; /* nothing is tried again after this time */
    uint32_t ns;
    bool is_cached;
    struct sherd_chunk name; /* of all chunks, but for the index */

    enum sherd_outcome outcome; /* other than OK: the upload has failed. The owner may set it */
    uint32_t sent;              /* chunks */
    uint32_t fitting;           /* chunks for which the probe has found space */
    uint8_t shards_missing;     /* of the chunk that lacked most */
    struct sherd_chunk_buffer buffers[SHERD_CHUNKS_AHEAD];

    struct sherd_alarm alarm; /* ends a pause before a write is tried again */

    struct sherd_chunk_op single; /* the probe, or the read or write of a copy */
    bool is_probing, is_copying;
    struct sherd_value copy; /* the chunk that is being copied */
    uint32_t copied;         /* chunks */

    struct sherd_chunk_op *looks; /* one for each chunk while they are checked */
    bool is_second_check;

    struct sherd_chunk_op deletion;
    uint64_t deleting_until_us; /* 0: deleting has not begun */
};

/* Frees the memory. Nothing may be under way, unless the engine was closed. */
void sherd_chunk_writer_fini(struct sherd_chunk_writer *w);

/* Lets go of all writes and checks that are under way. A deletion goes on. */
void sherd_chunk_writer_stop(struct sherd_chunk_writer *w);

/* Asks the nodes whether a value of this size could ever fit. If not, it sets `outcome` to FULL,
 * unless the value `may_shrink`. A cache evicts only a little for chunks beyond what fits. */
bool sherd_chunk_writer_probe(struct sherd_chunk_writer *w, uint64_t size, bool may_shrink);

/* A write that has ended FULL is tried again for a few seconds, because the chunks of a replaced
 * value may be about to go. This waits for the pause to end, and then sets *is_again. */
bool sherd_chunk_writer_await_room(struct sherd_chunk_writer *w, enum sherd_outcome outcome,
                                   struct sherd_room_wait *room, bool *is_again);

/* The bytes that have not been sent yet. */
struct sherd_bytes sherd_chunk_writer_unsent(const struct sherd_chunk_writer *w);

/* Moves as much from *more into the current chunk as fits. Waits until its buffer is free. */
bool sherd_chunk_writer_fill(struct sherd_chunk_writer *w, struct sherd_bytes *more);

/* Sends the current chunk, and begins the next one. */
void sherd_chunk_writer_send(struct sherd_chunk_writer *w);

/* Whether the write of some chunk has not ended yet. */
bool sherd_chunk_writer_is_sending(const struct sherd_chunk_writer *w);

/* Waits until all chunks that were sent have their quorum, or one has failed. */
bool sherd_chunk_writer_settle(struct sherd_chunk_writer *w);

/* Checks that all chunks are still there, and then sets *outcome: LOST if one is not. Damage that
 * no node has found yet is not seen. */
bool sherd_chunk_writer_check(struct sherd_chunk_writer *w, uint32_t timeout_ms,
                              enum sherd_outcome *outcome);

/* Copies all chunks to the name with this stamp, and then sets *outcome. After OK that is the
 * writer's name. After a failure, the next call with the same stamp resumes the copying. */
bool sherd_chunk_writer_rename(struct sherd_chunk_writer *w, uint64_t stamp,
                               enum sherd_outcome *outcome);

/* Tells the nodes that the upload with this stamp has ended. It has taken effect as `version`, or
 * never will if that is zero. They free its chunks if it is not the value. */
void sherd_chunk_writer_announce_end(const struct sherd_chunk_writer *w, uint64_t stamp,
                                     struct sherd_version version);

/* Deletes the chunks, for 4 s at most. The servers collect what is left (PROTOCOL 8). */
bool sherd_chunk_writer_delete(struct sherd_chunk_writer *w);

/* Lets go of the deletion that is under way, if there is one. */
void sherd_chunk_writer_stop_deleting(struct sherd_chunk_writer *w);

#endif
