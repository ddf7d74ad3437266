/* membership.h - the keeper's decisions: which map comes next (PROTOCOL 7). Pure.
 *
 * The owner (the keeper's thread, or the simulator) reports what nodes say and the time; the
 * machine answers with a new map to be made durable and then published, or with LIVE.
 *
 *     BOOT --all nodes heard, --init--> SEALING --enough sealed--> LIVE --a node lost its state,
 *                                          ^                         |   a learner is rebuilt,
 *                                          '-------------------------'   a node is out too long,
 *                                                                        a scan is done (no seal)
 *
 * A keeper that has lost its file does not BOOT: PROVISIONAL, FENCE, then SEALING or LIVE
 * (takeover.h).
 *
 * One map may change many partitions at once: several nodes lost, several learners done. A map that
 * never became live may be followed by another; its epochs are then dropped from `open`, since
 * nothing was ever stored in them. */
#ifndef SHERD_COORD_MEMBERSHIP_MEMBERSHIP_H
#define SHERD_COORD_MEMBERSHIP_MEMBERSHIP_H

#include <sherd/base.h>

#include "coord/balance/balance.h"
#include "coord/balance/progress.h"
#include "coord/base/strain.h"
#include "coord/map/map.h"
#include "coord/membership/audit.h"
#include "coord/membership/move_state.h"
#include "coord/wire/message.h"

enum {
    SHERD_PAST_LIVES = 4,
    SHERD_ALIVE_MS = 1000, /* a node heard within this long may be given a slot, or its vote back */
    SHERD_STARTING_MS = 500, /* so long it counts that a node said it is opening its store */
    SHERD_READABLE_MS = 500, /* so long a map waits for its write quorum, before r seals will do */
    SHERD_BATCH_MS = 5000, /* what is done in part, of learners and scans, shares a map this often:
                              each new epoch stops its partitions for some ms */
    SHERD_NEEDED_AFTER_MS = 2000, /* the product's needed_after_ms */
    SHERD_URGENT_MS = 500,        /* ... or this often, where nobody can write without it */
    SHERD_SEAL_MS = 5000, /* ... but not before, while the last map is not live: maps that follow
                             one another faster than nodes can seal them would never be */
};

/* What a node says of itself in a HEARTBEAT. Bit sets over partitions. */
struct sherd_report {
    uint16_t node;
    uint64_t incarnation; /* random, of the node's memory as a whole */
    uint64_t cluster;     /* of the map it holds; 0: none, and then map_version is 0 too */
    uint64_t map_version; /* the newest map it holds: it has sealed this one */
    uint64_t live;        /* the newest version that it knows to be live */
    uint64_t endpoint;    /* hash of the one that it listens on (newcomer.h) */
    uint64_t serial;      /* of its store (server/node/serial.h); 0: that is in memory */
    uint64_t lease_term;  /* of the keeper's lease, if it could take that over; otherwise 0 */
    uint64_t mount;       /* as in struct sherd_node */
    uint32_t term;        /* of the map it holds */
    uint16_t partitions;  /* of that map; the sets below have no bits beyond */
    bool is_store_lost;   /* the operator says so of the one that it had before (newcomer.h) */
    bool is_in_memory;    /* it has no disk, even if it has a `serial` from a memory image */
    bool refuses;    /* its store takes no changes now: it answers reads, and can seal nothing */
    bool is_sealing; /* it has been given a newer map, and may yet seal that */
    bool is_serving; /* clients are reading or writing */
    bool is_unconfirmed; /* its store may be an old copy (PROTOCOL 7.13) */
    bool is_full;    /* lately it had no room for a shard that it is to hold */
    uint8_t pressed_tiers; /* bits by enum sherd_tier: tombstones take space that caches need */
    struct sherd_strain strain;
    struct sherd_settings configured; /* the shared settings in its configuration */
    /* Work finished in the epoch that the partition has in map_version. The node clears these bits
     * of a partition when it seals a map in which the partition has another epoch, or gives the
     * node another incarnation there; a map that changes neither leaves them. The target of a
     * move sets `rebuilt` when it has nearly caught up, and `scanned` when its copy equals the
     * frozen holder's records. It clears both when the move is frozen or thawed, too. */
    uint8_t rebuilt[SHERD_PARTITIONS / 8]; /* I am learner there, and hold every shard */
    uint8_t scanned[SHERD_PARTITIONS / 8]; /* I scanned it (PROTOCOL 7.6) */
    /* I was rebuilt there before a restart, and lack what came while I was down until I am again.
     * Beside `rebuilt` it means nothing. */
    uint8_t was_rebuilt[SHERD_PARTITIONS / 8];
    /* What map_version gave me to remember there is damaged: I do not answer for it any more, and
     * wait to be given another incarnation. */
    uint8_t forgotten[SHERD_PARTITIONS / 8];
    /* I hold a ballot or floor of the partition's epoch in map_version that is far in the future.
     * Only a new epoch lets writers pass it. */
    uint8_t frozen[SHERD_PARTITIONS / 8];
    uint8_t retained[SHERD_PARTITIONS]; /* whose shards my store has (retained.h) */
};

/* Processes of a node that were slow to open its store, since it last ran for vacate_after_ms. */
struct sherd_starts {
    uint32_t count;
    uint64_t id;       /* of the last */
    uint64_t until_ms; /* that is still at it */
    uint64_t ran_ms;   /* since it began */
};

struct sherd_member {
    uint64_t heard_ms;    /* monotonic; 0: never since the keeper started */
    uint64_t silent_ms;   /* so long others were heard, and not this one, nor that it starts */
    uint64_t down_ms;     /* the same, including the time in which it opens its store */
    uint64_t behind_ms;   /* so long it was heard, and did not seal what most others did:
                             its disk fails, or hangs */
    uint64_t incarnation; /* as last reported; 0: never heard */
    uint64_t endpoint;    /* likewise, as a hash; before that, as recalled */
    uint64_t map_version; /* sealed */
    uint64_t sealed_ms;   /* when the keeper first heard that */
    bool has_disk;        /* as last reported */
    uint64_t mount;       /* likewise */
    bool is_sealing;      /* likewise */
    bool refuses;         /* likewise ... */
    uint64_t refuses_ms;  /* ... for so long */
    bool is_serving;      /* as last reported */
    bool is_unconfirmed;  /* likewise */
    bool is_full;         /* likewise */
    uint64_t full_ms;
    uint8_t pressed_tiers;            /* as last reported */
    struct sherd_settings configured; /* likewise */
    struct sherd_strain strain;       /* likewise */
    struct sherd_starts starts;
    uint64_t shunned_until_ms;       /* counts as full, though nothing was tried lately */
    uint64_t past[SHERD_PAST_LIVES]; /* incarnations that it had before; a report from one of them
                                        was delayed, and is ignored */
    uint8_t rebuilt[SHERD_PARTITIONS / 8];
    uint8_t scanned[SHERD_PARTITIONS / 8];
    uint8_t was_rebuilt[SHERD_PARTITIONS / 8];
    uint8_t frozen[SHERD_PARTITIONS / 8];
    uint8_t retained[SHERD_PARTITIONS];
    uint32_t forgotten[SHERD_PARTITIONS]; /* slot incarnations; 0: none, it is as it should be */
};

static inline bool sherd_member_is_alive(const struct sherd_member *m, uint64_t now_ms)
{
    return m->heard_ms != 0 && (now_ms <= m->heard_ms || now_ms - m->heard_ms <= SHERD_ALIVE_MS);
}

static inline bool sherd_member_had(const struct sherd_member *m, uint64_t incarnation)
{
    for (int i = 0; i < SHERD_PAST_LIVES; i++)
        if (m->past[i] == incarnation) return true;
    return false;
}

static inline bool sherd_member_is_starting(const struct sherd_member *m, uint64_t now_ms)
{
    return now_ms < m->starts.until_ms;
}

/* Whether it can seal a map now, and so be given a slot. */
static inline bool sherd_member_can_seal(const struct sherd_member *m, uint64_t now_ms)
{
    return !m->refuses && sherd_member_is_alive(m, now_ms);
}

/* What an operator wants of the namespaces. */
enum sherd_namespace_action {
    SHERD_NAMESPACE_CREATE = 1,
    SHERD_NAMESPACE_SET,
    SHERD_NAMESPACE_DROP
};

struct sherd_namespace_change {
    uint8_t action;            /* enum sherd_namespace_action; 0: none */
    struct sherd_namespace ns; /* its name, and all that can be chosen */
    uint16_t rules;            /* enum sherd_namespace_rule: what SET takes of `ns` */
};

struct sherd_membership_config {
    uint32_t vacate_after_ms; /* 30000: PROTOCOL 7.7, and member.silent_ms */
    uint32_t move_after_ms;   /* a node with a disk keeps its slots so long, if writes can go on */
    uint32_t needed_after_ms; /* a partition that suffers from a node's absence waits only so long;
                                more than SHERD_ALIVE_MS. 0: it waits for vacate_after_ms */
    bool init;                /* no map yet, and told to make the first one */
    bool provisional;         /* the file is lost: the map, if any, is a node's (takeover.h) */
    bool republish;           /* the owner changed nodes[] of the map it gave (more nodes, other
                                 endpoints, zones, weights): say so in a new map */
    bool rebalances;          /* start the planned moves that even out the nodes (move.h) */
    uint64_t cluster;         /* random id for the first map */
};

/* What the owner must do after a step; at most one of them. */
enum sherd_membership_effects {
    SHERD_MEMBERSHIP_PUBLISH = 1, /* `next` is a new map: make it durable, then commit() it and SEAL
                                     it to all nodes */
    SHERD_MEMBERSHIP_LIVE = 2,    /* the current map is live (map->live says so already): make that
                                     durable, then tell all */
    SHERD_MEMBERSHIP_FENCE = 3,   /* the provisional map will do: make the fence of it, as it was
                                     published (sherd_takeover_fence), make that durable, and init()
                                     with it, as after a restart */
};

struct sherd_membership {
    struct sherd_membership_config config;
    struct sherd_map *map;   /* current; version 0: none yet. Owner's memory; both have room for as
                                many partitions as may come */
    struct sherd_map *next;  /* scratch for the map being made */
    uint64_t now_ms, map_ms; /* of the last call, of the last map */
    uint64_t live_heard;     /* the newest version that a node knew to be live */
    uint64_t began_ms;       /* of the first call */
    uint64_t
        loss_ms; /* when it last heard a new life, something forgotten, or a node that was out */
    uint64_t made_or_dropped; /* the last map that did so to a namespace, or may have */
    bool is_sealed;           /* by most nodes: who has not cannot */
    uint64_t due_ms;          /* since when the next one is due; 0: it is not */
    uint64_t batch_ms;        /* of the last one that admits or cleans */
    bool is_batch;            /* so does `next` */
    uint8_t accepted[SHERD_PARTITIONS / 8]; /* losses that the operator accepted */
    struct sherd_namespace_change change;   /* to be in the next map */
    bool has_setting;                       /* likewise ... */
    struct sherd_setting_change setting;    /* ... this one */
    bool holds[SHERD_NODES_MAX];            /* a slot in `map` */
    uint16_t audit_count;                   /* of `audits`, that are not NONE */
    uint64_t last_audit;                    /* id */
    struct sherd_audit audits[SHERD_PARTITIONS];
    struct sherd_move_state moves;
    struct sherd_member members[SHERD_NODES_MAX];
    bool has_pause, pause; /* the next map is to have `pause` as is_rebalance_paused */
    struct sherd_move_pace pace;
    struct sherd_balance balance; /* valid if moves.is_planned */
};

/* `map` is the one read from the keeper's file, or a node's (`provisional`), or one with version 0
 * that has the configured nodes (id, endpoint, zone, weight) and `default` (sherd_map_begin).
 * map->live says whether it was live. Both maps stay the owner's. */
void sherd_membership_init(struct sherd_membership *m, const struct sherd_membership_config *config,
                           struct sherd_map *map, struct sherd_map *next);

/* After init(): where nodes were before the owner changed nodes[], and may still run. */
void sherd_membership_recall_endpoints(struct sherd_membership *m, const struct sherd_map *before);

/* Whether the node holds no map, or the keeper's, or one that this comes from. */
bool sherd_membership_knows_map(const struct sherd_membership *m, const struct sherd_report *r);

/* A heartbeat came in. Reports that do not fit (unknown node, another cluster) are ignored:
 * false. Likewise one of a map that the keeper's does not come from, such as a newer one. */
bool sherd_membership_hear(struct sherd_membership *m, const struct sherd_report *r,
                           uint64_t now_ms);

/* The node at the endpoint with this hash (newcomer.h), if there is one, is opening its store. `id`
 * tells its processes apart. */
void sherd_membership_hear_starting(struct sherd_membership *m, uint64_t endpoint, uint64_t id,
                                    uint64_t now_ms);

/* Decides; returns 0 or one of enum sherd_membership_effects. Call after hear() and every 10 ms,
 * and again at once after an effect. After PUBLISH the owner fills next->predecessor, encodes,
 * syncs, and calls commit(); one that cannot simply does not commit, and is told again. */
int sherd_membership_step(struct sherd_membership *m, uint64_t now_ms);

/* The published map is durable: it becomes current. */
void sherd_membership_commit(struct sherd_membership *m);

/* The verdict of m->audits[index], which must have been the same audit since the first key was
 * looked at. */
void sherd_membership_audited(struct sherd_membership *m, uint16_t index, bool has_passed);

/* It could not be carried out, and is tried again later; its state stays. */
void sherd_membership_put_off_audit(struct sherd_membership *m, uint16_t index);

/* How many are in this state, which is not NONE. */
unsigned sherd_membership_count_audits(const struct sherd_membership *m,
                                       enum sherd_audit_state state);

/* The operator accepts the loss: partitions marked lost begin anew, empty, at the next step, and
 * audits that have failed count as passed. False, and nothing changes, during a takeover: what is
 * lost is known only at its end. */
bool sherd_membership_accept_loss(struct sherd_membership *m);

/* Takes up what an operator wants, for the next map. NONE: it will be in there, unless a node that
 * it needs is gone by then. Else nothing changes: BAD (a limit), EXISTS, MISSING (no such
 * namespace), NODES (too few are here for its code, or of `default`), FULL (too many namespaces),
 * SEALING: not now, try again. */
enum sherd_reason sherd_membership_change(struct sherd_membership *m,
                                          const struct sherd_namespace_change *change,
                                          uint64_t now_ms);

/* Takes up a change of a setting, for the next map. NONE: it will be in there. Else nothing
 * changes: BAD (no such setting or value, or a shared one for one node), MISSING (no such node),
 * NODES (more copies than nodes), SEALING: not now, try again. */
enum sherd_reason sherd_membership_configure(struct sherd_membership *m,
                                             const struct sherd_setting_change *change);

/* Pauses or resumes planned moves with the next map. NONE, or SEALING: not now, try again. */
enum sherd_reason sherd_membership_pause(struct sherd_membership *m, bool is_paused);

/* Whether a map later than `live` still waits for seals (for status). */
bool sherd_membership_is_sealing(const struct sherd_membership *m);

#endif
