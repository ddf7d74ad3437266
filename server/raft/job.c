#include "server/raft/job.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/param.h>

#include "client/base/clock.h"
#include "coord/base/bytes.h"
#include "coord/map/namespace.h"
#include "server/raft/keyspace.h"

enum { TIMEOUT_MS_MAX = 10000, REVISION_BITS = 40, LATE_MS = 500 };

static bool is_key(struct sherd_bytes key, bool may_be_empty)
{
    if (key.size == 0) return may_be_empty;
    return key.size <= SHERD_KEY_MAX && *(const uint8_t *)key.data != SHERD_OWN_KEY;
}

int sherd_raft_job_new(const struct sherd_request *r, const struct sherd_partitions *map,
                       uint64_t now_us, struct sherd_raft_job **out)
{
    struct sherd_bytes key = sherd_key_within(r->key);
    struct sherd_raft_request request;

    if (sherd_raft_request_decode(r->body, &request) < 0 ||
        !is_key(key, request.operation == SHERD_RAFT_LIST) || !is_key(request.after, true))
        return -EBADMSG;

    size_t size = sizeof(struct sherd_raft_job) + key.size + r->body.size;
    struct sherd_raft_job *job = calloc(1, size);
    uint64_t timeout_ms = request.timeout_ms == 0 ? TIMEOUT_MS_MAX : request.timeout_ms;

    if (!job) return -ENOMEM;
    sherd_bytes_put(sherd_bytes_put(job->bytes, key), r->body);
    sherd_raft_request_decode((struct sherd_bytes){job->bytes + key.size, r->body.size},
                              &job->request);
    job->cluster = map->cluster;
    job->term_base = (uint64_t)(map->term / SHERD_TERM_GAP) << REVISION_BITS;
    job->ns = sherd_key_namespace(r->key);
    job->key = (struct sherd_bytes){job->bytes, key.size};
    job->deadline_us = now_us + MIN(timeout_ms, TIMEOUT_MS_MAX) * 1000;
    job->size = size;
    *out = job;
    return 0;
}

void sherd_raft_job_free(struct sherd_raft_job *job)
{
    free(job->large_result);
    free(job);
}

/* ---- Requests ---- */

bool sherd_raft_job_is_late(const struct sherd_raft_job *job, uint64_t now_ms)
{
    const struct sherd_raft_request *r = &job->request;

    return sherd_raft_is_write(r->operation) && now_ms - MIN(now_ms, r->sent_ms) > LATE_MS &&
           (r->condition == SHERD_RAFT_ALWAYS || r->condition == SHERD_RAFT_IF_PRESENT);
}

/* Deletes the value if it has expired, and reads it otherwise. */
static json_t *purge_or_read(const struct sherd_raft_names *names, uint64_t now_ms)
{
    return sherd_etcd_txn(json_pack("[o]", sherd_raft_if_expired(names, now_ms)),
                          sherd_raft_delete_steps(names), sherd_raft_read_steps(names));
}

/* A value that is older than the record has another base, so it must be read first. Until then the
 * revision is 0, which no value has. */
static uint64_t expected_revision(const struct sherd_raft_job *job)
{
    uint64_t base = sherd_raft_second_base(job->guard), version = job->request.revision;

    if (job->found_revision != 0) return job->found_revision;
    return job->guard.revision != 0 && version > base + (uint64_t)job->guard.revision
               ? version - base
               : 0;
}

static json_t *write_of(const struct sherd_raft_job *job, const struct sherd_raft_names *names)
{
    const struct sherd_raft_request *r = &job->request;
    json_t *write =
        r->operation == SHERD_RAFT_PUT
            ? sherd_raft_put_steps(names, r->expires_ms, sherd_raft_second_base(job->guard),
                                   r->value, r->attributes)
            : sherd_raft_delete_steps(names);

    if (r->condition == SHERD_RAFT_ALWAYS) return sherd_etcd_txn(json_array(), write, json_array());

    json_t *valid = sherd_raft_if_valid(names, job->now_ms);
    if (r->condition == SHERD_RAFT_IF_ABSENT)
        return sherd_etcd_txn(json_pack("[o]", valid), sherd_raft_read_steps(names), write);

    uint64_t revision = expected_revision(job);
    json_t *conditions = r->condition == SHERD_RAFT_IF_PRESENT
                             ? json_pack("[o]", valid)
                             : json_pack("[oo]", valid, sherd_raft_if_revision(names, revision));
    json_t *otherwise = sherd_etcd_step("request_txn", purge_or_read(names, job->now_ms));
    return sherd_etcd_txn(conditions, write, json_pack("[o]", otherwise));
}

static json_t *guarded_write_of(struct sherd_raft_job *job, const struct sherd_raft_keyspace *space,
                                const struct sherd_raft_names *names)
{
    bool moves_on = !job->skips_second && sherd_raft_versions_are_stale(job->versions, job->now_ms);

    job->guard = job->versions->record;
    job->next_second = moves_on ? sherd_raft_versions_next(job->versions, job->now_ms) : 0;
    return sherd_raft_second_guard(space, job->guard,
                                   moves_on ? sherd_raft_second_put_step(space, job->next_second)
                                            : sherd_etcd_step("request_txn", write_of(job, names)));
}

struct sherd_etcd_request sherd_raft_job_request(struct sherd_raft_job *job, const char *prefix)
{
    const struct sherd_raft_keyspace space = {prefix, job->cluster, job->ns};
    const struct sherd_raft_request *r = &job->request;
    struct sherd_etcd_request out = {.method = "kv/txn",
                                     .is_repeatable = !sherd_raft_is_write(r->operation),
                                     .timeout_ms = sherd_clock_ms_until(job->deadline_us)};
    struct sherd_raft_names names;

    if (r->operation == SHERD_RAFT_LIST) {
        out.method = "kv/range";
        out.body = sherd_raft_page(&space, r->after, r->from_hash, SHERD_RAFT_PAGE_KEYS_MAX);
        return out;
    }
    sherd_raft_names_init(&names, &space, job->key);
    if (sherd_raft_is_write(r->operation))
        out.body = guarded_write_of(job, &space, &names);
    else if (job->has_expired)
        out.body = purge_or_read(&names, job->now_ms);
    else /* A transaction that cannot write is linearizable without an entry in Raft's log. */
        out.body = sherd_etcd_txn(json_array(), sherd_raft_read_steps(&names), json_array());
    return out;
}

/* ---- Results ---- */

static void end_with(struct sherd_raft_job *job, const struct sherd_raft_result *result)
{
    static const struct sherd_raft_result unavailable = {.outcome = SHERD_NO_QUORUM};
    bool is_small = sherd_raft_result_bytes(result) <= sizeof(job->small_result);

    free(job->large_result);
    job->large_result = is_small ? NULL : malloc(sherd_raft_result_bytes(result));
    if (!is_small && !job->large_result) result = &unavailable; /* that of a change is small */

    uint8_t *out = job->large_result ? job->large_result : job->small_result;
    sherd_raft_result_encode(result, out);
    job->result = (struct sherd_bytes){out, sherd_raft_result_bytes(result)};
}

void sherd_raft_job_end(struct sherd_raft_job *job, enum sherd_outcome outcome)
{
    end_with(job, &(struct sherd_raft_result){.outcome = outcome});
}

static void end_unreadable(struct sherd_raft_job *job, int rc)
{
    sherd_raft_job_end(job, rc == -ENOMEM ? SHERD_NO_QUORUM : SHERD_DAMAGED);
}

/* The pair that one of the read steps has found, or NULL. */
static const json_t *found_by(const json_t *txn, size_t step)
{
    return sherd_etcd_pair_at(sherd_etcd_reply_at(txn, step), 0);
}

static uint64_t version_of(const struct sherd_raft_job *job, const struct sherd_raft_meta *meta)
{
    return (meta->base != 0 ? meta->base : job->term_base) + meta->revision;
}

/* Ends the job with what its read steps have found, and with `outcome` if that is a value. */
static void end_with_found(struct sherd_raft_job *job, const json_t *txn,
                           enum sherd_outcome outcome)
{
    const struct sherd_raft_request *r = &job->request;
    struct sherd_raft_meta meta = {0};
    uint8_t *bytes = NULL;
    size_t size = 0;

    if (!found_by(txn, 0)) {
        sherd_raft_job_end(job, SHERD_NOT_FOUND);
        return;
    }

    int rc = found_by(txn, 1) ? sherd_raft_meta_read(found_by(txn, 0), &meta) : -EPROTO;
    if (rc == 0) rc = sherd_etcd_bytes_of(found_by(txn, 1), "value", &bytes, &size);
    if (rc == 0 && (meta.size > MIN(size, SHERD_RAFT_VALUE_BYTES_MAX) ||
                    size - meta.size > SHERD_ATTRIBUTES_BYTES_MAX))
        rc = -EPROTO;
    if (rc < 0) {
        end_unreadable(job, rc);
    } else {
        bool wants_value = r->operation == SHERD_RAFT_GET || r->condition == SHERD_RAFT_IF_REVISION;
        const struct sherd_raft_result result = {
            .outcome = outcome,
            .revision = version_of(job, &meta),
            .expires_ms = meta.expires_ms,
            .size = meta.size,
            .value = {bytes,             wants_value ? meta.size : 0},
            /* NOLINTNEXTLINE(clang-analyzer-core.NullPointerArithm): set, because rc is 0. */
            .attributes = {bytes + meta.size, size - meta.size           },
        };
        end_with(job, &result);
    }
    free(bytes);
}

static bool take_read(struct sherd_raft_job *job, const json_t *reply)
{
    struct sherd_raft_meta meta;

    if (!job->has_expired && found_by(reply, 0) &&
        sherd_raft_meta_read(found_by(reply, 0), &meta) == 0 &&
        sherd_raft_has_expired(&meta, job->now_ms)) {
        job->has_expired = true;
        return false;
    }
    end_with_found(job, reply, SHERD_OK); /* the steps of a purge find nothing */
    return true;
}

/* Whether a write that has not happened has read the very value that it expects. */
static bool has_found_expected(struct sherd_raft_job *job, const json_t *read)
{
    struct sherd_raft_meta meta;

    if (job->request.condition != SHERD_RAFT_IF_REVISION || !found_by(read, 0) ||
        sherd_raft_meta_read(found_by(read, 0), &meta) < 0 ||
        version_of(job, &meta) != job->request.revision)
        return false;
    job->found_revision = meta.revision;
    return true;
}

/* This and the next return false if nothing has changed, and the job has more to ask. */
static bool take_write(struct sherd_raft_job *job, const json_t *reply, int64_t revision)
{
    const struct sherd_raft_request *r = &job->request;
    bool needs_absence = r->condition == SHERD_RAFT_IF_ABSENT;
    const json_t *read = needs_absence ? reply : sherd_etcd_reply_at(reply, 0);
    const struct sherd_raft_result written = {
        .outcome = SHERD_OK,
        .revision = sherd_raft_second_base(job->guard) + (uint64_t)revision,
        .expires_ms = r->expires_ms,
        .size = (uint32_t)r->value.size,
    };

    if (sherd_etcd_succeeded(reply) != needs_absence)
        end_with(job, &written);
    else if (has_found_expected(job, read))
        return false;
    else
        end_with_found(job, read, SHERD_CONFLICT);
    return true;
}

static bool take_guarded(struct sherd_raft_job *job, const json_t *reply)
{
    struct sherd_raft_second record = job->guard;
    int64_t revision = sherd_etcd_revision(reply);
    bool has_held = sherd_etcd_succeeded(reply);
    int rc = has_held ? 0 : sherd_raft_second_read(reply, &record);

    if (rc < 0) {
        end_unreadable(job, rc);
        return true;
    }
    if (has_held && job->next_second != 0)
        record = (struct sherd_raft_second){job->next_second, revision};
    sherd_raft_versions_note(job->versions, record, revision);
    return has_held && job->next_second == 0 &&
           take_write(job, sherd_etcd_reply_at(reply, 0), revision);
}

static bool ends_if_late(struct sherd_raft_job *job)
{
    if (sherd_clock_now_us() < job->deadline_us) return false;
    sherd_raft_job_end(job, SHERD_NO_QUORUM);
    return true;
}

static void take_page(struct sherd_raft_job *job, const char *prefix, const json_t *reply)
{
    const struct sherd_raft_keyspace space = {prefix, job->cluster, job->ns};
    size_t count = MIN(json_array_size(json_object_get(reply, "kvs")), SHERD_RAFT_PAGE_KEYS_MAX);
    struct sherd_writer_buffer items = {.capacity = count * SHERD_RAFT_ITEM_BYTES_MAX + 1};
    struct sherd_raft_result result = {.outcome = SHERD_OK};
    struct sherd_raft_entry entry;

    items.data = malloc(items.capacity);
    int rc = items.data ? 0 : -ENOMEM;
    for (size_t i = 0; rc == 0 && i < count; i++) {
        rc = sherd_raft_entry_read(&space, sherd_etcd_pair_at(reply, i), &entry);
        if (rc < 0) break;
        result.after = (struct sherd_bytes){entry.key, entry.key_size};
        if (sherd_bytes_has_prefix(result.after, job->key) &&
            !sherd_raft_has_expired(&entry.meta, job->now_ms))
            rc = sherd_raft_put_item(&items, result.after, entry.meta.size);
    }
    result.items = (struct sherd_bytes){items.data, items.size};
    if (!json_is_true(json_object_get(reply, "more"))) result.after.size = 0;
    if (rc < 0)
        end_unreadable(job, rc);
    else
        end_with(job, &result);
    free(items.data);
}

/* A refusal for lack of space proves nothing: etcd applies the write that passes its quota, and
 * then reports an error. */
static enum sherd_outcome outcome_of_failure(const struct sherd_raft_job *job, int status)
{
    if (job->next_second != 0) return status == -ENOSPC ? SHERD_FULL : SHERD_NO_QUORUM;
    if (status == -EMSGSIZE) return SHERD_TOO_BIG;
    if (status == -ENOTCONN || status == -EACCES) return SHERD_NO_QUORUM;
    return sherd_raft_is_write(job->request.operation) ? SHERD_UNCERTAIN : SHERD_NO_QUORUM;
}

bool sherd_raft_job_take(struct sherd_raft_job *job, const char *prefix, int status,
                         const json_t *reply)
{
    if (status == 0 && sherd_etcd_revision(reply) <= 0) status = -EPROTO;
    if (status == -ENOSPC && job->next_second != 0 && job->request.operation == SHERD_RAFT_DELETE) {
        job->skips_second = true;
        return ends_if_late(job);
    }
    if (status < 0)
        sherd_raft_job_end(job, outcome_of_failure(job, status));
    else if (sherd_raft_is_write(job->request.operation))
        return take_guarded(job, reply) || ends_if_late(job);
    else if (job->request.operation == SHERD_RAFT_LIST)
        take_page(job, prefix, reply);
    else
        return take_read(job, reply);
    return true;
}
