#include "server/origin/job.h"

#include <errno.h>
#include <sherd/ecc.h>
#include <stdlib.h>
#include <sys/param.h>

#include "client/api/client.h"
#include "client/base/clock.h"
#include "client/value/compute.h"
#include "coord/base/bytes.h"

bool sherd_origin_key_equals(const struct sherd_origin_key *a, const struct sherd_origin_key *b)
{
    return a->hash == b->hash && a->ns == b->ns && a->name.size == b->name.size &&
           sherd_bytes_has_prefix(a->name, b->name);
}

static bool is_valid(const struct sherd_origin_request *r)
{
    enum sherd_op_kind kind = (enum sherd_op_kind)r->kind;

    if (r->operation != SHERD_ORIGIN_WRITE) return true;
    if (r->large != 0)
        return kind == SHERD_OP_SET || kind == SHERD_OP_CAS || kind == SHERD_OP_REPLACE;
    return sherd_op_kind_is_public(kind) && sherd_plan_of(kind).is_write;
}

int sherd_origin_job_new(const struct sherd_request *r, uint64_t cluster,
                         struct sherd_origin_job **out)
{
    struct sherd_bytes name = sherd_key_within(r->key);
    size_t bytes = sizeof(struct sherd_origin_job) + name.size + r->body.size;

    if (!sherd_client_is_key(name)) return -EBADMSG;

    struct sherd_origin_job *job = malloc(bytes);

    if (!job) return -ENOMEM;
    *job = (struct sherd_origin_job){
        .key.name = {job->copies, name.size},
        .key.hash = sherd_hash_key(cluster, r->key.data, r->key.size),
        .key.ns = sherd_key_namespace(r->key),
        .bytes = bytes,
    };

    uint8_t *body = sherd_bytes_put(job->copies, name);

    sherd_bytes_put(body, r->body);
    if (sherd_origin_request_decode((struct sherd_bytes){body, r->body.size}, &job->request) < 0 ||
        !is_valid(&job->request)) {
        free(job);
        return -EBADMSG;
    }

    uint64_t most_ms = MAX(job->request.large_size / SHERD_ORIGIN_BYTES_A_MS, SHERD_WITHIN_MS_MAX);

    job->deadline_us = sherd_clock_now_us() + MIN(job->request.timeout_ms, most_ms) * 1000;
    *out = job;
    return 0;
}

struct sherd_origin_job *sherd_origin_job_new_question(const struct sherd_origin_job *write)
{
    struct sherd_origin_job *job = calloc(1, sizeof(*job));

    if (!job) return nullptr;
    job->sender = write->sender;
    sherd_origin_job_answer(
        job, &(struct sherd_origin_result){.outcome = SHERD_NO_QUORUM, .needs_confirmation = true});
    return job;
}

void sherd_origin_job_free(struct sherd_origin_job *job)
{
    free(job->large_result);
    free(job);
}

void sherd_origin_job_end(struct sherd_origin_job *job, enum sherd_outcome outcome)
{
    const struct sherd_origin_result result = {.outcome = outcome};

    free(job->large_result);
    job->large_result = NULL;
    sherd_origin_result_encode(&result, job->small_result);
    job->result = (struct sherd_bytes){job->small_result, sherd_origin_result_bytes(&result)};
}

void sherd_origin_job_lose_result(struct sherd_origin_job *job)
{
    bool is_write = job->request.operation == SHERD_ORIGIN_WRITE;

    sherd_origin_job_end(job, is_write ? SHERD_UNCERTAIN : SHERD_NO_QUORUM);
}

void sherd_origin_job_answer(struct sherd_origin_job *job, const struct sherd_origin_result *result)
{
    size_t size = sherd_origin_result_bytes(result);
    bool is_small = size <= sizeof(job->small_result);

    free(job->large_result);
    job->large_result = is_small ? NULL : malloc(size);

    uint8_t *to = is_small ? job->small_result : job->large_result;

    if (!to) {
        sherd_origin_job_lose_result(job);
        return;
    }
    sherd_origin_result_encode(result, to);
    job->result = (struct sherd_bytes){to, size};
}
