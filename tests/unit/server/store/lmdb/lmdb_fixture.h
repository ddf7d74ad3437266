/* lmdb_fixture.h - a durable store in a folder of its own. Asserts. */
#ifndef SHERD_TESTS_UNIT_SERVER_STORE_LMDB_LMDB_FIXTURE_H
#define SHERD_TESTS_UNIT_SERVER_STORE_LMDB_LMDB_FIXTURE_H

#include "server/store/store.h"

struct lmdb_fixture {
    char directory[96], data[128]; /* `data`: path of the file */
    struct sherd_store *store;     /* NULL: not open */
    uint64_t random;
    uint64_t max_bytes; /* for the next opening */
};

/* For cmocka. The store is not opened; if it is open in the end, it is closed. */
int lmdb_setup(void **state);         /* in memory if there is some */
int lmdb_setup_on_disk(void **state); /* in /var/tmp, which is seldom a tmpfs */
int lmdb_teardown(void **state);

/* Opens it, which must not be open: the result. */
int lmdb_try_open(struct lmdb_fixture *f, uint32_t sync_ms);

/* ... and asserts that it worked. */
void lmdb_open(struct lmdb_fixture *f, uint32_t sync_ms);
void lmdb_close(struct lmdb_fixture *f);

/* So many random changes (store_content.h), all of which must work, and a sync after every
 * `sync_every` of them. */
void lmdb_change(struct lmdb_fixture *f, unsigned count, unsigned sync_every);

/* Puts an entry with this shard instead of all others, and syncs. */
void lmdb_put(struct sherd_store *s, const struct sherd_store_key *key, const uint8_t *shard,
              size_t size, uint64_t clock);

/* A sync as after some time without a change: a part of the journal is merged. */
void lmdb_sync_after_pause(struct lmdb_fixture *f);
void lmdb_merge_all(struct lmdb_fixture *f);
uint64_t lmdb_journal_entries(struct lmdb_fixture *f);

/* The bytes that the files take of the disk whose names match a pattern, such as "segment-*". */
uint64_t lmdb_disk_bytes(const struct lmdb_fixture *f, const char *pattern);

/* The files of a closed store, so that a test can put them back. For lmdb_files_free(). */
struct lmdb_files {
    size_t count;
    struct {
        char path[160];
        unsigned char *data;
        size_t size;
    } list[32];
};

struct lmdb_files *lmdb_files_read(const struct lmdb_fixture *f);
void lmdb_files_restore(const struct lmdb_fixture *f, const struct lmdb_files *files);
void lmdb_files_free(struct lmdb_files *files);

/* A file's bytes, for free(); and a file of these bytes. */
unsigned char *read_whole(const char *path, size_t *size);
void write_whole(const char *path, const void *data, size_t size);

/* Flips a bit of these bytes wherever they are in the data file and the segments. */
void flip_in_file(const struct lmdb_fixture *f, const void *bytes, size_t size);

#endif
