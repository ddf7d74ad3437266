/* folders.h - which folders a server lets be the origin of a namespace.
 *
 * A folder must lie within one of `origin_dirs`, after all symbolic links are resolved. As a guard
 * against a list that is too wide, it must also be apart from the server's state and keys. */
#ifndef SHERD_SERVER_ORIGIN_BACKEND_FOLDERS_H
#define SHERD_SERVER_ORIGIN_BACKEND_FOLDERS_H

#include "client/base/origin_url.h"
#include "server/origin/backend/backend.h"

/* Writes the real path of a file:// origin, or returns false with a reason. Blocks on the disk. */
bool sherd_origin_folder_resolve(const struct sherd_origin_url *url, const struct sherd_conf *conf,
                                 char out[SHERD_CONF_PATH_BYTES_MAX],
                                 char reason[SHERD_BACKEND_REASON_SIZE]);

#endif
