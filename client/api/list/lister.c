/* lister.c - the pages of sherd/list.h.
 *
 * Each page asks the nodes anew (merge.h), so it shows what was written since the one before. A
 * probe (scan_probe.h) decides whether a key has a value. The first key with a value under a common
 * prefix stands for all of them. */
#include <errno.h>
#include <sherd/list.h>
#include <stdlib.h>
#include <sys/param.h>

#include "client/api/list/merge.h"
#include "client/api/list/values.h"
#include "client/api/scan_page.h"
#include "client/api/scan_probe.h"
#include "client/base/clock.h"
#include "client/engine/maps.h"

enum {
    AGAIN_US = 20000,
    NEWER_MAP_US = 100000,
    BUILDING_US = 60000000, /* how long a page waits for nodes that build their index */
};

static_assert((int)SHERD_LIST_DELIMITER_MAX == (int)SHERD_ORDERED_DELIMITER_MAX, "limits agree");

struct sherd_lister {
    struct sherd_client *client;
    struct sherd_engine *engine;
    struct sherd_list_options options; /* its bytes are in `texts` */
    bool is_reserved;

    /* The listing is counted when it is ended, if it has handed out a page. */
    uint64_t begun_us;
    bool has_outcome;
    enum sherd_outcome outcome; /* the last that was not OK */

    uint32_t number; /* of the namespace; 0 until it is found, and the next group is valid */
    struct sherd_ordered_query query; /* only the prefix, as nodes know it, and the delimiter */
    uint8_t prefix[SHERD_KEY_BYTES_MAX];
    struct sherd_position handed_out; /* behind the last item */
    bool has_looked;                  /* for a newer map, because a partition is lost */

    /* The page that is under way, or was the last. */
    struct sherd_list_page *page; /* NULL: none is under way */
    size_t wanted;
    struct sherd_page_buffer buffer;
    struct sherd_list_item *items;
    struct sherd_page_values values;
    struct sherd_merge *merge;
    struct sherd_position position; /* behind the last key that was looked at */
    struct sherd_listed listed;
    struct sherd_probe probe;
    enum sherd_outcome failure;
    bool is_complete, has_more, has_met_loss, has_failed;
    uint64_t stalled_us; /* since when the position has not moved; 0: it just has */
    uint64_t pause_end_us, pause_map;
    struct sherd_wait map_wait;
    struct sherd_alarm alarm;
    sherd_done_fn *done;
    void *context;

    uint8_t texts[];
};

/* NULL if there is none, or none any more. */
static const struct sherd_namespace *namespace_of(const struct sherd_lister *l)
{
    uint32_t number = l->number != 0 ? l->number : l->options.ns;

    if (number == 0) return sherd_engine_namespace(l->engine);
    return sherd_namespaces_numbered(&sherd_engine_map(l->engine)->namespaces,
                                     (uint16_t)(number - 1));
}

static enum sherd_outcome check_namespace(const struct sherd_lister *l)
{
    const struct sherd_namespace *ns = namespace_of(l);

    if (!ns) return SHERD_NO_NAMESPACE;
    return ns->ordered ? SHERD_OK : SHERD_UNSUPPORTED;
}

/* Bytes that begin with zero would name one of sherd's own key spaces. No key has them. */
static bool is_outside(const struct sherd_lister *l, struct sherd_bytes bytes)
{
    return !l->is_reserved && bytes.size != 0 && *(const uint8_t *)bytes.data == SHERD_OWN_KEY;
}

/* Moves a position that is at a key behind the item which that key belongs to. */
static void pass_item(const struct sherd_lister *l, struct sherd_position *position)
{
    struct sherd_bytes key = sherd_position_key(position);
    size_t common = sherd_bytes_has_prefix(key, l->query.prefix)
                        ? sherd_ordered_common_prefix(&l->query, key)
                        : 0;

    position->start = common != 0 ? SHERD_ORDERED_PAST : SHERD_ORDERED_AFTER;
    if (common != 0) position->size = common;
}

static void begin(struct sherd_lister *l, const struct sherd_namespace *ns)
{
    const struct sherd_list_options *o = &l->options;
    struct sherd_position *start = &l->handed_out;

    l->number = ns->id + 1U;
    l->probe.ns = l->number | (l->is_reserved ? SHERD_NS_RESERVED : 0);
    l->probe.is_cache = ns->kind == SHERD_CACHE;
    l->query.delimiter = o->delimiter;
    l->query.prefix = (struct sherd_bytes){
        l->prefix, sherd_key_in_space(ns->id, l->is_reserved, o->prefix, l->prefix)};
    sherd_position_set(start, SHERD_ORDERED_AT, l->query.prefix);
    if (o->after.size == 0 || is_outside(l, o->after) ||
        sherd_position_compare_keys(o->after, o->prefix) < 0)
        return;
    start->size = sherd_key_in_space(ns->id, l->is_reserved, o->after, start->key);
    pass_item(l, start);
}

/* ---- when the nodes do not answer ---- */

static void close_merge(struct sherd_lister *l)
{
    sherd_merge_close(l->merge);
    l->merge = NULL;
}

/* Gives nodes the time to come back. A newer map ends the pause. */
static void pause_for(struct sherd_lister *l, uint64_t pause_us)
{
    l->pause_end_us = sherd_clock_now_us() + pause_us;
    l->pause_map = sherd_engine_map(l->engine)->version;
}

static bool is_pausing(const struct sherd_lister *l)
{
    return l->pause_map == sherd_engine_map(l->engine)->version &&
           sherd_clock_now_us() < l->pause_end_us;
}

static uint64_t stalled_for_us(struct sherd_lister *l)
{
    uint64_t now_us = sherd_clock_now_us();

    if (l->stalled_us == 0) l->stalled_us = now_us;
    return now_us - l->stalled_us;
}

static enum sherd_outcome refusal_of(const struct sherd_lister *l, const struct sherd_namespace *ns)
{
    const struct sherd_partition *all = &sherd_engine_map(l->engine)->partitions[ns->first];
    enum sherd_outcome outcome = SHERD_OK;

    for (uint16_t i = 0; i < ns->partitions && outcome == SHERD_OK; i++)
        if (!all[i].lost) outcome = sherd_engine_read_refusal(l->engine, &all[i]);
    return outcome;
}

/* One merge may take all of its time because of one node, and the next does without that. */
static void break_off(struct sherd_lister *l, enum sherd_merge_state state)
{
    uint64_t limit_us = sherd_client_timeout_ms(l->client) * UINT64_C(2000);

    close_merge(l);
    l->failure = refusal_of(l, namespace_of(l));
    if (l->failure != SHERD_OK) return;
    if (state == SHERD_MERGE_BUILDING) limit_us = MAX(limit_us, BUILDING_US);
    /* The first merge may have done without slow nodes that would serve it. */
    if (state == SHERD_MERGE_DENIED && l->has_failed)
        l->failure = SHERD_DENIED;
    else if (stalled_for_us(l) > limit_us)
        l->failure = state == SHERD_MERGE_BUILDING ? SHERD_TIMEOUT : SHERD_NO_QUORUM;
    if (state == SHERD_MERGE_STALE) return;
    l->has_failed = true;
    pause_for(l, AGAIN_US);
}

static bool has_lost_partition(const struct sherd_lister *l, const struct sherd_namespace *ns)
{
    for (uint16_t i = 0; i < ns->partitions; i++)
        if (sherd_engine_map(l->engine)->partitions[ns->first + i].lost) return true;
    return false;
}

/* Returns false while it pauses. */
static bool open_merge(struct sherd_lister *l)
{
    const struct sherd_namespace *ns = namespace_of(l);
    const struct sherd_merge_options options = {
        .prefix = l->query.prefix,
        .delimiter = l->query.delimiter,
        .position = &l->position,
        .count = l->wanted + 1 - l->buffer.count,
        .value_max = l->values.value_max,
        .timeout_ms = sherd_client_timeout_ms(l->client),
        .passes_slow = !l->has_failed,
    };
    bool has_loss = has_lost_partition(l, ns);

    /* The loss may have been accepted since the map was made. */
    if (has_loss && !l->has_looked) {
        l->has_looked = true;
        pause_for(l, NEWER_MAP_US);
    }
    if (is_pausing(l)) {
        if (has_loss) sherd_engine_refresh(l->engine);
        return false;
    }
    l->has_met_loss |= has_loss;
    if (sherd_merge_open(l->engine, ns, &options, &l->merge) < 0) l->failure = SHERD_NO_MEMORY;
    return true;
}

/* ---- filling a page ---- */

static void take_key(struct sherd_lister *l)
{
    const struct sherd_listed *listed = &l->listed;
    bool is_ours = l->is_reserved || sherd_client_is_key(sherd_key_within(listed->key));

    l->stalled_us = 0;
    sherd_position_set(&l->position, SHERD_ORDERED_AFTER, listed->key);
    if (listed->answers.count == 0 || !is_ours) return;
    sherd_probe_begin(&l->probe,
                      sherd_map_find(sherd_engine_map(l->engine), listed->key, listed->key_hash),
                      listed);
    /* Whether chunks are lost matters only for a key that is shown. */
    if (l->probe.state == SHERD_PROBE_STATS_CHUNKS &&
        (l->buffer.count == l->wanted || sherd_ordered_common_prefix(&l->query, listed->key) != 0))
        l->probe.state = SHERD_PROBE_FOUND;
}

/* The position is behind the key that the probe has found. */
static void add_item(struct sherd_lister *l)
{
    struct sherd_scanned item = l->probe.found;
    struct sherd_version version = l->probe.version;

    pass_item(l, &l->position);
    if (l->position.start == SHERD_ORDERED_PAST) {
        item = (struct sherd_scanned){.key = sherd_key_of_caller(sherd_position_key(&l->position)),
                                      .is_prefix = true};
        version = (struct sherd_version){0};
    }
    if (sherd_page_buffer_add(&l->buffer, &item, version) < 0) {
        l->failure = SHERD_NO_MEMORY;
        return;
    }
    sherd_position_set(&l->handed_out, l->position.start, sherd_position_key(&l->position));

    struct sherd_list_item *added = &l->items[l->buffer.count - 1];

    *added = (struct sherd_list_item){.size = item.size,
                                      .version = version,
                                      .is_lost = item.is_lost,
                                      .is_prefix = item.is_prefix};
    if (!item.is_prefix && !item.is_lost)
        sherd_page_values_add(&l->values, l->engine, &l->listed, added);
}

/* Returns false while the probe waits. */
static bool collect_key(struct sherd_lister *l)
{
    struct sherd_probe *p = &l->probe;

    if (!sherd_probe_step(p)) return false;
    if (p->state == SHERD_PROBE_FAILED)
        l->failure = p->outcome;
    else if (p->state == SHERD_PROBE_FOUND && l->buffer.count == l->wanted)
        l->is_complete = l->has_more = true;
    else if (p->state == SHERD_PROBE_FOUND)
        add_item(l);
    p->state = SHERD_PROBE_IDLE;
    return true;
}

/* Returns false while the merge waits. */
static bool merge_on(struct sherd_lister *l)
{
    if (!l->merge) return open_merge(l);

    enum sherd_merge_state state = sherd_merge_next(l->merge, &l->listed);

    switch (state) {
    case SHERD_MERGE_WAIT: (void)stalled_for_us(l); return false;
    case SHERD_MERGE_KEY: take_key(l); break;
    case SHERD_MERGE_END: l->is_complete = true; break;
    default: break_off(l, state);
    }
    return true;
}

/* Goes on as far as it can, and returns true if the page is complete. */
static bool fill_page(void *context)
{
    struct sherd_lister *l = context;

    l->failure = check_namespace(l);
    while (l->failure == SHERD_OK && !l->is_complete)
        if (!(l->probe.state != SHERD_PROBE_IDLE ? collect_key(l) : merge_on(l))) return false;
    return true;
}

static void hand_out(void *context)
{
    struct sherd_lister *l = context;
    enum sherd_outcome outcome =
        l->failure == SHERD_OK && l->has_met_loss ? SHERD_LOST : l->failure;

    close_merge(l);
    sherd_probe_fini(&l->probe);
    l->probe.state = SHERD_PROBE_IDLE;
    sherd_page_buffer_seal(&l->buffer);
    for (size_t i = 0; i < l->buffer.count; i++)
        l->items[i].key = l->buffer.keys[i].key;
    sherd_page_values_seal(&l->values, l->items, l->buffer.count);
    *l->page = (struct sherd_list_page){
        .items = l->items, .count = l->buffer.count, .has_more = l->has_more};
    l->page = NULL;
    /* A caller that is told UNSUPPORTED goes on with a scan, which counts itself. */
    l->has_outcome |= outcome != SHERD_UNSUPPORTED;
    if (outcome != SHERD_OK) l->outcome = outcome;
    l->done(l->context, outcome);
}

static void begin_page(struct sherd_lister *l)
{
    l->position = l->handed_out;
    l->is_complete = is_outside(l, l->options.prefix);
    sherd_engine_set_alarm(l->engine, &l->alarm, UINT64_MAX);
}

static void on_map(void *context)
{
    struct sherd_lister *l = context;

    l->failure = sherd_engine_map_outcome(l->engine);
    if (l->failure == SHERD_OK) l->failure = check_namespace(l);
    if (l->failure != SHERD_OK) {
        hand_out(l);
        return;
    }
    begin(l, namespace_of(l));
    begin_page(l);
}

/* ---- the public functions ---- */

static struct sherd_bytes copy_text(uint8_t **at, const void *data, size_t size)
{
    struct sherd_bytes copy = {*at, size};

    *at = sherd_bytes_put(*at, (struct sherd_bytes){data, size});
    return copy;
}

int sherd_list_begin(struct sherd_client *c, const struct sherd_list_options *options,
                     struct sherd_lister **out)
{
    bool is_reserved = sherd_ns_is_reserved(options->ns);
    size_t key_max = is_reserved ? SHERD_RESERVED_KEY_MAX : SHERD_KEY_MAX;
    size_t after_size = MIN(options->after.size, key_max); /* no key lies in between */

    *out = NULL;
    if (options->prefix.size > key_max || sherd_ns_number(options->ns) > UINT16_MAX ||
        options->delimiter.size > SHERD_LIST_DELIMITER_MAX)
        return -EINVAL;

    struct sherd_lister *l =
        calloc(1, sizeof(*l) + options->prefix.size + after_size + options->delimiter.size);

    if (!l) return -ENOMEM;

    uint8_t *at = l->texts;

    l->client = l->probe.client = c;
    l->engine = sherd_client_engine(c);
    l->is_reserved = is_reserved;
    l->options.with_values = options->with_values;
    l->options.ns = sherd_ns_number(options->ns);
    l->options.prefix = copy_text(&at, options->prefix.data, options->prefix.size);
    l->options.after = copy_text(&at, options->after.data, after_size);
    l->options.delimiter = copy_text(&at, options->delimiter.data, options->delimiter.size);
    l->begun_us = sherd_clock_now_us();
    l->alarm = (struct sherd_alarm){.ring = hand_out, .is_ready = fill_page, .context = l};
    *out = l;
    return 0;
}

int sherd_list_submit(struct sherd_lister *l, size_t count, struct sherd_list_page *page,
                      sherd_done_fn *done, void *context)
{
    if (!done || !page || count == 0 || count > SHERD_LIST_PAGE_MAX) return -EINVAL;
    if (l->page) return -EBUSY;

    struct sherd_list_item *items = reallocarray(l->items, count, sizeof(*items));

    if (!items) return -ENOMEM;
    l->items = items;
    sherd_page_buffer_clear(&l->buffer);
    sherd_page_values_begin(&l->values, l->options.with_values ? count : 0);
    l->page = page;
    l->wanted = count;
    l->failure = SHERD_OK;
    l->has_more = l->has_met_loss = l->has_failed = false;
    l->stalled_us = 0;
    l->done = done;
    l->context = context;
    if (l->number != 0)
        begin_page(l);
    else
        sherd_engine_await_map(l->engine, &l->map_wait, sherd_client_timeout_ms(l->client), on_map,
                               l);
    return 0;
}

void sherd_list_end(struct sherd_lister *l)
{
    if (!l) return;
    if (l->has_outcome)
        sherd_engine_count(l->engine, l->number != 0 ? l->number : l->options.ns, SHERD_USAGE_SCAN,
                           l->outcome, l->begun_us);
    sherd_engine_cancel_wait(l->engine, &l->map_wait);
    sherd_engine_cancel_alarm(l->engine, &l->alarm);
    close_merge(l);
    sherd_probe_fini(&l->probe);
    sherd_page_buffer_fini(&l->buffer);
    sherd_page_values_fini(&l->values);
    free(l->items);
    free(l);
}
