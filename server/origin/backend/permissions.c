#include "server/origin/backend/permissions.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/limits.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

static constexpr char ACL[] = "system.posix_acl_access";

/* Only root may give a file away, but its owner may choose among its own groups. */
static int take_owner(int fd, const struct stat *model, struct stat *now)
{
    if (fchown(fd, model->st_uid, model->st_gid) != 0 &&
        fchown(fd, (uid_t)-1, model->st_gid) != 0 && errno == EIO)
        return -EIO;
    return fstat(fd, now) == 0 ? 0 : -errno;
}

/* A group other than the intended one gets no more than everybody. */
static mode_t mode_for(const struct stat *now, const struct stat *model, mode_t mode)
{
    return now->st_gid == model->st_gid ? mode : mode & (~(mode_t)S_IRWXG | (mode & S_IRWXO) << 3);
}

/* Some file systems have no modes, and a sandbox may forbid the setgid bit. */
static int set_mode(int fd, mode_t mode)
{
    if (fchmod(fd, mode) == 0 || fchmod(fd, mode & ~(mode_t)S_ISGID) == 0) return 0;
    return errno == EPERM || errno == ENOTSUP ? 0 : -errno;
}

/* The capabilities of a program go with its bytes, like its setuid bit. */
static int copy_attributes(int from, int to)
{
    char names[XATTR_LIST_MAX], value[XATTR_SIZE_MAX];
    ssize_t total = flistxattr(from, names, sizeof(names));

    (void)fremovexattr(to, ACL); /* which the folder may have handed down */
    for (const char *name = names; total > 0 && name < names + total; name += strlen(name) + 1) {
        if (strcmp(name, "security.capability") == 0) continue;

        ssize_t size = fgetxattr(from, name, value, sizeof(value));

        if ((size < 0 || fsetxattr(to, name, value, (size_t)size, 0) != 0) &&
            strcmp(name, ACL) == 0)
            return -errno;
    }
    return 0;
}

/* The old owner is taken to be in the file's group. */
static bool locks_out(const struct stat *now, const struct stat *old)
{
    if (old->st_mode & S_IROTH) return false;
    return old->st_mode & S_IRGRP ? now->st_gid != old->st_gid : now->st_uid != old->st_uid;
}

int sherd_origin_permissions_keep(int fd, int folder, const char *name)
{
    struct stat old, now = {};
    int rc = fstatat(folder, name, &old, AT_SYMLINK_NOFOLLOW) == 0 ? 0 : -errno;

    if (rc == -ENOENT) return sherd_origin_permissions_inherit(fd, folder);
    if (rc == 0) rc = take_owner(fd, &old, &now);
    if (rc != 0) return rc;
    if (locks_out(&now, &old)) return -EPERM;

    int from = openat(folder, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);

    if (from >= 0) {
        rc = copy_attributes(from, fd);
        close(from);
    }
    return rc < 0 ? rc : set_mode(fd, mode_for(&now, &old, old.st_mode & ACCESSPERMS));
}

int sherd_origin_permissions_inherit(int fd, int folder)
{
    struct stat model, now = {};
    int rc = fstat(folder, &model) == 0 ? take_owner(fd, &model, &now) : -errno;

    if (rc != 0) return rc;

    mode_t mode = S_ISDIR(now.st_mode) ? (model.st_mode & ALLPERMS & ~(mode_t)S_ISUID) | S_IRWXU
                                       : (model.st_mode & 0664) | S_IRUSR | S_IWUSR;

    return set_mode(fd, mode_for(&now, &model, mode));
}
