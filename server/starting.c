#include "server/starting.h"

#include <bsd/stdlib.h>
#include <errno.h>
#include <poll.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>
#include <zmq.h>

#include "client/base/log.h"
#include "client/daemon/notify.h"
#include "client/net/curve.h"
#include "coord/membership/membership.h"
#include "coord/membership/newcomer.h"
#include "coord/wire/wire.h"
#include "server/common/address.h"

enum {
    QUIET_MS = 1000, /* most are done by then */
    TELL_MS = SHERD_STARTING_MS / 4,
};

static bool is_over_within(const struct sherd_starting *s, int ms)
{
    return poll(&(struct pollfd){.fd = s->over, .events = POLLIN}, 1, ms) > 0;
}

static uint64_t worked_ns(const struct sherd_starting *s)
{
    struct timespec time = {0};

    clock_gettime(s->work, &time);
    return (uint64_t)time.tv_sec * 1000000000 + (uint64_t)time.tv_nsec;
}

/* Nothing is queued for a keeper that is not there: it would hear it when it is true no more. */
static void *connect_keeper(const struct sherd_starting *s, const char *endpoint)
{
    const int on = 1, off = 0;
    void *socket = zmq_socket(s->zmq_context, ZMQ_DEALER);

    if (!socket) return NULL;
    zmq_setsockopt(socket, ZMQ_IMMEDIATE, &on, sizeof(on));
    zmq_setsockopt(socket, ZMQ_LINGER, &off, sizeof(off));
    if (sherd_curve_set_client(socket, s->keys) == 0 && sherd_address_connect(socket, endpoint) > 0)
        return socket;
    zmq_close(socket);
    return NULL;
}

static void tell(const struct sherd_starting *s, void *socket)
{
    struct sherd_envelope e = {.type = SHERD_REQUESTS, .count = 1};
    struct sherd_request r = {.id = s->id, .kind = SHERD_STARTING, .shard_frame = -1};
    uint8_t bytes[SHERD_ENVELOPE_BYTES + SHERD_WIRE_REQUEST_FIELDS_MAX];
    struct sherd_writer_buffer out = {bytes, 0, sizeof(bytes)};

    r.since = sherd_newcomer_hash(s->conf->nodes[s->conf->self].endpoint);
    if (sherd_wire_put_envelope(&out, &e) == 0 &&
        sherd_wire_put_request(&out, &(struct sherd_wire_history){0}, &r) == 0)
        zmq_send(socket, out.data, out.size, ZMQ_DONTWAIT);
}

static void *run(void *context)
{
    struct sherd_starting *s = context;
    void *socket = NULL;
    char connected[SHERD_ENDPOINT_BYTES_MAX] = "";
    uint64_t before_ns = 0;

    if (is_over_within(s, QUIET_MS)) return NULL;
    log_info("still %s: the larger it is, the longer that takes", s->task);
    do {
        uint64_t now_ns = worked_ns(s);
        struct sherd_keeper_news news;

        sherd_keeper_post_get(s->post, &news);

        const char *endpoint = news.endpoint[0] ? news.endpoint : s->conf->keeper;
        if (endpoint[0] && (!socket || strcmp(endpoint, connected) != 0)) {
            if (socket) zmq_close(socket);
            socket = connect_keeper(s, endpoint);
            memcpy(connected, endpoint, sizeof(connected));
        }
        if (socket && now_ns != before_ns) tell(s, socket);
        if (now_ns != before_ns) sherd_notify_starting(s->task);
        before_ns = now_ns;
    } while (!is_over_within(s, TELL_MS));
    if (socket) zmq_close(socket);
    return NULL;
}

int sherd_starting_begin(struct sherd_starting *s, const struct sherd_conf *conf,
                         const struct sherd_keys *keys, struct sherd_keeper_post *post,
                         void *zmq_context, const char *task)
{
    int rc;

    *s = (struct sherd_starting){
        .conf = conf, .keys = keys, .post = post, .zmq_context = zmq_context, .task = task};
    arc4random_buf(&s->id, sizeof(s->id));
    s->over = eventfd(0, EFD_CLOEXEC);
    rc = s->over < 0 ? errno : pthread_getcpuclockid(pthread_self(), &s->work);
    if (rc == 0) rc = pthread_create(&s->thread, NULL, run, s);
    if (rc == 0) return 0;
    if (s->over >= 0) close(s->over);
    log_error("starting: %s", strerror(rc));
    return -rc;
}

void sherd_starting_end(struct sherd_starting *s)
{
    eventfd_write(s->over, 1);
    pthread_join(s->thread, NULL);
    close(s->over);
}
