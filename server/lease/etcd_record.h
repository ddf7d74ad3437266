/* etcd_record.h - the keeper's records in etcd. Only etcd.c of this folder uses it.
 *
 * A record is a small head and its compressed bytes, in parts that each fit into a request. Parts
 * never change, and count only once the head names them, so replacing the head replaces the record.
 * Every write is conditional on the lease and on the head's revision. docs/formats.md has the keys.
 */
#ifndef SHERD_SERVER_LEASE_ETCD_RECORD_H
#define SHERD_SERVER_LEASE_ETCD_RECORD_H

#include <string.h>

#include "server/etcd/etcd.h"
#include "server/etcd/kv.h"
#include "server/lease/lease.h"

enum { SHERD_ETCD_KEY_SIZE = SHERD_ETCD_PREFIX_SIZE + SHERD_LEASE_NAME_SIZE + 80 };

struct sherd_etcd_name {
    char text[SHERD_ETCD_KEY_SIZE];
};

/* Names one attempt to write: the holder's term, and a number that grows within the term. */
struct sherd_etcd_write_id {
    uint64_t term, number;
};

struct sherd_etcd_head {
    struct sherd_etcd_write_id written, parts;
    uint64_t live, size, packed_size, checksum;
};

struct sherd_etcd_record {
    struct sherd_etcd *etcd;
    const char *name, *lease_key;
    uint64_t term, writes;
    int64_t revision; /* of `head`, as last read or written; 0: absent */
    struct sherd_etcd_head head;
    bool is_intact; /* the parts that `head` names were found or written whole */
};

/* `name` and `lease_key` are borrowed. */
void sherd_etcd_record_init(struct sherd_etcd_record *record, struct sherd_etcd *etcd,
                            const char *name, const char *lease_key);

/* The key of its head, followed by `suffix`. */
struct sherd_etcd_name sherd_etcd_record_key(const struct sherd_etcd_record *record,
                                             const char *suffix);

/* Forgets what was read, and writes under this term from now on. 0: the lease is not held. */
void sherd_etcd_record_set_term(struct sherd_etcd_record *record, uint64_t term);

/* As sherd_lease_read() and sherd_lease_swap(). Other errors are those of etcd.h. */
int sherd_etcd_record_read(struct sherd_etcd_record *record, uint8_t **bytes, size_t *size,
                           uint64_t *live);
int sherd_etcd_record_swap(struct sherd_etcd_record *record, struct sherd_lease_value value);

static inline struct sherd_bytes sherd_etcd_text(const char *text)
{
    return (struct sherd_bytes){text, strlen(text)};
}

static inline json_t *sherd_etcd_get_step(const char *key)
{
    return sherd_etcd_step("request_range", sherd_etcd_key(sherd_etcd_text(key)));
}

/* The key that such a step has found, or NULL. */
static inline const json_t *sherd_etcd_found(const json_t *reply, size_t step)
{
    return sherd_etcd_pair_at(sherd_etcd_reply_at(reply, step), 0);
}

#endif
