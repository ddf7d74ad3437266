#include "client/gateway/search/folder.h"

#include <bsd/string.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/gateway/search/index.h"

#define SUFFIX    ".sherd-index"
#define TEMPORARY "sherd-search-tmp."

enum { NAME_ROOM = 64 }; /* for a slash, a namespace, the suffix and SQLite's own */

static const char *temporary_root(void)
{
    const char *root = getenv("TMPDIR"); /* NOLINT(concurrency-mt-unsafe): nobody sets it */

    return root && *root != '\0' ? root : "/tmp";
}

static int create(char path[PATH_MAX], const char *dir)
{
    int size = dir ? snprintf(path, PATH_MAX, "%s", dir)
                   : snprintf(path, PATH_MAX, "%s/" TEMPORARY "XXXXXX", temporary_root());

    if (size >= PATH_MAX - NAME_ROOM) return -ENAMETOOLONG;
    if (!dir) return mkdtemp(path) ? 0 : -errno;
    return (mkdir(path, 0700) == 0 || errno == EEXIST) && access(path, W_OK) == 0 ? 0 : -errno;
}

int search_folder_open(struct search_folder *folder, const char *dir)
{
    int rc = create(folder->path, dir);

    folder->is_temporary = !dir;
    folder->fd = rc < 0 ? -1 : open(folder->path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (rc == 0 && (folder->fd < 0 || flock(folder->fd, LOCK_EX | LOCK_NB) < 0)) rc = -errno;
    /* Another gateway's sweep may have removed it before it was locked. */
    if (rc == 0 && access(folder->path, F_OK) < 0) rc = -errno;
    if (rc == 0) return 0;
    if (folder->fd >= 0) close(folder->fd);
    *folder->path = '\0';
    return rc;
}

void search_folder_close(struct search_folder *folder)
{
    if (*folder->path == '\0') return;
    if (folder->is_temporary) {
        search_folder_prune(folder, NULL, NULL);
        rmdir(folder->path);
    }
    close(folder->fd);
    *folder->path = '\0';
}

/* A gateway holds the lock of its folder for as long as it lives. */
static void remove_if_abandoned(const char *root, const char *name)
{
    struct search_folder folder;
    struct stat status;

    if (snprintf(folder.path, PATH_MAX, "%s/%s", root, name) >= PATH_MAX - NAME_ROOM) return;
    folder.fd = open(folder.path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (folder.fd < 0) return;
    folder.is_temporary = fstat(folder.fd, &status) == 0 && status.st_uid == geteuid() &&
                          flock(folder.fd, LOCK_EX | LOCK_NB) == 0;
    search_folder_close(&folder);
}

void search_folder_sweep(void)
{
    const char *root = temporary_root();
    DIR *dir = opendir(root);
    const struct dirent *entry;

    if (!dir) return;
    while ((entry = readdir(dir)) != NULL) /* NOLINT(concurrency-mt-unsafe): its own stream */
        if (strncmp(entry->d_name, TEMPORARY, strlen(TEMPORARY)) == 0)
            remove_if_abandoned(root, entry->d_name);
    closedir(dir);
}

void search_folder_path_of(const struct search_folder *folder, const char *ns, char out[PATH_MAX])
{
    strlcpy(out, folder->path, PATH_MAX);
    strlcat(out, "/", PATH_MAX);
    strlcat(out, ns, PATH_MAX);
    strlcat(out, SUFFIX, PATH_MAX);
}

void search_folder_prune(const struct search_folder *folder,
                         bool (*keeps)(void *context, const char *ns), void *context)
{
    DIR *dir = *folder->path != '\0' ? opendir(folder->path) : NULL;
    char ns[SHERD_NS_NAME_SIZE], path[PATH_MAX];
    const struct dirent *entry;

    if (!dir) return;
    while ((entry = readdir(dir)) != NULL) { /* NOLINT(concurrency-mt-unsafe): its own stream */
        const char *suffix = strrchr(entry->d_name, '.');

        if (!suffix || strcmp(suffix, SUFFIX) != 0 || suffix - entry->d_name >= SHERD_NS_NAME_SIZE)
            continue;
        strlcpy(ns, entry->d_name, (size_t)(suffix - entry->d_name) + 1);
        if (keeps && keeps(context, ns)) continue;
        search_folder_path_of(folder, ns, path);
        search_index_remove(path);
    }
    closedir(dir);
}
