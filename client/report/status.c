#include "client/report/status.h"

#include <string.h>

#include "client/report/keeper_view.h"
#include "client/report/verdict.h"

/* An idle node still reports the figures of its last task. */
static bool has_task(const struct report_node *node)
{
    const char *task =
        json_string_value(json_object_get(json_object_get(node->stats, "recovery"), "task"));

    return task != NULL && strcmp(task, "idle") != 0;
}

struct report_recovery report_status_recovery(const struct report_health *h)
{
    struct report_recovery sum = {0};

    for (size_t i = 0; i < h->count; i++) {
        if (strcmp(h->nodes[i].state, "up") == 0 || !has_task(&h->nodes[i])) continue;
        sum.done += h->nodes[i].done;
        sum.total += h->nodes[i].total;
        sum.done_bytes += h->nodes[i].done_bytes;
    }
    return sum;
}

static json_t *json_of_nodes(const struct report_health *h)
{
    json_t *list = json_array();

    for (size_t i = 0; h->has_ids && i < h->count; i++) {
        const struct report_node *node = &h->nodes[i];

        if (node->is_removed) continue;
        json_array_append_new(list,
                              json_pack("{s:i, s:o, s:o, s:s, s:I, s:I}", "id", (int)i, "endpoint",
                                        report_json_text(node->info.endpoint), "zone",
                                        report_json_text(node->info.zone), "state", node->state,
                                        "lost_forgotten", (json_int_t)node->forgotten, "lost_kept",
                                        (json_int_t)node->kept));
    }
    return list;
}

static json_t *json_of_cluster(const struct report_health *h)
{
    const struct sherd_cluster_info *info = &h->info;
    json_t *degraded = h->is_degraded_known ? json_integer((json_int_t)h->degraded) : json_null();

    return json_pack("{s:i, s:i, s:I, s:I, s:i, s:o, s:i, s:i, s:i, s:i, s:i, s:i}", "k",
                     (int)info->k, "m", (int)info->m, "map_version", (json_int_t)info->map_version,
                     "live_version", (json_int_t)report_health_live(h), "partitions",
                     (int)info->partitions, "degraded", degraded, "degraded_in_map",
                     (int)info->degraded, "learning", (int)info->learning, "unclean",
                     (int)info->unclean, "lost", (int)info->lost, "unwritable",
                     (int)h->outage.unwritable, "unreadable", (int)h->outage.unreadable);
}

static json_t *json_of_keeper(const json_t *keeper)
{
    if (keeper == NULL) return json_null();
    return json_pack("{s:O?, s:O?, s:O?, s:O?}", "node", json_object_get(keeper, "node"),
                     "endpoint", json_object_get(keeper, "endpoint"), "backend",
                     json_object_get(keeper, "backend"), "can_fail_over",
                     json_object_get(keeper, "can_fail_over"));
}

static json_t *json_of_verdict(const struct report_health *h)
{
    struct report_verdict verdict = report_verdict_of(h);

    return json_pack("{s:s, s:s, s:s, s:s, s:s}", "level", verdict.level, "summary",
                     verdict.summary, "data", verdict.data.word, "reads", verdict.reads.word,
                     "writes", verdict.writes.word);
}

static json_t *json_of_at_quota(const struct report_space *spaces, size_t count)
{
    json_t *names = json_array();

    for (size_t i = 0; i < count; i++)
        if (report_space_is_at_quota(&spaces[i]))
            json_array_append_new(names, json_string(spaces[i].ns.name));
    return names;
}

static json_t *json_of_origin_writes(const struct report_health *h)
{
    return json_pack("{s:I, s:I, s:I}", "failing", (json_int_t)h->origin_writes.failing, "refused",
                     (json_int_t)h->origin_writes.refused, "lost",
                     (json_int_t)h->origin_writes.lost);
}

json_t *report_status_json(const struct report_health *h, const struct report_space *spaces,
                           size_t count, const struct sherd_user *viewer)
{
    return json_pack(
        "{s:b, s:o, s:o, s:I, s:b, s:I, s:I, s:o, s:o, s:o, s:o, s:o, s:O?, s:o}", "healthy",
        (int)report_health_is_good(h), "problems", report_problems_texts(&h->problems, viewer),
        "cluster", json_of_cluster(h), "bytes_held", (json_int_t)h->bytes, "lost_values_exact",
        (int)h->losses.is_exact, "lost_values", (json_int_t)h->losses.values, "damaged_shards",
        (json_int_t)h->damaged, "keeper", json_of_keeper(h->keeper), "nodes", json_of_nodes(h),
        "verdict", json_of_verdict(h), "next_steps", report_problems_next_steps(&h->problems),
        "at_quota", json_of_at_quota(spaces, count), "etcd", report_keeper_view_etcd(h),
        "origin_writes", json_of_origin_writes(h));
}
