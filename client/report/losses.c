#include "client/report/losses.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "client/report/text.h"

enum { COUNT_WITHIN_MS = 1000 };

/* Sets *outcome, and returns 0 or a negative errno. */
typedef int store_visitor(struct sherd_client *client, const char *name, uint32_t ns, void *context,
                          enum sherd_outcome *outcome);

/* Stops at the first failure. Caches are left out, because what they lose is only a miss, and so
 * are Raft namespaces, which have no shards. */
static int visit_stores(struct sherd_client *client, store_visitor *visit, void *context,
                        enum sherd_outcome *outcome)
{
    struct sherd_ns all[SHERD_NS_MAX];
    size_t count = 0;
    int rc = sherd_ns_list(client, all, &count, outcome);

    for (size_t i = 0; i < count && rc == 0 && *outcome == SHERD_OK; i++) {
        uint32_t ns = 0;

        if (all[i].kind == SHERD_NS_CACHE || all[i].engine == SHERD_NS_RAFT) continue;
        rc = sherd_ns_find(client, all[i].name, &ns, outcome);
        if (rc == 0 && *outcome == SHERD_OK) rc = visit(client, all[i].name, ns, context, outcome);
        /* Lost partitions are the keeper's matter, and a dropped namespace has no values. */
        if (*outcome == SHERD_LOST || *outcome == SHERD_NO_NAMESPACE) *outcome = SHERD_OK;
    }
    return rc;
}

/* Whether a scan has been through all partitions that are not lost. */
static bool has_ended(enum sherd_outcome outcome)
{
    return outcome == SHERD_OK || outcome == SHERD_LOST;
}

struct count {
    struct report_losses *losses;
    uint64_t until_ms;
    bool is_late;
};

static bool count_key(void *context, const struct sherd_scanned *key)
{
    struct count *c = context;

    c->losses->values += key->is_lost;
    c->is_late = report_now_ms() > c->until_ms;
    return !c->is_late;
}

static int count_in(struct sherd_client *client, const char *name, uint32_t ns, void *context,
                    enum sherd_outcome *outcome)
{
    const struct sherd_scan_options options = {.ns = ns}, reserved = {.ns = ns | SHERD_NS_RESERVED};
    struct count *c = context;
    struct report_losses *losses = c->losses;
    uint64_t before = losses->values;
    int rc = sherd_scan_keys(client, &options, count_key, c, outcome);

    if (rc == 0 && !c->is_late && has_ended(*outcome))
        rc = sherd_scan_keys(client, &reserved, count_key, c, outcome);
    if (c->is_late) *outcome = SHERD_TIMEOUT;
    if (losses->values == before) return rc;
    memcpy(losses->namespaces[losses->namespace_count].name, name, SHERD_NS_NAME_SIZE);
    losses->namespaces[losses->namespace_count++].values = losses->values - before;
    return rc;
}

void report_losses_count(struct sherd_client *client, uint64_t estimate, struct report_losses *out)
{
    struct count c = {.losses = out, .until_ms = report_now_ms() + COUNT_WITHIN_MS};
    enum sherd_outcome outcome = SHERD_OK;

    *out = (struct report_losses){.is_exact = true};
    if (estimate == 0) return;
    if (visit_stores(client, count_in, &c, &outcome) != 0 || outcome != SHERD_OK)
        *out = (struct report_losses){.values = MAX(out->values, estimate)};
}

struct deletion {
    sherd_lost_object_fn *each;
    void *context;
    uint64_t deleted;
};

static int delete_objects_in(struct sherd_client *client, const char *name, uint32_t, void *context,
                             enum sherd_outcome *outcome)
{
    const struct deletion *d = context;

    return sherd_object_delete_lost(client, name, d->each, d->context, outcome);
}

static int delete_values_in(struct sherd_client *client, const char *, uint32_t ns, void *context,
                            enum sherd_outcome *outcome)
{
    struct deletion *d = context;
    uint64_t deleted = 0;
    int rc = sherd_delete_lost(client, ns, &deleted, outcome);

    d->deleted += deleted;
    if (rc < 0 || !has_ended(*outcome)) return rc;
    rc = sherd_delete_lost(client, ns | SHERD_NS_RESERVED, &deleted, outcome);
    d->deleted += deleted;
    return rc;
}

int report_losses_delete(struct sherd_client *client, sherd_lost_object_fn *each, void *context,
                         uint64_t *deleted, enum sherd_outcome *outcome)
{
    struct deletion d = {.each = each, .context = context};
    int rc = visit_stores(client, delete_objects_in, &d, outcome);

    if (rc == 0 && *outcome == SHERD_OK) rc = visit_stores(client, delete_values_in, &d, outcome);
    *deleted = d.deleted;
    return rc;
}

struct sherd_bytes report_object_url(const struct sherd_lost_object *object,
                                     char out[REPORT_OBJECT_TEXT])
{
    size_t size = (size_t)snprintf(out, REPORT_OBJECT_TEXT, "s3://%s/", object->bucket);

    if (object->key.size > 0) memcpy(out + size, object->key.data, object->key.size);
    return (struct sherd_bytes){out, size + object->key.size};
}
