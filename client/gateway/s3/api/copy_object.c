/* CopyObject. Within a namespace the copy shares the blobs of its source. Otherwise, and if it
 * needs a digest that the source lacks, the bytes are streamed through the gateway. The ETag of a
 * copy is the MD5 of its bytes, which a source in parts lacks. */
#include <string.h>

#include "client/gateway/s3/api/copy_source.h"
#include "client/gateway/s3/api/handlers.h"
#include "client/gateway/s3/api/object_draft.h"

struct copy {
    struct s3_source source;
    struct s3_draft draft;
    bool replaces_headers;
    enum s3_algorithm algorithm; /* that the request asks for */
};

static enum s3_algorithm algorithm_of(const struct s3_head *head)
{
    const char *dash = strrchr(head->checksum_name, '-');

    return dash ? s3_algorithm_parse(dash + 1) : S3_ALGORITHM_NONE;
}

static void reply(struct s3_request *r)
{
    const struct copy *c = r->state;
    const struct s3_head *head = &c->draft.head;
    enum s3_algorithm algorithm = algorithm_of(head);
    struct gateway_buffer xml = {0};

    s3_xml_begin(&xml, "CopyObjectResult");
    s3_xml_time(&xml, "LastModified", head->modified_ms);
    gateway_buffer_printf(&xml, "<ETag>&quot;%s&quot;</ETag>", head->etag);
    if (algorithm != S3_ALGORITHM_NONE)
        s3_xml_text(&xml, s3_algorithm_element(algorithm), head->checksum);
    s3_xml_close(&xml, "CopyObjectResult");
    s3_reply_xml(r, &xml);
}

static void on_copied(struct s3_request *r)
{
    struct copy *c = r->state;

    if (!c->draft.writer && !s3_draft_add(&c->draft, http_view(&c->source.bytes))) return;
    s3_draft_set_digests(&c->draft, c->source.md5.digest, &c->source.checksum);
    s3_draft_publish(&c->draft, reply);
}

/* A source that was replaced a moment ago is still there to be read. */
static void copy_bytes(struct s3_request *r)
{
    struct copy *c = r->state;

    c->draft.head = (struct s3_head){.headers = c->draft.head.headers};
    c->draft.commit.source = nullptr;
    if (s3_draft_open(&c->draft, c->source.object.head.size))
        s3_source_copy(r, c->draft.writer, on_copied);
}

static void share_blobs(struct copy *c, bool is_same)
{
    const struct s3_object *source = &c->source.object;
    struct s3_draft *d = &c->draft;
    struct sherd_bytes headers = d->head.headers;

    d->head = source->head;
    d->head.headers = headers;
    if (is_same) {
        d->commit.kept = &d->head.group;
    } else {
        if (d->head.original.size == 0) d->head.original = source->read.key;
        d->commit.source = &source->read;
        d->commit.shared = d->head.group;
        d->on_source_gone = copy_bytes;
    }
    s3_draft_publish(d, reply);
}

static void on_source(struct s3_request *r)
{
    struct copy *c = r->state;
    const struct s3_place *from = &c->source.object.place;
    const struct s3_head *head = &c->source.object.head;
    bool is_same = from->bucket == r->bucket.id && http_bytes_equal(from->key, r->key);

    if (is_same && !c->replaces_headers && c->algorithm == S3_ALGORITHM_NONE &&
        !s3_request_header(r, "x-amz-storage-class")) {
        s3_fail_with(r, S3_INVALID_REQUEST,
                     "A copy of an object onto itself must replace its metadata or checksum.");
        return;
    }
    if (!c->replaces_headers) c->draft.head.headers = head->headers;
    c->source.algorithm = c->algorithm != S3_ALGORITHM_NONE ? c->algorithm : algorithm_of(head);
    if (from->ns == r->bucket.ns && head->manifest.size > 0 && (is_same || !head->is_multipart) &&
        c->source.algorithm == algorithm_of(head))
        share_blobs(c, is_same);
    else
        copy_bytes(r);
}

static void run(struct s3_request *r)
{
    struct copy *c = r->state;
    const char *directive = s3_request_header(r, "x-amz-metadata-directive");
    const char *algorithm = s3_request_header(r, "x-amz-checksum-algorithm");

    c->replaces_headers = directive && strcmp(directive, "REPLACE") == 0;
    if (algorithm) c->algorithm = s3_algorithm_parse(algorithm);
    if (directive && !c->replaces_headers && strcmp(directive, "COPY") != 0)
        s3_fail_with(r, S3_INVALID_ARGUMENT, "x-amz-metadata-directive must be COPY or REPLACE.");
    else if (algorithm && c->algorithm == S3_ALGORITHM_NONE)
        s3_fail_with(r, S3_INVALID_REQUEST, "x-amz-checksum-algorithm names no known algorithm.");
    else if (s3_request_header(r, "x-amz-copy-source-range"))
        s3_fail_with(r, S3_INVALID_ARGUMENT, "Only UploadPartCopy takes a range.");
    else if (s3_draft_init(&c->draft, r, c->replaces_headers))
        s3_source_open(r, on_source);
}

static void fini(struct s3_request *r)
{
    struct copy *c = r->state;

    s3_draft_fini(&c->draft);
    s3_source_fini(&c->source);
}

const struct s3_handler s3_copy_object = {
    .state_size = sizeof(struct copy), .run = run, .fini = fini};
