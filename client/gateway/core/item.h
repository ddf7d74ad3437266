/* item.h - one key and its value, as a job sees and changes it (jobs.h).
 *
 * A job reads the fields, and changes them only through the functions. Nothing reaches the cluster
 * until the job has run. */
#ifndef SHERD_CLIENT_GATEWAY_CORE_ITEM_H
#define SHERD_CLIENT_GATEWAY_CORE_ITEM_H

#include <sherd/sherd.h>

struct gateway_item {
    bool exists;
    bool is_large; /* above SHERD_VALUE_MAX: only size, expiry and version are known */
    bool is_lost;  /* only seen by a job that needs no value; `exists` is then true */
    uint64_t size;
    struct sherd_bytes value, attributes; /* known if the job asked for GATEWAY_NEED_VALUE */
    uint64_t expires_ms;                  /* by the job's now_ms; 0: never */
    /* Of the value that was read or, if there was none, of its deletion (maybe zero). It is current
     * only for a job with `needs_version`; in its `done`, it is that of what the job wrote. */
    struct sherd_version version;

    uint64_t default_expires_ms; /* for a new value without a time to live, as its namespace says */
    uint64_t value_max;          /* the largest value that can be stored here */
    bool writes_to_origin;       /* its namespace does, deletes included */

    /* For jobs.c. */
    unsigned changes;
    bool has_new_value;
    bool was_set; /* it was given a value, even if that was deleted again */
    void *owned;
};

/* Gives the key a new value. `value` and `attributes` are borrowed until the job's `done`; they may
 * also be the item's present ones. An expiry that has passed by `now_ms` deletes the key instead.
 */
void gateway_item_set(struct gateway_item *item, struct sherd_bytes value,
                      struct sherd_bytes attributes, uint64_t expires_ms, uint64_t now_ms);

/* The same, but both are copied, so they may be temporary, or belong to another item. Returns false
 * if there is no memory, and then changes nothing. */
bool gateway_item_set_copy(struct gateway_item *item, struct sherd_bytes value,
                           struct sherd_bytes attributes, uint64_t expires_ms, uint64_t now_ms);

/* Changes only the expiry of an item that exists, and of which the job has the value. */
void gateway_item_expire(struct gateway_item *item, uint64_t expires_ms, uint64_t now_ms);

void gateway_item_delete(struct gateway_item *item);

/* Frees what it owns, and leaves an item that does not exist. */
void gateway_item_fini(struct gateway_item *item);

/* 64 bits that stand for a version, for memcached's CAS. Never 0. */
uint64_t gateway_version_token(struct sherd_version version);

static inline bool gateway_version_equal(struct sherd_version a, struct sherd_version b)
{
    return a.clock == b.clock && a.client == b.client && a.epoch == b.epoch;
}

#endif
