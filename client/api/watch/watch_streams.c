#include "client/api/watch/watch_streams.h"

#include <errno.h>
#include <stdlib.h>

#include "client/api/client.h"
#include "client/base/clock.h"
#include "client/engine/maps.h"
#include "coord/base/bytes.h"
#include "coord/membership/nodes.h"
#include "coord/operation/watch_origin.h"
#include "coord/wire/wire.h"

enum {
    POLL_US = 20000, /* a node that had no more to tell is asked again */
    PAGE_BYTES = 256 << 10,
    ANSWER_MS = 2000,
    SILENT_US = 60 * 1000000, /* then what it says may be long known and forgotten here */
    FEEDS_MAX = 1 << 16,      /* keys with something not told yet; then no more are asked for */
    FEEDS_FEW = 1 << 10,      /* from here on, what a listing will find anyway is not kept */
    HEAD_BYTES = 16 + SHERD_WATCH_ORIGIN_BYTES,
};

struct sherd_watch_stream {
    struct sherd_watch_streams *owner;
    uint64_t position; /* 0: it has not begun */
    uint64_t began;    /* a moment of the coverage */
    uint64_t next_us, heard_us;
    uint64_t asked_us;                /* when the outstanding request was sent */
    uint64_t drained_us;              /* when the last request was sent that got all there was */
    struct sherd_watch_origin origin; /* of its last page */
    uint16_t node;
    bool asked;
    bool is_denied;      /* by its last answer */
    bool is_rolled_back; /* its server has started with an earlier copy of its store */
};

void sherd_watch_streams_init(struct sherd_watch_streams *streams,
                              const struct sherd_watch_scope *scope,
                              struct sherd_watch_coverage *coverage, struct sherd_watch_keys *keys)
{
    *streams = (struct sherd_watch_streams){.scope = scope, .coverage = coverage, .keys = keys};
}

void sherd_watch_streams_fini(struct sherd_watch_streams *streams)
{
    for (uint16_t i = 0; i < SHERD_NODES_MAX; i++) {
        if (streams->of[i]) sherd_engine_cancel(streams->scope->engine, streams->of[i]);
        free(streams->of[i]);
    }
}

/* Whether it is one that was asked for. */
static bool is_watched(const struct sherd_watch_streams *streams, struct sherd_bytes key)
{
    return sherd_watch_scope_exists(streams->scope) &&
           sherd_key_namespace(key) == streams->scope->ns &&
           sherd_bytes_has_prefix(key, sherd_watch_scope_prefix(streams->scope)) &&
           sherd_client_is_key(sherd_key_within(key));
}

/* True if the listing that makes this node's changes count has yet to begin. It will find the state
 * of that time, as if the node's stream had begun only then (PROTOCOL 11). */
static bool is_before_listing(const struct sherd_watch_streams *streams, uint16_t node,
                              uint16_t part)
{
    return streams->of[node]->began > sherd_watch_coverage_newest(streams->coverage, part);
}

static void add_item(struct sherd_watch_streams *streams, uint16_t node, struct sherd_bytes key,
                     const struct sherd_entry *entries, uint8_t count)
{
    const struct sherd_map *map = sherd_engine_map(streams->scope->engine);
    uint64_t hash = sherd_maps_hash_key(map, key);
    struct sherd_watched *k = NULL;
    uint16_t part = 0;
    int slot = -1;

    if (!is_watched(streams, key)) return;
    part = (uint16_t)(sherd_map_partition_of(map, key, hash) - streams->scope->first);
    slot = sherd_partition_slot_of(sherd_watch_scope_partition(streams->scope, part), node);
    if (slot < 0) return;
    /* They would fill all space while the listings go round, and the nodes would overflow again. */
    if (streams->keys->feeds >= FEEDS_FEW && is_before_listing(streams, node, part)) return;
    k = sherd_watch_keys_find(streams->keys, part, hash, key);
    if (k && sherd_ballot_compare(entries[count - 1].ballot, k->last.ballot) <= 0) return;
    if (!k) k = sherd_watch_keys_add(streams->keys, part, hash, key);
    /* Without memory the change is missed, so the stream has to begin again. */
    if (!k || !sherd_watch_keys_feed(streams->keys, k, (uint8_t)slot, entries, count))
        streams->of[node]->position = 0;
    else if (streams->of[node]->drained_us < k->blank_us)
        k->feed->overflow = true; /* it may precede what the stat found, so another must decide */
}

static void note_origin(struct sherd_watch_stream *s, const struct sherd_watch_origin *origin)
{
    const struct sherd_map *map = sherd_engine_map(s->owner->scope->engine);

    if (origin->process != s->origin.process && s->node < map->node_count)
        s->is_rolled_back = sherd_watch_origin_is_rolled_back(&s->origin, origin, map, s->node);
    s->origin = *origin;
}

/* False: it is no such page. */
static bool take_page(struct sherd_watch_stream *s, struct sherd_bytes body)
{
    struct sherd_entry entries[SHERD_ENTRIES_MAX];
    struct sherd_bytes_reader in = sherd_bytes_read(body);
    uint64_t from = sherd_bytes_take_u64(&in), next = sherd_bytes_take_u64(&in);
    const struct sherd_watch_origin origin = sherd_watch_origin_take(&in);
    struct sherd_bytes key;
    uint8_t count = 0;
    size_t at = HEAD_BYTES;
    int rc = 0;

    if (in.broken || next == 0 || body.size > HEAD_BYTES + PAGE_BYTES) return false;
    note_origin(s, &origin);
    if (from != s->position || from == 0) {
        /* A first page brings no changes: it is asked for even when there is no room for any. */
        if (body.size > HEAD_BYTES) return false;
        s->began = sherd_watch_coverage_begin_stream(s->owner->coverage);
    }
    s->position = next;
    while (s->position != 0 && (rc = sherd_wire_next_item(body, &at, &key, entries, &count)) == 0)
        if (count > 0 && entries[count - 1].committed)
            add_item(s->owner, s->node, key, entries, count);
    if (rc == -EBADMSG) s->position = 0; /* what follows in it is not known */
    return rc != -EBADMSG;
}

static void on_page(void *context, const struct sherd_answer *a)
{
    struct sherd_watch_stream *s = context;
    uint64_t now_us = sherd_clock_now_us();

    s->asked = false;
    s->is_denied = a && sherd_answer_is_denied(a);
    s->next_us = now_us + POLL_US;
    if (now_us - s->asked_us > SILENT_US) { /* nobody polled: it may be long known and forgotten */
        s->position = 0;
        return;
    }
    if (!a || a->kind != SHERD_PAGE || !take_page(s, a->body)) return;
    s->heard_us = now_us;
    if (a->flags & SHERD_ANSWER_END)
        s->drained_us = s->asked_us;
    else
        s->next_us = now_us;
}

static void ask(struct sherd_watch_stream *s, uint64_t now_us)
{
    const struct sherd_watch_streams *streams = s->owner;

    if (s->position != 0 && now_us - s->heard_us > SILENT_US) s->position = 0;

    const struct sherd_request r = {
        .kind = SHERD_LIST,
        .what = SHERD_LIST_CHANGES,
        .limit = PAGE_BYTES,
        .since = s->position,
        .body = sherd_watch_scope_prefix(streams->scope),
        .shard_frame = -1,
    };

    s->next_us = now_us + POLL_US;
    s->asked_us = now_us;
    s->asked = sherd_engine_is_reachable(streams->scope->engine, s->node) &&
               sherd_engine_call(streams->scope->engine, s->node, &r, ANSWER_MS, on_page, s) == 0;
}

void sherd_watch_streams_ask(struct sherd_watch_streams *streams)
{
    const struct sherd_map *map = sherd_engine_map(streams->scope->engine);
    uint64_t now_us = sherd_clock_now_us();

    for (uint16_t i = 0; map && i < map->node_count; i++) {
        struct sherd_watch_stream *s = streams->of[i];
        if (!s) {
            s = streams->of[i] = calloc(1, sizeof(*s));
            if (!s) continue;
            s->owner = streams;
            s->node = i;
        }
        /* The first answer brings no changes, and listings wait for it: they free feeds. */
        bool may_ask = streams->keys->feeds < FEEDS_MAX || s->position == 0;
        if (!s->asked && s->next_us <= now_us && may_ask) ask(s, now_us);
    }
}

bool sherd_watch_streams_have_begun(const struct sherd_watch_streams *streams,
                                    const struct sherd_partition *p)
{
    for (uint32_t rest = p->voters; rest != 0; rest &= rest - 1) {
        uint16_t node = p->node[sherd_slots_first(rest)];
        const struct sherd_watch_stream *s = streams->of[node];
        if ((!s || s->position == 0) && sherd_engine_is_reachable(streams->scope->engine, node))
            return false;
    }
    return true;
}

/* One that is late for a moment, on a busy machine, has still just answered. */
static bool answers(const struct sherd_watch_streams *streams, uint16_t node, uint64_t now_us)
{
    const struct sherd_watch_stream *s = streams->of[node];

    return sherd_engine_is_reachable(streams->scope->engine, node) ||
           (s && s->heard_us + ANSWER_MS * 1000 > now_us);
}

bool sherd_watch_streams_have_quorums(const struct sherd_watch_streams *streams)
{
    uint64_t now_us = sherd_clock_now_us();

    for (uint16_t i = 0; i < streams->scope->part_count && sherd_watch_scope_exists(streams->scope);
         i++) {
        const struct sherd_partition *p = sherd_watch_scope_partition(streams->scope, i);
        uint8_t count = 0;

        for (uint32_t rest = p->voters; rest != 0; rest &= rest - 1)
            count += answers(streams, p->node[sherd_slots_first(rest)], now_us);
        if (!p->lost && count < sherd_partition_quorum(p).r) return false;
    }
    return true;
}

enum sherd_outcome sherd_watch_streams_refusal(const struct sherd_watch_streams *streams)
{
    const struct sherd_engine *engine = streams->scope->engine;
    uint16_t node_count = sherd_engine_map(engine)->node_count;
    enum sherd_outcome outcome = SHERD_OK;
    unsigned count = 0;

    for (uint16_t node = 0; node < node_count; node++) {
        const struct sherd_watch_stream *s = streams->of[node];
        enum sherd_outcome refusal =
            s && s->is_denied ? SHERD_DENIED : sherd_engine_node_refusal(engine, node);

        if (refusal == SHERD_OK) continue;
        outcome = refusal;
        count++;
    }
    return 2 * count > sherd_map_count_nodes(sherd_engine_map(engine))
               ? outcome
               : sherd_engine_refusal(engine);
}

bool sherd_watch_streams_are_rolled_back(const struct sherd_watch_streams *streams)
{
    uint16_t node_count = sherd_engine_map(streams->scope->engine)->node_count;
    unsigned count = 0;

    for (uint16_t node = 0; node < node_count; node++)
        count += streams->of[node] && streams->of[node]->is_rolled_back;
    return 2 * count > sherd_map_count_nodes(sherd_engine_map(streams->scope->engine));
}

uint32_t sherd_watch_streams_begun_by(const struct sherd_watch_streams *streams,
                                      const struct sherd_partition *p, uint64_t moment)
{
    uint32_t told = 0;

    for (uint32_t rest = p->voters; rest != 0; rest &= rest - 1) {
        uint8_t slot = sherd_slots_first(rest);
        const struct sherd_watch_stream *s = streams->of[p->node[slot]];
        if (s && s->position != 0 && s->began <= moment) told |= sherd_slot(slot);
    }
    return told;
}
