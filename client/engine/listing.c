#include "client/engine/listing.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <zmq.h>

#include "client/engine/maps.h"
#include "client/value/pieces.h"
#include "coord/base/bytes.h"
#include "coord/wire/wire.h"

enum { DEFAULT_PAGE_BYTES = 1 << 20, DEFAULT_TIMEOUT_MS = 2000 };

enum stream_state {
    STREAM_EMPTY,   /* its page is used up: ask for the next one */
    STREAM_WAITING, /* a page is on the way */
    STREAM_HEAD,    /* `key` and `entries` are its next key */
    STREAM_TAKEN,   /* ... and were handed out: the page stays until next() is called again */
    STREAM_END,     /* it has no more keys */
    STREAM_SILENT,  /* it failed: nothing of it counts any more */
};

/* The keys of one holder. */
struct stream {
    struct sherd_listing *listing;
    enum stream_state state;
    uint8_t slot;
    uint16_t node;
    bool is_voter;
    uint8_t flags;            /* of its last page: enum sherd_answer_flags */
    struct sherd_fence fence; /* of its last page */

    const uint8_t *page;
    size_t size, at;
    bool has_frame;
    zmq_msg_t frame; /* that has the page; else it is in `copy` */
    uint8_t *copy;
    size_t capacity;

    struct sherd_bytes key;
    uint64_t hash;
    uint8_t count;
    struct sherd_entry entries[SHERD_ENTRIES_MAX];

    uint64_t cursor_hash; /* of the last key taken; the next one is above it */
    size_t cursor_size;
    uint8_t cursor[SHERD_KEY_BYTES_MAX];
};

struct sherd_listing {
    struct sherd_engine *engine;
    struct sherd_listing_options options; /* prefix: points to `prefix` */
    uint8_t prefix[SHERD_KEY_BYTES_MAX];
    struct sherd_quorum quorum;
    uint8_t k;
    uint32_t epoch, oldest_epoch, voters, heard, denied;
    bool is_stale, has_passed_slow;
    uint8_t stream_count;
    struct stream *streams[SHERD_SLOTS_MAX];
};

/* ---- pages ---- */

int sherd_listing_compare(uint64_t hash, struct sherd_bytes key, uint64_t other_hash,
                          struct sherd_bytes other)
{
    size_t common = key.size < other.size ? key.size : other.size;
    int order;

    if (hash != other_hash) return hash < other_hash ? -1 : 1;
    order = common == 0 ? 0 : memcmp(key.data, other.data, common);
    if (order != 0 || key.size == other.size) return order;
    return key.size < other.size ? -1 : 1;
}

static void silence(struct stream *s)
{
    s->state = STREAM_SILENT;
    s->flags = 0;
    s->listing->heard &= ~sherd_slot(s->slot);
}

/* An item without entries only moves the cursor. */
static bool was_asked_for(const struct stream *s)
{
    return s->count == 0 || sherd_bytes_has_prefix(s->key, s->listing->options.prefix);
}

/* Reads the next item of the page; whoever sends them out of order would be heard out of order. */
static void take_item(struct stream *s)
{
    struct sherd_bytes body = {s->page, s->size};
    struct sherd_bytes cursor = {s->cursor, s->cursor_size};
    int rc = sherd_wire_next_item(body, &s->at, &s->key, s->entries, &s->count);

    if (rc == -ENODATA) {
        s->state = s->flags & SHERD_ANSWER_END ? STREAM_END : STREAM_EMPTY;
        return;
    }
    s->hash = rc < 0 ? 0 : sherd_maps_hash_key(sherd_engine_map(s->listing->engine), s->key);
    if (rc < 0 || !was_asked_for(s) ||
        (cursor.size != 0 && sherd_listing_compare(s->hash, s->key, s->cursor_hash, cursor) <= 0)) {
        silence(s);
        return;
    }
    s->state = STREAM_HEAD;
    s->cursor_hash = s->hash;
    s->cursor_size = s->key.size;
    memcpy(s->cursor, s->key.data, s->key.size);
}

static void drop_frame(struct stream *s)
{
    if (s->has_frame) zmq_msg_close(&s->frame);
    s->has_frame = false;
}

/* The page of the answer that the engine is just telling of. */
static bool keep_page(struct stream *s, struct sherd_bytes body)
{
    drop_frame(s);
    s->size = body.size;
    s->at = 0;
    s->page = body.data;
    s->has_frame = sherd_engine_take_frame(s->listing->engine, body, &s->frame);
    if (s->has_frame) return true;
    if (body.size > s->capacity) {
        uint8_t *copy = realloc(s->copy, body.size);
        if (!copy) return false;
        s->copy = copy;
        s->capacity = body.size;
    }
    if (body.size != 0) memcpy(s->copy, body.data, body.size);
    s->page = s->copy;
    return true;
}

static void on_page(void *context, const struct sherd_answer *a)
{
    struct stream *s = context;
    bool is_passed = a && a->epoch < s->listing->epoch && s->listing->options.passes_behind;
    bool refused = a && a->kind == SHERD_STALE && a->reason != SHERD_REASON_SESSION &&
                   a->reason != SHERD_REASON_STRANGER && !is_passed;

    if (refused || (a && a->kind == SHERD_PAGE && a->epoch != s->listing->epoch))
        s->listing->is_stale = true;
    if (a && sherd_answer_is_denied(a)) s->listing->denied |= sherd_slot(s->slot);
    if (!a || a->kind != SHERD_PAGE || a->epoch != s->listing->epoch) {
        silence(s);
        return;
    }
    s->flags = a->flags;
    s->fence = a->fence;
    /* A page that neither has keys nor is the last one would be asked for again for ever. */
    if (!keep_page(s, a->body) || (s->size == 0 && !(a->flags & SHERD_ANSWER_END)))
        silence(s);
    else
        take_item(s);
}

/* The first k voters that still answer give shards too, or all. */
static bool gives_shards(const struct stream *s)
{
    const struct sherd_listing *l = s->listing;
    uint32_t before = l->voters & l->heard & sherd_slots_below(s->slot);

    return l->options.with_shards && s->is_voter &&
           (l->options.with_all_shards || sherd_slots_count(before) < l->k);
}

static void ask(struct stream *s, uint16_t records)
{
    const struct sherd_listing_options *o = &s->listing->options;
    struct sherd_request r = {
        .kind = SHERD_LIST,
        .flags = (uint8_t)((gives_shards(s) ? SHERD_WITH_SHARD : 0) |
                           (o->salvages ? SHERD_SALVAGING : 0)),
        .slot = s->slot,
        .what = o->what,
        .epoch = s->listing->epoch,
        .partition = o->partition,
        .limit = o->page_bytes,
        .records = records,
        .since = o->since,
        .key = {s->cursor, s->cursor_size},
        .body = o->prefix,
        .shard_frame = -1,
    };

    if (s->cursor_size == 0 && o->from_hash != 0) {
        r.flags |= SHERD_FROM_HASH;
        r.since = o->from_hash;
    }
    s->state = STREAM_WAITING;
    drop_frame(s);
    /* A node known to be late is not waited for: all others would wait with it, page by page. */
    if (!sherd_engine_is_reachable(s->listing->engine, s->node) ||
        sherd_engine_call(s->listing->engine, s->node, &r, o->timeout_ms, on_page, s) < 0)
        silence(s);
}

/* ---- keys ---- */

static bool is_at(const struct stream *s, const struct stream *lowest)
{
    return s->state == STREAM_HEAD && s->hash == lowest->hash &&
           sherd_listing_compare(s->hash, s->key, lowest->hash, lowest->key) == 0;
}

/* What one holder shows of the key. Shards that are not what they should be are no shards. */
static void add_answer(struct stream *s, struct sherd_listed *out)
{
    for (uint8_t i = 0; i < s->count; i++) {
        struct sherd_entry *e = &s->entries[i];
        if (!e->shard.data) continue;
        if (!sherd_piece_is_intact(e, s->listing->k)) {
            e->has_shard = false;
            e->shard = (struct sherd_bytes){NULL, 0};
        } else if (e->committed) { /* entries ascend: the highest stays */
            sherd_listed_take_shard(out, s->slot, e);
        }
    }
    sherd_answers_add(&out->answers, s->slot, s->entries, s->count);
}

static struct stream *lowest_of(const struct sherd_listing *l)
{
    struct stream *lowest = NULL;

    for (uint8_t i = 0; i < l->stream_count; i++) {
        struct stream *s = l->streams[i];
        if (s->state != STREAM_HEAD) continue;
        if (!lowest || sherd_listing_compare(s->hash, s->key, lowest->hash, lowest->key) < 0)
            lowest = s;
    }
    return lowest;
}

/* Folds what all say of the lowest key, and moves on. False: nobody holds anything under it. */
static bool fold(struct sherd_listing *l, struct stream *lowest, struct sherd_listed *out)
{
    struct stream *at[SHERD_SLOTS_MAX];
    uint8_t count = 0;

    memset(out->shards, 0, sizeof(out->shards));
    out->key = lowest->key;
    out->key_hash = lowest->hash;
    out->answers = sherd_answers_in(out->seen, SHERD_SEEN_MAX);
    for (uint8_t i = 0; i < l->stream_count; i++) {
        bool has_key = is_at(l->streams[i], lowest);

        if (has_key) at[count++] = l->streams[i];
        sherd_answers_add_fence(&out->answers, l->streams[i]->fence, has_key);
    }
    for (uint8_t i = 0; i < count; i++) {
        add_answer(at[i], out);
        at[i]->state = STREAM_TAKEN;
    }
    out->answers.heard |= l->heard; /* who passed the key by holds nothing */
    return out->answers.count > 0;
}

/* Brings every stream to its next key, or asks for its next page. KEY: no page is missing. */
static enum sherd_listing_state advance(struct sherd_listing *l)
{
    bool waits = false, held = false;

    for (uint8_t i = 0; i < l->stream_count; i++) {
        struct stream *s = l->streams[i];
        if (s->state == STREAM_TAKEN) take_item(s);
        if (s->state == STREAM_EMPTY && !l->options.paced) ask(s, 0);
        if (s->state == STREAM_EMPTY) held = true;
        if (s->state == STREAM_WAITING) waits = true;
    }
    return waits ? SHERD_LISTING_WAIT : held ? SHERD_LISTING_HELD : SHERD_LISTING_KEY;
}

/* An answer in another epoch cannot be folded with these. Nor be judged once older epochs are
 * closed: what it shows as undecided in them would count as never complete. */
static bool is_stale(const struct sherd_listing *l)
{
    const struct sherd_partition *p =
        sherd_map_partition(sherd_engine_map(l->engine), l->options.partition);

    return l->is_stale || p->epoch != l->epoch || p->open[0].epoch != l->oldest_epoch;
}

/* A key that nobody showed may exist nevertheless, if those who were not heard may hold it. */
static bool is_whole_from(const struct sherd_listing *l, uint32_t heard)
{
    const struct sherd_partition *p =
        sherd_map_partition(sherd_engine_map(l->engine), l->options.partition);

    if (l->options.salvages) return sherd_choose_meets_all_writes(p, heard);
    return sherd_choose_is_absent(p, heard, sherd_engine_turn_time_ms(l->engine));
}

bool sherd_listing_is_whole(const struct sherd_listing *l) { return is_whole_from(l, l->heard); }

static void give_up(struct sherd_listing *l, uint32_t slots)
{
    for (uint8_t i = 0; i < l->stream_count; i++) {
        if (!sherd_slots_has(slots, l->streams[i]->slot)) continue;
        sherd_engine_cancel(l->engine, l->streams[i]);
        silence(l->streams[i]);
    }
}

/* Each page would take as long as the slowest node. */
static void pass_by_laggards(struct sherd_listing *l)
{
    uint32_t late = 0, slow = 0;

    if (!l->options.passes_late) return;
    for (uint8_t i = 0; i < l->stream_count; i++) {
        const struct stream *s = l->streams[i];
        if (s->state != STREAM_WAITING && s->state != STREAM_EMPTY) continue;
        if (!sherd_engine_is_reachable(l->engine, s->node))
            late |= sherd_slot(s->slot);
        else if (l->options.passes_slow && sherd_engine_is_slow(l->engine, s->node))
            slow |= sherd_slot(s->slot);
    }
    if (slow != 0 && is_whole_from(l, l->heard & ~(late | slow))) {
        give_up(l, late | slow);
        l->has_passed_slow = true;
    } else if (late != 0 && (l->has_passed_slow || is_whole_from(l, l->heard & ~late))) {
        give_up(l, late); /* if it fails for that, the next try asks the slow */
    }
}

/* To ask them after all takes a round trip a page; to look such keys up, one for each. */
static bool misses_the_slow(const struct sherd_listing *l, const struct sherd_listed *key)
{
    struct sherd_choice choice;

    if (!l->has_passed_slow) return false;
    sherd_choose(sherd_map_partition(sherd_engine_map(l->engine), l->options.partition),
                 &key->answers, sherd_engine_turn_time_ms(l->engine), &choice);
    return choice.verdict == SHERD_CHOICE_WAIT;
}

static bool hears_too_few(const struct sherd_listing *l)
{
    if (l->options.slots != 0) return l->heard != l->options.slots;
    if (l->options.salvages) return !sherd_listing_is_whole(l);
    return sherd_slots_count(l->heard & l->voters) < l->quorum.r;
}

static enum sherd_listing_state end_of(const struct sherd_listing *l)
{
    return l->options.slots != 0 || sherd_listing_is_whole(l) ? SHERD_LISTING_END
                                                              : SHERD_LISTING_FAILED;
}

enum sherd_listing_state sherd_listing_next(struct sherd_listing *l, struct sherd_listed *out)
{
    pass_by_laggards(l);
    for (;;) {
        enum sherd_listing_state state = advance(l);
        struct stream *lowest;

        if (is_stale(l)) return SHERD_LISTING_STALE;
        if (hears_too_few(l)) return SHERD_LISTING_FAILED;
        if (state != SHERD_LISTING_KEY) return state;
        lowest = lowest_of(l);
        if (!lowest) return end_of(l);
        if (fold(l, lowest, out) || l->options.with_passed)
            return misses_the_slow(l, out) ? SHERD_LISTING_FAILED : SHERD_LISTING_KEY;
    }
}

/* ---- opening ---- */

static int add_stream(struct sherd_listing *l, const struct sherd_partition *p, uint8_t slot)
{
    struct sherd_bytes after = l->options.after;
    struct stream *s = calloc(1, sizeof(*s));

    if (!s) return -ENOMEM;
    s->listing = l;
    s->slot = slot;
    s->node = p->node[slot];
    s->is_voter = sherd_slots_has(p->voters, slot);
    s->cursor_hash = sherd_maps_hash_key(sherd_engine_map(l->engine), after);
    s->cursor_size = after.size;
    if (after.size != 0) memcpy(s->cursor, after.data, after.size);
    l->streams[l->stream_count++] = s;
    l->heard |= sherd_slot(slot);
    return 0;
}

/* Unless others are named: all voters, and this node itself if it is learner. */
static bool is_asked(const struct sherd_listing *l, const struct sherd_partition *p, uint8_t slot)
{
    if (l->options.slots != 0) return sherd_slots_has(l->options.slots, slot);
    return sherd_slots_has(p->voters, slot) || p->node[slot] == sherd_engine_self_node(l->engine);
}

static int add_streams(struct sherd_listing *l, const struct sherd_partition *p)
{
    int rc = 0;

    for (uint32_t rest = sherd_partition_holders(p); rest != 0 && rc == 0; rest &= rest - 1) {
        uint8_t slot = sherd_slots_first(rest);
        if (is_asked(l, p, slot)) rc = add_stream(l, p, slot);
    }
    return rc;
}

static void take_options(struct sherd_listing *l, const struct sherd_listing_options *options)
{
    l->options = *options;
    if (l->options.page_bytes == 0) l->options.page_bytes = DEFAULT_PAGE_BYTES;
    if (l->options.timeout_ms == 0) l->options.timeout_ms = DEFAULT_TIMEOUT_MS;
    if (options->prefix.size != 0) memcpy(l->prefix, options->prefix.data, options->prefix.size);
    l->options.prefix.data = l->prefix;
}

int sherd_listing_open(struct sherd_engine *e, const struct sherd_listing_options *options,
                       struct sherd_listing **out)
{
    const struct sherd_map *map = sherd_engine_map(e);
    const struct sherd_partition *p;
    struct sherd_listing *l;
    int rc;

    *out = NULL;
    if (!map) return -ENOTCONN;
    if (options->partition >= map->partition_count || options->prefix.size > SHERD_KEY_BYTES_MAX ||
        options->after.size > SHERD_KEY_BYTES_MAX)
        return -EINVAL;
    l = calloc(1, sizeof(*l));
    if (!l) return -ENOMEM;
    p = &map->partitions[options->partition];
    l->engine = e;
    take_options(l, options);
    l->k = p->k;
    l->quorum = sherd_partition_quorum(p);
    l->epoch = p->epoch;
    l->oldest_epoch = p->open[0].epoch;
    l->voters = p->voters;
    rc = add_streams(l, p);
    if (rc < 0)
        sherd_listing_close(l);
    else
        *out = l;
    return rc;
}

unsigned sherd_listing_ask(struct sherd_listing *l, uint16_t records)
{
    unsigned count = 0;

    pass_by_laggards(l);
    for (uint8_t i = 0; i < l->stream_count; i++) {
        if (l->streams[i]->state != STREAM_EMPTY) continue;
        ask(l->streams[i], records);
        count++;
    }
    return count;
}

bool sherd_listing_should_give_way(const struct sherd_listing *l)
{
    unsigned flags = 0;

    for (uint8_t i = 0; i < l->stream_count; i++)
        flags |= l->streams[i]->flags;
    return (flags & SHERD_ANSWER_BUSY) && !(flags & SHERD_ANSWER_HURRY);
}

bool sherd_listing_is_denied(const struct sherd_listing *l)
{
    return sherd_slots_count(l->heard & l->voters) < l->quorum.r &&
           sherd_slots_count((l->heard | l->denied) & l->voters) >= l->quorum.r;
}

uint32_t sherd_listing_heard(const struct sherd_listing *l) { return l->heard; }

uint32_t sherd_listing_epoch(const struct sherd_listing *l) { return l->epoch; }

void sherd_listing_close(struct sherd_listing *l)
{
    if (!l) return;
    for (uint8_t i = 0; i < l->stream_count; i++) {
        sherd_engine_cancel(l->engine, l->streams[i]);
        drop_frame(l->streams[i]);
        free(l->streams[i]->copy);
        free(l->streams[i]);
    }
    free(l);
}
