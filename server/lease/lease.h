/* lease.h - who the keeper is, and where it keeps its state: a lease, and compare-and-swap.
 *
 * There are two back ends: a folder, which the servers of one machine share, and etcd. Both give
 * the same guarantee: once a server has acquired the lease, no earlier holder can change a record,
 * however long it was paused and whatever it believes. Time only decides when the lease may be
 * taken away, so safety does not depend on clocks.
 *
 * A handle belongs to one thread. Its calls block, for about a second at most while the back end is
 * unreachable. Each returns 0 or a negative errno, and sherd_lease_error() then words the cause. */
#ifndef SHERD_SERVER_LEASE_LEASE_H
#define SHERD_SERVER_LEASE_LEASE_H

#include <sherd/base.h>

#include "client/base/conf.h"

enum {
    SHERD_LEASE_TTL_MS = 3000,  /* a lease that is not renewed for this long may be taken away */
    SHERD_LEASE_RENEW_MS = 500, /* how often its holder renews it */
    SHERD_LEASE_RECORD_BYTES_MAX = 60 << 20,
    SHERD_LEASE_NAME_SIZE = 48,
};

enum sherd_lease_kind { SHERD_LEASE_FOLDER, SHERD_LEASE_ETCD };

/* The keeper's state. Each record is replaced as a whole or not at all. */
enum sherd_lease_record {
    SHERD_RECORD_MAP,     /* the map as it was published; its `live` is the version that is live */
    SHERD_RECORD_USERS,   /* the roster */
    SHERD_RECORD_SERIALS, /* the store generations */
    SHERD_RECORD_COUNT,
};

struct sherd_lease_value {
    struct sherd_bytes bytes;
    uint64_t live; /* of SHERD_RECORD_MAP; otherwise 0 */
};

struct sherd_lease_view {
    uint64_t term; /* differs for each acquisition; 0: the lease is free, or may be taken away */
    uint16_t node; /* the holder's */
    bool has_map;
    bool is_challenged; /* somebody has asked this holder to give way */
    bool has_moved;     /* a folder whose state has moved to etcd, or is moving there */
    char endpoint[SHERD_ENDPOINT_BYTES_MAX]; /* of the holder's keeper; "" until it is announced */
};

struct sherd_lease;

/* Does not need the back end to be reachable. A missing folder is made only with `may_create`, and
 * is -ENOENT otherwise. A failure is logged. The handle copies what it needs of `conf`. */
int sherd_lease_open(enum sherd_lease_kind kind, const struct sherd_conf *conf, bool may_create,
                     struct sherd_lease **out);

/* Releases the lease if this handle holds it. NULL is allowed. */
void sherd_lease_close(struct sherd_lease *lease);

/* Call it before the first use of SHERD_RECORD_USERS, whose name is "users" otherwise. Each cluster
 * key has a record of its own, so a server with the wrong key cannot overwrite the roster. */
void sherd_lease_name_users(struct sherd_lease *lease, const char *name);

enum sherd_lease_kind sherd_lease_kind_of(const struct sherd_lease *lease);

/* The folder, or etcd's URLs and the prefix, for messages. It contains no password. */
const char *sherd_lease_place(const struct sherd_lease *lease);

/* Why the last call failed, in one line for people. */
const char *sherd_lease_error(const struct sherd_lease *lease);

/* A candidate calls this a few times a second. A folder's lease runs out only in the eyes of a
 * handle that has watched it stand still for SHERD_LEASE_TTL_MS, or at once if its holder died. */
int sherd_lease_look(struct sherd_lease *lease, struct sherd_lease_view *out);

/* Takes the lease for this node, and sets *term. -EBUSY: another server holds it. */
int sherd_lease_acquire(struct sherd_lease *lease, uint16_t node, uint64_t *term);

/* Asks the holder of `term` to give way, because it cannot be reached from here. */
int sherd_lease_challenge(struct sherd_lease *lease, uint64_t term);

/* Anybody may read. *bytes is the caller's, for free(). -ENOENT: there is no such record; -EBADMSG:
 * it is damaged; -EPROTONOSUPPORT: a later release wrote it. `live` may be NULL. */
int sherd_lease_read(struct sherd_lease *lease, enum sherd_lease_record record, uint8_t **bytes,
                     size_t *size, uint64_t *live);

/* The remaining calls are the holder's. They return -ESTALE once it has lost the lease. */

int sherd_lease_announce(struct sherd_lease *lease, const char *endpoint);
int sherd_lease_renew(struct sherd_lease *lease);

/* Replaces a record, if it is still the one that this handle has last read or written under this
 * lease, or is still absent. Otherwise it returns -ESTALE. The record is durable on success. After
 * any other error it may or may not have been replaced, and the caller may try again. */
int sherd_lease_swap(struct sherd_lease *lease, enum sherd_lease_record record,
                     struct sherd_lease_value value);

/* Lets another server take the lease at once. It does nothing if this handle does not hold it. */
void sherd_lease_release(struct sherd_lease *lease);

#endif
