#include "coord/replica/participant.h"

#include <string.h>

#include "coord/base/assert.h"
#include "coord/base/stamp.h"
#include "coord/map/decision.h"

/* One step in progress: everything that the branches share. */
struct step {
    const struct sherd_participant_env *env;
    const struct sherd_request *r;
    struct sherd_record *record;
    struct sherd_change *change;
    struct sherd_answer *answer;
    struct sherd_ballot remnant; /* of an entry that is not to be dropped */
};

struct sherd_ballot sherd_record_promised(const struct sherd_record *r, struct sherd_ballot floor)
{
    return sherd_ballot_max(r->promised, floor);
}

struct sherd_ballot sherd_record_refused(const struct sherd_record *r, struct sherd_ballot floor)
{
    return sherd_ballot_max(r->refused, floor);
}

bool sherd_record_is_settled(const struct sherd_record *r)
{
    return r->count == 1 && r->entries[0].committed &&
           sherd_ballot_equal(r->entries[0].ballot, r->entries[0].version) &&
           sherd_ballot_is_zero(r->promised) && sherd_ballot_is_zero(r->refused);
}

bool sherd_request_may_use_reserve(const struct sherd_request *r, const struct sherd_record *record)
{
    bool is_key_known = record->count != 0 || !sherd_ballot_is_zero(record->promised);
    /* A Finish counts as having read a value. This node may have missed it, and yet be needed. */
    bool has_read = (r->flags & SHERD_WITH_EXPECT) || r->kind == SHERD_PROMISE;
    bool has_read_value = has_read && !(r->flags & (SHERD_READ_ABSENT | SHERD_UNREAD));
    struct sherd_ballot transaction;

    if (!(r->flags & SHERD_FROM_RESERVE)) return false;
    /* The decision record of a transaction that only deletes is always a new key. */
    return is_key_known || has_read_value || r->kind == SHERD_INSERT ||
           sherd_decision_parse(r->key, &transaction);
}

static struct sherd_entry *highest(const struct step *s)
{
    return s->record->count ? &s->record->entries[s->record->count - 1] : NULL;
}

static struct sherd_entry *find(const struct step *s, struct sherd_ballot b)
{
    for (uint8_t i = 0; i < s->record->count; i++)
        if (sherd_ballot_equal(s->record->entries[i].ballot, b)) return &s->record->entries[i];
    return NULL;
}

static struct sherd_ballot newest_committed(const struct step *s)
{
    const struct sherd_entry *e = sherd_record_newest_committed(s->record);

    return e ? e->ballot : SHERD_BALLOT_ZERO;
}

/* max(highest, refused): a PREPARE or PROMISE at or below it comes too late. */
static struct sherd_ballot passed(const struct step *s)
{
    struct sherd_ballot refused = sherd_record_refused(s->record, s->env->floor);

    return s->record->count ? sherd_ballot_max(refused, highest(s)->ballot) : refused;
}

static void nack(struct step *s, enum sherd_reason reason)
{
    s->answer->kind = SHERD_NACK;
    s->answer->reason = (uint8_t)reason;
    s->answer->max = sherd_ballot_max(passed(s), sherd_record_promised(s->record, s->env->floor));
}

/* Else every write that a full node refuses would make it fuller. */
static bool has_room_for_bounds(const struct step *s)
{
    return s->env->room || sherd_record_has_bounds(s->record);
}

/* A NACK that is not about the ballot itself must stay true: the node will never hold it. Without
 * room that rests on a PREPARE coming at most once (PROTOCOL 10). */
static void nack_for_good(struct step *s, enum sherd_reason reason)
{
    if (has_room_for_bounds(s)) {
        s->record->refused = sherd_ballot_max(s->record->refused, s->r->ballot);
        s->change->bounds = true;
    }
    nack(s, reason);
}

static bool comes_too_late(const struct step *s)
{
    return sherd_ballot_compare(s->r->ballot, sherd_record_promised(s->record, s->env->floor)) <
               0 ||
           sherd_ballot_compare(s->r->ballot, passed(s)) <= 0;
}

/* Of a request that comes too late. */
static void nack_ballot(struct step *s)
{
    const struct sherd_record *record = s->record;
    struct sherd_ballot own = sherd_ballot_max(record->refused, record->promised);

    if (record->count) own = sherd_ballot_max(own, highest(s)->ballot);
    s->change->is_fenced = sherd_ballot_compare(s->r->ballot, own) > 0;
    nack(s, SHERD_REASON_BALLOT);
}

static uint8_t undecided_count(const struct step *s)
{
    uint8_t count = 0;

    for (uint8_t i = 0; i < s->record->count; i++)
        count = (uint8_t)(count + !s->record->entries[i].committed);
    return count;
}

/* What finishes others' attempts makes room in the end, so it may pass the limit that they reached.
 */
static bool is_crowded(const struct step *s)
{
    bool finishes = (s->r->flags & SHERD_ONE_SHOT) != 0;

    if (finishes) return s->record->count >= SHERD_ENTRIES_MAX;
    return s->record->count >= SHERD_ENTRIES_MAX - 1 || undecided_count(s) >= SHERD_UNDECIDED_MAX;
}

/* Whether this is a value, by the clock of the request's ballot, of the version that it expects. */
static bool is_expected_value(const struct step *s, const struct sherd_entry *e)
{
    return sherd_ballot_equal(e->version, s->r->expect) && (e->meta.flags & SHERD_META_LOST) == 0 &&
           !sherd_meta_is_absent(&e->meta, sherd_clock_wall_ms(s->r->ballot.clock));
}

/* Whether it was deleted, or expired, so long before the request's ballot that other nodes may have
 * garbage-collected it: then it meets the expectation of no version. */
static bool is_old_deletion(const struct step *s, const struct sherd_entry *e)
{
    uint64_t wall_ms = sherd_clock_wall_ms(s->r->ballot.clock);
    uint64_t gone_ms = sherd_clock_wall_ms(e->ballot.clock);
    /* A ballot's clock may run ahead, so only a tombstone is known to be gone that soon. */
    uint64_t age_ms =
        e->meta.flags & SHERD_META_TOMBSTONE ? SHERD_COLLECT_PAUSE_MS : SHERD_CLOCK_AHEAD_MAX_MS;

    if (e->meta.expires_ms > gone_ms) gone_ms = e->meta.expires_ms;
    return e->committed && sherd_meta_is_absent(&e->meta, wall_ms) && gone_ms < wall_ms &&
           wall_ms - gone_ms > age_ms;
}

/* Whether nothing newer is here than the version that a conditional PREPARE expects. A tombstone is
 * expected by its own version, too: two of them are not the same, and an undecided one may yet turn
 * out to be dead. Who lacks that version may accept, unless nobody read it just now (UNREAD): what
 * matters is that no other write came in between. A tombstone that was forgotten may have, where
 * nothing is held and the version is not above the floor; tombstones are forgotten in clean epochs
 * alone. (If the value was only missed, the writer does without this voter.) A writer that read the
 * key as absent is exempt: it may have read that very tombstone, at a node that still has it. */
static bool meets_expect(const struct step *s)
{
    const struct sherd_entry *e = highest(s);

    /* A learner may not have it yet, and is never counted. */
    if ((s->r->flags & SHERD_UNREAD) && s->env->voter)
        return sherd_ballot_is_zero(s->r->expect) ? !e : e && is_expected_value(s, e);
    if (!e)
        return sherd_ballot_is_zero(s->r->expect) || (s->r->flags & SHERD_READ_ABSENT) ||
               !s->env->clean || sherd_ballot_compare(s->r->expect, s->env->floor) > 0;
    if (sherd_ballot_is_zero(s->r->expect)) return is_old_deletion(s, e);
    return sherd_ballot_equal(e->version, s->r->expect) ||
           sherd_ballot_compare(e->ballot, s->r->expect) < 0;
}

static struct sherd_entry entry_of_request(const struct sherd_request *r)
{
    return (struct sherd_entry){
        .ballot = r->ballot,
        .version = r->version,
        .meta = r->meta,
        .has_shard = sherd_request_brings_shard(r),
        .crc = r->crc,
        .shard = r->shard,
    };
}

/* Adds the request's entry at its place in the order. */
static struct sherd_entry *put(struct step *s)
{
    struct sherd_record *record = s->record;
    uint8_t at = record->count;

    SHERD_ASSERT(record->count < SHERD_ENTRIES_MAX);
    while (at > 0 && sherd_ballot_compare(record->entries[at - 1].ballot, s->r->ballot) > 0)
        at--;
    memmove(&record->entries[at + 1], &record->entries[at],
            (size_t)(record->count - at) * sizeof(record->entries[0]));
    record->entries[at] = entry_of_request(s->r);
    record->count++;
    s->change->put = true;
    return &record->entries[at];
}

static void drop_if(struct step *s, bool (*test)(const struct step *, const struct sherd_entry *))
{
    uint8_t kept = 0;

    for (uint8_t i = 0; i < s->record->count; i++) {
        if (test(s, &s->record->entries[i]) &&
            !sherd_ballot_equal(s->record->entries[i].ballot, s->remnant))
            s->change->dropped |= (uint16_t)(1u << i);
        else
            s->record->entries[kept++] = s->record->entries[i];
    }
    s->record->count = kept;
}

static bool is_below(const struct step *s, const struct sherd_entry *e)
{
    return sherd_ballot_compare(e->ballot, s->r->ballot) < 0;
}

static bool is_ballot(const struct step *s, const struct sherd_entry *e)
{
    return sherd_ballot_equal(e->ballot, s->r->ballot);
}

/* What a Finish's own proposal makes superfluous here: all that is undecided if it is WHOLE, and
 * otherwise what it has passed over. A WHOLE entry stands for others, which may be complete. */
static bool is_spare(const struct step *s, const struct sherd_entry *e)
{
    if (e->committed || !is_below(s, e)) return false;
    if (s->r->meta.flags & SHERD_META_WHOLE) return true;
    return !(e->meta.flags & SHERD_META_WHOLE) && sherd_ballot_compare(e->ballot, s->r->expect) > 0;
}

/* A large value whose upload is over by this node's clock: its chunks may be gone. Who finishes one
 * that was accepted in time may go on, and so may who gives a new expiry to the value that stands,
 * which is a conditional write that names the uploader. So does an upload that has a claim
 * (PROTOCOL 8). */
static bool is_given_up(const struct step *s)
{
    const struct sherd_request *r = s->r;

    return (r->meta.flags & SHERD_META_LARGE) != 0 && (r->flags & SHERD_ONE_SHOT) == 0 &&
           r->meta.uploader == 0 &&
           sherd_clock_wall_ms(sherd_stamp_clock(r->meta.checksum)) <= s->env->wall_ms;
}

/* What is accepted above an undecided write of a transaction would come after it, while others
 * still see what was there before (PROTOCOL 6). */
static bool is_locked(const struct step *s)
{
    for (uint8_t i = 0; i < s->record->count; i++)
        if (sherd_entry_is_provisional(&s->record->entries[i])) return true;
    return false;
}

/* A ballot of the future is refused, unless it ends a transaction of the future. */
static bool is_ahead(const struct step *s)
{
    return sherd_ballot_is_ahead(s->r->ballot, s->env->wall_ms) &&
           !sherd_decision_is_shut_in_future(s->r->key, s->r->ballot.clock, s->env->wall_ms);
}

/* A client whose time lags that far takes expired values, whose shards are freed, for lost. It must
 * not write that down. */
static bool is_long_past(const struct step *s)
{
    return sherd_clock_wall_ms(s->r->ballot.clock) + SHERD_CLOCK_BEHIND_MAX_MS < s->env->wall_ms;
}

/* Nobody can clear up a record on a disk that has failed, so the writer must do without it. */
static void nack_for_record(struct step *s, enum sherd_reason reason)
{
    if (s->env->is_failing)
        nack(s, SHERD_REASON_FULL);
    else
        nack_for_good(s, reason);
}

static void on_prepare(struct step *s)
{
    const struct sherd_entry *have = find(s, s->r->ballot);

    s->answer->kind = SHERD_ACK;
    if (have) {
        if (!sherd_ballot_equal(have->version, s->r->version) ||
            have->meta.checksum != s->r->meta.checksum)
            nack(s, SHERD_REASON_DIFFERENT);
        return;
    }
    if (is_ahead(s) || is_long_past(s)) {
        nack(s, SHERD_REASON_CLOCK); /* nothing stored, not even the refusal: nobody merges it */
        return;
    }
    if (comes_too_late(s)) {
        nack_ballot(s);
        return;
    }
    if (is_given_up(s)) {
        nack_for_good(s, SHERD_REASON_CLOCK);
        return;
    }
    if (s->env->damaged) {
        nack_for_good(s, SHERD_REASON_DAMAGED);
        return;
    }
    bool finishes = (s->r->flags & SHERD_ONE_SHOT) != 0;
    bool has_expect = (s->r->flags & SHERD_WITH_EXPECT) != 0;
    bool has_room = s->env->room || s->env->frees_room;
    if (finishes && has_expect && has_room && !s->env->lacks_credit)
        drop_if(s, is_spare);      /* then there is a place */
    if (!finishes && is_locked(s)) /* who finishes has seen that it cannot be committed */
        nack_for_record(s, SHERD_REASON_LOCKED);
    else if (!finishes && has_expect && !meets_expect(s))
        nack_for_record(s, SHERD_REASON_VERSION);
    else if (is_crowded(s))
        nack_for_record(s, SHERD_REASON_UNDECIDED);
    else if (s->env->lacks_credit)
        nack(s, SHERD_REASON_NO_CREDIT); /* no record: nobody would pay for it */
    else if (!has_room)
        nack(s, SHERD_REASON_FULL); /* no record either: there is no room for that */
    else
        put(s);
}

/* All entries; shards only of those that a reader may need (PROTOCOL 2: READ). */
static void show(struct step *s, bool with_shards, bool all_shards)
{
    struct sherd_ballot newest = newest_committed(s);

    s->answer->entry_count = s->record->count;
    for (uint8_t i = 0; i < s->record->count; i++) {
        struct sherd_entry *e = &s->answer->entries[i];
        *e = s->record->entries[i];
        if (!with_shards || !e->has_shard ||
            (!all_shards && sherd_ballot_compare(e->ballot, newest) < 0))
            e->shard = (struct sherd_bytes){NULL, 0};
    }
}

/* A promise does not stand in the way of what gives room back (PROTOCOL 8). */
static bool has_room_for_promise(const struct step *s)
{
    bool may_decide = (s->r->flags & SHERD_FROM_RESERVE) && undecided_count(s) != 0;

    return has_room_for_bounds(s) || s->env->frees_room || may_decide;
}

static void on_promise(struct step *s)
{
    if (is_ahead(s)) {
        nack(s, SHERD_REASON_CLOCK);
        return;
    }
    if (comes_too_late(s)) {
        nack_ballot(s);
        return;
    }
    if (!has_room_for_promise(s)) {
        nack(s, SHERD_REASON_STORE_FULL);
        return;
    }
    s->record->promised = s->r->ballot;
    s->change->bounds = true;
    s->answer->kind = SHERD_PROMISED;
    s->answer->max = s->env->forgotten;
    show(s, (s->r->flags & SHERD_WITH_SHARD) != 0, true);
}

uint16_t sherd_record_show(struct sherd_record *record)
{
    uint16_t shown = 0;

    for (uint8_t i = 0; i < record->count; i++) {
        if (record->entries[i].committed || record->entries[i].shown) continue;
        record->entries[i].shown = true;
        shown |= (uint16_t)(1u << i);
    }
    return shown;
}

static void on_read(struct step *s)
{
    s->answer->kind = SHERD_STATE;
    s->change->shown = sherd_record_show(s->record);
    show(s, (s->r->flags & SHERD_WITH_SHARD) != 0, (s->r->flags & SHERD_SALVAGING) != 0);
}

static bool is_promise_needed(const struct sherd_record *record, struct sherd_ballot floor)
{
    for (const struct sherd_entry *e = record->entries; e < record->entries + record->count; e++)
        if (!e->committed && sherd_ballot_compare(e->ballot, record->promised) < 0) return true;
    return sherd_ballot_compare(record->promised, floor) > 0;
}

/* Drops bounds that say nothing beyond the floor and the entries (PROTOCOL 2). A refusal at or
 * below the highest entry is implied by it. A promise is not: an ABORT asks for it (`exposed`) long
 * after a newer write has covered the ballot that was promised, so it stays until the floor passes
 * it and no undecided entry lies below it. */
bool sherd_record_tidy(struct sherd_record *record, struct sherd_ballot floor)
{
    struct sherd_ballot implied = floor;
    bool changed = false;

    if (record->count)
        implied = sherd_ballot_max(implied, record->entries[record->count - 1].ballot);
    if (!sherd_ballot_is_zero(record->promised) && !is_promise_needed(record, floor)) {
        record->promised = SHERD_BALLOT_ZERO;
        changed = true;
    }
    if (!sherd_ballot_is_zero(record->refused) &&
        sherd_ballot_compare(record->refused, implied) <= 0) {
        record->refused = SHERD_BALLOT_ZERO;
        changed = true;
    }
    return changed;
}

static void tidy_bounds(struct step *s)
{
    if (sherd_record_tidy(s->record, s->env->floor)) s->change->bounds = true;
}

/* The entry that stays when a marker is committed under the request's ballot, or -1. */
static int remnant_of(const struct step *s, const struct sherd_meta *marker)
{
    for (int i = s->record->count; (marker->flags & SHERD_META_LOST) && i-- > 0;) {
        const struct sherd_entry *e = &s->record->entries[i];

        if (is_below(s, e) && e->has_shard && sherd_meta_is_remnant(&e->meta, marker)) return i;
    }
    return -1;
}

/* Call it before any entry is dropped. A remnant counts as committed, since nothing is left to
 * decide about it. */
static void keep_remnant(struct step *s, const struct sherd_meta *marker)
{
    int at = remnant_of(s, marker);

    if (at < 0) return;
    if (!s->record->entries[at].committed) s->change->committed |= (uint16_t)(1u << at);
    s->record->entries[at].committed = true;
    s->remnant = s->record->entries[at].ballot;
}

static void on_commit(struct step *s)
{
    struct sherd_entry *e = find(s, s->r->ballot);

    s->answer->kind = SHERD_ACK;
    if (e && !e->committed) {
        s->change->committed = (uint16_t)(1u << (e - s->record->entries));
        e->committed = true;
    }
    /* Overtaken already: nothing of it is missed here. */
    if (!e && sherd_ballot_compare(s->r->ballot, newest_committed(s)) > 0)
        s->change->repair_me = true;
    if (e && s->r->acked != 0 &&
        ((s->env->holders & ~s->r->acked) != 0 ||
         (e->meta.k != 0 && (e->meta.flags & SHERD_META_WHOLE))))
        s->change->repair_others = true;
    /* Who lacks b keeps what is below until it gets b: with neither, it would count against an
     * older value in a read that other nodes answered earlier. */
    if (e) keep_remnant(s, &e->meta);
    if (e) drop_if(s, is_below);
    tidy_bounds(s);
}

/* Whether a reader may have found `b` complete here, or will: see participant.h. */
static bool may_have_been_read(const struct step *s, const struct sherd_entry *e,
                               struct sherd_ballot b)
{
    if (s->r->flags & SHERD_OUTVOTED) return false;
    return e ? e->shown : sherd_ballot_compare(b, newest_committed(s)) < 0;
}

/* Whether a Finish may be proposing `b` again. The floor stands for promises that were dropped, and
 * none is dropped above an entry of this epoch. So the garbage collection of other keys does not
 * expose a write. */
static bool is_promised_over(const struct step *s, const struct sherd_entry *e,
                             struct sherd_ballot b)
{
    bool is_kept = e && b.epoch == s->env->floor.epoch;
    struct sherd_ballot promised =
        is_kept ? s->record->promised : sherd_record_promised(s->record, s->env->floor);

    return sherd_ballot_compare(promised, b) > 0;
}

static void on_abort(struct step *s)
{
    struct sherd_ballot b = s->r->ballot;
    struct sherd_entry *e = find(s, b);
    bool stays = e && (e->committed || (e->meta.flags & SHERD_META_WHOLE));
    bool exposed = stays || may_have_been_read(s, e, b) || is_promised_over(s, e, b);

    if (!e && is_ahead(s)) {
        nack(s, SHERD_REASON_CLOCK); /* kept, it would shut out every clock that is right */
        return;
    }
    if (!e && !has_room_for_bounds(s)) {
        nack(s, SHERD_REASON_FULL); /* proves nothing: the PREPARE may yet come, and find room */
        return;
    }
    s->answer->kind = SHERD_ABORTED;
    if (exposed) s->answer->flags |= SHERD_ANSWER_EXPOSED;
    if (has_room_for_bounds(s) &&
        sherd_ballot_compare(b, sherd_record_refused(s->record, s->env->floor)) > 0) {
        s->record->refused = b;
        s->change->bounds = true;
    }
    /* What never was complete is needed by nobody: whoever is finishing it has its shards already.
     */
    if (e && !stays && (!exposed || (s->r->flags & SHERD_OUTVOTED))) drop_if(s, is_ballot);
}

/* A tombstone goes when nothing else is held, and the floor has passed it. Bounds above the floor
 * stay (PROTOCOL 8). */
static void on_forget(struct step *s)
{
    const struct sherd_entry *e = highest(s);

    s->answer->kind = SHERD_ACK;
    if (!s->env->clean || s->record->count != 1 || !e->committed ||
        !(e->meta.flags & SHERD_META_TOMBSTONE) || !sherd_ballot_equal(e->ballot, s->r->ballot) ||
        sherd_ballot_compare(e->ballot, s->env->floor) > 0)
        return;
    s->change->dropped = 1;
    s->record->count = 0;
    tidy_bounds(s);
    s->change->forget = !sherd_record_has_bounds(s->record);
}

static bool is_up_to(const struct step *s, const struct sherd_entry *e)
{
    return sherd_ballot_compare(e->ballot, s->r->ballot) <= 0;
}

/* Puts what an INSERT brings in the place of what it makes obsolete: a broken copy of the same, and
 * everything below once it is known to be complete. */
static void replace(struct step *s, bool committed)
{
    bool (*goes)(const struct step *, const struct sherd_entry *) =
        committed ? is_up_to : is_ballot;
    uint8_t stay = 0;

    for (uint8_t i = 0; i < s->record->count; i++)
        stay = (uint8_t)(stay + !goes(s, &s->record->entries[i]));
    if (stay + (committed && remnant_of(s, &s->r->meta) >= 0) >= SHERD_ENTRIES_MAX) {
        nack(s, SHERD_REASON_UNDECIDED);
        return;
    }
    if (committed) keep_remnant(s, &s->r->meta);
    drop_if(s, goes);
    put(s)->committed = committed;
    s->change->put_committed = committed;
    if (committed) tidy_bounds(s);
}

/* Whether the version may have been deleted since its sender read it, and the tombstone collected.
 * If anything is committed here, that is the tombstone or something newer. */
static bool may_be_outdated(const struct step *s)
{
    return s->r->since < s->env->fence.collected && !sherd_record_newest_committed(s->record) &&
           sherd_ballot_compare(s->r->ballot, s->env->floor) < 0;
}

/* Whether the request adds nothing to the entry of its ballot, but perhaps that it is committed. A
 * value that has expired becomes a tombstone, and stays one. */
static bool is_held_already(const struct step *s, const struct sherd_entry *e)
{
    if (e->meta.flags & SHERD_META_TOMBSTONE) return true;
    if (s->r->meta.flags & SHERD_META_TOMBSTONE) return false;
    return (e->has_shard && !s->env->is_suspect) || !sherd_request_brings_shard(s->r);
}

/* A rebuilt shard goes in beneath newer undecided writes; what is older than a committed entry is
 * not needed. It may lie below the floor: that this version stands is a fact, not a proposal. */
static void on_insert(struct step *s)
{
    struct sherd_entry *e = find(s, s->r->ballot);
    bool committed = (s->r->flags & SHERD_COMMITTED) != 0;

    /* Nobody can have accepted it before; what stands was written when the clocks were ahead. */
    if (!committed && is_ahead(s)) {
        nack(s, SHERD_REASON_CLOCK);
        return;
    }
    s->answer->kind = SHERD_ACK;
    if (e && is_held_already(s, e)) {
        if (committed && !e->committed) on_commit(s);
        return;
    }
    if (!e && sherd_ballot_compare(s->r->ballot, newest_committed(s)) <= 0) return;
    s->change->is_fenced = !e && may_be_outdated(s);
    if (s->change->is_fenced)
        nack(s, SHERD_REASON_BALLOT);
    else if (s->env->damaged)
        nack(s, SHERD_REASON_DAMAGED);
    else if (!s->env->room && !s->env->frees_room)
        nack(s, SHERD_REASON_FULL);
    else
        replace(s, committed || (e && e->committed));
}

/* A node that once had this slot offers its shard of a value that is lost. */
static void on_offer(struct step *s)
{
    const struct sherd_entry *marker = sherd_record_newest_committed(s->record);

    s->answer->kind = SHERD_ACK;
    if (!marker || !sherd_meta_is_remnant(&s->r->meta, &marker->meta) ||
        marker != s->record->entries || sherd_ballot_compare(s->r->ballot, marker->ballot) >= 0)
        return;
    if (s->env->damaged)
        nack(s, SHERD_REASON_DAMAGED);
    else if (!s->env->room || s->record->count == SHERD_ENTRIES_MAX)
        nack(s, SHERD_REASON_FULL);
    else
        s->change->put_committed = put(s)->committed = true;
}

/* Whoever asks has seen that all hold it. Something newer would have another ballot. */
static void on_shed(struct step *s)
{
    struct sherd_entry *e = highest(s);

    if (!e || !e->committed || !sherd_ballot_equal(e->ballot, s->r->ballot)) {
        nack(s, SHERD_REASON_VERSION);
        return;
    }
    if (!s->env->sheds) {
        nack(s, SHERD_REASON_NONE); /* there is room for it */
        return;
    }
    s->answer->kind = SHERD_ACK;
    if (!e->has_shard) return;
    s->change->stripped = (uint16_t)(1u << (e - s->record->entries));
    e->has_shard = false;
    e->shard = (struct sherd_bytes){NULL, 0};
}

static bool is_discarded(const struct step *s, const struct sherd_entry *e)
{
    return e->ballot.epoch < s->r->epoch && (sherd_ballot_is_zero(s->r->ballot) || is_ballot(s, e));
}

static void on_discard(struct step *s)
{
    if (s->env->voter) {
        nack(s, SHERD_REASON_BAD);
        return;
    }
    s->answer->kind = SHERD_ACK;
    drop_if(s, is_discarded);
    tidy_bounds(s);
}

/* Ballots are made in the epoch they are sent in, and nobody knows one of an epoch to come: kept,
 * it would stand above all that can be finished. */
static bool is_possible(const struct sherd_request *r)
{
    bool proposes = r->kind == SHERD_PREPARE || r->kind == SHERD_PROMISE;
    bool has_version = r->kind == SHERD_PREPARE || r->kind == SHERD_INSERT;

    if (r->kind == SHERD_READ) return true;
    if (has_version && sherd_ballot_compare(r->version, r->ballot) > 0) return false;
    return proposes ? r->ballot.epoch == r->epoch : r->ballot.epoch <= r->epoch;
}

void sherd_participant_step(const struct sherd_participant_env *env, const struct sherd_request *r,
                            struct sherd_record *record, struct sherd_change *change,
                            struct sherd_answer *answer)
{
    struct step s = {env, r, record, change, answer, SHERD_BALLOT_ZERO};

    *change = (struct sherd_change){0};
    answer->flags = env->voter ? SHERD_ANSWER_VOTE : 0;
    answer->reason = SHERD_REASON_NONE;
    answer->entry_count = 0;
    answer->max = SHERD_BALLOT_ZERO;
    answer->fence = env->fence;
    answer->body = (struct sherd_bytes){NULL, 0};

    if (!is_possible(r)) {
        nack(&s, SHERD_REASON_BAD);
        return;
    }
    switch (r->kind) {
    case SHERD_PREPARE: on_prepare(&s); break;
    case SHERD_PROMISE: on_promise(&s); break;
    case SHERD_READ: on_read(&s); break;
    case SHERD_COMMIT: on_commit(&s); break;
    case SHERD_ABORT: on_abort(&s); break;
    case SHERD_FORGET: on_forget(&s); break;
    case SHERD_INSERT: (r->flags & SHERD_SALVAGING ? on_offer : on_insert)(&s); break;
    case SHERD_DISCARD: on_discard(&s); break;
    case SHERD_SHED: on_shed(&s); break;
    case SHERD_SETTLE: answer->kind = SHERD_ACK; break; /* the owner queues the key */
    default: nack(&s, SHERD_REASON_BAD); break;
    }
}
