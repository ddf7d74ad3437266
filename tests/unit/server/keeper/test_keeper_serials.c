/* What the keeper remembers of the stores' serials: never more than it was told. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "server/keeper/serials.h"

enum { LAST = SHERD_NODES_MAX - 1, LIFE = 77 };

static struct sherd_keeper_serials serials;
static char folder[64], path[80];

static int set_up(void **state)
{
    (void)state;
    snprintf(folder, sizeof(folder), "/tmp/sherd-serials-XXXXXX");
    if (!mkdtemp(folder)) return -1;
    snprintf(path, sizeof(path), "%s/serials", folder);
    sherd_keeper_serials_open(&serials, folder);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    sherd_keeper_serials_close(&serials);
    unlink(path);
    return rmdir(folder);
}

static void restart(const char *directory)
{
    sherd_keeper_serials_close(&serials);
    sherd_keeper_serials_open(&serials, directory);
}

static void note(uint16_t node, uint64_t incarnation, uint64_t serial)
{
    struct sherd_report r = {.node = node, .incarnation = incarnation, .serial = serial};

    sherd_keeper_serials_note(&serials, &r);
}

static uint64_t heard(uint16_t node, uint64_t incarnation)
{
    struct sherd_report r = {.node = node, .incarnation = incarnation};

    return sherd_keeper_serials_heard(&serials, &r);
}

static void the_highest_of_each_node_is_kept(void **state)
{
    (void)state;
    note(0, LIFE, 5);
    note(LAST, LIFE, UINT64_MAX);
    note(0, LIFE, 4);
    restart(folder);
    assert_int_equal(heard(0, LIFE), 5);
    assert_int_equal(heard(1, LIFE), 0);
    assert_int_equal(heard(LAST, LIFE), UINT64_MAX);
}

static void a_new_store_counts_for_itself(void **state)
{
    (void)state;
    note(0, LIFE, 5);
    assert_int_equal(heard(0, LIFE + 1), 0);
    note(0, LIFE + 1, 1);
    assert_int_equal(heard(0, LIFE + 1), 1);
}

static void damage_has_no_good_store_refused(void **state)
{
    const uint8_t byte = 0xff;

    (void)state;
    note(0, LIFE, 5);
    note(1, LIFE, 6);
    assert_int_equal(pwrite(serials.fd, &byte, 1, 9), 1); /* in the first serial */
    restart(folder);
    assert_int_equal(heard(0, LIFE), 0);
    assert_int_equal(heard(1, LIFE), 6);
}

static void without_a_file_they_are_in_memory(void **state)
{
    (void)state;
    restart(path); /* no directory */
    note(0, LIFE, 5);
    assert_int_equal(heard(0, LIFE), 5);
}

static void a_file_that_cannot_be_read_is_warned_of(void **state)
{
    (void)state;
    assert_false(serials.has_warned);
    assert_int_equal(unlink(path), 0);
    assert_int_equal(mkfifo(path, 0600), 0); /* can be opened, but has no offsets */
    restart(folder);
    assert_true(serials.has_warned);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(the_highest_of_each_node_is_kept),        TEST(a_new_store_counts_for_itself),
        TEST(damage_has_no_good_store_refused),        TEST(without_a_file_they_are_in_memory),
        TEST(a_file_that_cannot_be_read_is_warned_of),
    };
#undef TEST

    return cmocka_run_group_tests(tests, NULL, NULL);
}
