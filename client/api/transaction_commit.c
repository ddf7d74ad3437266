/* transaction_commit.c - the commit: runs the tasks that coord/operation/transaction.h asks for. */
#include <bsd/stdlib.h>
#include <errno.h>
#include <stdlib.h>
#include <sys/param.h>

#include "client/api/transaction_parts.h"
#include "client/engine/maps.h"
#include "client/engine/resolve.h"
#include "client/value/compute.h"

enum {
    HURRIED_PART = 4, /* a try that begins in the last quarter of the time is hurried */
    MS_PER_MIB = 250, /* twice what 100 Mbit/s takes at 4+2; an outage is told so much later, too */
    IDS_MAX = 256,    /* that are drawn for one try */
};

static bool is_hurried(uint64_t end_us, uint32_t within_ms)
{
    return sherd_txn_is_late(end_us - sherd_txn_within_us(within_ms) / HURRIED_PART);
}

/* All values are sent at once, and the time of the last runs while it waits for the link. */
static uint32_t task_time_ms(const struct sherd_txn *t)
{
    uint64_t more_ms = (uint64_t)(t->bytes >> 20) * MS_PER_MIB;

    /* What comes after the decision has all the time that an operation has. */
    if (t->machine.phase >= SHERD_TRANSACTION_APPLYING) return t->client->timeout_ms;
    if (t->machine.phase != SHERD_TRANSACTION_PREPARING) return sherd_txn_time_left_ms(t);
    return (uint32_t)MIN(sherd_clock_ms_until(t->end_us), sherd_txn_time_left_ms(t) + more_ms);
}

static void run_tasks(struct sherd_txn *t);

/* When the id was chosen the client may not have known yet which nodes are down. */
static bool has_better_home(const struct sherd_txn *t)
{
    const struct sherd_engine *e = t->client->engine;
    const struct sherd_map *map = sherd_engine_map(e);

    if (sherd_engine_can_write(e, &map->partitions[t->machine.home.partition])) return false;
    for (uint16_t i = 0; i < map->namespaces.list[0].partitions; i++)
        if (sherd_engine_can_write(e, &map->partitions[i])) return true;
    return false;
}

static void on_task_done(struct sherd_txn *t, uint16_t index, enum sherd_outcome outcome,
                         struct sherd_ballot ballot, uint32_t held)
{
    struct sherd_transaction *m = &t->machine;

    sherd_transaction_told(m, index, outcome, ballot, held);
    if (m->waiting > 0) return;
    sherd_transaction_next(m);
    if (m->phase == SHERD_TRANSACTION_DECIDING && has_better_home(t))
        sherd_transaction_leave_home(m);
    if (m->phase != SHERD_TRANSACTION_DONE) {
        run_tasks(t);
        return;
    }
    sherd_engine_unpin(t->client->engine);
    if (t->released) sherd_txn_free(t);
}

static void on_done(struct sherd_op *op)
{
    struct sherd_txn_item *item = op->context;

    on_task_done(item->txn, item->index, op->outcome, item->task.ballot, item->task.held);
}

static void on_resolved(void *context, uint64_t tag, enum sherd_outcome outcome)
{
    on_task_done(context, (uint16_t)tag, outcome, SHERD_BALLOT_ZERO, 0);
}

static int submit(struct sherd_txn *t, struct sherd_txn_item *item)
{
    bool deletes = item->deletes || t->machine.phase == SHERD_TRANSACTION_CLEARING;
    bool is_decided = t->machine.phase >= SHERD_TRANSACTION_APPLYING;

    if (t->machine.phase == SHERD_TRANSACTION_RESOLVING)
        return sherd_resolve(t->client->engine, t->machine.id, SHERD_ASK_END, on_resolved, t,
                             item->index);
    item->op = (struct sherd_op){
        .kind = deletes ? SHERD_OP_TXN_DELETE : SHERD_OP_TXN_SET,
        .ns = item->ns,
        .key = item->key,
 /* A COMMIT carries no value, and is to take no room in the congestion window. */
        .value = {item->value.data, is_decided ? 0 : item->value.size},
        .ttl_ms = item->ttl_ms,
        .timeout_ms = task_time_ms(t),
        .done = on_done,
        .context = item,
    };
    return sherd_engine_submit(t->client->engine, &item->op);
}

/* One that cannot even begin ends as if it had failed. Whoever is told last goes on, so `t` may be
 * gone, or in another phase, after that. */
static void run_tasks(struct sherd_txn *t)
{
    struct sherd_txn_item *tasks[SHERD_TXN_KEYS_MAX + 1];
    uint16_t count = 0;

    for (uint16_t i = 0; i <= t->machine.count; i++) {
        struct sherd_txn_item *item = i < t->machine.count ? t->items[i] : &t->decision;
        if (sherd_transaction_get_task(&t->machine, i, &item->task)) tasks[count++] = item;
    }
    for (uint16_t i = 0; i < count; i++)
        if (submit(t, tasks[i]) < 0)
            on_task_done(t, tasks[i]->index, SHERD_NO_MEMORY, SHERD_BALLOT_ZERO, 0);
}

static size_t decision_bytes(const struct sherd_txn *t)
{
    size_t bytes = 0;

    for (uint16_t i = 0; i < t->machine.count; i++)
        bytes += SHERD_KEY_PREFIX_BYTES + sherd_decision_item_bytes(t->items[i]->key);
    return bytes;
}

/* Of this try: its key, and the keys written as nodes know them. */
static int fill_decision(struct sherd_txn *t, struct sherd_ballot id)
{
    struct sherd_txn_item *item = &t->decision;
    uint8_t name[SHERD_KEY_BYTES_MAX], *at = malloc(decision_bytes(t));

    if (!at) return -ENOMEM;
    sherd_value_fini(&item->value);
    item->value.data = at;
    for (uint16_t i = 0; i < t->machine.count; i++) {
        uint16_t ns = (uint16_t)(t->items[i]->ns - 1);
        struct sherd_bytes key = {name, sherd_key_in(ns, t->items[i]->key, name)};
        if (t->keys[i].writes) at = sherd_decision_put(at, key);
    }
    item->value.size = (size_t)(at - (uint8_t *)item->value.data);
    item->txn = t;
    item->index = t->machine.count;
    item->key = sherd_decision_key(id, t->decision_key);
    item->ttl_ms = UINT64_MAX;
    return 0;
}

static int poll_until(struct sherd_txn *t, enum sherd_transaction_phase phase)
{
    int rc = 0;

    while (rc >= 0 && t->machine.phase < phase)
        rc = sherd_engine_poll(t->client->engine, -1);
    return rc < 0 ? rc : 0;
}

/* Something was in the way: a little later. */
static int back_off(struct sherd_client *c, unsigned tries, uint16_t conflicts, uint64_t end_us)
{
    uint32_t most_us =
        sherd_transaction_backoff_max_us(tries, conflicts, sherd_clock_ms_until(end_us));
    uint64_t until_us = sherd_clock_now_us() + arc4random_uniform(most_us);
    int rc = 0;

    while (rc >= 0 && sherd_clock_now_us() < until_us)
        rc = sherd_engine_poll(c->engine, 1);
    return rc < 0 ? rc : 0;
}

static void note_caches(struct sherd_txn *t)
{
    const struct sherd_namespaces *all = &sherd_engine_map(t->client->engine)->namespaces;

    for (uint16_t i = 0; i < t->machine.count; i++) {
        const struct sherd_namespace *ns =
            sherd_namespaces_numbered(all, (uint16_t)(t->items[i]->ns - 1));

        t->keys[i].is_cached = ns && ns->kind == SHERD_CACHE;
    }
}

static uint16_t home_of(const struct sherd_map *map, struct sherd_ballot id)
{
    uint8_t name[SHERD_DECISION_KEY_BYTES];
    struct sherd_bytes key = sherd_decision_key(id, name);

    return sherd_maps_partition_of(map, key);
}

/* One whose record can be written, if there is any: the keys stay locked while that waits. */
static struct sherd_ballot choose_id(struct sherd_engine *e)
{
    const struct sherd_map *map = sherd_engine_map(e);
    struct sherd_ballot best = sherd_engine_new_transaction_id(e);

    for (int i = 1; i < IDS_MAX; i++) {
        if (sherd_engine_can_write(e, &map->partitions[home_of(map, best)])) break;
        struct sherd_ballot id = sherd_engine_new_transaction_id(e);

        if (!map->partitions[home_of(map, id)].lost)
            best = id; /* a new client reaches nobody yet */
    }
    return best;
}

/* If it cannot begin, the phase stays DONE. */
static int begin_try(struct sherd_txn *t)
{
    const struct sherd_map *map = sherd_engine_map(t->client->engine);
    struct sherd_ballot id = choose_id(t->client->engine);
    int rc;

    if (!sherd_txn_number_namespaces(t)) {
        t->machine.outcome = SHERD_NO_NAMESPACE;
        t->machine.failed_index = t->machine.count;
        t->machine.again = false;
        return 0;
    }
    rc = fill_decision(t, id);
    if (rc < 0) return rc;
    note_caches(t);
    sherd_transaction_begin(&t->machine, id, map, home_of(map, id),
                            is_hurried(t->end_us, t->within_ms));
    return 0;
}

/* Its id and its ballots name one client: the engine is pinned until the try is DONE. */
static int try_once(struct sherd_txn *t)
{
    int rc;

    sherd_engine_pin(t->client->engine, t->end_us);
    rc = begin_try(t);
    if (t->machine.phase == SHERD_TRANSACTION_DONE) {
        sherd_engine_unpin(t->client->engine);
        return rc;
    }
    run_tasks(t);
    return poll_until(t, SHERD_TRANSACTION_APPLYING);
}

/* Whoever was in the way may be dead, and no transaction ends another one: a plain look does, when
 * that one has had its time. It leaves time for another try, which tells if nodes have gone. */
static int look_at_failed(struct sherd_txn *t)
{
    const struct sherd_txn_item *item = NULL;
    struct sherd_op op = {.kind = SHERD_OP_LOOK, .timeout_ms = sherd_txn_time_left_ms(t) / 2 + 1};

    if (t->machine.failed_index == t->machine.count) return 0;
    item = t->items[t->machine.failed_index];
    op.ns = item->ns;
    op.key = item->key;
    return sherd_run(t->client, &op);
}

static int try_all(struct sherd_txn *t)
{
    const struct sherd_transaction *m = &t->machine;
    int rc = sherd_txn_number_namespaces(t) ? sherd_txn_precheck(t, sherd_txn_time_left_ms(t)) : 0;

    if (rc < 0 || m->outcome != SHERD_OK) return rc;
    rc = try_once(t);
    while (rc == 0 && m->failed && m->again && !sherd_txn_is_late(t->end_us)) {
        rc = poll_until(t, SHERD_TRANSACTION_DONE);
        if (rc == 0) rc = look_at_failed(t);
        if (rc == 0) rc = back_off(t->client, m->tries, m->conflicts, t->end_us);
        if (rc == 0 && !sherd_txn_is_late(t->end_us)) rc = try_once(t);
    }
    return rc;
}

/* One write by itself needs no decision record: it is a set, or a compare-and-set. But there is
 * none that deletes what was not there, if it still is not. */
static bool is_alone(const struct sherd_txn *t)
{
    const struct sherd_transaction_key *key = &t->keys[0];

    return t->machine.count == 1 && key->writes &&
           !(t->items[0]->deletes && key->reads && !key->existed);
}

static int write_alone(struct sherd_txn *t, enum sherd_outcome *outcome)
{
    const struct sherd_transaction_key *key = &t->keys[0];
    const struct sherd_txn_item *item = t->items[0];
    struct sherd_op op = {
        .kind = key->reads ? SHERD_OP_CAS : SHERD_OP_SET,
        .ns = item->ns,
        .key = item->key,
        .value = {item->value.data, item->value.size},
        .ttl_ms = item->ttl_ms,
        .timeout_ms = sherd_txn_time_left_ms(t),
        .use_expect = key->reads,
    };
    int rc;

    if (item->deletes) op.kind = key->reads ? SHERD_OP_REMOVE : SHERD_OP_DELETE;
    if (key->existed) op.expect = sherd_version_of(key->read);
    rc = sherd_run(t->client, &op);
    *outcome = op.outcome == SHERD_NOT_FOUND ? SHERD_CONFLICT : op.outcome;
    return rc;
}

/* Why nothing need be tried; SHERD_OK: it is to be. */
static enum sherd_outcome refuse(const struct sherd_txn *t, const struct sherd_map *map)
{
    if (!map) return SHERD_NO_CLUSTER;
    return sherd_txn_is_late(t->end_us) ? SHERD_TIMEOUT : SHERD_OK;
}

/* With its namespace at hand no time is spent on a newer map: its operations ask for that. */
static int map_to_commit_by(struct sherd_txn *t, const struct sherd_map **out)
{
    if (sherd_client_namespace(t->client) == 0)
        return sherd_client_wait_for_map(t->client, sherd_txn_time_left_ms(t), out);
    *out = sherd_engine_map(t->client->engine);
    return sherd_engine_check_poll(t->client->engine);
}

int sherd_txn_commit(struct sherd_txn *t, enum sherd_outcome *outcome,
                     struct sherd_bytes *failed_key)
{
    const struct sherd_transaction *m = &t->machine;
    const struct sherd_map *map;
    uint16_t failed_index = t->machine.count;
    int rc = t->commit_called ? -EINVAL : map_to_commit_by(t, &map);

    *outcome = SHERD_UNCERTAIN;
    if (failed_key) *failed_key = (struct sherd_bytes){NULL, 0};
    if (rc < 0) return rc;
    t->commit_called = true;
    t->machine.phase = SHERD_TRANSACTION_DONE; /* so far */
    *outcome = refuse(t, map);
    if (*outcome == SHERD_OK && is_alone(t)) {
        rc = write_alone(t, outcome);
        failed_index = 0;
    } else if (*outcome == SHERD_OK && m->count > 0) {
        rc = try_all(t);
        *outcome = m->outcome;
        failed_index = m->failed_index;
    }
    if (rc < 0) *outcome = SHERD_UNCERTAIN;
    if (failed_key && *outcome != SHERD_OK && failed_index < m->count)
        *failed_key = t->items[failed_index]->key;
    return rc;
}

int sherd_txn_run(struct sherd_client *c, uint32_t within_ms,
                  enum sherd_outcome (*work)(void *context, struct sherd_txn *t), void *context,
                  enum sherd_outcome *outcome)
{
    uint64_t end_us = sherd_txn_end_of(within_ms);
    unsigned tries = 0;
    int rc = 0;

    do {
        bool is_hurried_repetition = tries > 0 && is_hurried(end_us, within_ms);
        struct sherd_txn *t = NULL;
        uint16_t conflicts;

        rc = sherd_txn_begin(c, sherd_clock_ms_until(end_us), &t);
        if (rc < 0) return rc;
        *outcome = work(context, t);
        if (*outcome == SHERD_OK) rc = sherd_txn_commit(t, outcome, NULL);
        conflicts = t->machine.conflicts;
        sherd_txn_end(t);
        if (rc == 0 && is_hurried_repetition && sherd_transaction_may_lack_time(*outcome)) {
            *outcome = SHERD_CONFLICT; /* of the one before, which had time enough */
            break;
        }
        if (rc == 0 && *outcome == SHERD_CONFLICT) rc = back_off(c, ++tries, conflicts, end_us);
    } while (rc == 0 && *outcome == SHERD_CONFLICT && !sherd_txn_is_late(end_us));
    return rc;
}
