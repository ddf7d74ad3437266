/* node.h - a node with real stores and a sealed map, for tests of the ordered index. */
#ifndef SHERD_TESTS_UNIT_SERVER_INDEX_NODE_H
#define SHERD_TESTS_UNIT_SERVER_INDEX_NODE_H

#include "coord/wire/ordered.h"
#include "tests/unit/server/service/rig.h"

enum { NODE_PARTITIONS = 4 };

extern struct rig *rig;

/* `store` is "lmdb" or "memory". The namespace `default` is ordered. */
void node_open(const char *store);
void node_close(void);
void node_restart(void);

/* Ends a turn as the service does. Returns the result of the sync. */
int node_end_turn(void);

/* Seals a map with this rule, and ends the turn. */
void node_set_ordered(bool is_ordered);

enum node_entry { NODE_VALUE, NODE_TOMBSTONE, NODE_UNDECIDED };

/* Gives a key that has no record one entry. */
void node_put(struct sherd_bytes key, enum node_entry kind);
void node_forget(struct sherd_bytes key);

/* The page lasts until the next question. */
enum sherd_reason node_ask(const struct sherd_ordered_query *q, const struct sherd_rights *rights,
                           struct sherd_ordered_page *out);

static inline struct sherd_bytes text(const char *s) { return (struct sherd_bytes){s, strlen(s)}; }

#endif
