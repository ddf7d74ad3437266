/* catalog.h - a set of bucket records, as a cluster or an archive has them. */
#ifndef SHERD_CLIENT_API_BUCKETS_CATALOG_H
#define SHERD_CLIENT_API_BUCKETS_CATALOG_H

#include "client/s3/bucket.h"

/* All zero is an empty one. Of a record that is lost it has only the name, and the id 0. */
struct sherd_catalog {
    struct s3_bucket *buckets; /* in order of name; `ns` is not set */
    size_t count, capacity;
};

/* Leaves an empty one. */
void sherd_catalog_fini(struct sherd_catalog *catalog);

/* Adds a bucket, or replaces the one of its name. Returns 0 or -ENOMEM. */
[[nodiscard]] int sherd_catalog_put(struct sherd_catalog *catalog, const struct s3_bucket *bucket);
void sherd_catalog_remove(struct sherd_catalog *catalog, const char *name);

/* These return nullptr if there is none. The result is valid until the catalog changes. */
const struct s3_bucket *sherd_catalog_find(const struct sherd_catalog *catalog, const char *name);
const struct s3_bucket *sherd_catalog_find_id(const struct sherd_catalog *catalog, const char *ns,
                                              uint64_t id);

/* Replaces the contents with the cluster's records, those of dropped namespaces included. LOST:
 * partitions are lost, and it has the records of the others. Returns 0 or a negative errno. */
[[nodiscard]] int sherd_catalog_read(struct sherd_catalog *catalog, struct sherd_client *c,
                                     enum sherd_outcome *outcome);

/* The key space of the records, as in struct sherd_op. `default` always has the first number. */
constexpr uint32_t SHERD_CATALOG_NS = 1 | SHERD_NS_RESERVED;

/* Sets *outcome to CONFLICT if buckets need this namespace to stay ordered. */
[[nodiscard]] int sherd_catalog_check_unordering(struct sherd_client *c, const char *ns,
                                                 enum sherd_outcome *outcome);

#endif
