#include "client/api/scanner.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/api/raft_pager.h"
#include "client/api/scan_page.h"
#include "client/api/scan_probe.h"
#include "client/api/walk.h"
#include "client/base/clock.h"
#include "client/engine/maps.h"
#include "coord/operation/large/chunk.h"

enum {
    HASH_BITS = 44, /* of a position */
    WALKS_MAX = 16, /* partitions that are listed at a time */
    PAGE_KEYS_MAX = 4096,
    PAGE_US = 100000, /* a page that has taken so long ends as soon as it can, however few it has */
    FIRST_RECORDS_MIN = 32,
    FIRST_RECORDS_MAX = 256,
};

static_assert(((uint64_t)SHERD_DEFAULT_PARTITIONS << HASH_BITS) < UINT64_C(1) << 53,
              "a double holds each position exactly");

struct sherd_scanner {
    struct sherd_client *client;
    struct sherd_engine *engine;
    bool wants_chunks;
    struct sherd_bytes prefix, after; /* within the namespace; they point into `texts` */

    /* The scan is counted when it is ended, if it has handed out a page. */
    uint64_t begun_us;
    bool has_outcome;
    enum sherd_outcome outcome; /* the last that was not OK */

    bool has_begun; /* the namespace was found, and the next group is valid */
    uint16_t first_partition, part_count;
    struct sherd_bytes node_prefix;
    uint8_t node_prefix_bytes[SHERD_KEY_BYTES_MAX];

    uint64_t position;                  /* all keys before it have been handed out */
    bool is_exact;                      /* ... and none at it */
    uint16_t part;                      /* the partition of the namespace that it is in */
    uint16_t walk_count;                /* from `part` on */
    uint16_t parts_done;                /* by this scanner */
    enum sherd_outcome failure;         /* that has ended the scan; OK: none */
    struct sherd_walk walks[WALKS_MAX]; /* that of a part is at its number modulo WALKS_MAX */
    struct sherd_probe probe;
    struct sherd_listed listed;
    struct sherd_raft_pager pager; /* in place of all these, if its `client` is set */

    /* The page that is under way, or was the last. */
    struct sherd_page_buffer buffer;
    struct sherd_scan_page *page; /* NULL: none is under way */
    size_t wanted;
    uint64_t page_position, page_end_us;
    bool has_met_loss;
    struct sherd_wait map_wait;
    struct sherd_alarm alarm;
    sherd_done_fn *done;
    void *context;

    uint8_t texts[];
};

static bool is_reserved(const struct sherd_scanner *s) { return sherd_ns_is_reserved(s->probe.ns); }

/* ---- positions ---- */

/* It is never 0, which stands for the end of a scan. */
static uint64_t position_of(uint16_t part, uint64_t hash)
{
    return ((uint64_t)part << HASH_BITS | hash >> (64 - HASH_BITS)) + 1;
}

static uint64_t part_at(uint64_t position) { return (position - 1) >> HASH_BITS; }

static uint64_t hash_at(uint64_t position) { return (position - 1) << (64 - HASH_BITS); }

static void move_to(struct sherd_scanner *s, uint64_t position)
{
    if (position <= s->position) return;
    s->position = position;
    s->is_exact = true;
}

/* ---- partitions ---- */

static struct sherd_walk *walk_of(struct sherd_scanner *s, unsigned part)
{
    return &s->walks[part % WALKS_MAX];
}

static struct sherd_walk *add_walk(struct sherd_scanner *s)
{
    unsigned part = s->part + s->walk_count++;
    struct sherd_walk *w = walk_of(s, part);

    *w = (struct sherd_walk){
        .client = s->client,
        .partition = (uint16_t)(s->first_partition + part),
        .what = SHERD_LIST_KEYS,
        .prefix = s->node_prefix,
        .first_records = (uint16_t)MIN(MAX(2 * s->wanted, FIRST_RECORDS_MIN), FIRST_RECORDS_MAX),
    };
    return w;
}

/* The more partitions a scan has been through, the more it asks for ahead. So a sparse namespace
 * takes few round trips, and a short scan of a dense one asks for little in vain. */
static void look_ahead(struct sherd_scanner *s)
{
    while (s->walk_count < MIN(MAX(2 * s->parts_done, 1), WALKS_MAX) &&
           s->part + s->walk_count < s->part_count)
        sherd_walk_prefetch(add_walk(s));
}

static void leave_partition(struct sherd_scanner *s)
{
    bool has_looked = walk_of(s, s->part)->has_looked;

    s->part++;
    s->parts_done++;
    s->walk_count--;
    move_to(s, position_of(s->part, 0));
    if (s->part == s->part_count) return;
    if (s->walk_count == 0) add_walk(s);
    walk_of(s, s->part)->has_looked = has_looked;
}

static void begin_behind_key(struct sherd_scanner *s, const struct sherd_namespace *ns)
{
    const struct sherd_map *map = sherd_engine_map(s->engine);
    uint8_t bytes[SHERD_KEY_BYTES_MAX];
    struct sherd_bytes key = {bytes, sherd_key_in_space(ns->id, is_reserved(s), s->after, bytes)};

    s->part = (uint16_t)(sherd_maps_partition_of(map, key) - ns->first);
    s->position = position_of(s->part, sherd_maps_hash_key(map, key));

    struct sherd_walk *w = add_walk(s);

    w->last_size = key.size;
    memcpy(w->last, key.data, key.size);
}

static void begin_at_position(struct sherd_scanner *s)
{
    move_to(s, position_of(0, 0));
    s->part = (uint16_t)MIN(part_at(s->position), s->part_count);
    if (s->part < s->part_count) add_walk(s)->from_hash = hash_at(s->position);
}

/* NULL if there is none, or none any more. */
static const struct sherd_namespace *namespace_of(const struct sherd_scanner *s)
{
    const struct sherd_map *map = sherd_engine_map(s->engine);
    uint32_t number = sherd_ns_number(s->probe.ns);

    if (number == 0) return sherd_engine_namespace(s->engine);
    return sherd_namespaces_numbered(&map->namespaces, (uint16_t)(number - 1));
}

static void on_raft_page(void *context, enum sherd_outcome outcome);

static void begin_raft(struct sherd_scanner *s)
{
    s->pager = (struct sherd_raft_pager){
        .client = s->client,
        .node_prefix = s->node_prefix,
        .after = s->position == 0 ? s->after : (struct sherd_bytes){0},
        .buffer = &s->buffer,
        .done = on_raft_page,
        .context = s,
        .position = s->position,
    };
}

static void begin(struct sherd_scanner *s, const struct sherd_namespace *ns)
{
    s->has_begun = true;
    s->probe.ns = (ns->id + 1U) | (s->probe.ns & SHERD_NS_RESERVED);
    s->probe.is_cache = ns->kind == SHERD_CACHE;
    s->first_partition = ns->first;
    s->part_count = ns->partitions;
    s->node_prefix = (struct sherd_bytes){
        s->node_prefix_bytes,
        sherd_key_in_space(ns->id, is_reserved(s), s->prefix, s->node_prefix_bytes)};
    if (ns->strategy == SHERD_STRATEGY_RAFT && is_reserved(s))
        s->part = s->part_count; /* it has no reserved keys */
    else if (ns->strategy == SHERD_STRATEGY_RAFT)
        begin_raft(s);
    else if (s->position == 0 && s->after.size != 0)
        begin_behind_key(s, ns);
    else
        begin_at_position(s);
}

/* ---- filling a page ---- */

static bool is_wanted(const struct sherd_scanner *s, const struct sherd_listed *listed)
{
    struct sherd_bytes key = sherd_key_within(listed->key);
    struct sherd_chunk chunk;

    if (listed->answers.count == 0) return false;
    if (is_reserved(s)) return sherd_key_is_reserved(key) && sherd_client_is_any_key(key);
    return sherd_client_is_key(key) || (s->wants_chunks && sherd_chunk_parse(key, &chunk));
}

static void take_key(struct sherd_scanner *s, const struct sherd_walk *w)
{
    const struct sherd_map *map = sherd_engine_map(s->engine);

    move_to(s, position_of(s->part, s->listed.key_hash));
    if (is_wanted(s, &s->listed))
        sherd_probe_begin(&s->probe, sherd_map_partition(map, w->partition), &s->listed);
}

/* Returns false while the probe waits. */
static bool collect_key(struct sherd_scanner *s)
{
    struct sherd_probe *p = &s->probe;

    if (!sherd_probe_step(p)) return false;
    if (p->state == SHERD_PROBE_FAILED) s->failure = p->outcome;
    if (p->state == SHERD_PROBE_FOUND) {
        if (sherd_page_buffer_add(&s->buffer, &p->found, p->version) < 0)
            s->failure = SHERD_NO_MEMORY;
        s->is_exact = false;
    }
    p->state = SHERD_PROBE_IDLE;
    return true;
}

static bool may_end_page(const struct sherd_scanner *s, bool is_late)
{
    return s->is_exact && s->position > s->page_position &&
           (is_late || s->buffer.count >= s->wanted);
}

/* Takes one step of the present walk. Returns false while that waits. */
static bool walk_on(struct sherd_scanner *s)
{
    struct sherd_walk *w = walk_of(s, s->part);
    enum sherd_walk_state state = sherd_walk_next(w, &s->listed);

    if (state == SHERD_WALK_KEY) take_key(s, w);
    if (state != SHERD_WALK_END) return state == SHERD_WALK_KEY;
    s->has_met_loss = w->outcome == SHERD_LOST;
    if (w->outcome == SHERD_OK || s->has_met_loss)
        leave_partition(s);
    else
        s->failure = w->outcome;
    return true;
}

/* Goes on as far as it can, and returns true if the page is complete. */
static bool fill_page(void *context)
{
    struct sherd_scanner *s = context;
    bool is_late = sherd_clock_now_us() >= s->page_end_us;

    if (!namespace_of(s)) s->failure = SHERD_NO_NAMESPACE;
    while (s->failure == SHERD_OK && !s->has_met_loss && s->part < s->part_count &&
           !may_end_page(s, false)) {
        bool has_moved = s->probe.state != SHERD_PROBE_IDLE ? collect_key(s) : walk_on(s);

        if (has_moved) continue;
        if (may_end_page(s, is_late)) break;
        look_ahead(s);
        return false;
    }
    return true;
}

static void hand_out(struct sherd_scanner *s, enum sherd_outcome outcome)
{
    bool is_at_end = s->has_begun && s->part == s->part_count;

    sherd_page_buffer_seal(&s->buffer);
    *s->page = (struct sherd_scan_page){
        .keys = s->buffer.keys, .count = s->buffer.count, .position = is_at_end ? 0 : s->position};
    s->page = NULL;
    s->has_outcome = true;
    if (outcome != SHERD_OK) s->outcome = outcome;
    s->done(s->context, outcome);
}

static void on_page_complete(void *context)
{
    struct sherd_scanner *s = context;

    hand_out(s, s->has_met_loss ? SHERD_LOST : s->failure);
}

static void on_raft_page(void *context, enum sherd_outcome outcome)
{
    struct sherd_scanner *s = context;

    s->position = s->pager.position;
    if (s->pager.is_at_end) s->part = s->part_count;
    hand_out(s, outcome);
}

static void begin_page(struct sherd_scanner *s)
{
    if (s->pager.client && !s->pager.is_at_end) {
        sherd_raft_pager_fetch(&s->pager, s->wanted);
        return;
    }
    s->page_position = s->position;
    s->page_end_us = sherd_clock_now_us() + PAGE_US;
    sherd_walk_resume(walk_of(s, s->part));
    sherd_engine_set_alarm(s->engine, &s->alarm, UINT64_MAX);
}

static void on_map(void *context)
{
    struct sherd_scanner *s = context;
    enum sherd_outcome outcome = sherd_engine_map_outcome(s->engine);

    if (outcome != SHERD_OK) {
        hand_out(s, outcome);
    } else if (!namespace_of(s)) {
        hand_out(s, SHERD_NO_NAMESPACE);
    } else {
        begin(s, namespace_of(s));
        begin_page(s);
    }
}

/* ---- the public functions ---- */

static struct sherd_bytes copy_text(uint8_t *to, struct sherd_bytes from)
{
    if (from.size != 0) memcpy(to, from.data, from.size);
    return (struct sherd_bytes){to, from.size};
}

int sherd_scan_begin(struct sherd_client *c, const struct sherd_scan_options *options,
                     uint64_t position, struct sherd_scanner **out)
{
    size_t key_max = sherd_ns_is_reserved(options->ns) ? SHERD_RESERVED_KEY_MAX : SHERD_KEY_MAX;

    *out = NULL;
    if (options->prefix.size > key_max || sherd_ns_number(options->ns) > UINT16_MAX ||
        options->delimiter.size != 0 ||
        (options->after.size != 0 && !sherd_client_is_key_in(options->ns, options->after)))
        return -EINVAL;

    struct sherd_scanner *s = calloc(1, sizeof(*s) + options->prefix.size + options->after.size);

    if (!s) return -ENOMEM;
    s->client = s->probe.client = c;
    s->engine = sherd_client_engine(c);
    s->probe.ns = options->ns;
    s->prefix = copy_text(s->texts, options->prefix);
    s->after = copy_text(s->texts + s->prefix.size, options->after);
    s->position = position;
    s->begun_us = sherd_clock_now_us();
    s->alarm = (struct sherd_alarm){.ring = on_page_complete, .is_ready = fill_page, .context = s};
    *out = s;
    return 0;
}

int sherd_scan_submit(struct sherd_scanner *s, size_t count, struct sherd_scan_page *page,
                      sherd_done_fn *done, void *context)
{
    if (!done || !page) return -EINVAL;
    if (s->page) return -EBUSY;
    sherd_page_buffer_clear(&s->buffer);
    s->page = page;
    s->wanted = MIN(MAX(count, 1), PAGE_KEYS_MAX);
    s->has_met_loss = false;
    s->done = done;
    s->context = context;
    if (s->has_begun)
        begin_page(s);
    else
        sherd_engine_await_map(s->engine, &s->map_wait, sherd_client_timeout_ms(s->client), on_map,
                               s);
    return 0;
}

void sherd_scan_end(struct sherd_scanner *s)
{
    if (!s) return;
    if (s->has_outcome)
        sherd_engine_count(s->engine, s->probe.ns, SHERD_USAGE_SCAN, s->outcome, s->begun_us);
    sherd_engine_cancel_wait(s->engine, &s->map_wait);
    sherd_engine_cancel_alarm(s->engine, &s->alarm);
    for (size_t i = 0; i < WALKS_MAX; i++)
        sherd_walk_fini(&s->walks[i]);
    sherd_probe_fini(&s->probe);
    sherd_raft_pager_fini(&s->pager);
    sherd_page_buffer_fini(&s->buffer);
    free(s);
}

void sherd_scanner_include_chunks(struct sherd_scanner *s) { s->wants_chunks = true; }

const struct sherd_version *sherd_scanner_versions(const struct sherd_scanner *s)
{
    return s->buffer.versions;
}

uint32_t sherd_scanner_namespace(const struct sherd_scanner *s) { return s->probe.ns; }
