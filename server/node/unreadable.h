/* unreadable.h - for how long the disk has not given the shards of a key (records.c). Pure.
 *
 * Each key is timed by itself: short faults of a disk must not add up to a long one. Beyond some
 * thousand keys at a time there may be no place; until there is, each refusal asks for a repair. */
#ifndef SHERD_SERVER_NODE_UNREADABLE_H
#define SHERD_SERVER_NODE_UNREADABLE_H

#include <stdbool.h>
#include <stdint.h>

enum {
    SHERD_UNREADABLE_ROWS = 256,
    SHERD_UNREADABLE_WAYS = 16,           /* places in each */
    SHERD_UNREADABLE_GAP_MS = 60000,      /* a repair that fails tries again sooner */
    SHERD_UNREADABLE_LASTING_MS = 600000, /* then a value that cannot be repaired may be LOST */
};

/* All zero at first. */
struct sherd_unreadable {
    bool is_any; /* or was, ever */
    struct sherd_unreadable_key {
        uint64_t hash, first_ms, last_ms; /* monotonic; 0: the place is free */
    } rows[SHERD_UNREADABLE_ROWS][SHERD_UNREADABLE_WAYS];
};

enum sherd_unreadable_age {
    SHERD_UNREADABLE_NEW,
    SHERD_UNREADABLE_KNOWN,
    SHERD_UNREADABLE_LASTING,
    SHERD_UNREADABLE_UNTIMED,
};

/* By the upper bits: the lower ones are the same in all of a partition. */
static inline struct sherd_unreadable_key *sherd_unreadable_row(struct sherd_unreadable *u,
                                                                uint64_t hash)
{
    return u->rows[(hash >> 32) % SHERD_UNREADABLE_ROWS];
}

static inline enum sherd_unreadable_age sherd_unreadable_note(struct sherd_unreadable *u,
                                                              uint64_t hash, uint64_t now_ms)
{
    struct sherd_unreadable_key *row = sherd_unreadable_row(u, hash), *vacant = NULL;

    u->is_any = true;
    for (struct sherd_unreadable_key *k = row; k < row + SHERD_UNREADABLE_WAYS; k++) {
        if (k->last_ms == 0 || now_ms - k->last_ms > SHERD_UNREADABLE_GAP_MS) {
            vacant = k;
        } else if (k->hash == hash) {
            k->last_ms = now_ms;
            return now_ms - k->first_ms > SHERD_UNREADABLE_LASTING_MS ? SHERD_UNREADABLE_LASTING
                                                                      : SHERD_UNREADABLE_KNOWN;
        }
    }
    if (!vacant) return SHERD_UNREADABLE_UNTIMED;
    *vacant = (struct sherd_unreadable_key){hash, now_ms, now_ms};
    return SHERD_UNREADABLE_NEW;
}

/* The disk has given them. */
static inline void sherd_unreadable_forget(struct sherd_unreadable *u, uint64_t hash)
{
    struct sherd_unreadable_key *row = sherd_unreadable_row(u, hash);

    for (unsigned i = 0; u->is_any && i < SHERD_UNREADABLE_WAYS; i++)
        if (row[i].hash == hash) row[i] = (struct sherd_unreadable_key){0};
}

#endif
