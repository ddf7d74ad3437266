#include "server/common/mount.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include "coord/membership/map_codec.h"

/* The functions below write the root as an empty path. */
static void go_up(char *path) { *strrchr(path, '/') = '\0'; }

static int resolve(const char *path, char out[static PATH_MAX])
{
    if (!realpath(path, out)) return -errno;
    if (out[1] == '\0') out[0] = '\0';
    return 0;
}

/* The listing of a folder has the inode that a mount covers, and not the one that is mounted. */
static bool is_bound_onto_itself(const char *path, const struct statx *mounted)
{
    const char *name = strrchr(path, '/') + 1;
    char parent[PATH_MAX];
    struct stat status;
    bool is_same = false;

    snprintf(parent, sizeof(parent), "%.*s", (int)(name - path), path);
    if (stat(parent, &status) < 0 ||
        status.st_dev != makedev(mounted->stx_dev_major, mounted->stx_dev_minor))
        return false;

    DIR *folder = opendir(parent);
    if (!folder) return false;
    for (const struct dirent *entry; !is_same && (entry = readdir(folder));)
        is_same = entry->d_ino == mounted->stx_ino && strcmp(entry->d_name, name) == 0;
    closedir(folder);
    return is_same;
}

static bool is_mount_point(const char *path)
{
    struct statx status;

    return path[0] == '\0' || (statx(AT_FDCWD, path, 0, STATX_INO, &status) == 0 &&
                               (status.stx_attributes & STATX_ATTR_MOUNT_ROOT) &&
                               !is_bound_onto_itself(path, &status));
}

static int find_mount_point(const char *path, char out[static PATH_MAX])
{
    int depth = resolve(path, out);

    for (; depth >= 0 && !is_mount_point(out); depth++)
        go_up(out);
    return depth;
}

static uint64_t id_of(const char *path)
{
    return path[0] ? sherd_map_hash((struct sherd_bytes){path, strlen(path)}) : 0;
}

int sherd_mount_depth(const char *path)
{
    char point[PATH_MAX];

    return find_mount_point(path, point);
}

uint64_t sherd_mount_id(const char *path)
{
    char point[PATH_MAX];

    return find_mount_point(path, point) < 0 ? 0 : id_of(point);
}

bool sherd_mount_is_gone(const char *path, uint64_t id, char out[static PATH_MAX])
{
    if (resolve(path, out) < 0) return false;
    for (; !is_mount_point(out); go_up(out))
        if (id_of(out) == id) return true;
    return false;
}
