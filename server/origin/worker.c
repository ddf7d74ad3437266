#include "server/origin/worker.h"

#include <bsd/string.h>
#include <sherd/ecc.h>
#include <sys/param.h>

#include "client/base/clock.h"
#include "client/base/log.h"
#include "client/engine/map_news.h"

/* However long the caller would wait: a server that stops waits for its workers. */
enum { OPERATION_MS_MAX = 5000 };
enum { WARN_EVERY_US = 10000000 };

int sherd_worker_take_map(struct sherd_worker *w, struct sherd_bytes map)
{
    const struct sherd_engine_config config = {
        .ns = "default",
        .self_node = w->conf->self,
        .self_endpoint = w->conf->nodes[w->conf->self].endpoint,
        .timeout_ms = OPERATION_MS_MAX,
        .straggler_ms = w->conf->straggler_ms,
        .keys = w->keys,
    };
    int rc = w->client ? 0 : sherd_client_open(&config, &w->client);

    return rc < 0 ? rc : sherd_engine_take_map(sherd_client_engine(w->client), map);
}

void sherd_worker_close(struct sherd_worker *w)
{
    sherd_close(w->client);
    sherd_backend_close(w->backend);
    w->client = NULL;
    w->backend = NULL;
}

const struct sherd_map *sherd_worker_map(const struct sherd_worker *w)
{
    return w->client ? sherd_engine_map(sherd_client_engine(w->client)) : nullptr;
}

static uint32_t timeout_ms_of(const struct sherd_worker *w)
{
    uint32_t left_ms = sherd_clock_ms_until(w->deadline_us);

    return MIN(left_ms, OPERATION_MS_MAX);
}

enum sherd_outcome sherd_worker_aim(struct sherd_worker *w, const struct sherd_origin_key *key,
                                    uint64_t deadline_us)
{
    const struct sherd_map *map = NULL;

    w->key = *key;
    w->deadline_us = deadline_us;
    w->reason[0] = '\0';
    w->is_refused = false;
    if (!w->client || sherd_client_wait_for_map(w->client, timeout_ms_of(w), &map) < 0 || !map ||
        sherd_now_ms(w->client) == 0)
        return SHERD_NO_QUORUM;

    const struct sherd_namespace *ns = sherd_namespaces_numbered(&map->namespaces, key->ns);

    if (!ns || ns->origin[0] == '\0') return SHERD_NO_NAMESPACE;
    w->ns = *ns;
    w->ns.ttl_ms = sherd_map_default_ttl_ms(map, ns);
    return SHERD_OK;
}

bool sherd_worker_still_writes_behind(struct sherd_worker *w)
{
    struct sherd_engine *e = sherd_client_engine(w->client);

    while (sherd_engine_is_behind(e)) {
        sherd_engine_refresh(e);
        if (sherd_worker_is_late(w) || sherd_engine_poll(e, SHERD_POLL_MS) < 0) return false;
    }

    const struct sherd_namespace *ns =
        sherd_namespaces_numbered(&sherd_engine_map(e)->namespaces, w->key.ns);

    return ns && ns->write_mode == SHERD_WRITE_BEHIND && strcmp(ns->origin, w->ns.origin) == 0;
}

bool sherd_worker_is_late(const struct sherd_worker *w)
{
    return sherd_clock_now_us() >= w->deadline_us || atomic_load(w->is_stopping);
}

uint64_t sherd_worker_deadline_ms(const struct sherd_worker *w)
{
    return sherd_now_ms(w->client) + sherd_clock_ms_until(w->deadline_us);
}

enum sherd_outcome sherd_worker_run_as_is(struct sherd_worker *w, struct sherd_op *op)
{
    if (op->timeout_ms == 0) op->timeout_ms = timeout_ms_of(w);
    if (sherd_client_run_inner(w->client, op) < 0) op->outcome = SHERD_UNCERTAIN;
    (void)sherd_poll(w->client, 0); /* the COMMIT must not wait for a slow origin */
    return op->outcome;
}

enum sherd_outcome sherd_worker_run(struct sherd_worker *w, struct sherd_op *op)
{
    op->ns = sherd_worker_ns(w);
    op->key = w->key.name;
    return sherd_worker_run_as_is(w, op);
}

enum sherd_outcome sherd_worker_run_on(struct sherd_worker *w, const char *prefix,
                                       struct sherd_op *op)
{
    uint8_t key[SHERD_RESERVED_KEY_MAX];

    op->ns = sherd_worker_ns(w) | SHERD_NS_RESERVED;
    op->key = sherd_origin_record_key(prefix, w->key.name, key);
    sherd_worker_run_as_is(w, op);
    op->key = (struct sherd_bytes){NULL, 0};
    return op->outcome;
}

enum sherd_outcome sherd_worker_look_for(struct sherd_worker *w, const char *prefix)
{
    struct sherd_op look = {.kind = SHERD_OP_LOOK, .timeout_ms = SHERD_WORKER_STEP_MS};

    sherd_worker_run_on(w, prefix, &look);
    sherd_value_fini(&look.result);
    return look.outcome == SHERD_LOST ? SHERD_OK : look.outcome;
}

bool sherd_worker_drop_cached(struct sherd_worker *w)
{
    struct sherd_op op = {.kind = SHERD_OP_DELETE, .timeout_ms = SHERD_WORKER_STEP_MS};

    if (sherd_worker_run(w, &op) != SHERD_FULL) return op.outcome == SHERD_OK;
    /* Full nodes take no tombstone for a key that they lack, and so no fetch's marker either. */
    op = (struct sherd_op){.kind = SHERD_OP_REMOVE, .timeout_ms = SHERD_WORKER_STEP_MS};
    return sherd_worker_run(w, &op) == SHERD_OK || op.outcome == SHERD_NOT_FOUND;
}

static void note_failure(const struct sherd_worker *w)
{
    _Atomic uint64_t *next_us = &w->next_warning_us[w->key.ns % SHERD_WORKER_WARNINGS];
    uint64_t now_us = sherd_clock_now_us(), due_us = atomic_load(next_us);

    atomic_fetch_add(&w->counters->failures, 1);
    if (now_us >= due_us &&
        atomic_compare_exchange_strong(next_us, &due_us, now_us + WARN_EVERY_US))
        log_warn("the origin of the namespace %s has failed: %s", w->ns.name, w->reason);
}

struct sherd_backend *sherd_worker_backend(struct sherd_worker *w)
{
    if (w->backend && strcmp(w->backend_url, w->ns.origin) == 0) return w->backend;
    sherd_backend_close(w->backend);
    w->backend = sherd_backend_open(w->ns.origin, w->conf, w->reason);
    strlcpy(w->backend_url, w->ns.origin, sizeof(w->backend_url));
    if (!w->backend) note_failure(w);
    return w->backend;
}

enum sherd_outcome sherd_worker_fail(struct sherd_worker *w, const struct sherd_backend_result *r)
{
    strlcpy(w->reason, r->reason, sizeof(w->reason));
    w->is_refused = r->status == SHERD_BACKEND_REFUSED;
    note_failure(w);
    /* The next call then reads the credentials anew. */
    sherd_backend_close(w->backend);
    w->backend = NULL;
    return r->is_uncertain ? SHERD_UNCERTAIN : SHERD_ORIGIN_FAILED;
}

/* Epochs begin at 1, so no stored value has such a version. */
struct sherd_version sherd_worker_uncached_version(struct sherd_bytes value)
{
    return (struct sherd_version){.clock = sherd_checksum(value.size ? value.data : "", value.size),
                                  .client = value.size + 1};
}
