/* nodes.h - questions to single nodes or to the keeper, and what a client knows about the servers
 * at its nodes' endpoints. */
#ifndef SHERD_CLIENT_API_NODES_H
#define SHERD_CLIENT_API_NODES_H

#include <sherd/sherd.h>

/* A question to one node, and what came of it. */
struct sherd_question {
    uint8_t kind, want; /* enum sherd_message_kind: of the request, of the answer hoped for */
    uint16_t node;
    struct sherd_bytes body;
    bool is_pinned; /* a change that is meant for one map only; for another, DENIED with EPOCH */
    bool is_sent, done;
    bool was_lost;              /* it was sent at least once without getting an answer */
    uint64_t again_us;          /* it is not sent before this */
    uint64_t for_map;           /* of a change: the version that the keeper has named; 0: ours */
    enum sherd_outcome outcome; /* DENIED: another answer, or a refused key; see `reason` */
    uint8_t reason;
    uint64_t map_version; /* of SEALED; without an answer, the one that a change was sent for */
    char *text;           /* of STATS_ARE or RESULT; malloc'ed, the caller's */
    size_t text_size;     /* without the closing zero */
};

/* All at once: each waits for its connection first, then for the answer. NO_QUORUM: neither came in
 * time; but UNCERTAIN if a change was sent. A request that a keeper leaves unanswered goes
 * to its successor, unless it is NAMESPACE. A server that refuses this client as a whole is not
 * waited for: the outcome is INCOMPATIBLE, or DENIED with the reason DENIED. 0, or negative errno.
 */
int sherd_nodes_ask(struct sherd_client *c, struct sherd_question *list, size_t count);

/* The same with a deadline on the monotonic clock, in place of the client's timeout. */
int sherd_nodes_ask_until(struct sherd_client *c, struct sherd_question *list, size_t count,
                          uint64_t end_us);

/* Waits until the reachable nodes follow the client's map, which it must have, so that a new client
 * gets no older one. It gives up silently at `end_us`. 0, or negative errno. */
int sherd_nodes_await_map(struct sherd_client *c, uint64_t end_us);

/* Whether more of the nodes' endpoints lead to servers of another cluster than to reachable servers
 * of this one. The client must have a map. */
bool sherd_nodes_are_mostly_foreign(const struct sherd_client *c);

/* Marks the nodes of a list such as "0,2,5-8", in SHERD_NODES_MAX flags. False: it is no such list.
 */
bool sherd_nodes_parse(const char *text, bool *out);

#endif
