/* bucket.h - a bucket's name and record.
 *
 * The record is stored under `B name` in the reserved key space of `default`. It has neither the
 * bucket's name nor the number of its namespace, which is another in a restored cluster. */
#ifndef SHERD_CLIENT_S3_BUCKET_H
#define SHERD_CLIENT_S3_BUCKET_H

#include <arpa/inet.h>
#include <bsd/string.h>
#include <ctype.h>

#include "client/s3/keys.h"

#define S3_BUCKETS_NAMESPACE "default" /* it holds the records */

enum {
    S3_BUCKET_NAME_MIN = 3,
    S3_BUCKET_NAME_SIZE = 64,
    S3_BUCKET_FIXED_BYTES = 18,
    S3_BUCKET_BYTES_MAX = S3_BUCKET_FIXED_BYTES + SHERD_NS_NAME_SIZE,
};

struct s3_bucket {
    char name[S3_BUCKET_NAME_SIZE];
    uint64_t id; /* random and never 0, so a bucket that is made anew has another */
    uint32_t ns; /* for the operations on its objects: it includes SHERD_NS_RESERVED */
    char ns_name[SHERD_NS_NAME_SIZE];
    uint64_t created_ms;
    bool is_closing; /* DeleteBucket is checking whether it is empty */
};

static inline bool s3_bucket_is_name(struct sherd_bytes name)
{
    const unsigned char *c = name.data;
    char text[S3_BUCKET_NAME_SIZE] = "";
    struct in_addr address;

    if (name.size < S3_BUCKET_NAME_MIN || name.size >= sizeof(text)) return false;
    for (size_t i = 0; i < name.size; i++) {
        if (islower(c[i]) || isdigit(c[i])) continue;
        if ((c[i] != '.' && c[i] != '-') || i == 0 || i == name.size - 1) return false;
        if (c[i - 1] == '.' || (c[i - 1] == '-' && c[i] == '.')) return false;
    }
    memcpy(text, c, name.size);
    return !isdigit(*c) || inet_pton(AF_INET, text, &address) != 1;
}

/* Reads the name from the key of a record. False: it is no such key. */
static inline bool s3_key_parse_bucket(struct sherd_bytes key, char name[S3_BUCKET_NAME_SIZE])
{
    if (!s3_key_is(key, S3_RECORD_BUCKET)) return false;

    struct sherd_bytes rest = {(const char *)key.data + 1, key.size - 1};

    if (!s3_bucket_is_name(rest)) return false;
    memcpy(name, rest.data, rest.size);
    name[rest.size] = '\0';
    return true;
}

/* Returns a view of `out`. */
static inline struct sherd_bytes s3_bucket_store(const struct s3_bucket *bucket,
                                                 uint8_t out[S3_BUCKET_BYTES_MAX])
{
    size_t ns_size = strlen(bucket->ns_name) + 1;

    out[0] = S3_FORMAT;
    out[1] = bucket->is_closing;
    s3_field_store(out + 2, bucket->id, sizeof(bucket->id));
    s3_field_store(out + 10, bucket->created_ms, sizeof(bucket->created_ms));
    memcpy(out + S3_BUCKET_FIXED_BYTES, bucket->ns_name, ns_size);
    return (struct sherd_bytes){out, S3_BUCKET_FIXED_BYTES + ns_size};
}

static inline bool s3_bucket_decode(struct sherd_bytes value, struct s3_bucket *out)
{
    struct s3_fields in = {.rest = value};

    if (s3_field_take_number(&in, 1) != S3_FORMAT) return false;
    out->is_closing = s3_field_take_number(&in, 1) != 0;
    out->id = s3_field_take_number(&in, sizeof(out->id));
    out->created_ms = s3_field_take_number(&in, sizeof(out->created_ms));

    const char *ns = s3_field_take_text(&in);
    return s3_fields_are_done(&in) &&
           strlcpy(out->ns_name, ns, sizeof(out->ns_name)) < sizeof(out->ns_name);
}

#endif
