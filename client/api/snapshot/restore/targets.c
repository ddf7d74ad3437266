#include "client/api/snapshot/restore/targets.h"

#include <sherd/async.h>
#include <stdio.h>
#include <string.h>

#include "client/api/buckets/catalog.h"
#include "client/api/snapshot/restore/reinstate.h"

static int list_present(struct sherd_targets *t)
{
    enum sherd_outcome outcome = SHERD_OK;
    int rc = sherd_ns_list(t->site->client, t->present, &t->present_count, &outcome);

    return sherd_ledger_check(t->site->ledger, rc, outcome, NULL);
}

static const struct sherd_ns *present(const struct sherd_targets *t, const char *name)
{
    for (size_t i = 0; i < t->present_count; i++)
        if (strcmp(t->present[i].name, name) == 0) return &t->present[i];
    return NULL;
}

static bool is_ledger(const char *name) { return strcmp(name, SHERD_LEDGER_NAMESPACE) == 0; }

static int find_number(struct sherd_targets *t, const char *name, uint32_t *number)
{
    enum sherd_outcome outcome = SHERD_OK;
    int rc = sherd_ns_find(t->site->client, name, number, &outcome);

    return sherd_ledger_check(t->site->ledger, rc, outcome, name);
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
    return sherd_is_beside_data(key->key) || note_key(context, key);
}

/* A Raft namespace has no reserved key space, so `default` has its marker. */
static void name_marker(struct sherd_planned_target *p, const struct sherd_ns *ns, uint32_t number)
{
    bool is_raft = ns->engine == SHERD_NS_RAFT;

    if (is_raft) (void)snprintf(p->marker_name, sizeof(p->marker_name), "raft:%s", ns->name);
    p->marker.name = p->marker_name;
    p->marker.ns = is_raft ? SHERD_CATALOG_NS : number | SHERD_NS_RESERVED;
}

/* *has_data: some key of the key space is not known to be a restore's. */
static int find_data(struct sherd_targets *t, struct sherd_planned_target *p, uint32_t ns,
                     bool *has_data, uint64_t *writer)
{
    const struct sherd_scan_options options = {.ns = ns};
    enum sherd_outcome outcome = SHERD_OK;

    if (p->marker.exists) return sherd_leftovers_check(t->site, ns, &p->marker, has_data, writer);

    int rc = sherd_scan_keys(t->site->client, &options,
                             sherd_ns_is_reserved(ns) ? note_reserved_key : note_key, has_data,
                             &outcome);

    return *has_data ? rc : sherd_ledger_check(t->site->ledger, rc, outcome, p->target.name);
}

/* Sets *what if the namespace has data that a restore must not replace. The versions of a Raft
 * namespace name no writer, so its leftovers stay, and the loader compares them. */
static int check_data(struct sherd_targets *t, struct sherd_planned_target *p,
                      const struct sherd_ns *ns, const char **what)
{
    bool is_raft = ns->engine == SHERD_NS_RAFT, has_data = false;
    uint64_t writer = 0;
    uint32_t number = 0;
    int rc = find_number(t, ns->name, &number);

    name_marker(p, ns, number);
    if (rc == 0) rc = sherd_marker_read(t->site, &p->marker);
    p->marker.exists &= p->marker.subject == number;
    p->target.keeps_keys = is_raft && p->marker.exists;
    if (rc < 0 || p->target.keeps_keys) return rc;
    rc = find_data(t, p, number, &has_data, &writer);
    if (has_data) *what = "keys";
    if (rc < 0 || has_data || is_raft) return rc;
    rc = find_data(t, p, number | SHERD_NS_RESERVED, &has_data, &writer);
    if (has_data) *what = "S3 buckets or objects";
    p->marker.previous = writer;
    return rc;
}

/* A cache whose keys the archive lacks is no reason to refuse. It is left as it is then. */
static int check_target(struct sherd_targets *t, struct sherd_planned_target *p,
                        const struct sherd_ns *wanted, bool has_only_rules)
{
    const struct sherd_ns *ns = present(t, wanted->name);
    const char *what = nullptr;

    if (!ns || is_ledger(ns->name)) return 0;

    bool differs =
        ns->kind != wanted->kind || (ns->engine == SHERD_NS_RAFT && wanted->engine != ns->engine);
    int rc = differs ? 0 : check_data(t, p, ns, &what);

    p->is_chosen = !differs && !what;
    if (rc < 0 || p->is_chosen || has_only_rules) return rc;
    if (differs)
        return sherd_ledger_fail(t->site->ledger, SHERD_CONFLICT,
                                 "nothing changed: namespace %s is of another kind or engine than "
                                 "in the archive; drop it first",
                                 ns->name);
    return sherd_ledger_fail(
        t->site->ledger, SHERD_CONFLICT,
        "nothing changed: namespace %s has %s%s; delete them first, or restore "
        "only other namespaces, or one bucket",
        ns->name, what, p->marker.exists ? " that the unfinished restore did not write" : "");
}

int sherd_targets_check(struct sherd_targets *t, const struct sherd_archive_reader *archive)
{
    int rc = list_present(t);

    for (uint16_t i = 0; rc == 0 && i < archive->ns_count; i++) {
        struct sherd_planned_target *p = &t->list[i];

        p->target.name = archive->namespaces[i].name;
        p->is_chosen = sherd_ledger_is_chosen(t->site->ledger, p->target.name);
        if (p->is_chosen)
            rc = check_target(t, p, &archive->namespaces[i], archive->has_only_rules[i]);
    }
    return rc;
}

/* ---- creation ---- */

static bool has_own_pool(const struct sherd_ns *ns)
{
    return ns->pool[0] != '\0' && strcmp(ns->pool, "default") != 0;
}

/* Gives up one property that the cluster has refused. Returns false if none is left. */
static bool fall_back(struct sherd_ns *ns, enum sherd_outcome outcome, const struct sherd_ns *usual)
{
    bool is_refused = outcome == SHERD_NO_QUORUM || outcome == SHERD_BAD_ARGUMENT;

    if (ns->pool[0] != '\0' && (outcome == SHERD_NOT_FOUND || outcome == SHERD_NO_QUORUM)) {
        ns->pool[0] = '\0';
        return true;
    }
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
        if (has_own_pool(wanted)) memcpy(ns.pool, wanted->pool, sizeof(ns.pool));
    }
    do
        rc = sherd_ns_create(t->site->client, &ns, &outcome);
    while (rc == 0 && fall_back(&ns, outcome, usual));
    rc = sherd_ledger_check(t->site->ledger, rc, outcome, ns.name);
    return rc < 0 ? rc : list_present(t);
}

static void tell_differences(const struct sherd_targets *t, const struct sherd_ns *wanted,
                             const struct sherd_ns *ns)
{
    if (ns->engine != wanted->engine)
        sherd_ledger_notice(t->site->ledger, ns->name,
                            "it is erasure-coded (%u+%u) here, not kept by Raft", ns->k, ns->m);
    if (wanted->engine == SHERD_NS_RAFT) return;
    if (ns->k != wanted->k || ns->m != wanted->m)
        sherd_ledger_notice(t->site->ledger, ns->name, "its code is %u+%u here, not %u+%u", ns->k,
                            ns->m, wanted->k, wanted->m);
    if (has_own_pool(wanted) && strcmp(ns->pool, wanted->pool) != 0)
        sherd_ledger_notice(t->site->ledger, ns->name, "it is in the pool %s here, not in %s",
                            ns->pool, wanted->pool);
    if (ns->tier == SHERD_NS_MEMORY && wanted->tier == SHERD_NS_DISK)
        sherd_ledger_notice(t->site->ledger, ns->name, "it is kept in memory here, not on disk");
    if (ns->tier == SHERD_NS_MEMORY && wanted->write == SHERD_NS_WRITE_BEHIND)
        sherd_ledger_notice(t->site->ledger, ns->name, "it writes through here, not behind");
    if (wanted->origin[0] != '\0')
        sherd_ledger_notice(t->site->ledger, ns->name, "once it is restored, it %s its origin %s",
                            wanted->write == SHERD_NS_WRITE_NONE ? "reads from"
                                                                 : "reads from and writes to",
                            wanted->origin);
}

/* ---- rules ---- */

static int set_rules(struct sherd_targets *t, struct sherd_ns wanted, enum sherd_outcome *outcome)
{
    const struct sherd_ns *ns = present(t, wanted.name);
    unsigned rules = 0;

    *outcome = ns ? SHERD_OK : SHERD_NO_NAMESPACE;
    if (!ns) return 0;
    if (ns->compress != wanted.compress) rules |= SHERD_NS_COMPRESS;
    if (ns->shed_parity != wanted.shed_parity) rules |= SHERD_NS_SHED_PARITY;
    if (ns->value_max != wanted.value_max) rules |= SHERD_NS_VALUE_MAX;
    if (ns->ttl_ms != wanted.ttl_ms) rules |= SHERD_NS_TTL;
    if (ns->quota_bytes != wanted.quota_bytes) rules |= SHERD_NS_QUOTA;
    if (ns->engine == SHERD_NS_EC && ns->search != wanted.search) rules |= SHERD_NS_SEARCH;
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
        rc = sherd_ns_set(t->site->client, &through, SHERD_NS_WRITE, outcome);
    return rc == 0 && *outcome == SHERD_OK ? sherd_ns_set(t->site->client, &wanted, rules, outcome)
                                           : rc;
}

/* Buckets may need the order, and a pool may lack nodes. The namespace is of use all the same. */
static int try_rule(struct sherd_targets *t, const struct sherd_ns *wanted, enum sherd_ns_rule rule,
                    const char *otherwise)
{
    enum sherd_outcome outcome = SHERD_OK;
    int rc = sherd_ns_set(t->site->client, wanted, rule, &outcome);

    if (rc < 0 || (outcome != SHERD_CONFLICT && outcome != SHERD_NOT_FOUND &&
                   (outcome != SHERD_NO_QUORUM || rule != SHERD_NS_POOL)))
        return sherd_ledger_check(t->site->ledger, rc, outcome, wanted->name);
    if (otherwise) sherd_ledger_notice(t->site->ledger, wanted->name, "%s", otherwise);
    return 0;
}

static int set_final_rules(struct sherd_targets *t, struct sherd_ns wanted, bool needs_origin)
{
    enum sherd_outcome outcome = SHERD_OK;
    int rc = set_rules(t, wanted, &outcome);

    if (rc == 0 && outcome == SHERD_ORIGIN_FAILED && !needs_origin) {
        sherd_ledger_notice(t->site->ledger, wanted.name,
                            "these servers may not use its origin %s, so it has none",
                            wanted.origin);
        wanted.origin[0] = '\0';
        wanted.write = SHERD_NS_WRITE_NONE;
        rc = set_rules(t, wanted, &outcome);
    }
    rc = sherd_ledger_check(t->site->ledger, rc, outcome, wanted.name);
    if (rc < 0 || wanted.engine != SHERD_NS_EC || present(t, wanted.name)->order == wanted.order)
        return rc;
    return try_rule(t, &wanted, SHERD_NS_ORDER, "it stays ordered, because buckets need that");
}

int sherd_targets_set_rules(struct sherd_targets *t, const struct sherd_archive_reader *archive)
{
    int rc = list_present(t);

    for (uint16_t i = 0; rc == 0 && i < archive->ns_count; i++)
        if (t->list[i].is_chosen && !is_ledger(t->list[i].target.name))
            rc = set_final_rules(t, archive->namespaces[i], !archive->has_only_rules[i]);
    return rc;
}

/* ---- from the first key to the last ---- */

/* Claims go first. A server that found one without its head would go on deleting that group. */
static int empty_target(struct sherd_targets *t, const struct sherd_target *target)
{
    static const char claims = S3_RECORD_CLAIM;
    uint32_t reserved = target->number | SHERD_NS_RESERVED;
    struct sherd_ns_rules rules;

    if (target->number == 0 || target->keeps_keys) return 0;

    int rc = sherd_leftovers_delete(t->site, target->number, (struct sherd_bytes){});

    if (rc < 0 || !sherd_ns_rules(t->site->client, target->number, &rules) ||
        rules.engine == SHERD_NS_RAFT)
        return rc;
    rc = sherd_leftovers_delete(t->site, reserved, (struct sherd_bytes){&claims, 1});
    return rc < 0 ? rc : sherd_leftovers_delete(t->site, reserved, (struct sherd_bytes){});
}

/* `default` cannot be created, so it moves to its pool while it is empty. */
static int place_target(struct sherd_targets *t, const struct sherd_ns *wanted)
{
    const struct sherd_ns *ns = present(t, wanted->name);

    if (!ns) return create(t, wanted);
    if (ns != &t->present[0] || has_own_pool(ns) || !has_own_pool(wanted)) return 0;

    int rc = try_rule(t, wanted, SHERD_NS_POOL, nullptr);

    return rc < 0 ? rc : list_present(t);
}

static int prepare_target(struct sherd_targets *t, struct sherd_planned_target *p,
                          const struct sherd_ns *wanted, bool has_only_rules)
{
    struct sherd_ns unlimited = *wanted;
    enum sherd_outcome outcome = SHERD_OK;
    int rc = place_target(t, wanted);

    if (rc == 0 && !present(t, wanted->name)) outcome = SHERD_NO_NAMESPACE;
    unlimited.value_max = 0;
    unlimited.quota_bytes = 0;
    unlimited.origin[0] = '\0'; /* old values must not overwrite those of the origin */
    unlimited.write = SHERD_NS_WRITE_NONE;
    if (rc == 0 && !has_only_rules) rc = set_rules(t, unlimited, &outcome);
    rc = sherd_ledger_check(t->site->ledger, rc, outcome, wanted->name);
    if (rc == 0) tell_differences(t, wanted, present(t, wanted->name));
    if (rc < 0 || has_only_rules) return rc;
    rc = find_number(t, wanted->name, &p->target.number);
    name_marker(p, present(t, wanted->name), p->target.number);
    p->marker.subject = p->target.number;
    if (rc == 0) rc = sherd_marker_write(t->site, &p->marker);
    return rc == 0 && p->marker.exists ? empty_target(t, &p->target) : rc;
}

static int prepare_accounts(struct sherd_targets *t, struct sherd_planned_target *p)
{
    int rc = sherd_reinstate_begin_accounts(t->site, &t->has_accounts);

    if (rc < 0 || !t->has_accounts) return rc;
    rc = find_number(t, p->target.name, &p->target.number);
    return rc < 0 ? rc : empty_target(t, &p->target);
}

int sherd_targets_prepare(struct sherd_targets *t, const struct sherd_archive_reader *archive)
{
    int rc = 0;

    for (uint16_t i = 0; rc == 0 && i < archive->ns_count; i++) {
        struct sherd_planned_target *p = &t->list[i];

        if (p->is_chosen)
            rc = is_ledger(p->target.name)
                     ? prepare_accounts(t, p)
                     : prepare_target(t, p, &archive->namespaces[i], archive->has_only_rules[i]);
    }
    return rc;
}

int sherd_targets_empty(struct sherd_targets *t)
{
    int rc = 0;

    for (size_t i = 0; rc == 0 && i < SHERD_NS_MAX; i++)
        rc = empty_target(t, &t->list[i].target);
    return rc;
}

static bool has_marker(const struct sherd_planned_target *p)
{
    return p->target.number != 0 && p->marker.ns != 0;
}

int sherd_targets_confirm(struct sherd_targets *t)
{
    int rc = 0;

    for (size_t i = 0; rc == 0 && i < SHERD_NS_MAX; i++)
        if (has_marker(&t->list[i])) rc = sherd_marker_confirm(t->site, &t->list[i].marker);
    return rc;
}

void sherd_targets_release(struct sherd_targets *t)
{
    for (size_t i = 0; i < SHERD_NS_MAX; i++)
        if (has_marker(&t->list[i])) sherd_marker_remove(t->site, &t->list[i].marker);
}

int sherd_targets_provide(struct sherd_targets *t, const struct sherd_ns *wanted, uint32_t *number)
{
    int rc = list_present(t);

    if (rc == 0 && !present(t, wanted->name)) {
        rc = create(t, wanted);
        if (rc == 0) rc = set_final_rules(t, *wanted, false);
        if (rc == 0) tell_differences(t, wanted, present(t, wanted->name));
    }
    return rc < 0 ? rc : find_number(t, wanted->name, number);
}
