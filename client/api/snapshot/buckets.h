/* buckets.h - what an archive says of S3 beside the keys of its namespaces: their buckets, and the
 * names of the objects that are lost. Both functions return 0 or a negative errno. */
#ifndef SHERD_CLIENT_API_SNAPSHOT_BUCKETS_H
#define SHERD_CLIENT_API_SNAPSHOT_BUCKETS_H

#include "client/api/buckets/catalog.h"
#include "client/api/snapshot/dumper.h"

/* Reads the cluster's buckets into *buckets. *has_lost_one says whether the archive depends on this
 * list, and a bucket of its namespaces has left it since the last call. */
[[nodiscard]] int sherd_buckets_refresh(struct sherd_dumper *d, struct sherd_catalog *buckets,
                                        bool *has_lost_one);

/* Writes the BUCKET and LOST_OBJECT records, after all keys. */
[[nodiscard]] int sherd_buckets_write(struct sherd_dumper *d, const struct sherd_catalog *buckets);

#endif
