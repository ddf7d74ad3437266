#include "tests/unit/server/store/lmdb/lmdb_fixture.h"

#include <fcntl.h>
#include <glob.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>
#include <sherd/ecc.h>

#include "server/store/lmdb/lmdb.h"
#include "tests/unit/server/store/store_content.h"

enum { JOURNAL_BYTES = 16 << 10 }; /* so that a test has records that are merged, and others */

static int setup_in(const char *parent, void **state)
{
    struct lmdb_fixture *f = calloc(1, sizeof(*f));

    if (!f) return -1;
    *state = f;
    f->random = 1;
    snprintf(f->directory, sizeof(f->directory), "%s/sherd-lmdb-XXXXXX", parent);
    if (!mkdtemp(f->directory)) return -1;
    snprintf(f->data, sizeof(f->data), "%s/data", f->directory);
    return 0;
}

int lmdb_setup(void **state)
{
    return setup_in(access("/dev/shm", W_OK) == 0 ? "/dev/shm" : "/tmp", state);
}

int lmdb_setup_on_disk(void **state)
{
    return access("/var/tmp", W_OK) == 0 ? setup_in("/var/tmp", state) : lmdb_setup(state);
}

int lmdb_teardown(void **state)
{
    struct lmdb_fixture *f = *state;
    int rc = 0;

    if (f->store) f->store->ops->close(f->store);
    rc = sherd_store_lmdb_remove(f->directory);
    if (rc == 0 && access(f->directory, F_OK) == 0) rc = -1; /* something was left in it */
    free(f);
    return rc;
}

int lmdb_try_open(struct lmdb_fixture *f, uint32_t sync_ms)
{
    struct sherd_store_lmdb_config config = {f->directory, sync_ms, f->max_bytes};
    int rc;

    assert_null(f->store);
    rc = sherd_store_lmdb_open(&config, &f->store);
    if (rc == 0) sherd_lmdb_turn_of(f->store)->journal->bytes_max = JOURNAL_BYTES;
    return rc;
}

void lmdb_open(struct lmdb_fixture *f, uint32_t sync_ms)
{
    assert_int_equal(lmdb_try_open(f, sync_ms), 0);
}

void lmdb_close(struct lmdb_fixture *f)
{
    f->store->ops->close(f->store);
    f->store = NULL;
}

void lmdb_change(struct lmdb_fixture *f, unsigned count, unsigned sync_every)
{
    for (unsigned i = 1; i <= count; i++) {
        assert_int_equal(content_change(f->store, &f->random), 0);
        if (i % sync_every == 0) assert_int_equal(f->store->ops->sync(f->store), 0);
    }
}

void lmdb_put(struct sherd_store *s, const struct sherd_store_key *key, const uint8_t *shard,
              size_t size, uint64_t clock)
{
    const struct sherd_ballot ballot = {clock, 2, 3};
    struct sherd_record record;
    struct sherd_change change = {.put = true};

    assert_int_equal(s->ops->load(s, key, false, &record), 0);
    change.dropped = (uint16_t)((1u << record.count) - 1);
    record.count = 1;
    record.entries[0] = (struct sherd_entry){.ballot = ballot, .version = ballot};
    record.entries[0].has_shard = true;
    record.entries[0].crc = sherd_crc32c(shard, size);
    record.entries[0].shard = (struct sherd_bytes){shard, size};
    assert_int_equal(s->ops->apply(s, key, &record, &change, NULL), 0);
    assert_int_equal(s->ops->sync(s), 0);
}

void lmdb_sync_after_pause(struct lmdb_fixture *f)
{
    sherd_lmdb_turn_of(f->store)->committed_us = 0;
    assert_int_equal(f->store->ops->sync(f->store), 0);
}

static uint64_t entries_of(struct sherd_lmdb_turn *m, const MDB_dbi *database)
{
    MDB_stat stat;

    assert_int_equal(sherd_lmdb_turn_begin(m), 0); /* may open the databases anew */
    assert_int_equal(mdb_stat(m->env->txn, *database, &stat), 0);
    return stat.ms_entries;
}

uint64_t lmdb_journal_entries(struct lmdb_fixture *f)
{
    struct sherd_lmdb_turn *m = sherd_lmdb_turn_of(f->store);

    return entries_of(m, &m->env->journal);
}

void lmdb_merge_all(struct lmdb_fixture *f)
{
    for (unsigned i = 0; i < 100 && lmdb_journal_entries(f) > 0; i++)
        lmdb_sync_after_pause(f);
    assert_int_equal(lmdb_journal_entries(f), 0);
}

unsigned char *read_whole(const char *path, size_t *size)
{
    FILE *file = fopen(path, "re");
    unsigned char *data = NULL;

    assert_non_null(file);
    assert_int_equal(fseek(file, 0, SEEK_END), 0);
    *size = (size_t)ftell(file);
    rewind(file);
    data = malloc(*size + 1);
    assert_non_null(data);
    assert_int_equal(fread(data, 1, *size, file), *size);
    fclose(file);
    return data;
}

void write_whole(const char *path, const void *data, size_t size)
{
    FILE *file = fopen(path, "we");

    assert_non_null(file);
    assert_int_equal(fwrite(data, 1, size, file), size);
    assert_int_equal(fclose(file), 0);
}

/* For globfree(). */
static glob_t files_of(const struct lmdb_fixture *f, const char *pattern)
{
    char path[160];
    glob_t found = {0};
    int rc;

    snprintf(path, sizeof(path), "%s/%s", f->directory, pattern);
    rc = glob(path, GLOB_BRACE, NULL, &found);
    assert_true(rc == 0 || rc == GLOB_NOMATCH);
    return found;
}

uint64_t lmdb_disk_bytes(const struct lmdb_fixture *f, const char *pattern)
{
    glob_t found = files_of(f, pattern);
    uint64_t bytes = 0;
    struct stat status;

    for (size_t i = 0; i < found.gl_pathc; i++) {
        assert_int_equal(stat(found.gl_pathv[i], &status), 0);
        bytes += (uint64_t)status.st_blocks * 512;
    }
    globfree(&found);
    return bytes;
}

struct lmdb_files *lmdb_files_read(const struct lmdb_fixture *f)
{
    struct lmdb_files *files = calloc(1, sizeof(*files));
    glob_t found = files_of(f, "*");

    assert_non_null(files);
    assert_true(found.gl_pathc <= sizeof(files->list) / sizeof(files->list[0]));
    files->count = found.gl_pathc;
    for (size_t i = 0; i < files->count; i++) {
        snprintf(files->list[i].path, sizeof(files->list[i].path), "%s", found.gl_pathv[i]);
        files->list[i].data = read_whole(found.gl_pathv[i], &files->list[i].size);
    }
    globfree(&found);
    return files;
}

void lmdb_files_restore(const struct lmdb_fixture *f, const struct lmdb_files *files)
{
    glob_t found = files_of(f, "*");

    for (size_t i = 0; i < found.gl_pathc; i++)
        assert_int_equal(unlink(found.gl_pathv[i]), 0);
    globfree(&found);
    for (size_t i = 0; i < files->count; i++)
        write_whole(files->list[i].path, files->list[i].data, files->list[i].size);
}

void lmdb_files_free(struct lmdb_files *files)
{
    for (size_t i = 0; i < files->count; i++)
        free(files->list[i].data);
    free(files);
}

static size_t flip_in(const char *path, const void *bytes, size_t size)
{
    size_t whole = 0, found = 0;
    unsigned char *data = read_whole(path, &whole), *at = data;
    int fd = open(path, O_WRONLY | O_CLOEXEC);

    assert_true(fd >= 0);
    while ((at = memmem(at, whole - (size_t)(at - data), bytes, size))) {
        *at ^= 1;
        assert_int_equal(pwrite(fd, at, 1, at - data), 1);
        at++;
        found++;
    }
    close(fd);
    free(data);
    return found;
}

void flip_in_file(const struct lmdb_fixture *f, const void *bytes, size_t size)
{
    glob_t files = files_of(f, "{data,segment-*}");
    size_t found = 0;

    for (size_t i = 0; i < files.gl_pathc; i++)
        found += flip_in(files.gl_pathv[i], bytes, size);
    globfree(&files);
    assert_true(found > 0);
}
