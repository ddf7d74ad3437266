/* A server's copy of the users: what the keeper accepts, and what survives a restart. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include <cmocka.h>

#include "server/access/users.h"
#include "server/common/whole_file.h"
#include "tests/support/folder.h"

struct fixture {
    struct sherd_conf conf;
    char file[SHERD_CONF_PATH_BYTES_MAX + 16];
    const struct sherd_credential *credential; /* for the next restart */
    struct sherd_users *users;
    struct sherd_user alice; /* stored at the time 100 */
};

/* As the keeper does through a folder's lease. */
static int save(void *context, struct sherd_bytes roster)
{
    struct fixture *f = context;

    return sherd_whole_file_write(f->conf.keeper_dir, sherd_users_record_name(f->users), roster);
}

static int set_up(void **state)
{
    struct fixture *f = calloc(1, sizeof(*f));

    assert_non_null(f);
    f->conf = (struct sherd_conf){.keeper_dir = "/tmp/sherd-users-XXXXXX"};
    f->alice = (struct sherd_user){.name = "alice", .role = SHERD_ROLE_WRITER, .public_key = {1}};
    assert_non_null(mkdtemp(f->conf.keeper_dir));
    snprintf(f->file, sizeof(f->file), "%s/users", f->conf.keeper_dir);
    assert_int_equal(sherd_users_open(&f->conf, NULL, &f->users), 0);
    assert_int_equal(sherd_users_store(f->users, &f->alice, 100, save, f), SHERD_REASON_NONE);
    *state = f;
    return 0;
}

static int tear_down(void **state)
{
    struct fixture *f = *state;
    int rc = folder_remove(f->conf.keeper_dir);

    sherd_users_close(f->users);
    free(f);
    return rc;
}

static int restart(struct fixture *f)
{
    sherd_users_close(f->users);
    f->users = NULL;
    return sherd_users_open(&f->conf, f->credential, &f->users);
}

static bool admits_alice(struct fixture *f)
{
    struct sherd_user found;

    return sherd_users_find_key(f->users, f->alice.public_key, &found);
}

static void test_conflicts(void **state)
{
    struct fixture *f = *state;
    struct sherd_user again = f->alice;
    struct sherd_user bob = {.name = "bob", .role = SHERD_ROLE_READER, .public_key = {1}};

    again.changed_ms = 0;
    assert_int_equal(sherd_users_store(f->users, &again, 200, save, f), SHERD_REASON_EXISTS);
    assert_int_equal(sherd_users_store(f->users, &bob, 200, save, f), SHERD_REASON_EXISTS);
    bob.public_key[0] = 2;
    assert_int_equal(sherd_users_store(f->users, &bob, 200, save, f), SHERD_REASON_NONE);
}

static void test_revocation_with_a_clock_that_went_back(void **state)
{
    struct fixture *f = *state;
    struct sherd_request request = {.kind = SHERD_GET_USERS};
    void *old = NULL;
    size_t size = 0;

    assert_int_equal(sherd_users_answer(f->users, &request, NULL, &old, &size), 0);
    assert_true(admits_alice(f));
    f->alice.role = SHERD_ROLE_NONE;
    assert_int_equal(sherd_users_store(f->users, &f->alice, 50, save, f), SHERD_REASON_NONE);
    assert_int_equal(f->alice.changed_ms, 101);
    assert_int_equal(restart(f), 0);
    assert_int_equal(sherd_users_merge(f->users, (struct sherd_bytes){old, size}), 0);
    assert_false(admits_alice(f));
    free(old);
}

static void test_unsaved_change_does_not_count(void **state)
{
    struct fixture *f = *state;
    char temporary[sizeof(f->file) + 4];

    snprintf(temporary, sizeof(temporary), "%s.new", f->file);
    assert_int_equal(mkdir(temporary, 0700), 0);
    f->alice.role = SHERD_ROLE_NONE;
    assert_int_equal(sherd_users_store(f->users, &f->alice, 200, save, f), SHERD_REASON_STORE_FULL);
    assert_int_equal(f->alice.changed_ms, 100);
    assert_true(admits_alice(f));
}

static void test_damaged_file_is_kept(void **state)
{
    struct fixture *f = *state;
    struct stat status;

    assert_int_equal(truncate(f->file, 40), 0);
    assert_int_equal(restart(f), -EBADMSG);
    assert_int_equal(stat(f->file, &status), 0);
    assert_int_equal(status.st_size, 40);
    assert_int_equal(status.st_mode & 0777, 0600);
}

static bool admits_alice_under(struct fixture *f, const struct sherd_credential *credential)
{
    f->credential = credential;
    assert_int_equal(restart(f), 0);
    return admits_alice(f);
}

static void test_users_count_only_under_their_cluster_key(void **state)
{
    static const struct sherd_credential first = {.keys.cluster_key = {1}};
    static const struct sherd_credential second = {.keys.cluster_key = {2}};
    struct fixture *f = *state;

    assert_false(admits_alice_under(f, &first));
    assert_false(sherd_users_were_saved(f->users));
    f->alice.changed_ms = 0;
    f->alice.public_key[0] = 2;
    assert_int_equal(sherd_users_store(f->users, &f->alice, 200, save, f), SHERD_REASON_NONE);
    assert_false(admits_alice_under(f, &second));
    assert_false(admits_alice_under(f, NULL));

    /* Nothing was lost on the way. */
    assert_true(admits_alice_under(f, &first));
    f->alice.public_key[0] = 1;
    assert_true(admits_alice_under(f, NULL));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_conflicts, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_revocation_with_a_clock_that_went_back, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_unsaved_change_does_not_count, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_users_count_only_under_their_cluster_key, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_damaged_file_is_kept, set_up, tear_down),
    };

    return cmocka_run_group_tests_name("server users", tests, NULL, NULL);
}
