/* backlog.h - the keys that this node has yet to settle (write.h), each once.
 *
 * It is only a list of hints: the journal has the data, and the finder brings back what a restart
 * or a full backlog has dropped. A namespace whose origin fails pauses as a whole. The owner locks.
 */
#ifndef SHERD_SERVER_ORIGIN_BACKLOG_H
#define SHERD_SERVER_ORIGIN_BACKLOG_H

#include "server/origin/job.h"

enum { SHERD_BACKLOG_BUCKETS = 4096 };

struct sherd_backlog_item {
    TAILQ_ENTRY(sherd_backlog_item) link;
    LIST_ENTRY(sherd_backlog_item) bucket_link;
    struct sherd_backlog_lane *lane;
    struct sherd_origin_key key;
    uint64_t due_us;
    bool was_added_again; /* since it was taken */
    uint8_t name[];
};

/* The keys of one namespace. */
struct sherd_backlog_lane {
    TAILQ_HEAD(, sherd_backlog_item) waiting;
    uint16_t ns;
    uint32_t count; /* with those that are taken; 0: the lane is free */
    uint32_t taken;
    uint32_t pause_ms; /* 0 unless the last flush has failed */
    uint64_t resume_us;
};

/* All zero is a valid start. */
struct sherd_backlog {
    struct sherd_backlog_lane lanes[SHERD_NAMESPACES_MAX];
    LIST_HEAD(, sherd_backlog_item) buckets[SHERD_BACKLOG_BUCKETS];
    size_t count, bytes, taken;
    size_t next_lane;
};

void sherd_backlog_fini(struct sherd_backlog *b);

/* Copies the key. Returns false if there is no space for it. */
bool sherd_backlog_add(struct sherd_backlog *b, const struct sherd_origin_key *key);

/* Returns a key that is due, which the caller must give back, or NULL. */
struct sherd_backlog_item *sherd_backlog_take(struct sherd_backlog *b, uint64_t now_us);

/* With the outcome of its settling. */
void sherd_backlog_give_back(struct sherd_backlog *b, struct sherd_backlog_item *item,
                             enum sherd_outcome outcome, uint64_t now_us);

#endif
