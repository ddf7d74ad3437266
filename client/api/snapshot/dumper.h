/* dumper.h - reads keys in batches, and writes what it finds to an archive.
 *
 * A large value is only opened at first. Its lease keeps that version readable, so a backup can
 * copy it after writes have gone on. If that fails, the key goes back to the follower's written
 * keys. */
#ifndef SHERD_CLIENT_API_SNAPSHOT_DUMPER_H
#define SHERD_CLIENT_API_SNAPSHOT_DUMPER_H

#include "client/api/snapshot/follower.h"

enum { SHERD_DUMPER_KEYS = 512, SHERD_DUMPER_LARGE = 32 };

struct sherd_opened_value {
    struct sherd_op read;
    struct sherd_download *download;
    uint8_t key[SHERD_KEY_MAX];
};

/* The owner sets the first group of members and zeroes the rest. */
struct sherd_dumper {
    struct sherd_client *client;
    struct sherd_ledger *ledger;
    struct sherd_follower *follower;
    struct sherd_archive_writer writer;
    uint16_t ns_count;
    struct sherd_ns namespaces[SHERD_NS_MAX];
    uint32_t ns_numbers[SHERD_NS_MAX]; /* as in struct sherd_op; 0: its keys are left out */

    bool has_losses[SHERD_NS_MAX];
    bool has_put_back; /* some key went back to the follower; the owner resets it */
    size_t count, opened_count;
    uint64_t bytes; /* that the batch is expected to bring */
    struct sherd_op reads[SHERD_DUMPER_KEYS];
    struct sherd_opened_value opened[SHERD_DUMPER_LARGE];
};

/* Whether the archive has the keys of this namespace. */
bool sherd_dumper_has(const struct sherd_dumper *d, const char *ns);

/* The following return 0 or a negative errno, which may be the follower's -ESTALE. */

/* Writes a record, and counts it. */
int sherd_dumper_write(struct sherd_dumper *d, struct sherd_archive_record record);

/* Adds a key to the batch. It must stay until the next flush. `size` is what to expect. */
int sherd_dumper_add(struct sherd_dumper *d, uint32_t ns, struct sherd_bytes key, uint64_t size);

/* Reads the batch. Unless the writer is holding, it also copies the large values. */
int sherd_dumper_flush(struct sherd_dumper *d);

/* Drops the batch and the large values that were not copied yet. */
void sherd_dumper_reset(struct sherd_dumper *d);

#endif
