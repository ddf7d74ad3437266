#include "client/api/list/merge.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/param.h>

#include "client/api/list/source.h"
#include "client/engine/maps.h"

enum {
    SPARE_RECORDS = 16,     /* beyond a node's share, so that chance costs no second round trip */
    LATER_RECORDS_MIN = 64, /* the first page has not sufficed, so many records do not count */
};

/* What a node's page says of one partition. */
struct vote {
    uint32_t slots; /* one, or none if the page does not count */
    struct sherd_fence fence;
};

struct voter {
    struct sherd_source source;
    struct vote *votes; /* one for each partition of the namespace */
    bool is_lagging;
};

struct sherd_merge {
    struct sherd_engine *engine;
    struct sherd_merge_options options;
    uint64_t map_version;
    uint16_t first, partitions;
    bool is_checked; /* the pages at hand are known to suffice */
    bool has_passed_slow;
    struct vote *votes;
    size_t count;
    struct voter voters[];
};

static const struct sherd_partition *partition_at(const struct sherd_merge *m, unsigned part)
{
    return sherd_map_partition(sherd_engine_map(m->engine), m->first + part);
}

/* ---- whose answers count ---- */

static void take_votes(struct sherd_merge *m, struct voter *v)
{
    struct sherd_ordered_holding h = {0};

    memset(v->votes, 0, m->partitions * sizeof(*v->votes));
    for (size_t at = 0; sherd_ordered_page_next_holding(&v->source.page, &at, &h);) {
        unsigned part = (unsigned)h.partition - m->first;

        if (part >= m->partitions || h.slot >= SHERD_SLOTS_MAX) continue;

        const struct sherd_partition *p = partition_at(m, part);

        if (h.epoch > p->epoch) v->source.has_other_map = true;
        if (h.epoch == p->epoch && !p->lost && sherd_slots_has(p->voters, h.slot) &&
            p->node[h.slot] == v->source.node)
            v->votes[part] = (struct vote){sherd_slot(h.slot), h.fence};
    }
    v->source.has_new_page = false;
}

/* A node whose page is on the way is expected to speak for the slots that the map gives it. */
static uint32_t slots_of(const struct sherd_merge *m, const struct voter *v, unsigned part)
{
    if (v->source.state == SHERD_SOURCE_FAILED || v->is_lagging) return 0;
    if (v->source.state != SHERD_SOURCE_WAITING) return v->votes[part].slots;

    const struct sherd_partition *p = partition_at(m, part);
    int slot = sherd_partition_slot_of(p, v->source.node);

    return slot < 0 ? 0 : sherd_slot((uint8_t)slot) & p->voters;
}

/* A key that nobody shows may exist nevertheless, if those who are not heard may hold it. */
static bool hears_enough(const struct sherd_merge *m)
{
    uint64_t now_ms = sherd_engine_turn_time_ms(m->engine);

    for (unsigned part = 0; part < m->partitions; part++) {
        const struct sherd_partition *p = partition_at(m, part);
        uint32_t heard = 0;

        for (size_t i = 0; i < m->count; i++)
            heard |= slots_of(m, &m->voters[i], part);
        if (!p->lost && !sherd_choose_is_absent(p, heard, now_ms)) return false;
    }
    return true;
}

/* Gives up the awaited nodes that are late, or slow too, if the others suffice. Otherwise each page
 * would take as long as the slowest node. */
static bool pass_laggards(struct sherd_merge *m, bool passes_slow)
{
    bool has_any = false, has_slow = false;

    for (struct voter *v = m->voters; v < m->voters + m->count; v++) {
        if (v->source.state != SHERD_SOURCE_WAITING) continue;

        bool is_late = !sherd_engine_is_reachable(m->engine, v->source.node);

        v->is_lagging = is_late || (passes_slow && sherd_engine_is_slow(m->engine, v->source.node));
        has_any |= v->is_lagging;
        has_slow |= v->is_lagging && !is_late;
    }
    if (!has_any) return false;

    /* If it fails for want of a late node, the next merge asks the slow ones. */
    bool passes = (m->has_passed_slow && !has_slow) || hears_enough(m);

    for (struct voter *v = m->voters; v < m->voters + m->count; v++) {
        if (passes && v->is_lagging) sherd_source_give_up(&v->source);
        v->is_lagging = false;
    }
    m->has_passed_slow |= passes && has_slow;
    return passes;
}

static enum sherd_merge_state explain_failure(const struct sherd_merge *m)
{
    enum sherd_merge_state state = SHERD_MERGE_FAILED;

    for (const struct voter *v = m->voters; v < m->voters + m->count; v++) {
        if (v->source.has_other_map) sherd_engine_refresh(m->engine);
        if (v->source.is_denied) state = SHERD_MERGE_DENIED;
        if (v->source.is_building && state == SHERD_MERGE_FAILED) state = SHERD_MERGE_BUILDING;
    }
    return state;
}

/* ---- keys ---- */

/* Brings every source to the position. Returns false while a page is on the way. */
static bool follow(struct sherd_merge *m)
{
    bool waits = false;

    for (struct voter *v = m->voters; v < m->voters + m->count; v++) {
        struct sherd_source *s = &v->source;
        enum sherd_source_state before = s->state;

        if (s->has_new_page) take_votes(m, v);
        sherd_source_follow(s, m->options.position);
        if (before == SHERD_SOURCE_NEW) s->query.count = MAX(s->query.count, LATER_RECORDS_MIN);
        if (s->state == SHERD_SOURCE_WAITING ||
            (s->state == SHERD_SOURCE_FAILED && before != SHERD_SOURCE_FAILED))
            m->is_checked = false;
        waits |= s->state == SHERD_SOURCE_WAITING;
    }
    return !waits;
}

static const struct sherd_source *lowest_of(const struct sherd_merge *m)
{
    const struct sherd_source *lowest = NULL;

    for (const struct voter *v = m->voters; v < m->voters + m->count; v++)
        if (v->source.state == SHERD_SOURCE_HEAD &&
            (!lowest || sherd_position_compare_keys(v->source.item.key, lowest->item.key) < 0))
            lowest = &v->source;
    return lowest;
}

/* A voter whose page passes the key by has answered that it holds nothing. */
static void fold(const struct sherd_merge *m, unsigned part, struct sherd_listed *out)
{
    for (const struct voter *v = m->voters; v < m->voters + m->count; v++) {
        const struct sherd_source *s = &v->source;
        uint32_t slots = slots_of(m, v, part);

        if (slots == 0) continue;

        bool has_key = s->state == SHERD_SOURCE_HEAD &&
                       sherd_position_compare_keys(s->item.key, out->key) == 0;

        sherd_answers_add_fence(&out->answers, v->votes[part].fence, has_key);
        sherd_answers_add(&out->answers, sherd_slots_first(slots), s->item.entries,
                          has_key ? s->item.count : 0);
        if (has_key)
            sherd_listed_take_shard(out, sherd_slots_first(slots),
                                    &s->item.entries[s->item.count - 1]);
    }
}

/* To ask the slow nodes after all takes one round trip a page, and to read keys one for each. */
static bool misses_slow(const struct sherd_merge *m, unsigned part, const struct sherd_listed *key)
{
    struct sherd_choice choice;

    if (!m->has_passed_slow || key->answers.count == 0) return false;
    sherd_choose(partition_at(m, part), &key->answers, sherd_engine_turn_time_ms(m->engine),
                 &choice);
    return choice.verdict == SHERD_CHOICE_WAIT;
}

enum sherd_merge_state sherd_merge_next(struct sherd_merge *m, struct sherd_listed *out)
{
    const struct sherd_map *map = sherd_engine_map(m->engine);

    if (map->version != m->map_version) return SHERD_MERGE_STALE;
    while (!follow(m))
        if (!(m->options.passes_slow && pass_laggards(m, true)) && !pass_laggards(m, false))
            return SHERD_MERGE_WAIT;
    if (!m->is_checked && !hears_enough(m)) return explain_failure(m);
    m->is_checked = true;

    const struct sherd_source *lowest = lowest_of(m);

    if (!lowest) return SHERD_MERGE_END;
    out->key = lowest->item.key;
    out->key_hash = sherd_maps_hash_key(map, out->key);
    out->answers = sherd_answers_in(out->seen, SHERD_SEEN_MAX);

    unsigned part = (unsigned)sherd_map_partition_of(map, out->key, out->key_hash) - m->first;

    if (part < m->partitions) fold(m, part, out);
    return misses_slow(m, part, out) ? SHERD_MERGE_FAILED : SHERD_MERGE_KEY;
}

/* ---- opening ---- */

/* Counts the partitions in which each node votes, and returns the number of nodes that do. */
static size_t count_votes(const struct sherd_map *map, const struct sherd_namespace *ns,
                          uint16_t held[SHERD_NODES_MAX])
{
    size_t count = 0;

    for (unsigned part = 0; part < ns->partitions; part++) {
        const struct sherd_partition *p = sherd_map_partition(map, ns->first + part);

        for (uint32_t rest = p->lost ? 0 : p->voters; rest != 0; rest &= rest - 1)
            count += held[p->node[sherd_slots_first(rest)]]++ == 0;
    }
    return count;
}

/* A node holds only its share of the keys, but perhaps some of every common prefix. */
static uint16_t records_for(const struct sherd_merge *m, uint16_t held)
{
    size_t count = m->options.count, share = count * held / m->partitions;

    if (m->options.delimiter.size == 0) count = MIN(count, share + share / 4 + SPARE_RECORDS);
    return (uint16_t)count;
}

/* In a large cluster, the spare records of all nodes outnumber those of a short page. */
static void ask_for_values(struct sherd_merge *m, const struct sherd_namespace *ns)
{
    size_t asked = 0, needed = m->options.count * (ns->k + ns->m);

    for (size_t i = 0; i < m->count; i++)
        asked += m->voters[i].source.query.count;
    for (size_t i = 0; i < m->count && asked <= 2 * needed; i++)
        m->voters[i].source.query.value_max = m->options.value_max;
}

int sherd_merge_open(struct sherd_engine *e, const struct sherd_namespace *ns,
                     const struct sherd_merge_options *options, struct sherd_merge **out)
{
    const struct sherd_map *map = sherd_engine_map(e);
    uint16_t held[SHERD_NODES_MAX] = {0};
    size_t count = count_votes(map, ns, held);
    struct sherd_merge *m = calloc(1, sizeof(*m) + count * sizeof(m->voters[0]));
    struct vote *votes = calloc(count * ns->partitions + 1, sizeof(*votes));

    *out = NULL;
    if (!m || !votes) {
        free(m);
        free(votes);
        return -ENOMEM;
    }
    m->engine = e;
    m->options = *options;
    m->map_version = map->version;
    m->first = ns->first;
    m->partitions = ns->partitions;
    m->votes = votes;
    for (uint16_t node = 0; node < map->node_count; node++) {
        if (held[node] == 0) continue;

        struct voter *v = &m->voters[m->count];

        v->votes = votes + m->count++ * ns->partitions;
        v->source.engine = e;
        v->source.node = node;
        v->source.timeout_ms = options->timeout_ms;
        v->source.query = (struct sherd_ordered_query){.prefix = options->prefix,
                                                       .delimiter = options->delimiter,
                                                       .count = records_for(m, held[node])};
    }
    ask_for_values(m, ns);
    *out = m;
    return 0;
}

void sherd_merge_close(struct sherd_merge *m)
{
    if (!m) return;
    for (size_t i = 0; i < m->count; i++)
        sherd_source_fini(&m->voters[i].source);
    free(m->votes);
    free(m);
}
