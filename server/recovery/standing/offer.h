/* offer.h - before a node drops what it has retained of a partition, it offers its shards of lost
 * values to the slot's present holder (coord/map/retained.h). Belongs to the background thread.
 *
 * One partition at a time: it lists that holder's keys. For each marker it reads its own record,
 * inserts the remnant there, and repairs the key, which brings the value back if that was enough.
 */
#ifndef SHERD_SERVER_RECOVERY_STANDING_OFFER_H
#define SHERD_SERVER_RECOVERY_STANDING_OFFER_H

#include "client/engine/listing.h"
#include "server/recovery/sealed.h"

/* Zero is a valid start. */
struct sherd_offer {
    const struct sherd_turn *turn;
    struct sherd_listing *listing; /* NULL: no partition is being looked through */
    struct sherd_listed listed;
    struct sherd_meta marker; /* of the listed key */
    uint64_t due_ms;
    uint32_t epoch, size;
    uint16_t partition, holder;
    uint8_t slot;
    bool releases; /* the node then drops them; else it reports that it may */
    bool is_waiting, has_failed;
};

/* Returns whether it has more to do at once. */
bool sherd_offer_turn(struct sherd_offer *o, struct sherd_sealed *sealed,
                      const struct sherd_turn *t);
void sherd_offer_fini(struct sherd_offer *o);

#endif
