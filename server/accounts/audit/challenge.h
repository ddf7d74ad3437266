/* challenge.h - has one node produce its shard of one key.
 *
 * The peers say which version counts and what its checksum is. The node passes if its shard and
 * k - 1 of theirs decode to a value with that checksum, so the node's own CRC proves nothing. A
 * node that fails is asked a second time, since a write may have been under way. The reads do not
 * make the value warmer in a cache. */
#ifndef SHERD_SERVER_ACCOUNTS_AUDIT_CHALLENGE_H
#define SHERD_SERVER_ACCOUNTS_AUDIT_CHALLENGE_H

#include "client/engine/engine.h"
#include "client/value/codes.h"
#include "client/value/pieces.h"

enum sherd_challenge_result {
    SHERD_CHALLENGE_WAIT, /* step again after a poll of the engine */
    SHERD_CHALLENGE_PASSED,
    SHERD_CHALLENGE_FAILED,
    SHERD_CHALLENGE_VOID, /* the value has changed, or the peers cannot tell */
};

/* Zero it before its first use. It can be used again after each result. */
struct sherd_challenge {
    uint64_t bytes; /* of the shards that it has fetched */

    struct sherd_engine *engine;
    struct sherd_bytes key;
    uint16_t node;
    uint8_t slot, k, m;
    unsigned waiting;
    bool is_void, is_repeated;
    struct sherd_entry newest; /* the newest committed entry of the peers, without its shard */
    struct sherd_ballot failed_version;
    struct sherd_pieces pieces;
    struct sherd_codes codes;
    struct sherd_challenge_call {
        struct sherd_challenge *challenge;
        uint8_t slot;
    } calls[SHERD_SLOTS_MAX];
};

/* The engine must have a map. The key is as nodes know it, and is borrowed until the result. */
void sherd_challenge_begin(struct sherd_challenge *c, struct sherd_engine *engine, uint16_t node,
                           struct sherd_bytes key);
enum sherd_challenge_result sherd_challenge_step(struct sherd_challenge *c);
void sherd_challenge_fini(struct sherd_challenge *c);

#endif
