/* records.h - visits a range of S3's records in key order, with their values.
 *
 * Small values come with the listing, and the others are read with many operations in flight. A
 * record that is deleted between the listing of its key and the reading of its value is left out,
 * and does not count against the limit. */
#ifndef SHERD_CLIENT_GATEWAY_S3_API_LIST_RECORDS_H
#define SHERD_CLIENT_GATEWAY_S3_API_LIST_RECORDS_H

#include <sherd/list.h>

enum { S3_RECORDS_BYTES = 2 << 20 }; /* of values in flight, beside the first */

struct s3_record {
    struct sherd_bytes key;   /* or a common prefix */
    struct sherd_bytes value; /* empty for a common prefix, and if it is lost */
    struct sherd_version version;
    bool is_prefix, is_lost;
};

struct s3_records_query {
    struct sherd_list_options range;
    size_t limit; /* at least 1 */
    /* The record is valid only during the call. Any outcome but OK ends the visit with it. */
    enum sherd_outcome (*visit)(void *context, const struct s3_record *record);
    /* Called once, from inside sherd_poll(), when nothing is in flight any more. */
    void (*done)(void *context, enum sherd_outcome outcome, bool has_more);
    void *context;
};

/* The query is copied. Returns 0, or a negative errno, after which `done` is not called. */
int s3_records_list(struct sherd_client *client, const struct s3_records_query *query);

#endif
