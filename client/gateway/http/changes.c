/* Changes as server-sent events. A helper runs the watch and writes events to a queue, from which
 * the connection is served. While the queue is full the watch rests; it later tells what it has
 * missed, as far as that still stands. */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>

#include "client/gateway/core/socket.h"
#include "client/gateway/http/helper.h"
#include "client/gateway/http/routes.h"

enum {
    STREAMS_MAX = 16, /* in the whole process */
    QUEUE_BYTES = 64 << 10,
    POLL_MS = 100,
    REST_NS = 2000000,
    HEARTBEAT_MS = 15000,
};

struct stream {
    struct http_helper helper;
    struct gateway_buffer prefix;
    char ns[SHERD_NS_NAME_SIZE];
    struct http_pass pass;
    enum sherd_outcome outcome; /* why it could not begin */
    _Atomic bool has_begun;

    pthread_mutex_t lock;
    struct gateway_buffer queue;

    /* The server's thread frees the stream once both the request and the helper have ended. */
    struct http_request *request;
    bool has_ended;
};

struct subscriber {
    struct stream *stream;
};

/* The helper's thread */

static bool enqueue(struct stream *s, const char *event, const char *data)
{
    pthread_mutex_lock(&s->lock);

    size_t size = s->queue.size;
    if (event)
        gateway_buffer_printf(&s->queue, "event: %s\ndata: %s\n\n", event, data);
    else
        gateway_buffer_add_text(&s->queue, ":\n\n");

    bool is_added = !s->queue.has_failed;
    if (!is_added) s->queue.size = size;
    pthread_mutex_unlock(&s->lock);
    http_helper_notify(&s->helper);
    return is_added;
}

static bool is_full(struct stream *s)
{
    pthread_mutex_lock(&s->lock);

    bool full = s->queue.size >= QUEUE_BYTES;
    pthread_mutex_unlock(&s->lock);
    return full;
}

static json_t *describe(const struct sherd_watch_event *e)
{
    static const char *const causes[] = {
        [SHERD_WATCH_DROPPED] = "dropped",           [SHERD_WATCH_REPLACED] = "replaced",
        [SHERD_WATCH_ROLLED_BACK] = "rolled_back",   [SHERD_WATCH_DENIED] = "denied",
        [SHERD_WATCH_INCOMPATIBLE] = "incompatible",
    };

    if (e->kind == SHERD_WATCH_READY) return json_object();
    if (e->kind == SHERD_WATCH_END) return json_pack("{ss}", "cause", causes[e->cause]);

    json_t *json = json_pack("{snso*sbsb}", "key", "size",
                             e->kind == SHERD_WATCH_SET ? json_integer((json_int_t)e->size) : NULL,
                             "existing", e->existing, "coalesced", e->found && !e->existing);
    if (http_json_set_bytes(json, "key", e->key) && http_json_set_version(json, e->version))
        return json;
    json_decref(json);
    return NULL;
}

/* Returns whether the stream goes on. */
static bool tell(struct stream *s, const struct sherd_watch_event *e)
{
    static const char *const names[] = {
        [SHERD_WATCH_SET] = "set",       [SHERD_WATCH_DELETE] = "delete",
        [SHERD_WATCH_EXPIRE] = "expire", [SHERD_WATCH_EVICT] = "evict",
        [SHERD_WATCH_LOSE] = "lose",     [SHERD_WATCH_READY] = "ready",
        [SHERD_WATCH_END] = "end",
    };
    json_t *json = describe(e);
    char *data = json ? json_dumps(json, 0) : NULL;
    bool is_told = data && enqueue(s, names[e->kind], data);

    free(data);
    json_decref(json);
    return is_told && e->kind != SHERD_WATCH_END;
}

static bool may_go_on(struct stream *s)
{
    if (http_pass_is_valid(s->helper.server->gateway, &s->pass)) return true;
    enqueue(s, "end", "{\"cause\": \"signed_out\"}");
    return false;
}

static void follow(struct stream *s, struct sherd_watch *watch)
{
    uint64_t heartbeat_ms = gateway_now_ms() + HEARTBEAT_MS;
    bool goes_on = true, is_ready = false, hears = true;

    while (goes_on && !atomic_load(&s->helper.must_stop)) {
        struct sherd_watch_event event;

        if (!may_go_on(s)) return;
        if (is_full(s)) {
            nanosleep(&(struct timespec){.tv_nsec = REST_NS}, NULL);
            continue;
        }
        int rc = sherd_watch_next(watch, POLL_MS, &event);
        if (rc != 0) {
            goes_on = rc > 0 && tell(s, &event);
            is_ready |= goes_on && event.kind == SHERD_WATCH_READY;
        } else if (is_ready && hears != sherd_watch_hears(watch)) {
            hears = !hears;
            goes_on = enqueue(s, hears ? "reachable" : "unreachable", "{}");
        } else if (gateway_now_ms() >= heartbeat_ms) {
            heartbeat_ms = gateway_now_ms() + HEARTBEAT_MS;
            goes_on = enqueue(s, NULL, NULL);
        }
    }
}

static void work(struct http_helper *h, struct sherd_client *client)
{
    struct stream *s = (struct stream *)h;
    struct sherd_watch *watch = NULL;

    if (sherd_watch_begin(client, http_view(&s->prefix), &watch, &s->outcome) < 0)
        s->outcome = SHERD_NO_MEMORY;
    if (s->outcome != SHERD_OK) return;
    atomic_store(&s->has_begun, true);
    http_helper_notify(h);
    follow(s, watch);
    sherd_watch_end(watch);
}

/* The server's thread */

static ssize_t read_body(void *context, uint64_t position, char *out, size_t capacity)
{
    struct stream *s = context;

    (void)position;
    pthread_mutex_lock(&s->lock);

    size_t size = MIN(capacity, s->queue.size);
    if (size != 0) {
        memcpy(out, s->queue.data, size);
        s->queue.size -= size;
        memmove(s->queue.data, s->queue.data + size, s->queue.size);
    }
    pthread_mutex_unlock(&s->lock);
    if (size == 0 && s->has_ended) return MHD_CONTENT_READER_END_OF_STREAM;
    if (size == 0) http_request_wait(s->request);
    return (ssize_t)size;
}

static void free_if_unused(struct stream *s)
{
    if (s->request || !s->has_ended) return;
    atomic_fetch_sub(&s->helper.server->shared->streams, 1);
    pthread_mutex_destroy(&s->lock);
    gateway_buffer_fini(&s->prefix);
    gateway_buffer_fini(&s->queue);
    free(s);
}

static void reply(struct http_request *r, struct MHD_Response *response)
{
    http_reply(r, MHD_HTTP_OK, response);
    http_reply_header(r, MHD_HTTP_HEADER_CONTENT_TYPE, "text/event-stream");
}

static void on_news(struct http_helper *h, bool has_ended)
{
    struct stream *s = (struct stream *)h;
    struct http_request *r = s->request;

    s->has_ended = has_ended;
    if (!r) {
        free_if_unused(s);
    } else if (r->web.status != 0) {
        /* A stream has no end to wait for, so a reader that lags must not delay the shutdown. */
        if (has_ended && r->server->daemon.is_draining && !r->web.is_waiting)
            shutdown(http_request_socket(r), SHUT_RDWR);
        http_request_resume(r);
    } else if (atomic_load(&s->has_begun)) {
        reply(r,
              MHD_create_response_from_callback(MHD_SIZE_UNKNOWN, QUEUE_BYTES, read_body, s, NULL));
    } else if (has_ended) {
        http_fail_outcome(r, s->outcome);
    }
}

static void on_hangup(void *context)
{
    struct stream *s = context;

    atomic_store(&s->helper.must_stop, true);
}

static void start_stream(struct http_request *r)
{
    struct subscriber *subscriber = r->state;
    struct stream *s = calloc(1, sizeof(*s));

    if (!s) {
        atomic_fetch_sub(&r->server->shared->streams, 1);
        http_fail_outcome(r, SHERD_NO_MEMORY);
        return;
    }
    pthread_mutex_init(&s->lock, NULL);
    memcpy(s->ns, r->ns_name, sizeof(s->ns));
    s->pass = r->pass;
    s->prefix = r->key;
    r->key = (struct gateway_buffer){0};
    s->outcome = SHERD_NO_CLUSTER;
    s->request = r;
    s->helper.options = r->server->gateway->cluster;
    s->helper.options.ns = s->ns;
    s->helper.work = work;
    s->helper.on_news = on_news;
    subscriber->stream = s;
    s->has_ended = http_helper_start(r->server, &s->helper) < 0;
    if (s->has_ended) {
        http_fail_outcome(r, SHERD_NO_MEMORY);
        return;
    }
    web_request_on_hangup(&r->web, on_hangup, s);
    /* Heartbeats keep TCP from probing, and never fill the socket's buffer. */
    gateway_socket_limit_stall(http_request_socket(r));
    http_request_wait(r);
}

static void run(struct http_request *r)
{
    if (!http_request_parameter(r, "prefix", &r->key) || !http_narrow_prefix(r, &r->key)) return;
    if (r->key.size > SHERD_KEY_MAX)
        http_fail(r, MHD_HTTP_BAD_REQUEST, "BAD_ARGUMENT", "the limit for 'prefix' is %d bytes",
                  SHERD_KEY_MAX);
    else if (r->is_head) /* libmicrohttpd would send a last chunk behind the head */
        reply(r, MHD_create_response_from_buffer(0, NULL, MHD_RESPMEM_PERSISTENT));
    else if (!http_take_slot(&r->server->shared->streams, STREAMS_MAX))
        http_fail(r, MHD_HTTP_SERVICE_UNAVAILABLE, "BUSY",
                  "the limit for streams of changes is %d at once", STREAMS_MAX);
    else
        start_stream(r);
}

static void fini(struct http_request *r)
{
    struct subscriber *subscriber = r->state;
    struct stream *s = subscriber->stream;

    if (!s) return;
    on_hangup(s);
    s->request = NULL;
    free_if_unused(s);
}

const struct http_handler http_stream_changes = {
    .state_size = sizeof(struct subscriber), .run = run, .fini = fini};
