/* upload_news.h - what a node learns about the fate of an upload (PROTOCOL 8).
 *
 * An upload is committed at most once, and only a conditional write on one of its own entries can
 * name it again. So once it has been the value and another value has followed, it is *dead*: it can
 * never be the value again, and only downloads that have begun still need its chunks. A node knows
 * this from its own record, without asking anybody. */
#ifndef SHERD_COORD_OPERATION_LARGE_UPLOAD_NEWS_H
#define SHERD_COORD_OPERATION_LARGE_UPLOAD_NEWS_H

#include "coord/base/bytes.h"
#include "coord/base/record.h"

enum sherd_upload_fate {
    SHERD_UPLOAD_STANDS,  /* it is committed as the value, until `expires_ms` */
    SHERD_UPLOAD_DEAD,    /* it was replaced or deleted, or it has failed */
    SHERD_UPLOAD_EVICTED, /* it is dead, and a cache is waiting for its space */
};

/* An upload of a key that is known from the context. This is also the body of UPLOADED. */
struct sherd_upload_name {
    uint64_t stamp, client; /* chunk.h */
    uint32_t chunks;        /* how many */
};

struct sherd_upload_news {
    struct sherd_bytes owner; /* the caller's key, as nodes know it */
    struct sherd_upload_name upload;
    uint64_t expires_ms; /* 0: never */
    uint8_t fate;        /* enum sherd_upload_fate */
    uint8_t rank;        /* how many holders of the key have a lower slot than this node */
};

enum {
    SHERD_UPLOAD_NAME_BYTES = 20,
    SHERD_UPLOAD_NEWS_BYTES = SHERD_UPLOAD_NAME_BYTES + 12, /* without the key */
    SHERD_UPLOAD_NEWS_A_STEP = 2,                           /* at most */
};

/* The newest committed entry of a record, as far as uploads are concerned. */
struct sherd_last_commit {
    struct sherd_ballot ballot;      /* zero if there is none */
    struct sherd_upload_name upload; /* the stamp is 0 unless it is a large value */
    uint64_t expires_ms;
};

struct sherd_last_commit sherd_last_commit_of(const struct sherd_record *record);

/* Compares what stood before a step of the participant with the record after it. Returns the number
 * of items in `out`, whose `owner` and `rank` are left to the caller. */
unsigned sherd_upload_news_of_step(const struct sherd_last_commit *before,
                                   const struct sherd_record *after,
                                   struct sherd_upload_news out[SHERD_UPLOAD_NEWS_A_STEP]);

/* An uploader says that its upload took effect as `version`, or never will if that is zero. Returns
 * whether it is dead. This finds the uploads that were replaced before their COMMIT arrived. */
bool sherd_upload_is_dead(const struct sherd_upload_name *upload, struct sherd_ballot version,
                          const struct sherd_record *record);

/* The put functions return where the next byte goes. The take functions break the reader if the
 * bytes are not valid; the owner is then a view of them. */
uint8_t *sherd_upload_name_put(uint8_t *at, const struct sherd_upload_name *upload);
struct sherd_upload_name sherd_upload_name_take(struct sherd_bytes_reader *in);
uint8_t *sherd_upload_news_put(uint8_t *at, const struct sherd_upload_news *news);
struct sherd_upload_news sherd_upload_news_take(struct sherd_bytes_reader *in);

#endif
