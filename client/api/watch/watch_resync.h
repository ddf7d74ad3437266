/* watch_resync.h - reads the present state from the cluster where the streams of changes are not
 * enough: it lists partitions that the coverage lacks, one at a time, and stats single keys.
 *
 * Functions that return int return 1 if the keys have made an event, 0 if not, or negative errno.
 */
#ifndef SHERD_CLIENT_API_WATCH_RESYNC_H
#define SHERD_CLIENT_API_WATCH_RESYNC_H

#include "client/api/watch/watch_streams.h"
#include "client/engine/listing.h"

struct sherd_watch_resync {
    struct sherd_client *client;
    const struct sherd_watch_scope *scope;
    struct sherd_watch_coverage *coverage;
    struct sherd_watch_keys *keys;
    const struct sherd_watch_streams *streams;
    bool has_waited;   /* for a stat, in vain; the owner clears it when the caller may wait again */
    uint64_t again_us; /* no listing begins before this time */

    /* The listing under way. */
    struct sherd_listing *listing; /* NULL if the partition is lost */
    struct sherd_listed at;        /* valid if has_key */
    bool has_key, is_at_end;
    uint64_t hash; /* of the last key that is done, which follows */
    size_t key_size;
    uint8_t key[SHERD_KEY_BYTES_MAX];
};

void sherd_watch_resync_init(struct sherd_watch_resync *r, struct sherd_client *client,
                             struct sherd_watch_coverage *coverage, struct sherd_watch_keys *keys,
                             const struct sherd_watch_streams *streams);
void sherd_watch_resync_fini(struct sherd_watch_resync *r);

/* Goes on listing partitions, as far as the answers that have arrived allow. */
int sherd_watch_resync_list(struct sherd_watch_resync *r);

/* Asks the cluster for the state of a key, and waits for it. -EAGAIN if the cluster cannot tell
 * now; then `has_waited` is set, unless that was clear at once. */
int sherd_watch_resync_stat(struct sherd_watch_resync *r, struct sherd_watched *k);

#endif
