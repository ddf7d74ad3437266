/* engine.h - owner of one client's sockets, deadlines and running operations.
 *
 * Everything that talks to nodes goes through here: the public API (client.c), and in a server the
 * background thread (sweep, rebuild, catch-up, scan), which is a client of its peers. Belongs to
 * one thread. One link per node; what is queued for one node in one turn, or one wave (wave.h),
 * leaves as one message.
 *
 * A turn (sherd_engine_poll): flush what callers queued; take what has arrived, in bounded batches;
 * step the operations concerned, carry out their effects; run due timers; flush; if nothing
 * happened, wait on epoll over the edge-triggered ZMQ_FDs, at most until the next timer.
 *
 * engine.c owns the modules and runs the turn. cluster/ holds what is known of the cluster, and
 * operations/ takes an operation from its submission to its result. raft/ does so for the keys of
 * Raft namespaces, and origin/ for what needs an origin. routing.h hands out answers. */
#ifndef SHERD_CLIENT_ENGINE_ENGINE_H
#define SHERD_CLIENT_ENGINE_ENGINE_H

#include <sherd/ecc.h>
#include <sherd/sherd.h>

#include "client/base/keys.h"
#include "client/engine/caller.h"
#include "client/engine/raft/exchange.h"
#include "client/engine/readiness.h"
#include "client/net/stats.h"
#include "client/value/kinds.h"
#include "coord/map/map.h"
#include "coord/wire/message.h"
#include "coord/wire/usage.h"

struct sherd_engine;
struct sherd_near_options;
struct sherd_near_stats;
struct zmq_msg_t;

struct sherd_engine_config {
    void *zmq_context;        /* NULL: the engine takes a shared one (contexts.h) */
    const char *const *seeds; /* endpoints to ask for the first map; may be empty in a server */
    size_t seed_count;
    const char *keeper; /* endpoint to try first; NULL: the nodes are asked at once */
    const char *ns;     /* keys are those of this namespace, and its rules hold; NULL: keys are
                           as nodes know them (coord/map/namespace.h) */
    int self_node;      /* -1; in a server: this node is reached at self_endpoint instead */
    const char *self_endpoint; /* "inproc://service" */
    uint32_t timeout_ms, straggler_ms;
    uint64_t window_bytes;         /* in flight per node; 0: 64 MiB. More waits in the engine */
    const struct sherd_keys *keys; /* copied; NULL: the links are not encrypted */
    /* Called from a poll with one line whenever a server refuses this engine; may be NULL. */
    void (*on_refusal)(const char *text);
};

int sherd_engine_open(const struct sherd_engine_config *config, struct sherd_engine **out);
void sherd_engine_close(struct sherd_engine *e);

/* See sherd_submit, sherd_poll, sherd_fd, sherd_next_timeout_ms. */
int sherd_engine_submit(struct sherd_engine *e, struct sherd_op *op);
/* Lets go of an operation under way; `done` is not called, and its value is not looked at again.
 * What it may do to the key, it may still do. */
void sherd_engine_forget(struct sherd_engine *e, struct sherd_op *op);
/* See sherd_withdraw(). */
void sherd_engine_withdraw(struct sherd_engine *e, struct sherd_op *op);
int sherd_engine_poll(struct sherd_engine *e, int timeout_ms);
int sherd_engine_fd(const struct sherd_engine *e);
int sherd_engine_next_timeout_ms(const struct sherd_engine *e);

/* The nodes are told of what a client's callers do (cluster/reporter.h), and not of the operations
 * that this is made of. So the first function submits an operation that counts when it ends, and
 * the others count something larger that has ended in the last turn, and each key that it used. */
int sherd_engine_submit_counted(struct sherd_engine *e, struct sherd_op *op);
void sherd_engine_count(struct sherd_engine *e, uint32_t ns, enum sherd_usage_kind kind,
                        enum sherd_outcome outcome, uint64_t begun_us);
void sherd_engine_note_key(struct sherd_engine *e, uint32_t ns, struct sherd_bytes key);

/* See sherd_near_enable() and sherd_near_describe(). Only operations that count can be hits. */
int sherd_engine_enable_near(struct sherd_engine *e, const struct sherd_near_options *options);
void sherd_engine_describe_near(const struct sherd_engine *e, struct sherd_near_stats *out);

/* Sets an alarm (alarms.h) for a time of sherd_clock_now_us(), or for the next turn if that is 0.
 * It must stay where it is until it has rung, is cancelled, or the engine is closed. Cancelling one
 * that is not set does nothing, also after the engine was closed. */
void sherd_engine_set_alarm(struct sherd_engine *e, struct sherd_alarm *a, uint64_t due_us);
void sherd_engine_cancel_alarm(struct sherd_engine *e, struct sherd_alarm *a);

/* Calls `done` from a later poll, when the map and the time are up to date (readiness.h) or the
 * time is over. There may then still be no map. The wait is kept and cancelled like an alarm. */
void sherd_engine_await_map(struct sherd_engine *e, struct sherd_wait *w, uint32_t timeout_ms,
                            void (*done)(void *context), void *context);

/* The same, until `end_us` and for the default timeout at most. The client id is pinned just before
 * `done` is called, in any case; a wait that is cancelled pins nothing. See sherd_engine_unpin().
 */
void sherd_engine_await_pin(struct sherd_engine *e, struct sherd_wait *w, uint64_t end_us,
                            void (*done)(void *context), void *context);
void sherd_engine_cancel_wait(struct sherd_engine *e, struct sherd_wait *w);

/* As sherd_engine_await_map(), but it polls until then. 0, or an error of sherd_engine_poll(). */
int sherd_engine_wait_for_map(struct sherd_engine *e, uint32_t timeout_ms);

/* Polls until a callback has set *is_done. Returns 0, or an error of sherd_engine_poll(). */
static inline int sherd_engine_poll_until(struct sherd_engine *e, const bool *is_done)
{
    int rc = 0;

    while (rc >= 0 && !*is_done)
        rc = sherd_engine_poll(e, -1);
    return rc < 0 ? rc : 0;
}

/* The callers' namespace, or NULL: no map yet, or none of the maps so far has it. Valid as a map.
 */
const struct sherd_namespace *sherd_engine_namespace(const struct sherd_engine *e);

/* The erasure code of a partition of the engine's map. */
struct sherd_ecc *sherd_engine_code(const struct sherd_engine *e, const struct sherd_partition *p,
                                    uint8_t k);

/* Whether it is not in the map, but may have been made a moment ago: a newer one is on its way. */
bool sherd_engine_is_looking(const struct sherd_engine *e);

/* A keeper that is doubted, as it may be another cluster's, is connected to anew within a second.
 */
void sherd_engine_doubt_keeper(struct sherd_engine *e, bool doubts);

/* The endpoint of the seed at this place, or NULL. Only for a client that has no map yet. */
const char *sherd_engine_seed(const struct sherd_engine *e, uint16_t place);

/* The life that answers at an endpoint, or 0. If that is not the one `sought`, a lost connection
 * is tried again without the pause; and within a second one is made anew that is late, or leads to
 * a life that the map does not have there. */
uint64_t sherd_engine_life_at(struct sherd_engine *e, const char *endpoint, uint64_t sought);

/* Asks some node for a newer map. */
void sherd_engine_refresh(struct sherd_engine *e);

/* The newest map, or NULL: none yet. Valid until the next poll or take_map. */
const struct sherd_map *sherd_engine_map(const struct sherd_engine *e);

/* A map came another way (a server got it from the keeper): taken over if it is newer.
 * 0, or -EBADMSG, -ENOMEM. */
int sherd_engine_take_map(struct sherd_engine *e, struct sherd_bytes encoded);

/* One request to one node outside any operation: LIST, INSERT, FORGET, STATS, MAP, ... `node` may
 * be SHERD_KEEPER. The request's bytes are copied; id is overwritten. `done` is called from poll,
 * exactly once (not after close): `answer` is NULL when none came within timeout_ms, or the
 * connection was lost; its views live until `done` returns. Nothing is ever sent twice.
 * 0, -ENOMEM, -ENOTCONN (unknown node, not connected now, or for keys and not known to be of this
 * cluster): then `done` is not called. A call to the keeper has it looked for during timeout_ms,
 * and is -ENOTCONN until it is found. In a client without a map, `node` is the seed at that place,
 * once that has said that it has none either. */
int sherd_engine_call(struct sherd_engine *e, uint16_t node, const struct sherd_request *request,
                      uint32_t timeout_ms, sherd_call_done *done, void *context);

/* Has some node carry out a RAFT request (raft/relay.h). There must be a map. Cancelling an
 * exchange that is not under way does nothing. */
void sherd_engine_exchange(struct sherd_engine *e, struct sherd_exchange *x);
void sherd_engine_cancel_exchange(struct sherd_exchange *x);

/* Within a call's `done`: keeps the answer's body where it is, for as long as the ZeroMQ message
 * *out lives, which the caller closes. Returns false if the body has to be copied instead. */
bool sherd_engine_take_frame(struct sherd_engine *e, struct sherd_bytes body,
                             struct zmq_msg_t *out);

/* Sends the calls that are queued now, instead of in the next poll. Within a poll it does nothing.
 */
void sherd_engine_flush(struct sherd_engine *e);

/* Forgets the calls made with this context: their `done` will not be called. */
void sherd_engine_cancel(struct sherd_engine *e, const void *context);

/* Messages that a node or the keeper sends unasked (the keeper's SEAL and LIVE pushes). */
void sherd_engine_on_push(struct sherd_engine *e, sherd_push_handler *handler, void *context);

/* The client of this engine's ballots, and the clock of one that it would make in so many ms. */
uint64_t sherd_engine_client(const struct sherd_engine *e);
uint64_t sherd_engine_clock_in(const struct sherd_engine *e, uint64_t ms);

/* If the cluster's time is set back by more than a minute, an engine takes a new client id between
 * operations (coord/base/ballot.h). A caller that needs one id for several operations pins it
 * first with sherd_engine_await_pin(), and unpins it once. */
void sherd_engine_unpin(struct sherd_engine *e);

/* The name of a new transaction (coord/operation/transaction.h). */
struct sherd_ballot sherd_engine_new_transaction_id(struct sherd_engine *e);

/* Whether this is a child of the process that opened it. Its epoll is still the parent's. */
bool sherd_engine_is_inherited(const struct sherd_engine *e);

/* Whether a poll may be begun: 0; -EDEADLK: this is called from one; -EPERM: it is inherited. */
int sherd_engine_check_poll(const struct sherd_engine *e);

/* Whether a message waits for a node's credit: it leaves only in a poll, which returns when none
 * waits any more. */
bool sherd_engine_is_holding(const struct sherd_engine *e);

/* Whether some operation was submitted, and has not been started yet. */
bool sherd_engine_has_waiting(const struct sherd_engine *e);

/* Whether a node is connected, was not late lately, and is known to be of this cluster. */
bool sherd_engine_is_reachable(const struct sherd_engine *e, uint16_t node);

/* A number that changes whenever the node answers anything. */
uint64_t sherd_engine_last_heard(const struct sherd_engine *e, uint16_t node);

/* DENIED or INCOMPATIBLE if the cluster refuses this client as a whole (refused.h), if one node or
 * the keeper does, or if too many voters of a partition do for a read. Otherwise OK. Waits for the
 * map end early in the first case. */
enum sherd_outcome sherd_engine_refusal(const struct sherd_engine *e);
enum sherd_outcome sherd_engine_node_refusal(const struct sherd_engine *e, uint16_t node);
enum sherd_outcome sherd_engine_read_refusal(const struct sherd_engine *e,
                                             const struct sherd_partition *p);

/* What a wait for the map has come to: a refusal, NO_CLUSTER if there is no map, or OK. */
enum sherd_outcome sherd_engine_map_outcome(const struct sherd_engine *e);

/* See sherd_refusal_text(). */
const char *sherd_engine_refusal_text(struct sherd_engine *e);

/* Whether a node takes much longer to answer than most. */
bool sherd_engine_is_slow(const struct sherd_engine *e, uint16_t node);

/* The node of the server that this engine runs in, or -1 in a client. */
int sherd_engine_self_node(const struct sherd_engine *e);

/* Whether the server at a node's endpoint has shown the map of another cluster. */
bool sherd_engine_is_of_other_cluster(const struct sherd_engine *e, uint16_t node);

/* Sets *out to the incarnation that the connection to a node knows, which is 0 before the node has
 * answered. Returns false if the engine has no socket for the node. */
bool sherd_engine_incarnation_of(const struct sherd_engine *e, uint16_t node, uint64_t *out);

/* To the farthest node that is not late, without any queue. */
uint64_t sherd_engine_round_trip_us(const struct sherd_engine *e);

/* -ENOMEM while some node of the map has no link for lack of memory; else 0. */
int sherd_engine_connect_error(const struct sherd_engine *e);

/* The cluster's time in milliseconds since 1970 (coord/base/cluster_time.h), or 0 before any node
 * has told it. The engine never reads this machine's wall clock, and starts no operation without
 * the time. While it is polled it asks each node for its clock once a second. */
uint64_t sherd_engine_time_ms(const struct sherd_engine *e);

/* The cluster's time as of the last turn, which reads no clock. */
uint64_t sherd_engine_turn_time_ms(const struct sherd_engine *e);

/* The cluster's time is the monotonic clock, in ms, plus *out. False: it is not known yet. */
bool sherd_engine_clock_offset(const struct sherd_engine *e, int64_t *out);

/* Whether the partition is not lost, and a write quorum of its voters is reachable. */
static inline bool sherd_engine_can_write(const struct sherd_engine *e,
                                          const struct sherd_partition *p)
{
    uint8_t reachable = 0;

    for (uint32_t rest = p->voters; rest != 0; rest &= rest - 1)
        reachable += sherd_engine_is_reachable(e, p->node[sherd_slots_first(rest)]);
    return !p->lost && reachable != 0 && reachable >= sherd_partition_quorum(p).q;
}

const struct sherd_engine_stats *sherd_engine_stats(const struct sherd_engine *e);

#endif
