/* loader.h - writes the keys of an archive to a cluster, in batches and in their order.
 *
 * It repeats a write whose outcome is unknown. That is safe because nobody else writes these keys.
 *
 * Claims (coord/map/claim.h) are held back until the end. A gateway that found one earlier would
 * delete the data of an object whose head is still to come. So are the records of S3's multipart
 * uploads, because a gateway turns an old one into a claim.
 *
 * The journal and locks of an origin are not restored, so nothing old is sent to the origin. */
#ifndef SHERD_CLIENT_API_SNAPSHOT_RESTORE_LOADER_H
#define SHERD_CLIENT_API_SNAPSHOT_RESTORE_LOADER_H

#include "client/api/snapshot/ledger.h"

enum { SHERD_LOADER_KEYS = 1024, SHERD_LOADER_BYTES = 16 << 20 };

struct sherd_held_record;

/* A namespace that keys are written to. */
struct sherd_target {
    const char *name;
    uint32_t number; /* as in struct sherd_op; 0: its keys are not restored */
    bool keeps_keys; /* it has some already, which must be as the archive has them */
};

/* The owner sets the first two members and zeroes the rest. */
struct sherd_loader {
    struct sherd_client *client;
    struct sherd_ledger *ledger;
    struct sherd_upload *upload; /* NULL while the parts of a large value are skipped */
    uint32_t upload_ns;
    uint64_t missing; /* bytes of it */
    struct sherd_held_record *first_held, *last_held;
    size_t count, size;
    struct sherd_op writes[SHERD_LOADER_KEYS];
    uint8_t bytes[SHERD_LOADER_BYTES]; /* of their keys, attributes and values */
};

/* Takes a VALUE, PART, CANCEL, DELETE or LOST. 0, or a negative errno. */
int sherd_loader_take(struct sherd_loader *l, const struct sherd_target *to,
                      const struct sherd_archive_record *record);

/* Waits until all that it has taken is written, the held records last. */
int sherd_loader_finish(struct sherd_loader *l);

/* Drops all that it has taken and not yet written. It may be used again afterwards. */
void sherd_loader_fini(struct sherd_loader *l);

#endif
