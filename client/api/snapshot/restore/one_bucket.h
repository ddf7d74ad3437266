/* one_bucket.h - restores one bucket of an archive beside whatever its namespace has.
 *
 * The bucket may still exist, and servers may still be freeing the pieces of its deleted objects.
 * So the copy gets a new id, and each of its groups a new name that begins with that id. This also
 * lets the next attempt find all that a failed one has left.
 *
 * A piece does not name its bucket, so the archive is read once to learn the groups, and again to
 * copy. All functions that return an int return 0 or a negative errno. */
#ifndef SHERD_CLIENT_API_SNAPSHOT_RESTORE_ONE_BUCKET_H
#define SHERD_CLIENT_API_SNAPSHOT_RESTORE_ONE_BUCKET_H

#include "client/api/snapshot/restore/publish.h"
#include "client/api/snapshot/restore/targets.h"

/* The owner sets the first group of members and zeroes the rest. */
struct sherd_one_bucket {
    struct sherd_site *site;
    struct s3_bucket source; /* as the archive has it */
    uint16_t place;          /* of its namespace there */

    struct s3_bucket copy;
    struct sherd_target target;
    struct sherd_marker marker;
    struct s3_group *groups; /* of the source; sorted once all are known */
    size_t group_count, group_capacity;
    uint8_t key[SHERD_KEY_BYTES_MAX];
    uint8_t *value;
};

/* Checks that `name` is free, and changes nothing. */
[[nodiscard]] int sherd_one_bucket_check(struct sherd_one_bucket *b, const char *name);

/* Takes each VALUE of the first reading. */
[[nodiscard]] int sherd_one_bucket_learn(struct sherd_one_bucket *b,
                                         const struct sherd_archive_record *record);
[[nodiscard]] int sherd_one_bucket_end_learning(struct sherd_one_bucket *b);

/* Creates the namespace with these rules if it is missing, and deletes leftovers. */
[[nodiscard]] int sherd_one_bucket_begin(struct sherd_one_bucket *b, struct sherd_targets *targets,
                                         const struct sherd_ns *rules);

/* Turns a VALUE, DELETE or LOST of the source into one of the copy, which is valid until the next
 * call. False: the record is none of this bucket. */
bool sherd_one_bucket_translate(struct sherd_one_bucket *b, struct sherd_archive_record *record);

/* Makes the copy visible, once all records are written. */
[[nodiscard]] int sherd_one_bucket_finish(struct sherd_one_bucket *b);

/* After a failure: tries to give the space of the copy back. */
void sherd_one_bucket_abandon(struct sherd_one_bucket *b);

void sherd_one_bucket_fini(struct sherd_one_bucket *b);

#endif
