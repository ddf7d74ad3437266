/* serial.h - how a store on disk finds out that it is an old copy of itself (PROTOCOL 7.13). Pure.
 *
 * It keeps a number, which its heartbeats tell once that is durable; the keeper and the other nodes
 * answer with the highest that they have heard of this store. The number grows only when one of
 * them has heard it, and once the store is confirmed (confirmation.h). So a store that lost nothing
 * is never told a higher one, unless a copy of it runs in its place; and an old copy cannot catch
 * up by running. The idea is that of update sequence numbers in Active Directory ("USN rollback").
 */
#ifndef SHERD_SERVER_NODE_SERIAL_H
#define SHERD_SERVER_NODE_SERIAL_H

#include <stdbool.h>
#include <stdint.h>

enum { SHERD_SERIAL_EVERY_MS = 1000 }; /* at most so often a note is saved for it alone */

struct sherd_serial {
    uint64_t own;        /* of the note that is saved in this turn, or was last */
    uint64_t opened;     /* `own` when this process opened the store; 0: it began empty */
    uint64_t heard;      /* the highest that the keeper or a node has named */
    uint64_t next_ms;    /* monotonic: it is not due before */
    bool is_on_disk;     /* or was, as an image; else there are no copies, and it stays 0 */
    bool is_unconfirmed; /* it is from before this process, and may be an old copy */
    bool has_changes;    /* records may have changed since it grew */
    bool accepts_older;  /* the operator wants this store, even if it is an old copy */
};

static inline void sherd_serial_hear(struct sherd_serial *s, uint64_t heard)
{
    if (s->is_on_disk && heard > s->heard) s->heard = heard;
}

static inline bool sherd_serial_is_behind(const struct sherd_serial *s)
{
    return s->heard > s->own;
}

/* Nothing may be served from such a store. */
static inline bool sherd_serial_is_refused(const struct sherd_serial *s)
{
    return sherd_serial_is_behind(s) && !s->accepts_older;
}

static inline bool sherd_serial_may_grow(const struct sherd_serial *s)
{
    return s->is_on_disk && !s->is_unconfirmed && s->heard >= s->own && !sherd_serial_is_refused(s);
}

/* Whether the note is to be saved for its sake. */
static inline bool sherd_serial_is_due(const struct sherd_serial *s, uint64_t now_ms)
{
    return (s->has_changes || sherd_serial_is_behind(s)) && now_ms >= s->next_ms &&
           sherd_serial_may_grow(s);
}

/* Before a save of the note. A copy that is accepted must pass the original, which may be one
 * above what was heard. A faulty keeper may name the highest number. */
static inline void sherd_serial_grow(struct sherd_serial *s, uint64_t now_ms)
{
    uint64_t step = sherd_serial_is_behind(s) ? 2 : 1;

    if (!sherd_serial_may_grow(s)) return;
    s->own = s->heard < UINT64_MAX - step ? s->heard + step : UINT64_MAX;
    s->has_changes = false;
    s->next_ms = now_ms + SHERD_SERIAL_EVERY_MS;
}

#endif
