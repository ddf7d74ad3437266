#include "client/report/usage.h"

size_t report_usage_tiers(const struct report_node *node, struct report_tier out[2])
{
    if (node->stats == NULL) return 0;
    out[0] = (struct report_tier){report_node_main_tier(node), node->bytes, node->bytes_max,
                                  node->is_full};
    out[1] = (struct report_tier){"memory", node->memory.bytes, node->memory.bytes_max,
                                  node->memory.is_full};
    return node->memory.is_used ? 2 : 1;
}

const char *report_usage_kind(const struct sherd_ns *ns)
{
    return ns->kind == SHERD_NS_CACHE ? "cache" : "store";
}

const char *report_usage_tier(const struct sherd_ns *ns)
{
    return ns->tier == SHERD_NS_DISK ? "disk" : "memory";
}

static json_t *json_of_figure(const struct report_space *space, uint64_t figure)
{
    return space->is_known ? json_integer((json_int_t)figure) : json_null();
}

static json_t *json_of_figures(const struct report_space *space)
{
    return json_pack("{s:o, s:o, s:I, s:b}", "keys", json_of_figure(space, space->keys),
                     "stored_bytes", json_of_figure(space, space->stored_bytes), "held_bytes",
                     (json_int_t)space->held_bytes, "exact", (int)space->is_exact);
}

static json_t *json_of_space(const struct report_space *space)
{
    const struct sherd_ns *ns = &space->ns;
    json_t *out =
        json_pack("{s:s, s:s, s:s, s:I, s:b}", "name", ns->name, "kind", report_usage_kind(ns),
                  "tier", report_usage_tier(ns), "quota_bytes", (json_int_t)ns->quota_bytes,
                  "at_quota", (int)report_space_is_at_quota(space));

    json_object_update_new(out, json_of_figures(space));
    return out;
}

static json_t *json_of_node(const struct report_node *node, size_t id)
{
    json_t *out = json_pack("{s:i, s:b}", "id", (int)id, "answers", node->stats != NULL);
    struct report_tier tiers[2];

    for (size_t i = 0, count = report_usage_tiers(node, tiers); i < count; i++)
        json_object_set_new(out, tiers[i].name,
                            json_pack("{s:I, s:I, s:b}", "used_bytes",
                                      (json_int_t)tiers[i].used_bytes, "capacity_bytes",
                                      (json_int_t)tiers[i].capacity_bytes, "full",
                                      tiers[i].is_full));
    return out;
}

struct report_space report_usage_total(const struct report_space *spaces, size_t count)
{
    struct report_space total = {.is_exact = true, .is_known = true};

    for (const struct report_space *s = spaces; s < spaces + count; s++) {
        total.keys += s->keys;
        total.stored_bytes += s->stored_bytes;
        total.held_bytes += s->held_bytes;
        total.is_exact &= s->is_exact;
        total.is_known &= s->is_known;
    }
    return total;
}

json_t *report_usage_json(const struct report_health *h, const struct report_space *spaces,
                          size_t count)
{
    struct report_space total = report_usage_total(spaces, count);
    json_t *rows = json_array(), *nodes = json_array();

    for (size_t i = 0; i < count; i++)
        json_array_append_new(rows, json_of_space(&spaces[i]));
    for (size_t i = 0; i < h->count; i++)
        if (!h->nodes[i].is_removed) json_array_append_new(nodes, json_of_node(&h->nodes[i], i));
    return json_pack("{s:o, s:o, s:o}", "namespaces", rows, "total", json_of_figures(&total),
                     "nodes", nodes);
}
