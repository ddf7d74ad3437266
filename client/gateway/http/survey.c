/* GET /nodes and GET /stats. A helper asks all nodes for their statistics. A server has one such
 * survey at a time, and the requests that come meanwhile share its result. */
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "client/gateway/http/helper.h"
#include "client/gateway/http/routes.h"

enum { NODE_TIMEOUT_MS = 1000, LINE_SIZE = 128 };

struct waiter {
    struct http_request *request;
    SLIST_ENTRY(waiter) link;
};

struct http_survey {
    struct http_helper helper;
    SLIST_HEAD(, waiter) waiters;
    enum sherd_outcome outcome;
    json_t *nodes;
    json_int_t resident_bytes;
};

static json_int_t read_resident_bytes(void)
{
    FILE *file = fopen("/proc/self/statm", "re");
    char line[LINE_SIZE] = "", *rest = line;

    if (!file) return 0;
    if (fgets(line, sizeof(line), file)) (void)strtoll(line, &rest, 10);
    (void)fclose(file);
    return strtoll(rest, NULL, 10) * sysconf(_SC_PAGESIZE);
}

static enum sherd_outcome ask_nodes(struct sherd_client *client, uint16_t count, json_t *nodes)
{
    struct sherd_node_report *reports = calloc(count, sizeof(*reports));

    if (!reports) return SHERD_NO_MEMORY;
    for (uint16_t i = 0; i < count; i++)
        reports[i].node = i;

    int rc = sherd_node_stats_all(client, reports, count);
    for (uint16_t i = 0; i < count; i++) {
        if (reports[i].outcome == SHERD_NOT_FOUND) continue; /* it was removed */

        json_t *stats = reports[i].json ? json_loads(reports[i].json, 0, NULL) : NULL;

        rc |= json_array_append_new(
            nodes, json_pack("{sisbso?}", "id", i, "up", stats != NULL, "stats", stats));
        free(reports[i].json);
    }
    free(reports);
    return rc == 0 ? SHERD_OK : SHERD_NO_MEMORY;
}

static void work(struct http_helper *h, struct sherd_client *client)
{
    struct http_survey *s = (struct http_survey *)h;
    struct sherd_cluster_info info;

    s->resident_bytes = read_resident_bytes();
    if (sherd_cluster_describe(client, &s->outcome, &info) < 0) s->outcome = SHERD_NO_MEMORY;
    if (s->outcome == SHERD_OK) s->outcome = ask_nodes(client, info.node_count, s->nodes);
}

static json_t *describe_cluster(const json_t *nodes)
{
    json_int_t up = 0, bytes = 0, bytes_max = 0;

    for (size_t i = 0; i < json_array_size(nodes); i++) {
        const json_t *stats = http_json_get(json_array_get(nodes, i), "stats");
        const json_t *store = json_object_get(stats, "store");

        up += stats != NULL;
        bytes += json_integer_value(json_object_get(store, "bytes"));
        bytes_max += json_integer_value(json_object_get(store, "bytes_max"));
    }
    return json_pack("{sIsIsIsI}", "nodes", (json_int_t)json_array_size(nodes), "nodes_up", up,
                     "bytes", bytes, "bytes_max", bytes_max);
}

static json_t *describe_gateway(const struct http_survey *s, struct gateway *gateway)
{
    struct gateway_counters *counters = &gateway->counters;
    double hits = (double)counters->hits, reads = hits + (double)counters->misses;
    json_t *json =
        json_pack("{sIsIsfso}", "uptime_ms", (json_int_t)(gateway_now_ms() - gateway->started_ms),
                  "memory_bytes", s->resident_bytes, "hit_ratio", reads > 0 ? hits / reads : 0.0,
                  "cluster", s->outcome == SHERD_OK ? describe_cluster(s->nodes) : json_null());

    json_object_set_new(json, "refusals", json_integer((json_int_t)gateway_users_count_refusals()));
#define X(name, meaning) json_object_set_new(json, #name, json_integer((json_int_t)counters->name));
    GATEWAY_COUNTER_MAP(X)
#undef X
    return json;
}

static void on_news(struct http_helper *h, bool has_ended)
{
    struct http_survey *s = (struct http_survey *)h;
    struct waiter *w;

    if (!has_ended) return;
    SLIST_FOREACH(w, &s->waiters, link)
    {
        struct http_request *r = w->request;

        if (r->handler == &http_get_stats)
            http_reply_json(r, MHD_HTTP_OK, describe_gateway(s, r->server->gateway));
        else if (s->outcome == SHERD_OK)
            http_reply_json(r, MHD_HTTP_OK, json_pack("{sO}", "nodes", s->nodes));
        else
            http_fail_outcome(r, s->outcome);
    }
    h->server->survey = NULL;
    json_decref(s->nodes);
    free(s);
}

static struct http_survey *start_survey(struct http_server *server)
{
    struct http_survey *s = calloc(1, sizeof(*s));

    if (!s) return NULL;
    s->helper.options = server->gateway->cluster;
    s->helper.options.timeout_ms = NODE_TIMEOUT_MS;
    s->helper.work = work;
    s->helper.on_news = on_news;
    s->outcome = SHERD_NO_CLUSTER;
    s->nodes = json_array();
    if (http_helper_start(server, &s->helper) == 0) return s;
    json_decref(s->nodes);
    free(s);
    return NULL;
}

static void run(struct http_request *r)
{
    struct http_server *server = r->server;
    struct waiter *w = r->state;

    if (!server->survey && (server->survey = start_survey(server)) == NULL) {
        http_fail_outcome(r, SHERD_NO_MEMORY);
        return;
    }
    w->request = r;
    SLIST_INSERT_HEAD(&server->survey->waiters, w, link);
    http_request_wait(r);
}

const struct http_handler http_get_stats = {.state_size = sizeof(struct waiter), .run = run};
const struct http_handler http_get_nodes = {.state_size = sizeof(struct waiter), .run = run};
