#include "tests/allocations/life.h"

#include <errno.h>
#include <sherd/async.h>
#include <sherd/context.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <jansson.h>

#include "tests/support/alloc_fault.h"

enum {
    OP_MS = 1500, /* of an operation whose request is lost for want of memory */
    HEALTHY_MS = 30000,
    VACATE_MS = 60000,
    POLL_MS = 50,
    MANY = 7, /* the first of the keys that are written together */
};

const char *life_phase_name(enum life_phase phase)
{
    static const char *const names[] = {
#define X(name, k, m, text) #name,
        LIFE_PHASE_MAP(X)
#undef X
    };

    return names[phase];
}

void life_begin(struct life *l, enum life_phase phase, const char *dir)
{
    static const struct {
        unsigned k, m;
    } codes[] = {
#define X(name, k, m, text) {k, m},
        LIFE_PHASE_MAP(X)
#undef X
    };
    int rc;

    memset(l, 0, sizeof(*l));
    l->phase = phase;
    snprintf(l->dir, sizeof(l->dir), "%s", dir);
    life_make_keys(l);
    rc = nodes_write_conf(dir, codes[phase].k, codes[phase].m, VACATE_MS);
    if (rc < 0) life_fail(l, "%s: %s", dir, strerror(-rc));
}

/* ---- up ---- */

/* False: refused, which is noted; in a strict life a failure. */
static bool must_start(struct life *l, int rc, const char *what)
{
    if (rc == 0) return true;
    if (!l->armed || rc != -ENOMEM)
        life_fail(l, "%s does not start: %s", what, strerror(-rc));
    else
        l->outcomes[LIFE_OUTCOMES - 1]++;
    return false;
}

static bool load(struct life *l)
{
    char error[512] = "";
    int rc;

    if (l->nodes.conf.nodes) return true;
    rc = nodes_load(&l->nodes, l->dir, error, sizeof(error));
    if (rc < 0 && !strstr(error, "memory"))
        life_fail(l, "the configuration is refused with: %s", error);
    return must_start(l, rc, "the configuration");
}

/* What is not up yet. One that was refused is tried again at once, as its operator would; while
 * there is no memory at all that is in vain. */
static bool start(struct life *l, unsigned node)
{
    for (unsigned tries = 0; !l->nodes.one[node].up && tries < 2; tries++)
        if (must_start(l, nodes_start(&l->nodes, node), "a node")) break;
    return l->nodes.one[node].up;
}

static bool open_client(struct life *l)
{
    char seeds[256], error[256] = "";
    struct sherd_options options = {.seeds = seeds, .timeout_ms = OP_MS};

    if (l->client) return true;
    nodes_seed(&l->nodes, seeds, sizeof(seeds));
    for (unsigned tries = 0; !l->client && tries < 2; tries++) {
        int rc = sherd_open(&options, &l->client, error, sizeof(error));
        if (must_start(l, rc, "a client")) break;
        if (error[0] == '\0') life_fail(l, "sherd_open gives no reason");
    }
    return l->client != NULL;
}

static bool open_everything(struct life *l)
{
    if (!load(l) && !load(l)) return false;
    for (unsigned i = 0; i < NODES; i++)
        if (!start(l, i)) return false;
    return open_client(l);
}

/* ---- health ---- */

static int number_of(const json_t *o, const char *part, const char *name)
{
    if (part) o = json_object_get(o, part);
    return (int)json_integer_value(json_object_get(o, name));
}

static const char *fault_of(const json_t *o)
{
    static const struct {
        const char *part, *name;
        int is;
    } wanted[] = {
        {"partitions", "voting",            NODES_PARTITIONS},
        {"partitions", "unclean",           0               },
        {"store",      "undecided",         0               },
        {NULL,         "repair_list",       0               },
        {NULL,         "rescan_partitions", 0               },
        {"recovery",   "backlog",           0               },
    };

    for (size_t i = 0; i < sizeof(wanted) / sizeof(wanted[0]); i++)
        if (number_of(o, wanted[i].part, wanted[i].name) != wanted[i].is) return wanted[i].name;
    return NULL;
}

/* What is wrong with a node, or NULL. */
static const char *ask_node(struct life *l, uint16_t node)
{
    struct sherd_node_report report = {.node = node};
    const char *fault;
    json_t *o;

    if (sherd_node_stats_all(l->client, &report, 1) < 0 || report.outcome != SHERD_OK)
        return "no statistics";
    o = json_loads(report.json, 0, NULL);
    fault = fault_of(o);
    json_decref(o);
    struct sherd_value v = {.data = report.json}; /* freed where the library frees */
    sherd_value_fini(&v);
    return fault;
}

static const char *ask_cluster(struct life *l)
{
    struct sherd_cluster_info info = {0};
    enum sherd_outcome outcome = SHERD_OUTCOME_COUNT;

    if (sherd_cluster_describe(l->client, &outcome, &info) < 0 || outcome != SHERD_OK)
        return "no map";
    if (info.degraded || info.learning) return "partitions lack voters";
    return info.lost ? "partitions are lost" : info.unclean ? "partitions are unclean" : NULL;
}

/* While a storm rages nothing is waited for. */
static void wait_until_healthy(struct life *l)
{
    uint64_t until_ms = life_now_ms() + HEALTHY_MS;
    const char *fault = "not asked";
    unsigned node = 0;

    while (fault && !l->failed && !l->storm) {
        fault = NULL;
        for (uint16_t i = 0; !fault && i < NODES; i++) {
            fault = ask_node(l, i);
            node = i;
        }
        if (!fault) fault = ask_cluster(l); /* the answers told the client of newer maps */
        if (!fault) break;
        if (life_now_ms() > until_ms) life_fail(l, "not healthy: node %u, %s", node, fault);
        sherd_poll(l->client, POLL_MS);
    }
}

/* ---- the phases ---- */

static void set_all(struct life *l)
{
    for (unsigned i = 0; i < 3; i++)
        life_set(l, &l->keys[i]);
    life_set_many(l, &l->keys[MANY], LIFE_KEYS - MANY);
}

static void get_all(struct life *l)
{
    for (unsigned i = 0; i < LIFE_KEYS; i++)
        life_get(l, &l->keys[i]);
}

/* Nothing can be sent, and that is not the fault of the nodes. */
static void look_without_memory(struct life *l)
{
    const struct sherd_bytes key = {"k", 1};
    struct sherd_op op = {.kind = SHERD_OP_LOOK, .key = key, .timeout_ms = OP_MS / 3};
    int rc;

    alloc_fault_thread(pthread_self());
    rc = sherd_run(l->client, &op);
    alloc_fault_off();
    if (rc != 0 || op.outcome != SHERD_NO_MEMORY)
        life_fail(l, "a client that can send nothing says %d, %s", rc,
                  sherd_outcome_name(op.outcome));
}

/* As a daemon does it for SHERD_NODES. */
static void override_nodes(struct life *l, const char *path)
{
    const struct sherd_conf_override nodes = {"nodes", "a:1,b:2,c:3,d:4", "SHERD_NODES"};
    const struct sherd_conf_source source = {path, &nodes, 1, false};
    struct sherd_conf conf;
    char error[512] = "";
    int rc = sherd_conf_load_from(&source, &conf, error, sizeof(error));

    if (!must_start(l, rc, "a configuration with other nodes")) return;
    if (conf.node_count != 4) life_fail(l, "the list of nodes has not replaced those of the file");
    sherd_conf_fini(&conf);
}

static void act_open(struct life *l)
{
    char path[NODES_PATH_SIZE + 16], error[512] = "";
    struct sherd_options options = {.conf = path, .timeout_ms = OP_MS};
    struct sherd_client *other = NULL;

    snprintf(path, sizeof(path), "%s/main.conf", l->dir);
    override_nodes(l, path);
    must_start(l, sherd_open(&options, &other, error, sizeof(error)), "a client by file");
    sherd_close(other);
    sherd_close(l->client);
    l->client = NULL;
    if (!open_client(l)) return;
    life_set(l, &l->keys[0]);
    life_get(l, &l->keys[0]);
    life_finish(l); /* before any phase that meets one only by chance */
    if (!l->armed && !l->failed) look_without_memory(l);
}

static void act_update(struct life *l)
{
    life_update(l, &l->keys[6], SHERD_OP_ADD);
    life_update(l, &l->keys[6], SHERD_OP_REPLACE);
    life_update(l, &l->keys[0], SHERD_OP_CAS);
    life_update(l, &l->keys[2], SHERD_OP_CAS);
    for (unsigned i = 0; i < 2; i++) {
        life_update(l, &l->keys[4], SHERD_OP_INCREMENT);
        life_update(l, &l->keys[5], SHERD_OP_APPEND);
    }
}

static void act_delete(struct life *l)
{
    life_delete(l, &l->keys[0], SHERD_OP_DELETE);
    life_delete(l, &l->keys[2], SHERD_OP_DELETE);
    life_delete(l, &l->keys[3], SHERD_OP_DELETE);
    life_delete(l, &l->keys[1], SHERD_OP_REMOVE);
}

static int read_context(struct life *l, enum sherd_outcome *outcome)
{
    char *json = NULL;
    int rc = sherd_context_read(l->client, SHERD_CONTEXT_ALL_NODES, 0, outcome, &json);

    free(json);
    return rc;
}

static int begin_scanner(struct life *l, enum sherd_outcome *outcome)
{
    struct sherd_scanner *scanner = NULL;
    int rc = sherd_scan_begin(l->client, &(struct sherd_scan_options){0}, 0, &scanner);

    *outcome = SHERD_OK;
    sherd_scan_end(scanner);
    return rc;
}

static void act_scan(struct life *l)
{
    life_scan(l);
    life_until_done(l, "a scanner", begin_scanner);
    life_until_done(l, "the load of the nodes", read_context);
    for (uint16_t i = 0; i < NODES; i++)
        ask_node(l, i);
    life_explain(l, &l->keys[0]);
    life_explain(l, &l->keys[2]);
}

/* A node comes, and all becomes whole. */
static void act_come_back(struct life *l, unsigned node)
{
    if (start(l, node)) wait_until_healthy(l);
}

/* Its PREPARE is lost, so the others get a dense value. */
static void set_without(struct life *l, unsigned node)
{
    alloc_fault_thread(l->nodes.one[node].thread);
    life_set(l, &l->keys[0]);
    alloc_fault_off();
}

static void act_repair(struct life *l)
{
    wait_until_healthy(l);
    for (unsigned i = 0; i < LIFE_KEYS && !l->failed && !l->storm; i++)
        if (l->keys[i].possible[0] != 0) life_explain(l, &l->keys[i]);
}

static void act_sweep(struct life *l)
{
    if (!l->client && !open_client(l)) return;
    life_abandon(l, &l->keys[0], 3);
    if (open_client(l)) wait_until_healthy(l);
}

static void stop_all(struct life *l)
{
    int rc;

    sherd_close(l->client);
    l->client = NULL;
    rc = nodes_fini(&l->nodes);
    if (rc < 0) life_fail(l, "a server ended with %s", strerror(-rc));
    memset(&l->nodes, 0, sizeof(l->nodes));
}

static void act_start(struct life *l)
{
    if (open_everything(l)) wait_until_healthy(l);
}

static void lose_keeper(struct life *l)
{
    char path[sizeof(l->nodes.conf.keeper_dir) + 8];

    nodes_stop(&l->nodes, 0);
    snprintf(path, sizeof(path), "%s/map", l->nodes.conf.keeper_dir);
    if (remove(path) < 0) life_fail(l, "%s: %s", path, strerror(errno));
    l->nodes.conf.is_keeper_lost = true;
}

void life_prepare(struct life *l)
{
    if (l->phase == LIFE_store || l->phase == LIFE_parts || l->phase == LIFE_start) return;
    act_start(l);
    if (l->phase == LIFE_open || l->phase == LIFE_set || l->phase == LIFE_sweep || l->failed)
        return;
    set_all(l);
    if (l->phase == LIFE_update) { /* what it meets is there already: read it */
        life_update(l, &l->keys[4], SHERD_OP_INCREMENT);
        life_update(l, &l->keys[5], SHERD_OP_APPEND);
    }
    if (l->phase == LIFE_repair) set_without(l, 2);
    if (l->phase == LIFE_degraded) nodes_stop(&l->nodes, 1);
    if (l->phase == LIFE_recover) nodes_stop(&l->nodes, 2);
    if (l->phase == LIFE_keeper) nodes_stop(&l->nodes, 0);
    if (l->phase == LIFE_takeover) lose_keeper(l);
}

void life_act(struct life *l)
{
    switch (l->phase) {
    case LIFE_store: life_store(l); break;
    case LIFE_parts: life_parts(l); break;
    case LIFE_start: act_start(l); break;
    case LIFE_open: act_open(l); break;
    case LIFE_set: set_all(l); break;
    case LIFE_get:
    case LIFE_degraded: get_all(l); break;
    case LIFE_update: act_update(l); break;
    case LIFE_large: life_large(l); break;
    case LIFE_cache: life_cache(l); break;
    case LIFE_transaction: life_transaction(l); break;
    case LIFE_watch: life_watch(l); break;
    case LIFE_near: life_near(l); break;
    case LIFE_users: life_users(l); break;
    case LIFE_delete: act_delete(l); break;
    case LIFE_scan: act_scan(l); break;
    case LIFE_recover: act_come_back(l, 2); break;
    case LIFE_keeper:
    case LIFE_takeover: act_come_back(l, 0); break;
    case LIFE_repair: act_repair(l); break;
    case LIFE_sweep: act_sweep(l); break;
    case LIFE_close: stop_all(l); break;
    case LIFE_PHASES: break;
    }
}

void life_check_keys(struct life *l)
{
    if (l->client && !l->failed) get_all(l);
}

void life_check(struct life *l)
{
    if (l->phase == LIFE_store || l->phase == LIFE_parts || l->phase == LIFE_close || l->failed)
        return;
    if (!open_everything(l)) return;
    get_all(l);
    life_set(l, &l->keys[0]);
    life_get(l, &l->keys[0]);
    wait_until_healthy(l);
    for (unsigned i = 0; i < LIFE_KEYS && !l->failed; i++)
        if (l->keys[i].possible[0] != 0) life_explain(l, &l->keys[i]);
    get_all(l);
}

void life_end(struct life *l) { stop_all(l); }
