/* state.h - what an archive has of a cluster beside its namespaces: the users, the run-time
 * settings, the pools, and the numbers by which the ledger knows the namespaces. This module writes
 * and reads those records (docs/formats.md). */
#ifndef SHERD_CLIENT_API_SNAPSHOT_STATE_H
#define SHERD_CLIENT_API_SNAPSHOT_STATE_H

#include "client/access/roster.h"
#include "client/api/snapshot/dumper.h"
#include "coord/map/map.h"
#include "coord/wire/account.h"

/* These return 0 or a negative errno. The first writes the CLUSTER, SETTING and POOL records. */
[[nodiscard]] int sherd_state_write_layout(struct sherd_dumper *d);
[[nodiscard]] int sherd_state_write_users(struct sherd_dumper *d);
[[nodiscard]] int sherd_state_write_numbers(struct sherd_dumper *d);

/* All zero is that of an archive which has none. */
struct sherd_state {
    bool is_of_whole_cluster;
    uint64_t cluster;
    bool has_keys;
    uint8_t cluster_key[SHERD_CURVE_KEY_SIZE];
    struct sherd_settings settings, node_settings[SHERD_NODES_MAX];
    size_t pool_count;
    struct sherd_node_pool pools[SHERD_POOLS_MAX]; /* `default` has an empty name */
    struct sherd_roster users;
    char numbers[SHERD_ACCOUNT_TEXT_BYTES_MAX]; /* "photos=3,logs=7" */
};

/* Takes a record that one of the above has written. Returns 0, -EBADMSG or -ENOMEM. */
[[nodiscard]] int sherd_state_take(struct sherd_state *state,
                                   const struct sherd_archive_record *record);
void sherd_state_fini(struct sherd_state *state);

#endif
