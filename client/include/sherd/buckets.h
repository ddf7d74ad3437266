/* buckets.h - what an administrator must know of S3's buckets and objects. See docs/s3.md.
 *
 * All functions wait like sherd_run(), need the role gateway or a higher one, and return 0 or a
 * negative errno. */
#ifndef SHERD_BUCKETS_H
#define SHERD_BUCKETS_H

#include <sherd/sherd.h>

#ifdef __cplusplus
extern "C" {
#endif

enum { SHERD_BUCKET_NAME_SIZE = 64 }; /* with the closing zero */

struct sherd_bucket {
    char name[SHERD_BUCKET_NAME_SIZE];
    char ns[SHERD_NS_NAME_SIZE];
};

struct sherd_buckets {
    struct sherd_bucket *list; /* in order of name; malloc'ed, and the caller's */
    size_t count;
};

/* The buckets of the namespace `ns`, or with NULL of all namespaces. LOST: records of buckets are
 * lost, and *out has the others. After any other failure it is empty. */
SHERD_API int sherd_bucket_list(struct sherd_client *c, const char *ns, struct sherd_buckets *out,
                                enum sherd_outcome *outcome);

/* Valid until `each` returns. */
struct sherd_lost_object {
    const char *bucket;
    struct sherd_bytes key; /* empty: the record of the bucket itself is lost */
    uint64_t lost_values;   /* how many of its records sherd_scan_keys() calls lost */
};

typedef bool sherd_lost_object_fn(void *context, const struct sherd_lost_object *object);

/* Hands out the objects of a namespace that cannot be read in full, because their record or one of
 * their pieces is lost or missing. It looks at every piece. `each` returns false to stop. The
 * outcome is LOST only if whole partitions are lost, because nobody knows the objects in them. */
SHERD_API int sherd_object_scan_lost(struct sherd_client *c, const char *ns,
                                     sherd_lost_object_fn *each, void *context,
                                     enum sherd_outcome *outcome);

/* The same, but it first deletes each object that lacks a piece, unless the object is written
 * meanwhile or the piece is in a partition that may still come back. A gateway frees the other
 * pieces. sherd_delete_lost() deletes the records that are lost themselves. */
SHERD_API int sherd_object_delete_lost(struct sherd_client *c, const char *ns,
                                       sherd_lost_object_fn *each, void *context,
                                       enum sherd_outcome *outcome);

#ifdef __cplusplus
}
#endif

#endif
