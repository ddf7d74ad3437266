/* by_key.c - what each of a tenant's values costs.
 *
 * Servers count by namespace, and the ledger never learns a key. These figures are therefore
 * worked out here, from each value's size, version and expiry, at the current contract's prices. */
#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/api/accounts/ask.h"
#include "client/api/accounts/tariff.h"
#include "client/api/client.h"
#include "client/base/utf8.h"
#include "coord/base/ballot.h"

enum { BATCH = 256 }; /* keys that are looked up together */

struct listing {
    struct sherd_client *client;
    struct sherd_tariff tariff;
    struct sherd_bytes prefix;
    FILE *text;
    size_t limit, listed;
    bool is_truncated;
    /* The tenant's namespaces. They are copied, because each poll may replace the map. */
    struct sherd_namespace namespaces[SHERD_NAMESPACES_MAX];
    size_t namespace_count;
    /* The keys that the scan has found, and that have not been looked up yet. */
    size_t count;
    bool has_more;
    struct sherd_op ops[BATCH];
    uint8_t keys[BATCH][SHERD_KEY_MAX];
};

static void print_key(FILE *text, struct sherd_bytes key)
{
    const uint8_t *bytes = key.data;
    char base64[sodium_base64_ENCODED_LEN(SHERD_KEY_MAX, sodium_base64_VARIANT_ORIGINAL)];

    if (!sherd_is_utf8(key)) {
        sodium_bin2base64(base64, sizeof(base64), bytes, key.size, sodium_base64_VARIANT_ORIGINAL);
        (void)fprintf(text, "\"key_base64\":\"%s\"", base64);
        return;
    }
    (void)fputs("\"key\":\"", text);
    for (size_t i = 0; i < key.size; i++) {
        if (bytes[i] < ' ' || bytes[i] == '"' || bytes[i] == '\\')
            (void)fprintf(text, "\\u%04x", bytes[i]);
        else
            (void)fputc(bytes[i], text);
    }
    (void)fputc('"', text);
}

static uint64_t time_between(uint64_t from_ms, uint64_t to_ms)
{
    return to_ms > from_ms ? to_ms - from_ms : 0;
}

static void print_value(struct listing *l, const struct sherd_namespace *ns,
                        const struct sherd_op *op)
{
    uint64_t now_ms = sherd_now_ms(l->client);
    uint64_t bytes = sherd_tariff_shard_bytes(op->size, ns->k, ns->m);
    uint64_t written_ms = sherd_clock_wall_ms(op->result.version.clock);
    uint64_t left_ms = time_between(now_ms, op->result.expires_ms);

    (void)fprintf(l->text, "%s{\"namespace\":\"%s\",", l->listed++ != 0 ? "," : "", ns->name);
    print_key(l->text, op->key);
    (void)fprintf(l->text, ",\"size\":%llu,\"shard_bytes\":%llu,\"written_ms\":%llu,\"ttl_ms\":",
                  (unsigned long long)op->size, (unsigned long long)bytes,
                  (unsigned long long)written_ms);
    if (op->result.expires_ms == 0)
        (void)fputs("null", l->text);
    else
        (void)fprintf(l->text, "%llu", (unsigned long long)left_ms);
    (void)fprintf(l->text, ",\"cost\":%lld,\"escrow\":%lld,\"per_hour\":%lld}",
                  sherd_tariff_storage(&l->tariff, bytes, time_between(written_ms, now_ms)),
                  sherd_tariff_storage(&l->tariff, bytes, left_ms),
                  sherd_tariff_storage(&l->tariff, bytes, SHERD_TARIFF_HOUR_MS));
}

static bool on_key(void *context, const struct sherd_scanned *found)
{
    struct listing *l = context;

    if (found->is_lost) return true;
    l->is_truncated = l->listed == l->limit;
    l->has_more = l->count == BATCH || l->listed + l->count == l->limit;
    if (l->has_more) return false;
    memcpy(l->keys[l->count], found->key.data, found->key.size);
    l->ops[l->count] = (struct sherd_op){
        .kind = SHERD_OP_LOOK, .key = {l->keys[l->count], found->key.size}
    };
    l->count++;
    return true;
}

/* A value that has gone since the scan costs nothing, and is left out. */
static int print_batch(struct listing *l, const struct sherd_namespace *ns,
                       enum sherd_outcome *outcome)
{
    for (size_t i = 0; i < l->count; i++) {
        l->ops[i].ns = ns->id + 1U;
        l->ops[i].skip_origin = true;
    }

    int rc = sherd_run_all(l->client, l->ops, l->count);

    for (struct sherd_op *op = l->ops; op < l->ops + l->count; op++) {
        if (op->outcome == SHERD_OK && rc == 0)
            print_value(l, ns, op);
        else if (op->outcome != SHERD_NOT_FOUND && op->outcome != SHERD_LOST)
            *outcome = op->outcome;
        sherd_value_fini(&op->result);
    }
    return rc;
}

static int print_namespace(struct listing *l, const struct sherd_namespace *ns,
                           enum sherd_outcome *outcome)
{
    uint8_t after[SHERD_KEY_MAX];
    struct sherd_scan_options options = {.ns = ns->id + 1U, .prefix = l->prefix};

    for (;;) {
        l->count = 0;
        l->has_more = false;

        int rc = sherd_scan_keys(l->client, &options, on_key, l, outcome);

        if (rc < 0 || *outcome != SHERD_OK || l->count == 0) return rc;
        rc = print_batch(l, ns, outcome);
        if (rc < 0 || *outcome != SHERD_OK || !l->has_more) return rc;

        struct sherd_bytes last = l->ops[l->count - 1].key;

        options.after = (struct sherd_bytes){memcpy(after, last.data, last.size), last.size};
    }
}

static int find_namespaces(struct listing *l, enum sherd_outcome *outcome)
{
    const struct sherd_map *map = NULL;
    int rc = sherd_client_wait_for_map(l->client, sherd_client_timeout_ms(l->client), &map);

    *outcome = map ? SHERD_OK : sherd_engine_map_outcome(sherd_client_engine(l->client));
    for (size_t i = 0; rc == 0 && map && i < map->namespaces.count; i++) {
        const struct sherd_namespace *ns = &map->namespaces.list[i];

        if (ns->k != 0 && ns->tenant == l->tariff.tenant) l->namespaces[l->namespace_count++] = *ns;
    }
    return rc;
}

/* The accountant has found a tenant of this name, so only the spaces around it are to be removed.
 */
static int print_tenant(struct listing *l, const char *tenant, struct sherd_account_result *out)
{
    static const char spaces[] = " \t\n\v\f\r";
    size_t size = 0;
    int rc = find_namespaces(l, &out->outcome);

    if (rc < 0 || out->outcome != SHERD_OK) return rc;
    l->text = open_memstream(&out->json, &size);
    if (!l->text) return -ENOMEM;
    tenant += strspn(tenant, spaces);
    (void)fprintf(l->text, "{\"tenant\":\"%.*s\",\"keys\":[", (int)strcspn(tenant, spaces), tenant);
    for (size_t i = 0; i < l->namespace_count; i++)
        if (rc == 0 && out->outcome == SHERD_OK && !l->is_truncated)
            rc = print_namespace(l, &l->namespaces[i], &out->outcome);
    (void)fprintf(l->text, "],\"truncated\":%s}", l->is_truncated ? "true" : "false");

    bool has_failed = ferror(l->text) != 0;

    return fclose(l->text) != 0 || has_failed || !out->json ? -ENOMEM : rc;
}

int sherd_cost_by_key(struct sherd_client *c, const char *tenant, struct sherd_bytes prefix,
                      size_t limit, struct sherd_account_result *out)
{
    if (sherd_account_lacks_name(tenant, out)) return 0;
    if (limit == 0 || limit > SHERD_COST_KEYS_MAX)
        return sherd_account_refuse(out, "the limit must be from 1 to 100000 keys");
    if (prefix.size != 0 && !sherd_client_is_key(prefix))
        return sherd_account_refuse(out, "the prefix must be a key, of at most 1024 bytes");

    struct listing *l = calloc(1, sizeof(*l));

    *out = (struct sherd_account_result){.outcome = SHERD_NO_MEMORY};
    if (!l) return -ENOMEM;
    l->client = c;
    l->prefix = prefix;
    l->limit = limit;

    int rc = sherd_tariff_read(c, tenant, NULL, &l->tariff, out);

    if (rc == 0 && out->outcome == SHERD_OK) rc = print_tenant(l, tenant, out);
    free(l);
    if (rc == 0 && out->outcome == SHERD_OK) return 0;
    free(out->json);
    out->json = NULL;
    return rc;
}
