#include "tests/unit/server/store/lmdb/lmdb_damage.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

struct whole close_whole(struct lmdb_fixture *f)
{
    struct whole w;

    assert_int_equal(f->store->ops->sync(f->store), 0);
    assert_int_equal(content_read(f->store, &w.content), 0);
    lmdb_close(f);
    w.data = read_whole(f->data, &w.size);
    w.files = lmdb_files_read(f);
    return w;
}

void free_whole(struct whole *w)
{
    free(w->data);
    lmdb_files_free(w->files);
    content_free(&w->content);
}

unsigned drop_forgotten(struct sherd_store *s)
{
    unsigned count = 0;

    for (uint16_t p = 0; p < SHERD_PARTITIONS; p++) {
        if (!(s->forgotten[p / 8] >> p % 8 & 1)) continue;
        s->ops->drop_partition(s, p);
        count++;
    }
    memset(s->forgotten, 0, sizeof(s->forgotten));
    assert_int_equal(s->ops->sync(s), 0);
    return count;
}

unsigned go_on(struct lmdb_fixture *f, const struct content *then)
{
    struct content now = {0};
    struct sherd_store *s = f->store;
    unsigned forgotten;

    assert_int_equal(content_read(s, &now), 0);
    assert_true(content_equals(&now, then, true));
    content_free(&now);
    forgotten = drop_forgotten(s);
    for (unsigned i = 0; i < 30; i++) {
        assert_int_equal(content_change(s, &f->random), 0);
        if (i % 10 == 9) assert_int_equal(s->ops->sync(s), 0);
    }
    return forgotten;
}

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker makes these names */
ssize_t __real_pread(int fd, void *out, size_t size, off_t at);
ssize_t __wrap_pread(int fd, void *out, size_t size, off_t at);

static off_t bad_sector;         /* 0: the disk is well */
static const char *outage_while; /* NULL: there is none */
static ino_t file_with_it;       /* the first that is read; what is made of it lies elsewhere */

static bool is_unreadable(int fd, size_t size, off_t at)
{
    struct stat status = {0};

    if ((bad_sector == 0 && !outage_while) || fstat(fd, &status) < 0) return false;
    if (file_with_it == 0) file_with_it = status.st_ino;
    if (status.st_ino != file_with_it) return false;
    if (outage_while) return access(outage_while, F_OK) == 0;
    return at <= bad_sector && bad_sector < at + (off_t)size;
}

ssize_t __wrap_pread(int fd, void *out, size_t size, off_t at)
{
    if (!is_unreadable(fd, size, at)) return __real_pread(fd, out, size, at);
    errno = EIO;
    return -1;
}
/* NOLINTEND(bugprone-reserved-identifier) */

void spoil_sector(off_t at)
{
    bad_sector = at;
    file_with_it = 0;
}

void spoil_reads_while(const char *path)
{
    outage_while = path;
    file_with_it = 0;
}

unsigned lost_of(struct lmdb_fixture *f, const void *data, size_t size, const struct whole *then)
{
    int rc;

    lmdb_files_restore(f, then->files);
    write_whole(f->data, data, size);
    rc = lmdb_try_open(f, 0);
    bad_sector = 0;
    if (rc < 0) {
        assert_int_equal(rc, -EUCLEAN);
        assert_null(f->store);
        return LOST_ALL;
    }
    unsigned forgotten = go_on(f, &then->content);
    lmdb_close(f);
    lmdb_open(f, 0); /* what was dropped is not missed any more */
    assert_int_equal(drop_forgotten(f->store), 0);
    lmdb_close(f);
    return forgotten;
}
