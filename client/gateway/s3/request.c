#include "client/gateway/s3/request.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>

#include "client/gateway/s3/server.h"

enum { BLOCK_BYTES = 256 << 10, MESSAGE_SIZE = 512 };

const char *s3_request_header(const struct s3_request *r, const char *name)
{
    return web_request_header(&r->web, name);
}

struct sherd_bytes s3_request_parameter(const struct s3_request *r, const char *name)
{
    return s3_target_parameter(&((const struct s3_exchange *)r)->target, name);
}

bool s3_request_number(struct s3_request *r, const char *name, uint64_t min, uint64_t max,
                       uint64_t *out)
{
    struct sherd_bytes value = s3_request_parameter(r, name);

    if (!value.data || (http_parse_number(value, out) && *out >= min && *out <= max)) return true;
    return s3_fail_with(r, S3_INVALID_ARGUMENT,
                        "%s must be a whole number from %" PRIu64 " to %" PRIu64 ".", name, min,
                        max);
}

bool s3_request_may(struct s3_request *r, const struct s3_bucket *bucket, enum sherd_role role,
                    struct sherd_bytes key)
{
    return gateway_users_check(r->gateway, &r->login, role, bucket->ns_name, key) ==
           GATEWAY_ALLOWED;
}

bool s3_request_await(struct s3_request *r, int rc)
{
    if (rc == -ENOMEM) return s3_fail_outcome(r, SHERD_NO_MEMORY);
    if (rc == -ENOTCONN) return s3_fail_outcome(r, SHERD_TIMEOUT);
    if (rc < 0) return s3_fail_outcome(r, rc == -EMSGSIZE ? SHERD_TOO_BIG : SHERD_BAD_ARGUMENT);
    s3_request_wait(r);
    return true;
}

bool s3_request_hold(struct s3_request *r, size_t bytes)
{
    return web_request_hold(&r->web, bytes) || s3_fail(r, S3_SLOW_DOWN);
}

/* Replies */

void s3_reply(struct s3_request *r, unsigned status, struct MHD_Response *response)
{
    struct gateway_labels labels = {"s3", r->kind ? r->kind : GATEWAY_KIND_UNKNOWN,
                                    r->bucket.ns_name};

    if (!web_reply(&r->web, status, response)) return;
    gateway_loop_count(r->thread->loop, labels,
                       r->failure != SHERD_OK ? r->failure : web_outcome_of(status),
                       r->web.began_us);
    if (!r->handler) return;
    gateway_count(&r->gateway->counters.requests, 1);
    if (status >= MHD_HTTP_INTERNAL_SERVER_ERROR) gateway_count(&r->gateway->counters.failures, 1);
}

void s3_reply_empty(struct s3_request *r, unsigned status)
{
    s3_reply_bytes(r, status, (struct sherd_bytes){0});
}

void s3_reply_bytes(struct s3_request *r, unsigned status, struct sherd_bytes body)
{
    void *data = (void *)(uintptr_t)body.data; /* NOLINT: libmicrohttpd only reads it */

    s3_reply(r, status, MHD_create_response_from_buffer(body.size, data, MHD_RESPMEM_PERSISTENT));
}

static void reply_xml(struct s3_request *r, unsigned status, struct gateway_buffer *xml)
{
    struct MHD_Response *response = NULL;

    if (!s3_request_has_reply(r) && !xml->has_failed)
        response = MHD_create_response_from_buffer(xml->size, xml->data, MHD_RESPMEM_MUST_FREE);
    s3_reply(r, status, response);
    if (response) {
        web_request_count_bytes(&r->web, (int64_t)xml->size);
        s3_reply_header(r, MHD_HTTP_HEADER_CONTENT_TYPE, "application/xml");
        xml->data = NULL;
    }
    gateway_buffer_fini(xml);
}

void s3_reply_xml(struct s3_request *r, struct gateway_buffer *xml)
{
    reply_xml(r, MHD_HTTP_OK, xml);
}

/* An error closes the connection short of the body's end, which tells the client. */
static ssize_t read_body(void *context, uint64_t offset, char *out, size_t max)
{
    struct s3_request *r = context;
    s3_read_fn *read = s3_exchange_of(r)->read;

    if (r->web.is_waiting) return 0;

    ssize_t size = read && s3_is_still_admitted(r) ? read(r, offset, out, max) : -1;
    if (size < 0) return MHD_CONTENT_READER_END_WITH_ERROR;
    return size == 0 && !r->web.is_waiting ? MHD_CONTENT_READER_END_OF_STREAM : size;
}

void s3_reply_stream(struct s3_request *r, unsigned status, uint64_t size, s3_read_fn *read)
{
    size_t block = read && !r->is_head && size != 0 ? MIN(size, BLOCK_BYTES) : 1;

    if (s3_request_has_reply(r)) return;
    s3_exchange_of(r)->read = read;
    s3_reply(r, status, MHD_create_response_from_callback(size, block, read_body, r, NULL));
}

void s3_reply_header(struct s3_request *r, const char *name, const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    web_reply_vheader(&r->web, name, format, arguments);
    va_end(arguments);
}

/* Errors */

/* A message may quote the request, and must not make the XML ill-formed. */
static void add_message(struct gateway_buffer *xml, const char *message)
{
    char text[MESSAGE_SIZE];
    size_t size = 0;

    for (; size < sizeof(text) && message[size] != '\0'; size++)
        text[size] = (char)(message[size] >= ' ' && message[size] <= '~' ? message[size] : '?');
    s3_xml_bytes(xml, "Message", (struct sherd_bytes){text, size});
}

bool s3_fail_refusal(struct s3_request *r, const struct s3_refusal *refusal)
{
    struct gateway_buffer xml = {0};

    gateway_buffer_add_text(&xml, S3_XML_DECLARATION "<Error>");
    s3_xml_text(&xml, "Code", refusal->code);
    add_message(&xml, refusal->message);
    if (*r->bucket.name != '\0') s3_xml_text(&xml, "BucketName", r->bucket.name);
    s3_xml_close(&xml, "Error");
    reply_xml(r, refusal->status, &xml);
    return false;
}

bool s3_fail(struct s3_request *r, enum s3_error error)
{
    return s3_fail_with(r, error, "%s", s3_error_message(error));
}

bool s3_fail_with(struct s3_request *r, enum s3_error error, const char *format, ...)
{
    char message[MESSAGE_SIZE];
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(message, sizeof(message), format, arguments);
    va_end(arguments);
    return s3_fail_refusal(
        r, &(struct s3_refusal){s3_error_status(error), s3_error_code(error), message});
}

bool s3_fail_outcome(struct s3_request *r, enum sherd_outcome outcome)
{
    enum s3_error error = s3_error_of(outcome);

    r->failure = outcome;
    if (s3_error_status(error) < MHD_HTTP_INTERNAL_SERVER_ERROR) return s3_fail(r, error);

    /* A bucket that does not exist yet has no namespace, and only its record is written. */
    uint32_t ns = r->bucket.ns != 0 ? r->bucket.ns : s3_buckets_ns(r->server->buckets);

    return s3_fail_with(r, error, "%s: %s", sherd_outcome_name(outcome),
                        gateway_write_text(r->client, ns, outcome));
}
