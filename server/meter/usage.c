/* usage.c - which requests are a tenant's reads, writes and deletes, and which need credit. */
#include <sys/param.h>

#include "coord/map/decision.h"
#include "coord/wire/origin.h"
#include "coord/wire/receipt.h"
#include "server/meter/meter.h"

/* A write is priced from the time of its ballot, as its client would, if that is no further ahead.
 */
enum { CLIENT_LEAD_MS = 1000 };

static uint8_t holders_of(const struct sherd_meter *meter, uint16_t partition)
{
    return MAX(sherd_slots_count(meter->records->partitions->states[partition].holders), 1);
}

static uint8_t k_of(const struct sherd_meter *meter, const struct sherd_metered_namespace *ns)
{
    return meter->records->partitions->namespaces.list[ns - meter->list].k;
}

/* S3's claim that pieces are to be freed, or the receipt of an MQTT request (docs/formats.md). */
static bool is_gateway_note(struct sherd_bytes key)
{
    if (!sherd_key_is_reserved(key)) return false;

    struct sherd_bytes name = sherd_key_of_caller(key);

    return sherd_bytes_has_prefix(name, (struct sherd_bytes){"c", 1}) || sherd_is_receipt(name);
}

/* Deletes need these too: a transaction's decision, an origin's lock, and a gateway's note. */
static bool is_bookkeeping(const struct sherd_metering *m)
{
    struct sherd_bytes key = m->request->key;
    struct sherd_ballot transaction;

    return sherd_decision_parse(key, &transaction) ||
           (m->is_operator && (sherd_origin_is_record(key) || is_gateway_note(key)));
}

/* Whether the PREPARE proposes again what this node holds. */
static bool is_held(const struct sherd_request *r, const struct sherd_record *record)
{
    for (const struct sherd_entry *e = record->entries; e < record->entries + record->count; e++)
        if (sherd_ballot_equal(e->version, r->version) && e->meta.checksum == r->meta.checksum &&
            e->meta.size == r->meta.size && e->meta.expires_ms == r->meta.expires_ms &&
            (!e->has_shard || e->shard.size == r->shard.size))
            return true;
    return false;
}

static struct sherd_net_count *count_for(const struct sherd_metering *m,
                                         const struct sherd_meta *meta)
{
    if (meta->flags & SHERD_META_LOST) return NULL;
    if (!(meta->flags & SHERD_META_TOMBSTONE)) return &m->ns->writes;
    return meta->flags & SHERD_META_EVICTED ? NULL : &m->ns->deletes;
}

static struct sherd_net_count *count_of_prepare(const struct sherd_metering *m,
                                                const struct sherd_record *record)
{
    const struct sherd_request *r = m->request;
    bool finishes = (r->flags & SHERD_ONE_SHOT) && (m->is_operator || is_held(r, record));

    return finishes || is_bookkeeping(m) ? NULL : count_for(m, &r->meta);
}

/* The ABORT of a Finish takes nothing back: the write that it proposed again still stands. */
static struct sherd_net_count *count_of_abort(const struct sherd_metering *m,
                                              const struct sherd_record *record)
{
    for (const struct sherd_entry *e = record->entries; e < record->entries + record->count; e++)
        if (sherd_ballot_equal(e->ballot, m->request->ballot) &&
            sherd_ballot_equal(e->ballot, e->version) && !is_bookkeeping(m))
            return count_for(m, &e->meta);
    return NULL;
}

static enum sherd_credit_verdict judge(const struct sherd_meter *meter,
                                       const struct sherd_metered_namespace *ns,
                                       sherd_meter_byte_ms future, uint8_t holders)
{
    if (meter->is_off) return SHERD_CREDIT_COVERS;
    return ns->budget ? sherd_tenant_budget_judge(ns->budget, future, holders) : SHERD_CREDIT_WAIT;
}

enum sherd_credit_verdict sherd_meter_judge(struct sherd_meter *meter,
                                            const struct sherd_namespace *ns)
{
    const struct sherd_metered_namespace *metered = sherd_meter_find(meter, ns->first);

    return metered ? judge(meter, metered, 0, 1) : SHERD_CREDIT_COVERS;
}

static uint64_t pricing_ms(const struct sherd_meter *meter, const struct sherd_request *r)
{
    uint64_t time_ms = sherd_local_clock_cluster_ms(meter->records->clock);

    return MAX(time_ms, MIN(sherd_clock_wall_ms(r->ballot.clock), time_ms + CLIENT_LEAD_MS));
}

enum sherd_credit_verdict sherd_meter_begin(struct sherd_meter *meter, struct sherd_metering *m,
                                            const struct sherd_record *record)
{
    const struct sherd_request *r = m->request;

    m->count = NULL;
    m->holders = holders_of(meter, r->partition);
    if (r->kind == SHERD_READ) return SHERD_CREDIT_COVERS;
    sherd_record_holdings_of(record, k_of(meter, m->ns), &m->before);
    if (r->kind == SHERD_ABORT) m->count = count_of_abort(m, record);
    if (r->kind != SHERD_PREPARE) return SHERD_CREDIT_COVERS;
    m->count = count_of_prepare(m, record);
    if (m->count != &m->ns->writes) return SHERD_CREDIT_COVERS;

    struct sherd_entry_holding holding =
        sherd_entry_holding_of(r->ballot, &r->meta, r->shard.size, k_of(meter, m->ns));

    return judge(meter, m->ns, sherd_entry_holding_future(&holding, pricing_ms(meter, r)),
                 m->holders);
}

/* Any client can call all its requests further ones. Each that is counted therefore frees only one
 * of those, besides the few that sherd_meter_tick() grants. */
static void count_quorum_read(struct sherd_metered_namespace *ns, uint64_t parts, bool is_further)
{
    if (is_further && ns->free_reads >= parts) {
        ns->free_reads -= parts;
        return;
    }
    ns->reads += parts;
    ns->free_reads += parts;
}

/* A reader asks a read quorum. A PROMISE goes to all holders, and may fetch the value too. */
static void count_read(const struct sherd_meter *meter, const struct sherd_metering *m)
{
    const struct sherd_request *r = m->request;
    uint8_t k = k_of(meter, m->ns);
    uint8_t holders = MAX(m->holders, k);
    unsigned asked = MAX(sherd_quorum_of(holders, k, holders - k).r, 1);

    if (is_bookkeeping(m)) return;
    if (r->kind == SHERD_READ && !(m->is_operator && (r->flags & SHERD_UNNOTICED)))
        count_quorum_read(m->ns, SHERD_METER_PARTS / asked, r->flags & SHERD_FURTHER);
    else if (r->kind == SHERD_PROMISE && !m->is_operator && (r->flags & SHERD_WITH_SHARD))
        m->ns->reads += SHERD_METER_PARTS / (unsigned)holders;
}

static sherd_meter_byte_ms future_of(const struct sherd_record_holdings *holdings, uint64_t time_ms)
{
    sherd_meter_byte_ms future = 0;

    for (uint8_t i = 0; i < holdings->count; i++)
        future += sherd_entry_holding_future(&holdings->list[i], time_ms);
    return future;
}

static void note_change(struct sherd_meter *meter, const struct sherd_metering *m,
                        const struct sherd_record *record, int writes)
{
    const struct sherd_request *r = m->request;
    const struct sherd_store_key key = {r->partition, r->key_hash, r->key};
    uint64_t time_ms = sherd_local_clock_cluster_ms(meter->records->clock);
    struct sherd_record_holdings after;

    if (!meter->records->partitions->states[r->partition].voter) return;
    sherd_record_holdings_of(record, k_of(meter, m->ns), &after);
    sherd_inventory_advance(&m->ns->inventory, meter->records->clock);
    sherd_inventory_note(&m->ns->inventory, &key, &m->before, &after);
    if (!m->ns->budget || r->kind == SHERD_INSERT) return; /* a repair takes no budget */

    const struct sherd_expense expense = {.writes = writes,
                                          .future_before = future_of(&m->before, time_ms),
                                          .future_after = future_of(&after, time_ms),
                                          .holders = m->holders};

    sherd_tenant_budget_spend(m->ns->budget, &expense);
}

void sherd_meter_end(struct sherd_meter *meter, const struct sherd_metering *m,
                     const struct sherd_record *record, const struct sherd_change *change,
                     const struct sherd_answer *answer)
{
    bool is_abort = m->request->kind == SHERD_ABORT;
    int writes = 0;

    if (answer->kind == SHERD_STATE || answer->kind == SHERD_PROMISED) count_read(meter, m);
    if (!change->put && change->dropped == 0 && change->stripped == 0) return;
    if (m->count && (change->put || is_abort)) {
        uint64_t parts = SHERD_METER_PARTS / (unsigned)m->holders;

        *(is_abort ? &m->count->aborted : &m->count->accepted) += parts;
        if (m->count == &m->ns->writes) writes = is_abort ? -1 : 1;
    }
    note_change(meter, m, record, writes);
}

void sherd_meter_note_page(struct sherd_meter *meter, const struct sherd_request *r,
                           struct sherd_bytes page)
{
    struct sherd_metered_namespace *ns = sherd_meter_find(meter, r->partition);
    struct sherd_entry entries[SHERD_ENTRIES_MAX];
    struct sherd_bytes key;
    size_t at = 0;
    uint8_t count = 0;

    if (!ns || !(r->flags & SHERD_WITH_SHARD)) return;
    while (page.size != 0 && sherd_wire_next_item(page, &at, &key, entries, &count) == 0)
        ns->reads += SHERD_METER_PARTS / (unsigned)holders_of(meter, r->partition);
}
