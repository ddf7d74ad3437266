#include "client/gateway/s3/server.h"

#include <bsd/stdlib.h>
#include <string.h>

#include "client/base/log.h"
#include "client/gateway/s3/s3.h"
#include "client/gateway/s3/store/writer.h"

/* Parsed XML takes more memory than its text. */
enum { XML_BYTES_FACTOR = 3 };

/* Requests */

static void route(struct web_request *web)
{
    struct s3_request *r = (struct s3_request *)web;

    r->server = (struct s3_server *)web->daemon;
    r->thread = web->daemon->thread;
    r->gateway = web->daemon->gateway;
    r->client = gateway_loop_client(r->thread->loop);
    arc4random_buf(&s3_exchange_of(r)->id, sizeof(s3_exchange_of(r)->id));
    r->is_head = strcmp(web->method, "HEAD") == 0;
    if (!web_request_read_length(web))
        s3_fail_with(r, S3_INVALID_REQUEST,
                     "A body needs either one valid Content-Length or Transfer-Encoding: chunked.");
    else if (web->is_late)
        s3_fail_with(r, S3_SERVICE_UNAVAILABLE, "The gateway is stopping.");
    else
        s3_admit(r);
}

static const struct gateway_login *login_of(const struct web_request *web)
{
    return &((const struct s3_request *)web)->login;
}

/* A body that no handler streams has the limit of XML. */
static bool check_size(struct s3_request *r, uint64_t size)
{
    return r->handler->takes_object || size <= S3_XML_BYTES_MAX ||
           s3_fail_with(r, S3_MAX_MESSAGE_LENGTH_EXCEEDED, "The limit for this body is %d MiB.",
                        S3_XML_BYTES_MAX >> 20);
}

static void begin(struct web_request *web)
{
    struct s3_request *r = (struct s3_request *)web;

    if (r->length != WEB_LENGTH_UNKNOWN && !check_size(r, r->length)) return;
    if (r->handler->begin) r->handler->begin(r);
}

static void on_space(void *context, enum sherd_outcome outcome)
{
    if (outcome == SHERD_OK)
        s3_request_resume(context);
    else
        s3_fail_writer(context, outcome);
}

static void stream(struct s3_request *r, struct sherd_bytes data)
{
    enum sherd_outcome outcome = s3_writer_add(r->sink, data);

    if (outcome != SHERD_OK)
        s3_fail_writer(r, outcome);
    else if (s3_writer_must_wait(r->sink, S3_WRITER_SPACE, on_space, r))
        s3_request_wait(r);
}

static void take(struct s3_request *r, struct sherd_bytes data)
{
    struct gateway_buffer *text = &s3_exchange_of(r)->xml_text;

    if (r->sink) {
        stream(r, data);
    } else if (r->handler->receive) {
        r->handler->receive(r, data);
    } else if (check_size(r, text->size + data.size) &&
               s3_request_hold(r, XML_BYTES_FACTOR * data.size)) {
        gateway_buffer_add(text, data.data, data.size);
        if (text->has_failed) s3_fail_outcome(r, SHERD_NO_MEMORY);
    }
}

static size_t receive(struct web_request *web, struct sherd_bytes part)
{
    struct s3_request *r = (struct s3_request *)web;
    struct sherd_bytes rest = part;

    if (!s3_is_still_admitted(r)) s3_fail(r, S3_ACCESS_DENIED);
    while (rest.size != 0 && !web->is_waiting && !s3_request_has_reply(r)) {
        struct sherd_bytes data = {0};
        const struct s3_refusal *refusal = s3_body_read(r->body, &rest, &data);

        if (refusal)
            s3_fail_refusal(r, refusal);
        else if (data.size != 0)
            take(r, data);
    }
    return part.size - rest.size;
}

static void verify_and_run(struct s3_request *r)
{
    struct gateway_buffer *text = &s3_exchange_of(r)->xml_text;
    const struct s3_refusal *refusal = s3_body_end(r->body);
    enum s3_error error = S3_OK;

    if (!refusal && r->handler->xml_root && text->size != 0)
        error = s3_xml_parse(http_view(text), r->handler->xml_root, &r->xml);
    gateway_buffer_fini(text);
    if (r->web.received != 0 && !s3_is_still_admitted(r)) error = S3_ACCESS_DENIED;
    if (refusal)
        s3_fail_refusal(r, refusal);
    else if (error != S3_OK)
        s3_fail(r, error);
    else if (s3_exchange_of(r)->route->role == SHERD_ROLE_READER || s3_request_check_client(r))
        r->handler->run(r);
}

static void on_hashed(void *context, enum sherd_outcome outcome)
{
    struct s3_request *r = context;

    if (outcome != SHERD_OK) {
        s3_fail_writer(r, outcome);
        return;
    }
    s3_body_return_hashes(r->body, s3_writer_hashes(r->sink));
    verify_and_run(r);
}

static void run(struct web_request *web)
{
    struct s3_request *r = (struct s3_request *)web;

    if (!r->sink)
        verify_and_run(r);
    else if (s3_writer_must_wait(r->sink, S3_WRITER_HASHED, on_hashed, r))
        s3_request_wait(r);
    else
        on_hashed(r, s3_writer_outcome(r->sink));
}

static void tick(struct web_request *web, bool is_taking_reply)
{
    struct s3_request *r = (struct s3_request *)web;

    s3_request_send_blank(r);
    if (is_taking_reply && r->state && r->handler->on_progress) r->handler->on_progress(r);
}

static void fini(struct web_request *web)
{
    struct s3_exchange *e = (struct s3_exchange *)web;
    struct s3_request *r = &e->request;

    if (r->state && r->handler->fini) r->handler->fini(r);
    free(r->state);
    s3_xml_free(r->xml);
    gateway_buffer_fini(&e->xml_text);
    gateway_buffer_fini(&e->slow.body);
    s3_target_fini(&e->target);
}

/* The server */

static const struct web_service service = {
    .request_size = sizeof(struct s3_exchange),
    .connection_bytes = 128 << 10, /* libmicrohttpd zeroes all of it after each request */
    .body_max = 2 * SHERD_LARGE_MAX,
    .route = route,
    .login_of = login_of,
    .begin = begin,
    .receive = receive,
    .run = run,
    .tick = tick,
    .fini = fini,
};

static void stop(void *state)
{
    struct s3_server *server = state;

    web_daemon_stop(&server->daemon);
    s3_buckets_free(server->buckets);
    s3_verifier_free(server->verifier);
    free(server);
}

static void *start_server(struct gateway_thread *thread, bool is_encrypted)
{
    struct s3_server *server = calloc(1, sizeof(*server));

    if (!server) return NULL;
    server->daemon = (struct web_daemon){
        .service = &service, .thread = thread, .is_encrypted = is_encrypted, .needs_sign_in = true};
    server->buckets = s3_buckets_new(gateway_loop_client(thread->loop));
    server->verifier = s3_verifier_new();
    if (server->buckets && server->verifier && web_daemon_start(&server->daemon)) {
        s3_convoy_init(&server->convoy, thread->loop);
        return server;
    }
    log_error("cannot start the S3 server");
    stop(server);
    return NULL;
}

static void *start(struct gateway_thread *thread) { return start_server(thread, false); }

static void *start_tls(struct gateway_thread *thread) { return start_server(thread, true); }

const struct gateway_protocol s3_protocol = {
    .name = "s3",
    .refusal = "HTTP/1.1 503 Service Unavailable\r\nConnection: close\r\n"
               "Content-Type: application/xml\r\n\r\n" S3_XML_DECLARATION
               "<Error><Code>SlowDown</Code><Message>The limit for connections "
               "(--max-connections) is reached.</Message></Error>",
    .start = start,
    .start_tls = start_tls,
    .stop = stop,
    .accept = web_daemon_accept,
};
