/* download_lease.h - the lease that keeps a download's chunks after its value has been replaced
 * (PROTOCOL 8).
 *
 * Nothing waits for it. If no node has it, the download may end with CONFLICT. */
#ifndef SHERD_CLIENT_API_DOWNLOAD_LEASE_H
#define SHERD_CLIENT_API_DOWNLOAD_LEASE_H

#include "client/api/chunks.h"
#include "client/engine/holders.h"

struct sherd_download_lease {
    struct sherd_engine *engine;
    struct sherd_holders_call call;
    uint64_t reader;
    uint64_t renew_us; /* when the next renewal is due */
    size_t key_size;   /* 0: there is no lease */
    uint8_t key[SHERD_KEY_BYTES_MAX];
};

/* Takes a lease on the chunks of this name. `lease` is all zero, and must not move afterwards. */
void sherd_download_lease_init(struct sherd_download_lease *lease, struct sherd_client *c,
                               uint32_t ns, const struct sherd_chunk *name);

/* Renews the lease if that is due, and is cheap otherwise. */
void sherd_download_lease_renew(struct sherd_download_lease *lease);

/* Releases the lease, if there is one. */
void sherd_download_lease_fini(struct sherd_download_lease *lease);

#endif
