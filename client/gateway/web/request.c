#include "client/gateway/web/request.h"

#include <stdio.h>
#include <strings.h>
#include <sys/epoll.h>

#include "client/gateway/web/daemon.h"

enum { POLL_WAIT_MS = 2000 };

int web_request_socket(const struct web_request *r)
{
    return MHD_get_connection_info(r->connection, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;
}

const char *web_request_header(const struct web_request *r, const char *name)
{
    return MHD_lookup_connection_value(r->connection, MHD_HEADER_KIND, name);
}

struct visitor {
    web_visit_fn *visit;
    void *context;
};

static enum MHD_Result visit_header(void *context, enum MHD_ValueKind kind, const char *name,
                                    const char *value)
{
    struct visitor *v = context;

    (void)kind;
    return v->visit(v->context, name, value ? value : "") ? MHD_YES : MHD_NO;
}

void web_request_visit_headers(const struct web_request *r, web_visit_fn *visit, void *context)
{
    MHD_get_connection_values(r->connection, MHD_HEADER_KIND, visit_header,
                              &(struct visitor){visit, context});
}

static bool count_framing(void *count, const char *name, const char *value)
{
    (void)value;
    *(unsigned *)count += strcasecmp(name, MHD_HTTP_HEADER_CONTENT_LENGTH) == 0 ||
                          strcasecmp(name, MHD_HTTP_HEADER_TRANSFER_ENCODING) == 0;
    return true;
}

/* With two headers that tell where the body ends, a value might be stored cut short. */
bool web_request_read_length(struct web_request *r)
{
    const char *length = web_request_header(r, MHD_HTTP_HEADER_CONTENT_LENGTH);
    const char *coding = web_request_header(r, MHD_HTTP_HEADER_TRANSFER_ENCODING);
    unsigned count = 0;

    web_request_visit_headers(r, count_framing, &count);
    if (count == 0) return true;
    if (count == 1 && length && http_parse_number(http_text(length), &r->length) &&
        r->length != WEB_LENGTH_UNKNOWN)
        return true;
    r->length = WEB_LENGTH_UNKNOWN;
    return count == 1 && coding && strcasecmp(coding, "chunked") == 0;
}

void web_request_wait(struct web_request *r)
{
    if (!r->is_waiting) MHD_suspend_connection(r->connection);
    r->is_waiting = true;
}

void web_request_resume(struct web_request *r)
{
    if (!r->is_waiting) return;
    MHD_resume_connection(r->connection);
    r->is_waiting = false;
    r->daemon->must_run = true;
}

void web_request_poll(struct web_request *r, bool (*is_ready)(struct web_request *r),
                      void (*again)(struct web_request *r))
{
    r->poll.is_ready = is_ready;
    r->poll.again = again;
    r->poll.due_ms = gateway_now_ms() + POLL_WAIT_MS;
    LIST_INSERT_HEAD(&r->daemon->polling, r, poll.link);
    web_request_wait(r);
}

static void on_hangup(struct gateway_watcher *w, uint32_t)
{
    struct web_request *r = (void *)((char *)w - offsetof(struct web_request, hangup.watcher));

    gateway_loop_watch(r->daemon->thread->loop, w, 0);
    gateway_sender_leave(&r->sender);
    r->hangup.tell(r->hangup.context);
}

void web_request_on_hangup(struct web_request *r, void (*tell)(void *context), void *context)
{
    r->hangup.watcher.fd = r->sender.fd;
    r->hangup.watcher.on_events = on_hangup;
    r->hangup.tell = tell;
    r->hangup.context = context;
    gateway_loop_watch(r->daemon->thread->loop, &r->hangup.watcher, EPOLLRDHUP);
}

void web_request_count_bytes(struct web_request *r, int64_t change)
{
    r->held_bytes += (size_t)change;
    gateway_count(&r->daemon->gateway->counters.buffered_bytes, change);
}

bool web_request_hold(struct web_request *r, size_t bytes)
{
    if (r->daemon->gateway->counters.buffered_bytes + bytes > GATEWAY_BUFFERED_BYTES_MAX)
        return false;
    web_request_count_bytes(r, (int64_t)bytes);
    return true;
}

bool web_reply(struct web_request *r, unsigned status, struct MHD_Response *response)
{
    if (r->status != 0) {
        if (response) MHD_destroy_response(response);
        return false;
    }
    r->status = status;
    r->response = response;
    web_request_resume(r);
    return true;
}

void web_reply_vheader(struct web_request *r, const char *name, const char *format,
                       va_list arguments)
{
    char value[SHERD_ATTRIBUTES_MAX + 1];

    (void)vsnprintf(value, sizeof(value), format, arguments);
    if (r->response) MHD_add_response_header(r->response, name, value);
}

enum sherd_outcome web_outcome_of(unsigned status)
{
    if (status < MHD_HTTP_BAD_REQUEST) return SHERD_OK;
    switch (status) {
    case MHD_HTTP_UNAUTHORIZED:
    case MHD_HTTP_FORBIDDEN: return SHERD_DENIED;
    case MHD_HTTP_NOT_FOUND: return SHERD_NOT_FOUND;
    case MHD_HTTP_CONFLICT:
    case MHD_HTTP_PRECONDITION_FAILED: return SHERD_CONFLICT;
    case MHD_HTTP_CONTENT_TOO_LARGE: return SHERD_TOO_BIG;
    case MHD_HTTP_SERVICE_UNAVAILABLE: return SHERD_NO_MEMORY; /* a limit of the gateway */
    default: return SHERD_BAD_ARGUMENT;
    }
}
