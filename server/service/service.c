#include "server/service/service.h"
#include "server/node/pressure.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/param.h>
#include <unistd.h>

#include "client/base/clock.h"
#include "client/base/log.h"
#include "client/base/sparse.h"
#include "coord/base/bytes.h"
#include "server/cache/refill.h"
#include "server/common/address.h"
#include "server/common/unread.h"
#include "server/common/versions.h"
#include "server/node/image/image.h"
#include "server/node/local_node.h"
#include "server/node/rollback.h"
#include "server/service/credit.h"
#include "server/service/mirror/mirror.h"
#include "server/service/waiting/parking.h"
#include "server/service/raft_requests.h"
#include "server/service/relayed/origin_requests.h"
#include "server/service/requests.h"
#include "server/upkeep/scan.h"
#include "server/upkeep/tuning.h"

enum {
    TURN_MESSAGES = 128, /* of a turn, which bounds the latency of answers */
    TURN_BYTES = 4 << 20,
    RELEASED_MAX = 256,            /* replies a turn, whose changes have become durable */
    PREFAULT_BYTES_MIN = 64 << 10, /* in a turn, while the heap grows */
    DRAIN_MS = 1000,
    STALLED_US = 1000000,    /* a commit that takes so long keeps no large value in memory waiting */
    DEAD_DISK_US = 20000000, /* ... and with one that takes so long, the node counts as down */
    TRIES_MAX = 16,
};

static_assert(TURN_MESSAGES + RELEASED_MAX <= SHERD_ROUTER_SEND_HWM / 2, "all may answer one client");

/* A ROUTER. To look into one takes two system calls, so it is done only where there is a reason. */
struct sherd_service_socket {
    void *router;
    bool may_have_messages;
};

struct sherd_service {
    const struct sherd_conf *conf;
    struct sherd_access *access;
    struct sherd_signals *signals;

    /* The modules. Each calls only those before it. */
    struct sherd_guard guard;
    struct sherd_local_node node;
    struct sherd_budget budget;
    struct sherd_caches caches;
    struct sherd_eviction eviction;
    struct sherd_load load;
    struct sherd_scan scan;
    struct sherd_scrub scrub;
    struct sherd_tuning tuning;
    struct sherd_changes changes;
    struct sherd_backups backups;
    struct sherd_large_values large;
    struct sherd_meter meter;
    struct sherd_replies replies;
    struct sherd_listing listing;
    struct sherd_activity activity;
    struct sherd_context context;
    struct sherd_node_stats stats;
    struct sherd_contention contention;
    struct sherd_key_requests keys;
    struct sherd_requests requests;
    struct sherd_sessions sessions;
    struct sherd_credit credit;
    struct sherd_mirror mirror;
    struct sherd_raft_requests raft;
    struct sherd_origin_requests origin;

    struct sherd_service_socket tcp, inproc;
    struct sherd_unread *unread;            /* of `tcp` */
    struct sherd_address_follower follower; /* likewise */
    int epoll;
    uint64_t tick_ms;       /* when the next tick is due */
    int refusal;            /* sherd_metadata_refusal(), as of the last turn */
    bool has_told_deletion; /* of the store, in the log */

    /* The turn. */
    struct sherd_router_message in;
    struct sherd_outgoing outgoing;
    struct sherd_parking parking;
    uint64_t turn_bytes_in;      /* the counter `bytes_in` when this turn began */
    uint64_t turns_us;           /* what all turns have taken */
    uint64_t scan_ticket;        /* that the background scan waits for; 0: none */
    bool has_work;               /* the next turn is not to wait for a message */
};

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
                               s->access->credential,
                               (int)MIN(s->budget.messages_max, TURN_MESSAGES), 0, &s->tcp.router);

    if (rc == 0)
        rc = sherd_router_bind(zmq_context, SHERD_SERVICE_ENDPOINT, NULL, 0, 0, &s->inproc.router);
    if (rc < 0) return rc;
    sherd_address_follower_init(&s->follower, s->tcp.router, s->conf->nodes[s->conf->self].endpoint,
                                s->conf);
    s->epoll = epoll_create1(EPOLL_CLOEXEC);
    rc = s->epoll < 0 ? -errno : watch(s, &s->tcp);
    if (rc == 0) rc = watch(s, &s->inproc);
    if (rc == 0 && s->node.stores.main->ops->step &&
        epoll_ctl(s->epoll, EPOLL_CTL_ADD, s->node.stores.main->fd,
                  &(struct epoll_event){.events = EPOLLIN}) < 0)
        rc = -errno;
    if (rc < 0) log_error("epoll: %s", strerror(-rc));
    return rc;
}

static void init_upkeep(struct sherd_service *s, struct sherd_signals *signals)
{
    s->budget = (struct sherd_budget){
        .clock = &s->node.clock,
        .stores = &s->node.stores,
        .counters = &s->node.counters,
        .signals = signals,
    };
    s->caches = (struct sherd_caches){
        .clock = &s->node.clock,
        .partitions = &s->node.partitions,
        .stores = &s->node.stores,
        .parity = &s->node.parity,
        .records = &s->node.records,
    };
    sherd_eviction_init(&s->eviction, &s->caches, &s->node.parity, &s->node.queues, signals);
    s->scan = (struct sherd_scan){
        .clock = &s->node.clock,
        .partitions = &s->node.partitions,
        .stores = &s->node.stores,
        .metadata = &s->node.metadata,
        .records = &s->node.records,
        .queues = &s->node.queues,
        .parity = &s->node.parity,
        .caches = &s->caches,
    };
    s->scrub = (struct sherd_scrub){
        .clock = &s->node.clock,
        .partitions = &s->node.partitions,
        .load = &s->load,
        .records = &s->node.records,
    };
    s->meter.records = &s->node.records;
    s->tuning = (struct sherd_tuning){
        .partitions = &s->node.partitions,
        .stores = &s->node.stores,
        .queues = &s->node.queues,
        .budget = &s->budget,
        .eviction = &s->eviction,
        .scrub = &s->scrub,
        .signals = signals,
    };
}

static void init_requests(struct sherd_service *s, const struct sherd_conf *conf,
                          const struct sherd_progress *progress, struct sherd_signals *signals)
{
    s->replies = (struct sherd_replies){
        .partitions = &s->node.partitions,
        .clock = &s->node.clock,
        .counters = &s->node.counters,
        .is_waiting = &s->node.records.is_waiting,
    };
    s->listing = (struct sherd_listing){
        .clock = &s->node.clock,
        .partitions = &s->node.partitions,
        .stores = &s->node.stores,
        .metadata = &s->node.metadata,
        .signals = signals,
        .load = &s->load,
        .eviction = &s->eviction,
        .records = &s->node.records,
        .queues = &s->node.queues,
        .changes = &s->changes,
        .counters = &s->node.counters,
    };
    s->activity.namespaces = &s->node.partitions.namespaces;
    s->stats = (struct sherd_node_stats){
        .conf = conf,
        .access = s->access,
        .progress = progress,
        .signals = signals,
        .clock = &s->node.clock,
        .partitions = &s->node.partitions,
        .stores = &s->node.stores,
        .metadata = &s->node.metadata,
        .records = &s->node.records,
        .queues = &s->node.queues,
        .budget = &s->budget,
        .scrub = &s->scrub,
        .settings = &s->tuning.settings,
        .context = &s->context,
        .activity = &s->activity,
        .counters = &s->node.counters,
    };
    sherd_contention_init(&s->contention, &s->node.clock, &s->replies);
    s->keys = (struct sherd_key_requests){
        .meter = &s->meter,
        .contention = &s->contention,
        .clock = &s->node.clock,
        .partitions = &s->node.partitions,
        .stores = &s->node.stores,
        .parity = &s->node.parity,
        .metadata = &s->node.metadata,
        .records = &s->node.records,
        .queues = &s->node.queues,
        .caches = &s->caches,
        .eviction = &s->eviction,
        .budget = &s->budget,
        .load = &s->load,
        .changes = &s->changes,
        .backups = &s->backups,
        .large = &s->large,
        .replies = &s->replies,
        .counters = &s->node.counters,
        .signals = signals,
    };
    s->requests = (struct sherd_requests){
        .clock = &s->node.clock,
        .stats = &s->stats,
        .guard = &s->guard,
        .partitions = &s->node.partitions,
        .metadata = &s->node.metadata,
        .caches = &s->caches,
        .keys = &s->keys,
        .listing = &s->listing,
        .activity = &s->activity,
        .load = &s->load,
        .replies = &s->replies,
        .counters = &s->node.counters,
        .signals = signals,
    };
    s->credit = (struct sherd_credit){
        .clock = &s->node.clock,
        .sessions = &s->sessions,
        .replies = &s->replies,
        .counters = &s->node.counters,
    };
}

static void init_mirror(struct sherd_service *s)
{
    s->mirror.records = &s->node.records;
    s->mirror.capacity = &s->eviction.capacity;
    s->mirror.load = &s->load;
    s->mirror.replies = &s->replies;
    s->mirror.signals = s->signals;
}

/* It needs the sockets. */
static void init_relayed(struct sherd_service *s)
{
    const struct sherd_outlet outlet = {.replies = &s->replies,
                                        .counters = &s->node.counters,
                                        .unread = s->unread,
                                        .router = s->tcp.router};

    s->origin = (struct sherd_origin_requests){
        .conf = s->conf,
        .access = s->access,
        .clock = &s->node.clock,
        .partitions = &s->node.partitions,
        .metadata = &s->node.metadata,
        .meter = &s->meter,
        .outlet = outlet,
        .epoll = s->epoll,
    };
    s->stats.origin = &s->origin;
    s->stats.raft = &s->raft;
    s->raft = (struct sherd_raft_requests){
        .conf = s->conf,
        .clock = &s->node.clock,
        .partitions = &s->node.partitions,
        .signals = s->signals,
        .outlet = outlet,
        .epoll = s->epoll,
    };
}

static void fit_credit(struct sherd_service *s)
{
    s->credit.window = s->budget.window;
    s->credit.grants.bytes_max = s->budget.spare;
    s->outgoing.held_bytes_max = s->parking.bytes_max = s->budget.spare;
}

/* Opens the stores, and sets what depends on the budget or on what they hold. */
static int open_node(struct sherd_service *s)
{
    int rc;

    s->node.clock.now_ms = sherd_clock_now_us() / 1000;
    sherd_budget_set(&s->budget, s->conf->max_memory_bytes);
    s->budget.unread = s->tuning.unread = s->unread = sherd_unread_new(s->budget.spare);
    if (!s->unread) {
        log_error("no memory left");
        return -ENOMEM;
    }
    s->outgoing.unread = s->unread;
    rc = sherd_local_node_open(&s->node, s->conf, s->access->credential, s->budget.bytes);
    if (rc < 0) return rc;
    sherd_caches_fit(&s->caches);
    sherd_caches_refill(&s->caches);
    sherd_tuning_begin(&s->tuning, s->conf);
    sherd_tuning_follow(&s->tuning); /* the map that the store has kept */
    fit_credit(s);
    return 0;
}

int sherd_service_open(const struct sherd_conf *conf, struct sherd_access *access,
                       void *zmq_context, uint64_t incarnation, struct sherd_progress *progress,
                       struct sherd_signals *signals, struct sherd_service **out)
{
    struct sherd_service *s = sherd_sparse_alloc(sizeof(*s));
    int rc;

    *out = NULL;
    if (!s) {
        log_error("no memory left");
        return -ENOMEM;
    }
    s->conf = conf;
    s->access = s->guard.access = access;
    s->signals = signals;
    s->epoll = -1;
    sherd_local_node_init(&s->node, conf, incarnation, signals);
    s->context.host.root = "";
    s->context.host.folder = conf->has_state_dir ? conf->state_dir : NULL;
    init_upkeep(s, signals);
    init_requests(s, conf, progress, signals);
    init_mirror(s);
    sherd_outgoing_init(&s->outgoing, &s->replies);
    sherd_parking_init(&s->parking);
    rc = open_node(s);
    if (rc == 0) rc = open_sockets(s, zmq_context);
    if (rc < 0) {
        sherd_service_close(s);
        return rc;
    }
    init_relayed(s);
    s->node.stores.main->is_impatient = s->node.stores.main->ops->step != nullptr;
    s->node.clock.now_ms = s->node.clock.started_ms =
        sherd_clock_now_us() / 1000; /* the store may have taken long */
    *out = s;
    return 0;
}

void sherd_service_life(const struct sherd_service *s, struct sherd_service_life *out)
{
    *out = (struct sherd_service_life){
        .incarnation = s->node.partitions.incarnation,
        .kept = s->node.metadata.kept,
        .live = s->node.partitions.live,
        .map = {s->node.metadata.map, s->node.metadata.map_size},
        .spare_bytes = s->budget.spare,
    };
}

bool sherd_service_has_image(const struct sherd_service *s)
{
    return sherd_image_is_wanted(&s->node.metadata, s->conf);
}

void sherd_service_save_image(struct sherd_service *s)
{
    sherd_raft_requests_fini(&s->raft); /* it sends its last answers */
    sherd_origin_requests_end(&s->origin);
    zmq_close(s->tcp.router);
    s->tcp.router = NULL;
    sherd_image_save(&s->node.metadata, s->conf);
}

void sherd_service_close(struct sherd_service *s)
{
    if (!s) return;
    sherd_raft_requests_fini(&s->raft);
    sherd_origin_requests_end(&s->origin);
    sherd_address_follower_fini(&s->follower);
    if (s->tcp.router) zmq_close(s->tcp.router);
    if (s->inproc.router) zmq_close(s->inproc.router);
    if (s->epoll >= 0) close(s->epoll);
    sherd_outgoing_fini(&s->outgoing);
    sherd_parking_fini(&s->parking);
    sherd_router_message_fini(&s->in);
    sherd_unread_free(s->unread);
    sherd_mirror_fini(&s->mirror);
    sherd_listing_fini(&s->listing);
    sherd_changes_fini(&s->changes);
    sherd_backups_fini(&s->backups);
    sherd_meter_fini(&s->meter);
    sherd_caches_fini(&s->caches);
    sherd_local_node_fini(&s->node);
    sherd_origin_requests_fini(&s->origin);
    free(s);
}

/* The frame that a record's shard came in, or NULL when it is inline. */
static zmq_msg_t *frame_of(struct sherd_service *s, const struct sherd_request *r)
{
    if (r->shard_frame <= 0 || (size_t)r->shard_frame >= s->in.frame_count) return NULL;
    return &s->in.frames[r->shard_frame];
}

static struct sherd_router_reply *reply_at_once(struct sherd_service *s)
{
    struct sherd_outgoing_reply *r = sherd_outgoing_lane(&s->outgoing, SHERD_LANE_MEMORY);

    return r ? &r->reply : nullptr;
}

/* A message of another session, or for another life of this node: nothing of it is carried out, and
 * every request in it is told so (which proves to a writer that this node never held it). */
static void refuse_session(struct sherd_service *s, struct sherd_wire_reader *in)
{
    struct sherd_router_reply *reply = reply_at_once(s);
    struct sherd_request r;

    s->node.counters.unknown_session++;
    while (reply && sherd_wire_next_request(in, &r) == 0) {
        struct sherd_answer a;
        memset(&a, 0, offsetof(struct sherd_answer, entries));
        a.body = (struct sherd_bytes){NULL, 0};
        a.kind = SHERD_STALE;
        a.reason = SHERD_REASON_SESSION;
        a.max = SHERD_BALLOT_ZERO;
        sherd_replies_add(&s->replies, &r, &a, NULL, reply);
    }
}

static bool is_for_another_life(const struct sherd_service *s, const struct sherd_envelope *e)
{
    return e->incarnation != 0 && e->incarnation != s->node.partitions.incarnation;
}

/* A sender that has not learnt this node's incarnation must not store anything in it. */
static bool needs_incarnation(const struct sherd_request *r)
{
    return r->kind == SHERD_PREPARE || r->kind == SHERD_INSERT;
}

static void dispatch(struct sherd_service *s, struct sherd_request *r, const struct sherd_caller *from,
                     const struct sherd_rights *rights, struct sherd_router_reply *reply)
{
    bool is_local = from->is_local;

    if (!sherd_requests_admit(&s->requests, r, rights, reply)) return;
    if (from->incarnation == 0 && needs_incarnation(r))
        s->node.counters.bad_request++;
    else if (r->kind == SHERD_QUEUE && !is_local)
        sherd_contention_queue(&s->contention, r, from->session, from->identity, reply);
    else if (r->kind == SHERD_RAFT && !is_local)
        sherd_raft_requests_serve(&s->raft, r, from->session, &s->in, reply);
    else if (r->kind == SHERD_ORIGIN && !is_local)
        sherd_origin_requests_serve(&s->origin, r, from->session, &s->in, reply);
    else if (r->kind == SHERD_MIRROR)
        sherd_mirror_serve(&s->mirror, r, is_local, reply);
    else if (r->kind == SHERD_RESERVE && !is_local)
        sherd_credit_reserve(&s->credit, from->session, r->since, rights->role >= SHERD_ROLE_WRITER,
                             &s->in);
    else
        sherd_requests_serve(&s->requests, r, rights, is_local, frame_of(s, r), reply);
}

/* Returns false if the request has to wait for the disk, and is to be served again. */
static bool serve(struct sherd_service *s, struct sherd_request *r, const struct sherd_caller *from,
                  const struct sherd_rights *rights, enum sherd_lane lane)
{
    struct sherd_outgoing_reply *out = sherd_outgoing_lane(&s->outgoing, lane);
    struct sherd_store *store = s->node.stores.main;
    const uint64_t requests = s->node.counters.requests;

    if (!out) return true;
    store->seen = 0;
    dispatch(s, r, from, rights, &out->reply);
    if (s->node.records.is_waiting) {
        s->node.records.is_waiting = false;
        s->node.counters.requests = requests;
        return false;
    }
    if (r->id != 0 && store->is_impatient)
        out->group = MAX(out->group, sherd_requests_group_of(&s->requests, r, lane));
    return true;
}

static void serve_or_park(struct sherd_service *s, struct sherd_request *r,
                          const struct sherd_caller *from, const struct sherd_rights *rights)
{
    enum sherd_lane lane = sherd_requests_lane_of(&s->requests, r);
    bool is_behind = lane != SHERD_LANE_MEMORY && sherd_parking_is_behind(&s->parking, r);

    if (!is_behind && serve(s, r, from, rights, lane)) return;
    if (!sherd_parking_add(&s->parking, r, from, rights, is_behind ? 0 : s->node.stores.main->ticket,
                           s->node.clock.now_ms))
        s->node.counters.answers_dropped++;
}

static void serve_records(struct sherd_service *s, struct sherd_wire_reader *in,
                          const struct sherd_caller *from, const struct sherd_rights *rights)
{
    struct sherd_request group[SHERD_SERVICE_GROUP];
    int rc = 0;

    while (rc == 0) {
        size_t count = 0;
        while (count < SHERD_SERVICE_GROUP &&
               (rc = sherd_wire_next_request(in, &group[count])) == 0)
            count++;
        sherd_key_requests_locate(&s->keys, group, count);
        for (size_t i = 0; i < count; i++)
            serve_or_park(s, &group[i], from, rights);
    }
    if (rc == -EBADMSG) s->node.counters.bad_message++;
}

/* Of a sender who is not revoked. Only writers make ballots, so only they move the node's clock. */
static void serve_session(struct sherd_service *s, struct sherd_wire_reader *in,
                          const struct sherd_envelope *e, const struct sherd_rights *rights,
                          struct sherd_caller *from)
{
    struct sherd_bytes_reader key =
        sherd_bytes_read((struct sherd_bytes){rights->public_key, sizeof(rights->public_key)});
    uint64_t owner = sherd_bytes_take_u64(&key);
    enum sherd_session_verdict verdict = SHERD_SESSION_UNKNOWN;

    if (rights->role >= SHERD_ROLE_WRITER)
        sherd_hlc_merge(&s->node.clock.hlc, e->clock, s->node.clock.wall_ms);
    if (!is_for_another_life(s, e))
        verdict = sherd_sessions_check_for(&s->sessions, owner, e->session, e->number);
    if (verdict == SHERD_SESSION_TAKE && !from->is_local)
        from->credit = sherd_credit_take(&s->credit, e->session, &s->in);
    switch (verdict) {
    case SHERD_SESSION_REPEAT: s->node.counters.repeated++; break;
    case SHERD_SESSION_UNKNOWN: refuse_session(s, in); break;
    case SHERD_SESSION_TAKE: serve_records(s, in, from, rights); break;
    }
}

/* A revoked sender gets no session and no credit, and moves no clock. */
static void deny_message(struct sherd_service *s, struct sherd_wire_reader *in,
                         const struct sherd_rights *rights)
{
    struct sherd_router_reply *reply = reply_at_once(s);
    struct sherd_request r;

    while (reply && sherd_wire_next_request(in, &r) == 0)
        sherd_requests_deny(&s->requests, &r, rights, reply);
}

/* Serves the message in s->in. */
static void serve_message(struct sherd_service *s, void *socket)
{
    struct sherd_wire_reader in;
    struct sherd_envelope e;
    const struct sherd_rights *rights = &sherd_all_rights;

    s->node.counters.messages++;
    if (sherd_wire_open(&in, s->in.views, s->in.frame_count, &e) < 0 || e.type != SHERD_REQUESTS) {
        s->node.counters.bad_message++;
        sherd_versions_answer(socket, &s->in);
        return;
    }

    struct sherd_caller from = {.socket = socket,
                                .identity = &s->in.identity,
                                .connection = sherd_router_connection(&s->in),
                                .session = e.session,
                                .incarnation = e.incarnation,
                                .is_local = socket == s->inproc.router};

    if (!from.is_local)
        rights = sherd_guard_identify(&s->guard, &s->in, &s->node.partitions.namespaces,
                                      s->node.partitions.hash);
    sherd_outgoing_begin(&s->outgoing, &from);
    if (rights->role == SHERD_ROLE_NONE)
        deny_message(s, &in, rights);
    else
        serve_session(s, &in, &e, rights, &from);
    sherd_outgoing_end(&s->outgoing, s->node.stores.main->durable);
}

static uint64_t turn_bytes(const struct sherd_service *s)
{
    return s->node.counters.bytes_in - s->turn_bytes_in;
}

static bool has_room_in_turn(const struct sherd_service *s, size_t messages)
{
    return MAX(s->outgoing.ready_count, messages) < TURN_MESSAGES &&
           s->outgoing.ready_bytes <= s->budget.spare && turn_bytes(s) < TURN_BYTES;
}

/* Neighbours of one session share their replies. */
static enum sherd_parking_result serve_parked(void *context, struct sherd_parked *parked)
{
    struct sherd_service *s = context;
    const struct sherd_caller *from = &parked->sender, *last = s->outgoing.sender;

    if (last && (last->session != from->session || last->connection != from->connection ||
                 sherd_outgoing_is_full(&s->outgoing)))
        sherd_outgoing_end(&s->outgoing, s->node.stores.main->durable);
    if (!has_room_in_turn(s, 0)) return SHERD_PARKING_STOP;
    if (!s->outgoing.sender) sherd_outgoing_begin(&s->outgoing, from);
    s->node.records.must_end = parked->tries >= TRIES_MAX;

    bool is_served = serve(s, &parked->request, from, &parked->rights,
                           sherd_requests_lane_of(&s->requests, &parked->request));

    s->node.records.must_end = false;
    return is_served ? SHERD_PARKING_SERVED : SHERD_PARKING_AGAIN;
}

static void resume_parked(struct sherd_service *s)
{
    struct sherd_parked_list done = TAILQ_HEAD_INITIALIZER(done);

    if (s->parking.count == 0) return;
    s->node.records.is_waiting = false;
    s->has_work |= sherd_parking_resume(&s->parking, s->node.stores.main, s->node.clock.now_ms,
                                        serve_parked, s, &done);
    sherd_outgoing_end(&s->outgoing, s->node.stores.main->durable);
    s->has_work |= !TAILQ_EMPTY(&done); /* they may have changed something */
    sherd_parking_free(&done);
}

/* Takes what has arrived on one socket, up to the turn's bound. >= 0: how many; negative errno: the
 * socket is broken. */
static int take_messages(struct sherd_service *s, const struct sherd_service_socket *from)
{
    void *socket = from->router;
    int taken = 0;

    if (!from->may_have_messages) return 0;
    while (has_room_in_turn(s, (size_t)taken)) {
        int rc = sherd_router_receive(socket, &s->in);
        if (rc == -EAGAIN) break;
        taken++;
        if (rc == -EBADMSG || rc == -ENOMEM) {
            s->node.counters.bad_message++;
            continue;
        }
        if (rc < 0) return rc;
        if (socket == s->tcp.router)
            s->node.counters.bytes_in += sherd_router_message_bytes(&s->in);
        serve_message(s, socket);
    }
    return taken;
}

static void sample_context(struct sherd_service *s)
{
    const struct sherd_service_reading reading = {
        .now_us = s->node.clock.now_us,
        .wall_ms = s->node.clock.wall_ms,
        .turns_us = s->turns_us,
        .requests = s->node.counters.requests,
        .full_percent = sherd_node_stats_full_percent(&s->stats),
    };
    struct sherd_strain strain;

    sherd_context_sample(&s->context, &reading);
    strain = sherd_context_strain(&s->context);
    atomic_store(&s->signals->busy_percent, strain.busy_percent);
    atomic_store(&s->signals->full_percent, strain.full_percent);
}

static void scan(struct sherd_service *s)
{
    sherd_scan_step(&s->scan);
    s->scan_ticket = s->node.records.is_waiting ? s->node.stores.main->ticket : 0;
}

static void tick(struct sherd_service *s)
{
    const struct sherd_store *store = s->node.stores.main;

    s->tick_ms = s->node.clock.now_ms + SHERD_TICK_MS;
    if (store->commit_us < DEAD_DISK_US || store->ops->fault(store) != -EBUSY)
        atomic_fetch_add(&s->signals->ticks, 1);
    atomic_store(&s->signals->is_serving, sherd_load_is_busy(&s->load, s->node.clock.now_ms));
    if (sherd_context_is_due(&s->context, s->node.clock.now_us)) sample_context(s);
    if (sherd_bulletin_is_wanted(&s->signals->stats))
        sherd_bulletin_post(&s->signals->stats,
                            sherd_node_stats_json(&s->stats, &sherd_all_rights));
    sherd_unread_close_stalled(s->unread);
    sherd_work_queues_drop_decided(&s->node.queues);
    sherd_changes_tick(&s->changes, s->node.clock.now_ms);
    sherd_backups_tick(&s->backups, s->node.clock.now_ms);
    sherd_pressure_report(&s->node.stores, s->signals);
    sherd_partitions_tick(&s->node.partitions, s->node.clock.now_ms);
    sherd_mirror_tick(&s->mirror);
    sherd_meter_tick(&s->meter);
    scan(s);
    sherd_scrub_tick(&s->scrub);
}

/* What it changes shares the commit of this turn's requests. */
static void do_upkeep(struct sherd_service *s)
{
    const struct sherd_store *store = s->node.stores.main;

    if (sherd_tuning_follow(&s->tuning)) fit_credit(s);
    sherd_budget_fit(&s->budget);
    sherd_eviction_relieve(&s->eviction);
    if (s->node.clock.now_ms >= s->tick_ms)
        tick(s);
    else if (s->scan_ticket != 0 && store->ops->has_fetched(store, s->scan_ticket))
        scan(s);
    s->has_work |= sherd_scrub_step(&s->scrub);
}

/* Said when it begins and when it is over, not each turn. */
static void report_refusal(struct sherd_service *s)
{
    int refusal = sherd_metadata_refusal(&s->node.metadata);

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
    if (s->node.stores.main->is_deleted && !s->has_told_deletion)
        log_warn("the store in %s was deleted: what it holds ends with this process, or with its "
                 "next fault",
                 s->conf->state_dir);
    s->has_told_deletion = s->node.stores.main->is_deleted;
}

/* Has the store write what was changed, and learns what has become durable. */
static int commit(struct sherd_service *s, bool waits)
{
    const struct sherd_store *store = s->node.stores.main;
    const uint64_t durable = store->durable;
    int rc = waits ? sherd_metadata_sync(&s->node.metadata)
                   : sherd_metadata_step(&s->node.metadata, s->outgoing.awaited);

    if (rc < 0) sherd_outgoing_drop(&s->outgoing, durable);
    if (rc == -ENOTRECOVERABLE) {
        log_error("what the disk has can be trusted no more: this server ends; when it is started "
                  "again it is rebuilt from the others");
        return rc;
    }
    report_refusal(s);
    report_deletion(s);
    if (rc < 0) {
        s->node.counters.store_fault++;
        sherd_changes_reset(&s->changes);
        sherd_history_clear(&s->contention.history);

        int restored = sherd_metadata_restore(&s->node.metadata);

        sherd_caches_fit(&s->caches);
        if (restored < 0) return restored;
    }
    s->has_work |= store->has_work;
    sherd_indexer_step(&s->node.indexer, rc < 0);
    return 0;
}

static void send_replies(struct sherd_service *s)
{
    s->has_work |= sherd_outgoing_release(&s->outgoing, s->node.stores.main->durable, RELEASED_MAX);
    if (sherd_outgoing_send(&s->outgoing)) /* which may swallow the news of a message */
        s->tcp.may_have_messages = s->inproc.may_have_messages = true;
}

/* Large values wait with their senders while the disk is behind, but not for one that stands still:
 * they may be for the memory tier. */
static bool may_grant(const struct sherd_service *s)
{
    const struct sherd_store *store = s->node.stores.main;

    return store->commit_us >= STALLED_US ||
           (!store->is_behind && s->parking.bytes <= s->parking.bytes_max);
}

/* One turn. >= 0: how many messages it served; negative errno: socket or store are broken. */
static int turn(struct sherd_service *s)
{
    int tcp, local, rc;

    sherd_local_clock_read(&s->node.clock);
    s->node.partitions.is_isolated =
        s->node.clock.now_ms >= atomic_load(&s->node.clock.signals->read_lease_until_ms);
    sherd_listing_begin_turn(&s->listing);
    s->turn_bytes_in = s->node.counters.bytes_in;
    s->has_work = s->node.records.is_waiting = false;
    local = take_messages(s, &s->inproc);
    tcp = local < 0 ? local : take_messages(s, &s->tcp);
    if (tcp < 0) return tcp;
    do_upkeep(s);
    rc = s->node.records.broken < 0 ? s->node.records.broken : commit(s, false);
    if (rc < 0) return rc;
    send_replies(s);
    resume_parked(s);
    if (s->outgoing.ready_count > 0) send_replies(s);
    s->node.records.is_waiting = false;
    /* Sending may swallow the news of a message. */
    if (may_grant(s) && sherd_credit_grant(&s->credit, s->tcp.router)) s->tcp.may_have_messages = true;
    if (sherd_contention_hand_out_turns(&s->contention, s->tcp.router))
        s->tcp.may_have_messages = true;
    if (sherd_raft_requests_step(&s->raft)) s->tcp.may_have_messages = true;
    if (sherd_origin_requests_step(&s->origin)) s->tcp.may_have_messages = true;
    if (sherd_address_follow(&s->follower, s->node.clock.now_ms)) s->tcp.may_have_messages = true;
    /* After the answers, and faster than values come. */
    sherd_prefault_step(&s->budget.prefault, PREFAULT_BYTES_MIN + 2 * turn_bytes(s));
    s->turns_us += sherd_clock_now_us() - s->node.clock.now_us;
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
    struct epoll_event events[4];
    int count;

    look_again(&s->tcp);
    look_again(&s->inproc);
    if (s->tcp.may_have_messages || s->inproc.may_have_messages || s->has_work) wait_ms = 0;
    count = epoll_wait(s->epoll, events, 4, wait_ms);
    for (int i = 0; i < count; i++) {
        struct sherd_service_socket *socket = events[i].data.ptr; /* NULL: there are results */
        if (socket) socket->may_have_messages = true;
    }
}

/* The node that has exposed this store as an old copy may itself have just started, and need this
 * one as a witness (confirmation.h). So a store that was never confirmed goes on as it was for as
 * long as that node waits for an answer: it serves no keys, and nothing can confirm it any more. */
static void remain_as_witness(struct sherd_service *s, const atomic_bool *stop)
{
    enum { WITNESS_MS = 3000 };
    uint64_t until_ms = sherd_clock_now_us() / 1000 + WITNESS_MS;

    if (!s->node.metadata.serial.is_unconfirmed) return;
    atomic_store(&s->signals->failure, -EPERM);
    while (!*stop && turn(s) >= 0 && s->node.clock.now_ms < until_ms)
        await_messages(s, SHERD_TICK_MS);
}

/* What was served is kept, and answered. */
static int finish(struct sherd_service *s)
{
    int rc = commit(s, true);

    do {
        s->has_work = false;
        send_replies(s);
    } while (rc == 0 && s->has_work);
    s->node.stores.main->is_impatient = false;
    return rc;
}

int sherd_service_run(struct sherd_service *s, const atomic_bool *stop)
{
    uint64_t drain_until_ms = 0;
    int served = 0;

    for (;;) {
        int rc = sherd_rollback_check(&s->node.metadata, s->conf->state_dir);

        if (rc == -EPERM) remain_as_witness(s, stop);
        if (rc >= 0) rc = atomic_load(&s->signals->failure);
        if (rc < 0) return rc;
        served = turn(s);
        if (served < 0) break;

        bool stops = (*stop && !sherd_origin_requests_delay_stop(&s->origin)) ||
                     atomic_load(&s->signals->is_removed);
        if (stops && drain_until_ms == 0) drain_until_ms = s->node.clock.now_ms + DRAIN_MS;
        if (stops && (served == 0 || s->node.clock.now_ms >= drain_until_ms)) return finish(s);
        await_messages(s, stops ? 0 : SHERD_TICK_MS);
    }
    log_error("the service stops: %s", strerror(-served));
    return served;
}
