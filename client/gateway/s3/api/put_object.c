/* PutObject. The body is stored as it comes, and published only after it has been verified. */
#include "client/gateway/s3/api/handlers.h"
#include "client/gateway/s3/api/object_draft.h"

static void begin(struct s3_request *r)
{
    struct s3_draft *d = r->state;

    if (r->length == WEB_LENGTH_UNKNOWN)
        s3_fail(r, S3_MISSING_CONTENT_LENGTH);
    else if (s3_draft_init(d, r, true) && s3_draft_open(d, r->length) && d->writer)
        s3_request_stream(r, d->writer);
}

static void receive(struct s3_request *r, struct sherd_bytes part) { s3_draft_add(r->state, part); }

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
                                         .takes_object = true,
                                         .begin = begin,
                                         .receive = receive,
                                         .run = run,
                                         .fini = fini};
