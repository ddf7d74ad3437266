#include "coord/operation/choose.h"

#include <string.h>

#include "coord/base/assert.h"
#include "coord/map/stand_in.h"

/* The place of `ballot`, made if there is none; NULL when it is lower than all that fit. */
static struct sherd_seen *place_of(struct sherd_answers *a, const struct sherd_entry *e)
{
    uint16_t at = 0;

    while (at < a->count && sherd_ballot_compare(a->seen[at].ballot, e->ballot) > 0)
        at++;
    if (at < a->count && sherd_ballot_equal(a->seen[at].ballot, e->ballot)) return &a->seen[at];

    if (a->count == a->capacity) {
        a->overflow = true;
        if (at == a->capacity) return NULL;
        a->count--; /* the lowest makes room */
    }
    memmove(&a->seen[at + 1], &a->seen[at], (size_t)(a->count - at) * sizeof(a->seen[0]));
    a->count++;
    a->seen[at] = (struct sherd_seen){.ballot = e->ballot, .version = e->version, .meta = e->meta};
    return &a->seen[at];
}

void sherd_answers_add(struct sherd_answers *a, uint8_t slot, const struct sherd_entry *entries,
                       uint8_t count)
{
    uint32_t bit = sherd_slot(slot);

    a->heard |= bit;
    for (uint8_t i = 0; i < count; i++) {
        struct sherd_seen *seen = place_of(a, &entries[i]);
        if (!seen) continue;
        seen->holds |= bit;
        if (entries[i].committed) seen->committed |= bit;
        /* A value that has expired becomes a tombstone under the same ballot. */
        if (entries[i].meta.flags & SHERD_META_TOMBSTONE) sherd_meta_make_tombstone(&seen->meta);
        if (!entries[i].has_shard) {
            /* It was found broken when it was sent; a piece that is at hand stays good. */
            if (!(seen->pieces & bit)) seen->shards &= ~bit;
            if (entries[i].shed) seen->shed |= bit;
            continue;
        }
        seen->shards |= bit;
        if (entries[i].shard.data) seen->pieces |= bit;
    }
}

/* Slots that answered and have not lost their memory since they voted in `x`. */
static uint32_t heard_of(const struct sherd_partition *p, const struct sherd_answers *a,
                         const struct sherd_epoch *x)
{
    uint32_t same = 0;

    for (uint32_t rest = a->heard & x->voters; rest != 0; rest &= rest - 1) {
        uint8_t slot = sherd_slots_first(rest);
        if (x->incarnation[slot] == p->incarnation[slot]) same |= sherd_slot(slot);
    }
    return same;
}

/* Enough of every open epoch from `since` on to have met each complete write; older ones cannot
 * overtake it (PROTOCOL 7.4). */
static bool is_fresh(const struct sherd_partition *p, const struct sherd_answers *a, uint32_t since)
{
    for (uint32_t i = 0; i < p->open_count; i++) {
        const struct sherd_epoch *x = &p->open[i];
        struct sherd_quorum quorum = sherd_epoch_quorum(p, x);
        uint8_t need = x->epoch == p->epoch ? quorum.r : (uint8_t)(quorum.n - quorum.q + 1);

        if (x->epoch >= since && sherd_slots_count(heard_of(p, a, x)) < need) return false;
    }
    return true;
}

static const struct sherd_epoch *epoch_of(const struct sherd_partition *p, uint32_t epoch)
{
    for (uint32_t i = p->open_count; i-- > 0;)
        if (p->open[i].epoch == epoch) return &p->open[i];
    return NULL;
}

struct sherd_supply sherd_answers_supply(const struct sherd_answers *a, const struct sherd_seen *of)
{
    struct sherd_supply supply = {0};

    for (const struct sherd_seen *seen = a->seen; seen < a->seen + a->count; seen++) {
        if (!sherd_seen_shares_shards(seen, of)) continue;
        supply.shards |= seen->shards;
        supply.pieces |= seen->pieces;
    }
    return supply;
}

/* How close one ballot came to its quorum. */
enum standing { SKIP, UNCLEAR, POSSIBLE, COMPLETE };

static enum standing standing_of(const struct sherd_partition *p, const struct sherd_answers *a,
                                 const struct sherd_seen *seen)
{
    const struct sherd_epoch *x = epoch_of(p, seen->ballot.epoch);

    /* It may be one that a learner has retained (retained.h). */
    if (seen->ballot.epoch < p->epoch && (seen->holds & sherd_partition_survivors(p)) == 0)
        return SKIP;
    if (seen->committed != 0) return is_fresh(p, a, seen->ballot.epoch) ? COMPLETE : UNCLEAR;
    /* From before the last clean epoch: the scan left nothing possible behind. */
    if (!x) return seen->ballot.epoch > p->epoch ? UNCLEAR : SKIP;

    struct sherd_quorum quorum = sherd_epoch_quorum(p, x);
    struct sherd_write_set by = sherd_write_set_of(&seen->meta, x->voters, quorum);
    uint32_t heard = heard_of(p, a, x);
    uint8_t count = sherd_slots_count(by.members & heard & seen->holds);
    uint8_t unknown = sherd_slots_count(by.members & ~heard);

    if (count + unknown < by.need && !(seen->meta.flags & SHERD_META_WHOLE)) return SKIP;
    if (!is_fresh(p, a, seen->ballot.epoch)) return UNCLEAR;
    if (sherd_seen_is_provisional(seen)) return POSSIBLE;
    if (count >= by.need) return COMPLETE;
    /* The voters that are not known to hold it may have completed an earlier write, which it never
     * saw (PROTOCOL 4). */
    if ((seen->meta.flags & SHERD_META_CONDITIONAL) &&
        quorum.n - count >= (seen->meta.flags & SHERD_META_LENIENT ? quorum.lenient : quorum.q))
        return UNCLEAR;
    return POSSIBLE;
}

/* Whether `seen` may have been deleted after one node showed it, and the tombstone collected before
 * another answered. The second would then hide the delete (PROTOCOL 8). */
static bool straddles_collection(const struct sherd_answers *a, const struct sherd_seen *seen)
{
    return a->collected_most > a->confirmed_least && (a->heard & ~seen->holds) != 0;
}

void sherd_choose(const struct sherd_partition *p, const struct sherd_answers *a, uint64_t wall_ms,
                  struct sherd_choice *out)
{
    enum sherd_verdict unclear =
        (sherd_partition_survivors(p) & ~a->heard) != 0 ? SHERD_CHOICE_WAIT : SHERD_CHOICE_LOST;

    *out = (struct sherd_choice){.verdict = unclear};
    if (!is_fresh(p, a, p->epoch)) return;

    for (uint16_t i = 0; i < a->count; i++) {
        const struct sherd_seen *seen = &a->seen[i];
        enum standing standing = standing_of(p, a, seen);

        if (standing == SKIP) {
            out->passed_over++;
            continue;
        }
        if (straddles_collection(a, seen)) {
            out->verdict = SHERD_CHOICE_WAIT; /* only a new round of answers can tell */
            return;
        }

        struct sherd_supply supply = sherd_answers_supply(a, seen);

        out->seen = seen;
        out->shards = supply.shards;
        out->pieces = supply.pieces;
        if (standing == UNCLEAR) return;
        out->lacks_shards = sherd_slots_count(out->shards) < sherd_meta_k(&seen->meta, p->k) &&
                            !sherd_meta_is_empty(&seen->meta, wall_ms) &&
                            !sherd_seen_is_provisional(seen);
        if (out->lacks_shards) return; /* not yet, or never again, rebuildable */
        out->verdict = standing == COMPLETE ? SHERD_CHOICE_COMPLETE : SHERD_CHOICE_POSSIBLE;
        while (standing != COMPLETE && ++i < a->count) {
            standing = standing_of(p, a, &a->seen[i]);
            /* It may be committed yet, and would come after what is shown of other keys now. */
            if (standing != SKIP && sherd_seen_is_provisional(&a->seen[i]) &&
                !sherd_seen_is_provisional(out->seen))
                out->seen = &a->seen[i];
        }
        if (standing == COMPLETE) out->settled = &a->seen[i];
        return;
    }
    out->seen = NULL;
    if (a->overflow) /* what was forgotten may be the answer: this is no loss */
        out->verdict = SHERD_CHOICE_WAIT;
    else if (is_fresh(p, a, 0))
        out->verdict = SHERD_CHOICE_COMPLETE;
}

uint64_t sherd_choose_lost_until_ms(const struct sherd_partition *p, const struct sherd_answers *a,
                                    const struct sherd_choice *choice)
{
    struct sherd_choice then;

    if (choice->verdict != SHERD_CHOICE_LOST || !choice->seen) return 0;
    sherd_choose(p, a, choice->seen->meta.expires_ms, &then);
    return then.verdict != SHERD_CHOICE_LOST && then.seen == choice->seen
               ? choice->seen->meta.expires_ms
               : 0;
}

bool sherd_choose_leaves_lock(const struct sherd_answers *a, const struct sherd_seen *complete)
{
    if (!complete) return false;
    for (const struct sherd_seen *seen = complete + 1; seen < a->seen + a->count; seen++)
        if ((seen->meta.flags & SHERD_META_PROVISIONAL) &&
            (seen->holds & ~seen->committed & ~complete->holds) != 0)
            return true;
    return false;
}

const struct sherd_seen *sherd_choose_recovered(const struct sherd_partition *p,
                                                const struct sherd_answers *a,
                                                const struct sherd_seen *marker)
{
    for (const struct sherd_seen *seen = marker + 1; seen < a->seen + a->count; seen++)
        if (sherd_meta_is_remnant(&seen->meta, &marker->meta) &&
            sherd_slots_count(sherd_answers_supply(a, seen).shards) >=
                sherd_meta_k(&seen->meta, p->k))
            return seen;
    return NULL;
}

bool sherd_choose_is_absent(const struct sherd_partition *p, uint32_t heard, uint64_t wall_ms)
{
    const struct sherd_answers nothing = {.heard = heard};
    struct sherd_choice choice;

    sherd_choose(p, &nothing, wall_ms, &choice);
    return choice.verdict == SHERD_CHOICE_COMPLETE;
}

bool sherd_choose_meets_all_writes(const struct sherd_partition *p, uint32_t heard)
{
    const struct sherd_answers nothing = {.heard = heard};

    for (const struct sherd_epoch *x = p->open; x < p->open + p->open_count; x++) {
        struct sherd_quorum quorum = sherd_epoch_quorum(p, x);

        if (sherd_slots_count(heard_of(p, &nothing, x)) <= quorum.n - quorum.q) return false;
    }
    return true;
}
