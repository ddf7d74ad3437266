/* kv.h - the JSON of etcd's key-value requests and replies.
 *
 * In it, keys and values are base64, 64-bit numbers are strings, and whatever is zero, false or
 * empty is left out of a reply. A builder returns a new reference, or NULL if memory has run out.
 * It takes the references that it is given and passes a NULL on, so calls may be nested unchecked:
 *
 *     sherd_etcd_txn(json_pack("[o]", sherd_etcd_if_modified_at(key, revision)),
 *                    json_pack("[o]", sherd_etcd_step("request_put", sherd_etcd_put(key, value,
 * 0))), json_array())
 *
 * A reader accepts NULL in place of an object, and finds nothing in it. */
#ifndef SHERD_SERVER_ETCD_KV_H
#define SHERD_SERVER_ETCD_KV_H

#include <jansson.h>
#include <sherd/base.h>
#include <stdint.h>

json_t *sherd_etcd_bytes(struct sherd_bytes bytes);
json_t *sherd_etcd_number(int64_t number);

/* Sets a member, such as "limit" or "keys_only", and returns `object`. */
json_t *sherd_etcd_with(json_t *object, const char *name, json_t *value);

/* The bodies of "kv/range" and "kv/deleterange": for one key, and for all keys with a prefix. */
json_t *sherd_etcd_key(struct sherd_bytes key);
json_t *sherd_etcd_keys_under(struct sherd_bytes prefix);

/* The body of "kv/put". With a `lease` other than 0, the key vanishes when that lease ends. */
json_t *sherd_etcd_put(struct sherd_bytes key, struct sherd_bytes value, int64_t lease);

/* Conditions of a transaction. The revision 0 stands for a key that does not exist. */
json_t *sherd_etcd_if_modified_at(struct sherd_bytes key, int64_t revision);
json_t *sherd_etcd_if_created_at(struct sherd_bytes key, int64_t revision);
json_t *sherd_etcd_if_leased_to(struct sherd_bytes key, int64_t lease);

/* Compares the key's value with `value`: "EQUAL", "LESS" or "GREATER". False if there is none. */
json_t *sherd_etcd_if_value(struct sherd_bytes key, const char *result, struct sherd_bytes value);

/* A step of a transaction. `kind` is "request_range", "request_put" or "request_delete_range". */
json_t *sherd_etcd_step(const char *kind, json_t *body);

/* The body of "kv/txn", from three arrays. */
json_t *sherd_etcd_txn(json_t *conditions, json_t *then_steps, json_t *else_steps);

/* A member such as "mod_revision", "count" or "TTL"; 0 if there is none. */
int64_t sherd_etcd_number_of(const json_t *object, const char *name);

/* Decodes "key" or "value" into *bytes, which is the caller's, for free(). A zero byte follows the
 * `size` bytes. -EPROTO: it is no base64; -ENOMEM. */
int sherd_etcd_bytes_of(const json_t *object, const char *name, uint8_t **bytes, size_t *size);

/* The revision of the whole store as of this reply, which is that of a write that it reports. */
int64_t sherd_etcd_revision(const json_t *reply);

/* Whether the conditions of a transaction held. */
bool sherd_etcd_succeeded(const json_t *reply);

/* The reply to one step of a transaction, or NULL. It is borrowed from `reply`. */
json_t *sherd_etcd_reply_at(const json_t *reply, size_t step);

/* One of the key-value pairs in the reply to a range, or NULL. It is borrowed from `range`. */
json_t *sherd_etcd_pair_at(const json_t *range, size_t index);

#endif
