#include "server/lease/lease.h"

#include <errno.h>
#include <stdio.h>

#include "server/lease/backend.h"

int sherd_lease_open(enum sherd_lease_kind kind, const struct sherd_conf *conf, bool may_create,
                     struct sherd_lease **out)
{
    int rc = kind == SHERD_LEASE_FOLDER ? sherd_folder_lease_open(conf, may_create, out)
                                        : sherd_etcd_lease_open(conf, out);

    if (rc == 0) sherd_lease_name_users(*out, "users");
    return rc;
}

void sherd_lease_close(struct sherd_lease *lease)
{
    if (!lease) return;
    lease->backend->release(lease);
    lease->backend->free(lease);
}

void sherd_lease_name_users(struct sherd_lease *lease, const char *name)
{
    snprintf(lease->users_name, sizeof(lease->users_name), "%s", name);
}

const char *sherd_lease_record_name(const struct sherd_lease *lease, enum sherd_lease_record record)
{
    if (record == SHERD_RECORD_USERS) return lease->users_name;
    return record == SHERD_RECORD_MAP ? "map" : "serials";
}

enum sherd_lease_kind sherd_lease_kind_of(const struct sherd_lease *lease) { return lease->kind; }

const char *sherd_lease_place(const struct sherd_lease *lease) { return lease->place; }

const char *sherd_lease_error(const struct sherd_lease *lease) { return lease->error; }

int sherd_lease_look(struct sherd_lease *lease, struct sherd_lease_view *out)
{
    *out = (struct sherd_lease_view){0};
    return lease->backend->look(lease, out);
}

int sherd_lease_acquire(struct sherd_lease *lease, uint16_t node, uint64_t *term)
{
    return lease->backend->acquire(lease, node, term);
}

int sherd_lease_challenge(struct sherd_lease *lease, uint64_t term)
{
    return lease->backend->challenge(lease, term);
}

int sherd_lease_read(struct sherd_lease *lease, enum sherd_lease_record record, uint8_t **bytes,
                     size_t *size, uint64_t *live)
{
    uint64_t unwanted = 0;

    return lease->backend->read(lease, record, bytes, size, live ? live : &unwanted);
}

int sherd_lease_announce(struct sherd_lease *lease, const char *endpoint)
{
    return lease->backend->announce(lease, endpoint);
}

int sherd_lease_renew(struct sherd_lease *lease) { return lease->backend->renew(lease); }

int sherd_lease_swap(struct sherd_lease *lease, enum sherd_lease_record record,
                     struct sherd_lease_value value)
{
    if (value.bytes.size <= SHERD_LEASE_RECORD_BYTES_MAX)
        return lease->backend->swap(lease, record, value);
    snprintf(lease->error, sizeof(lease->error), "the record `%s` may have %d bytes, and has %zu",
             sherd_lease_record_name(lease, record), SHERD_LEASE_RECORD_BYTES_MAX,
             value.bytes.size);
    return -EFBIG;
}

void sherd_lease_release(struct sherd_lease *lease) { lease->backend->release(lease); }
