/* mount.h - where the file system of a folder is mounted.
 *
 * A disk that is not mounted leaves an empty folder in its place, which must not pass for an empty
 * disk. A folder that is bound onto itself, as in systemd's sandbox, is no mount point here: it is
 * there with and without the disk. */
#ifndef SHERD_SERVER_COMMON_MOUNT_H
#define SHERD_SERVER_COMMON_MOUNT_H

#include <limits.h>
#include <stdint.h>

/* Returns how many trailing components of the resolved path lie below its mount point, which is 0
 * for the mount point itself, or a negative errno. */
[[nodiscard]] int sherd_mount_depth(const char *path);

/* Returns a hash of the path at which the file system of `path` is mounted. It is 0 for the root
 * file system, and for a path that does not exist. */
uint64_t sherd_mount_id(const char *path);

/* Whether `path` lies in the folder that had this id, and nothing is mounted there now. If so,
 * `out` is that folder. */
bool sherd_mount_is_gone(const char *path, uint64_t id, char out[static PATH_MAX]);

#endif
