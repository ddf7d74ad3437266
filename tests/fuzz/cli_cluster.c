/* cli_cluster.c - the library's functions that client/cli uses, answered by the script. */
#include <errno.h>
#include <sherd/accounts.h>
#include <sherd/async.h>
#include <sherd/backup.h>
#include <sherd/buckets.h>
#include <sherd/config.h>
#include <sherd/context.h>
#include <sherd/keeper.h>
#include <sherd/nodes.h>
#include <sherd/origin.h>
#include <sherd/pools.h>
#include <sherd/rebalance.h>
#include <sherd/shortage.h>
#include <sherd/users.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/base/conf_settings.h"
#include "coord/base/limits.h"
#include "tests/fuzz/cli_world.h"
#include "tests/fuzz/fuzz.h"

enum { QUEUE_MAX = 256, KEYS_MAX = 8, SURVEYS_MAX = 100 };

static struct sherd_op *queue[QUEUE_MAX];
static size_t queued, surveys;

struct sherd_client {
    int unused;
};

int sherd_open(const struct sherd_options *options, struct sherd_client **out, char *error,
               size_t error_size)
{
    SHERD_ASSERT(options->conf != NULL || options->seeds != NULL || options->credential != NULL);
    SHERD_ASSERT(options->timeout_ms > 0);
    queued = surveys = 0;
    if (cli_world_has(CLI_WORLD_NO_CLIENT)) {
        snprintf(error, error_size, "%s", cli_world_byte() & 1 ? "no client" : "");
        return -EINVAL;
    }
    *out = calloc(1, sizeof(**out));
    SHERD_ASSERT(*out != NULL);
    return 0;
}

void sherd_close(struct sherd_client *c) { free(c); }

const char *sherd_refusal_text(const struct sherd_client *c)
{
    SHERD_ASSERT(c != NULL);
    return cli_world_byte() & 1 ? "the server refuses this key" : NULL;
}

bool sherd_ns_rules(struct sherd_client *c, uint32_t ns, struct sherd_ns_rules *out)
{
    uint8_t choice = cli_world_byte();

    SHERD_ASSERT(c != NULL);
    *out = (struct sherd_ns_rules){.number = ns != 0 ? ns : 1,
                                   .engine = choice & 2 ? SHERD_NS_RAFT : SHERD_NS_EC};
    return choice & 1;
}

void sherd_value_fini(struct sherd_value *v)
{
    free(v->data);
    *v = (struct sherd_value){0};
}

static int check_op(const struct sherd_op *op)
{
    if (op->key.size == 0 || op->key.size > SHERD_KEY_MAX) return -EINVAL;
    return op->value.size > SHERD_VALUE_MAX ? -EMSGSIZE : 0;
}

static void fill_slots(struct sherd_op *op)
{
    op->slot_count = (uint8_t)(1 + cli_world_byte() % 32);
    op->k = (uint8_t)(1 + cli_world_byte() % op->slot_count);
    for (uint8_t i = 0; i < op->slot_count; i++)
        op->slots[i] = (struct sherd_slot_info){.node = i,
                                                .slot = i,
                                                .state = cli_world_byte() % (SHERD_SLOT_HELD + 1),
                                                .learner = cli_world_byte() & 1};
}

static void answer(struct sherd_op *op)
{
    op->outcome = cli_world_outcome();
    op->result = (struct sherd_value){0};
    op->shards_held = cli_world_byte() % 33;
    op->shards_total = 32;
    if (op->outcome != SHERD_OK) return;
    op->result.version =
        (struct sherd_version){cli_world_byte(), cli_world_byte(), cli_world_byte()};
    op->result.expires_ms = cli_world_byte() & 1 ? cli_world_ms + cli_world_byte() * 100ULL : 0;
    op->size = cli_world_file.size;
    op->number = cli_world_byte() & 1 ? INT64_MIN : cli_world_byte();
    if (op->kind == SHERD_OP_EXPLAIN) fill_slots(op);
    if (op->kind == SHERD_OP_GET && cli_world_byte() == 0xfe) op->large = 1;
    if (op->large != 0) op->outcome = SHERD_TOO_BIG;
    if (op->large != 0) return;
    if (op->kind != SHERD_OP_GET || cli_world_file.size == 0) return;
    op->result.data = fuzz_copy(cli_world_file);
    op->result.size = cli_world_file.size;
}

int sherd_run(struct sherd_client *c, struct sherd_op *op)
{
    int rc = check_op(op);

    SHERD_ASSERT(c != NULL && op->timeout_ms > 0);
    if (rc == 0) answer(op);
    return rc;
}

/* Uploads and downloads: memory that the command line must give back, and any outcome. */
int sherd_put_open(struct sherd_client *c, const struct sherd_op *write, uint32_t within_ms,
                   struct sherd_upload **out)
{
    struct sherd_op op = {.key = write->key};
    int rc = check_op(&op);

    SHERD_ASSERT(c != NULL);
    (void)within_ms;
    if (rc == 0) *out = malloc(1);
    return rc;
}

void sherd_put_expect(struct sherd_upload *u, uint64_t size)
{
    SHERD_ASSERT(u != NULL);
    (void)size;
}

int sherd_put_write(struct sherd_upload *u, struct sherd_bytes more, enum sherd_outcome *outcome)
{
    SHERD_ASSERT(u != NULL && (more.size == 0 || more.data != NULL));
    *outcome = cli_world_byte() & 1 ? SHERD_OK : cli_world_outcome();
    return 0;
}

int sherd_put_commit(struct sherd_upload *u, struct sherd_op *result)
{
    SHERD_ASSERT(u != NULL);
    *result = (struct sherd_op){
        .kind = SHERD_OP_SET, .key = {"k", 1}
    };
    answer(result);
    if (result->outcome == SHERD_UNCERTAIN)
        result->outcome = SHERD_OK; /* it would be tried again */
    return 0;
}

void sherd_put_end(struct sherd_upload *u) { free(u); }

int sherd_get_begin(struct sherd_client *c, struct sherd_bytes key, struct sherd_op *look,
                    struct sherd_download **out)
{
    SHERD_ASSERT(c != NULL);
    *look = (struct sherd_op){.kind = SHERD_OP_LOOK, .key = key};
    answer(look);
    if (look->outcome == SHERD_OK) *out = malloc(1);
    return 0;
}

void sherd_get_renew(struct sherd_download *d) { SHERD_ASSERT(d != NULL); }

void sherd_get_seek(struct sherd_download *d, uint64_t at)
{
    SHERD_ASSERT(d != NULL);
    (void)at;
}

void sherd_get_expect(struct sherd_download *d, uint64_t) { SHERD_ASSERT(d != NULL); }

int sherd_get_take(struct sherd_download *d, struct sherd_value *part, enum sherd_outcome *outcome)
{
    SHERD_ASSERT(d != NULL);
    *outcome = cli_world_outcome();
    *part = (struct sherd_value){0};
    if (*outcome == SHERD_OK && cli_world_byte() & 1) part->data = calloc(1, 1);
    part->size = part->data != NULL;
    return 0;
}

void sherd_get_end(struct sherd_download *d) { free(d); }

/* Transactions: as uploads. */
int sherd_txn_begin(struct sherd_client *c, uint32_t within_ms, struct sherd_txn **out)
{
    (void)within_ms;
    SHERD_ASSERT(c != NULL);
    *out = malloc(1);
    return *out ? 0 : -ENOMEM;
}

int sherd_txn_get(struct sherd_txn *t, struct sherd_bytes key, enum sherd_outcome *outcome,
                  struct sherd_value *value)
{
    struct sherd_op op = {.key = key};
    int rc = check_op(&op);

    SHERD_ASSERT(t != NULL);
    if (rc == 0) *outcome = cli_world_outcome();
    if (rc < 0 || *outcome != SHERD_OK || cli_world_file.size == 0) return rc;
    value->data = fuzz_copy(cli_world_file);
    value->size = cli_world_file.size;
    return 0;
}

int sherd_txn_set(struct sherd_txn *t, struct sherd_bytes key, struct sherd_bytes value,
                  uint64_t ttl_ms)
{
    struct sherd_op op = {.key = key, .value = value};
    int rc = check_op(&op);

    SHERD_ASSERT(t != NULL);
    (void)ttl_ms;
    return rc == 0 && cli_world_byte() == 0xfe ? -E2BIG : rc;
}

int sherd_txn_delete(struct sherd_txn *t, struct sherd_bytes key)
{
    return sherd_txn_set(t, key, (struct sherd_bytes){NULL, 0}, 0);
}

int sherd_txn_commit(struct sherd_txn *t, enum sherd_outcome *outcome, struct sherd_bytes *lost)
{
    SHERD_ASSERT(t != NULL);
    *outcome = cli_world_outcome();
    *lost = (struct sherd_bytes){"k", cli_world_byte() & 1};
    return 0;
}

void sherd_txn_end(struct sherd_txn *t) { free(t); }

/* 0 is the client's namespace; 1 is what sherd_ns_find() gives. */
void sherd_txn_use(struct sherd_txn *t, uint32_t ns) { SHERD_ASSERT(t != NULL && ns <= 1); }

int sherd_txn_list(struct sherd_client *c,
                   void (*each)(void *context, const struct sherd_txn_key *key), void *context,
                   enum sherd_outcome *outcome)
{
    struct sherd_txn_key key = {
        .ns = "default", .key = {"k", 1},
             .age_ms = cli_world_byte()
    };

    SHERD_ASSERT(c != NULL);
    *outcome = cli_world_outcome();
    for (uint8_t i = cli_world_byte() % KEYS_MAX; i > 0; i--)
        each(context, &key);
    return 0;
}

int sherd_txn_resolve(struct sherd_client *c, struct sherd_version txn, bool *committed,
                      unsigned *keys, enum sherd_outcome *outcome)
{
    SHERD_ASSERT(c != NULL);
    (void)txn;
    *outcome = cli_world_outcome();
    *committed = cli_world_byte() & 1;
    *keys = cli_world_byte();
    return 0;
}

int sherd_run_all(struct sherd_client *c, struct sherd_op *ops, size_t count)
{
    int rc = 0;

    for (size_t i = 0; i < count && rc == 0; i++)
        rc = sherd_run(c, &ops[i]);
    return rc;
}

int sherd_submit(struct sherd_client *c, struct sherd_op *op)
{
    int rc = check_op(op);

    SHERD_ASSERT(c != NULL && op->done != NULL);
    if (rc == 0 && queued == QUEUE_MAX) rc = -ENOMEM;
    if (rc == 0) queue[queued++] = op;
    return rc;
}

int sherd_poll(struct sherd_client *c, int timeout_ms)
{
    struct sherd_op *batch[QUEUE_MAX];
    size_t count = queued;

    SHERD_ASSERT(c != NULL && timeout_ms >= -1);
    memcpy(batch, queue, count * sizeof(queue[0]));
    queued = 0;
    for (size_t i = 0; i < count; i++) {
        answer(batch[i]);
        batch[i]->done(batch[i]);
    }
    return (int)count;
}

int sherd_delete_lost(struct sherd_client *c, uint32_t ns, uint64_t *deleted,
                      enum sherd_outcome *outcome)
{
    SHERD_ASSERT(c != NULL && ns != 0);
    *outcome = cli_world_outcome();
    *deleted = cli_world_byte();
    return 0;
}

struct sherd_outage sherd_cluster_outage(const struct sherd_client *c, const bool *is_serving,
                                         size_t count)
{
    SHERD_ASSERT(c != NULL && count > 0);
    return (struct sherd_outage){.unwritable = !is_serving[0]};
}

int sherd_scan_keys(struct sherd_client *c, const struct sherd_scan_options *options,
                    bool (*each)(void *context, const struct sherd_scanned *key), void *context,
                    enum sherd_outcome *outcome)
{
    size_t keys = cli_world_byte() % KEYS_MAX, at = 0;

    SHERD_ASSERT(c != NULL && options->prefix.size <= SHERD_KEY_MAX &&
                 options->after.size <= SHERD_KEY_MAX);
    *outcome = cli_world_outcome();
    for (size_t i = 0; i < keys && at < cli_world_file.size; i++) {
        size_t size = 1 + cli_world_byte();
        if (size > cli_world_file.size - at) size = cli_world_file.size - at;
        struct sherd_bytes key = {(const uint8_t *)cli_world_file.data + at, size};
        at += size;
        struct sherd_scanned found = {.key = key, .size = cli_world_byte()};
        found.is_lost = found.size == UINT8_MAX;
        if (!each(context, &found)) return 0;
    }
    return 0;
}

int sherd_watch_begin(struct sherd_client *c, struct sherd_bytes prefix, struct sherd_watch **out,
                      enum sherd_outcome *outcome)
{
    SHERD_ASSERT(c != NULL && prefix.size <= SHERD_KEY_MAX);
    *outcome = cli_world_outcome();
    *out = *outcome == SHERD_OK ? malloc(1) : NULL;
    return 0;
}

int sherd_watch_next(struct sherd_watch *w, int timeout_ms, struct sherd_watch_event *out)
{
    uint8_t kind = cli_world_byte();

    SHERD_ASSERT(w != NULL && timeout_ms != 0);
    if (kind == 0) return -ENOMEM; /* the input is over: without --timeout it would go on */
    if (kind > SHERD_WATCH_END + 1) return 0;
    kind--;
    *out = (struct sherd_watch_event){
        .kind = kind, .found = cli_world_byte() % 2, .size = cli_world_byte()};
    if (kind < SHERD_WATCH_READY)
        out->key = cli_world_file.size != 0 ? cli_world_file : (struct sherd_bytes){"k", 1};
    if (out->key.size > SHERD_KEY_MAX) out->key.size = SHERD_KEY_MAX;
    return 1;
}

bool sherd_watch_hears(const struct sherd_watch *w)
{
    SHERD_ASSERT(w != NULL);
    return cli_world_byte() % 2 == 0;
}

void sherd_watch_end(struct sherd_watch *w) { free(w); }

int sherd_node_stats(struct sherd_client *c, uint16_t node, enum sherd_outcome *outcome,
                     char **json)
{
    SHERD_ASSERT(c != NULL && (node < SHERD_NODES_MAX || node == SHERD_KEEPER));
    *outcome = cli_world_outcome();
    if (*outcome == SHERD_OK) *json = fuzz_text(cli_world_file);
    return 0;
}

int sherd_node_stats_all(struct sherd_client *c, struct sherd_node_report *reports, size_t count)
{
    if (++surveys > SURVEYS_MAX) return -ENOMEM; /* Otherwise `top` would go on for ever. */
    for (size_t i = 0; i < count; i++)
        sherd_node_stats(c, reports[i].node, &reports[i].outcome, &reports[i].json);
    return 0;
}

int sherd_context_read(struct sherd_client *c, int node, uint64_t last_ms,
                       enum sherd_outcome *outcome, char **json)
{
    SHERD_ASSERT(c != NULL && last_ms <= SHERD_CONTEXT_LAST_MS_MAX);
    *outcome = node < 6 ? SHERD_OK : SHERD_NOT_FOUND;
    *json = node < 6 ? strdup("{\"nodes\":[{\"up\":true,\"context\":{\"now\":{},"
                              "\"history\":[{}]}}]}")
                     : NULL;
    return 0;
}

bool sherd_node_describe(const struct sherd_client *c, uint16_t node, struct sherd_node_info *out)
{
    SHERD_ASSERT(c != NULL);
    if (node >= 6) return false;
    *out = (struct sherd_node_info){0};
    snprintf(out->endpoint, sizeof(out->endpoint), "tcp://127.0.0.1:%u", 7400U + node);
    return true;
}

bool sherd_member_describe(const struct sherd_client *c, uint16_t node,
                           struct sherd_member_info *out)
{
    struct sherd_node_info info;

    if (!sherd_node_describe(c, node, &info)) return false;
    *out = (struct sherd_member_info){.weight = 1, .has_started = true};
    memcpy(out->endpoint, info.endpoint, sizeof(out->endpoint));
    return true;
}

bool sherd_member_is_removed(const struct sherd_client *c, uint16_t node)
{
    SHERD_ASSERT(c != NULL);
    (void)node;
    return false;
}

int sherd_member_drain(struct sherd_client *c, uint16_t node, struct sherd_member_result *out)
{
    SHERD_ASSERT(c != NULL && node < SHERD_NODES_MAX);
    *out = (struct sherd_member_result){.outcome = cli_world_outcome(), .node = node};
    return 0;
}

int sherd_member_remove(struct sherd_client *c, uint16_t node, struct sherd_member_result *out)
{
    return sherd_member_drain(c, node, out);
}

int sherd_member_set(struct sherd_client *c, uint16_t node, const struct sherd_member_spec *spec,
                     struct sherd_member_result *out)
{
    SHERD_ASSERT(spec->weight <= 1000);
    return sherd_member_drain(c, node, out);
}

int sherd_member_add(struct sherd_client *c, const struct sherd_member_spec *spec,
                     struct sherd_member_result *out)
{
    SHERD_ASSERT(spec->endpoint != NULL);
    return sherd_member_set(c, 0, spec, out);
}

int sherd_pool_remove(struct sherd_client *c, const char *name, struct sherd_member_result *out)
{
    SHERD_ASSERT(name != NULL);
    return sherd_member_drain(c, 0, out);
}

int sherd_pool_set(struct sherd_client *c, const char *name, const struct sherd_pool_spec *spec,
                   struct sherd_member_result *out)
{
    SHERD_ASSERT(spec->nodes != NULL || spec->policy != NULL);
    return sherd_pool_remove(c, name, out);
}

int sherd_pool_create(struct sherd_client *c, const char *name, const struct sherd_pool_spec *spec,
                      struct sherd_member_result *out)
{
    SHERD_ASSERT(spec->nodes != NULL);
    return sherd_pool_set(c, name, spec, out);
}

int sherd_pool_describe(struct sherd_client *c, const char *name, enum sherd_outcome *outcome,
                        char **json)
{
    SHERD_ASSERT(c != NULL);
    *outcome = cli_world_outcome();
    *json = NULL;
    if (*outcome != SHERD_OK) return 0;
    *json = strdup(name ? "{\"nodes\":[{\"node\":1},{\"node\":2}]}" : "{\"pools\":[{}]}");
    return *json ? 0 : -ENOMEM;
}

int sherd_accounting_describe(struct sherd_client *c, struct sherd_account_result *out)
{
    SHERD_ASSERT(c != NULL);
    *out = (struct sherd_account_result){.outcome = cli_world_outcome()};
    if (out->outcome != SHERD_OK) return 0;
    out->json = strdup("{\"height\":1,\"nodes\":[1],\"contracts\":[{}],\"tenants\":[{}],"
                       "\"entries\":[{}],\"keys\":[{\"key\":\"k\",\"ttl_ms\":1}]}");
    return out->json ? 0 : -ENOMEM;
}

int sherd_accounting_on(struct sherd_client *c, const struct sherd_price_list *prices,
                        struct sherd_account_result *out)
{
    SHERD_ASSERT(prices != NULL);
    return sherd_accounting_describe(c, out);
}

int sherd_accounting_off(struct sherd_client *c, struct sherd_account_result *out)
{
    return sherd_accounting_describe(c, out);
}

int sherd_tenant_describe(struct sherd_client *c, const char *name,
                          struct sherd_account_result *out)
{
    (void)name;
    return sherd_accounting_describe(c, out);
}

int sherd_tenant_set(struct sherd_client *c, const char *name, const struct sherd_tenant_spec *spec,
                     struct sherd_account_result *out)
{
    SHERD_ASSERT(name != NULL && (spec->users || spec->namespaces || spec->nodes));
    return sherd_accounting_describe(c, out);
}

int sherd_tenant_renew(struct sherd_client *c, const char *name,
                       const struct sherd_price_list *prices, struct sherd_account_result *out)
{
    SHERD_ASSERT(name != NULL);
    return sherd_accounting_on(c, prices, out);
}

int sherd_tenant_create(struct sherd_client *c, const char *name,
                        const struct sherd_tenant_spec *spec, const struct sherd_price_list *prices,
                        struct sherd_account_result *out)
{
    SHERD_ASSERT(spec != NULL);
    return sherd_tenant_renew(c, name, prices, out);
}

int sherd_tenant_statement(struct sherd_client *c, const char *name, uint64_t before_height,
                           uint32_t limit, struct sherd_account_result *out)
{
    (void)limit;
    SHERD_ASSERT(name != NULL && before_height <= INT64_MAX);
    return sherd_accounting_describe(c, out);
}

int sherd_credit_add(struct sherd_client *c, const char *tenant, uint64_t amount,
                     const char *reference, struct sherd_account_result *out)
{
    (void)reference;
    SHERD_ASSERT(tenant != NULL && amount != 0);
    return sherd_accounting_describe(c, out);
}

int sherd_settle(struct sherd_client *c, const char *tenant, struct sherd_account_result *out)
{
    return sherd_tenant_describe(c, tenant, out);
}

int sherd_cost_quote(struct sherd_client *c, const struct sherd_quote_spec *spec,
                     struct sherd_account_result *out)
{
    SHERD_ASSERT(spec->size <= SHERD_LARGE_MAX);
    return sherd_accounting_describe(c, out);
}

int sherd_cost_by_key(struct sherd_client *c, const char *tenant, struct sherd_bytes prefix,
                      size_t limit, struct sherd_account_result *out)
{
    SHERD_ASSERT(tenant != NULL && prefix.data != NULL && limit != 0);
    return sherd_accounting_describe(c, out);
}

int sherd_ledger_read(struct sherd_client *c, uint64_t height, uint32_t limit,
                      struct sherd_ledger_blocks *blocks, struct sherd_account_result *out)
{
    (void)height;
    (void)limit;
    SHERD_ASSERT(c != NULL);
    *blocks = (struct sherd_ledger_blocks){0};
    *out = (struct sherd_account_result){.outcome = cli_world_outcome()};
    return 0;
}

int sherd_node_recover(struct sherd_client *c, uint16_t node, enum sherd_outcome *outcome)
{
    SHERD_ASSERT(c != NULL && node < SHERD_NODES_MAX);
    *outcome = cli_world_outcome();
    return 0;
}

int sherd_accept_loss(struct sherd_client *c, enum sherd_outcome *outcome)
{
    SHERD_ASSERT(c != NULL);
    *outcome = cli_world_outcome();
    return 0;
}

int sherd_keeper_migrate(struct sherd_client *c, enum sherd_outcome *outcome,
                         char reason[SHERD_KEEPER_REASON_SIZE])
{
    SHERD_ASSERT(c != NULL);
    *outcome = cli_world_outcome();
    snprintf(reason, SHERD_KEEPER_REASON_SIZE, "%s", *outcome == SHERD_CONFLICT ? "no etcd" : "");
    return 0;
}

int sherd_ns_list(struct sherd_client *c, struct sherd_ns out[SHERD_NS_MAX], size_t *count,
                  enum sherd_outcome *outcome)
{
    SHERD_ASSERT(c != NULL);
    *outcome = cli_world_outcome();
    *count = *outcome == SHERD_OK ? 1 + cli_world_byte() % SHERD_NS_MAX : 0;
    for (size_t i = 0; i < *count; i++) {
        out[i] = (struct sherd_ns){.k = (uint8_t)(1 + cli_world_byte() % 16),
                                   .ttl_ms = cli_world_byte()};
        snprintf(out[i].name, sizeof(out[i].name), i == 0 ? "default" : "ns%zu", i);
    }
    return 0;
}

const char *sherd_config_name(size_t index)
{
    return index < SHERD_SETTINGS ? sherd_setting_name((enum sherd_setting_id)index) : NULL;
}

bool sherd_config_check(uint16_t node, const char *name, const char *value, char *why,
                        size_t why_size)
{
    enum sherd_setting_id id = sherd_setting_find(name);
    uint64_t number;

    (void)node;
    (void)snprintf(why, why_size, "'%.60s' cannot be set to that", name);
    return id < SHERD_SETTINGS && (!value || sherd_setting_parse(id, value, &number) == 0);
}

int sherd_rebalance_status(struct sherd_client *c, enum sherd_outcome *outcome,
                           struct sherd_rebalance *out)
{
    SHERD_ASSERT(c != NULL);
    *outcome = cli_world_outcome();
    *out = (struct sherd_rebalance){.is_paused = true, /* which ends --watch */
                                    .remaining = cli_world_byte(),
                                    .namespace_count = 1,
                                    .namespaces = {{.name = "default", .remaining = 1}}};
    return 0;
}

int sherd_rebalance_pause(struct sherd_client *c, bool is_paused, enum sherd_outcome *outcome)
{
    (void)is_paused;
    SHERD_ASSERT(c != NULL);
    *outcome = cli_world_outcome();
    return 0;
}

int sherd_whatif(struct sherd_client *c, const struct sherd_whatif *question,
                 enum sherd_outcome *outcome, struct sherd_whatif_result *out)
{
    enum sherd_fate fate = (enum sherd_fate)(cli_world_byte() % (SHERD_FATE_LOST + 1));

    SHERD_ASSERT(c != NULL && question != NULL);
    *outcome = cli_world_outcome();
    *out = (struct sherd_whatif_result){
        .is_safe = fate == SHERD_FATE_WORKS,
        .namespace_count = 1,
        .namespaces = {{.name = "default", .at_once = fate, .later = fate}}};
    return 0;
}

int sherd_config_set(struct sherd_client *c, uint16_t node, const char *name, const char *value,
                     enum sherd_outcome *outcome)
{
    SHERD_ASSERT(c != NULL && sherd_config_check(node, name, value, NULL, 0));
    *outcome = cli_world_outcome();
    return 0;
}

int sherd_config_get(struct sherd_client *c, uint16_t node, const char *name, uint64_t *value,
                     enum sherd_outcome *outcome)
{
    SHERD_ASSERT(c != NULL && sherd_config_check(node, name, NULL, NULL, 0));
    *value = sherd_setting_default(sherd_setting_find(name));
    *outcome = cli_world_outcome();
    return 0;
}

static int change_ns(struct sherd_client *c, const char *name, enum sherd_outcome *outcome)
{
    SHERD_ASSERT(c != NULL && strlen(name) < SHERD_NS_NAME_SIZE);
    *outcome = cli_world_outcome();
    return 0;
}

int sherd_refresh(struct sherd_client *c, uint32_t ns, struct sherd_bytes key,
                  enum sherd_outcome *outcome)
{
    SHERD_ASSERT(c != NULL && ns == 0 && key.size != 0);
    *outcome = cli_world_outcome();
    return 0;
}

int sherd_list_unwritten(struct sherd_client *c, uint32_t,
                         bool (*each)(void *context, const struct sherd_unwritten *write),
                         void *context, enum sherd_outcome *outcome)
{
    const struct sherd_unwritten write = {.key = {"key", 3},
                                          .state = cli_world_byte() % (SHERD_UNWRITTEN_LOST + 1)};

    SHERD_ASSERT(c != NULL);
    each(context, &write);
    *outcome = cli_world_outcome();
    return 0;
}

int sherd_discard_unwritten(struct sherd_client *c, uint32_t ns,
                            const struct sherd_unwritten *write, enum sherd_outcome *outcome)
{
    return sherd_refresh(c, ns, write->key, outcome);
}

int sherd_count_unwritten(struct sherd_client *c, uint32_t ns, uint64_t *count,
                          enum sherd_outcome *outcome)
{
    SHERD_ASSERT(c != NULL && ns != 0);
    *count = cli_world_byte();
    *outcome = cli_world_outcome();
    return 0;
}

int sherd_ns_create(struct sherd_client *c, const struct sherd_ns *ns, enum sherd_outcome *outcome)
{
    return change_ns(c, ns->name, outcome);
}

int sherd_ns_set(struct sherd_client *c, const struct sherd_ns *ns, unsigned rules,
                 enum sherd_outcome *outcome)
{
    if (rules == 0) return -EINVAL;
    return change_ns(c, ns->name, outcome);
}

int sherd_ns_drop(struct sherd_client *c, const char *name, enum sherd_outcome *outcome)
{
    return change_ns(c, name, outcome);
}

int sherd_ns_find(struct sherd_client *c, const char *name, uint32_t *ns,
                  enum sherd_outcome *outcome)
{
    *ns = 1;
    return change_ns(c, name, outcome);
}

uint64_t sherd_now_ms(const struct sherd_client *c)
{
    SHERD_ASSERT(c != NULL);
    return cli_world_byte();
}

int sherd_cluster_describe(struct sherd_client *c, enum sherd_outcome *outcome,
                           struct sherd_cluster_info *out)
{
    SHERD_ASSERT(c != NULL);
    *outcome = cli_world_outcome();
    *out =
        (struct sherd_cluster_info){.cluster = 1, .map_version = cli_world_byte(), .k = 4, .m = 2};
    out->node_count = 6;
    out->partitions = 256;
    out->degraded = cli_world_byte() % 3;
    out->learning = cli_world_byte() % 3;
    out->lost = cli_world_byte() % 3;
    out->unclean = cli_world_byte() % 3;
    return 0;
}

int sherd_user_list_update(struct sherd_client *c, struct sherd_user_list *list,
                           enum sherd_outcome *outcome)
{
    SHERD_ASSERT(c != NULL);
    *outcome = cli_world_outcome();
    if (*outcome != SHERD_OK || list->users != NULL) return 0;
    *list = (struct sherd_user_list){malloc(sizeof(*list->users)), 1, 1};
    SHERD_ASSERT(list->users != NULL);
    list->users[0] =
        (struct sherd_user){.name = "a",
                            .role = (enum sherd_role)(cli_world_byte() % (SHERD_ROLE_NODE + 1)),
                            .changed_ms = 1};
    return 0;
}

int sherd_backup_verify(const struct sherd_archive_options *options,
                        struct sherd_archive_report *report)
{
    *report = (struct sherd_archive_report){.outcome = cli_world_outcome(), .values = 1};
    report->is_complete = report->outcome == SHERD_OK || report->outcome == SHERD_LOST;
    options->notice(options->context, "a", (struct sherd_bytes){"\n", cli_world_byte() & 1}, "b");
    options->progress(options->context, report);
    return 0;
}

int sherd_backup(struct sherd_client *c, const struct sherd_archive_options *options,
                 struct sherd_archive_report *report)
{
    SHERD_ASSERT(c != NULL);
    return sherd_backup_verify(options, report);
}

int sherd_restore(struct sherd_client *c, const struct sherd_archive_options *options,
                  struct sherd_archive_report *report)
{
    return sherd_backup(c, options, report);
}

int sherd_user_store(struct sherd_client *c, struct sherd_user *user, enum sherd_outcome *outcome)
{
    SHERD_ASSERT(c != NULL && sherd_user_fault(user) == NULL);
    *outcome = cli_world_outcome();
    user->changed_ms++;
    return 0;
}

int sherd_user_await(struct sherd_client *c, const struct sherd_user *user, uint32_t timeout_ms,
                     bool *is_behind, size_t count)
{
    SHERD_ASSERT(c != NULL && user != NULL && timeout_ms > 0);
    for (size_t i = 0; i < count; i++)
        is_behind[i] = cli_world_byte() & 1;
    return 0;
}

enum sherd_shortage sherd_shortage_of(struct sherd_client *c, uint32_t)
{
    SHERD_ASSERT(c != NULL);
    return (enum sherd_shortage)(cli_world_byte() % (SHERD_SHORTAGE_MEMORY + 1));
}

const char *sherd_shortage_text(enum sherd_shortage) { return "full"; }

int sherd_bucket_list(struct sherd_client *c, const char *, struct sherd_buckets *out,
                      enum sherd_outcome *outcome)
{
    SHERD_ASSERT(c != NULL);
    *outcome = cli_world_outcome();
    *out = (struct sherd_buckets){};
    if (*outcome != SHERD_OK || cli_world_byte() & 1) return 0;
    *out = (struct sherd_buckets){malloc(sizeof(*out->list)), 1};
    SHERD_ASSERT(out->list != NULL);
    out->list[0] = (struct sherd_bucket){"bucket", "default"};
    return 0;
}

int sherd_object_scan_lost(struct sherd_client *c, const char *, sherd_lost_object_fn *each,
                           void *context, enum sherd_outcome *outcome)
{
    const struct sherd_lost_object object = {"bucket", {"\n", cli_world_byte() & 1}, 1};

    SHERD_ASSERT(c != NULL);
    *outcome = cli_world_outcome();
    if (cli_world_byte() & 1) each(context, &object);
    return 0;
}

int sherd_object_delete_lost(struct sherd_client *c, const char *ns, sherd_lost_object_fn *each,
                             void *context, enum sherd_outcome *outcome)
{
    return sherd_object_scan_lost(c, ns, each, context, outcome);
}
