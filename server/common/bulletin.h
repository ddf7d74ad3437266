/* bulletin.h - hands a thread's statistics to the monitor, without a lock on either side.
 *
 * The monitor asks. The owner of the numbers looks in its periodic work whether they are wanted,
 * and posts them, so they cost nothing while nobody scrapes. All zero is a valid start. */
#ifndef SHERD_SERVER_COMMON_BULLETIN_H
#define SHERD_SERVER_COMMON_BULLETIN_H

#include <stdatomic.h>
#include <stdlib.h>

struct sherd_bulletin {
    _Atomic bool is_wanted;
    char *_Atomic text;
};

static inline bool sherd_bulletin_is_wanted(const struct sherd_bulletin *b) { return b->is_wanted; }

/* Takes `text`, which is from malloc() or NULL. */
static inline void sherd_bulletin_post(struct sherd_bulletin *b, char *text)
{
    free(atomic_exchange(&b->text, text));
    b->is_wanted = false;
}

/* Returns what was posted, for free(), or NULL. */
static inline char *sherd_bulletin_take(struct sherd_bulletin *b)
{
    return atomic_exchange(&b->text, NULL);
}

static inline void sherd_bulletin_ask(struct sherd_bulletin *b) { b->is_wanted = true; }

#endif
