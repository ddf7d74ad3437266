/* publish.h - writes the records of restored buckets, which makes their objects visible.
 *
 * A name is free if no bucket has it, if its bucket's namespace was dropped, or if its bucket is
 * empty and in a namespace that the restore writes to. Both functions fail with CONFLICT for any
 * other, and return 0 or a negative errno. */
#ifndef SHERD_CLIENT_API_SNAPSHOT_RESTORE_PUBLISH_H
#define SHERD_CLIENT_API_SNAPSHOT_RESTORE_PUBLISH_H

#include "client/api/snapshot/restore/contents.h"
#include "client/api/snapshot/restore/leftovers.h"

/* `archive` has the namespaces, of which the options choose some. With `only_checks` nothing is
 * written, and the chosen namespaces count as empty. */
[[nodiscard]] int sherd_publish_all(struct sherd_site *site,
                                    const struct sherd_archive_reader *archive,
                                    const struct sherd_catalog *buckets, bool only_checks);

/* The same for one bucket that goes beside the others of its namespace. */
[[nodiscard]] int sherd_publish_one(struct sherd_site *site, const struct s3_bucket *bucket,
                                    bool only_checks);

#endif
