/* unreadable.h - for how long the disk has not given the shards of a key (records.c). Pure.
 *
 * Each key is timed by itself: short faults of a disk must not add up to a long one. A key whose
 * place is taken is not timed until that is free. */
#ifndef SHERD_SERVER_UNREADABLE_H
#define SHERD_SERVER_UNREADABLE_H

#include <stdbool.h>
#include <stdint.h>

enum {
    SHERD_UNREADABLE_PLACES = 4096,
    SHERD_UNREADABLE_GAP_MS = 60000,      /* a repair that fails tries again sooner */
    SHERD_UNREADABLE_LASTING_MS = 600000, /* then a value that cannot be repaired may be LOST */
};

/* All zero at first. */
struct sherd_unreadable {
    bool is_any; /* or was, ever */
    struct sherd_unreadable_key {
        uint64_t hash, first_ms, last_ms; /* monotonic; 0: the place is free */
    } places[SHERD_UNREADABLE_PLACES];
};

enum sherd_unreadable_age {
    SHERD_UNREADABLE_NEW,
    SHERD_UNREADABLE_KNOWN,
    SHERD_UNREADABLE_LASTING,
    SHERD_UNREADABLE_UNTIMED,
};

/* By the upper bits: the lower ones are the same in all of a partition. */
static inline struct sherd_unreadable_key *sherd_unreadable_place(struct sherd_unreadable *u,
                                                                  uint64_t hash)
{
    return &u->places[(hash >> 32) % SHERD_UNREADABLE_PLACES];
}

static inline enum sherd_unreadable_age sherd_unreadable_note(struct sherd_unreadable *u,
                                                              uint64_t hash, uint64_t now_ms)
{
    struct sherd_unreadable_key *k = sherd_unreadable_place(u, hash);

    u->is_any = true;
    if (k->last_ms == 0 || now_ms - k->last_ms > SHERD_UNREADABLE_GAP_MS) {
        *k = (struct sherd_unreadable_key){hash, now_ms, now_ms};
        return SHERD_UNREADABLE_NEW;
    }
    if (k->hash != hash) return SHERD_UNREADABLE_UNTIMED;
    k->last_ms = now_ms;
    return now_ms - k->first_ms > SHERD_UNREADABLE_LASTING_MS ? SHERD_UNREADABLE_LASTING
                                                              : SHERD_UNREADABLE_KNOWN;
}

/* The disk has given them. */
static inline void sherd_unreadable_forget(struct sherd_unreadable *u, uint64_t hash)
{
    struct sherd_unreadable_key *k = sherd_unreadable_place(u, hash);

    if (u->is_any && k->hash == hash) *k = (struct sherd_unreadable_key){0};
}

#endif
