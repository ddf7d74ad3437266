/* choose.h - what a set of answers says about one key (PROTOCOL 4, 7.4). Pure arithmetic.
 *
 * Answers of nodes in the partition's current epoch are folded into the ballots that they show;
 * choose() then looks from the highest ballot down. It never needs to be told who votes: only a
 * slot whose incarnation is the one listed for an epoch counts toward that epoch's quorums, and a
 * learner's incarnation is listed for none.
 *
 * Where many attempts have failed, a node has no place for the entries of further ones. A proposal
 * marked SHERD_META_WHOLE then takes the place of all undecided entries below it, as in plain
 * Paxos. One copy of it can be decoded, and it is never passed over, so nobody misses what it
 * replaced. */
#ifndef SHERD_COORD_OPERATION_CHOOSE_H
#define SHERD_COORD_OPERATION_CHOOSE_H

#include "coord/base/record.h"
#include "coord/map/map.h"

/* One ballot that somebody showed. Slot sets. */
struct sherd_seen {
    struct sherd_ballot ballot, version;
    struct sherd_meta meta;
    uint32_t holds;     /* show this ballot */
    uint32_t committed; /* ... as committed */
    uint32_t shards;    /* ... with an intact shard */
    uint32_t pieces;    /* ... whose bytes came with the answer */
    uint32_t shed;      /* ... without their shard, on purpose */
};

struct sherd_answers {
    uint32_t heard; /* slots that answered in the current epoch */
    uint16_t count, capacity;
    bool overflow; /* more distinct ballots than fit: the lowest were forgotten */
    /* Of the answers' fences (PROTOCOL 8). */
    uint32_t confirmed_least; /* among those that showed an entry */
    uint32_t confirmed_most, collected_most;
    struct sherd_seen *seen; /* descending by ballot; borrowed */
};

/* None yet, with room for `capacity` ballots, which need not be initialized. */
static inline struct sherd_answers sherd_answers_in(struct sherd_seen *room, uint16_t capacity)
{
    return (struct sherd_answers){
        .seen = room, .capacity = capacity, .confirmed_least = UINT32_MAX};
}

/* Whether it waits for the decision of a transaction: then it is POSSIBLE as long as it may have
 * its quorum, and never COMPLETE before its COMMIT (PROTOCOL 6). */
static inline bool sherd_seen_is_provisional(const struct sherd_seen *s)
{
    return s->committed == 0 && (s->meta.flags & SHERD_META_PROVISIONAL) != 0;
}

/* Folds one node's answer in. A second answer of the same slot is added to the first: what a node
 * has shown once counts, since the node then calls it exposed (participant.h). */
void sherd_answers_add(struct sherd_answers *a, uint8_t slot, const struct sherd_entry *entries,
                       uint8_t count);

/* Notes the fence that came with an answer. */
static inline void sherd_answers_add_fence(struct sherd_answers *a, struct sherd_fence fence,
                                           bool has_entries)
{
    if (has_entries && fence.confirmed < a->confirmed_least) a->confirmed_least = fence.confirmed;
    if (fence.confirmed > a->confirmed_most) a->confirmed_most = fence.confirmed;
    if (fence.collected > a->collected_most) a->collected_most = fence.collected;
}

/* Whether the shards of two entries can be decoded together, whatever their ballots. */
static inline bool sherd_seen_shares_shards(const struct sherd_seen *a, const struct sherd_seen *b)
{
    return sherd_ballot_equal(a->version, b->version) && a->meta.k == b->meta.k;
}

/* What the answers have of the shards of one entry. */
struct sherd_supply {
    uint32_t shards; /* slots with an intact one */
    uint32_t pieces; /* ... whose bytes came with an answer */
};

struct sherd_supply sherd_answers_supply(const struct sherd_answers *a,
                                         const struct sherd_seen *of);

/* Whose copies of an entry count, and how many of them complete it. */
struct sherd_write_set {
    uint32_t members;
    uint8_t need;
};

static inline struct sherd_write_set sherd_write_set_of(const struct sherd_meta *meta,
                                                        uint32_t voters, struct sherd_quorum quorum)
{
    uint32_t members = voters & ~meta->left_out;
    int unpromised = 2 * (quorum.n - quorum.lenient) + 1;

    /* Only older stores have such entries, and their conditional writes needed so many. */
    if (meta->flags & SHERD_META_CONDITIONAL && meta->flags & SHERD_META_LENIENT &&
        unpromised > quorum.lenient)
        return (struct sherd_write_set){members, (uint8_t)unpromised};

    uint8_t count = sherd_slots_count(members);

    if (meta->flags & SHERD_META_LENIENT) return (struct sherd_write_set){members, quorum.lenient};
    return (struct sherd_write_set){members, count > quorum.q ? count : quorum.q};
}

enum sherd_verdict {
    SHERD_CHOICE_WAIT,     /* more answers are needed */
    SHERD_CHOICE_COMPLETE, /* `seen` is the newest complete value, or NULL: the key has none */
    SHERD_CHOICE_POSSIBLE, /* `seen` may be complete: finish it before anything else is said. Of a
                              transaction's and what stands above it: the transaction's */
    SHERD_CHOICE_LOST, /* every voter answered, and it still cannot be told, or not be rebuilt */
};

struct sherd_choice {
    enum sherd_verdict verdict;
    const struct sherd_seen *seen;    /* of COMPLETE and POSSIBLE; points into the answers */
    const struct sherd_seen *settled; /* of both: the newest that is complete, or NULL */
    uint32_t shards;                  /* slots with an intact shard of its version and code */
    uint32_t pieces;                  /* ... whose bytes came with an answer */
    bool lacks_shards;                /* of LOST: `seen` is what stands, and only that is amiss */
    uint16_t passed_over;             /* so many ballots stand above it, and are not complete */
};

/* `wall_ms` decides what is expired. */
void sherd_choose(const struct sherd_partition *p, const struct sherd_answers *a, uint64_t wall_ms,
                  struct sherd_choice *out);

/* Whether a node that lacks the complete value still holds a transaction's write below it. No
 * COMMIT takes that away, and the node refuses other writes until it gets a proposal. */
bool sherd_choose_leaves_lock(const struct sherd_answers *a, const struct sherd_seen *complete);

/* The value whose loss `marker` records, if the answers have enough of its shards again; or NULL.
 */
const struct sherd_seen *sherd_choose_recovered(const struct sherd_partition *p,
                                                const struct sherd_answers *a,
                                                const struct sherd_seen *marker);

/* Whether a key under which none of these slots holds anything has no value. */
bool sherd_choose_is_absent(const struct sherd_partition *p, uint32_t heard, uint64_t wall_ms);

/* Whether these slots include a member of every write quorum of every open epoch. They can then
 * tell which versions may stand, even if they are too few to decode one. */
bool sherd_choose_meets_all_writes(const struct sherd_partition *p, uint32_t heard);

/* Of a `choice` that these answers gave: the expiry of what is LOST, if from then on they would
 * show no loss. Else 0: it never expires, or something newer may be what is lost (PROTOCOL 7.8). It
 * may be that of a write which is only possible: then that has taken effect. */
uint64_t sherd_choose_lost_until_ms(const struct sherd_partition *p, const struct sherd_answers *a,
                                    const struct sherd_choice *choice);

#endif
