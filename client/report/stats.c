#include "client/report/stats.h"

#include <stdlib.h>
#include <string.h>

uint64_t report_stats_number(const json_t *object, const char *outer, const char *name)
{
    const json_t *place = outer != NULL ? json_object_get(object, outer) : object;
    json_int_t value = json_integer_value(json_object_get(place, name));

    return value > 0 ? (uint64_t)value : 0;
}

json_t *report_stats_take(char *text)
{
    json_t *stats = text != NULL ? json_loads(text, 0, NULL) : NULL;

    free(text);
    return stats;
}

const json_t *report_keeper_node(const json_t *keeper, size_t id)
{
    return json_array_get(json_object_get(keeper, "nodes"), id);
}

bool report_keeper_node_is(const json_t *node, const char *state)
{
    const char *said = json_string_value(json_object_get(node, "state"));

    return said != NULL && strcmp(said, state) == 0;
}

static bool is_heard(const json_t *node) { return report_keeper_node_is(node, "up"); }

const char *report_keeper_refusal(const json_t *node)
{
    return is_heard(node) ? NULL : json_string_value(json_object_get(node, "refused"));
}

size_t report_node_count(const struct sherd_client *client)
{
    struct sherd_node_info info;
    uint16_t count = 0;

    while (count < SHERD_NODES_MAX && sherd_node_describe(client, count, &info))
        count++;
    return count;
}
