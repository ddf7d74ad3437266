/* lmdb_damage.h - what must hold of a durable store whose file was damaged. Asserts. Whoever uses
 * it is linked with --wrap=pread. */
#ifndef SHERD_TESTS_UNIT_SERVER_STORE_LMDB_LMDB_DAMAGE_H
#define SHERD_TESTS_UNIT_SERVER_STORE_LMDB_LMDB_DAMAGE_H

#include <sys/types.h>

#include "tests/unit/server/store/lmdb/lmdb_fixture.h"
#include "tests/unit/server/store/store_content.h"

enum { LOST_ALL = SHERD_PARTITIONS + 1 };

/* A closed store, and what it held. */
struct whole {
    unsigned char *data;
    size_t size;
    struct content content;
    struct lmdb_files *files; /* all of them; `data` is a second copy of the data file */
};

/* Syncs and closes the open store. For free_whole(). */
struct whole close_whole(struct lmdb_fixture *f);
void free_whole(struct whole *w);

/* What the store has forgotten is dropped, and it is as any other. Returns how many partitions. */
unsigned drop_forgotten(struct sherd_store *s);

/* Nothing read is wrong, and everything goes on. Returns how many partitions it has forgotten. */
unsigned go_on(struct lmdb_fixture *f, const struct content *then);

/* Opens what was made of the file. LOST_ALL: nothing of it could be saved; else how many partitions
 * it has forgotten, and all that it gives is right. */
unsigned lost_of(struct lmdb_fixture *f, const void *data, size_t size, const struct whole *then);

/* The next lost_of() cannot read this byte of the file, which is not the first. */
void spoil_sector(off_t at);

/* Nothing of the file that is read next can be read while there is one at `path`. NULL ends it. */
void spoil_reads_while(const char *path);

#endif
