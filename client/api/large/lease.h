/* lease.h - the lease that keeps a reader's pieces after their value or object has been replaced
 * (PROTOCOL 8).
 *
 * Nothing waits for it. If no node has it, the reader may find a piece missing. */
#ifndef SHERD_CLIENT_API_LARGE_LEASE_H
#define SHERD_CLIENT_API_LARGE_LEASE_H

#include "client/api/client.h"

struct sherd_read_lease;

/* Takes the lease of this name. Null: there is no memory. */
struct sherd_read_lease *sherd_read_lease_new(struct sherd_client *c, uint32_t ns,
                                              struct sherd_bytes key);

/* Renews it if that is due, and is cheap otherwise. */
void sherd_read_lease_renew(struct sherd_read_lease *lease);

/* Releases it. Null is allowed. */
void sherd_read_lease_free(struct sherd_read_lease *lease);

#endif
