/* format.h - the content of a memory image: a header, then the records of a memory store.
 * docs/formats.md has the bytes. Errors are left in the stream. */
#ifndef SHERD_SERVER_NODE_IMAGE_FORMAT_H
#define SHERD_SERVER_NODE_IMAGE_FORMAT_H

#include "server/node/image/stream.h"
#include "server/store/store.h"

struct sherd_image_header {
    uint64_t id;                   /* that the store on disk expects; 0: the server has none */
    uint64_t bytes;                /* that the records took in memory */
    struct sherd_bytes state, map; /* node_state.h, and the encoded map that it goes with */
    void *memory;                  /* of a header that was read: behind both, for free() */
};

void sherd_image_write_header(struct sherd_stream *s, const struct sherd_image_header *h);

/* The error -EPROTONOSUPPORT: it is of another format. Free out->memory in any case. */
void sherd_image_read_header(struct sherd_stream *s, struct sherd_image_header *out);

void sherd_image_write_records(struct sherd_stream *s, struct sherd_store *store);

/* Fills an empty store that has its hash_seed, whatever its limit is. After an error the store has
 * some of the records. */
void sherd_image_read_records(struct sherd_stream *s, struct sherd_store *store);

#endif
