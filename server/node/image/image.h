/* image.h - saves what a server holds in memory when it stops, and loads it at the next start
 * (PROTOCOL 7.16). The file is image-N in state_dir.
 *
 * An image is right only until its node answers a request, so it is loaded at most once. Loading
 * removes the file first. A copy that comes back is told from the newest image by a random id that
 * the store on disk keeps until that start, or without a disk by the store generation (serial.h).
 *
 * No fault here stops a server. It is logged, and the node begins with an empty memory. */
#ifndef SHERD_SERVER_NODE_IMAGE_IMAGE_H
#define SHERD_SERVER_NODE_IMAGE_IMAGE_H

#include "client/access/credential.h"
#include "client/base/conf.h"
#include "server/node/metadata.h"

/* Whether the node has something in memory that it is to save. */
bool sherd_image_is_wanted(const struct sherd_metadata *m, const struct sherd_conf *conf);

/* After the node's last answer. It closes the store on disk first, so that a kill during the long
 * part does not leave that unclean. */
void sherd_image_save(struct sherd_metadata *m, const struct sherd_conf *conf);

/* Before sherd_metadata_begin(), and after a store on disk was loaded and accepted. `budget_bytes`
 * is max_memory, unless the map sets that. Returns whether the image was loaded; the node must then
 * answer nothing until sherd_metadata_sync() has succeeded. */
bool sherd_image_load(struct sherd_metadata *m, const struct sherd_conf *conf,
                      const struct sherd_credential *credential, uint64_t budget_bytes);

#endif
