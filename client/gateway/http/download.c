/* GET and HEAD of a key. A large value is read part by part, as fast as the client takes it. */
#include <inttypes.h>
#include <sherd/async.h>
#include <sherd/near.h>
#include <string.h>
#include <sys/param.h>

#include "client/gateway/http/headers.h"
#include "client/gateway/http/routes.h"

enum { BLOCK_BYTES = 256 << 10 };

struct download {
    struct sherd_op read;
    uint64_t size, first, length; /* of the value, and the range that is sent */
    bool is_partial, has_failed;
    struct sherd_download *large;
};

static void on_part(void *context, enum sherd_outcome outcome);

static int fetch_part(struct http_request *r)
{
    struct download *d = r->state;

    return sherd_get_submit(d->large, nullptr, on_part, r);
}

/* An error closes the connection short of Content-Length, which tells the client. */
static ssize_t read_body(void *context, uint64_t position, char *out, size_t capacity)
{
    struct http_request *r = context;
    struct download *d = r->state;

    if (r->web.is_waiting) return 0;
    if (d->has_failed || !d->large || !http_pass_is_valid(r->server->gateway, &r->pass))
        return MHD_CONTENT_READER_END_WITH_ERROR;

    size_t size = sherd_get_copy(d->large, out, MIN(capacity, d->length - position));

    if (size == 0 && fetch_part(r) < 0) return MHD_CONTENT_READER_END_WITH_ERROR;
    if (size == 0) http_request_wait(r);
    return (ssize_t)size;
}

static void reply(struct http_request *r, bool is_modified)
{
    struct download *d = r->state;
    const struct sherd_value *value = &d->read.result;
    uint64_t now_ms = sherd_now_ms(r->server->client);
    unsigned status = d->is_partial ? MHD_HTTP_PARTIAL_CONTENT : MHD_HTTP_OK;

    if (d->large || r->is_head || !is_modified)
        http_reply(r, is_modified ? status : MHD_HTTP_NOT_MODIFIED,
                   MHD_create_response_from_callback(d->length, d->large ? BLOCK_BYTES : 1,
                                                     read_body, r, NULL));
    else if (d->length == 0)
        http_reply_empty(r, status);
    else
        http_reply(r, status,
                   MHD_create_response_from_buffer(d->length, (char *)value->data + d->first,
                                                   MHD_RESPMEM_PERSISTENT));
    http_headers_put_etag(r, value->version);
    http_reply_header(r, "Sherd-Read", "%s", sherd_read_source_name(d->read.source));
    if (!is_modified) return;
    http_headers_put_attributes(r, value->attributes);
    http_reply_header(r, MHD_HTTP_HEADER_ACCEPT_RANGES, "bytes");
    if (value->expires_ms != 0)
        http_reply_header(r, "Sherd-TTL", "%" PRIu64,
                          howmany(MAX(value->expires_ms, now_ms + 1) - now_ms, 1000));
    if (d->is_partial)
        http_reply_header(r, MHD_HTTP_HEADER_CONTENT_RANGE,
                          "bytes %" PRIu64 "-%" PRIu64 "/%" PRIu64, d->first,
                          d->first + d->length - 1, d->size);
}

/* The reply begins only once the first part is here, so that most failures get their status. */
static void on_part(void *context, enum sherd_outcome outcome)
{
    struct http_request *r = context;
    struct download *d = r->state;

    d->has_failed = outcome != SHERD_OK;
    if (r->web.status != 0)
        http_request_resume(r);
    else if (outcome != SHERD_OK)
        http_fail_outcome(r, outcome);
    else
        reply(r, true);
}

static bool choose_range(struct http_request *r)
{
    struct download *d = r->state;
    const char *header = http_request_header(r, MHD_HTTP_HEADER_RANGE);

    if (!header || r->is_head || !http_headers_allow_range(r, d->read.result.version)) return true;

    enum http_range range = http_parse_range(header, d->size, &d->first, &d->length);
    d->is_partial = range == HTTP_RANGE_PART;
    if (range != HTTP_RANGE_OUTSIDE) return true;
    http_fail(r, MHD_HTTP_RANGE_NOT_SATISFIABLE, "BAD_RANGE",
              "the range is outside the value, which has %" PRIu64 " bytes", d->size);
    http_reply_header(r, MHD_HTTP_HEADER_CONTENT_RANGE, "bytes */%" PRIu64, d->size);
    return false;
}

static void open_large(struct http_request *r)
{
    struct download *d = r->state;

    if (!http_request_begin_transfer(r)) return;

    int rc = sherd_get_open(r->server->client, &d->read, &d->large);
    if (rc == 0) {
        sherd_get_seek(d->large, d->first);
        sherd_get_expect(d->large, d->length);
        rc = fetch_part(r);
    }
    http_request_await(r, rc);
}

static void on_read(struct sherd_op *op)
{
    struct http_request *r = op->context;
    struct download *d = r->state;
    bool is_large = op->outcome == SHERD_TOO_BIG;

    http_request_count(r, is_large ? SHERD_OK : op->outcome, false);
    if (op->outcome != SHERD_OK && !is_large) {
        http_fail_outcome(r, op->outcome);
        return;
    }
    d->size = d->length = is_large ? op->size : op->result.size;

    enum http_verdict verdict = http_headers_judge(r, &op->result.version, false);
    if (verdict == HTTP_VERDICT_NOT_MODIFIED) reply(r, false);
    if (verdict != HTTP_VERDICT_GO_ON || !choose_range(r)) return;
    if (is_large && !r->is_head)
        open_large(r);
    else if (http_request_hold(r, op->result.size))
        reply(r, true);
}

static bool may_be_stale(const struct http_request *r)
{
    const char *control = http_request_header(r, MHD_HTTP_HEADER_CACHE_CONTROL);

    return !control || !strcasestr(control, "no-cache");
}

static void run(struct http_request *r)
{
    struct download *d = r->state;

    d->read.kind = SHERD_OP_GET; /* also for HEAD, because LOOK brings no attributes */
    d->read.near_use = may_be_stale(r) ? SHERD_NEAR_ALLOW : SHERD_NEAR_BYPASS;
    http_request_submit(r, &d->read, on_read);
}

static void keep_value(struct http_request *r)
{
    struct download *d = r->state;

    if (d->large) sherd_get_renew(d->large);
}

static void fini(struct http_request *r)
{
    struct download *d = r->state;

    sherd_get_end(d->large);
    sherd_value_fini(&d->read.result);
}

const struct http_handler http_get_value = {
    .state_size = sizeof(struct download), .run = run, .on_progress = keep_value, .fini = fini};
