/* What the keeper remembers of the stores' serials: never more than it was told. */
#include <fcntl.h>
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
#include "tests/support/folder.h"

enum { LAST = SHERD_NODES_MAX - 1, LIFE = 77 };

static struct sherd_keeper_serials serials;
static struct sherd_conf conf;
static struct sherd_office office;
static char path[sizeof(conf.keeper_dir) + 16];

static int set_up(void **state)
{
    struct sherd_lease *lease = NULL;

    (void)state;
    snprintf(conf.keeper_dir, sizeof(conf.keeper_dir), "/tmp/sherd-serials-XXXXXX");
    if (!mkdtemp(conf.keeper_dir)) return -1;
    snprintf(path, sizeof(path), "%s/serials", conf.keeper_dir);
    if (sherd_lease_open(SHERD_LEASE_FOLDER, &conf, false, &lease) < 0) return -1;
    if (sherd_office_begin(&office, lease, 0) < 0) return -1;
    sherd_keeper_serials_load(&serials, &office);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    sherd_office_end(&office);
    sherd_lease_close(office.lease);
    return folder_remove(conf.keeper_dir);
}

static void restart(void)
{
    sherd_keeper_serials_save(&serials, &office);
    sherd_keeper_serials_load(&serials, &office);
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
    restart();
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
    restart();

    int fd = open(path, O_WRONLY | O_CLOEXEC);
    assert_int_equal(pwrite(fd, &byte, 1, 9), 1); /* in the first serial */
    close(fd);
    restart();
    assert_int_equal(heard(0, LIFE), 0);
    assert_int_equal(heard(1, LIFE), 6);
}

static void without_a_record_they_are_in_memory(void **state)
{
    (void)state;
    assert_int_equal(mkdir(path, 0700), 0);
    note(0, LIFE, 5);
    sherd_keeper_serials_save(&serials, &office);
    assert_true(serials.has_warned && serials.is_unsaved);
    assert_int_equal(heard(0, LIFE), 5);
}

/* Another keeper may have heard a later one. */
static void a_recorded_serial_is_not_followed_until_it_grows(void **state)
{
    const struct sherd_report r = {.incarnation = LIFE};

    (void)state;
    note(0, LIFE, 5);
    restart();
    note(0, LIFE, 6);
    assert_false(sherd_keeper_serials_has_followed(&serials, &r));
    note(0, LIFE, 7);
    assert_true(sherd_keeper_serials_has_followed(&serials, &r));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(the_highest_of_each_node_is_kept),
        TEST(a_new_store_counts_for_itself),
        TEST(damage_has_no_good_store_refused),
        TEST(without_a_record_they_are_in_memory),
        TEST(a_recorded_serial_is_not_followed_until_it_grows),
    };
#undef TEST

    return cmocka_run_group_tests(tests, NULL, NULL);
}
