#include "server/accounts/meters.h"

#include <errno.h>
#include <stdckdint.h>
#include <stdlib.h>
#include <sys/param.h>

#include "client/api/client.h"
#include "client/base/clock.h"
#include "server/accounts/audit/storage_audit.h"

enum { CALL_MS = 3000, GONE_AFTER_US = 10000000 };

struct link {
    struct sherd_node_use *use;
    unsigned reads, grants; /* calls that are under way */
    uint64_t asked_us;      /* since when it has been asked in vain, or 0 */
};

struct sherd_meters {
    struct sherd_engine *engine;
    const atomic_bool *is_stopping;
    struct sherd_storage_audit *audit;
    struct link links[SHERD_NODES_MAX];
    struct sherd_node_use uses[SHERD_NODES_MAX];
};

int sherd_meters_new(struct sherd_engine *engine, const atomic_bool *is_stopping,
                     struct sherd_meters **out)
{
    struct sherd_meters *m = calloc(1, sizeof(*m));

    if (!m || sherd_storage_audit_new(engine, &m->audit) < 0) {
        free(m);
        return -ENOMEM;
    }
    m->engine = engine;
    m->is_stopping = is_stopping;
    for (size_t node = 0; node < SHERD_NODES_MAX; node++)
        m->links[node].use = &m->uses[node];
    *out = m;
    return 0;
}

void sherd_meters_free(struct sherd_meters *m)
{
    if (!m) return;
    sherd_meters_forget(m);
    sherd_storage_audit_free(m->audit);
    free(m);
}

static uint16_t node_count(const struct sherd_meters *m)
{
    return sherd_engine_map(m->engine)->node_count;
}

void sherd_meters_forget(struct sherd_meters *m)
{
    for (uint16_t node = 0; node < node_count(m); node++) {
        struct sherd_node_use *use = &m->uses[node];

        sherd_engine_cancel(m->engine, &m->links[node]);
        m->links[node] = (struct link){.use = use};
        use->latest.start = use->retired.start = 0;
        use->is_gone = false;
    }
}

void sherd_meters_note_entered(struct sherd_meters *m)
{
    for (uint16_t node = 0; node < node_count(m); node++)
        m->uses[node].retired.start = 0;
}

struct sherd_cluster_use sherd_meters_use(const struct sherd_meters *m)
{
    return (struct sherd_cluster_use){m->uses, node_count(m),
                                      &sherd_engine_map(m->engine)->namespaces};
}

static void on_readings(void *context, const struct sherd_answer *answer)
{
    struct link *link = context;
    struct sherd_node_use *use = link->use;
    struct sherd_meter_result result;

    link->reads--;
    if (!answer || answer->kind != SHERD_RESULT ||
        sherd_meter_result_decode(answer->body, &result) < 0)
        return;
    if (result.start != use->latest.start && use->retired.start == 0) use->retired = use->latest;
    use->latest = result;
    link->asked_us = 0;
}

static void on_granted(void *context, const struct sherd_answer *answer)
{
    struct link *link = context;

    (void)answer; /* the next round sends new budgets in any case */
    link->grants--;
}

static bool call(struct sherd_meters *m, uint16_t node, const struct sherd_meter_request *request,
                 sherd_call_done *done)
{
    uint8_t body[SHERD_METER_REQUEST_BYTES_MAX];
    struct sherd_request r = {.kind = SHERD_METER, .shard_frame = -1};

    r.body = (struct sherd_bytes){body, sherd_meter_request_encode(request, body)};
    return sherd_engine_call(m->engine, node, &r, CALL_MS, done, &m->links[node]) == 0;
}

static bool is_any_awaited(const struct sherd_meters *m)
{
    for (uint16_t node = 0; node < node_count(m); node++)
        if (m->links[node].reads + m->links[node].grants != 0 &&
            sherd_engine_is_reachable(m->engine, node))
            return true;
    return false;
}

static void await(struct sherd_meters *m, uint32_t patience_ms)
{
    uint64_t end_us = sherd_clock_now_us() + patience_ms * UINT64_C(1000);
    int rc = sherd_engine_poll(m->engine, 0);

    while (rc >= 0 && is_any_awaited(m) && sherd_clock_now_us() < end_us &&
           !atomic_load(m->is_stopping))
        rc = sherd_engine_poll(m->engine, SHERD_POLL_MS);
}

static uint64_t bytes_of(const struct sherd_meter_result *result)
{
    uint64_t bytes = 0;

    for (uint16_t i = 0; i < result->count; i++)
        if (ckd_add(&bytes, bytes, result->readings[i].bytes)) return UINT64_MAX;
    return bytes;
}

void sherd_meters_read(struct sherd_meters *m, const struct sherd_books *books,
                       uint32_t patience_ms)
{
    static const struct sherd_meter_request request = {.mode = SHERD_METER_READ};
    uint64_t now_us = sherd_clock_now_us();

    for (uint16_t node = 0; node < node_count(m); node++) {
        struct link *link = &m->links[node];

        if (link->asked_us == 0) link->asked_us = now_us;
        /* One at a time, so that the results of two starts cannot change places. */
        if (link->reads == 0 && call(m, node, &request, on_readings)) link->reads++;
    }
    await(m, patience_ms);
    for (uint16_t node = 0; node < node_count(m); node++) {
        struct sherd_node_use *use = &m->uses[node];
        uint64_t asked_us = m->links[node].asked_us;

        use->is_gone = asked_us != 0 && now_us >= asked_us + GONE_AFTER_US;
        if (books->terms.is_on && books->nodes[node].owner != 0 && asked_us == 0)
            use->share = sherd_storage_audit_share(m->audit, node, bytes_of(&use->latest));
    }
}

static void add_budget(struct sherd_meter_request *request, const struct sherd_books *books,
                       uint16_t tenant, unsigned nodes)
{
    const struct sherd_ledger_prices *prices = sherd_charges_prices(books, tenant);
    uint64_t credit = (uint64_t)MAX(sherd_charges_available(&books->tenants[tenant]), 0);

    for (uint16_t i = 0; i < request->count; i++)
        if (request->budgets[i].tenant == tenant) return;
    request->budgets[request->count++] = (struct sherd_meter_budget){
        .tenant = tenant,
        .credit = credit,
        .share = howmany(credit, nodes),
        .price_mib_hour = prices->mib_hour,
        .price_read = prices->read,
        .price_write = prices->write,
    };
}

static unsigned count_live_nodes(const struct sherd_meters *m)
{
    const struct sherd_map *map = sherd_engine_map(m->engine);
    unsigned count = 0;

    for (uint16_t node = 0; node < map->node_count; node++)
        count += map->nodes[node].state != SHERD_NODE_REMOVED && !m->uses[node].is_gone;
    return MAX(count, 1);
}

void sherd_meters_grant(struct sherd_meters *m, const struct sherd_books *books,
                        uint32_t patience_ms)
{
    struct sherd_meter_request request = {.mode = books->terms.is_on ? SHERD_METER_BUDGET
                                                                     : SHERD_METER_OFF};
    unsigned nodes = count_live_nodes(m);

    for (uint32_t i = 0; books->terms.is_on && i < books->namespace_count; i++)
        add_budget(&request, books, books->namespaces[i].tenant, nodes);
    for (uint16_t node = 0; node < node_count(m); node++) {
        const struct sherd_meter_result *basis = &m->uses[node].latest;

        request.start = basis->start;
        request.basis = basis->number;
        /* Without a reading, the credit may still include what this node has spent. */
        if (books->terms.is_on && basis->start == 0) continue;
        if (call(m, node, &request, on_granted)) m->links[node].grants++;
    }
    await(m, patience_ms);
}
