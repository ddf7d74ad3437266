#include "server/recovery/pass.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/value/pieces.h"
#include "coord/base/assert.h"
#include "coord/base/bytes.h"
#include "coord/map/retained.h"
#include "coord/map/stand_in.h"
#include "coord/operation/rebuild.h"

enum {
    KEYS_A_TURN = 512,
    VERIFIED_BYTES_A_TURN = 4 << 20, /* a small page of packed values may stand for far more */
    INSERT_BYTES_MAX = 8 << 20,      /* in flight, of one pass */
    REPAIRING_MAX = 32,
    PAGE_TIMEOUT_MS = 2000,
    INSERT_TIMEOUT_MS = 5000,
    YOUNG_MS = 1000,
    SCAN_ENTRY_BYTES = 512, /* to list an entry is about as much work as to rebuild so many */
};

/* Start and end */

int sherd_pass_start(struct sherd_pass *pass, const struct sherd_pass_order *order,
                     const struct sherd_sealed *sealed, const struct sherd_turn *t)
{
    enum sherd_pass_kind kind = order->kind;
    uint16_t partition = order->partition;
    bool reuses = kind == SHERD_PASS_REBUILD && !order->takes_unverified &&
                  (sealed->report.retained[partition] & SHERD_RETAINED_WHOLE) != 0;
    bool salvages = sealed->map->partitions[partition].salvage;
    struct sherd_listing_options options = {.partition = partition,
                                            .after = order->after,
                                            .since = order->since,
                                            .with_shards = kind == SHERD_PASS_REBUILD && !reuses,
                                            .salvages = salvages,
                                            .with_all_shards = order->takes_unverified,
                                            .with_passed = kind == SHERD_PASS_CATCH_UP,
                                            .paced = true,
                                            .passes_behind = kind == SHERD_PASS_REBUILD,
                                            .timeout_ms = PAGE_TIMEOUT_MS};
    struct sherd_pass_tools *tools = pass->tools;
    int slot = sherd_sealed_own_slot(sealed, partition), rc;

    SHERD_ASSERT(slot >= 0 && slot < SHERD_SLOTS_MAX);
    memset(pass, 0, sizeof(*pass));
    pass->tools = tools;
    pass->takes_unverified = order->takes_unverified;
    pass->reuses = reuses;
    pass->salvages = salvages;
    pass->kind = kind;
    pass->partition = partition;
    pass->slot = (uint8_t)slot;
    pass->epoch = sealed->map->partitions[partition].epoch;
    pass->incarnation = sealed->map->partitions[partition].incarnation[slot];
    /* A page of each holder is in memory at once, for each pass. */
    options.page_bytes = sherd_throttle_page_bytes(&tools->throttle, kind);
    for (unsigned i = 0; i < SHERD_PASS_INSERTS_MAX; i++) {
        pass->inserts[i] = (struct sherd_pass_insert){pass, pass->free_insert, 0};
        pass->free_insert = &pass->inserts[i];
    }
    rc = sherd_listing_open(t->engine, &options, &pass->listing);
    if (rc < 0) return rc;
    pass->state = SHERD_PASS_RUNNING;
    if (order->trusts_summaries)
        sherd_agreement_seek(&pass->agreement, partition, &sealed->map->partitions[partition], t);
    return 0;
}

void sherd_pass_reset(struct sherd_pass *pass)
{
    sherd_pass_fini(pass);
    pass->state = SHERD_PASS_IDLE;
}

void sherd_pass_fini(struct sherd_pass *pass)
{
    sherd_listing_close(pass->listing);
    pass->listing = NULL;
}

/* Inserts of own shards */

static void on_inserted(void *context, const struct sherd_answer *answer)
{
    struct sherd_pass_insert *insert = context;
    struct sherd_pass *pass = insert->pass;

    pass->inserting--;
    pass->insert_bytes -= insert->size;
    if (answer && answer->kind == SHERD_ACK) {
        pass->made++;
        pass->bytes += insert->size;
    } else {
        pass->unresolved++;
        if (answer && answer->reason == SHERD_REASON_FULL) pass->met_full = true;
    }
    insert->next_free = pass->free_insert;
    pass->free_insert = insert;
}

static void insert_own(struct sherd_pass *pass, const struct sherd_seen *seen,
                       struct sherd_bytes shard)
{
    const struct sherd_turn *t = pass->turn;
    struct sherd_pass_insert *insert = pass->free_insert;
    struct sherd_request r = {
        .kind = SHERD_INSERT,
        .flags = SHERD_COMMITTED | SHERD_FROM_RESERVE,
        .slot = pass->slot,
        .epoch = pass->epoch,
        .partition = pass->partition,
        .key_hash = pass->listed.key_hash,
        .key = pass->listed.key,
        .ballot = seen->ballot,
        .version = seen->version,
        .meta = seen->meta,
        .since = pass->listed.answers.confirmed_least,
        .crc = shard.data ? sherd_crc32c(shard.data, shard.size) : 0,
        .shard = shard,
        .shard_frame = -1,
    };

    insert->size = shard.size;
    if (sherd_engine_call(t->engine, t->self, &r, INSERT_TIMEOUT_MS, on_inserted, insert) < 0) {
        pass->unresolved++;
        return;
    }
    pass->free_insert = insert->next_free;
    pass->inserting++;
    pass->insert_bytes += shard.size;
    sherd_rate_take(&pass->tools->throttle.rate, shard.size);
}

static void on_discarded(void *context, const struct sherd_answer *answer)
{
    struct sherd_pass *pass = context;

    pass->discarding--;
    if (!answer || answer->kind != SHERD_ACK) pass->unresolved++;
}

static void discard(struct sherd_pass *pass, struct sherd_ballot ballot)
{
    const struct sherd_turn *t = pass->turn;
    struct sherd_request r = {.kind = SHERD_DISCARD,
                              .flags = pass->salvages ? SHERD_SALVAGING : 0,
                              .slot = pass->slot,
                              .epoch = pass->epoch,
                              .key = pass->listed.key,
                              .ballot = ballot,
                              .shard_frame = -1};

    if (sherd_engine_call(t->engine, t->self, &r, INSERT_TIMEOUT_MS, on_discarded, pass) == 0)
        pass->discarding++;
    else
        pass->unresolved++;
}

static void discard_stale(struct sherd_pass *pass, const struct sherd_partition *p)
{
    const struct sherd_answers *a = &pass->listed.answers;

    if (a->overflow) { /* some entries are not in view */
        discard(pass, SHERD_BALLOT_ZERO);
        return;
    }
    for (const struct sherd_seen *seen = a->seen; seen < a->seen + a->count; seen++)
        if (sherd_rebuild_is_stale(p, a, seen, pass->slot)) discard(pass, seen->ballot);
}

/* Picks k shards of others, of this version and of one *size. False: fewer are at hand. */
static bool gather(const struct sherd_pass *pass, const struct sherd_seen *seen,
                   const void *shards[SHERD_SLOTS_MAX], size_t *size)
{
    const struct sherd_listed *listed = &pass->listed;
    unsigned k = sherd_ecc_k(pass->ecc), n = k + sherd_ecc_m(pass->ecc), have = 0;

    for (unsigned i = 0; i < n && have < k; i++) {
        if (i == pass->slot || !listed->shards[i].data ||
            !sherd_listed_shard_is_of(listed, (uint8_t)i, seen) ||
            !sherd_shard_fits(&seen->meta, k, listed->shards[i].size) ||
            (have > 0 && listed->shards[i].size != *size))
            continue;
        *size = listed->shards[i].size;
        shards[i] = listed->shards[i].data;
        have++;
    }
    return have == k;
}

/* Sets `data` to the k data shards; missing ones are made in the scratch. -EBADMSG: they do not
 * give the checksum, but `data` is set. */
static int verify_in_place(const struct sherd_pass *pass, const struct sherd_meta *meta,
                           const void *const shards[], size_t size, const void *data[])
{
    unsigned k = sherd_ecc_k(pass->ecc);
    uint8_t *room = pass->tools->scratch;
    void *made[SHERD_SLOTS_MAX];
    int rc;

    for (unsigned i = 0; i < k; i++) {
        made[i] = room;
        data[i] = shards[i] ? shards[i] : room;
        if (!shards[i]) room += size;
    }
    rc = sherd_ecc_decode(pass->ecc, size, shards, made);
    if (rc < 0) return rc;
    return sherd_checksum_of_pieces(k, data, sherd_meta_coded_size(meta)) == meta->checksum
               ? 0
               : -EBADMSG;
}

static int verify_joined(const struct sherd_pass *pass, const struct sherd_meta *meta,
                         const void *const shards[], size_t size)
{
    struct sherd_joined joined = {.value = pass->tools->scratch};
    int rc = sherd_shards_join(pass->ecc, shards, size, meta, &joined);

    free(joined.packed);
    return rc;
}

/* Makes the own shard from k others, if they give the value's checksum: else a shard that is wrong
 * and fits its CRC would spread, to one more node with each rebuild. False: it was not made. */
static bool rebuild_own(struct sherd_pass *pass, const struct sherd_seen *seen)
{
    const void *shards[SHERD_SLOTS_MAX] = {NULL}, *data[SHERD_SLOTS_MAX] = {NULL};
    struct sherd_bytes own = {NULL, 0};
    int rc;

    if (!gather(pass, seen, shards, &own.size)) return false;
    if (seen->meta.flags & (SHERD_META_PACKED | SHERD_META_LARGE))
        rc = verify_joined(pass, &seen->meta, shards, own.size);
    else
        rc = verify_in_place(pass, &seen->meta, shards, own.size, data);
    pass->verified_bytes += sherd_meta_coded_size(&seen->meta);
    if (rc == -EBADMSG) {
        pass->unverified++;
        if (pass->takes_unverified) rc = 0;
    }
    own.data = data[pass->slot];
    if (rc == 0 && !own.data) { /* parity, or joined */
        own.data = pass->tools->scratch;
        rc = sherd_ecc_rebuild(pass->ecc, own.size, shards, pass->slot, pass->tools->scratch);
    }
    if (rc == 0) insert_own(pass, seen, own);
    return rc == 0;
}

/* Repairs of what is in doubt */

static void on_repaired(void *context, struct sherd_bytes key, enum sherd_outcome outcome)
{
    struct sherd_pass *pass = context;

    (void)key;
    pass->repairing--;
    if (outcome == SHERD_DAMAGED) pass->unverifiable++;
    if (outcome == SHERD_FULL && pass->kind == SHERD_PASS_SCAN)
        pass->left_to_catch_up++;
    else if (outcome != SHERD_OK && outcome != SHERD_NOT_FOUND)
        pass->unresolved++;
    else
        pass->made++;
}

/* Of a scan, for a value that q voters hold: if it makes no sense, no epoch need stay open. */
static void on_repaired_beyond_q(void *context, struct sherd_bytes key, enum sherd_outcome outcome)
{
    struct sherd_pass *pass = context;

    if (outcome != SHERD_DAMAGED) {
        on_repaired(pass, key, outcome);
        return;
    }
    pass->repairing--;
    pass->left_to_catch_up++;
}

/* If it failed, the key is left to the sweep, and to the scan. */
static void on_tried(void *context, struct sherd_bytes key, enum sherd_outcome outcome)
{
    struct sherd_pass *pass = context;

    (void)key;
    pass->repairing--;
    if (outcome == SHERD_OK) pass->made++;
}

static void start_repair(struct sherd_pass *pass, sherd_job_done *done)
{
    const struct sherd_listed *listed = &pass->listed;
    struct sherd_jobs *jobs = pass->turn->jobs;
    /* A learner that is short of room would get a part of each partition, and complete none. */
    enum sherd_op_kind kind =
        pass->kind == SHERD_PASS_REBUILD ? SHERD_OP_REPAIR : SHERD_OP_REPAIR_VOTERS;
    uint32_t size = 0;

    for (uint16_t i = 0; i < listed->answers.count; i++)
        size = sherd_jobs_larger(size, &listed->answers.seen[i].meta);
    if (sherd_jobs_start(jobs, kind, listed->key, size, done, pass) == 0)
        pass->repairing++;
    else
        pass->unresolved++;
}

static void repair(struct sherd_pass *pass) { start_repair(pass, on_repaired); }

/* Keys */

static bool is_held_here(const struct sherd_pass *pass, const struct sherd_seen *seen,
                         uint64_t wall_ms)
{
    uint32_t holds = sherd_meta_is_empty(&seen->meta, wall_ms) ? seen->holds : seen->shards;

    return sherd_slots_has(holds, pass->slot);
}

/* Parity that others have let go may not fit here either. With room it is repaired later. */
static bool is_shed(const struct sherd_pass *pass, const struct sherd_seen *seen)
{
    return seen->shed != 0 && pass->slot >= sherd_ecc_k(pass->ecc);
}

static void give_own(struct sherd_pass *pass, const struct sherd_partition *p,
                     const struct sherd_seen *seen)
{
    uint64_t wall_ms = pass->turn->wall_ms;

    if (is_held_here(pass, seen, wall_ms)) return;
    pass->ecc = sherd_codes_of(&pass->tools->codes, p, sherd_meta_k(&seen->meta, p->k));
    if (!sherd_meta_is_bare(&seen->meta) && !is_shed(pass, seen)) {
        if (rebuild_own(pass, seen)) return;
        if (!sherd_meta_is_expired(&seen->meta, wall_ms)) {
            if (pass->reuses)
                sherd_rate_take(&pass->tools->throttle.rate,
                                sherd_meta_coded_size(&seen->meta) / sherd_ecc_k(pass->ecc));
            repair(pass);
            return;
        }
    }
    /* Also of an expired value whose shards are gone: else the scan would have to repair it. */
    insert_own(pass, seen, (struct sherd_bytes){NULL, 0});
}

static void rebuild_key(struct sherd_pass *pass, const struct sherd_partition *p)
{
    const struct sherd_seen *complete = NULL;

    switch (sherd_rebuild_need_of(p, &pass->listed.answers, pass->turn->wall_ms, &complete)) {
    case SHERD_REBUILD_NOTHING: break;
    case SHERD_REBUILD_SHARD: give_own(pass, p, complete); break;
    case SHERD_REBUILD_REPAIR: repair(pass); break;
    case SHERD_REBUILD_TRY: start_repair(pass, on_tried); break;
    }
}

/* One committed by a live writer just now: the COMMITs, and what their masks call for, may still be
 * on their way. A catch-up cannot count on that: it may follow a restart, and who knew what to
 * repair knows no more. */
static bool is_young(const struct sherd_pass *pass, const struct sherd_seen *seen)
{
    return pass->kind == SHERD_PASS_SCAN &&
           sherd_clock_wall_ms(seen->ballot.clock) + YOUNG_MS > pass->turn->wall_ms;
}

/* Committed and whole at all voters that answered, and neither dense nor lost without need. */
static bool is_even(const struct sherd_partition *p, const struct sherd_answers *a,
                    const struct sherd_seen *seen, uint64_t wall_ms)
{
    uint32_t all = p->voters & a->heard & sherd_partition_code_slots(p);

    return (all & ~seen->committed) == 0 && !sherd_partition_can_recode(p, &seen->meta, wall_ms) &&
           !sherd_choose_recovered(p, a, seen) &&
           (sherd_meta_is_empty(&seen->meta, wall_ms) || (all & ~seen->shards & ~seen->shed) == 0);
}

/* Whether the newest committed value is missing somewhere, or something undecided of an older epoch
 * stands above it. What is undecided in this epoch is left to its writer and the sweep. */
static bool needs_repair(const struct sherd_pass *pass, const struct sherd_partition *p)
{
    const struct sherd_answers *a = &pass->listed.answers;

    for (uint16_t i = 0; i < a->count; i++) {
        const struct sherd_seen *seen = &a->seen[i];
        bool is_old = seen->ballot.epoch < p->epoch;

        if (seen->committed != 0)
            return !is_even(p, a, seen, pass->turn->wall_ms) && (is_old || !is_young(pass, seen));
        if (is_old) return true;
    }
    return a->overflow;
}

/* Whether the newest entry is committed with its shards at all voters that a write would need. */
static bool is_held_by_q(const struct sherd_partition *p, const struct sherd_answers *a)
{
    return a->count > 0 &&
           sherd_quorum_spares_full(sherd_partition_quorum(p),
                                    p->voters & ~(a->seen[0].committed & a->seen[0].shards), false);
}

static void take_key(struct sherd_pass *pass, const struct sherd_partition *p)
{
    pass->keys++;
    /* It follows a rebuild, and would hold clients up more than that did. */
    if (pass->kind == SHERD_PASS_SCAN)
        sherd_rate_take(&pass->tools->throttle.rate,
                        (uint64_t)SCAN_ENTRY_BYTES * sherd_slots_count(p->voters));
    if (pass->kind == SHERD_PASS_REBUILD) {
        if (!pass->salvages) rebuild_key(pass, p);
    } else if (needs_repair(pass, p)) {
        bool may_stay = pass->kind == SHERD_PASS_SCAN && is_held_by_q(p, &pass->listed.answers);

        start_repair(pass, may_stay ? on_repaired_beyond_q : on_repaired);
    }
}

/* Whether what one key may need can be sent now. */
static bool has_room(const struct sherd_pass *pass)
{
    return pass->free_insert && pass->insert_bytes < INSERT_BYTES_MAX &&
           pass->repairing < REPAIRING_MAX && pass->discarding < SHERD_PASS_INSERTS_MAX;
}

static void end(struct sherd_pass *pass, bool failed)
{
    pass->ended = true;
    pass->failed = pass->failed || failed;
    pass->heard = sherd_listing_heard(pass->listing);
    sherd_listing_close(pass->listing);
    pass->listing = NULL;
}

/* Asks for the pages that are missing. False: the throttle does not allow that yet. */
static bool ask(struct sherd_pass *pass, const struct sherd_partition *p)
{
    struct sherd_throttle *throttle = &pass->tools->throttle;
    unsigned pages;

    if (!sherd_throttle_allows(throttle, pass->kind, pass->turn->now_us)) return false;
    pages = sherd_listing_ask(pass->listing, sherd_throttle_page_records(throttle, pass->kind));
    pass->round.asked_us = pass->turn->now_us;
    pass->round.percent = 100 * MIN(pages, p->k) / p->k;
    /* Each voter scans partitions of its own, at the same time and on the same nodes. */
    if (pass->kind == SHERD_PASS_SCAN) pass->round.percent *= sherd_slots_count(p->voters);
    pass->is_asking = true;
    sherd_throttle_asked(throttle, pass->round);
    return true;
}

static enum sherd_listing_state next(struct sherd_pass *pass)
{
    enum sherd_listing_state state = sherd_listing_next(pass->listing, &pass->listed);

    if (pass->is_asking && state != SHERD_LISTING_WAIT) {
        sherd_throttle_answered(&pass->tools->throttle, pass->round,
                                sherd_listing_should_give_way(pass->listing), pass->turn->now_us);
        pass->is_asking = false;
    }
    return state;
}

/* Whether there is a next key. The engine may know a newer map than the one sealed here: then its
 * answers mean something else, and the pass is over. */
static bool pull(struct sherd_pass *pass, const struct sherd_partition *p)
{
    enum sherd_listing_state state = next(pass);
    bool same_epoch = sherd_listing_epoch(pass->listing) == pass->epoch;

    while (state == SHERD_LISTING_HELD && ask(pass, p))
        state = next(pass);
    if (state == SHERD_LISTING_WAIT || state == SHERD_LISTING_HELD) return false;
    if (state == SHERD_LISTING_KEY && same_epoch) return true;
    end(pass, state != SHERD_LISTING_END || !same_epoch);
    return false;
}

/* With all voters heard everything was seen that there is. Without some of them a key that nobody
 * showed may exist nevertheless, unless the others make a fresh answer. */
static bool is_whole(const struct sherd_pass *pass, const struct sherd_partition *p, uint32_t heard)
{
    /* A learner must have seen its own entries, too, to discard those that are stale. */
    if (pass->kind == SHERD_PASS_REBUILD && !sherd_slots_has(heard, pass->slot)) return false;
    if (pass->salvages) return sherd_choose_meets_all_writes(p, heard);
    if ((sherd_partition_survivors(p) & ~heard) == 0) return true;
    return (pass->kind == SHERD_PASS_REBUILD || (p->voters & ~heard) == 0) &&
           sherd_choose_is_absent(p, heard, pass->turn->wall_ms);
}

static void keep_key(struct sherd_pass_key *to, struct sherd_bytes key)
{
    to->size = key.size;
    sherd_bytes_put(to->bytes, key);
}

static bool hears_enough(struct sherd_pass *pass, const struct sherd_partition *p)
{
    uint32_t heard = sherd_listing_heard(pass->listing);

    if (heard != pass->whole_heard && !is_whole(pass, p, heard)) return false;
    pass->whole_heard = heard;
    return true;
}

/* A catch-up wants few keys: to know how far it is, it is also told where pages end. */
static bool is_end_of_page(const struct sherd_pass *pass)
{
    return pass->kind == SHERD_PASS_CATCH_UP && pass->listed.answers.count == 0;
}

/* With too few voters to miss no key, only a rebuild is of use: it copies what is certain. */
static void take_pulled(struct sherd_pass *pass, const struct sherd_partition *p)
{
    if (hears_enough(pass, p)) {
        keep_key(&pass->reached, pass->listed.key);
        if (pass->kind == SHERD_PASS_REBUILD) discard_stale(pass, p);
    } else if (pass->kind != SHERD_PASS_REBUILD) {
        end(pass, true);
    }
    if (!pass->ended && !is_end_of_page(pass)) take_key(pass, p);
}

static bool awaits_answers(const struct sherd_pass *pass)
{
    return pass->inserting != 0 || pass->repairing != 0 || pass->discarding != 0;
}

static void settle(struct sherd_pass *pass)
{
    if (!awaits_answers(pass) && pass->unresolved == 0)
        keep_key(&pass->settled, (struct sherd_bytes){pass->reached.bytes, pass->reached.size});
}

/* A learner that has forgotten the partition begins anew in the same epoch and slot. */
static bool is_current(const struct sherd_pass *pass, const struct sherd_sealed *sealed)
{
    return pass->partition < sealed->map->partition_count &&
           sealed->map->partitions[pass->partition].epoch == pass->epoch &&
           sealed->map->partitions[pass->partition].incarnation[pass->slot] == pass->incarnation &&
           sealed->map->partitions[pass->partition].salvage == pass->salvages &&
           sherd_sealed_own_slot(sealed, pass->partition) == pass->slot;
}

bool sherd_pass_left_only_unverifiable(const struct sherd_pass *pass,
                                       const struct sherd_sealed *sealed)
{
    return !pass->failed && is_current(pass, sealed) &&
           is_whole(pass, &sealed->map->partitions[pass->partition], pass->heard) &&
           pass->unverifiable != 0 && pass->unverifiable == pass->unresolved;
}

static bool has_had_its_turn(const struct sherd_pass *pass, int keys)
{
    return keys == KEYS_A_TURN || pass->verified_bytes >= VERIFIED_BYTES_A_TURN;
}

bool sherd_pass_turn(struct sherd_pass *pass, const struct sherd_sealed *sealed,
                     const struct sherd_turn *t)
{
    const struct sherd_partition *p = &sealed->map->partitions[pass->partition];
    int keys = 0;

    pass->turn = t;
    pass->verified_bytes = 0;
    switch (sherd_agreement_turn(&pass->agreement, is_current(pass, sealed) ? p : NULL, t)) {
    case SHERD_AGREEMENT_NONE: break;
    case SHERD_AGREEMENT_ASKING: return false;
    case SHERD_AGREEMENT_FOUND:
        end(pass, false);
        pass->heard = p->voters; /* their summaries stand for their pages */
        break;
    }
    if (!pass->ended && (pass->met_full || !is_current(pass, sealed))) end(pass, true);
    settle(pass);
    while (!pass->ended && !has_had_its_turn(pass, keys) && has_room(pass) && pull(pass, p)) {
        take_pulled(pass, p);
        keys++;
    }
    settle(pass);
    /* A rebuild in the new epoch may be waiting for this pass's place. */
    if (!is_current(pass, sealed)) pass->repairing -= sherd_jobs_cancel(t->jobs, pass);
    if (pass->ended && !awaits_answers(pass)) {
        bool done = !pass->failed && pass->unresolved == 0 && is_current(pass, sealed) &&
                    is_whole(pass, p, pass->heard);
        pass->state = done ? SHERD_PASS_DONE : SHERD_PASS_AGAIN;
    }
    return has_had_its_turn(pass, keys);
}
