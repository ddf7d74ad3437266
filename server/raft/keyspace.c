#include "server/raft/keyspace.h"

#include <errno.h>
#include <inttypes.h>
#include <sherd/ecc.h>
#include <stdio.h>
#include <stdlib.h>

#include "coord/base/bytes.h"
#include "coord/map/namespace.h"

enum {
    META_BYTES_MIN = sizeof(uint64_t) + sizeof(uint32_t), /* without a base */
    META_BYTES = META_BYTES_MIN + sizeof(uint64_t),
};

static struct sherd_bytes meta_of(const struct sherd_raft_names *names)
{
    return (struct sherd_bytes){names->meta, names->size};
}

static struct sherd_bytes value_of(const struct sherd_raft_names *names)
{
    return (struct sherd_bytes){names->value, names->size};
}

static size_t name_namespace(const struct sherd_raft_keyspace *space, uint16_t ns,
                             char out[SHERD_RAFT_NAME_BYTES_MAX])
{
    return (size_t)snprintf(out, SHERD_RAFT_NAME_BYTES_MAX, "%sraft/%016" PRIx64 "/%04x/",
                            space->prefix, space->cluster, (unsigned)ns);
}

/* All of a name that comes before the user's key. `kind` is 'm' or 'v'. */
static size_t name_hash(const struct sherd_raft_keyspace *space, char kind, uint64_t hash,
                        char out[SHERD_RAFT_NAME_BYTES_MAX])
{
    size_t size = name_namespace(space, space->ns, out);

    return size + (size_t)snprintf(out + size, SHERD_RAFT_NAME_BYTES_MAX - size,
                                   "%c/%016" PRIx64 "/", kind, hash);
}

void sherd_raft_names_init(struct sherd_raft_names *names, const struct sherd_raft_keyspace *space,
                           struct sherd_bytes key)
{
    uint8_t whole[SHERD_KEY_BYTES_MAX];
    size_t whole_size = sherd_key_in(space->ns, key, whole);
    uint64_t hash = sherd_hash_key(space->cluster, whole, whole_size);
    size_t size = name_hash(space, 'm', hash, names->meta);

    name_hash(space, 'v', hash, names->value);
    sherd_bytes_put((uint8_t *)names->meta + size, key);
    sherd_bytes_put((uint8_t *)names->value + size, key);
    names->size = size + key.size;
}

/* Metadata that begin with the bound itself are longer than it, and so compare as greater. */
static json_t *compare_expiry(const struct sherd_raft_names *names, const char *result,
                              uint64_t now_ms)
{
    uint64_t bound = htobe64(now_ms + 1);

    return sherd_etcd_if_value(meta_of(names), result, (struct sherd_bytes){&bound, sizeof(bound)});
}

json_t *sherd_raft_if_valid(const struct sherd_raft_names *names, uint64_t now_ms)
{
    return compare_expiry(names, "GREATER", now_ms);
}

json_t *sherd_raft_if_expired(const struct sherd_raft_names *names, uint64_t now_ms)
{
    return compare_expiry(names, "LESS", now_ms);
}

json_t *sherd_raft_if_revision(const struct sherd_raft_names *names, uint64_t revision)
{
    return sherd_etcd_if_modified_at(meta_of(names), (int64_t)revision);
}

static json_t *two_steps(const char *kind, json_t *first, json_t *second)
{
    return json_pack("[oo]", sherd_etcd_step(kind, first), sherd_etcd_step(kind, second));
}

json_t *sherd_raft_read_steps(const struct sherd_raft_names *names)
{
    return two_steps("request_range", sherd_etcd_key(meta_of(names)),
                     sherd_etcd_key(value_of(names)));
}

json_t *sherd_raft_delete_steps(const struct sherd_raft_names *names)
{
    return two_steps("request_delete_range", sherd_etcd_key(meta_of(names)),
                     sherd_etcd_key(value_of(names)));
}

json_t *sherd_raft_put_steps(const struct sherd_raft_names *names, uint64_t expires_ms,
                             uint64_t base, struct sherd_bytes value, struct sherd_bytes attributes)
{
    uint64_t expiry = htobe64(expires_ms == 0 ? UINT64_MAX : expires_ms);
    size_t size = value.size + attributes.size;
    uint8_t meta[META_BYTES], *bytes = malloc(size + 1);

    if (!bytes) return NULL;
    memcpy(meta, &expiry, sizeof(expiry));
    sherd_bytes_put_u64(sherd_bytes_put_u32(meta + sizeof(expiry), (uint32_t)value.size), base);
    sherd_bytes_put(sherd_bytes_put(bytes, value), attributes);

    json_t *steps = two_steps(
        "request_put", sherd_etcd_put(meta_of(names), (struct sherd_bytes){meta, sizeof(meta)}, 0),
        sherd_etcd_put(value_of(names), (struct sherd_bytes){bytes, size}, 0));

    free(bytes);
    return steps;
}

static json_t *between(struct sherd_bytes first, struct sherd_bytes end)
{
    return sherd_etcd_with(sherd_etcd_key(first), "range_end", sherd_etcd_bytes(end));
}

json_t *sherd_raft_page(const struct sherd_raft_keyspace *space, struct sherd_bytes after,
                        uint64_t from_hash, unsigned limit)
{
    struct sherd_raft_names first;
    char end[SHERD_RAFT_NAME_BYTES_MAX];
    size_t end_size = name_hash(space, 'n', 0, end);

    if (after.size == 0) {
        first.size = name_hash(space, 'm', from_hash, first.meta);
    } else {
        sherd_raft_names_init(&first, space, after);
        first.meta[first.size++] = '\0';
    }
    return sherd_etcd_with(between(meta_of(&first), (struct sherd_bytes){end, end_size}), "limit",
                           sherd_etcd_number(limit));
}

json_t *sherd_raft_clear_step(const struct sherd_raft_keyspace *space, uint16_t end)
{
    char first[SHERD_RAFT_NAME_BYTES_MAX], last[SHERD_RAFT_NAME_BYTES_MAX];
    size_t size = name_namespace(space, space->ns, first);

    name_namespace(space, end, last);
    return sherd_etcd_step("request_delete_range", between((struct sherd_bytes){first, size},
                                                           (struct sherd_bytes){last, size}));
}

int sherd_raft_meta_read(const json_t *pair, struct sherd_raft_meta *out)
{
    uint8_t *bytes = NULL;
    size_t size = 0;
    uint64_t expiry = 0;
    int rc = sherd_etcd_bytes_of(pair, "value", &bytes, &size);

    if (rc < 0) return rc;

    struct sherd_bytes_reader in = sherd_bytes_read((struct sherd_bytes){bytes, size});
    sherd_bytes_take_number(&in, &expiry, sizeof(expiry));
    *out = (struct sherd_raft_meta){
        .revision = (uint64_t)sherd_etcd_number_of(pair, "mod_revision"),
        .expires_ms = expiry == UINT64_MAX ? 0 : be64toh(expiry),
        .size = sherd_bytes_take_u32(&in),
    };
    if (size == META_BYTES) out->base = sherd_bytes_take_u64(&in);
    free(bytes);
    return (size == META_BYTES || size == META_BYTES_MIN) && expiry != 0 ? 0 : -EPROTO;
}

int sherd_raft_entry_read(const struct sherd_raft_keyspace *space, const json_t *pair,
                          struct sherd_raft_entry *out)
{
    char head[SHERD_RAFT_NAME_BYTES_MAX];
    size_t head_size = name_hash(space, 'm', 0, head), size = 0;
    struct sherd_raft_names names;
    uint8_t *name = NULL;
    int rc = sherd_etcd_bytes_of(pair, "key", &name, &size);

    if (rc < 0) return rc;
    rc = -EPROTO;
    if (size > head_size && size - head_size <= SHERD_KEY_MAX) {
        out->key_size = size - head_size;
        memcpy(out->key, name + head_size, out->key_size);
        /* A key under a wrong hash would send the next page back, and a listing round in circles.
         */
        sherd_raft_names_init(&names, space, (struct sherd_bytes){out->key, out->key_size});
        if (memcmp(names.meta, name, size) == 0) rc = sherd_raft_meta_read(pair, &out->meta);
    }
    free(name);
    return rc;
}
