/* contents.h - what a restore keeps in memory of an archive: all but the keys of its namespaces.
 *
 * The records of buckets are among it, although an archive with `default` has them as keys. A
 * bucket goes with the namespace of its objects, and appears only when all of them are there.
 *
 * Objects whose bucket's name is not in the archive get a bucket "restored-ID". */
#ifndef SHERD_CLIENT_API_SNAPSHOT_RESTORE_CONTENTS_H
#define SHERD_CLIENT_API_SNAPSHOT_RESTORE_CONTENTS_H

#include "client/api/buckets/catalog.h"
#include "client/api/snapshot/state.h"

/* Zero it first. */
struct sherd_contents {
    struct sherd_state state;
    struct sherd_catalog buckets; /* complete after END */

    struct sherd_catalog seen; /* a stand-in for the bucket of every object */
    bool may_lack_names;
};

/* Takes each record that the reader hands out. Returns 0, -EBADMSG or -ENOMEM. */
[[nodiscard]] int sherd_contents_take(struct sherd_contents *contents,
                                      const struct sherd_archive_reader *reader,
                                      const struct sherd_archive_record *record);
void sherd_contents_fini(struct sherd_contents *contents);

/* The place of a namespace whose keys are in the archive, or -1. */
int sherd_archive_place_of(const struct sherd_archive_reader *reader, const char *ns);

/* The name of the stand-in for a bucket with this id. */
void sherd_stand_in_name(uint64_t id, char out[S3_BUCKET_NAME_SIZE]);

#endif
