#include "server/service/service.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/param.h>
#include <unistd.h>

#include "client/base/clock.h"
#include "client/base/log.h"
#include "server/service/service_parts.h"

enum {
    PREFAULT_BYTES_MIN = 64 << 10, /* in a turn, while the heap grows */
    DRAIN_MS = 1000,
    /* Larger buffers are given back after use. Only the first few of a turn are used often; each of
       the others would stay as large as it once was. */
    REPLIES_KEPT = 2,
    REPLY_BYTES_KEPT = 1 << 20,
    RARE_REPLY_BYTES_KEPT = 8 << 10,
    LONG_TURN_BYTES_MAX = 2 << 20, /* more would make its sync longer, too */
};

_Static_assert(SHERD_TURN_MESSAGES_MAX <= SHERD_ROUTER_SEND_HWM / 2, "all may answer one client");

static int watch(struct sherd_service *s, struct sherd_service_socket *socket)
{
    struct epoll_event event = {.events = EPOLLIN | EPOLLET, .data.ptr = socket};
    int fd = -1;
    size_t size = sizeof(fd);

    if (zmq_getsockopt(socket->router, ZMQ_FD, &fd, &size) < 0) return -errno;
    socket->may_have_messages = true;
    return epoll_ctl(s->epoll, EPOLL_CTL_ADD, fd, &event) < 0 ? -errno : 0;
}

static int open_sockets(struct sherd_service *s, void *zmq_context)
{
    int rc = sherd_router_bind(zmq_context, s->conf->nodes[s->conf->self].endpoint,
                               s->budget.messages_max, 0, &s->tcp.router);

    if (rc == 0)
        rc = sherd_router_bind(zmq_context, SHERD_SERVICE_ENDPOINT, 0, 0, &s->inproc.router);
    if (rc < 0) return rc;
    s->epoll = epoll_create1(EPOLL_CLOEXEC);
    rc = s->epoll < 0 ? -errno : watch(s, &s->tcp);
    if (rc == 0) rc = watch(s, &s->inproc);
    if (rc < 0) log_error("epoll: %s", strerror(-rc));
    return rc;
}

int sherd_service_open(const struct sherd_conf *conf, void *zmq_context, uint64_t incarnation,
                       struct sherd_progress *progress, struct sherd_signals *signals,
                       struct sherd_service **out)
{
    struct sherd_service *s = calloc(1, sizeof(*s));
    int rc;

    *out = NULL;
    if (!s) {
        log_error("no memory left");
        return -ENOMEM;
    }
    s->conf = conf;
    s->progress = progress;
    s->signals = signals;
    s->epoll = -1;
    s->now_ms = sherd_clock_now_us() / 1000;
    s->partitions.node = (uint16_t)conf->self;
    s->partitions.incarnation = incarnation;
    s->partitions.states = s->states;
    s->partitions.count = (uint16_t)conf->partitions;
    rc = sherd_service_open_store(s);
    if (rc == 0) sherd_service_begin_scrub(s);
    if (rc == 0) rc = open_sockets(s, zmq_context);
    if (rc < 0) {
        sherd_service_close(s);
        return rc;
    }
    s->now_ms = s->started_ms = sherd_clock_now_us() / 1000; /* the store may have taken long */
    *out = s;
    return 0;
}

void sherd_service_life(const struct sherd_service *s, struct sherd_service_life *out)
{
    *out = (struct sherd_service_life){
        .incarnation = s->partitions.incarnation,
        .kept = s->kept,
        .live = s->partitions.live,
        .map = {s->map, s->map_size},
        .spare_bytes = s->budget.spare,
    };
}

void sherd_service_close(struct sherd_service *s)
{
    if (!s) return;
    if (s->tcp.router) zmq_close(s->tcp.router);
    if (s->inproc.router) zmq_close(s->inproc.router);
    if (s->epoll >= 0) close(s->epoll);
    for (size_t i = 0; i < SHERD_TURN_MESSAGES_MAX; i++)
        sherd_router_reply_fini(&s->replies[i].reply);
    sherd_router_message_fini(&s->in);
    sherd_queue_fini(&s->undecided);
    sherd_queue_fini(&s->repair);
    sherd_queue_fini(&s->dead);
    sherd_queue_fini(&s->chunks);
    sherd_queue_fini(&s->victims);
    sherd_queue_fini(&s->sheds);
    for (size_t i = 0; i < SHERD_NAMESPACES_MAX; i++)
        sherd_service_clear_cache(&s->pressure.caches[i], 0, SHERD_EVICT_S3FIFO);
    if (s->store) s->store->ops->close(s->store);
    if (s->tiers.memory) s->tiers.memory->ops->close(s->tiers.memory);
    sherd_changes_fini(&s->changes);
    free(s->page.data);
    free(s->repair_page.data);
    free(s->map);
    free(s);
}

/* The frame that a record's shard came in, or NULL when it is inline. */
static zmq_msg_t *frame_of(struct sherd_service *s, const struct sherd_request *r)
{
    if (r->shard_frame <= 0 || (size_t)r->shard_frame >= s->in.frame_count) return NULL;
    return &s->in.frames[r->shard_frame];
}

/* A message of another session, or for another life of this node: nothing of it is carried out, and
 * every request in it is told so (which proves to a writer that this node never held it). */
static void refuse_session(struct sherd_service *s, struct sherd_wire_reader *in,
                           struct sherd_router_reply *reply)
{
    struct sherd_request r;

    s->counters.unknown_session++;
    while (sherd_wire_next_request(in, &r) == 0) {
        struct sherd_answer a;
        memset(&a, 0, offsetof(struct sherd_answer, entries));
        a.body = (struct sherd_bytes){NULL, 0};
        a.kind = SHERD_STALE;
        a.reason = SHERD_REASON_SESSION;
        a.max = SHERD_BALLOT_ZERO;
        sherd_service_answer(s, &r, &a, NULL, reply);
    }
}

static bool is_for_another_life(const struct sherd_service *s, const struct sherd_envelope *e)
{
    return e->incarnation != 0 && e->incarnation != s->partitions.incarnation;
}

/* A sender that has not learnt this node's incarnation must not store anything in it. */
static bool needs_incarnation(const struct sherd_request *r)
{
    return r->kind == SHERD_PREPARE || r->kind == SHERD_INSERT;
}

static void serve_record(struct sherd_service *s, struct sherd_request *r,
                         const struct sherd_envelope *e, bool is_local,
                         struct sherd_router_reply *reply)
{
    if (e->incarnation == 0 && needs_incarnation(r))
        s->counters.bad_request++;
    else if (r->kind == SHERD_RESERVE && !is_local)
        sherd_service_reserve(s, e->session, r->since);
    else
        sherd_service_request(s, r, is_local, frame_of(s, r), reply);
}

static void serve_records(struct sherd_service *s, struct sherd_wire_reader *in,
                          const struct sherd_envelope *e, bool is_local,
                          struct sherd_router_reply *reply)
{
    struct sherd_request group[SHERD_SERVICE_GROUP];
    int rc = 0;

    while (rc == 0) {
        size_t count = 0;
        while (count < SHERD_SERVICE_GROUP &&
               (rc = sherd_wire_next_request(in, &group[count])) == 0)
            count++;
        sherd_service_locate(s, group, count, reply);
        for (size_t i = 0; i < count; i++)
            serve_record(s, &group[i], e, is_local, reply);
    }
    if (rc == -EBADMSG) s->counters.bad_message++;
}

bool sherd_service_begin_reply(struct sherd_service *s, struct sherd_router_reply *reply,
                               uint64_t session, uint64_t credit)
{
    const struct sherd_envelope e = {
        .type = SHERD_ANSWERS,
        .session = session,
        .number = credit,
        .incarnation = s->partitions.incarnation,
        .map_version = s->partitions.version,
        .clock = sherd_hlc_next(&s->clock, s->wall_ms),
    };

    if (sherd_router_begin(reply, &e) == 0) return true;
    s->counters.no_memory++;
    return false;
}

/* Serves the message in s->in; its answers wait in s->replies until the store is synced. */
static void serve_message(struct sherd_service *s, void *socket)
{
    struct sherd_pending_reply *pending = &s->replies[s->reply_count];
    struct sherd_wire_reader in;
    struct sherd_envelope e;
    enum sherd_session_verdict verdict = SHERD_SESSION_UNKNOWN;
    bool is_local = socket == s->inproc.router;
    uint64_t credit = 0;

    s->messages++;
    if (sherd_wire_open(&in, s->in.views, s->in.frame_count, &e) < 0 || e.type != SHERD_REQUESTS) {
        s->counters.bad_message++;
        return;
    }
    sherd_hlc_merge(&s->clock, e.clock, s->wall_ms);
    if (!is_for_another_life(s, &e))
        verdict = sherd_sessions_check(&s->sessions, e.session, e.number);
    if (verdict == SHERD_SESSION_TAKE && !is_local)
        credit = sherd_service_take_credit(s, e.session);
    if (!sherd_service_begin_reply(s, &pending->reply, e.session, credit)) return;
    switch (verdict) {
    case SHERD_SESSION_REPEAT: s->counters.repeated++; break;
    case SHERD_SESSION_UNKNOWN: refuse_session(s, &in, &pending->reply); break;
    case SHERD_SESSION_TAKE: serve_records(s, &in, &e, is_local, &pending->reply); break;
    }
    if (pending->reply.count == 0) return;
    pending->socket = socket;
    zmq_msg_init(&pending->identity);
    zmq_msg_move(&pending->identity, &s->in.identity);
    s->reply_count++;
    if (!is_local) s->reply_bytes += sherd_router_reply_bytes(&pending->reply);
}

static uint64_t turn_bytes(const struct sherd_service *s) { return s->bytes_in - s->turn_bytes_in; }

/* With a slow disk, so many messages a sync would be all that a node can do for clients which send
 * few writes in each. So a turn may go on for as long as the last sync took. */
static bool has_room_in_turn(const struct sherd_service *s, size_t messages)
{
    if (s->reply_bytes > s->budget.spare) return false;
    if (turn_bytes(s) >= sherd_turn_limit_bytes(&s->turn_limit)) return false;
    if (messages < SHERD_TURN_MESSAGES) return true;
    return messages < SHERD_TURN_MESSAGES_MAX && s->sync_us < SHERD_TURN_SYNC_US_MAX &&
           turn_bytes(s) < LONG_TURN_BYTES_MAX && sherd_clock_now_us() - s->turn_us < s->sync_us;
}

/* Takes what has arrived on one socket, up to the turn's bound. >= 0: how many; negative errno: the
 * socket is broken. */
static int take_messages(struct sherd_service *s, const struct sherd_service_socket *from)
{
    void *socket = from->router;
    int taken = 0;

    if (!from->may_have_messages) return 0;
    while (has_room_in_turn(s, MAX(s->reply_count, (size_t)taken))) {
        int rc = sherd_router_receive(socket, &s->in);
        if (rc == -EAGAIN) break;
        taken++;
        if (rc == -EBADMSG || rc == -ENOMEM) {
            s->counters.bad_message++;
            continue;
        }
        if (rc < 0) return rc;
        if (socket == s->tcp.router) s->bytes_in += sherd_router_message_bytes(&s->in);
        serve_message(s, socket);
    }
    return taken;
}

/* `sure`: what the answers say is as durable as the store promises; else they are thrown away. */
static void end_replies(struct sherd_service *s, bool sure)
{
    for (size_t i = 0; i < s->reply_count; i++) {
        struct sherd_pending_reply *p = &s->replies[i];
        size_t bytes = p->socket == s->tcp.router ? sherd_router_reply_bytes(&p->reply) : 0;
        size_t kept = i < REPLIES_KEPT ? REPLY_BYTES_KEPT : RARE_REPLY_BYTES_KEPT;
        bool sent = sure && sherd_router_send(p->socket, &p->identity, &p->reply) == 0;
        if (sent)
            s->bytes_out += bytes;
        else
            s->counters.answers_dropped++;
        zmq_msg_close(&p->identity);
        /* One that was not sent still has its shards. */
        if (!sent || p->reply.buffer.capacity > kept || i >= SHERD_TURN_MESSAGES)
            sherd_router_reply_fini(&p->reply);
    }
    s->reply_count = s->reply_bytes = 0;
}

static void tick(struct sherd_service *s)
{
    if (s->now_ms < s->tick_ms) return;
    s->tick_ms = s->now_ms + SHERD_TICK_MS;
    atomic_fetch_add(&s->signals->ticks, 1);
    sherd_service_drop_decided(s);
    sherd_changes_tick(&s->changes, s->now_ms);
    sherd_service_walk(s);
    sherd_service_scrub(s);
}

/* Said when it begins and when it is over, not each turn. */
static void report_refusal(struct sherd_service *s)
{
    int refusal = sherd_service_refusal(s);

    if (refusal == s->refusal) return;
    s->refusal = refusal;
    atomic_store(&s->signals->refuses, refusal < 0);
    if (refusal < 0)
        log_warn("the store refuses changes: %s; reads go on", strerror(-refusal));
    else
        log_info("the store takes changes again");
}

static void report_deletion(struct sherd_service *s)
{
    if (s->store->is_deleted && !s->has_told_deletion)
        log_warn("the store in %s was deleted: what it holds ends with this process, or with its "
                 "next fault",
                 s->conf->state_dir);
    s->has_told_deletion = s->store->is_deleted;
}

/* Everything of this turn, or nothing of it, becomes durable; only then may anyone hear of it. */
static int sync_turn(struct sherd_service *s)
{
    uint64_t began_us = sherd_clock_now_us();
    int rc = sherd_service_sync(s);

    s->sync_us = sherd_clock_now_us() - began_us;
    end_replies(s, rc == 0);
    sherd_turn_limit_note(&s->turn_limit, turn_bytes(s), s->sync_us);
    if (rc == -ENOTRECOVERABLE) {
        log_error("what the disk has can be trusted no more: this server ends; when it is started "
                  "again it is rebuilt from the others");
        return rc;
    }
    report_refusal(s);
    report_deletion(s);
    if (rc == 0) return 0;
    s->counters.store_fault++;
    sherd_changes_reset(&s->changes);
    rc = sherd_service_restore(s);
    return rc < 0 ? rc : 0;
}

/* This turn's time, for everyone. */
static void read_clocks(struct sherd_service *s)
{
    s->turn_us = sherd_clock_now_us();
    s->now_ms = s->turn_us / 1000;
    s->wall_ms = sherd_clock_wall_ms_now();
    sherd_service_compare_clocks(s);
    if (!sherd_hlc_is_stranded(&s->clock, s->wall_ms)) return;
    log_warn("the clock went back, by up to %" PRIu64 " s; partitions that were written at the "
             "later time get a new epoch",
             (sherd_clock_wall_ms(s->clock.last) - s->wall_ms) / 1000);
    s->clock = (struct sherd_hlc){0};
}

/* One turn. >= 0: how many messages it served; negative errno: socket or store are broken. */
static int turn(struct sherd_service *s)
{
    int tcp, local, rc;

    read_clocks(s);
    s->slices_end_us = 0;
    s->turn_bytes_in = s->bytes_in;
    local = take_messages(s, &s->inproc);
    tcp = local < 0 ? local : take_messages(s, &s->tcp);
    if (tcp < 0) return tcp;
    sherd_service_fit_budget(s);
    sherd_service_relieve(s);
    tick(s); /* what it changes shares the sync */
    rc = s->broken < 0 ? s->broken : sync_turn(s);
    if (rc < 0) return rc;
    sherd_service_grant(s);
    /* After the answers, and faster than values come. */
    sherd_prefault_step(&s->budget.prefault, PREFAULT_BYTES_MIN + 2 * turn_bytes(s));
    return tcp + local;
}

/* Any use of a socket may swallow its descriptor's news: only once ZMQ_EVENTS has said that there
 * is no message will the next one be told of (zmq_getsockopt(3), ZMQ_FD). */
static void look_again(struct sherd_service_socket *socket)
{
    int events = 0;
    size_t size = sizeof(events);

    if (socket->may_have_messages &&
        zmq_getsockopt(socket->router, ZMQ_EVENTS, &events, &size) == 0)
        socket->may_have_messages = (events & ZMQ_POLLIN) != 0;
}

/* Also while one socket is busy the other is heard of. */
static void await_messages(struct sherd_service *s, int wait_ms)
{
    struct epoll_event events[2];
    int count;

    look_again(&s->tcp);
    look_again(&s->inproc);
    if (s->tcp.may_have_messages || s->inproc.may_have_messages) wait_ms = 0;
    count = epoll_wait(s->epoll, events, 2, wait_ms);
    for (int i = 0; i < count; i++) {
        struct sherd_service_socket *socket = events[i].data.ptr;
        socket->may_have_messages = true;
    }
}

int sherd_service_run(struct sherd_service *s, const atomic_bool *stop)
{
    uint64_t drain_until_ms = 0;
    int served = 0;

    for (;;) {
        int rc = sherd_service_heed_keeper(s);

        if (rc < 0) return rc;
        served = turn(s);
        if (served < 0) break;
        if (*stop && drain_until_ms == 0) drain_until_ms = s->now_ms + DRAIN_MS;
        if (*stop && (served == 0 || s->now_ms >= drain_until_ms)) return 0;
        await_messages(s, *stop ? 0 : SHERD_TICK_MS);
    }
    log_error("the service stops: %s", strerror(-served));
    return served;
}
