/* upgrade.h - turns a store of an earlier release into the present format.
 *
 * Formats 4 and 6 keep their records in the LMDB file `data`. The other files in this folder read
 * it, without LMDB. The upgrade builds the index beside it, and replaces `data` as its last step.
 * So after a kill it begins again, and until then the earlier release can open the store.
 *
 * The segments of format 6 are kept as they are. Format 4 has its shards in `data` too, and they
 * are copied. */
#ifndef SHERD_SERVER_STORE_DISK_UPGRADE_UPGRADE_H
#define SHERD_SERVER_STORE_DISK_UPGRADE_UPGRADE_H

#include "server/store/disk/checkpoint.h"
#include "server/store/disk/upkeep/scrub.h"

/* The state must be empty, with its folder inspected. Errors are those of sherd_store_disk_open().
 */
int sherd_disk_upgrade(struct sherd_disk_checkpoint *checkpoint, struct sherd_disk_scrub *scrub,
                       const struct sherd_store_disk_config *config);

#endif
