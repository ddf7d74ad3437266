/* backend.h - what a back end of lease.h implements. Only this folder includes it. */
#ifndef SHERD_SERVER_LEASE_BACKEND_H
#define SHERD_SERVER_LEASE_BACKEND_H

#include "server/lease/lease.h"

/* Each function has the contract of its namesake in lease.h. */
struct sherd_lease_backend {
    int (*look)(struct sherd_lease *lease, struct sherd_lease_view *out);
    int (*acquire)(struct sherd_lease *lease, uint16_t node, uint64_t *term);
    int (*challenge)(struct sherd_lease *lease, uint64_t term);
    int (*read)(struct sherd_lease *lease, enum sherd_lease_record record, uint8_t **bytes,
                size_t *size, uint64_t *live);
    int (*announce)(struct sherd_lease *lease, const char *endpoint);
    int (*renew)(struct sherd_lease *lease);
    int (*swap)(struct sherd_lease *lease, enum sherd_lease_record record,
                struct sherd_lease_value value);
    void (*release)(struct sherd_lease *lease);
    void (*free)(struct sherd_lease *lease);
};

enum { SHERD_LEASE_TEXT_SIZE = 2 * SHERD_CONF_PATH_BYTES_MAX };

/* The first member of a back end's own struct. */
struct sherd_lease {
    const struct sherd_lease_backend *backend;
    enum sherd_lease_kind kind;
    char place[SHERD_LEASE_TEXT_SIZE], error[SHERD_LEASE_TEXT_SIZE];
    char users_name[SHERD_LEASE_NAME_SIZE];
};

/* The name of a record's file or key. */
const char *sherd_lease_record_name(const struct sherd_lease *lease,
                                    enum sherd_lease_record record);

int sherd_folder_lease_open(const struct sherd_conf *conf, bool may_create,
                            struct sherd_lease **out);
int sherd_etcd_lease_open(const struct sherd_conf *conf, struct sherd_lease **out);

/* The folder's steps of move.h. The first is for the holder of its lease. */
int sherd_folder_lease_mark_moved(struct sherd_lease *lease);
int sherd_folder_lease_set_aside(struct sherd_lease *lease);

#endif
