#include "client/api/large/local_shard.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/openat2.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include "coord/wire/location.h"

static size_t size_without_port(const char *endpoint)
{
    const char *colon = strrchr(endpoint, ':');

    return colon ? (size_t)(colon - endpoint) + 1 : 0;
}

bool sherd_local_shards_are_possible(const struct sherd_map *map, const struct sherd_partition *p,
                                     unsigned count)
{
    for (unsigned slot = 0; slot < count; slot++) {
        if (!sherd_slots_has(p->voters, (uint8_t)slot)) return false;

        const char *first = map->nodes[p->node[0]].endpoint;

        if (strncmp(first, map->nodes[p->node[slot]].endpoint, size_without_port(first)) != 0)
            return false;
    }
    return true;
}

int sherd_local_shard_read(struct sherd_bytes location, void *out, size_t size)
{
    const struct open_how how = {.flags = O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY,
                                 .resolve = RESOLVE_CACHED | RESOLVE_NO_SYMLINKS};
    const char *path;
    uint64_t offset;

    if (!sherd_location_decode(location, &offset, &path)) return -EBADMSG;

    int fd = (int)syscall(SYS_openat2, AT_FDCWD, path, &how, sizeof(how));

    if (fd < 0) return errno == EAGAIN ? -ENOENT : -errno; /* the node's own files are cached */
    posix_fadvise(fd, 0, 0, POSIX_FADV_RANDOM);

    ssize_t got = preadv2(fd, &(struct iovec){out, size}, 1, (off_t)offset, RWF_NOWAIT);
    int rc = got < 0 ? -errno : (size_t)got < size ? -EAGAIN : 0;

    close(fd);
    return rc;
}
