/* kv.c - see kv.h. */
#include "server/etcd/kv.h"

#include <errno.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { BASE64 = sodium_base64_VARIANT_ORIGINAL };

json_t *sherd_etcd_bytes(struct sherd_bytes bytes)
{
    size_t size = sodium_base64_encoded_len(bytes.size, BASE64);
    char *text = malloc(size);

    if (!text) return NULL;
    sodium_bin2base64(text, size, bytes.size > 0 ? bytes.data : "", bytes.size, BASE64);

    json_t *string = json_stringn_nocheck(text, size - 1);

    free(text);
    return string;
}

json_t *sherd_etcd_number(int64_t number) { return json_sprintf("%" PRId64, number); }

json_t *sherd_etcd_with(json_t *object, const char *name, json_t *value)
{
    if (json_object_set_new(object, name, value) == 0) return object;
    json_decref(object);
    return NULL;
}

json_t *sherd_etcd_key(struct sherd_bytes key)
{
    return sherd_etcd_with(json_object(), "key", sherd_etcd_bytes(key));
}

/* The first key after all that begin with `prefix`. To etcd, one zero byte means "no end". */
static json_t *end_of(struct sherd_bytes prefix)
{
    const uint8_t *bytes = prefix.data;
    size_t size = prefix.size;

    while (size > 0 && bytes[size - 1] == UINT8_MAX)
        size--;
    if (size == 0) return sherd_etcd_bytes((struct sherd_bytes){"", 1});

    uint8_t *end = malloc(size);

    if (!end) return NULL;
    memcpy(end, bytes, size);
    end[size - 1]++;

    json_t *text = sherd_etcd_bytes((struct sherd_bytes){end, size});

    free(end);
    return text;
}

json_t *sherd_etcd_keys_under(struct sherd_bytes prefix)
{
    return sherd_etcd_with(sherd_etcd_key(prefix), "range_end", end_of(prefix));
}

json_t *sherd_etcd_put(struct sherd_bytes key, struct sherd_bytes value, int64_t lease)
{
    json_t *put = sherd_etcd_with(sherd_etcd_key(key), "value", sherd_etcd_bytes(value));

    return lease == 0 ? put : sherd_etcd_with(put, "lease", sherd_etcd_number(lease));
}

static json_t *if_equal(struct sherd_bytes key, const char *target, const char *member,
                        int64_t number)
{
    json_t *condition = sherd_etcd_with(sherd_etcd_key(key), "target", json_string(target));

    condition = sherd_etcd_with(condition, "result", json_string("EQUAL"));
    return sherd_etcd_with(condition, member, sherd_etcd_number(number));
}

json_t *sherd_etcd_if_modified_at(struct sherd_bytes key, int64_t revision)
{
    return if_equal(key, "MOD", "mod_revision", revision);
}

json_t *sherd_etcd_if_created_at(struct sherd_bytes key, int64_t revision)
{
    return if_equal(key, "CREATE", "create_revision", revision);
}

json_t *sherd_etcd_if_leased_to(struct sherd_bytes key, int64_t lease)
{
    return if_equal(key, "LEASE", "lease", lease);
}

json_t *sherd_etcd_if_value(struct sherd_bytes key, const char *result, struct sherd_bytes value)
{
    json_t *condition = sherd_etcd_with(sherd_etcd_key(key), "target", json_string("VALUE"));

    condition = sherd_etcd_with(condition, "result", json_string(result));
    return sherd_etcd_with(condition, "value", sherd_etcd_bytes(value));
}

json_t *sherd_etcd_step(const char *kind, json_t *body)
{
    return sherd_etcd_with(json_object(), kind, body);
}

json_t *sherd_etcd_txn(json_t *conditions, json_t *then_steps, json_t *else_steps)
{
    json_t *txn = sherd_etcd_with(json_object(), "compare", conditions);

    txn = sherd_etcd_with(txn, "success", then_steps);
    return sherd_etcd_with(txn, "failure", else_steps);
}

int64_t sherd_etcd_number_of(const json_t *object, const char *name)
{
    const json_t *number = json_object_get(object, name);

    return json_is_string(number) ? strtoll(json_string_value(number), NULL, 10)
                                  : json_integer_value(number);
}

int sherd_etcd_bytes_of(const json_t *object, const char *name, uint8_t **bytes, size_t *size)
{
    const json_t *text = json_object_get(object, name);
    size_t length = json_string_length(text), capacity = length / 4 * 3;
    uint8_t *decoded = malloc(capacity + 1);

    if (!decoded) return -ENOMEM;
    if (sodium_base642bin(decoded, capacity, length > 0 ? json_string_value(text) : "", length,
                          NULL, size, NULL, BASE64) != 0) {
        free(decoded);
        return -EPROTO;
    }
    decoded[*size] = 0;
    *bytes = decoded;
    return 0;
}

int64_t sherd_etcd_revision(const json_t *reply)
{
    return sherd_etcd_number_of(json_object_get(reply, "header"), "revision");
}

bool sherd_etcd_succeeded(const json_t *reply)
{
    return json_is_true(json_object_get(reply, "succeeded"));
}

json_t *sherd_etcd_reply_at(const json_t *reply, size_t step)
{
    /* Its only member is named after the kind of the step. */
    json_t *response = json_array_get(json_object_get(reply, "responses"), step);

    return json_object_iter_value(json_object_iter(response));
}

json_t *sherd_etcd_pair_at(const json_t *range, size_t index)
{
    return json_array_get(json_object_get(range, "kvs"), index);
}
