/* backlog.h - the keys that this node has yet to settle (write.h), each once.
 *
 * It is only a list of hints: the journal has the data, and the finder brings back what a restart
 * or a full backlog has dropped.
 *
 * Each write gets one attempt without a pause. Keys that have failed wait in a queue of their own,
 * which pauses as a whole, so they hold up no others. The owner locks. */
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
    bool has_failed; /* since its last write; it says which queue the key is in */
    bool is_taken;
    bool was_added_again; /* since it was taken */
    bool was_written;     /* likewise */
    bool was_found;       /* by the finder */
    uint8_t name[];
};

struct sherd_backlog_queue {
    TAILQ_HEAD(, sherd_backlog_item) waiting;
    uint32_t taken;
    bool is_failing; /* then one key at a time finds out for all */
};

/* The keys of one namespace. */
struct sherd_backlog_lane {
    struct sherd_backlog_queue fresh, failed;
    uint16_t ns;
    uint32_t count;    /* with those that are taken; 0: the lane is free */
    uint32_t pause_ms; /* of `failed` */
    uint64_t resume_us;
};

/* All zero is a valid start. */
struct sherd_backlog {
    struct sherd_backlog_lane lanes[SHERD_NAMESPACES_MAX];
    LIST_HEAD(, sherd_backlog_item) buckets[SHERD_BACKLOG_BUCKETS];
    size_t count, bytes, taken, failed;
    size_t next_lane;
};

void sherd_backlog_fini(struct sherd_backlog *b);

/* Copies the key, which has just been written unless it `was_found`. Returns false if there is no
 * space for it. */
bool sherd_backlog_add(struct sherd_backlog *b, const struct sherd_origin_key *key, bool was_found);

/* Returns a key that is due, which the caller must give back, or NULL. */
struct sherd_backlog_item *sherd_backlog_take(struct sherd_backlog *b, uint64_t now_us);

/* With the outcome of its settling. */
void sherd_backlog_give_back(struct sherd_backlog *b, struct sherd_backlog_item *item,
                             enum sherd_outcome outcome, uint64_t now_us);

#endif
