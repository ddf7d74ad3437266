#include "client/api/client.h"

#include <bsd/string.h>
#include <errno.h>
#include <sherd/async.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/access/credential.h"
#include "client/base/conf.h"
#include "client/base/conf_values.h"
#include "client/base/host.h"
#include "client/value/compute.h"
#include "coord/map/stand_in.h"

enum { SEEDS_MAX = SHERD_NODES_MAX, DEFAULT_TIMEOUT_MS = 5000 };

struct sherd_client {
    struct sherd_engine *engine;
    uint32_t timeout_ms;
    uint16_t uploads; /* of values in chunks, so far */
    unsigned watches; /* that were not ended */
    struct sherd_carrier carrier;
    LIST_HEAD(, sherd_client_cleanup) cleanups;
};

/* ---- opening ---- */

static int fail(char *error, size_t error_size, int rc, const char *what)
{
    const char *why = rc == -EAGAIN ? "no thread can be started for its client" : strerror(-rc);

    if (error && error_size > 0) snprintf(error, error_size, "%s: %s", what, why);
    return rc;
}

int sherd_client_open(const struct sherd_engine_config *config, struct sherd_client **out)
{
    struct sherd_client *c = calloc(1, sizeof(*c));
    int rc = c ? sherd_engine_open(config, &c->engine) : -ENOMEM;

    if (rc < 0) {
        free(c);
        return rc;
    }
    c->timeout_ms = config->timeout_ms ? config->timeout_ms : DEFAULT_TIMEOUT_MS;
    LIST_INIT(&c->cleanups);
    *out = c;
    return 0;
}

static int open_with(const struct sherd_options *options, const char *const *seeds,
                     size_t seed_count, const struct sherd_conf *conf,
                     const struct sherd_keys *keys, struct sherd_client **out)
{
    const struct sherd_engine_config config = {
        .seeds = seeds,
        .seed_count = seed_count,
        .keeper = conf && conf->keeper[0] ? conf->keeper : NULL,
        .ns = options->ns ? options->ns : "default",
        .self_node = -1,
        .timeout_ms = options->timeout_ms,
        .straggler_ms = options->straggler_ms || !conf ? options->straggler_ms : conf->straggler_ms,
        .keys = keys,
    };

    return sherd_client_open(&config, out);
}

/* The configured nodes are the seeds. */
static int open_conf(const struct sherd_options *options, const struct sherd_conf *conf,
                     const struct sherd_keys *keys, struct sherd_client **out, char *error,
                     size_t error_size)
{
    const char *seeds[SEEDS_MAX];
    int rc;

    for (size_t i = 0; i < conf->node_count; i++)
        seeds[i] = conf->nodes[i].endpoint;
    rc = open_with(options, seeds, conf->node_count, conf, keys, out);
    return rc < 0 ? fail(error, error_size, rc, options->conf) : 0;
}

static int open_seeds(const struct sherd_options *options, const char *list,
                      const struct sherd_keys *keys, struct sherd_client **out, char *error,
                      size_t error_size)
{
    const char *seeds[SEEDS_MAX];
    char *text = strdup(list), *rest = text, *seed;
    const char *odd = NULL; /* only blamed, not refused: ZeroMQ's ipc:// does for tests */
    size_t count = 0;
    int rc = 0;

    if (!text) return fail(error, error_size, -ENOMEM, "seeds");
    while (rc == 0 && (seed = strsep(&rest, ",")) != NULL) {
        if (!odd && !sherd_conf_is_endpoint(seed)) odd = seed;
        if (seed[0] == '\0' || count == SEEDS_MAX || strlen(seed) >= SHERD_ENDPOINT_BYTES_MAX)
            rc = -EINVAL;
        else
            seeds[count++] = seed;
    }
    if (rc == 0) rc = open_with(options, seeds, count, NULL, keys, out);
    if (rc == -EINVAL && odd && error)
        snprintf(error, error_size, "the seed '%s' is not tcp://HOST:PORT", odd);
    else if (rc < 0)
        fail(error, error_size, rc, list);
    free(text);
    return rc;
}

/* NULL if there is none. `conf` is zeroed if none was given. */
static const char *credential_path(const struct sherd_options *options,
                                   const struct sherd_conf *conf)
{
    const char *path = secure_getenv("SHERD_CREDENTIAL");

    if (options->credential) return options->credential;
    if (path && path[0] != '\0') return path;
    return conf->credential[0] != '\0' ? conf->credential : NULL;
}

static int open_as_user(const struct sherd_options *options, const struct sherd_conf *conf,
                        struct sherd_client **out, char *error, size_t error_size)
{
    const char *path = credential_path(options, conf);
    struct sherd_credential credential = {0};
    int rc = path ? sherd_credential_load(path, &credential, error, error_size) : 0;
    const struct sherd_keys *keys = path ? &credential.keys : NULL;
    const char *seeds = options->seeds ? options->seeds : credential.seeds;

    if (rc < 0) return rc;
    if (options->conf)
        rc = open_conf(options, conf, keys, out, error, error_size);
    else if (seeds)
        rc = open_seeds(options, seeds, keys, out, error, error_size);
    else
        rc = fail(error, error_size, -EINVAL, "neither conf nor seeds");
    sherd_credential_fini(&credential);
    return rc;
}

int sherd_open(const struct sherd_options *options, struct sherd_client **out, char *error,
               size_t error_size)
{
    struct sherd_conf conf = {0};
    char text[512] = "";
    int rc = 0;

    *out = NULL;
    sherd_host_lock();
    if (options->ns && !sherd_namespace_is_name(options->ns))
        rc = fail(text, sizeof(text), -EINVAL, "ns is not the name of a namespace");
    else if (options->conf)
        rc = sherd_conf_load(options->conf, &conf, text, sizeof(text));
    if (rc == 0) rc = open_as_user(options, &conf, out, text, sizeof(text));
    sherd_conf_fini(&conf);
    sherd_host_unlock();
    if (rc < 0 && error && error_size > 0) strlcpy(error, text, error_size);
    return rc;
}

void sherd_close(struct sherd_client *c)
{
    if (!c || sherd_engine_is_inherited(c->engine)) return;
    sherd_engine_close(c->engine);
    while (!LIST_EMPTY(&c->cleanups))
        LIST_FIRST(&c->cleanups)->run(LIST_FIRST(&c->cleanups)->context);
    free(c);
}

const char *sherd_refusal_text(const struct sherd_client *c)
{
    return sherd_engine_refusal_text(c->engine);
}

struct sherd_engine *sherd_client_engine(const struct sherd_client *c) { return c->engine; }

uint32_t sherd_client_timeout_ms(const struct sherd_client *c) { return c->timeout_ms; }

void sherd_client_set_timeout_ms(struct sherd_client *c, uint32_t timeout_ms)
{
    c->timeout_ms = timeout_ms;
}

struct sherd_carrier *sherd_client_carrier(struct sherd_client *c) { return &c->carrier; }

uint16_t sherd_client_next_upload(struct sherd_client *c) { return c->uploads++; }

void sherd_client_add_watch(struct sherd_client *c) { c->watches++; }

void sherd_client_remove_watch(struct sherd_client *c) { c->watches--; }

void sherd_client_add_cleanup(struct sherd_client *c, struct sherd_client_cleanup *cleanup)
{
    LIST_INSERT_HEAD(&c->cleanups, cleanup, link);
}

void sherd_client_remove_cleanup(struct sherd_client_cleanup *cleanup)
{
    LIST_REMOVE(cleanup, link);
}

/* ---- operations ---- */

bool sherd_client_is_key(struct sherd_bytes key)
{
    return key.size > 0 && key.size <= SHERD_KEY_MAX && *(const uint8_t *)key.data != 0;
}

bool sherd_client_is_key_in(uint32_t ns, struct sherd_bytes key)
{
    if (!sherd_ns_is_reserved(ns)) return sherd_client_is_key(key);
    return key.size > 0 && key.size <= SHERD_RESERVED_KEY_MAX;
}

bool sherd_client_is_any_key(struct sherd_bytes within)
{
    return sherd_client_is_key(within) ||
           (sherd_key_namespace(within) == 0 && sherd_key_is_reserved(within) &&
            sherd_client_is_key_in(SHERD_NS_RESERVED, sherd_key_of_caller(within)));
}

int sherd_submit(struct sherd_client *c, struct sherd_op *op)
{
    if (!sherd_op_kind_is_public(op->kind) || !sherd_client_is_key_in(op->ns, op->key))
        return -EINVAL;
    return sherd_engine_submit_counted(c->engine, op);
}

uint64_t sherd_version_ms(struct sherd_version version)
{
    struct sherd_ballot ballot = sherd_ballot_of(version);

    return ballot.epoch != 0 ? sherd_clock_wall_ms(ballot.clock)
                             : (sherd_raft_revision(ballot) >> SHERD_RAFT_SECOND_SHIFT) * 1000;
}

void sherd_withdraw(struct sherd_client *c, struct sherd_op *op)
{
    sherd_engine_withdraw(c->engine, op);
}

int sherd_poll(struct sherd_client *c, int timeout_ms)
{
    return sherd_engine_poll(c->engine, timeout_ms);
}

int sherd_fd(const struct sherd_client *c) { return sherd_engine_fd(c->engine); }

int sherd_next_timeout_ms(const struct sherd_client *c)
{
    int ms = sherd_engine_next_timeout_ms(c->engine);

    /* Nodes tell of changes only when they are asked. */
    return c->watches > 0 && (ms < 0 || ms > SHERD_POLL_MS) ? SHERD_POLL_MS : ms;
}

int sherd_client_wait(struct sherd_client *c, struct sherd_op *op)
{
    int rc = 0;

    while (rc >= 0 && op->internal)
        rc = sherd_engine_poll(c->engine, -1);
    if (rc < 0 && op->internal) {
        sherd_engine_forget(c->engine, op);
        sherd_op_clear_results(op);
    }
    return rc < 0 ? rc : 0;
}

int sherd_run(struct sherd_client *c, struct sherd_op *op)
{
    int rc = sherd_submit(c, op);

    return rc < 0 ? rc : sherd_client_wait(c, op);
}

int sherd_client_run_inner(struct sherd_client *c, struct sherd_op *op)
{
    int rc = sherd_engine_submit(c->engine, op);

    return rc < 0 ? rc : sherd_client_wait(c, op);
}

static enum sherd_outcome outcome_of(int rc)
{
    if (rc == -EMSGSIZE) return SHERD_TOO_BIG;
    return rc == -ENOMEM ? SHERD_NO_MEMORY : SHERD_BAD_ARGUMENT;
}

int sherd_run_all(struct sherd_client *c, struct sherd_op *ops, size_t count)
{
    int first = 0;

    for (size_t i = 0; i < count; i++) {
        int rc = sherd_submit(c, &ops[i]);
        if (rc == 0) continue;
        sherd_op_clear_results(&ops[i]);
        ops[i].outcome = outcome_of(rc);
    }
    for (size_t i = 0; i < count; i++) {
        int rc = sherd_client_wait(c, &ops[i]);
        if (rc < 0) ops[i].outcome = SHERD_UNCERTAIN;
        if (first == 0) first = rc;
    }
    return first;
}

int sherd_set(struct sherd_client *c, struct sherd_bytes key, struct sherd_bytes value,
              enum sherd_outcome *outcome)
{
    struct sherd_op op = {.kind = SHERD_OP_SET, .key = key, .value = value};
    int rc = sherd_run(c, &op);

    if (rc == 0) *outcome = op.outcome;
    return rc;
}

int sherd_get(struct sherd_client *c, struct sherd_bytes key, enum sherd_outcome *outcome,
              struct sherd_value *value)
{
    struct sherd_op op = {.kind = SHERD_OP_GET, .key = key};
    int rc = sherd_run(c, &op);

    if (rc < 0) return rc;
    *outcome = op.outcome;
    if (op.outcome == SHERD_OK) *value = op.result;
    return 0;
}

int sherd_delete(struct sherd_client *c, struct sherd_bytes key, enum sherd_outcome *outcome)
{
    struct sherd_op op = {.kind = SHERD_OP_DELETE, .key = key};
    int rc = sherd_run(c, &op);

    if (rc == 0) *outcome = op.outcome;
    return rc;
}

/* ---- the cluster ---- */

int sherd_client_wait_for_map(struct sherd_client *c, uint32_t timeout_ms,
                              const struct sherd_map **out)
{
    int rc = sherd_engine_wait_for_map(c->engine, timeout_ms);

    *out =
        rc == 0 && sherd_engine_refusal(c->engine) == SHERD_OK ? sherd_engine_map(c->engine) : NULL;
    return rc;
}

uint64_t sherd_now_ms(const struct sherd_client *c) { return sherd_engine_time_ms(c->engine); }

uint32_t sherd_client_namespace(const struct sherd_client *c)
{
    const struct sherd_namespace *own = sherd_engine_namespace(c->engine);

    return own ? own->id + 1U : 0;
}

static void count_partition(const struct sherd_partition *p, struct sherd_cluster_info *out)
{
    if (p->k == 0) return; /* its namespace was dropped */
    out->partitions++;
    if (p->voters != sherd_partition_code_slots(p)) out->degraded++;
    if (sherd_partition_rebuilders(p) != 0) out->learning++;
    if (p->lost) out->lost++;
    if (p->open_count > 1) out->unclean++;
}

int sherd_cluster_describe(struct sherd_client *c, enum sherd_outcome *outcome,
                           struct sherd_cluster_info *out)
{
    const struct sherd_map *map;
    int rc = sherd_client_wait_for_map(c, c->timeout_ms, &map);

    if (rc < 0) return rc;
    *outcome = sherd_engine_map_outcome(c->engine);
    if (!map) return 0;
    *out = (struct sherd_cluster_info){
        .cluster = map->cluster,
        .map_version = map->version,
        .k = map->namespaces.list[0].k,
        .m = map->namespaces.list[0].m,
        .node_count = map->node_count,
    };
    for (uint16_t i = 0; i < map->partition_count; i++)
        count_partition(&map->partitions[i], out);
    return 0;
}
