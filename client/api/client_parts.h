/* client_parts.h - the inside of a client handle, for the files of the public calls. */
#ifndef SHERD_CLIENT_API_CLIENT_PARTS_H
#define SHERD_CLIENT_API_CLIENT_PARTS_H

#include "client/engine/engine.h"

enum {
    SHERD_DEFAULT_TIMEOUT_MS = 5000,
    SHERD_POLL_MS = 20,     /* between two looks for what no poll tells */
    SHERD_CHUNKS_AHEAD = 3, /* of one value, on the way at a time */
};

struct sherd_client {
    struct sherd_engine *engine;
    uint32_t timeout_ms;
    uint16_t uploads;       /* in chunks, so far */
    unsigned watches;       /* that were not ended */
    struct sherd_txn *txns; /* that have something under way, or were not ended */
};

struct sherd_engine *sherd_client_engine(const struct sherd_client *c);
uint32_t sherd_client_timeout_ms(const struct sherd_client *c);
void sherd_client_set_timeout_ms(struct sherd_client *c, uint32_t timeout_ms);

/* Frees the transactions that were not ended. After sherd_engine_close(). */
void sherd_txns_fini(struct sherd_client *c);

/* Whether callers may use this key. */
bool sherd_client_is_key(struct sherd_bytes key);

/* Polls until the operation has ended; one that never will, since polling fails, is let go of.
 * 0, or negative errno of poll. */
int sherd_client_wait(struct sherd_client *c, struct sherd_op *op);

/* The number of the client's own namespace, for `ns` of an operation: one that is dropped and made
 * anew has another. 0: there is no map yet, or it is in none. */
uint32_t sherd_client_namespace(const struct sherd_client *c);

/* A question to one node, and what came of it. */
struct sherd_question {
    uint8_t kind, want; /* enum sherd_message_kind: of the request, of the answer hoped for */
    uint16_t node;
    struct sherd_bytes body;
    bool is_sent, done;
    uint64_t for_map;           /* of a change: the version that the keeper has named; 0: ours */
    enum sherd_outcome outcome; /* DENIED: another answer; `reason` says why */
    uint8_t reason;
    uint64_t map_version; /* of SEALED */
    char *text;           /* of STATS_ARE; malloc'ed, the caller's */
};

/* All at once: each waits for its connection first, then for the answer. NO_QUORUM: neither came in
 * time; but UNCERTAIN if a change was sent. 0, or negative errno. */
int sherd_client_ask(struct sherd_client *c, struct sherd_question *list, size_t count);

/* *out is the newest map, or NULL: none came in time. It has the namespace, if there is one; after
 * a pause it is asked for (sherd_engine_catch_up). The cluster's time is waited for, too. 0, or
 * negative errno of poll. */
int sherd_client_wait_for_map(struct sherd_client *c, uint32_t timeout_ms,
                              const struct sherd_map **out);

#endif
