#include "client/net/peers.h"

#include <bsd/stdlib.h>
#include <bsd/string.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/net/call_ids.h"

enum {
    MESSAGES_PER_TURN = 64, /* for each peer */
    UNTIDY_TURNS_MAX = 16,  /* a node that never stops sending must not keep the others away */
    PING_US = 250000,
    PING_ROUND_TRIPS = 8, /* of the quickest node, between two PINGs */
    TICK_US = 50000,
    QUEUED_US = 1000, /* how long something nobody waits for may wait for company */
    WINDOW_PARTS = 8, /* a PING whenever this part of the window was sent */
};

static uint64_t random_session(void)
{
    uint64_t session = 0;

    while (session == 0)
        arc4random_buf(&session, sizeof(session));
    return session;
}

/* ---- batches out ---- */

static void drop_batch(struct sherd_peers *ps, struct sherd_peer *p, int why)
{
    sherd_batch_clear(&p->batch);
    for (size_t i = 0; i < p->queued_count; i++)
        ps->handlers->unsent(ps->owner, p->queued[i].id, p->queued[i].slot, why);
    p->queued_count = 0;
    p->urgent = false;
}

/* All that is on the way is lost: no answer will be taken any more. */
static void forget_session(struct sherd_peers *ps, struct sherd_peer *p)
{
    p->state = SHERD_PEER_DOWN;
    p->session = p->cluster = 0;
    p->ping_count = 0;
    p->unanswered = 0;
    p->answered_bytes = p->sent_bytes;
    p->late = p->straggling = p->slow = p->overdue = p->is_busy = false;
    p->busy_percent = 0;
    p->peak_us = p->least_us = 0;
    p->wave = (struct sherd_wave){0};
    sherd_outbox_reset(&p->outbox);
    drop_batch(ps, p, -ENOTCONN);
    ps->handlers->gone(ps->owner, p);
}

static void count_sent(struct sherd_peers *ps, struct sherd_peer *p, size_t bytes, uint32_t records)
{
    p->sent_bytes += bytes;
    ps->stats->bytes_out += bytes;
    ps->stats->records_out += records;
    ps->stats->messages_out++;
}

static struct sherd_envelope envelope_of(const struct sherd_peers *ps, const struct sherd_peer *p)
{
    return (struct sherd_envelope){
        .type = SHERD_REQUESTS,
        .session = p->session,
        .incarnation = p->incarnation,
        .map_version = ps->map_version,
        .clock = ps->clock->last,
        .version = p->wire_version,
    };
}

static void send_held(struct sherd_peers *ps, struct sherd_peer *p)
{
    struct sherd_envelope e;

    if (!sherd_outbox_is_holding(&p->outbox)) return;
    e = envelope_of(ps, p);
    ps->links.may_have_input = true;
    if (sherd_outbox_advance(&p->outbox, &p->link->route, &e, ps->now_us) == -EPIPE)
        forget_session(ps, p);
}

void sherd_peers_withdraw(struct sherd_peers *ps)
{
    for (size_t i = 0; i < ps->count; i++) {
        struct sherd_peer *p = ps->list[i];
        struct sherd_envelope e = envelope_of(ps, p);

        if (!sherd_outbox_is_holding(&p->outbox)) continue;
        sherd_outbox_withdraw(&p->outbox, &p->link->route, &e);
        ps->links.may_have_input = true;
        ps->tick_us = 0; /* the next poll asks again */
    }
}

static void send_batch(struct sherd_peers *ps, struct sherd_peer *p)
{
    size_t bytes = sherd_batch_bytes(&p->batch);
    uint32_t records = p->batch.count;
    struct sherd_envelope e = envelope_of(ps, p);
    int rc = sherd_outbox_put(&p->outbox, &p->link->route, &e, &p->batch);

    ps->links.may_have_input = true; /* sending may have swallowed the news of what arrived */
    if (rc == 0) {
        count_sent(ps, p, bytes, records);
        if (p->queued_count > 0)
            sherd_wave_sent(&p->wave, p->queued[p->queued_count - 1].id, ps->now_us);
        p->unanswered += p->queued_count;
        p->queued_count = 0;
        p->urgent = false;
        send_held(ps, p);
    } else if (rc == -EPIPE) {
        p->queued_count = 0; /* some of it may have left */
        forget_session(ps, p);
    } else {
        drop_batch(ps, p, rc);
    }
}

/* 0, -ENOMEM. */
static int queue(struct sherd_peers *ps, struct sherd_peer *p, const struct sherd_request *r,
                 zmq_msg_t *frame)
{
    int rc;

    if (sherd_batch_is_full(&p->batch)) send_batch(ps, p);
    if (p->state == SHERD_PEER_DOWN) return -ENOTCONN;
    rc = sherd_batch_add(&p->batch, r, frame);
    if (rc < 0) return rc;
    if (p->batch.count == 1) p->queued_us = ps->now_us;
    if (r->id == 0) return 0;
    p->urgent = true;
    p->queued[p->queued_count++] = (struct sherd_unsent){r->id, r->slot};
    return 0;
}

static bool is_beyond(const struct sherd_peer *p, uint64_t window_bytes)
{
    if (p->node == SHERD_KEEPER) return false; /* it is not PINGed, nor sent much */
    return p->sent_bytes - p->answered_bytes + sherd_batch_bytes(&p->batch) > window_bytes;
}

int sherd_peer_add(struct sherd_peers *ps, struct sherd_peer *p, const struct sherd_request *r,
                   zmq_msg_t *frame)
{
    /* One shard can fill a small window: that must not shut out its COMMIT, or reads. */
    uint64_t window_bytes = ps->window_bytes + (r->shard.data ? 0 : 2 * SHERD_VALUE_BYTES_MAX);

    if (p->state != SHERD_PEER_READY) return -ENOTCONN;
    if ((p->late || p->straggling) && is_beyond(p, window_bytes)) return -EAGAIN;
    p->is_used = true;
    return queue(ps, p, r, frame);
}

void sherd_peer_ping(struct sherd_peers *ps, struct sherd_peer *p)
{
    struct sherd_request r = {.kind = SHERD_PING, .shard_frame = -1};
    unsigned at;

    if (p->state == SHERD_PEER_DOWN || p->node == SHERD_KEEPER) return;
    r.id = SHERD_ID_PING | ++ps->last_ping_id;
    if (p->ping_count == SHERD_PINGS_MAX) { /* the oldest was lost with its message */
        p->ping_first = (p->ping_first + 1) % SHERD_PINGS_MAX;
        p->ping_count--;
    }
    p->pinged_us = ps->now_us;
    p->is_used = false;
    p->pinged_bytes = p->sent_bytes + sherd_batch_bytes(&p->batch);
    if (queue(ps, p, &r, NULL) < 0) return;
    at = (p->ping_first + p->ping_count++) % SHERD_PINGS_MAX;
    p->pings[at] = (struct sherd_ping){r.id, p->pinged_bytes, ps->polled_us, ps->now_us};
}

static void flush(struct sherd_peers *ps, struct sherd_peer *p)
{
    uint64_t unasked = p->sent_bytes + sherd_batch_bytes(&p->batch) - p->pinged_bytes;

    if (unasked > ps->window_bytes / WINDOW_PARTS) sherd_peer_ping(ps, p);
    if (p->urgent) ps->wave_us = ps->now_us;
    if (p->batch.count != 0) send_batch(ps, p);
}

uint64_t sherd_peers_gather_until(const struct sherd_peers *ps)
{
    uint64_t until_us = ps->wave_us + SHERD_WAVE_US;
    bool is_awaited = false;

    for (size_t i = 0; i < ps->count; i++) {
        const struct sherd_peer *p = ps->list[i];
        if (p->queued_count >= SHERD_WAVE_REQUESTS_MAX) return 0;
        if (!p->slow && !p->overdue && sherd_wave_is_awaited(&p->wave, ps->now_us))
            is_awaited = true;
    }
    return is_awaited && until_us > ps->now_us ? until_us : 0;
}

uint64_t sherd_peers_flush(struct sherd_peers *ps, bool all)
{
    uint64_t next_us = UINT64_MAX;

    for (size_t i = 0; i < ps->count; i++) {
        struct sherd_peer *p = ps->list[i];
        uint64_t due_us = p->queued_us + QUEUED_US;
        if (p->batch.count == 0) continue;
        if (all || p->urgent || due_us <= ps->now_us)
            flush(ps, p);
        else if (due_us < next_us)
            next_us = due_us;
    }
    return next_us;
}

/* ---- sessions ---- */

static void begin_session(struct sherd_peers *ps, struct sherd_peer *p)
{
    if (p->state != SHERD_PEER_DOWN) forget_session(ps, p);
    p->session = random_session();
    p->incarnation = 0;
    p->map_asked_us = 0;
    p->pinged_bytes = p->sent_bytes;
    p->state = SHERD_PEER_GREETING;
    if (p->node != SHERD_KEEPER) {
        sherd_peer_ping(ps, p);
        return;
    }
    p->state = SHERD_PEER_READY;
    ps->handlers->ready(ps->owner, p);
}

void sherd_peer_give_up(struct sherd_peers *ps, struct sherd_peer *p)
{
    forget_session(ps, p);
    sherd_link_give_up(p->link);
}

static void note_refusal(struct sherd_peers *ps, struct sherd_peer *p,
                         enum sherd_refusal_cause cause, uint64_t asked_us)
{
    char text[SHERD_REFUSAL_TEXT_SIZE];

    p->refusal.cause = cause;
    p->refusal.asked_us = asked_us;
    p->tried = true;
    ps->refused_us = ps->now_us;
    if (!ps->on_refusal) return;
    sherd_refusal_describe(&p->refusal, p->endpoint, ps->versions, text);
    ps->on_refusal(text);
}

/* The server has done nothing with what was sent in this session. A node is greeted again in a
 * second; the keeper is never greeted, so its calls are failed instead. */
static void on_versions(struct sherd_peers *ps, struct sherd_peer *p,
                        struct sherd_wire_versions theirs)
{
    uint8_t common = sherd_wire_agree(ps->versions, theirs);

    if (p->state == SHERD_PEER_DOWN || common == p->wire_version) return;
    if (common != 0) {
        ps->handlers->ignored(ps->owner, p);
        p->wire_version = common;
        begin_session(ps, p);
        return;
    }
    p->refusal.versions = theirs;
    note_refusal(ps, p, SHERD_REFUSAL_VERSION, ps->now_us);
    if (p->node == SHERD_KEEPER) ps->handlers->gone(ps->owner, p);
}

/* If one clock has stepped, all may have: the other nodes are asked at once. */
static void read_node_clock(struct sherd_peers *ps, struct sherd_peer *p, struct sherd_bytes body,
                            uint64_t asked_us)
{
    ps->are_clocks_stale = true;
    if (!sherd_node_clock_read(&p->clock, body, asked_us, ps->now_us)) return;
    if (ps->stepped_us != 0 && ps->now_us - ps->stepped_us < SHERD_LATE_US) return;
    ps->stepped_us = ps->now_us;
    ps->tick_us = 0;
}

/* The answer is a PONG, or the NACK with which a node says that the key was revoked. */
static void on_pong(struct sherd_peers *ps, struct sherd_peer *p, const struct sherd_answer *a)
{
    bool is_refused = a->kind != SHERD_PONG;

    for (unsigned i = 0; i < p->ping_count; i++) {
        const struct sherd_ping *ping = &p->pings[(p->ping_first + i) % SHERD_PINGS_MAX];
        if (ping->id != a->id) continue;
        p->answered_bytes = ping->bytes;
        if (ping->now_us > ps->ponged_us) ps->ponged_us = ping->now_us;
        p->ponged_id = ping->id & ~SHERD_ID_PING;

        bool still_straggles = p->straggling && (a->flags & SHERD_ANSWER_BUSY);

        sherd_peer_note_pong(ps, p, ping);
        p->straggling |= still_straggles;
        if (is_refused)
            note_refusal(ps, p, SHERD_REFUSAL_KEY, ping->now_us);
        else
            read_node_clock(ps, p, a->body, ping->now_us);
        p->ping_first = (p->ping_first + i + 1) % SHERD_PINGS_MAX;
        p->ping_count -= i + 1;
        break;
    }
    if (is_refused) return;
    p->busy_percent = (uint8_t)(a->epoch < 100 ? a->epoch : 100);
    p->refusal.cause = SHERD_REFUSAL_NONE;
    if (p->state == SHERD_PEER_GREETING) {
        p->state = SHERD_PEER_READY;
        p->ready_us = ps->now_us;
        p->tried = true;
        ps->handlers->ready(ps->owner, p);
    }
}

/* Whether a node refuses this side, or is taking long over a PING and is not yet known to be late.
 * The cause may be a revoked key or a cut cable, which only shows if all nodes are asked. */
static bool has_doubts(const struct sherd_peers *ps)
{
    if (sherd_peers_may_refuse(ps)) return true;
    for (size_t i = 0; i < ps->count; i++) {
        const struct sherd_peer *p = ps->list[i];

        if (p->state == SHERD_PEER_READY && !p->late && p->ping_count > 0 &&
            ps->polled_us - p->pings[p->ping_first].polled_us >= PING_US)
            return true;
    }
    return false;
}

static void advance_rota(struct sherd_peers *ps, bool busy)
{
    if (ps->count == 0 || ps->now_us - ps->rota_us < (busy ? PING_US : SHERD_LATE_US)) return;
    ps->rota_us = ps->now_us;
    ps->rota_first = (ps->rota_first + SHERD_ROTA_PEERS) % ps->count;
}

/* Whether the peer at this place in the list can do without a PING until its turn comes. */
static bool can_rest(const struct sherd_peers *ps, size_t place)
{
    const struct sherd_peer *p = ps->list[place];

    if ((place + ps->count - ps->rota_first % ps->count) % ps->count < SHERD_ROTA_PEERS)
        return false;
    return p->state == SHERD_PEER_READY && !p->is_used && p->ping_count == 0 && !p->straggling &&
           !p->slow && !p->overdue && !p->is_busy;
}

/* If all nodes are slow to answer, they may be overloaded by many clients. The PINGs of those would
 * then crowd out their requests, so they become rarer. */
static uint64_t ping_period_us(const struct sherd_peers *ps)
{
    uint64_t period_us = SHERD_LATE_US;

    for (size_t i = 0; i < ps->count; i++) {
        const struct sherd_peer *p = ps->list[i];

        if (p->state == SHERD_PEER_READY && p->node >= 0 && p->node < SHERD_NODES_MAX &&
            p->peak_us * PING_ROUND_TRIPS < period_us)
            period_us = p->peak_us * PING_ROUND_TRIPS;
    }
    return period_us < PING_US ? PING_US : period_us;
}

/* Whether no node of the map is within reach. If all have moved, only a seed can announce the map
 * with their new addresses. */
static bool is_stranded(const struct sherd_peers *ps)
{
    for (size_t i = 0; i < ps->count; i++)
        if (ps->list[i]->node != SHERD_NO_PEER_NODE && ps->list[i]->state == SHERD_PEER_READY)
            return false;
    return ps->map_version != 0;
}

/* An idle node is asked too, for its clock. One that was late must answer to be trusted again. */
static bool is_ping_due(const struct sherd_peers *ps, const struct sherd_peer *p, bool busy,
                        bool rests, uint64_t period_us)
{
    bool is_greeting = p->state == SHERD_PEER_GREETING;
    bool is_rare = p->late || is_greeting || (!busy && !p->straggling);

    if (p->node == SHERD_NO_PEER_NODE && !is_greeting && !is_stranded(ps)) return false;
    if (p->pinged_us < ps->stepped_us && p->clock.read_us < ps->stepped_us) return true;
    return !rests && ps->now_us - p->pinged_us >= (is_rare ? SHERD_LATE_US : period_us);
}

void sherd_peers_tick(struct sherd_peers *ps, bool busy)
{
    uint64_t period_us;
    bool asks_all;

    if (ps->now_us < ps->tick_us) return;
    ps->tick_us = ps->now_us + TICK_US;
    ps->round_trip_us = 0;
    ps->are_clocks_stale = true; /* other nodes may be in reach now */
    sherd_peers_judge(ps);
    advance_rota(ps, busy);
    asks_all = has_doubts(ps);
    period_us = ping_period_us(ps);
    for (size_t i = 0; i < ps->count; i++) {
        struct sherd_peer *p = ps->list[i];
        if (!p->late && p->least_us > ps->round_trip_us) ps->round_trip_us = p->least_us;
        send_held(ps, p);
        if (is_ping_due(ps, p, busy, !asks_all && can_rest(ps, i), period_us))
            sherd_peer_ping(ps, p);
    }
}

/* ---- messages in ---- */

/* Whether the session goes on after this answer. */
static bool on_answer(struct sherd_peers *ps, struct sherd_peer *p, struct sherd_answer *a)
{
    ps->stats->records_in++;
    p->heard_us = ps->polled_us;
    if (p->unanswered > 0) p->unanswered--;
    sherd_wave_answered(&p->wave, a->id, ps->now_us);
    if ((a->id & SHERD_ID_PING) == 0)
        ps->handlers->answer(ps->owner, p, a, &ps->incoming);
    else if (a->kind == SHERD_PONG || sherd_answer_is_denied(a))
        on_pong(ps, p, a);
    return a->kind != SHERD_STALE || a->reason != SHERD_REASON_SESSION;
}

static void on_answers(struct sherd_peers *ps, struct sherd_peer *p, struct sherd_wire_reader *in,
                       const struct sherd_envelope *e)
{
    bool goes_on = true;
    int rc;

    if (e->session != p->session || p->state == SHERD_PEER_DOWN) {
        ps->stats->late_answers += e->count;
        return;
    }
    if (p->incarnation == 0) p->incarnation = e->incarnation;
    goes_on = p->incarnation == e->incarnation || p->node == SHERD_KEEPER;
    sherd_outbox_raise_credit(&p->outbox, e->number);
    while ((rc = sherd_wire_next_answer(in, &ps->answer)) == 0)
        goes_on = on_answer(ps, p, &ps->answer) && goes_on;
    if (rc == -EBADMSG) ps->stats->bad_messages++;
    if (!goes_on) begin_session(ps, p);
    send_held(ps, p);
}

static void on_pushes(struct sherd_peers *ps, struct sherd_peer *p, struct sherd_wire_reader *in)
{
    struct sherd_request r;
    int rc;

    while ((rc = sherd_wire_next_request(in, &r)) == 0) {
        ps->stats->records_in++;
        ps->handlers->push(ps->owner, p, &r);
    }
    if (rc == -EBADMSG) ps->stats->bad_messages++;
}

static void on_message(struct sherd_peers *ps, struct sherd_peer *p)
{
    struct sherd_wire_reader in;
    struct sherd_envelope e;
    struct sherd_wire_versions theirs;

    ps->stats->messages_in++;
    ps->stats->bytes_in += ps->incoming.bytes;
    if (sherd_wire_take_versions(ps->incoming.views[0], &theirs) == 0) {
        on_versions(ps, p, theirs);
        return;
    }
    if (sherd_wire_open(&in, ps->incoming.views, ps->incoming.count, &e) < 0) {
        ps->stats->bad_messages++;
        return;
    }
    sherd_hlc_merge(ps->clock, e.clock, ps->wall_ms);
    p->last_clock = e.clock;
    if (e.type == SHERD_ANSWERS)
        on_answers(ps, p, &in, &e);
    else
        on_pushes(ps, p, &in);
    if (e.map_version > ps->map_version && p->state == SHERD_PEER_READY)
        ps->handlers->newer_map(ps->owner, p, e.map_version);
}

/* Returns true if nothing is left. */
static bool receive(struct sherd_peers *ps)
{
    int rc = 0;

    for (size_t left = MESSAGES_PER_TURN * (ps->count + 1); left > 0; left--) {
        void *from;

        rc = sherd_links_receive(&ps->links, &ps->incoming, &from);
        if (rc == -EBADMSG || rc == -ENOMEM)
            ps->stats->bad_messages++;
        else if (rc < 0)
            break;
        else if (from)
            on_message(ps, from);
    }
    sherd_incoming_clear(&ps->incoming);
    return rc == -EAGAIN;
}

static void watch_connection(struct sherd_peers *ps, struct sherd_peer *p)
{
    uint64_t session = p->session;
    enum sherd_link_news news;

    while ((news = sherd_link_take_news(p->link)) != SHERD_LINK_NO_NEWS) {
        if (news == SHERD_LINK_CONNECTED) {
            p->refusal.cause = SHERD_REFUSAL_NONE;
            p->wire_version = ps->versions.highest;
            begin_session(ps, p);
            continue;
        }
        if (p->link->refusal != SHERD_REFUSAL_NONE)
            note_refusal(ps, p, p->link->refusal, p->attempt_us);
        p->link->refusal = SHERD_REFUSAL_NONE;
        p->tried = true;
        p->vote = 0;
        if (p->state != SHERD_PEER_DOWN) {
            ps->stats->reconnects++;
            forget_session(ps, p);
        }
    }
    if (!ps->is_back || (p->session == session && p->tried)) return;
    p->tried = false; /* a PONG, or the next attempt's end, will tell */
    ps->changed_us = ps->now_us;
}

void sherd_peers_receive(struct sherd_peers *ps)
{
    struct sherd_links *links = &ps->links;

    /* What arrived before a disconnection counts, so messages come first. */
    if (links->may_have_input || ps->now_us >= ps->tick_us) receive(ps);
    if (links->may_have_news) sherd_links_gather_news(links);
    for (size_t i = 0; i < ps->count; i++)
        if (ps->list[i]->link->has_news) watch_connection(ps, ps->list[i]);
    if (links->is_untidy && (receive(ps) || ++ps->untidy_turns == UNTIDY_TURNS_MAX)) {
        sherd_links_tidy(links);
        ps->untidy_turns = 0;
    }
    for (size_t i = 0; i < ps->count; i++)
        if (sherd_link_reconnect(ps->list[i]->link, ps->now_us))
            ps->list[i]->attempt_us = ps->now_us;
}

bool sherd_peers_must_check(const struct sherd_peers *ps)
{
    return ps->links.may_have_input || ps->links.may_have_news || ps->links.is_untidy;
}

uint64_t sherd_peers_look_us(const struct sherd_peers *ps)
{
    uint64_t next_us = UINT64_MAX;

    for (size_t i = 0; i < ps->count; i++)
        next_us = MIN(next_us, sherd_link_due_us(ps->list[i]->link));
    return next_us;
}

int sherd_peers_wait(struct sherd_peers *ps, uint64_t wait_us)
{
    uint64_t wait_ms = (wait_us + 999) / 1000;

    if (wait_us > UINT64_MAX - 999 || wait_ms > INT32_MAX) wait_ms = INT32_MAX;
    return sherd_links_wait(&ps->links, (int)wait_ms);
}

bool sherd_peers_are_full(const struct sherd_peers *ps)
{
    for (size_t i = 0; i < ps->count; i++)
        if (!ps->list[i]->late && !ps->list[i]->straggling &&
            is_beyond(ps->list[i], ps->window_bytes))
            return true;
    return false;
}

/* ---- which peers there are ---- */

static void free_peer(struct sherd_peer *p)
{
    sherd_link_close(p->link);
    sherd_batch_fini(&p->batch);
    sherd_outbox_reset(&p->outbox);
    free(p->queued);
    free(p);
}

static int open_peer(struct sherd_peers *ps, struct sherd_peer *p)
{
    /* A full batch is sent before it takes more, so there are never more. */
    p->queued = malloc((SHERD_BATCH_RECORDS_MAX + 1) * sizeof(*p->queued));
    if (!p->queued) return -ENOMEM;
    return sherd_link_open(&ps->links, p->endpoint, p, &p->link);
}

struct sherd_peer *sherd_peers_at(const struct sherd_peers *ps, const char *endpoint)
{
    for (size_t i = 0; i < ps->count; i++)
        if (strcmp(ps->list[i]->endpoint, endpoint) == 0) return ps->list[i];
    return NULL;
}

static int make(struct sherd_peers *ps, const char *endpoint, struct sherd_peer **out)
{
    struct sherd_peer *p;
    int rc;

    if (ps->count == ps->capacity) {
        size_t capacity = ps->capacity ? ps->capacity * 2 : 16;
        struct sherd_peer **list = reallocarray(ps->list, capacity, sizeof(struct sherd_peer *));
        if (!list) return -ENOMEM;
        ps->list = list;
        ps->capacity = capacity;
    }
    p = calloc(1, sizeof(*p));
    if (!p) return -ENOMEM;
    p->node = SHERD_NO_PEER_NODE;
    p->attempt_us = ps->now_us;
    strlcpy(p->endpoint, endpoint, sizeof(p->endpoint));
    rc = open_peer(ps, p);
    if (rc < 0) {
        free_peer(p);
        return rc;
    }
    ps->list[ps->count++] = p;
    *out = p;
    return 0;
}

static struct sherd_peer **place_of(struct sherd_peers *ps, int node)
{
    if (node == SHERD_KEEPER) return &ps->keeper;
    return node >= 0 && node < SHERD_NODES_MAX ? &ps->by_node[node] : NULL;
}

static void assign(struct sherd_peers *ps, struct sherd_peer *p, int node)
{
    struct sherd_peer **place = place_of(ps, node);

    if (!place || *place == p) return;
    if (*place) sherd_peers_disconnect(ps, *place); /* the node moved */
    if (p->node != SHERD_NO_PEER_NODE) *place_of(ps, p->node) = NULL;
    p->node = node;
    *place = p;
}

int sherd_peers_connect(struct sherd_peers *ps, const char *endpoint, int node)
{
    struct sherd_peer *p = sherd_peers_at(ps, endpoint);
    bool fresh = p == NULL;
    int rc = 0;

    if (fresh) rc = make(ps, endpoint, &p);
    if (rc < 0) return rc;
    assign(ps, p, node);
    /* Inproc has no connection to watch; its queue waits for whoever binds. */
    if (fresh && p->link->is_local) begin_session(ps, p);
    return 0;
}

void sherd_peers_disconnect(struct sherd_peers *ps, struct sherd_peer *p)
{
    struct sherd_peer **place = place_of(ps, p->node);

    if (p->state != SHERD_PEER_DOWN) forget_session(ps, p);
    if (place && *place == p) *place = NULL;
    for (size_t i = 0; i < ps->count; i++) {
        if (ps->list[i] != p) continue;
        ps->list[i] = ps->list[--ps->count];
        break;
    }
    free_peer(p);
}

int sherd_peers_init(struct sherd_peers *ps, void *zmq_context)
{
    ps->versions = sherd_wire_own_versions();
    return sherd_links_open(&ps->links, zmq_context);
}

void sherd_peers_fini(struct sherd_peers *ps)
{
    for (size_t i = 0; i < ps->count; i++) {
        struct sherd_peer *p = ps->list[i];
        struct sherd_envelope e = envelope_of(ps, p);

        if (p->batch.count != 0 && p->state == SHERD_PEER_READY)
            sherd_outbox_put(&p->outbox, &p->link->route, &e, &p->batch);
    }
    while (ps->count > 0)
        free_peer(ps->list[--ps->count]);
    free(ps->list);
    sherd_incoming_fini(&ps->incoming);
    sherd_links_close(&ps->links);
}
