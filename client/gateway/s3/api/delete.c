/* DeleteObject and DeleteObjects. */
#include <stdlib.h>

#include "client/gateway/s3/api/delete_list.h"
#include "client/gateway/s3/api/handlers.h"
#include "client/gateway/s3/api/object.h"
#include "client/gateway/s3/auth/body.h"

enum { LANES = 32 }; /* deletes that one request has in flight */

struct lane {
    struct s3_commit commit;
    struct s3_request *request;
    struct s3_deletion *item;
};

struct batch {
    struct s3_delete_list list;
    size_t begun, in_flight;
    enum s3_error outage; /* the rest is not tried, because each try would take a whole timeout */
    struct lane lanes[LANES];
};

static enum s3_error error_of(const struct s3_commit *commit, enum sherd_outcome outcome)
{
    if (outcome == SHERD_OK) return S3_OK;
    if (outcome != SHERD_CONFLICT) return s3_error_of(outcome);
    if (commit->refusal == S3_COMMIT_PRECONDITION) return S3_PRECONDITION_FAILED;
    return commit->refusal == S3_COMMIT_NO_OBJECT ? S3_NO_SUCH_KEY : S3_OPERATION_ABORTED;
}

static void reply_to_one(struct s3_request *r) { s3_reply_empty(r, MHD_HTTP_NO_CONTENT); }

static void on_one_deleted(struct s3_commit *commit, enum sherd_outcome outcome)
{
    struct s3_request *r = commit->context;

    if (outcome == SHERD_OK)
        s3_request_confirm_bucket(r, reply_to_one);
    else if (outcome == SHERD_CONFLICT)
        s3_fail(r, error_of(commit, outcome));
    else
        s3_fail_outcome(r, outcome);
}

static void delete_one(struct s3_request *r)
{
    struct s3_commit *commit = r->state;

    commit->place = s3_object_place_in(r, &r->bucket, r->key);
    commit->if_match = s3_request_header(r, "If-Match");
    commit->sender = &r->web.sender;
    commit->done = on_one_deleted;
    commit->context = r;
    s3_request_await(r, s3_commit_submit(commit));
}

static void add_result(struct gateway_buffer *out, const struct s3_deletion *item)
{
    const char *element = item->error == S3_OK ? "Deleted" : "Error";

    s3_xml_open(out, element);
    s3_xml_bytes(out, "Key", item->key);
    if (item->version) s3_xml_text(out, "VersionId", item->version);
    if (item->error != S3_OK) {
        s3_xml_text(out, "Code", s3_error_code(item->error));
        s3_xml_text(out, "Message", s3_error_message(item->error));
    }
    s3_xml_close(out, element);
}

static void reply_to_batch(struct s3_request *r)
{
    const struct s3_delete_list *list = &((struct batch *)r->state)->list;
    struct gateway_buffer out = {0};

    s3_xml_begin(&out, "DeleteResult");
    for (size_t i = 0; i < list->count; i++)
        if (!list->is_quiet || list->items[i].error != S3_OK) add_result(&out, &list->items[i]);
    s3_xml_close(&out, "DeleteResult");
    s3_reply_xml(r, &out);
}

static void on_lane_done(struct s3_commit *commit, enum sherd_outcome outcome);

/* Begins the next delete that is allowed, if there is one. */
static void feed(struct s3_request *r, struct lane *lane)
{
    struct batch *b = r->state;

    while (b->begun < b->list.count) {
        struct s3_deletion *item = &b->list.items[b->begun++];

        if (!s3_request_may(r, &r->bucket, SHERD_ROLE_WRITER, item->key))
            item->error = S3_ACCESS_DENIED;
        if (item->error == S3_OK) item->error = b->outage;
        if (item->error != S3_OK) continue;

        *lane = (struct lane){.request = r, .item = item};
        lane->commit.place = s3_object_place_in(r, &r->bucket, item->key);
        lane->commit.if_match = item->etag;
        lane->commit.sender = &r->web.sender;
        lane->commit.done = on_lane_done;
        lane->commit.context = lane;
        if (s3_commit_submit(&lane->commit) == 0) {
            b->in_flight++;
            return;
        }
        item->error = S3_SLOW_DOWN;
    }
}

static void on_lane_done(struct s3_commit *commit, enum sherd_outcome outcome)
{
    struct lane *lane = commit->context;
    struct s3_request *r = lane->request;
    struct batch *b = r->state;

    lane->item->error = error_of(commit, outcome);
    if (lane->item->error == S3_SERVICE_UNAVAILABLE) b->outage = lane->item->error;
    b->in_flight--;
    feed(r, lane);
    if (b->in_flight == 0) s3_request_confirm_bucket(r, reply_to_batch);
}

static void delete_batch(struct s3_request *r)
{
    struct batch *b = r->state;
    enum s3_error error = s3_delete_list_parse(r->xml, &b->list);

    if (error != S3_OK) {
        s3_fail(r, error);
        return;
    }
    if (!r->body->has_content_md5 && r->body->checksum.algorithm == S3_ALGORITHM_NONE) {
        s3_fail_with(r, S3_INVALID_REQUEST, "DeleteObjects needs Content-MD5 or a checksum.");
        return;
    }
    for (size_t i = 0; i < LANES; i++)
        feed(r, &b->lanes[i]);
    if (b->in_flight > 0)
        s3_request_wait(r);
    else
        s3_request_confirm_bucket(r, reply_to_batch);
}

static void batch_fini(struct s3_request *r) { free(((struct batch *)r->state)->list.items); }

const struct s3_handler s3_delete_object = {
    .state_size = sizeof(struct s3_commit),
    .run = delete_one,
};

const struct s3_handler s3_delete_objects = {
    .state_size = sizeof(struct batch),
    .xml_root = "Delete",
    .run = delete_batch,
    .fini = batch_fini,
};
