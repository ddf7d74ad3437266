/* backup.h - archives of namespaces or of a whole cluster: taking one while clients go on, checking
 * it, and restoring it into any cluster.
 *
 * These calls wait until they are done, and must not be called from `done`. Each returns 0 with
 * report->outcome set, or a negative errno: that of reading or writing the descriptor, -ENOMEM,
 * -EBADMSG for an archive that is damaged or incomplete, or -ENOTSUP for one of a later format. */
#ifndef SHERD_BACKUP_H
#define SHERD_BACKUP_H

#include <sherd/sherd.h>

#ifdef __cplusplus
extern "C" {
#endif

struct sherd_archive_report {
    enum sherd_outcome outcome;
    bool is_complete;    /* the whole archive was written or read, and the outcome is OK or LOST */
    uint32_t namespaces; /* how many were copied */
    uint64_t values;     /* that the first pass over the keys has found */
    uint64_t changes;    /* later writes and deletions, which override those */
    uint64_t bytes;      /* of all these values */
    uint64_t lost;       /* values, and namespaces with lost partitions */
    uint64_t expired;    /* values that a restore has skipped */
    uint64_t instant_ms; /* the moment that the archive shows, by the cluster's time */
    uint32_t paused_ms;  /* the longest time for which a backup has held writes back */
    char error[256];     /* after a failure: one line for a human, or empty */
    uint32_t buckets;    /* of S3 */
    uint32_t users;      /* that the archive has; of a restore, those that it has stored */
    bool has_secrets;    /* the keys of users, or the one that signs the ledger */
};

struct sherd_archive_options {
    int fd; /* a blocking descriptor, at the place where the archive begins */
    /* The namespaces to copy, each with its buckets. With none, a backup takes the whole cluster:
     * all stores, the rules of caches, and the users, settings, pools and ledger. A restore then
     * takes all that the archive has. */
    const char *const *names;
    size_t name_count;
    /* Both may be NULL. A notice is about one key, or about its namespace if `key` is empty. */
    void (*notice)(void *context, const char *ns, struct sherd_bytes key, const char *text);
    void (*progress)(void *context, const struct sherd_archive_report *so_far);
    void *context;
    /* For a restore or a check, in place of `names`: only this bucket. The descriptor must be able
     * to seek. `bucket_as` is its new name, or NULL. */
    const char *bucket, *bucket_as;
    /* A user that the archive of another cluster replaces, or NULL. See sherd_restore(). */
    const char *replaced_user;
};

/* Writes the state of the namespaces at one instant, near the end of the call. Other clients'
 * writes may wait for a second, and for two if that was not enough. Keys of Raft namespaces are
 * copied one by one instead. It needs the role admin. If the archive has secrets and the descriptor
 * is a file, only the file's owner keeps access to it.
 * LOST: the archive is complete but for lost values, which notices name. TIMEOUT: writes did not
 * come to rest. After any failure the archive lacks its end, so it cannot pass for complete. */
SHERD_API int sherd_backup(struct sherd_client *c, const struct sherd_archive_options *options,
                           struct sherd_archive_report *report);

/* Reads an archive to its end and checks it. It needs no cluster. LOST: as of its backup. */
SHERD_API int sherd_backup_verify(const struct sherd_archive_options *options,
                                  struct sherd_archive_report *report);

/* Creates the archive's namespaces, and writes their values. If the descriptor can seek, the whole
 * archive is checked first. Nobody else may write to these namespaces meanwhile.
 * Users, settings, pools and a ledger that the cluster already has stay, and notices say so.
 * CONFLICT: a namespace has keys or is of another kind, or a bucket's name is taken. LOST: as of
 * its backup. After a failure a part may have been restored, which report->error then says. The
 * restore can then be run again, also with another archive, and first deletes that part. */
SHERD_API int sherd_restore(struct sherd_client *c, const struct sherd_archive_options *options,
                            struct sherd_archive_report *report);

#ifdef __cplusplus
}
#endif

#endif
