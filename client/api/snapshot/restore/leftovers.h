/* leftovers.h - lets a restore find and delete what an earlier one left when it failed.
 *
 * A restore writes a marker before its first key, and removes it after its last. The next restore
 * takes the marker over before it deletes anything, so an earlier one that still runs notices.
 * All functions that return an int return 0 or a negative errno. */
#ifndef SHERD_CLIENT_API_SNAPSHOT_RESTORE_LEFTOVERS_H
#define SHERD_CLIENT_API_SNAPSHOT_RESTORE_LEFTOVERS_H

#include "client/api/snapshot/ledger.h"
#include "client/s3/keys.h"

/* The cluster that a restore writes to, and its report. */
struct sherd_site {
    struct sherd_client *client;
    struct sherd_ledger *ledger;
    bool has_begun; /* there may be something to delete now */
};

/* The owner sets the first two members and zeroes the rest. */
struct sherd_marker {
    uint32_t ns;      /* as in struct sherd_op, with SHERD_NS_RESERVED */
    const char *name; /* of its key: s3_key_restore() */

    bool exists;
    uint64_t writer; /* the client of its version, and so of all keys of its restore */
    /* What its restore writes, and whose leftovers that may not have deleted yet. The owner gives
     * these their meaning. */
    uint64_t subject, previous;
};

[[nodiscard]] int sherd_marker_read(struct sherd_site *site, struct sherd_marker *marker);
[[nodiscard]] int sherd_marker_write(struct sherd_site *site, struct sherd_marker *marker);

/* Fails if another restore has taken over a marker that this one has written. */
[[nodiscard]] int sherd_marker_confirm(struct sherd_site *site, const struct sherd_marker *marker);

/* A marker that stays is harmless once all else is done, so this does not fail. */
void sherd_marker_remove(struct sherd_site *site, const struct sherd_marker *marker);

/* Whether a reserved key is none of a namespace's data: a marker, a bucket's record or a receipt.
 * A restore neither minds nor deletes these. */
bool sherd_is_beside_data(struct sherd_bytes key);

/* Sets *has_other if the key space `ns` has data that neither the marker's writer nor its
 * `previous` one has written. Otherwise *writer is set to the one that was found, if any. */
[[nodiscard]] int sherd_leftovers_check(struct sherd_site *site, uint32_t ns,
                                        const struct sherd_marker *marker, bool *has_other,
                                        uint64_t *writer);

/* Deletes the data with this prefix in the key space `ns`. */
[[nodiscard]] int sherd_leftovers_delete(struct sherd_site *site, uint32_t ns,
                                         struct sherd_bytes prefix);

#endif
