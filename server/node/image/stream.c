#include "server/node/image/stream.h"

#include <errno.h>
#include <sherd/ecc.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "client/base/write_all.h"
#include "coord/base/bytes.h"

enum {
    BLOCK_BYTES = 256 << 10,
    SIZE_BYTES = 4,
    CRC_BYTES = 4,
    /* Dirty pages count against a container's memory, and a long last sync would look like a disk
       that hangs. */
    SYNC_BYTES = 64 << 20,
};

void sherd_stream_init(struct sherd_stream *s, int fd)
{
    *s = (struct sherd_stream){.fd = fd, .block = malloc(SIZE_BYTES + BLOCK_BYTES + CRC_BYTES)};
    if (!s->block) s->error = -ENOMEM;
}

void sherd_stream_fini(struct sherd_stream *s) { free(s->block); }

void sherd_stream_fail(struct sherd_stream *s, int error)
{
    if (s->error == 0) s->error = error;
}

static uint8_t *bytes_of(const struct sherd_stream *s) { return s->block + SIZE_BYTES; }

static void sync_file(struct sherd_stream *s)
{
    if (s->error == 0 && fdatasync(s->fd) < 0) s->error = -errno;
    s->synced_bytes = s->file_bytes;
}

static void write_block(struct sherd_stream *s)
{
    size_t size = SIZE_BYTES + s->size + CRC_BYTES;

    if (s->error < 0) return;
    s->crc = sherd_crc32c_extend(s->crc, bytes_of(s), s->size);
    sherd_bytes_put_u32(s->block, (uint32_t)s->size);
    sherd_bytes_put_u32(bytes_of(s) + s->size, s->crc);
    s->error = sherd_write_all(s->fd, s->block, size);
    s->file_bytes += size;
    s->size = 0;
    if (s->file_bytes - s->synced_bytes >= SYNC_BYTES) sync_file(s);
}

void sherd_stream_write(struct sherd_stream *s, struct sherd_bytes bytes)
{
    for (size_t done = 0; done < bytes.size && s->error == 0;) {
        size_t part = MIN(bytes.size - done, BLOCK_BYTES - s->size);

        memcpy(bytes_of(s) + s->size, (const uint8_t *)bytes.data + done, part);
        s->size += part;
        done += part;
        if (s->size == BLOCK_BYTES) write_block(s);
    }
}

int sherd_stream_end_writing(struct sherd_stream *s)
{
    if (s->size > 0) write_block(s);
    write_block(s);
    sync_file(s);
    return s->error;
}

static bool read_file(struct sherd_stream *s, uint8_t *out, size_t size)
{
    for (size_t done = 0; done < size && s->error == 0;) {
        ssize_t got = read(s->fd, out + done, size - done);

        if (got > 0)
            done += (size_t)got;
        else if (got == 0 || errno != EINTR)
            s->error = got == 0 ? -EBADMSG : -errno;
    }
    s->file_bytes += size;
    return s->error == 0;
}

static uint32_t u32_at(const uint8_t *at)
{
    struct sherd_bytes_reader in = sherd_bytes_read((struct sherd_bytes){at, sizeof(uint32_t)});

    return sherd_bytes_take_u32(&in);
}

static bool read_block(struct sherd_stream *s)
{
    if (!read_file(s, s->block, SIZE_BYTES)) return false;
    s->size = u32_at(s->block);
    s->taken = 0;
    if (s->size > BLOCK_BYTES) s->error = -EBADMSG;
    if (!read_file(s, bytes_of(s), s->size + CRC_BYTES)) return false;
    s->crc = sherd_crc32c_extend(s->crc, bytes_of(s), s->size);
    if (s->crc != u32_at(bytes_of(s) + s->size)) s->error = -EBADMSG;
    return s->error == 0;
}

bool sherd_stream_read(struct sherd_stream *s, void *out, size_t size)
{
    for (size_t done = 0; done < size && s->error == 0;) {
        if (s->taken == s->size && (!read_block(s) || s->size == 0)) {
            sherd_stream_fail(s, -EBADMSG);
            break;
        }

        size_t part = MIN(size - done, s->size - s->taken);
        memcpy((uint8_t *)out + done, bytes_of(s) + s->taken, part);
        s->taken += part;
        done += part;
    }
    return s->error == 0;
}

int sherd_stream_end_reading(struct sherd_stream *s)
{
    uint8_t more;

    if (s->taken != s->size || !read_block(s) || s->size != 0 || read(s->fd, &more, 1) != 0)
        sherd_stream_fail(s, -EBADMSG);
    return s->error;
}
