/* replay.h - brings a store from its last checkpoint to the end of its log. It changes no file.
 *
 * A group is written only when the one before it is durable. So only the last one can be torn by a
 * power cut, and it is left out unless all of it is there. A commit that is missing before another
 * one was acknowledged and then damaged. The partitions that it has changed are marked as damaged.
 * If two in a row are missing, nobody knows which those are. */
#ifndef SHERD_SERVER_STORE_DISK_REPLAY_H
#define SHERD_SERVER_STORE_DISK_REPLAY_H

#include "server/store/disk/upkeep/scrub.h"

/* The state must have the checkpoint's totals. Addresses whose shards may be missing go to `scrub`.
 * Returns 0, -EUCLEAN, or another negative errno. */
int sherd_disk_replay(struct sherd_disk_state *s, struct sherd_disk_scrub *scrub,
                      bool *has_lost_order);

/* Removes the files that the replayed store does not list: those that a checkpoint has left behind,
 * and those of a group that never became durable. */
int sherd_disk_remove_strays(struct sherd_disk_state *s);

#endif
