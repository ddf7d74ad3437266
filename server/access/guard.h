/* guard.h - finds the rights of a message's sender, and counts what is refused.
 *
 * Each thread that serves requests has its own. It caches the rights of recent senders, so that a
 * message costs no lock. An entry counts only while the users and the map are those from which it
 * was made, so a revocation holds from the next message on, on open connections too. */
#ifndef SHERD_SERVER_ACCESS_GUARD_H
#define SHERD_SERVER_ACCESS_GUARD_H

#include "server/access/access.h"
#include "server/access/rights.h"
#include "server/common/router.h"

enum { SHERD_GUARD_ENTRIES = 256 };

/* Set `access`, and zero the rest. */
struct sherd_guard {
    struct sherd_access *access;
    struct sherd_guard_entry {
        bool is_used;
        uint64_t generation, map_id;
        struct sherd_rights rights;
    } entries[SHERD_GUARD_ENTRIES];
};

/* The rights of the sender of a message from the network; they are valid until the next call. An
 * unknown or revoked sender has SHERD_ROLE_NONE. `map_id` must change whenever `namespaces` do. */
const struct sherd_rights *sherd_guard_identify(struct sherd_guard *guard,
                                                const struct sherd_router_message *message,
                                                const struct sherd_namespaces *namespaces,
                                                uint64_t map_id);

/* Counts a request that is answered with DENIED, and logs it at a bounded rate. */
void sherd_guard_note_denial(struct sherd_guard *guard, const struct sherd_rights *rights,
                             const struct sherd_request *r);

#endif
