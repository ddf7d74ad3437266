/* stats.h - whom a report asks, and how it reads the statistics of nodes and of the keeper. */
#ifndef SHERD_CLIENT_REPORT_STATS_H
#define SHERD_CLIENT_REPORT_STATS_H

#include <jansson.h>
#include <sherd/sherd.h>

#include "client/base/conf.h"

struct report_source {
    struct sherd_client *client;
    const struct sherd_conf *conf; /* NULL if no configuration file names the cluster */
};

/* How many nodes the client's map has; without a map, how many seeds. It does not wait. */
size_t report_node_count(const struct sherd_client *client);

/* object[outer][name], or object[name] if `outer` is NULL. 0 if it is missing or negative. */
uint64_t report_stats_number(const json_t *object, const char *outer, const char *name);

/* Parses an answer, and frees it. NULL: there is none, or it is no JSON. The caller frees. */
json_t *report_stats_take(char *text);

/* One of the keeper's "nodes", or NULL. */
const json_t *report_keeper_node(const json_t *keeper, size_t id);
bool report_keeper_node_is(const json_t *node, const char *state);
/* Why it refuses the node, to follow "node N "; NULL: it does not, or only an impostor. */
const char *report_keeper_refusal(const json_t *node);

#endif
