/* meter.c - follows the map, and makes the readings. usage.c has the rules for requests. */
#include "server/meter/meter.h"

#include <bsd/stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/base/clock.h"

enum {
    COUNT_US = 5000, /* of each tick */
    /* Without a tenant the bytes are only known at each reading, and so stand for no longer. */
    SAMPLE_MS_MAX = 10000,
};

void sherd_meter_fini(struct sherd_meter *meter)
{
    for (size_t i = 0; i < SHERD_NAMESPACES_MAX; i++)
        if (meter->list[i].tenant != 0) sherd_inventory_fini(&meter->list[i].inventory);
}

static void take_byte_time(struct sherd_metered_namespace *ns,
                           const struct sherd_local_clock *clock)
{
    sherd_inventory_advance(&ns->inventory, clock);
    ns->held += ns->inventory.held;
    ns->held_ttl += ns->inventory.held_ttl;
    ns->inventory.held = ns->inventory.held_ttl = 0;
}

static void follow_namespace(struct sherd_meter *meter, uint16_t place)
{
    const struct sherd_namespace *mapped = &meter->records->partitions->namespaces.list[place];
    struct sherd_metered_namespace *ns = &meter->list[place];
    uint16_t tenant = mapped->k != 0 ? mapped->tenant : 0;

    if (ns->tenant != 0 && (tenant == 0 || ns->id != mapped->id)) {
        take_byte_time(ns, meter->records->clock);
        sherd_inventory_fini(&ns->inventory);
    }
    if (ns->id != mapped->id) *ns = (struct sherd_metered_namespace){.id = mapped->id};
    ns->tenant = tenant;
    ns->budget = tenant != 0 ? sherd_budgets_find(&meter->budgets, tenant) : NULL;
    memset(meter->places + mapped->first, tenant != 0 ? place + 1 : 0, mapped->partitions);
    if (tenant != 0) meter->has_tenants = true;
}

void sherd_meter_follow_map(struct sherd_meter *meter)
{
    meter->map_version = meter->records->partitions->version;
    meter->has_tenants = false;
    for (uint16_t i = 0; i < meter->records->partitions->namespaces.count; i++)
        follow_namespace(meter, i);
}

/* A node that holds only parity of the keys that are read gets nothing but hedges. */
static constexpr uint64_t free_reads_a_tick = UINT64_C(5) * SHERD_METER_PARTS;

void sherd_meter_tick(struct sherd_meter *meter)
{
    const struct sherd_partitions *partitions = meter->records->partitions;

    if (meter->map_version != partitions->version) sherd_meter_follow_map(meter);
    if (!meter->has_tenants) return;

    uint64_t until_us = sherd_clock_now_us() + COUNT_US;

    for (uint16_t i = 0; i < partitions->namespaces.count; i++) {
        struct sherd_metered_namespace *ns = &meter->list[i];

        if (ns->tenant == 0) continue;
        ns->free_reads = MAX(ns->free_reads, free_reads_a_tick);
        sherd_inventory_step(&ns->inventory, meter->records, &partitions->namespaces.list[i],
                             until_us);
    }
}

static uint64_t bytes_of(const struct sherd_records *records, const struct sherd_namespace *ns)
{
    uint64_t bytes = 0;

    for (uint16_t p = ns->first; p < ns->first + ns->partitions; p++) {
        const struct sherd_store *store = sherd_stores_of(records->stores, p);

        if (records->partitions->states[p].voter) bytes += store->ops->shards(store, p).bytes;
    }
    return bytes;
}

static uint64_t report(struct sherd_net_count *count)
{
    if (count->accepted > count->aborted + count->reported)
        count->reported = count->accepted - count->aborted;
    return count->reported;
}

static bool is_counting(const struct sherd_metered_namespace *ns)
{
    return ns->tenant != 0 && !ns->inventory.is_known;
}

static struct sherd_meter_reading read_namespace(struct sherd_meter *meter, uint16_t place)
{
    const struct sherd_records *records = meter->records;
    struct sherd_metered_namespace *ns = &meter->list[place];
    uint64_t bytes = bytes_of(records, &records->partitions->namespaces.list[place]);
    uint64_t sample_ms = MIN(records->clock->now_ms - meter->read_ms, SAMPLE_MS_MAX);

    if (ns->tenant != 0)
        take_byte_time(ns, records->clock);
    else if (meter->number != 0)
        ns->held += (sherd_meter_byte_ms)bytes * sample_ms;
    return (struct sherd_meter_reading){
        .ns = ns->id,
        .tenant = ns->tenant,
        .is_counting = is_counting(ns),
        .writes = report(&ns->writes),
        .reads = ns->reads,
        .deletes = report(&ns->deletes),
        .held = ns->held,
        .held_ttl = ns->held_ttl,
        .bytes = is_counting(ns) ? 0 : bytes,
        .future = ns->inventory.holdings.future,
    };
}

/* While a namespace is being counted, the accountant does not learn what its new values cost. */
static void mark_budgets(struct sherd_meter *meter)
{
    for (uint16_t i = 0; i < meter->budgets.count; i++)
        sherd_tenant_budget_mark(&meter->budgets.list[i], meter->number, true);
    for (uint16_t i = 0; i < meter->records->partitions->namespaces.count; i++)
        if (meter->list[i].budget && is_counting(&meter->list[i]))
            sherd_tenant_budget_mark(meter->list[i].budget, meter->number, false);
}

static void take_request(struct sherd_meter *meter, const struct sherd_meter_request *request)
{
    bool knows_basis = request->start == meter->start && request->basis <= meter->number;

    if (request->mode != SHERD_METER_READ) meter->is_off = request->mode == SHERD_METER_OFF;
    if (request->mode == SHERD_METER_BUDGET)
        sherd_budgets_grant(&meter->budgets, request, knows_basis ? request->basis : 0,
                            meter->number);
    sherd_meter_follow_map(meter);
}

size_t sherd_meter_answer(struct sherd_meter *meter, struct sherd_bytes body,
                          uint8_t out[SHERD_METER_RESULT_BYTES_MAX])
{
    const struct sherd_namespaces *all = &meter->records->partitions->namespaces;
    struct sherd_meter_request request;
    struct sherd_meter_result result;

    if (sherd_meter_request_decode(body, &request) < 0) return 0;
    while (meter->start == 0)
        arc4random_buf(&meter->start, sizeof(meter->start));
    take_request(meter, &request);
    result.count = 0;
    for (uint16_t i = 0; i < all->count; i++)
        if (all->list[i].k != 0) result.readings[result.count++] = read_namespace(meter, i);
    result.start = meter->start;
    result.number = ++meter->number;
    meter->read_ms = meter->records->clock->now_ms;
    mark_budgets(meter);
    return sherd_meter_result_encode(&result, out);
}
