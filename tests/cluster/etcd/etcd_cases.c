/* etcd_cases GROUP URLS FOLDER - the cases of the scripts beside it, which start etcd in FOLDER. */
#include <errno.h>
#include <glob.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/base/clock.h"
#include "server/lease/etcd_record.h"
#include "tests/support/random.h"
#include "tests/unit/server/lease/rig.h"
#include "tests/unit/server/lease/suite.h"

#define KEYS "/sherd/test/keeper/"

enum { MEMBERS = 3, PATIENT_MS = 20000, LARGE_BYTES = 1200 << 10, AT_ONCE = 50 };

static struct sherd_conf conf = {.cluster = "test"};
static const char *folder;
static struct sherd_etcd *etcd;
static struct sherd_lease *lease;

static int setup(void **state)
{
    (void)state;
    return sherd_etcd_open(&conf, &etcd) ||
           sherd_lease_open(SHERD_LEASE_ETCD, &conf, false, &lease);
}

static int teardown(void **state)
{
    (void)state;
    sherd_lease_close(lease);
    sherd_etcd_close(etcd);
    return 0;
}

static int call(struct sherd_etcd *client, const char *method, json_t *body, json_t **reply)
{
    return sherd_etcd_call(client, (struct sherd_etcd_request){method, body, true, PATIENT_MS},
                           reply);
}

static json_t *key(const char *text) { return sherd_etcd_key(sherd_etcd_text(text)); }

static json_t *put(const char *name, const char *value)
{
    return sherd_etcd_put(sherd_etcd_text(name), sherd_etcd_text(value), 0);
}

static int64_t number_under(const char *prefix, const char *member)
{
    json_t *range = sherd_etcd_keys_under(sherd_etcd_text(prefix)), *reply;

    assert_int_equal(
        call(etcd, "kv/range", sherd_etcd_with(range, "keys_only", json_true()), &reply), 0);

    int64_t number = sherd_etcd_number_of(
        strcmp(member, "count") == 0 ? reply : sherd_etcd_pair_at(reply, 0), member);

    json_decref(reply);
    return number;
}

/* ---- Records ---- */

static void test_parts_are_kept_for_live_and_deleted_with_their_record(void **state)
{
    uint64_t *words = malloc(LARGE_BYTES), seed = 1;
    struct sherd_lease_value value = {
        {words, LARGE_BYTES},
        1
    };

    (void)state;
    for (size_t i = 0; i < LARGE_BYTES / sizeof(*words); i++)
        words[i] = random_next(&seed);
    rig_take(lease, 1);
    assert_int_equal(sherd_lease_swap(lease, SHERD_RECORD_MAP, value), 0);
    assert_int_equal(number_under(KEYS "map/", "count"), 3);

    int64_t revision = number_under(KEYS "map/", "mod_revision");

    value.live++;
    assert_int_equal(sherd_lease_swap(lease, SHERD_RECORD_MAP, value), 0);
    assert_int_equal(number_under(KEYS "map/", "mod_revision"), revision);
    assert_int_equal(call(etcd, "kv/put", put(KEYS "map/0-1/000", "of a dead writer"), NULL), 0);
    assert_int_equal(call(etcd, "kv/put", put(KEYS "map/z-1/000", "of a dead writer"), NULL), 0);
    memset(words, 0, LARGE_BYTES);
    assert_int_equal(sherd_lease_swap(lease, SHERD_RECORD_MAP, value), 0);
    assert_int_equal(number_under(KEYS "map/", "count"), 1);
    free(words);
}

static void test_damage_is_noticed_and_can_be_replaced(void **state)
{
    uint64_t number;

    (void)state;
    rig_take(lease, 1);
    assert_int_equal(rig_write_number(lease, SHERD_RECORD_SERIALS, 1), 0);
    assert_int_equal(
        call(etcd, "kv/deleterange", sherd_etcd_keys_under(sherd_etcd_text(KEYS "serials/")), NULL),
        0);
    assert_int_equal(rig_read_number(lease, SHERD_RECORD_SERIALS, &number), -EBADMSG);
    assert_int_equal(rig_write_number(lease, SHERD_RECORD_SERIALS, 1), 0);
    assert_int_equal(rig_number(lease, SHERD_RECORD_SERIALS), 1);

    assert_int_equal(call(etcd, "kv/put", put(KEYS "serials", "somebody else's text"), NULL), 0);
    assert_int_equal(rig_write_number(lease, SHERD_RECORD_SERIALS, 2), -ESTALE);
    assert_int_equal(rig_read_number(lease, SHERD_RECORD_SERIALS, &number), -EBADMSG);
}

static void test_deleting_the_key_deposes_the_holder(void **state)
{
    (void)state;
    rig_take(lease, 1);
    assert_int_equal(call(etcd, "kv/deleterange", key(KEYS "lease"), NULL), 0);
    assert_int_equal(rig_write_number(lease, SHERD_RECORD_USERS, 1), -ESTALE);
    assert_int_equal(sherd_lease_renew(lease), -ESTALE);
    assert_int_equal(call(etcd, "kv/put", put(KEYS "lease", "on no lease"), NULL), 0);
    assert_int_equal(rig_look(lease).term, 0);
    rig_take(lease, 1);
}

static void count_end(void *counts, int status, json_t *reply)
{
    (void)reply;
    ((unsigned *)counts)[status != 0]++;
}

static void test_each_request_ends_once(void **state)
{
    unsigned counts[2] = {0};

    (void)state;
    for (int i = 0; i < AT_ONCE; i++) {
        struct sherd_etcd_request request = {"kv/put", put("many", ""), false, PATIENT_MS};

        assert_int_equal(sherd_etcd_start(etcd, request, count_end, counts), 0);
    }
    while (counts[0] + counts[1] < AT_ONCE)
        sherd_etcd_run(etcd, PATIENT_MS);
    assert_int_equal(number_under("many", "version"), AT_ONCE);
    assert_int_equal(call(etcd, "no/such", json_object(), NULL), -EPROTO);
    assert_int_equal(call(etcd, "kv/put", NULL, NULL), -ENOMEM);
    sherd_etcd_start(etcd, (struct sherd_etcd_request){"kv/range", key("a"), true, 0}, count_end,
                     counts);
    sherd_etcd_close(etcd);
    etcd = NULL;
    assert_int_equal(counts[0], AT_ONCE);
    assert_int_equal(counts[1], 1);
}

/* ---- Members ---- */

static bool has_stopped(long pid)
{
    char pattern[64], line[256];
    glob_t threads;
    bool is_stopped = true;

    (void)snprintf(pattern, sizeof(pattern), "/proc/%ld/task/*/stat", pid);
    assert_int_equal(glob(pattern, 0, nullptr, &threads), 0);
    for (size_t i = 0; is_stopped && i < threads.gl_pathc; i++) {
        FILE *file = fopen(threads.gl_pathv[i], "re");

        is_stopped = file && fgets(line, sizeof(line), file) && strstr(line, ") T ");
        if (file) (void)fclose(file);
    }
    globfree(&threads);
    return is_stopped;
}

/* A member goes on answering until each of its threads has noticed a SIGSTOP. */
static void signal_member(int member, int number)
{
    char path[SHERD_CONF_PATH_BYTES_MAX], pid[16];

    (void)snprintf(path, sizeof(path), "%s/etcd/%d.pid", folder, member);

    FILE *file = fopen(path, "re");

    assert_non_null(file);
    assert_non_null(fgets(pid, sizeof(pid), file));
    (void)fclose(file);
    assert_int_equal(kill((pid_t)strtol(pid, NULL, 10), number), 0);
    while (number == SIGSTOP && !has_stopped(strtol(pid, NULL, 10)))
        usleep(RIG_POLL_US);
}

static void signal_members(int number)
{
    for (int member = 0; member < MEMBERS; member++)
        signal_member(member, number);
}

/* Does what a keeper does: it tries again, and campaigns again if its lease has run out. */
static void write_in_the_end(uint64_t number)
{
    uint64_t until_us = sherd_clock_now_us() + RIG_PATIENCE_US, found;
    int status;

    while ((status = rig_write_number(lease, SHERD_RECORD_MAP, number)) != 0) {
        if (sherd_clock_now_us() > until_us) fail_msg("%s", sherd_lease_error(lease));
        if (status != -ESTALE) {
            sherd_lease_renew(lease);
            usleep(10 * RIG_POLL_US);
            continue;
        }
        assert_int_not_equal(sherd_lease_renew(lease), 0);
        rig_take(lease, 1);
        while (rig_read_number(lease, SHERD_RECORD_MAP, &found) != 0)
            assert_true(sherd_clock_now_us() < until_us);
    }
}

static void test_a_write_gets_past_a_dead_member(void **state)
{
    struct sherd_etcd_request request = {"kv/put", put("once", ""), false, PATIENT_MS};

    (void)state;
    assert_int_equal(sherd_etcd_call(etcd, request, NULL), 0);
    assert_int_equal(number_under("once", "version"), 1);
}

static void test_only_a_repeatable_request_leaves_a_paused_member(void **state)
{
    struct sherd_etcd_request request = {"kv/put", put("in doubt", ""), false, 0};

    (void)state;
    write_in_the_end(5);
    signal_member(0, SIGSTOP);
    assert_int_equal(sherd_etcd_call(etcd, request, NULL), -ETIMEDOUT);
    write_in_the_end(6);
    assert_int_equal(number_under("in doubt", "version"), 0);
    signal_member(0, SIGCONT);
}

/* The members find the first write in their sockets when they wake, and may execute it. */
static void test_a_write_in_doubt_can_be_followed_by_another(void **state)
{
    (void)state;
    write_in_the_end(2);
    assert_int_equal(sherd_lease_renew(lease), 0);
    signal_members(SIGSTOP);
    assert_int_equal(rig_write_number(lease, SHERD_RECORD_MAP, 3), -ETIMEDOUT);
    signal_members(SIGCONT);
    write_in_the_end(4);
    assert_int_equal(rig_number(lease, SHERD_RECORD_MAP), 4);
    assert_int_equal(number_under(KEYS "map/", "count"), 1);
}

static void test_nothing_is_read_without_a_quorum(void **state)
{
    struct sherd_lease_view view;

    (void)state;
    signal_member(1, SIGSTOP);
    signal_member(2, SIGSTOP);
    assert_int_not_equal(sherd_lease_look(lease, &view), 0);
    assert_non_null(strstr(sherd_lease_error(lease), "etcd"));
}

/* ---- Credentials ---- */

static void set_files(struct sherd_conf_etcd *settings, const char *ca, const char *client)
{
    (void)snprintf(settings->ca_path, sizeof(settings->ca_path), "%s/%s.crt", folder, ca);
    (void)snprintf(settings->cert_path, sizeof(settings->cert_path), "%s/%s.crt", folder, client);
    (void)snprintf(settings->key_path, sizeof(settings->key_path), "%s/%s.pem", folder, client);
}

static struct sherd_etcd *open_as(const char *ca, const char *client, const char *user,
                                  const char *password)
{
    struct sherd_conf other = conf;
    struct sherd_etcd *opened = NULL;

    set_files(&other.etcd, ca, client);
    (void)snprintf(other.etcd.user, sizeof(other.etcd.user), "%s", user);
    (void)snprintf(other.etcd.password, sizeof(other.etcd.password), "%s", password);
    assert_int_equal(sherd_etcd_open(&other, &opened), 0);
    return opened;
}

static void test_it_logs_in_whenever_etcd_asks(void **state)
{
    struct sherd_etcd *root = open_as("ca", "client", "root", "for root");

    (void)state;
    write_in_the_end(1); /* before etcd has users turned on */
    assert_int_equal(call(root, "auth/enable", json_object(), NULL), 0);
    write_in_the_end(2);

    /* This makes etcd forget the user's tokens. */
    json_t *change = json_pack("{ssss}", "name", conf.etcd.user, "password", conf.etcd.password);

    assert_int_equal(call(root, "auth/user/changepw", change, NULL), 0);
    assert_int_equal(rig_number(lease, SHERD_RECORD_MAP), 2);
    write_in_the_end(3);
    assert_int_equal(sherd_lease_renew(lease), 0);
    assert_int_equal(sherd_lease_challenge(lease, rig_look(lease).term), 0);
    sherd_lease_release(lease);
    assert_int_equal(rig_look(lease).term, 0);
    assert_int_equal(call(etcd, "kv/range", key("/sherd/other/"), NULL), -EACCES);
    sherd_etcd_close(root);
}

static void test_wrong_credentials_are_explained(void **state)
{
    static const struct {
        const char *ca, *client, *user, *password, *error;
    } cases[] = {
        {"other", "client", "root", "for root", "certificate"                },
        {"ca",    "other",  "root", "for root", "etcd at "                   },
        {"ca",    "named",  "root", "for root", "CommonName"                 },
        {"ca",    "client", "root", "for toor", "invalid user ID or password"},
        {"ca",    "client", "",     "",         "etcd_user"                  },
    };

    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
        struct sherd_etcd *client =
            open_as(cases[i].ca, cases[i].client, cases[i].user, cases[i].password);

        assert_int_not_equal(call(client, "kv/range", key(KEYS "map"), NULL), 0);
        print_message("%s\n", sherd_etcd_error(client));
        assert_non_null(strstr(sherd_etcd_error(client), cases[i].error));
        assert_null(strstr(sherd_etcd_error(client), "for toor"));
        sherd_etcd_close(client);
    }
}

/* Opening a client sends nothing, so these addresses are never contacted. */
static void test_clear_text_stays_on_this_machine(void **state)
{
    static const struct {
        const char *urls;
        bool is_security_none;
        int status;
    } cases[] = {
        {"http://127.0.0.2:1,http://localhost:1,http://[::1]:1", false, 0      },
        {"https://etcd.invalid:1",                               false, 0      },
        {"http://etcd.invalid:1",                                true,  0      },
        {"http://etcd.invalid:1",                                false, -EINVAL},
        {"http://127.0.0.1.invalid:1",                           false, -EINVAL},
        {"https://127.0.0.1:1,http://192.0.2.1:1",               false, -EINVAL},
        {"",                                                     false, -EINVAL},
    };

    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
        struct sherd_conf other = {.is_security_none = cases[i].is_security_none};
        struct sherd_etcd *client = NULL;

        (void)snprintf(other.etcd.urls, sizeof(other.etcd.urls), "%s", cases[i].urls);
        assert_int_equal(sherd_etcd_open(&other, &client), cases[i].status);
        sherd_etcd_close(client);
    }
}

#define CASE(test) cmocka_unit_test_setup_teardown(test, setup, teardown)

int main(int argc, char **argv)
{
    const struct CMUnitTest records[] = {
        CASE(test_parts_are_kept_for_live_and_deleted_with_their_record),
        CASE(test_damage_is_noticed_and_can_be_replaced),
        CASE(test_deleting_the_key_deposes_the_holder),
        CASE(test_each_request_ends_once),
    };
    const struct CMUnitTest members[] = {
        CASE(test_a_write_gets_past_a_dead_member),
        CASE(test_a_write_in_doubt_can_be_followed_by_another),
        CASE(test_only_a_repeatable_request_leaves_a_paused_member),
        CASE(test_nothing_is_read_without_a_quorum),
    };
    const struct CMUnitTest secure[] = {
        CASE(test_it_logs_in_whenever_etcd_asks),
        CASE(test_wrong_credentials_are_explained),
        cmocka_unit_test(test_clear_text_stays_on_this_machine),
    };

    if (argc != 4) return 2;
    (void)snprintf(conf.etcd.urls, sizeof(conf.etcd.urls), "%s", argv[2]);
    folder = argv[3];
    if (strcmp(argv[1], "members") == 0) return cmocka_run_group_tests(members, NULL, NULL);
    if (strcmp(argv[1], "lease") == 0)
        return lease_suite_run(SHERD_LEASE_ETCD, &conf) +
               cmocka_run_group_tests(records, NULL, NULL);
    set_files(&conf.etcd, "ca", "client");
    strcpy(conf.etcd.user, "sherd");
    strcpy(conf.etcd.password, "pass \"word\"");
    return cmocka_run_group_tests(secure, NULL, NULL);
}
