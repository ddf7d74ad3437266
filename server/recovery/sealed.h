/* sealed.h - the map that this node has sealed, and what it reports of it to the keeper.
 *
 * A newer map, from wherever it came, is offered here; it is sealed into the own service first, and
 * becomes the background thread's map only when the service says SEALED. So what is reported is
 * true: the node answers no older epoch any more. Bits of finished work belong to the epoch and the
 * own incarnation that a partition has in the sealed map, and go with them. */
#ifndef SHERD_SERVER_RECOVERY_SEALED_H
#define SHERD_SERVER_RECOVERY_SEALED_H

#include "coord/membership/membership.h"
#include "server/common/bits.h"
#include "server/recovery/turn.h"

struct sherd_sealed {
    struct sherd_report report; /* map_version and live: as sealed */
    struct sherd_map *map;      /* NULL: none yet. Changes only in sherd_sealed_turn */
    uint8_t *bytes;             /* its encoded form */
    size_t size;
    bool urgent; /* the keeper is to hear the report soon: it has news, or was asked for; whoever
                    sends it clears this */

    struct sherd_map *next; /* offered, not yet sealed; NULL: none */
    uint8_t *next_bytes;    /* its encoded form */
    size_t next_size;
    uint64_t told_version;   /* newest that the own service said to have sealed */
    uint32_t seals_in_doubt; /* asked for since `map`, and not refused */
    unsigned doublings;      /* of the time that the service has for an answer */
    uint64_t live_offered, live_told;
    bool seal_asked, live_asked; /* requests to the own service in flight */
    uint64_t now_ms;             /* of the turn */
    uint64_t seal_retry_ms, live_retry_ms;
};

void sherd_sealed_init(struct sherd_sealed *s, uint16_t self, uint64_t incarnation);
void sherd_sealed_fini(struct sherd_sealed *s);

/* An encoded map; copied, if it is newer than all seen. 0, -EBADMSG, -EPROTO (of another cluster,
 * or of a takeover that has missed one which may be sealed), -ENOMEM. */
int sherd_sealed_offer(struct sherd_sealed *s, struct sherd_bytes encoded);
/* The map that the service has from before a restart, if any, and what it knows to be live. Neither
 * is told again, so the first report has both, also where a newer map comes at once. Errors: as
 * sherd_sealed_offer. */
int sherd_sealed_resume(struct sherd_sealed *s, struct sherd_bytes encoded, uint64_t live);
/* Epochs up to `version` are live. */
void sherd_sealed_offer_live(struct sherd_sealed *s, uint64_t version);

/* Moves on. Returns whether the map, or what is live of it, changed. */
bool sherd_sealed_turn(struct sherd_sealed *s, const struct sherd_turn *t);

/* What the service has forgotten (signals.h), as far as the sealed map speaks of it. Returns
 * whether that is news: then own slots have changed. */
bool sherd_sealed_note_forgotten(struct sherd_sealed *s, const struct sherd_signals *signals);

/* The newest version known here, sealed or about to be. 0: none. */
uint64_t sherd_sealed_newest(const struct sherd_sealed *s);
/* Whether a peer's map is to follow that (sherd_map_is_needed). */
bool sherd_sealed_needs(const struct sherd_sealed *s, const struct sherd_map *map);

/* The own slot in partition `index` of the sealed map, or -1: none, or one given to an earlier life
 * of this node, or to a memory that it has forgotten. */
int sherd_sealed_own_slot(const struct sherd_sealed *s, uint16_t index);
/* The move in partition `index` whose target is this incarnation of the node, or NULL. */
const struct sherd_move *sherd_sealed_incoming(const struct sherd_sealed *s, uint16_t index);
/* Whether the partition's epoch is sealed, live and not lost: work on it makes sense. */
bool sherd_sealed_is_open(const struct sherd_sealed *s, uint16_t index);
/* Whether the key's partition is open, and all its holders answer: else a repair would fail. */
bool sherd_sealed_hears_holders(const struct sherd_sealed *s, const struct sherd_turn *t,
                                struct sherd_bytes key);

/* sherd_map_is_dropped_for_good(), by what is sealed here. */
static inline bool sherd_sealed_is_dropped(const struct sherd_sealed *s, struct sherd_bytes key)
{
    return s->map && sherd_map_is_dropped_for_good(s->map, s->report.live, key);
}

/* Work that was finished in `epoch` of a partition; ignored when that is not its epoch now. A
 * rebuild is also told to the service, which saves it: after a restart it is `was_rebuilt`. */
void sherd_sealed_set_rebuilt(struct sherd_sealed *s, uint16_t index, uint32_t epoch,
                              struct sherd_signals *signals);
void sherd_sealed_set_scanned(struct sherd_sealed *s, uint16_t index, uint32_t epoch);

/* How far the copy for that move is, in the sealed map's freeze (PROTOCOL 7.15). */
void sherd_sealed_set_copied(struct sherd_sealed *s, uint16_t index, bool is_caught_up,
                             bool is_complete);

#endif
