/* pass.h - one walk over one partition, all voters' answers side by side (PROTOCOL 7.5, 7.6).
 *
 * REBUILD   this node is learner: for each key that certainly has a value, its own shard is made
 *           from k others that give its checksum, and inserted beneath whatever newer is undecided
 *           here; of parity that others have shed, and of what has expired and was freed, the entry
 *           alone. Shards that it has retained are reused, and stale entries are discarded; in a
 *           salvage that is all (coord/map/retained.h)
 * SCAN      closes older epochs: every key that is not held alike by all voters is repaired, as far
 *           as they have room
 * CATCH_UP  the same, for this node's sake: it was away, or was asked to look. It ends at once
 *           if the summaries of all voters agree (catch_up/agreement.h)
 *
 * What is in doubt becomes a REPAIR operation, which finishes what is undecided. A pass is DONE
 * only if nothing was left in doubt, but what coord/operation/rebuild.h allows; otherwise AGAIN:
 * the owner repeats it later, from as far as it came. A large partition may take longer than all
 * its nodes are punctual. What was inserted stays, so that a repeated pass finds it held. */
#ifndef SHERD_SERVER_RECOVERY_PASS_H
#define SHERD_SERVER_RECOVERY_PASS_H

#include "client/engine/listing.h"
#include "client/value/codes.h"
#include "server/recovery/catch_up/agreement.h"
#include "server/recovery/sealed.h"
#include "server/recovery/throttle.h"

enum sherd_pass_state {
    SHERD_PASS_IDLE,
    SHERD_PASS_RUNNING,
    SHERD_PASS_DONE,
    SHERD_PASS_AGAIN, /* a new epoch or incarnation, a silent voter, a key in doubt, no room */
};

/* The largest value, and its padding. */
enum { SHERD_PASS_SCRATCH_BYTES = SHERD_CODED_BYTES_MAX + SHERD_SLOTS_MAX };

/* What passes share. */
struct sherd_pass_tools {
    struct sherd_codes codes; /* of the map's namespaces */
    uint8_t *scratch;         /* SHERD_PASS_SCRATCH_BYTES */
    struct sherd_throttle throttle;
};

/* What the owner says at the start. */
struct sherd_pass_order {
    enum sherd_pass_kind kind;
    uint16_t partition;
    uint64_t since;           /* of a catch-up: only keys with an entry from this clock on */
    struct sherd_bytes after; /* only keys behind this one; copied */
    bool takes_unverified;    /* values that give no checksum are rebuilt, from any k voters */
    bool trusts_summaries;    /* of a catch-up: it need not read what the voters agree on */
};

enum { SHERD_PASS_INSERTS_MAX = 256 };

struct sherd_pass_insert {
    struct sherd_pass *pass;
    struct sherd_pass_insert *next_free;
    size_t size;
};

struct sherd_pass_key {
    size_t size; /* 0: none yet */
    uint8_t bytes[SHERD_KEY_BYTES_MAX];
};

struct sherd_pass {
    struct sherd_pass_tools *tools;
    const struct sherd_turn *turn; /* this turn's, while it lasts */
    struct sherd_ecc *ecc;         /* of the value that is being rebuilt */
    enum sherd_pass_kind kind;
    enum sherd_pass_state state;
    uint16_t partition;
    uint8_t slot;  /* own */
    bool reuses;   /* the store has most shards already: pages are fetched without any */
    bool salvages; /* it only discards */
    uint32_t epoch, incarnation;
    uint32_t heard; /* voters that answered every page; at the end */

    struct sherd_agreement agreement;
    struct sherd_listing *listing;
    struct sherd_listed listed;
    struct sherd_round round;
    bool is_asking; /* its answers are to come */
    bool ended;     /* no more keys */
    bool failed;    /* cannot become DONE any more */
    bool met_full;  /* the own store had no room for a shard: the rest is not fetched */
    uint32_t unresolved;
    struct sherd_pass_key reached; /* up to this one enough voters were heard ... */
    uint32_t whole_heard;          /* ... such as these */
    struct sherd_pass_key settled; /* up to this one, nothing is left undone either */
    /* By a scan: keys that q voters hold, and that the others cannot be given. */
    uint32_t left_to_catch_up;
    uint32_t unverified;   /* values whose first k shards did not give their checksum */
    bool takes_unverified; /* as ordered */
    uint32_t unverifiable; /* of the unresolved: nor did those of all holders, in a repair */
    size_t verified_bytes; /* of values, in this turn */
    unsigned inserting, repairing, discarding; /* in flight */
    size_t insert_bytes;
    struct sherd_pass_insert inserts[SHERD_PASS_INSERTS_MAX];
    struct sherd_pass_insert *free_insert;

    uint64_t keys, bytes; /* for the owner: looked at; shards made anew */
    uint64_t made;        /* ... how many shards */
};

/* Begins; `pass` must be idle. 0, or what the listing's opening says (-ENOMEM, ...). */
int sherd_pass_start(struct sherd_pass *pass, const struct sherd_pass_order *order,
                     const struct sherd_sealed *sealed, const struct sherd_turn *t);

/* Moves on by a bounded number of keys. Returns whether it could go on at once. */
bool sherd_pass_turn(struct sherd_pass *pass, const struct sherd_sealed *sealed,
                     const struct sherd_turn *t);

/* Of one that is over: whether it would be DONE but for unverifiable values. */
bool sherd_pass_left_only_unverifiable(const struct sherd_pass *pass,
                                       const struct sherd_sealed *sealed);

/* DONE or AGAIN --> IDLE. */
void sherd_pass_reset(struct sherd_pass *pass);
/* In any state, before the engine is closed. */
void sherd_pass_fini(struct sherd_pass *pass);

#endif
