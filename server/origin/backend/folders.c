#include "server/origin/backend/folders.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Both are real paths. A folder lies within itself. */
static bool lies_within(const char *path, const char *folder)
{
    size_t size = strcmp(folder, "/") == 0 ? 0 : strlen(folder);

    return strncmp(path, folder, size) == 0 && (path[size] == '\0' || path[size] == '/');
}

static bool is_allowed(const char *path, const char *list)
{
    char name[SHERD_CONF_PATH_BYTES_MAX], folder[PATH_MAX];

    while (sherd_conf_take_folder(&list, name))
        if (realpath(name, folder) && lies_within(path, folder)) return true;
    return false;
}

static bool overlaps_own_files(const char *path, const struct sherd_conf *conf)
{
    const char *const own[] = {
        conf->state_dir,          conf->keeper_dir,    conf->credential,
        conf->origin.credentials, conf->etcd.key_path, conf->gateway.tls_key_path,
    };
    char other[PATH_MAX];

    for (size_t i = 0; i < sizeof(own) / sizeof(own[0]); i++)
        if (realpath(own[i], other) && (lies_within(other, path) || lies_within(path, other)))
            return true;
    return false;
}

static const char *resolve(const char *given, const struct sherd_conf *conf, char path[PATH_MAX])
{
    if (conf->origin.dirs[0] == '\0') return "the server allows no folder; set its origin_dirs";
    if (!realpath(given, path)) return strerror(errno);
    if (strlen(path) >= SHERD_CONF_PATH_BYTES_MAX) return strerror(ENAMETOOLONG);
    if (!is_allowed(path, conf->origin.dirs)) return "it is not within the server's origin_dirs";
    return overlaps_own_files(path, conf) ? "it overlaps the server's own state or keys" : NULL;
}

bool sherd_origin_folder_resolve(const struct sherd_origin_url *url, const struct sherd_conf *conf,
                                 char out[SHERD_CONF_PATH_BYTES_MAX],
                                 char reason[SHERD_BACKEND_REASON_SIZE])
{
    char given[1 + sizeof(url->prefix)], path[PATH_MAX] = "";

    (void)snprintf(given, sizeof(given), "/%s", url->prefix); /* it ends in '/': a folder */

    const char *fault = resolve(given, conf, path);

    if (fault)
        (void)snprintf(reason, SHERD_BACKEND_REASON_SIZE, "the origin's folder: %s", fault);
    else
        memcpy(out, path, strlen(path) + 1);
    return !fault;
}
