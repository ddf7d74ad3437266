/* fake_engine.h - an engine and its listings without a network, for tests of what a server does as
 * a client: calls and operations are kept until the test answers them, listings are scripted. */
#ifndef SHERD_TESTS_FAKE_ENGINE_H
#define SHERD_TESTS_FAKE_ENGINE_H

#include "client/engine/engine.h"
#include "client/engine/listing.h"
#include "tests/support/fake_map.h"

enum { FAKE_CALLS_MAX = 1024, FAKE_OPS_MAX = 512, FAKE_LISTED_MAX = 64 };

struct fake_call {
    bool open; /* not answered yet */
    uint16_t node;
    uint32_t timeout_ms;
    struct sherd_request request; /* key, shard, body: copies */
    uint8_t key[SHERD_KEY_BYTES_MAX];
    uint8_t *bytes; /* of shard or body */
    sherd_call_done *done;
    void *context;
};

struct sherd_engine {
    const struct sherd_map *map;
    bool silent[SHERD_NODES_MAX];
    bool unready[SHERD_NODES_MAX]; /* reachable, as far as is known; but nothing can be sent */
    bool keeper_gone;              /* calls to the keeper: -ENOTCONN */
    bool has_summaries;            /* else calls for them: -ENOTCONN */
    bool doubts_keeper;
    int connect_error;
    uint64_t life, sought; /* at every endpoint; what was looked for last */
    int64_t clock_offset_ms;
    uint64_t time_ms;
    unsigned taken; /* maps taken over */
    size_t call_count, op_count;
    struct fake_call calls[FAKE_CALLS_MAX];
    struct sherd_op *ops[FAKE_OPS_MAX]; /* NULL: finished */
    sherd_push_handler *push;
    void *push_context;

    /* What the next listings hand out, whatever they ask for. */
    struct sherd_listed listed[FAKE_LISTED_MAX];
    size_t listed_count;
    enum sherd_listing_state end; /* after the last key: END, STALE, FAILED, or WAIT for ever */
    uint32_t heard, epoch;
    bool clients;          /* the nodes serve some */
    unsigned pages_asked;  /* each key is a page of its own; so is the wait for ever */
    uint16_t page_records; /* of the last one */
    unsigned nodes_asked;  /* for each */
    unsigned listings_open, listings_opened;
    struct sherd_listing_options options; /* of the last one opened */
};

extern int fake_engine_open_error; /* negative: sherd_engine_open() fails with it */

struct sherd_engine *fake_engine_new(void);
void fake_engine_free(struct sherd_engine *e);

/* The first open call of this kind, or NULL. */
struct fake_call *fake_call(struct sherd_engine *e, uint8_t kind);
unsigned fake_call_count(const struct sherd_engine *e, uint8_t kind);
/* NULL: no answer came. */
void fake_answer(struct fake_call *call, const struct sherd_answer *answer);
/* ... of this kind, without more in it. */
void fake_answer_kind(struct fake_call *call, uint8_t kind);

/* Operations submitted and not finished; the first of them finishes. */
unsigned fake_op_count(const struct sherd_engine *e);
struct sherd_op *fake_op(struct sherd_engine *e, enum sherd_op_kind kind); /* it must be of this */
void fake_finish(struct sherd_engine *e, enum sherd_outcome outcome);

#endif
