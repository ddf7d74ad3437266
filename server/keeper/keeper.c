#include "server/keeper/keeper.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/base/clock.h"
#include "client/base/log.h"
#include "client/net/frame.h"
#include "coord/base/assert.h"
#include "coord/membership/map_codec.h"
#include "coord/membership/takeover.h"
#include "server/keeper/keeper_parts.h"

enum { WAITING_MAX = 16 }; /* messages of a connection: heartbeats go on while a disk hangs */

/* Where only large packets are lost, a map is stuck while heartbeats still come, each of which
 * queues another copy. And TCP would try again up to two minutes after the network is whole. */
enum { STUCK_MAX_MS = 10000 };

/* Decisions made durable */

static void log_map(const struct sherd_map *map)
{
    unsigned changed = 0, learning = 0, vacant = 0, open = 0, lost = 0;

    for (uint16_t i = 0; i < map->partition_count; i++) {
        const struct sherd_partition *p = &map->partitions[i];
        if (p->k == 0) continue; /* its namespace was dropped */
        if (p->epoch == map->version) changed++;
        if (p->learners != 0) learning++;
        if (sherd_partition_holders(p) != sherd_slots_below(sherd_partition_slots(p))) vacant++;
        if (p->open_count > 1) open++;
        if (p->lost) lost++;
    }
    log_info("keeper: map %llu: of %u partitions %u begin an epoch, %u have learners, %u vacant "
             "slots, %u await a scan, %u are lost",
             (unsigned long long)map->version, map->partition_count, changed, learning, vacant,
             open, lost);
}

/* For the log only: coord/membership/succession.c decides. */
static const char *why_vacated(const struct sherd_membership *m, uint16_t node)
{
    const struct sherd_member *member = &m->members[node];
    uint64_t limit_ms = m->config.vacate_after_ms;

    if (member->silent_ms >= limit_ms) return "it is silent";
    if (member->refuses_ms >= limit_ms) return "its store takes no changes";
    if (member->behind_ms >= limit_ms)
        return "it reports, but seals no map (does its disk hang, are large packets lost?)";
    if (member->full_ms >= limit_ms) return "it has no room for its rebuild";
    return "the new epoch does without it";
}

/* Of what `next` takes from a node. */
static void log_vacated(const struct sherd_membership *m, uint16_t node)
{
    unsigned slots = 0;

    for (uint16_t i = 0; i < MIN(m->map->partition_count, m->next->partition_count); i++) {
        const struct sherd_partition *before = &m->map->partitions[i];
        const struct sherd_partition *after = &m->next->partitions[i];

        slots += after->k != 0 && sherd_partition_slot_of(before, node) >= 0 &&
                 sherd_partition_slot_of(after, node) < 0;
    }
    if (slots > 0)
        log_warn("keeper: node %u loses %u slots: %s", node, slots, why_vacated(m, node));
}

/* 0, or negative errno; nothing more is written before hold_ms then. */
static int make_durable(struct sherd_keeper *k, struct sherd_bytes encoded, uint64_t live)
{
    int rc = sherd_keeper_file_write(&k->file, encoded, live);

    k->write_error = rc;
    if (rc == 0) return 0;
    k->counters.write_errors++;
    k->hold_ms = k->now_ms + SHERD_KEEPER_RETRY_MS;
    log_error("keeper: %s/map cannot be written, so nothing changes: %s", k->file.directory,
              strerror(-rc));
    return rc;
}

/* Makes `next` the file's map, and the one that is sent. */
static bool write_next(struct sherd_keeper *k)
{
    const struct sherd_map *next = k->membership.next;
    size_t size = sherd_map_encoded_max(next);
    uint8_t *bytes = malloc(size);

    if (!bytes) return false; /* the next turn tries again */
    size = sherd_map_encode(next, bytes, size);
    if (make_durable(k, (struct sherd_bytes){bytes, size}, next->live) < 0) {
        free(bytes);
        return false;
    }
    free(k->bytes);
    k->bytes = bytes;
    k->size = size;
    k->live = next->live;
    k->sealing_ms = k->now_ms;
    k->counters.maps_published++;
    return true;
}

static bool publish(struct sherd_keeper *k)
{
    struct sherd_membership *m = &k->membership;

    m->next->predecessor = k->bytes ? sherd_map_hash((struct sherd_bytes){k->bytes, k->size}) : 0;
    if (!write_next(k)) return false;
    for (uint16_t node = 0; node < m->map->node_count; node++)
        log_vacated(m, node);
    sherd_membership_commit(m);
    log_map(m->map);
    sherd_keeper_push_all(k);
    return true;
}

/* Made of the published bytes, not of membership.map, whose nodes are as configured here: every
 * keeper must make the same fence. */
static bool fence(struct sherd_keeper *k)
{
    struct sherd_bytes provisional = {k->bytes, k->size};
    struct sherd_map *next = k->membership.next;
    int rc = sherd_map_decode(provisional, next);

    SHERD_ASSERT(rc == 0); /* as it did when it was adopted */
    sherd_takeover_fence(next, sherd_map_hash(provisional));
    if (!write_next(k)) return false;
    sherd_keeper_begin(k, (struct sherd_membership_config){0});
    log_info("keeper: has a file again, and goes on as soon as enough nodes have sealed map %llu",
             (unsigned long long)k->membership.map->version);
    sherd_keeper_push_all(k);
    return true;
}

static bool go_live(struct sherd_keeper *k)
{
    const struct sherd_map *map = k->membership.map;

    if (make_durable(k, (struct sherd_bytes){k->bytes, k->size}, map->live) < 0) return false;
    k->live = map->live;
    log_info("keeper: map %llu is live after %llu ms", (unsigned long long)map->live,
             (unsigned long long)(k->now_ms - k->sealing_ms));
    sherd_keeper_push_all(k);
    return true;
}

/* The next map waits for a word of each node that seems to be there: that need not wait until the
 * node would give it anyway. */
static void ask_for_word(struct sherd_keeper *k)
{
    uint64_t due_ms = k->membership.due_ms;

    if (due_ms != 0 && due_ms != k->asked_due_ms && k->live != 0) sherd_keeper_ask_all(k);
    k->asked_due_ms = due_ms;
}

static void decide(struct sherd_keeper *k)
{
    bool again = true;

    while (again && k->now_ms >= k->hold_ms) {
        if (k->live < k->membership.map->live) { /* decided, but not durable yet */
            again = go_live(k);
            continue;
        }
        switch (sherd_membership_step(&k->membership, k->now_ms)) {
        case SHERD_MEMBERSHIP_PUBLISH: again = publish(k); break;
        case SHERD_MEMBERSHIP_LIVE: again = go_live(k); break;
        case SHERD_MEMBERSHIP_FENCE: again = fence(k); break;
        default: again = false; break;
        }
    }
    ask_for_word(k);
}

/* While no decision is taken, the audits that the machine wants may be those of an older map. */
static void audit(struct sherd_keeper *k)
{
    struct sherd_bytes map = {k->bytes, k->size};
    bool had_failed = k->has_failed_audits;

    k->is_auditing =
        k->now_ms >= k->hold_ms && sherd_auditor_turn(&k->auditor, &k->membership, map, k->now_ms);
    k->has_failed_audits = sherd_membership_count_audits(&k->membership, SHERD_AUDIT_FAILED) > 0;
    if (k->has_failed_audits && !had_failed)
        log_warn("keeper: nodes that are out or cannot write keep their slots where values may be "
                 "lost without them; 'sherd status' says more");
}

/* The thread */

/* The only place that waits, and that reads the monotonic clock, but for the auditor's engine. */
static bool wait_for_work(struct sherd_keeper *k)
{
    zmq_pollitem_t items[] = {
        {.socket = k->socket,  .events = ZMQ_POLLIN},
        {.socket = k->stop_in, .events = ZMQ_POLLIN},
    };
    bool is_busy = sherd_membership_is_sealing(&k->membership) || k->is_auditing;
    long wait_ms = is_busy ? SHERD_KEEPER_BUSY_TICK_MS : SHERD_KEEPER_TICK_MS;
    bool broken = zmq_poll(items, 2, wait_ms) < 0 && errno != EINTR;

    k->now_ms = sherd_clock_now_us() / 1000;
    return !broken && !(items[1].revents & ZMQ_POLLIN);
}

static void *run(void *context)
{
    struct sherd_keeper *k = context;

    while (wait_for_work(k)) {
        int rc = sherd_keeper_serve(k);
        if (rc < 0) {
            log_error("keeper: its socket is broken, maps change no more: %s", zmq_strerror(-rc));
            break;
        }
        decide(k);
        audit(k);
    }
    sherd_auditor_reset(&k->auditor);
    return NULL;
}

/* Start and stop */

static int open_sockets(struct sherd_keeper *k, void *zmq_context)
{
    char endpoint[64];
    uint64_t unique;
    int rc = sherd_router_bind(zmq_context, k->conf->keeper, WAITING_MAX, STUCK_MAX_MS, &k->socket);

    if (rc < 0) return rc;
    /* An address would not do: ZeroMQ gives a name back only some time after its socket is closed,
     * when another keeper may stand where this one stood. */
    arc4random_buf(&unique, sizeof(unique));
    snprintf(endpoint, sizeof(endpoint), "inproc://keeper-stop-%016llx",
             (unsigned long long)unique);
    k->stop_in = zmq_socket(zmq_context, ZMQ_PAIR);
    k->stop_out = zmq_socket(zmq_context, ZMQ_PAIR);
    if (!k->stop_in || !k->stop_out || zmq_bind(k->stop_in, endpoint) < 0 ||
        zmq_connect(k->stop_out, endpoint) < 0) {
        rc = -errno;
        log_error("keeper: %s: %s", endpoint, zmq_strerror(-rc));
    }
    return rc;
}

static void keeper_free(struct sherd_keeper *k)
{
    for (size_t i = 0; i < SHERD_NODES_MAX; i++)
        if (k->peers[i].known) zmq_msg_close(&k->peers[i].identity);
    sherd_router_message_fini(&k->in);
    sherd_router_reply_fini(&k->reply);
    sherd_router_reply_fini(&k->push);
    if (k->socket) zmq_close(k->socket);
    if (k->stop_in) zmq_close(k->stop_in);
    if (k->stop_out) zmq_close(k->stop_out);
    sherd_keeper_serials_close(&k->serials);
    sherd_keeper_file_close(&k->file);
    free(k->bytes);
    free(k->membership.map);
    free(k->membership.next);
    free(k);
}

/* Signals are for the main thread. */
static int start_thread(struct sherd_keeper *k)
{
    sigset_t all, before;
    int rc;

    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    rc = pthread_create(&k->thread, NULL, run, k);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    if (rc != 0) log_error("keeper: no thread: %s", strerror(rc));
    return -rc;
}

int sherd_keeper_start(const struct sherd_conf *conf, bool init, void *zmq_context,
                       struct sherd_sightings *sightings, struct sherd_keeper **out)
{
    struct sherd_keeper *k = NULL;
    int rc = 0;

    if (conf->keeper[0] == '\0' || conf->keeper_dir[0] == '\0') {
        log_error("keeper: `keeper` or `keeper_dir` is not configured");
        return -EINVAL;
    }
    k = calloc(1, sizeof(*k));
    if (!k) {
        log_error("keeper: no memory left");
        return -ENOMEM;
    }
    k->conf = conf;
    k->sightings = sightings;
    k->auditor.zmq_context = zmq_context;
    k->file.lock = -1;
    k->serials.fd = -1;
    k->now_ms = sherd_clock_now_us() / 1000;
    rc = sherd_keeper_load(k, init);
    if (rc == 0) sherd_keeper_serials_open(&k->serials, conf->keeper_dir);
    if (rc == 0) rc = open_sockets(k, zmq_context);
    if (rc == 0) rc = start_thread(k);
    if (rc < 0) {
        keeper_free(k);
        return rc;
    }
    *out = k;
    return 0;
}

void sherd_keeper_stop(struct sherd_keeper *k)
{
    zmq_msg_t empty;

    if (!k) return;
    zmq_msg_init(&empty);
    sherd_frame_send(&empty, k->stop_out, 0); /* not zmq_send, which a signal may interrupt */
    pthread_join(k->thread, NULL);
    keeper_free(k);
}
