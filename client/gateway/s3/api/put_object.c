/* PutObject. The body is stored as it comes, and published only after it has been verified. */
#include "client/gateway/s3/api/handlers.h"
#include "client/gateway/s3/api/object_draft.h"

static void begin(struct s3_request *r)
{
    if (r->length == WEB_LENGTH_UNKNOWN)
        s3_fail(r, S3_MISSING_CONTENT_LENGTH);
    else if (s3_draft_init(r->state, r, true))
        s3_draft_open(r->state, r->length);
}

static void on_capacity(void *context, enum sherd_outcome outcome)
{
    if (outcome == SHERD_OK)
        s3_request_resume(context);
    else
        s3_object_fail_writer(context, outcome);
}

static void receive(struct s3_request *r, struct sherd_bytes part)
{
    struct s3_draft *d = r->state;

    if (s3_draft_add(d, part) && d->writer && s3_writer_must_wait(d->writer, on_capacity, r))
        s3_request_wait(r);
}

static void reply(struct s3_request *r)
{
    const struct s3_draft *d = r->state;

    s3_reply_empty(r, MHD_HTTP_OK);
    s3_reply_header(r, MHD_HTTP_HEADER_ETAG, "\"%s\"", d->head.etag);
    if (*d->head.checksum_name == '\0') return;
    s3_reply_header(r, d->head.checksum_name, "%s", d->head.checksum);
    s3_reply_header(r, "x-amz-checksum-type", "FULL_OBJECT");
}

static void run(struct s3_request *r)
{
    s3_draft_set_digests(r->state, r->body->md5, &r->body->checksum);
    s3_draft_publish(r->state, reply);
}

static void fini(struct s3_request *r) { s3_draft_fini(r->state); }

const struct s3_handler s3_put_object = {.state_size = sizeof(struct s3_draft),
                                         .begin = begin,
                                         .receive = receive,
                                         .run = run,
                                         .fini = fini};
