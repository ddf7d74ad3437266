#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "client/api/watch_parts.h"
#include "client/base/clock.h"
#include "client/engine/maps.h"
#include "coord/base/bytes.h"
#include "coord/wire/wire.h"

enum {
    POLL_US = 20000, /* a node that had no more to tell is asked again */
    PAGE_BYTES = 256 << 10,
    ANSWER_MS = 2000,
    SILENT_US = 60 * 1000000, /* then what it says may be long known and forgotten here */
    FEEDS_MAX = 1 << 16,      /* keys with something not told yet; then no more are asked for */
    FEEDS_FEW = 1 << 10,      /* from here on, what a look will find anyway is not kept */
    HEAD_BYTES = 16 + SHERD_WATCH_ORIGIN_BYTES,
};

/* Whether it is one that was asked for. */
static bool is_watched(const struct sherd_watch *w, struct sherd_bytes key)
{
    return sherd_watch_has_namespace(w) && sherd_key_namespace(key) == w->ns &&
           sherd_bytes_has_prefix(key, (struct sherd_bytes){w->prefix, w->prefix_size}) &&
           sherd_client_is_key(sherd_key_within(key));
}

/* Whether the look that makes this node's changes count has still to begin. It finds what stands
 * then: as if the node had begun to tell only now (PROTOCOL 11). */
static bool is_before_look(const struct sherd_watch *w, uint16_t node, uint16_t part)
{
    bool is_under_way = w->look.is_open && w->look.part == part;

    return w->streams[node]->began > (is_under_way ? w->look.moment : w->parts[part].looked);
}

static void add_item(struct sherd_watch *w, uint16_t node, struct sherd_bytes key,
                     const struct sherd_entry *entries, uint8_t count)
{
    const struct sherd_map *map = sherd_engine_map(w->client->engine);
    uint64_t hash = sherd_maps_hash_key(map, key);
    struct sherd_watched *k = NULL;
    uint16_t part = 0;
    int slot = -1;

    if (!is_watched(w, key)) return;
    part = (uint16_t)(sherd_map_partition_of(map, key, hash) - w->first);
    slot = sherd_partition_slot_of(sherd_watch_partition_of(w, part), node);
    if (slot < 0) return;
    /* They would fill all room while the looks go round, and the nodes would overflow again. */
    if (w->feeds >= FEEDS_FEW && is_before_look(w, node, part)) return;
    k = sherd_watch_index_find(&w->parts[part].keys, hash, key);
    if (k && sherd_ballot_compare(entries[count - 1].ballot, k->last.ballot) <= 0) return;
    if (!k) k = sherd_watch_learn(w, part, hash, key);
    if (k && !k->feed) {
        k->feed = calloc(1, sizeof(*k->feed));
        k->heard_us = sherd_clock_now_us();
        w->feeds += k->feed != NULL;
    }
    if (!k || !k->feed) { /* as if the node had not told it: it begins anew */
        w->streams[node]->position = 0;
        return;
    }
    sherd_feed_add(k->feed, (uint8_t)slot, entries, count);
    sherd_watch_freshen(w, k);
}

static void note_origin(struct sherd_watch_stream *s, const struct sherd_watch_origin *origin)
{
    const struct sherd_map *map = sherd_engine_map(s->watch->client->engine);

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
        s->began = ++s->watch->moment;
        s->watch->must_check = true;
    }
    s->position = next;
    while (s->position != 0 && (rc = sherd_wire_next_item(body, &at, &key, entries, &count)) == 0)
        if (count > 0) add_item(s->watch, s->node, key, entries, count);
    if (rc == -EBADMSG) s->position = 0; /* what follows in it is not known */
    return rc != -EBADMSG;
}

static void on_page(void *context, const struct sherd_answer *a)
{
    struct sherd_watch_stream *s = context;
    uint64_t now_us = sherd_clock_now_us();

    s->asked = false;
    s->next_us = now_us + POLL_US;
    if (now_us - s->asked_us > SILENT_US) { /* nobody polled: it may be long known and forgotten */
        s->position = 0;
        return;
    }
    if (!a || a->kind != SHERD_PAGE || !take_page(s, a->body)) return;
    s->heard_us = now_us;
    if (!(a->flags & SHERD_ANSWER_END)) s->next_us = now_us;
}

static void ask(struct sherd_watch_stream *s, uint64_t now_us)
{
    const struct sherd_watch *w = s->watch;

    if (s->position != 0 && now_us - s->heard_us > SILENT_US) s->position = 0;

    const struct sherd_request r = {
        .kind = SHERD_LIST,
        .what = SHERD_LIST_CHANGES,
        .limit = PAGE_BYTES,
        .since = s->position,
        .body = {w->prefix, w->prefix_size},
        .shard_frame = -1,
    };

    s->next_us = now_us + POLL_US;
    s->asked_us = now_us;
    s->asked = sherd_engine_is_reachable(w->client->engine, s->node) &&
               sherd_engine_call(w->client->engine, s->node, &r, ANSWER_MS, on_page, s) == 0;
}

void sherd_watch_ask(struct sherd_watch *w)
{
    const struct sherd_map *map = sherd_engine_map(w->client->engine);
    uint64_t now_us = sherd_clock_now_us();

    for (uint16_t i = 0; map && i < map->node_count; i++) {
        struct sherd_watch_stream *s = w->streams[i];
        if (!s) {
            s = w->streams[i] = calloc(1, sizeof(*s));
            if (!s) continue;
            s->watch = w;
            s->node = i;
        }
        /* The first answer brings no changes, and looks wait for it: they make room. */
        bool may_ask = w->feeds < FEEDS_MAX || s->position == 0;
        if (!s->asked && s->next_us <= now_us && may_ask) ask(s, now_us);
    }
}

bool sherd_watch_is_heard(const struct sherd_watch *w, const struct sherd_partition *p)
{
    for (uint32_t rest = p->voters; rest != 0; rest &= rest - 1) {
        uint16_t node = p->node[sherd_slots_first(rest)];
        const struct sherd_watch_stream *s = w->streams[node];
        if ((!s || s->position == 0) && sherd_engine_is_reachable(w->client->engine, node))
            return false;
    }
    return true;
}

/* One that is late for a moment, on a busy machine, has still just answered. */
static bool answers(const struct sherd_watch *w, uint16_t node, uint64_t now_us)
{
    const struct sherd_watch_stream *s = w->streams[node];

    return sherd_engine_is_reachable(w->client->engine, node) ||
           (s && s->heard_us + ANSWER_MS * 1000 > now_us);
}

bool sherd_watch_hears(const struct sherd_watch *w)
{
    uint64_t now_us = sherd_clock_now_us();

    for (uint16_t i = 0; i < w->part_count && sherd_watch_has_namespace(w); i++) {
        const struct sherd_partition *p = sherd_watch_partition_of(w, i);
        uint8_t count = 0;

        for (uint32_t rest = p->voters; rest != 0; rest &= rest - 1)
            count += answers(w, p->node[sherd_slots_first(rest)], now_us);
        if (!p->lost && count < sherd_partition_quorum(p).r) return false;
    }
    return true;
}

bool sherd_watch_is_rolled_back(const struct sherd_watch *w)
{
    uint16_t node_count = sherd_engine_map(w->client->engine)->node_count;
    unsigned count = 0;

    for (uint16_t node = 0; node < node_count; node++)
        count += w->streams[node] && w->streams[node]->is_rolled_back;
    return 2 * count > node_count;
}

uint32_t sherd_watch_told_slots(const struct sherd_watch *w, const struct sherd_partition *p,
                                uint64_t looked)
{
    uint32_t told = 0;

    for (uint32_t rest = p->voters; rest != 0; rest &= rest - 1) {
        uint8_t slot = sherd_slots_first(rest);
        const struct sherd_watch_stream *s = w->streams[p->node[slot]];
        if (s && s->position != 0 && s->began <= looked) told |= sherd_slot(slot);
    }
    return told;
}
