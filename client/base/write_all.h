/* write_all.h - write(2), until all is written. */
#ifndef SHERD_CLIENT_BASE_WRITE_ALL_H
#define SHERD_CLIENT_BASE_WRITE_ALL_H

#include <errno.h>
#include <stdint.h>
#include <unistd.h>

/* 0, or a negative errno. */
static inline int sherd_write_all(int fd, const uint8_t *data, size_t size)
{
    while (size > 0) {
        ssize_t done = write(fd, data, size);
        if (done < 0 && errno == EINTR) continue;
        if (done < 0) return -errno;
        data += done;
        size -= (size_t)done;
    }
    return 0;
}

#endif
