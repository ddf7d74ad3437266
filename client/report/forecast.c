#include "client/report/forecast.h"

#include <sherd/nodes.h>
#include <string.h>
#include <sys/param.h>

#include "client/report/space.h"

static const char *const fates[] = {
    [SHERD_FATE_WORKS] = "works",
    [SHERD_FATE_READ_ONLY] = "read_only",
    [SHERD_FATE_UNREADABLE] = "unreadable",
    [SHERD_FATE_LOST] = "lost",
};

bool report_forecast_choose_zone(const struct sherd_client *client, const char *zone,
                                 bool *is_chosen)
{
    struct sherd_member_info info;
    bool is_found = false;

    for (uint16_t i = 0; sherd_member_describe(client, i, &info); i++)
        if (info.state != SHERD_MEMBER_REMOVED && strcmp(info.zone, zone) == 0)
            is_found = is_chosen[i] = true;
    return is_found;
}

int report_forecast_ask(const struct report_health *h, struct report_forecast *f,
                        enum sherd_outcome *outcome)
{
    const json_t *candidates = json_object_get(h->keeper, "candidates");
    struct report_space spaces[SHERD_NS_MAX];

    for (size_t i = 0; i < json_array_size(candidates); i++) {
        json_int_t id = json_integer_value(json_array_get(candidates, i));

        if (id >= 0 && id < SHERD_WHATIF_NODES) f->question.can_be_keeper[id] = true;
    }

    int rc = sherd_whatif(h->source.client, &f->question, outcome, &f->result);

    if (rc != 0 || *outcome != SHERD_OK) return rc;

    size_t count = report_space_sum(h, spaces);

    for (size_t i = 0; i < f->result.namespace_count; i++) {
        const struct sherd_whatif_ns *ns = &f->result.namespaces[i];

        f->rebuilt_bytes[i] = report_space_of_slots(spaces, count, ns->name, ns->rebuilt_slots);
        f->all_rebuilt_bytes += f->rebuilt_bytes[i];
    }
    return 0;
}

const char *report_forecast_summary(const struct sherd_whatif_result *r)
{
    enum sherd_fate at_once = SHERD_FATE_WORKS;
    bool pauses = false;

    for (size_t i = 0; i < r->namespace_count; i++) {
        at_once = MAX(at_once, r->namespaces[i].at_once);
        pauses |= r->namespaces[i].pauses;
    }
    if (r->is_safe && pauses)
        return "safe: every namespace would work, but some writes would wait for a few seconds";
    if (r->is_safe) return "safe: every namespace could be read and written throughout";
    if (at_once == SHERD_FATE_LOST) return "not safe: data would be lost";
    if (at_once == SHERD_FATE_UNREADABLE) return "not safe: some reads and writes would fail";
    return "not safe: some writes would fail until nodes are back";
}

static json_t *json_of_nodes(const bool *nodes)
{
    json_t *out = json_array();

    for (int i = 0; i < SHERD_WHATIF_NODES; i++)
        if (nodes[i]) json_array_append_new(out, json_integer(i));
    return out;
}

json_t *report_forecast_json(const struct report_forecast *f)
{
    const struct sherd_whatif_result *r = &f->result;
    json_t *rows = json_array();

    for (size_t i = 0; i < r->namespace_count; i++) {
        const struct sherd_whatif_ns *ns = &r->namespaces[i];

        json_array_append_new(
            rows,
            json_pack("{s:s, s:s, s:s, s:i, s:i, s:i, s:I, s:I, s:b}", "name", ns->name, "at_once",
                      fates[ns->at_once], "later", fates[ns->later], "partitions", ns->partitions,
                      "failing_at_once", ns->failing_at_once, "failing_later", ns->failing_later,
                      "rebuilt_slots", (json_int_t)ns->rebuilt_slots, "rebuilt_bytes",
                      (json_int_t)f->rebuilt_bytes[i], "pauses", ns->pauses));
    }
    return json_pack("{s:b, s:o, s:o, s:b, s:b, s:I, s:o}", "safe", r->is_safe, "nodes",
                     json_of_nodes(f->question.is_chosen), "already_down",
                     json_of_nodes(r->is_down), "keeper_remains", r->has_keeper, "marks_out",
                     r->marks_out, "rebuilt_bytes", (json_int_t)f->all_rebuilt_bytes, "namespaces",
                     rows);
}
