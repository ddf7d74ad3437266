/* keys.h - where an object is, and new ids for the keys of client/s3/keys.h. */
#ifndef SHERD_CLIENT_GATEWAY_S3_STORE_KEYS_H
#define SHERD_CLIENT_GATEWAY_S3_STORE_KEYS_H

#include "client/s3/keys.h"

enum { S3_PIECE_TIMEOUT_MS = 15000 };

/* An object's name, and the way to it. */
struct s3_place {
    struct sherd_client *client;
    uint32_t ns;               /* with SHERD_NS_RESERVED */
    uint64_t bucket;           /* its random id */
    struct sherd_bytes key;    /* at most S3_OBJECT_KEY_MAX bytes */
    struct gateway_loop *loop; /* of `client`; needed only for pieces */
};

struct s3_group s3_group_random(void);
uint64_t s3_blob_random_id(void);

void s3_piece_name(struct s3_group group, uint64_t blob, uint32_t index,
                   struct sherd_piece_key *out);

#endif
