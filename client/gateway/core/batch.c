#include "client/gateway/core/batch.h"

#include <errno.h>
#include <sherd/async.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/base/clock.h"
#include "client/gateway/core/lanes.h"
#include "client/gateway/core/limits.h"

enum {
    OPERATIONS_AT_ONCE = 64,
    /* Each job may copy the value, for example into its reply. Only between batches are replies
     * sent and the limits on memory enforced. */
    SHARED_BYTES_MAX = 16 << 20,
    VALIDATIONS_MAX = 4,
    /* Clients' estimates of the cluster's time differ a little, and the kernel's times are coarse.
     */
    CLOCK_SLACK_MS = 20,
};

struct gateway_batch *gateway_batch_new(struct sherd_client *client, struct gateway_job **jobs,
                                        size_t job_count)
{
    size_t slot_count = jobs[0]->lane_count, list_bytes = job_count * sizeof(struct gateway_job *);
    struct gateway_batch *b = calloc(1, sizeof(*b) + slot_count * sizeof(b->slots[0]) + list_bytes);

    if (!b) return NULL;
    b->client = client;
    b->slot_count = slot_count;
    b->jobs = memcpy(b->slots + slot_count, jobs, list_bytes);
    b->job_count = job_count;

    /* Jobs behind one that overwrites the key see what that has written, and need no read. */
    bool is_overwritten = false;
    for (size_t j = 0; j < job_count; j++) {
        for (size_t i = 0; i < jobs[j]->key_count; i++) {
            struct gateway_key *key = &jobs[j]->keys[i];
            struct gateway_slot *slot = &b->slots[key->index];

            key->item = &slot->item;
            if (j == 0) slot->key = key;
            if (!is_overwritten) slot->need = MAX(slot->need, key->need);
        }
        is_overwritten |= job_count > 1 && jobs[j]->keys[0].need == GATEWAY_NEED_NOTHING;
    }
    return b;
}

static void release(struct gateway_batch *b)
{
    sherd_txn_end(b->txn);
    b->txn = NULL;
    for (struct gateway_slot *slot = b->slots; slot < b->slots + b->slot_count; slot++) {
        gateway_item_fini(&slot->item);
        sherd_value_fini(&slot->read.result);
    }
}

void gateway_batch_free(struct gateway_batch *b)
{
    release(b);
    free(b->longer_list);
    free(b);
}

static enum sherd_outcome outcome_of_errno(int rc)
{
    if (rc == -EMSGSIZE || rc == -E2BIG) return SHERD_TOO_BIG;
    if (rc == -ENOTCONN) return SHERD_NO_CLUSTER;
    return rc == -ENOMEM ? SHERD_NO_MEMORY : SHERD_BAD_ARGUMENT;
}

static bool was_found(const struct sherd_op *read) { return read->outcome != SHERD_NOT_FOUND; }

/* Jobs whose sender has left */

static uint64_t local_ms(void) { return sherd_clock_now_us() / 1000; }

/* When a version was made, by this machine's monotonic clock. */
static uint64_t made_ms(const struct gateway_batch *b, struct sherd_version version)
{
    uint64_t sum_ms = sherd_version_ms(version) + local_ms();
    uint64_t cluster_ms = sherd_now_ms(b->client);

    return sum_ms > cluster_ms ? sum_ms - cluster_ms : 0;
}

/* A fetch from an origin makes a version, but is nobody's write. */
static void note_read(const struct gateway_batch *b, const struct gateway_slot *slot)
{
    struct gateway_lane *lane = slot->key->lane;
    uint64_t at_ms = made_ms(b, slot->read.result.version);

    if (lane && !slot->read.fetched && at_ms > lane->written_ms + CLOCK_SLACK_MS)
        lane->newest_ms = MAX(lane->newest_ms, at_ms);
}

static void note_change(const struct gateway_job *job)
{
    for (const struct gateway_key *key = job->keys; key < job->keys + job->key_count; key++)
        if (key->lane && key->item->changes != 0)
            key->lane->newest_ms = MAX(key->lane->newest_ms, key->since_ms);
}

static bool meets_newer_value(const struct gateway_job *job)
{
    for (size_t i = 0; gateway_job_is_orphan(job) && i < job->key_count; i++)
        if (job->keys[i].lane->newest_ms > job->keys[i].since_ms + CLOCK_SLACK_MS) return true;
    return false;
}

/* Only a read can tell whether a key has a newer value, and makes the write conditional. */
static bool is_blind_orphan(const struct gateway_batch *b, const struct gateway_job *job)
{
    for (size_t i = 0; gateway_job_is_orphan(job) && i < b->slot_count; i++)
        if (b->slots[i].need == GATEWAY_NEED_NOTHING) return true;
    return false;
}

static bool has_blind_orphan(const struct gateway_batch *b)
{
    for (size_t j = 0; j < b->job_count; j++)
        if (is_blind_orphan(b, b->jobs[j])) return true;
    return false;
}

void gateway_batch_review(struct gateway_batch *b)
{
    if (!b->has_run || b->is_withdrawn || !has_blind_orphan(b)) return;
    b->is_withdrawn = true;
    if (b->txn) sherd_txn_withdraw(b->txn);
    for (size_t i = 0; !b->txn && i < b->slot_count; i++)
        sherd_withdraw(b->client, &b->slots[i].write);
}

/* Writing */

static void end_write(struct gateway_batch *b, enum sherd_outcome outcome)
{
    bool is_cut_short = b->is_withdrawn && (outcome == SHERD_TIMEOUT || outcome == SHERD_NO_QUORUM);

    for (size_t i = 0; outcome == SHERD_OK && i < b->slot_count; i++) {
        const struct gateway_slot *slot = &b->slots[i];
        uint64_t at_ms = made_ms(b, slot->item.version); /* its clock may be ahead */

        if (slot->key->lane && slot->item.changes != 0)
            slot->key->lane->written_ms = MAX(local_ms(), at_ms);
    }
    b->done(b, is_cut_short ? SHERD_CONFLICT : outcome);
}

/* Only a key that has had no value all along needs no write. One that was created and deleted again
 * does, since a WATCH must notice that. */
static bool must_write(const struct gateway_slot *slot)
{
    return slot->item.changes != 0 &&
           (slot->item.was_set || slot->need == GATEWAY_NEED_NOTHING || was_found(&slot->read));
}

static bool is_in_raft(const struct gateway_batch *b, const struct gateway_slot *slot)
{
    struct sherd_ns_rules rules;

    return sherd_ns_rules(b->client, slot->key->ns, &rules) && rules.engine == SHERD_NS_RAFT;
}

static bool writes_to_origin(const struct gateway_batch *b, const struct gateway_slot *slot)
{
    struct sherd_ns_rules rules;

    return sherd_ns_rules(b->client, slot->key->ns, &rules) && rules.write != SHERD_NS_WRITE_NONE;
}

static bool deletes_if_absent(const struct gateway_slot *slot)
{
    return !slot->item.exists && slot->need != GATEWAY_NEED_NOTHING && !was_found(&slot->read);
}

/* Only a transaction can delete a key on the condition that it has no value. A Raft namespace has
 * none, nor has an origin. They take a compare-and-set of a value that has expired instead. */
static bool needs_transaction(const struct gateway_batch *b)
{
    return b->slot_count > 1 || (deletes_if_absent(b->slots) && !is_in_raft(b, b->slots) &&
                                 !writes_to_origin(b, b->slots));
}

static struct sherd_op *describe_write(struct gateway_slot *slot)
{
    const struct gateway_item *item = &slot->item;

    slot->write = (struct sherd_op){.kind = item->exists ? SHERD_OP_SET : SHERD_OP_DELETE,
                                    .ns = slot->key->ns,
                                    .key = slot->key->key,
                                    .value = item->value,
                                    .attributes = item->attributes,
                                    .expires_ms = item->expires_ms,
                                    .ttl_ms = item->expires_ms == 0 ? UINT64_MAX : 0};
    return &slot->write;
}

static void on_written(struct sherd_op *op)
{
    struct gateway_batch *b = op->context;

    b->slots[0].item.version = op->result.version;
    end_write(b, op->outcome == SHERD_NOT_FOUND ? SHERD_CONFLICT : op->outcome);
}

static int write_one(struct gateway_batch *b)
{
    struct gateway_slot *slot = &b->slots[0];
    struct sherd_op *op = describe_write(slot);

    op->done = on_written;
    op->context = b;
    if (deletes_if_absent(slot)) {
        op->kind = SHERD_OP_CAS;
        op->expires_ms = 1;
    } else if (slot->need != GATEWAY_NEED_NOTHING) {
        op->kind = slot->item.has_new_value ? SHERD_OP_CAS : SHERD_OP_TOUCH;
        if (!slot->item.exists) op->kind = SHERD_OP_REMOVE;
        if (op->kind == SHERD_OP_TOUCH) op->value = op->attributes = (struct sherd_bytes){0};
        if (was_found(&slot->read)) op->expect = slot->read.result.version;
        op->use_expect = true;
    }
    return sherd_submit(b->client, op);
}

static void on_committed(void *context, enum sherd_outcome outcome) { end_write(context, outcome); }

static int commit(struct gateway_batch *b)
{
    int rc = sherd_txn_begin(b->client, 0, &b->txn);

    for (struct gateway_slot *slot = b->slots; rc == 0 && slot < b->slots + b->slot_count; slot++) {
        if (slot->need != GATEWAY_NEED_NOTHING) rc = sherd_txn_expect(b->txn, &slot->read);
        if (rc < 0 || !must_write(slot)) continue;
        if (slot->item.is_large) return -EMSGSIZE;
        /* A transaction changes an expiry by writing the value again, so it must have been read. */
        if (!slot->item.has_new_value && slot->item.exists && slot->need != GATEWAY_NEED_VALUE)
            return -EINVAL;
        rc = sherd_txn_write(b->txn, describe_write(slot));
    }
    return rc < 0 ? rc : sherd_txn_submit(b->txn, on_committed, b);
}

/* If only some of the keys were written, no outcome but UNCERTAIN is true. */
static void note_split(struct gateway_batch *b, enum sherd_outcome outcome)
{
    b->has_written_some |= outcome == SHERD_OK || outcome == SHERD_UNCERTAIN;
    if (b->outcome == SHERD_OK) b->outcome = outcome;
}

static void write_more(struct gateway_batch *b);

static void on_split_written(struct sherd_op *op)
{
    struct gateway_batch *b = op->context;

    b->pending--;
    note_split(b, op->outcome);
    write_more(b);
}

static void write_more(struct gateway_batch *b)
{
    while (b->outcome == SHERD_OK && b->asked < b->slot_count && b->pending < OPERATIONS_AT_ONCE) {
        struct gateway_slot *slot = &b->slots[b->asked++];

        if (!must_write(slot)) continue;

        struct sherd_op *op = describe_write(slot);

        op->done = on_split_written;
        op->context = b;

        int rc = sherd_submit(b->client, op);
        if (rc < 0) note_split(b, outcome_of_errno(rc));
        b->pending += rc == 0;
    }
    if (b->pending == 0)
        end_write(b, b->outcome != SHERD_OK && b->has_written_some ? SHERD_UNCERTAIN : b->outcome);
}

static int write_back(struct gateway_batch *b)
{
    if (b->slot_count == 1 || !b->jobs[0]->may_split || !writes_to_origin(b, b->slots))
        return needs_transaction(b) ? commit(b) : write_one(b);
    b->asked = 0;
    b->has_written_some = false;
    write_more(b);
    return 0;
}

/* Running */

static void fill_item(struct gateway_batch *b, struct gateway_slot *slot, uint64_t now_ms)
{
    const struct sherd_op *read = &slot->read;
    struct gateway_item *item = &slot->item;
    struct sherd_ns_rules rules = {0};

    sherd_ns_rules(b->client, slot->key->ns, &rules);
    item->default_expires_ms = rules.ttl_ms != 0 ? now_ms + rules.ttl_ms : 0;
    item->writes_to_origin = rules.write != SHERD_NS_WRITE_NONE;
    item->value_max =
        rules.value_max != 0 ? MIN(rules.value_max, SHERD_VALUE_MAX) : SHERD_VALUE_MAX;
    if (slot->need == GATEWAY_NEED_NOTHING) return;
    note_read(b, slot);
    item->version = read->result.version;
    item->exists = was_found(read);
    if (!item->exists) return;
    item->is_lost = read->outcome == SHERD_LOST;
    item->size =
        read->kind == SHERD_OP_GET && read->outcome == SHERD_OK ? read->result.size : read->size;
    item->is_large = item->size > SHERD_VALUE_MAX;
    item->value = (struct sherd_bytes){read->result.data, read->result.size};
    item->attributes = read->result.attributes;
    item->expires_ms = read->result.expires_ms;
}

static unsigned count_changes(const struct gateway_batch *b)
{
    unsigned changes = 0;

    for (size_t i = 0; i < b->slot_count; i++)
        changes += b->slots[i].item.changes;
    return changes;
}

static enum sherd_outcome run_job(struct gateway_batch *b, struct gateway_job *job)
{
    unsigned changes = count_changes(b);
    bool is_late = meets_newer_value(job);

    job->hits = 0;
    for (size_t i = 0; i < job->key_count; i++)
        job->hits += job->keys[i].item->exists;
    if (!job->run(job)) return SHERD_DENIED;
    job->has_changed = count_changes(b) != changes;
    job->is_overtaken = is_late && job->has_changed;
    if (job->is_overtaken) return SHERD_CONFLICT;
    if (job->has_changed) note_change(job);
    for (size_t i = 0; i < job->key_count; i++) {
        const struct gateway_item *item = job->keys[i].item;

        if (item->has_new_value &&
            (item->size > item->value_max || item->attributes.size > SHERD_ATTRIBUTES_MAX))
            return SHERD_TOO_BIG;
    }
    return SHERD_OK;
}

static void add_late_job(struct gateway_batch *b)
{
    struct gateway_slot *slot = &b->slots[0];
    struct gateway_job *job;

    if (b->slot_count != 1 || b->job_count == GATEWAY_BATCH_JOBS_MAX || !must_write(slot)) return;
    job = b->next_job(b->jobs[b->job_count - 1]);
    if (!job || job->needs_version || job->keys[0].need > slot->need || is_blind_orphan(b, job) ||
        meets_newer_value(job))
        return;
    if (!b->longer_list) {
        b->longer_list = malloc(GATEWAY_BATCH_JOBS_MAX * sizeof(struct gateway_job *));
        if (!b->longer_list) return;
        b->jobs = memcpy(b->longer_list, b->jobs, b->job_count * sizeof(struct gateway_job *));
    }
    job->keys[0].item = &slot->item;
    b->jobs[b->job_count++] = job;
    b->late_count++;
}

static enum sherd_outcome run_jobs(struct gateway_batch *b)
{
    uint64_t now_ms = sherd_now_ms(b->client);
    enum sherd_outcome outcome = SHERD_OK;
    bool has_changes = false, is_closed = false;
    uint64_t shared_bytes = 0;

    for (size_t i = 0; i < b->slot_count; i++)
        fill_item(b, &b->slots[i], now_ms);
    for (size_t j = 0; j < b->job_count && outcome == SHERD_OK; j++) {
        struct gateway_job *job = b->jobs[j];

        /* A job that is overtaken fails its batch, so it must be the first there. */
        if (is_closed || (job->needs_version && has_changes) || (j > 0 && meets_newer_value(job))) {
            b->job_count = j;
            break;
        }
        job->now_ms = now_ms;
        outcome = run_job(b, job);
        has_changes |= job->has_changed;
        if (b->job_count > 1 && job->keys[0].need == GATEWAY_NEED_VALUE)
            shared_bytes += b->slots[0].item.size;
        /* If a job was expected to overwrite the key and did not, those behind it need a read. */
        is_closed = job->has_changed
                        ? job->needs_version
                        : b->job_count > 1 && job->keys[0].need == GATEWAY_NEED_NOTHING;
        is_closed |= shared_bytes >= SHARED_BYTES_MAX;
        if (j + 1 == b->job_count && outcome == SHERD_OK && !is_closed) add_late_job(b);
    }
    return outcome;
}

static void read_more(struct gateway_batch *b);

/* If each key still has its version after all were read, they had those when this began. */
static void validate(struct gateway_batch *b)
{
    b->validations++;
    b->is_in_doubt = false;
    b->asked = 0;
    read_more(b);
}

/* Several keys can be neither written nor read at one instant if one of them is in etcd. */
static bool is_supported(const struct gateway_batch *b)
{
    for (size_t i = 0; b->slot_count > 1 && i < b->slot_count; i++)
        if (is_in_raft(b, &b->slots[i])) return false;
    return true;
}

static void run(struct gateway_batch *b)
{
    enum sherd_outcome outcome = is_supported(b) ? run_jobs(b) : SHERD_UNSUPPORTED;
    bool writes = false;

    for (size_t i = 0; i < b->slot_count; i++)
        writes |= must_write(&b->slots[i]);
    if (outcome == SHERD_OK && writes) {
        b->has_run = true;

        int rc = write_back(b);
        if (rc < 0) b->done(b, outcome_of_errno(rc));
    } else if (outcome == SHERD_OK && b->slot_count > 1) {
        validate(b);
    } else {
        b->done(b, outcome);
    }
}

/* Reading */

/* The key never had a value, or its tombstone has been garbage-collected. */
static bool has_no_entry(const struct sherd_op *read)
{
    return read->outcome == SHERD_NOT_FOUND &&
           gateway_version_equal(read->result.version, (struct sherd_version){0});
}

/* Whether it is no sign of a change that the key is not cached. A cache may have evicted its value
 * or had no space for it, and each fetch of a key that the origin lacks leaves another tombstone.
 */
static bool is_left_to_origin(const struct gateway_batch *b, const struct gateway_slot *slot)
{
    struct sherd_ns_rules rules;

    return slot->read.fetched || (sherd_ns_rules(b->client, slot->key->ns, &rules) &&
                                  rules.has_origin && rules.kind == SHERD_NS_CACHE);
}

/* A key without an entry may have had a value when the validation began, whose tombstone has been
 * collected since. Unless the read before rules that out, all keys must be validated again. */
static enum sherd_outcome judge_validation(struct gateway_batch *b, struct sherd_op *op)
{
    struct gateway_slot *slot = (void *)((char *)op - offsetof(struct gateway_slot, write));
    struct sherd_absence before = b->validations == 1 ? slot->read.absence : slot->absence;

    slot->absence = op->absence;
    if (!was_found(op) && is_left_to_origin(b, slot)) return SHERD_OK;
    if (was_found(op) != was_found(&slot->read)) return SHERD_CONFLICT;
    if (has_no_entry(op))
        b->is_in_doubt |= !sherd_stayed_absent(before, op->absence);
    else if (!gateway_version_equal(op->result.version, slot->read.result.version))
        return SHERD_CONFLICT;
    return SHERD_OK;
}

static enum sherd_outcome judge_read(struct gateway_batch *b, struct sherd_op *op)
{
    bool is_marker = op->outcome == SHERD_LOST && op->kind == SHERD_OP_LOOK &&
                     !gateway_version_equal(op->result.version, (struct sherd_version){0});

    if (op->outcome != SHERD_OK && op->outcome != SHERD_NOT_FOUND && op->outcome != SHERD_TOO_BIG &&
        !is_marker)
        return op->outcome;
    if (b->validations != 0) return judge_validation(b, op);
    b->read_bytes += op->result.size;
    return b->read_bytes > GATEWAY_REQUEST_BYTES_MAX ? SHERD_TOO_BIG : SHERD_OK;
}

static void on_read(struct sherd_op *op)
{
    struct gateway_batch *b = op->context;

    b->pending--;
    if (b->outcome == SHERD_OK) b->outcome = judge_read(b, op);
    read_more(b);
}

/* Whatever decides on a write, or reads several keys at one instant, needs the cluster's value. */
static bool may_be_stale(const struct gateway_batch *b)
{
    for (size_t j = 0; j < b->job_count; j++)
        if (!b->jobs[j]->may_be_stale || b->jobs[j]->keys[0].need != GATEWAY_NEED_VALUE)
            return false;
    return b->slot_count == 1;
}

static void read_more(struct gateway_batch *b)
{
    while (b->outcome == SHERD_OK && b->asked < b->slot_count && b->pending < OPERATIONS_AT_ONCE) {
        struct gateway_slot *slot = &b->slots[b->asked++];
        struct sherd_op *op = b->validations != 0 ? &slot->write : &slot->read;
        bool wants_value = slot->need == GATEWAY_NEED_VALUE && b->validations == 0;

        if (slot->need == GATEWAY_NEED_NOTHING) continue;
        *op = (struct sherd_op){.kind = wants_value ? SHERD_OP_GET : SHERD_OP_LOOK,
                                .ns = slot->key->ns,
                                .key = slot->key->key,
                                .tell_deletion = true,
                                .skip_origin = b->validations != 0,
                                .near_use = may_be_stale(b) ? SHERD_NEAR_ALLOW : SHERD_NEAR_BYPASS,
                                .done = on_read,
                                .context = b};

        int rc = sherd_submit(b->client, op);
        if (rc < 0) b->outcome = outcome_of_errno(rc);
        b->pending += rc == 0;
    }
    if (b->pending != 0) return;
    if (b->outcome != SHERD_OK)
        b->done(b, b->outcome);
    else if (b->validations == 0 && has_blind_orphan(b)) /* its sender left during the read */
        b->done(b, SHERD_CONFLICT);
    else if (b->validations == 0)
        run(b);
    else if (b->is_in_doubt && b->validations < VALIDATIONS_MAX)
        validate(b);
    else
        b->done(b, b->is_in_doubt ? SHERD_CONFLICT : SHERD_OK);
}

void gateway_batch_start(struct gateway_batch *b)
{
    struct sherd_ns_rules rules;
    bool must_read = has_blind_orphan(b);

    release(b);
    b->begun_us = sherd_clock_now_us();
    b->has_run = b->is_withdrawn = false;
    b->validations = 0;
    b->outcome = SHERD_OK;
    b->asked = b->read_bytes = 0;
    /* Without the namespace's rules and the cluster's time no job can run. A read brings both, or
     * says why it cannot. */
    for (struct gateway_slot *slot = b->slots; slot < b->slots + b->slot_count; slot++)
        if (must_read || sherd_now_ms(b->client) == 0 ||
            !sherd_ns_rules(b->client, slot->key->ns, &rules))
            slot->need = MAX(slot->need, GATEWAY_NEED_META);
    read_more(b);
}
