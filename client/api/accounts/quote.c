/* quote.c - what a value would cost. */
#include <errno.h>
#include <sherd/blob.h>
#include <stdckdint.h>
#include <stdio.h>

#include "client/api/accounts/ask.h"
#include "client/api/accounts/tariff.h"
#include "client/api/client.h"
#include "client/base/conf.h"

/* What a spec means, once the namespace has supplied the rest. */
struct value {
    char ns[SHERD_NAMESPACE_BYTES_MAX];
    uint64_t size, ttl_ms; /* a TTL of 0: it never expires */
    unsigned k, m;
};

static int resolve(struct sherd_client *c, const struct sherd_quote_spec *spec, struct value *value,
                   struct sherd_account_result *out)
{
    const struct sherd_map *map = NULL;
    int rc = sherd_client_wait_for_map(c, sherd_client_timeout_ms(c), &map);

    *out =
        (struct sherd_account_result){.outcome = sherd_engine_map_outcome(sherd_client_engine(c))};
    if (rc < 0 || !map) return rc;

    uint32_t number = spec->ns != 0 ? sherd_ns_number(spec->ns) : sherd_client_namespace(c);
    const struct sherd_namespace *ns =
        number != 0 ? sherd_namespaces_numbered(&map->namespaces, (uint16_t)(number - 1)) : NULL;

    out->outcome = ns ? SHERD_OK : SHERD_NO_NAMESPACE;
    if (!ns) return 0;
    *value = (struct value){.size = spec->size, .ttl_ms = spec->ttl_ms, .k = ns->k, .m = ns->m};
    (void)snprintf(value->ns, sizeof(value->ns), "%s", ns->name);
    if (value->ttl_ms == 0) value->ttl_ms = sherd_map_default_ttl_ms(map, ns);
    if (value->ttl_ms == UINT64_MAX) value->ttl_ms = 0;
    if (spec->code && sherd_parse_code(spec->code, &value->k, &value->m) != 0)
        return sherd_account_refuse(out, "the code must be K+M, such as 4+2, of at most 32 shards");
    return 0;
}

/* A large value takes one write for each chunk, and one for the entry that names them. */
static uint64_t writes_of(uint64_t size)
{
    return size <= SHERD_VALUE_MAX ? 1 : (size + SHERD_PIECE_BYTES - 1) / SHERD_PIECE_BYTES + 1;
}

static int describe(const struct value *value, const struct sherd_tariff *tariff,
                    struct sherd_account_result *out)
{
    uint64_t shard_bytes = sherd_tariff_shard_bytes(value->size, value->k, value->m);
    struct sherd_ledger_prices whole = tariff->prices;
    struct sherd_ledger_quote quote;

    if (ckd_mul(&whole.write, whole.write, writes_of(value->size)) ||
        !sherd_price_quote(&whole, shard_bytes, value->ttl_ms, &quote))
        return sherd_account_refuse(out, "the price would exceed the greatest balance");

    int size =
        asprintf(&out->json,
                 "{\"size\":%llu,\"ttl_ms\":%llu,\"code\":\"%u+%u\",\"shard_bytes\":%llu,"
                 "\"prices\":{\"mib_hour\":%llu,\"read\":%llu,\"write\":%llu},"
                 "\"write\":%lld,\"storage\":%lld,\"total\":%lld,\"per_hour\":%lld}",
                 (unsigned long long)value->size, (unsigned long long)value->ttl_ms, value->k,
                 value->m, (unsigned long long)shard_bytes, (unsigned long long)whole.mib_hour,
                 (unsigned long long)whole.read, (unsigned long long)tariff->prices.write,
                 (long long)quote.write, (long long)quote.storage, (long long)quote.total,
                 sherd_tariff_storage(tariff, shard_bytes, SHERD_TARIFF_HOUR_MS));

    if (size >= 0) return 0;
    *out = (struct sherd_account_result){.outcome = SHERD_NO_MEMORY};
    return -ENOMEM;
}

int sherd_cost_quote(struct sherd_client *c, const struct sherd_quote_spec *spec,
                     struct sherd_account_result *out)
{
    struct value value = {0};
    struct sherd_tariff tariff = {0};

    if (spec->size > SHERD_LARGE_MAX) return sherd_account_refuse(out, "a value has at most 1 TiB");
    if (spec->ttl_ms > INT64_MAX && spec->ttl_ms != UINT64_MAX)
        return sherd_account_refuse(out, "the TTL is too long");

    int rc = resolve(c, spec, &value, out);

    if (rc == 0 && out->outcome == SHERD_OK)
        rc = sherd_tariff_read(c, spec->tenant, value.ns, &tariff, out);
    return rc == 0 && out->outcome == SHERD_OK ? describe(&value, &tariff, out) : rc;
}
