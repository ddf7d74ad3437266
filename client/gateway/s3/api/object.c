#include "client/gateway/s3/api/object.h"

#include <sodium.h>
#include <string.h>

#include "client/gateway/s3/server.h"

struct s3_place s3_object_place_in(const struct s3_request *r, const struct s3_bucket *bucket,
                                   struct sherd_bytes key)
{
    return (struct s3_place){r->client, bucket->ns, bucket->id, key, r->thread->loop};
}

struct s3_place s3_object_place(const struct s3_request *r)
{
    return s3_object_place_in(r, &r->bucket, r->key);
}

void s3_object_format_etag(const uint8_t md5[S3_MD5_SIZE], char out[S3_ETAG_SIZE])
{
    sodium_bin2hex(out, S3_ETAG_SIZE, md5, S3_MD5_SIZE);
}

static void fail_unreadable(struct s3_request *r)
{
    s3_fail_with(r, S3_INTERNAL_ERROR, "The object has a format that this gateway cannot read.");
}

static void on_read(struct sherd_op *op)
{
    struct s3_object *object = op->context;
    struct s3_request *r = object->request;

    if (op->outcome == SHERD_NOT_FOUND)
        object->missing(r);
    else if (op->outcome != SHERD_OK)
        s3_fail_outcome(r, op->outcome);
    else if (!s3_head_decode((struct sherd_bytes){op->result.data, op->result.size}, &object->head))
        fail_unreadable(r);
    else if (s3_request_hold(r, op->result.size))
        object->found(r);
}

void s3_object_read(struct s3_request *r, struct s3_object *object, s3_step_fn *found,
                    s3_step_fn *missing)
{
    object->request = r;
    object->found = found;
    object->missing = missing;
    object->read.kind = SHERD_OP_GET;
    object->read.ns = object->place.ns;
    object->read.key = s3_key_head(&object->key, object->place.bucket, object->place.key);
    object->read.tell_deletion = true; /* so that a transaction can expect it */
    object->read.done = on_read;
    object->read.context = object;
    s3_request_await(r, sherd_submit(r->client, &object->read));
}

void s3_object_fini(struct s3_object *object) { sherd_value_fini(&object->read.result); }

static void fail_no_such_key(struct s3_request *r) { s3_fail(r, S3_NO_SUCH_KEY); }

void s3_object_fail_missing(struct s3_request *r)
{
    s3_request_confirm_bucket(r, fail_no_such_key);
}

bool s3_object_prepare_commit(struct s3_request *r, struct s3_commit *commit)
{
    const char *if_none_match = s3_request_header(r, MHD_HTTP_HEADER_IF_NONE_MATCH);

    if (if_none_match && strcmp(if_none_match, "*") != 0)
        return s3_fail_with(r, S3_NOT_IMPLEMENTED, "A write takes only * as If-None-Match.");
    commit->place = s3_object_place(r);
    commit->if_match = s3_request_header(r, MHD_HTTP_HEADER_IF_MATCH);
    commit->if_absent = if_none_match != NULL;
    commit->sender = &r->web.sender;
    commit->convoy = &r->server->convoy;
    return true;
}

void s3_object_fail_commit(struct s3_request *r, const struct s3_commit *commit,
                           enum sherd_outcome outcome)
{
    if (outcome == SHERD_BAD_VALUE)
        fail_unreadable(r);
    else if (outcome != SHERD_CONFLICT)
        s3_fail_outcome(r, outcome);
    else if (commit->refusal == S3_COMMIT_PRECONDITION)
        s3_fail(r, S3_PRECONDITION_FAILED);
    else if (commit->refusal == S3_COMMIT_NO_OBJECT)
        s3_object_fail_missing(r);
    else if (commit->refusal == S3_COMMIT_CONSUMED_GONE)
        s3_fail(r, S3_REQUEST_TIMEOUT);
    else if (commit->if_match || commit->if_absent)
        s3_fail(r, S3_CONDITIONAL_REQUEST_CONFLICT);
    else
        s3_fail_with(r, S3_SLOW_DOWN, "Other requests keep changing this object. Try again.");
}
