#include "server/store/lmdb/open.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/base/clock.h"
#include "server/store/lmdb/create.h"

enum { VALUE_BYTES_MIN = SHERD_STORED_RECORD_BYTES_MAX + SHERD_STORED_CRC_BYTES };

static int make_new(struct sherd_lmdb_folder *folder, struct sherd_lmdb_turn *t)
{
    int rc = sherd_lmdb_folder_make_identity(folder);

    return rc < 0 ? rc : sherd_lmdb_create_empty(t);
}

/* The look at the tree would wait for each page: it finds them in memory, if that has room. */
static void read_ahead(int fd)
{
    enum { PART = 1 << 20, MOST_US = 5000000 };
    uint64_t end_us = sherd_clock_now_us() + MOST_US;
    struct stat status = {0};
    uint64_t memory = (uint64_t)sysconf(_SC_PHYS_PAGES) * (uint64_t)sysconf(_SC_PAGESIZE);
    void *part =
        fstat(fd, &status) == 0 && (uint64_t)status.st_size <= memory / 2 ? malloc(PART) : NULL;

    for (off_t at = 0; part && pread(fd, part, PART, at) > 0; at += PART)
        if (sherd_clock_now_us() > end_us) break;
    free(part);
}

static int check_data(struct sherd_lmdb_turn *t)
{
    int fd = sherd_lmdb_folder_open_data(t->env->folder), rc;

    if (fd >= 0) read_ahead(fd);
    rc = fd < 0 ? fd : sherd_lmdb_check(fd, t->env->folder->identity, &t->metadata->now);

    if (fd >= 0) close(fd);
    return rc;
}

static int check_or_salvage(struct sherd_lmdb_turn *t, bool *was_salvaged)
{
    int rc = check_data(t), fd;

    if (rc == -EUCLEAN) {
        fd = sherd_lmdb_folder_open_data(t->env->folder);
        rc = fd < 0 ? fd : sherd_lmdb_create_salvaged(t, fd);
        if (fd >= 0) close(fd);
        *was_salvaged = true;
    }
    return rc;
}

int sherd_lmdb_open(struct sherd_lmdb_folder *folder, struct sherd_lmdb_turn *t, bool *was_salvaged)
{
    int rc = sherd_lmdb_folder_check_clean(folder), there = 0;

    /* What a sync() writes fits, unless keys have the same hash: it needs no memory for that. */
    if (rc == 0) rc = sherd_lmdb_env_reserve(t->env, VALUE_BYTES_MIN);
    if (rc == 0) there = sherd_lmdb_folder_has_data(folder);
    if (there < 0) rc = there;
    if (rc == 0) rc = there ? sherd_lmdb_folder_read_identity(folder) : make_new(folder, t);
    /* In another format a missing file, or the mark, may mean something else. */
    if ((rc == -EIDRM || rc == -EOWNERDEAD) && check_data(t) == -EPROTONOSUPPORT)
        rc = -EPROTONOSUPPORT;
    if (rc == 0) rc = check_or_salvage(t, was_salvaged);
    if (rc == 0) rc = sherd_lmdb_env_open(t->env, SHERD_LMDB_DATA, false);
    if (rc == 0) rc = sherd_lmdb_turn_begin(t);
    if (rc == 0) rc = sherd_lmdb_metadata_load(t->metadata);
    sherd_lmdb_turn_end(t);
    t->metadata->synced = t->metadata->now;
    t->committed_us = sherd_clock_now_us();
    sherd_lmdb_cleaner_restart(t->cleaner);
    return rc;
}
