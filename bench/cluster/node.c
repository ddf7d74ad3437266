/* node.c - what the nodes of a cluster say of themselves. */
#include "bench/cluster/node.h"

#include <errno.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "bench/bench.h"

enum { STATS_TIMEOUT_MS = 2000 };

int bench_node_client(const char *conf, struct sherd_client **out)
{
    struct sherd_options options = {.conf = conf, .timeout_ms = STATS_TIMEOUT_MS};
    char error[512] = "";
    int rc = sherd_open(&options, out, error, sizeof(error));

    if (rc < 0) return bench_fail(BENCH_ENVIRONMENT, "%s", error[0] ? error : strerror(-rc));
    return 0;
}

int bench_node_map(struct sherd_client *client, struct sherd_cluster_info *out)
{
    enum sherd_outcome outcome = SHERD_NO_QUORUM;

    if (sherd_cluster_describe(client, &outcome, out) == 0 && outcome == SHERD_OK) return 0;
    return bench_fail(BENCH_ENVIRONMENT, "no map of the cluster");
}

enum sherd_outcome bench_node_find(const char *conf, const char *ns, const struct bench_key *key)
{
    struct sherd_options options = {.conf = conf, .ns = ns, .timeout_ms = STATS_TIMEOUT_MS};
    struct sherd_op op = {
        .kind = SHERD_OP_LOOK, .key = {key->text, key->size}
    };
    struct sherd_client *client = NULL;
    char error[512];
    int rc = sherd_open(&options, &client, error, sizeof(error));

    if (rc == 0) rc = sherd_run(client, &op);
    sherd_close(client);
    return rc < 0 ? SHERD_NO_CLUSTER : op.outcome;
}

static uint64_t number_at(const json_t *object, const char *group, const char *name)
{
    return (uint64_t)json_integer_value(json_object_get(json_object_get(object, group), name));
}

static int read_node(const char *text, struct bench_node *out)
{
    json_t *json = json_loads(text, 0, NULL);
    const char *incarnation = json_string_value(json_object_get(json, "incarnation"));

    if (json == NULL || incarnation == NULL) {
        json_decref(json);
        return -EBADMSG;
    }
    *out = (struct bench_node){
        .voting = number_at(json, "partitions", "voting"),
        .learning = number_at(json, "partitions", "learning"),
        .unclean = number_at(json, "partitions", "unclean"),
        .sealing = number_at(json, "partitions", "sealing"),
        .bytes = number_at(json, "store", "bytes"),
        .shards = number_at(json, "store", "shards"),
        .shard_bytes = number_at(json, "store", "shard_bytes"),
        .undecided = number_at(json, "store", "undecided"),
        .to_repair = number_at(json, "recovery", "backlog") +
                     (uint64_t)json_integer_value(json_object_get(json, "repair_list")),
        .rebuilt_keys = number_at(json, "recovery", "rebuilt_keys"),
        .rebuilt_bytes = number_at(json, "recovery", "rebuilt_bytes"),
        .uptime_ms = (uint64_t)json_integer_value(json_object_get(json, "uptime_ms")),
        .cpu_us = (uint64_t)json_integer_value(json_object_get(json, "cpu_us")),
        .bytes_in = number_at(json, "counters", "bytes_in"),
        .bytes_out = number_at(json, "counters", "bytes_out"),
    };
    snprintf(out->incarnation, sizeof(out->incarnation), "%s", incarnation);
    json_decref(json);
    return 0;
}

int bench_node_look(struct sherd_client *client, unsigned node, struct bench_node *out)
{
    enum sherd_outcome outcome = SHERD_OK;
    char *text = NULL;
    int rc = sherd_node_stats(client, (uint16_t)node, &outcome, &text);

    if (rc < 0) return rc;
    if (outcome != SHERD_OK) return -EAGAIN;
    rc = read_node(text, out);
    free(text);
    return rc;
}

bool bench_node_costs(struct sherd_client *client, unsigned nodes, struct bench_cost *out)
{
    struct bench_node node = {0};

    *out = (struct bench_cost){0};
    for (unsigned i = 0; i < nodes; i++) {
        if (bench_node_look(client, i, &node) != 0) return false;
        if (i == 0 || node.uptime_ms < out->uptime_ms) out->uptime_ms = node.uptime_ms;
        out->cpu_us += node.cpu_us;
        out->bytes_in += node.bytes_in;
        out->bytes_out += node.bytes_out;
    }
    return true;
}
