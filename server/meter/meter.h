/* meter.h - counts what the tenants use of this node, and admits their writes within the budgets.
 *
 * The map says which namespaces have a tenant. For all others a request costs one look into a
 * table. The meter believes no flag of a user's request: only an operator's sender (a server, a
 * gateway or an administrator) can mark a read as upkeep, or a write as the finish of another. A
 * user can mark a hedge, but only so many of those are free.
 * docs/metering.md gives the rules and their bounds. */
#ifndef SHERD_SERVER_METER_METER_H
#define SHERD_SERVER_METER_METER_H

#include "server/meter/budgets.h"
#include "server/meter/inventory.h"

/* Writes or deletes, in SHERD_METER_PARTS. What is aborted after it was reported is set off against
 * the next ones, so the reported count never falls. */
struct sherd_net_count {
    uint64_t accepted, aborted, reported;
};

struct sherd_metered_namespace {
    uint16_t id, tenant;
    struct sherd_tenant_budget *budget; /* NULL: there is none yet */
    struct sherd_net_count writes, deletes;
    uint64_t reads;
    uint64_t free_reads; /* how many further requests of reads are not counted, in parts too */
    sherd_meter_byte_ms held, held_ttl;
    struct sherd_inventory inventory; /* while it has a tenant */
};

/* Set the pointer, and zero the rest. */
struct sherd_meter {
    struct sherd_records *records;

    uint64_t map_version; /* that the next two follow */
    bool has_tenants;
    uint8_t places[SHERD_PARTITIONS]; /* 1 + the place of its namespace if that has a tenant */
    bool is_off;
    uint64_t start, number, read_ms; /* of the last reading */
    struct sherd_budgets budgets;
    struct sherd_metered_namespace list[SHERD_NAMESPACES_MAX]; /* by place in the map */
};

/* One request to a key of a tenant, from before its step until after it. */
struct sherd_metering {
    struct sherd_metered_namespace *ns; /* NULL: there is no tenant, and the rest is not set */
    const struct sherd_request *request;
    bool is_operator;
    uint8_t holders;
    struct sherd_net_count *count; /* that changes if the request adds an entry, or aborts one */
    struct sherd_record_holdings before;
};

void sherd_meter_fini(struct sherd_meter *meter);

/* For sherd_meter_find() alone. */
void sherd_meter_follow_map(struct sherd_meter *meter);

/* NULL if the partition's namespace has no tenant. */
static inline struct sherd_metered_namespace *sherd_meter_find(struct sherd_meter *meter,
                                                               uint16_t partition)
{
    if (meter->map_version != meter->records->partitions->version) sherd_meter_follow_map(meter);
    if (!meter->has_tenants || meter->places[partition] == 0) return NULL;
    return &meter->list[meter->places[partition] - 1];
}

/* Before the step. The caller has set `ns`, `request` and `is_operator`. Only a PREPARE that stores
 * a value can be refused. */
enum sherd_credit_verdict sherd_meter_begin(struct sherd_meter *meter, struct sherd_metering *m,
                                            const struct sherd_record *record);

/* After the step, once its change is stored. */
void sherd_meter_end(struct sherd_meter *meter, const struct sherd_metering *m,
                     const struct sherd_record *record, const struct sherd_change *change,
                     const struct sherd_answer *answer);

/* A user has got this page of a listing. Each key that came with its shards counts as a read. */
void sherd_meter_note_page(struct sherd_meter *meter, const struct sherd_request *r,
                           struct sherd_bytes page);

/* Judges a write to this namespace whose size is not known yet. */
enum sherd_credit_verdict sherd_meter_judge(struct sherd_meter *meter,
                                            const struct sherd_namespace *ns);

/* Serves a METER request. Returns the size of the result, or 0 if the body is malformed. */
size_t sherd_meter_answer(struct sherd_meter *meter, struct sherd_bytes body,
                          uint8_t out[SHERD_METER_RESULT_BYTES_MAX]);

/* In each tick: goes on with the counts of what is held. */
void sherd_meter_tick(struct sherd_meter *meter);

#endif
