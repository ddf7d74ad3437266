/* outbox.h - the messages of one session leave in their order, large ones when the node has given
 * credit for them (docs/formats.md, "Credit"). Until then they, and all behind them, are held here.
 *
 * `e` is the session's envelope; its number and count are filled in. Errors are those of
 * sherd_batch_send(): that message is lost, as it may be on the network. */
#ifndef SHERD_CLIENT_NET_OUTBOX_H
#define SHERD_CLIENT_NET_OUTBOX_H

#include "client/net/transport.h"

/* Zero it before first use. */
struct sherd_outbox {
    uint64_t number;       /* of the last message that left */
    uint64_t used, credit; /* bytes since the session began; credit 0: the node sets no limit */
    uint64_t reserve_us;   /* when credit for the first one is asked for, or asked for again */
    bool has_withdrawn;    /* the RESERVE for `first` was taken back once */
    struct sherd_held *first, *last;
};

/* Sends the batch or holds it. It is empty afterwards, whatever is returned. */
int sherd_outbox_put(struct sherd_outbox *o, const struct sherd_route *route,
                     struct sherd_envelope *e, struct sherd_batch *batch);

/* Sends what is held as far as the credit goes, and asks for more. */
int sherd_outbox_advance(struct sherd_outbox *o, const struct sherd_route *route,
                         struct sherd_envelope *e, uint64_t now_us);

/* Takes back what was asked for, until the next advance. Once for a message: who went to the end of
 * the node's queue with each short call would never get to its head. */
void sherd_outbox_withdraw(struct sherd_outbox *o, const struct sherd_route *route,
                           struct sherd_envelope *e);

/* Drops what is held, and begins anew. */
void sherd_outbox_reset(struct sherd_outbox *o);

static inline void sherd_outbox_raise_credit(struct sherd_outbox *o, uint64_t credit)
{
    if (credit > o->credit) o->credit = credit;
}

static inline bool sherd_outbox_is_holding(const struct sherd_outbox *o) { return o->first; }

#endif
