#include "client/report/space.h"

#include <string.h>

/* Each node enforces its own share of a quota, so some writes are refused a little below it. */
enum { AT_QUOTA_PERCENT = 90 };

static const json_t *row_of(const struct report_node *node, const char *name)
{
    const json_t *rows = json_object_get(node->stats, "namespaces");

    for (size_t i = 0; i < json_array_size(rows); i++) {
        const char *found = json_string_value(json_object_get(json_array_get(rows, i), "name"));

        if (found != NULL && strcmp(found, name) == 0) return json_array_get(rows, i);
    }
    return NULL;
}

static uint64_t sum_of(const struct report_health *h, const char *name, const char *outer,
                       const char *field)
{
    uint64_t sum = 0;

    for (size_t i = 0; i < h->count; i++)
        sum += report_stats_number(row_of(&h->nodes[i], name), outer, field);
    return sum;
}

static bool is_shown(const struct report_health *h, const char *name)
{
    for (size_t i = 0; i < h->count; i++)
        if (row_of(&h->nodes[i], name) != NULL) return true;
    return false;
}

/* Returns value * times / parts, rounded, and at most what JSON can hold. */
static uint64_t scale(uint64_t value, uint64_t times, uint64_t parts)
{
    double result = (double)value * (double)times / (double)parts + 0.5;

    return result < (double)INT64_MAX ? (uint64_t)result : INT64_MAX;
}

static struct report_space space_of(const struct report_health *h, const struct sherd_ns *ns)
{
    uint64_t slots = sum_of(h, ns->name, "voter", "slots");
    struct report_space space = {
        .ns = *ns, .held_bytes = sum_of(h, ns->name, NULL, "held_bytes"), .is_known = slots != 0};

    if (!space.is_known) return space;
    space.is_exact = slots == (uint64_t)ns->partitions * (uint64_t)(ns->k + ns->m);
    if (space.is_exact) {
        space.keys = sum_of(h, ns->name, NULL, "keys");
        space.stored_bytes = sum_of(h, ns->name, NULL, "stored_bytes");
    } else {
        space.keys = scale(sum_of(h, ns->name, "voter", "shards"), ns->partitions, slots);
        space.stored_bytes =
            scale(sum_of(h, ns->name, "voter", "bytes"), (uint64_t)ns->partitions * ns->k, slots);
    }
    return space;
}

size_t report_space_sum(const struct report_health *h, struct report_space out[SHERD_NS_MAX])
{
    struct sherd_ns all[SHERD_NS_MAX];
    enum sherd_outcome outcome = SHERD_OK;
    size_t count = 0, shown = 0;

    if (!h->has_info || sherd_ns_list(h->source.client, all, &count, &outcome) != 0) return 0;
    for (size_t i = 0; i < count; i++)
        if (all[i].engine == SHERD_NS_EC && is_shown(h, all[i].name))
            out[shown++] = space_of(h, &all[i]);
    return shown;
}

uint64_t report_space_of_slots(const struct report_space *spaces, size_t count, const char *name,
                               uint64_t slots)
{
    for (const struct report_space *space = spaces; space < spaces + count; space++) {
        uint64_t data_slots = (uint64_t)space->ns.partitions * space->ns.k;

        if (data_slots != 0 && strcmp(space->ns.name, name) == 0)
            return scale(space->stored_bytes, slots, data_slots);
    }
    return 0;
}

uint64_t report_space_quota_percent(const struct report_space *space)
{
    return space->ns.quota_bytes != 0 ? scale(space->stored_bytes, 100, space->ns.quota_bytes) : 0;
}

bool report_space_is_at_quota(const struct report_space *space)
{
    return space->ns.kind == SHERD_NS_STORE &&
           report_space_quota_percent(space) >= AT_QUOTA_PERCENT;
}
