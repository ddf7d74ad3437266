#include "server/access/guard.h"

#include <string.h>

static const struct sherd_rights *rights_of(struct sherd_guard *guard,
                                            const uint8_t key[SHERD_CURVE_KEY_SIZE],
                                            const struct sherd_namespaces *namespaces,
                                            uint64_t map_id)
{
    struct sherd_user user;

    /* The generation is read first, so that a change during the look-up outdates the entry. */
    uint64_t generation = sherd_users_generation(guard->access->users);
    struct sherd_guard_entry *entry = &guard->entries[key[0] % SHERD_GUARD_ENTRIES];

    if (entry->is_used && entry->generation == generation && entry->map_id == map_id &&
        memcmp(entry->rights.public_key, key, SHERD_CURVE_KEY_SIZE) == 0)
        return &entry->rights;
    *entry =
        (struct sherd_guard_entry){.is_used = true, .generation = generation, .map_id = map_id};
    if (sherd_users_find_key(guard->access->users, key, &user))
        sherd_rights_init(&entry->rights, &user, namespaces);
    else
        memcpy(entry->rights.public_key, key, SHERD_CURVE_KEY_SIZE);
    return &entry->rights;
}

const struct sherd_rights *sherd_guard_identify(struct sherd_guard *guard,
                                                const struct sherd_router_message *message,
                                                const struct sherd_namespaces *namespaces,
                                                uint64_t map_id)
{
    static const struct sherd_rights no_rights;
    uint8_t key[SHERD_CURVE_KEY_SIZE];

    if (!guard->access->credential) return &sherd_all_rights;
    if (!sherd_router_sender_key(message, key)) return &no_rights;

    const struct sherd_rights *rights = rights_of(guard, key, namespaces, map_id);
    if (guard->access->keyed)
        sherd_connections_note_message(guard->access->keyed, sherd_router_connection(message), key,
                                       rights->role != SHERD_ROLE_NONE);
    return rights;
}

/* The log never names the request's key, which may be private. */
void sherd_guard_note_denial(struct sherd_guard *guard, const struct sherd_rights *rights,
                             const struct sherd_request *r)
{
    struct sherd_refusals *refusals = &guard->access->refusals;
    const char *request = sherd_rights_request_name(r);

    if (rights->role == SHERD_ROLE_NONE)
        sherd_refusals_add(refusals, "denied %s to a client whose key was revoked", request);
    else
        sherd_refusals_add(refusals, "denied %s to the %s %s", request,
                           sherd_role_name(rights->role), rights->name);
}
