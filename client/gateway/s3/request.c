#include "client/gateway/s3/request.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/gateway/s3/server.h"
#include "client/gateway/s3/store/writer.h"

#define ID_FORMAT "%016" PRIX64

enum { BLOCK_BYTES = 256 << 10, MESSAGE_SIZE = 512, BLANK_MS = 1000, SLOW_BLOCK_BYTES = 1024 };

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

void s3_request_stream(struct s3_request *r, struct s3_writer *writer)
{
    r->sink = writer;
    s3_body_lend_hashes(r->body, s3_writer_hashes(writer), s3_writer_chain(writer));
}

void s3_fail_writer(struct s3_request *r, enum sherd_outcome outcome)
{
    if (outcome == SHERD_CONFLICT)
        s3_fail(r, S3_REQUEST_TIMEOUT);
    else
        s3_fail_outcome(r, outcome);
}

bool s3_request_hold(struct s3_request *r, size_t bytes)
{
    return web_request_hold(&r->web, bytes) || s3_fail(r, S3_SLOW_DOWN);
}

bool s3_request_check_client(struct s3_request *r)
{
    return !gateway_sender_check(&r->web.sender) ||
           s3_fail_with(r, S3_REQUEST_TIMEOUT, "The client has ended its connection.");
}

/* Replies */

bool s3_request_has_reply(const struct s3_request *r)
{
    const struct s3_exchange *e = (const struct s3_exchange *)r;

    return e->slow.has_begun ? e->slow.has_result : r->web.status != 0;
}

static void count_reply(struct s3_request *r, unsigned status)
{
    struct gateway_labels labels = {"s3", r->kind ? r->kind : GATEWAY_KIND_UNKNOWN,
                                    r->bucket.ns_name};

    gateway_loop_count(r->thread->loop, labels,
                       r->failure != SHERD_OK ? r->failure : web_outcome_of(status),
                       r->web.began_us);
    if (!r->handler) return;
    gateway_count(&r->gateway->counters.requests, 1);
    if (status >= MHD_HTTP_INTERNAL_SERVER_ERROR) gateway_count(&r->gateway->counters.failures, 1);
}

static bool begin_reply(struct s3_request *r, unsigned status, struct MHD_Response *response)
{
    if (!web_reply(&r->web, status, response)) return false;
    s3_reply_header(r, "x-amz-request-id", ID_FORMAT, s3_exchange_of(r)->id);
    return true;
}

void s3_reply(struct s3_request *r, unsigned status, struct MHD_Response *response)
{
    if (begin_reply(r, status, response)) count_reply(r, status);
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

void s3_reply_spans(struct s3_request *r, unsigned status, const struct sherd_bytes *spans,
                    size_t count)
{
    struct MHD_IoVec *parts = calloc(count, sizeof(*parts));

    for (size_t i = 0; parts && i < count; i++)
        parts[i] = (struct MHD_IoVec){spans[i].data, spans[i].size};
    s3_reply(r, status,
             parts ? MHD_create_response_from_iovec(parts, (unsigned)count, NULL, NULL) : NULL);
    free(parts);
}

/* The declaration has been sent, because nothing may come before it. */
static void end_slow_reply(struct s3_request *r, unsigned status, struct gateway_buffer *xml)
{
    struct s3_exchange *e = s3_exchange_of(r);
    size_t sent = strlen(S3_XML_DECLARATION);

    e->slow.has_result = true;
    e->slow.body.has_failed |= xml->has_failed;
    if (!xml->has_failed) gateway_buffer_add(&e->slow.body, xml->data + sent, xml->size - sent);
    gateway_buffer_fini(xml);
    count_reply(r, status);
    s3_request_resume(r);
}

static void reply_xml(struct s3_request *r, unsigned status, struct gateway_buffer *xml)
{
    struct MHD_Response *response = NULL;

    if (s3_exchange_of(r)->slow.has_begun && !s3_request_has_reply(r)) {
        end_slow_reply(r, status, xml);
        return;
    }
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

/* Replies that begin before their result is known */

static ssize_t read_slow_body(struct s3_request *r, uint64_t, char *out, size_t max)
{
    struct s3_exchange *e = s3_exchange_of(r);
    struct gateway_buffer *body = &e->slow.body;
    size_t size = MIN(body->size, max);

    if (body->has_failed) return -1;
    if (size == 0 && !e->slow.has_result) s3_request_wait(r);
    if (size == 0) return 0;
    memcpy(out, body->data, size);
    body->size -= size;
    memmove(body->data, body->data + size, body->size);
    return (ssize_t)size;
}

void s3_request_keep_alive(struct s3_request *r, bool is_on)
{
    s3_exchange_of(r)->slow.due_ms = is_on ? gateway_now_ms() + BLANK_MS : 0;
    s3_request_wait(r);
}

void s3_request_send_blank(struct s3_request *r)
{
    struct s3_exchange *e = s3_exchange_of(r);

    if (e->slow.due_ms == 0 || gateway_now_ms() < e->slow.due_ms || s3_request_has_reply(r)) return;
    e->slow.due_ms += BLANK_MS;
    gateway_buffer_add_text(&e->slow.body, e->slow.has_begun ? " " : S3_XML_DECLARATION);
    s3_request_resume(r);
    if (e->slow.has_begun) return;
    e->slow.has_begun = true;
    e->read = read_slow_body;
    begin_reply(r, MHD_HTTP_OK,
                MHD_create_response_from_callback(MHD_SIZE_UNKNOWN, SLOW_BLOCK_BYTES, read_body, r,
                                                  nullptr));
    s3_reply_header(r, MHD_HTTP_HEADER_CONTENT_TYPE, "application/xml");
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

/* The caller may add elements, and closes it. */
static struct gateway_buffer open_error(struct s3_request *r, const char *code, const char *message)
{
    struct gateway_buffer xml = {0};

    gateway_buffer_add_text(&xml, S3_XML_DECLARATION "<Error>");
    s3_xml_text(&xml, "Code", code);
    add_message(&xml, message);
    if (*r->bucket.name != '\0') s3_xml_text(&xml, "BucketName", r->bucket.name);
    gateway_buffer_printf(&xml, "<RequestId>" ID_FORMAT "</RequestId>", s3_exchange_of(r)->id);
    return xml;
}

bool s3_fail_refusal(struct s3_request *r, const struct s3_refusal *refusal)
{
    struct gateway_buffer xml = open_error(r, refusal->code, refusal->message);

    s3_xml_close(&xml, "Error");
    reply_xml(r, refusal->status, &xml);
    return false;
}

/* Amazon's Common Runtime asks for a first range, and knows an empty object by this reply. */
bool s3_fail_range(struct s3_request *r, uint64_t object_size)
{
    struct gateway_buffer xml =
        open_error(r, s3_error_code(S3_INVALID_RANGE), s3_error_message(S3_INVALID_RANGE));

    s3_xml_number(&xml, "ActualObjectSize", object_size);
    s3_xml_close(&xml, "Error");
    reply_xml(r, s3_error_status(S3_INVALID_RANGE), &xml);
    s3_reply_header(r, MHD_HTTP_HEADER_CONTENT_RANGE, "bytes */%" PRIu64, object_size);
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
