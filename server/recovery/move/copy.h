/* copy.h - copies the records of one slot that moves to this node (PROTOCOL 7.15).
 *
 * A run compares the whole range of hashes, page by page, and then follows the holder's changes.
 * It has one request under way at a time. If anything is lost or refused, a new run begins, which
 * transfers only what still differs. So nothing needs to be saved for a restart. */
#ifndef SHERD_SERVER_RECOVERY_MOVE_COPY_H
#define SHERD_SERVER_RECOVERY_MOVE_COPY_H

#include "coord/wire/mirror.h"
#include "server/recovery/throttle.h"
#include "server/recovery/turn.h"

/* Set the first group, and zero the rest. It must not move. */
struct sherd_copy {
    const struct sherd_turn *turn;
    struct sherd_throttle *throttle;
    uint16_t partition;
    uint16_t holder;
    uint32_t incarnation; /* of the move */
    uint32_t frozen_in;   /* of the sealed map; the owner keeps it up to date */

    bool is_caught_up;    /* few changes are left */
    uint32_t complete_in; /* the freeze in which it equals the holder's, durably; 0: none */

    uint64_t run;     /* 0: a new one is to begin */
    uint64_t from;    /* the first hash that it has not compared */
    bool is_compared; /* there is none */
    uint8_t step;     /* enum sherd_mirror_step: being asked, or to be asked again; 0: none */
    uint8_t source;   /* the step that brought `page` */
    bool is_asking;
    uint8_t *body; /* of the step's request */
    size_t body_size;
    struct sherd_mirror_page page; /* the last one; its items are not valid */
    struct sherd_round round;
    uint64_t due_ms;
    unsigned failures; /* in a row */
};

void sherd_copy_fini(struct sherd_copy *copy);

/* Whether it is in the middle of comparing a page, and so holds memory. */
bool sherd_copy_is_comparing(const struct sherd_copy *copy);

/* Sends the next request, if one is due. It begins to compare a page only if `may_compare`. Changes
 * are never held back: they come no faster than clients write. Returns in how many ms it wants its
 * next turn. */
uint32_t sherd_copy_turn(struct sherd_copy *copy, bool may_compare);

#endif
