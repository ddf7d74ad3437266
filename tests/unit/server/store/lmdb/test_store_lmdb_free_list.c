/* test_store_lmdb_free_list.c - LMDB's lists of free pages, each under the number of a commit. */
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "server/store/lmdb/format/pages.h"
#include "tests/unit/server/store/lmdb/lmdb_fixture.h"
#include "tests/unit/server/store/store_content.h"

enum { FIRST_OFFSET_AT = 16, KEY_AT = 8 }; /* in a page; in a node */

static void zero_first_key(const char *path)
{
    const uint64_t zero = 0;
    struct sherd_lmdb_pages file;
    uint16_t node = 0;
    int fd = open(path, O_RDWR | O_CLOEXEC);
    off_t leaf;

    assert_int_equal(sherd_lmdb_pages_open(&file, fd, SHERD_LMDB_HIGHER), 0);
    assert_int_equal(file.newest.free.depth, 1);
    leaf = (off_t)(file.newest.free.root * file.page_size);
    sherd_lmdb_pages_close(&file);
    assert_int_equal(pread(fd, &node, sizeof(node), leaf + FIRST_OFFSET_AT), sizeof(node));
    assert_int_equal(pwrite(fd, &zero, sizeof(zero), leaf + node + KEY_AT), sizeof(zero));
    close(fd);
}

/* LMDB would take its pages twice, and abort. */
static void list_of_commit_0_is_damage(void **state)
{
    struct lmdb_fixture *f = *state;
    struct content then = {0}, now = {0};
    struct stat before, after;

    lmdb_open(f, 0);
    lmdb_change(f, 100, 10);
    assert_int_equal(f->store->ops->sync(f->store), 0);
    assert_int_equal(content_read(f->store, &then), 0);
    lmdb_close(f);
    zero_first_key(f->data);
    assert_int_equal(stat(f->data, &before), 0);

    lmdb_open(f, 0);
    assert_int_equal(content_read(f->store, &now), 0);
    assert_true(content_equals(&now, &then, false));
    lmdb_change(f, 200, 100);
    assert_int_equal(stat(f->data, &after), 0);
    assert_int_not_equal(before.st_ino, after.st_ino); /* it was made anew */
    content_free(&then);
    content_free(&now);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(list_of_commit_0_is_damage, lmdb_setup, lmdb_teardown),
    };

    return cmocka_run_group_tests_name("store_lmdb_free_list", tests, NULL, NULL);
}
