#include "client/api/snapshot/targets.h"

#include <string.h>

#include "client/api/client.h"
#include "coord/wire/receipt.h"

static int list_present(struct sherd_targets *t)
{
    enum sherd_outcome outcome = SHERD_OK;
    int rc = sherd_ns_list(t->client, t->present, &t->present_count, &outcome);

    return sherd_ledger_check(t->ledger, rc, outcome, NULL);
}

static const struct sherd_ns *present(const struct sherd_targets *t, const char *name)
{
    for (size_t i = 0; i < t->present_count; i++)
        if (strcmp(t->present[i].name, name) == 0) return &t->present[i];
    return NULL;
}

static int find_number(struct sherd_targets *t, const char *name, uint32_t *number)
{
    enum sherd_outcome outcome = SHERD_OK;
    int rc = sherd_ns_find(t->client, name, number, &outcome);

    return sherd_ledger_check(t->ledger, rc, outcome, name);
}

/* ---- checks ---- */

static bool note_key(void *context, const struct sherd_scanned *key)
{
    (void)key;
    *(bool *)context = true;
    return false;
}

static bool note_reserved_key(void *context, const struct sherd_scanned *key)
{
    return sherd_is_receipt(key->key) || note_key(context, key);
}

static int check_target(struct sherd_targets *t, const struct sherd_ns *wanted)
{
    const struct sherd_ns *ns = present(t, wanted->name);
    struct sherd_scan_options options = {0};
    enum sherd_outcome outcome = SHERD_OK;
    bool has_keys = false;

    if (!ns) return 0;
    if (ns->kind != wanted->kind || (ns->engine == SHERD_NS_RAFT && wanted->engine != ns->engine))
        return sherd_ledger_fail(
            t->ledger, SHERD_CONFLICT,
            "nothing changed: namespace %s is of another kind or engine than in "
            "the archive; drop it first",
            ns->name);

    int rc = find_number(t, ns->name, &options.ns);

    if (rc == 0) rc = sherd_scan_keys(t->client, &options, note_key, &has_keys, &outcome);
    if (rc == 0 && !has_keys && outcome == SHERD_OK) {
        options.ns |= SHERD_NS_RESERVED;
        rc = sherd_scan_keys(t->client, &options, note_reserved_key, &has_keys, &outcome);
    }
    if (rc < 0 || !has_keys) return sherd_ledger_check(t->ledger, rc, outcome, ns->name);
    return sherd_ledger_fail(t->ledger, SHERD_CONFLICT,
                             "nothing changed: namespace %s has %s; delete them first, or restore "
                             "only other namespaces",
                             ns->name,
                             sherd_ns_is_reserved(options.ns) ? "S3 buckets or objects" : "keys");
}

/* ---- creation ---- */

/* Gives up one property that the cluster has refused. Returns false if none is left. */
static bool fall_back(struct sherd_ns *ns, enum sherd_outcome outcome, const struct sherd_ns *usual)
{
    bool is_refused = outcome == SHERD_NO_QUORUM || outcome == SHERD_BAD_ARGUMENT;

    if (outcome == SHERD_UNSUPPORTED && ns->engine == SHERD_NS_RAFT) {
        ns->engine = SHERD_NS_EC;
    } else if (outcome == SHERD_BAD_ARGUMENT && ns->tier == SHERD_NS_DISK) {
        ns->tier = SHERD_NS_DEFAULT_TIER;
        return true;
    } else if (!is_refused || (ns->k == usual->k && ns->m == usual->m)) {
        return false;
    }
    ns->k = usual->k;
    ns->m = usual->m;
    return true;
}

static int create(struct sherd_targets *t, const struct sherd_ns *wanted)
{
    const struct sherd_ns *usual = &t->present[0]; /* `default` */
    struct sherd_ns ns = {.k = wanted->k, .m = wanted->m, .engine = wanted->engine};
    enum sherd_outcome outcome = SHERD_OK;
    int rc;

    memcpy(ns.name, wanted->name, sizeof(ns.name));
    if (wanted->engine == SHERD_NS_EC) {
        ns.kind = wanted->kind;
        ns.evict = wanted->evict;
        ns.tier = wanted->tier;
        ns.order = wanted->order;
    }
    do
        rc = sherd_ns_create(t->client, &ns, &outcome);
    while (rc == 0 && fall_back(&ns, outcome, usual));
    rc = sherd_ledger_check(t->ledger, rc, outcome, ns.name);
    return rc < 0 ? rc : list_present(t);
}

static void tell_differences(const struct sherd_targets *t, const struct sherd_ns *wanted,
                             const struct sherd_ns *ns)
{
    if (ns->engine != wanted->engine)
        sherd_ledger_notice(t->ledger, ns->name,
                            "it is erasure-coded (%u+%u) here, not kept by Raft", ns->k, ns->m);
    if (wanted->engine == SHERD_NS_RAFT) return;
    if (ns->k != wanted->k || ns->m != wanted->m)
        sherd_ledger_notice(t->ledger, ns->name, "its code is %u+%u here, not %u+%u", ns->k, ns->m,
                            wanted->k, wanted->m);
    if (ns->tier == SHERD_NS_MEMORY && wanted->tier == SHERD_NS_DISK)
        sherd_ledger_notice(t->ledger, ns->name, "it is kept in memory here, not on disk");
    if (ns->tier == SHERD_NS_MEMORY && wanted->write == SHERD_NS_WRITE_BEHIND)
        sherd_ledger_notice(t->ledger, ns->name, "it writes through here, not behind");
    if (wanted->origin[0] != '\0')
        sherd_ledger_notice(t->ledger, ns->name, "once it is restored, it %s its origin %s",
                            wanted->write == SHERD_NS_WRITE_NONE ? "reads from"
                                                                 : "reads from and writes to",
                            wanted->origin);
}

/* ---- rules ---- */

static int set_rules(struct sherd_targets *t, struct sherd_ns wanted)
{
    const struct sherd_ns *ns = present(t, wanted.name);
    enum sherd_outcome outcome = SHERD_OK;
    unsigned rules = 0;

    if (!ns) return sherd_ledger_check(t->ledger, 0, SHERD_NO_NAMESPACE, wanted.name);
    if (ns->compress != wanted.compress) rules |= SHERD_NS_COMPRESS;
    if (ns->shed_parity != wanted.shed_parity) rules |= SHERD_NS_SHED_PARITY;
    if (ns->value_max != wanted.value_max) rules |= SHERD_NS_VALUE_MAX;
    if (ns->ttl_ms != wanted.ttl_ms) rules |= SHERD_NS_TTL;
    if (ns->quota_bytes != wanted.quota_bytes) rules |= SHERD_NS_QUOTA;
    if (ns->engine == SHERD_NS_EC && ns->search != wanted.search) rules |= SHERD_NS_SEARCH;
    if (wanted.engine == SHERD_NS_EC && ns->order != wanted.order) rules |= SHERD_NS_ORDER;
    if (ns->tier == SHERD_NS_MEMORY) {
        wanted.hot_percent = 0;
        if (wanted.write == SHERD_NS_WRITE_BEHIND) wanted.write = SHERD_NS_WRITE_THROUGH;
    }
    if (ns->hot_percent != wanted.hot_percent) rules |= SHERD_NS_HOT;
    if (ns->write != wanted.write || strcmp(ns->origin, wanted.origin) != 0)
        rules |= SHERD_NS_ORIGIN | SHERD_NS_WRITE;
    /* A number of shards means something else under another code. */
    if (ns->min_shards != wanted.min_shards && ns->k == wanted.k && ns->m == wanted.m)
        rules |= SHERD_NS_MIN_SHARDS;
    if (rules == 0) return 0;
    if (!(rules & SHERD_NS_MIN_SHARDS)) wanted.min_shards = 0;

    struct sherd_ns through = *ns;
    int rc = 0;

    through.write = SHERD_NS_WRITE_THROUGH; /* the only way out of writing behind */
    if (ns->write == SHERD_NS_WRITE_BEHIND && (rules & SHERD_NS_WRITE))
        rc = sherd_ns_set(t->client, &through, SHERD_NS_WRITE, &outcome);
    if (rc == 0 && outcome == SHERD_OK) rc = sherd_ns_set(t->client, &wanted, rules, &outcome);
    return sherd_ledger_check(t->ledger, rc, outcome, wanted.name);
}

static int prepare_target(struct sherd_targets *t, const struct sherd_ns *wanted, uint32_t *number)
{
    struct sherd_ns unlimited = *wanted;
    int rc = present(t, wanted->name) ? 0 : create(t, wanted);

    unlimited.value_max = 0;
    unlimited.quota_bytes = 0;
    unlimited.origin[0] = '\0'; /* old values must not overwrite those of the origin */
    unlimited.write = SHERD_NS_WRITE_NONE;
    if (rc == 0) rc = set_rules(t, unlimited);
    if (rc < 0) return rc;
    tell_differences(t, wanted, present(t, wanted->name));
    return find_number(t, wanted->name, number);
}

int sherd_targets_prepare(struct sherd_targets *t, const struct sherd_ns *list, size_t count)
{
    int rc = list_present(t);

    for (size_t i = 0; rc == 0 && i < count; i++)
        if (sherd_ledger_is_chosen(t->ledger, list[i].name)) rc = check_target(t, &list[i]);
    for (size_t i = 0; rc == 0 && i < count; i++)
        if (sherd_ledger_is_chosen(t->ledger, list[i].name))
            rc = prepare_target(t, &list[i], &t->numbers[i]);
    return rc;
}

int sherd_targets_finish(struct sherd_targets *t, const struct sherd_ns *list, size_t count)
{
    int rc = list_present(t);

    for (size_t i = 0; rc == 0 && i < count; i++)
        if (t->numbers[i] != 0) rc = set_rules(t, list[i]);
    return rc;
}

/* ---- emptying ---- */

struct emptying {
    struct sherd_client *client;
    struct sherd_op op;
    int rc;
};

static bool delete_key(void *context, const struct sherd_scanned *key)
{
    struct emptying *e = context;

    e->op.key = key->key;
    e->rc = sherd_run(e->client, &e->op);
    return e->rc == 0 && e->op.outcome == SHERD_OK;
}

static int empty_key_space(struct sherd_targets *t, uint32_t ns)
{
    const struct sherd_scan_options options = {.ns = ns};
    struct emptying e = {
        .client = t->client, .op = {.kind = SHERD_OP_DELETE, .ns = ns, .skip_origin = true}
    };
    enum sherd_outcome outcome = SHERD_OK;
    int rc = sherd_scan_keys(t->client, &options, delete_key, &e, &outcome);

    return sherd_ledger_check(t->ledger, rc < 0 ? rc : e.rc,
                              outcome != SHERD_OK ? outcome : e.op.outcome, NULL);
}

int sherd_targets_empty(struct sherd_targets *t)
{
    int rc = 0;

    for (size_t i = 0; rc == 0 && i < SHERD_NS_MAX; i++) {
        if (t->numbers[i] == 0) continue;
        rc = empty_key_space(t, t->numbers[i]);
        if (rc == 0) rc = empty_key_space(t, t->numbers[i] | SHERD_NS_RESERVED);
    }
    return rc;
}
