/* stream.h - a checksummed stream of bytes in a file, written or read through one buffer.
 *
 * The file is a series of blocks: a `u32` size, that many bytes, and the CRC32C of the bytes of
 * this block and all before it. An empty block ends it. So a reader is given only bytes that were
 * written at that place of that file, and notices a missing end.
 *
 * The first error stays in `error`, and later calls do nothing. */
#ifndef SHERD_SERVER_NODE_IMAGE_STREAM_H
#define SHERD_SERVER_NODE_IMAGE_STREAM_H

#include <sherd/base.h>
#include <stdint.h>

struct sherd_stream {
    int fd;
    int error; /* negative errno; -EBADMSG: the file is damaged or cut short */
    uint32_t crc;
    uint8_t *block;
    size_t size, taken; /* of the bytes in `block` */
    uint64_t file_bytes, synced_bytes;
};

/* `fd` stays the caller's. */
void sherd_stream_init(struct sherd_stream *s, int fd);
void sherd_stream_fini(struct sherd_stream *s);

void sherd_stream_write(struct sherd_stream *s, struct sherd_bytes bytes);

/* Writes the end, and makes the file durable. Returns `error`. */
int sherd_stream_end_writing(struct sherd_stream *s);

/* False after an error; `out` is then undefined. */
bool sherd_stream_read(struct sherd_stream *s, void *out, size_t size);

/* Checks that all bytes were read and that the file ends here. Returns `error`. */
int sherd_stream_end_reading(struct sherd_stream *s);

/* Sets `error` if there is none yet. */
void sherd_stream_fail(struct sherd_stream *s, int error);

#endif
