/* The library as a guest in a process that forks, has threads, is short of them or of descriptors,
 * or has a loop of its own. */
#include <errno.h>
#include <pthread.h>
#include <sched.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>
#include <zmq.h>

#include "client/base/host.h"
#include "tests/support/client_fixture.h"

enum { OPENERS = 4, OPENS = 10, YIELDS = 20, DEADLINE_S = 20 };

static const struct sherd_options to_nobody = {.seeds = "tcp://127.0.0.1:1"};
static atomic_uint making, overlaps; /* of contexts */

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker makes these names */
void *__real_zmq_ctx_new(void);
void *__wrap_zmq_ctx_new(void);

void *__wrap_zmq_ctx_new(void)
{
    if (making++ > 0) overlaps++;
    for (int i = 0; i < YIELDS; i++)
        sched_yield();
    making--;
    return __real_zmq_ctx_new();
}
/* NOLINTEND(bugprone-reserved-identifier) */

static int open_and_close(const struct sherd_options *options)
{
    struct sherd_client *client = NULL;
    int rc = sherd_open(options, &client, NULL, 0);

    sherd_close(client);
    return rc;
}

static int open_with_descriptors(const struct sherd_options *options, rlim_t left)
{
    int first_free = dup(STDERR_FILENO), rc;
    struct rlimit before;

    close(first_free);
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &before), 0);
    setrlimit(RLIMIT_NOFILE, &(struct rlimit){(rlim_t)first_free + left, before.rlim_max});
    rc = open_and_close(options);
    setrlimit(RLIMIT_NOFILE, &before);
    return rc;
}

static void test_few_descriptors(void **state)
{
    const struct sherd_options eight = {
        .seeds = "tcp://127.0.0.1:1,tcp://127.0.0.1:2,tcp://127.0.0.1:3,tcp://127.0.0.1:4,"
                 "tcp://127.0.0.1:5,tcp://127.0.0.1:6,tcp://127.0.0.1:7,tcp://127.0.0.1:8"};
    int rc = -EMFILE;

    (void)state;
    for (rlim_t left = 0; rc == -EMFILE && left < 64; left++)
        rc = open_with_descriptors(&eight, left);
    assert_int_equal(rc, 0);
    /* None for the file: that is not -ENOENT. */
    assert_int_equal(open_with_descriptors(&(struct sherd_options){.conf = "/"}, 0), -EMFILE);
}

/* Root has no limit of threads; but none starts whose stack does not fit anywhere. */
static void test_no_threads(void **state)
{
    pthread_attr_t usual, huge;
    int rc;

    (void)state;
    assert_int_equal(pthread_getattr_default_np(&usual), 0);
    assert_int_equal(pthread_attr_init(&huge), 0);
    assert_int_equal(pthread_attr_setstacksize(&huge, (size_t)1 << 60), 0);
    assert_int_equal(pthread_setattr_default_np(&huge), 0);
    rc = open_and_close(&to_nobody);
    pthread_setattr_default_np(&usual);
    pthread_attr_destroy(&usual);
    pthread_attr_destroy(&huge);
    assert_int_equal(rc, -EAGAIN);
}

static void *open_often(void *failures)
{
    for (int i = 0; i < OPENS; i++)
        *(atomic_uint *)failures += open_and_close(&to_nobody) != 0;
    return NULL;
}

static void test_one_opens_at_a_time(void **state)
{
    pthread_t threads[OPENERS];
    atomic_uint failures = 0;
    /* Else libpgm, which libzmq sets up with the first context and ends with the last, has races
     * of its own. Nothing here uses it. */
    void *first = zmq_ctx_new();

    (void)state;
    for (size_t i = 0; i < LEN(threads); i++)
        assert_int_equal(pthread_create(&threads[i], NULL, open_often, &failures), 0);
    for (size_t i = 0; i < LEN(threads); i++)
        pthread_join(threads[i], NULL);
    zmq_ctx_term(first);
    assert_int_equal(failures, 0);
    assert_int_equal(overlaps, 0);
}

static void *open_cancelled(void *client)
{
    pthread_cancel(pthread_self());
    sherd_open(&to_nobody, client, NULL, 0);
    return NULL;
}

/* Else nobody could ever open one again. */
static void test_opening_is_not_cancelled(void **state)
{
    struct sherd_client *client = NULL;
    pthread_t thread;

    (void)state;
    assert_int_equal(pthread_create(&thread, NULL, open_cancelled, &client), 0);
    pthread_join(thread, NULL);
    assert_non_null(client);
    sherd_close(client);
}

/* As when it ends by exit(), and the program closes its client then. */
static void test_a_child_cannot_harm_the_client(void **state)
{
    struct fixture *f = *state;
    int status = -1;
    pid_t child;

    assert_int_equal(set(f, "k", TEXT("v")), SHERD_OK);
    child = fork();
    assert_true(child >= 0);
    if (child == 0) {
        int rc;

        alarm(DEADLINE_S);
        rc = sherd_poll(f->client, 0);
        sherd_close(f->client);
        _exit(rc == -EPERM ? 0 : 1);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
    check_value(f, "k", TEXT("v"));
}

/* As when another thread is opening a client at the fork. */
static void test_a_child_does_not_inherit_the_lock(void **state)
{
    int status = -1;
    pid_t child;

    (void)state;
    sherd_host_lock();
    child = fork();
    if (child == 0) {
        alarm(DEADLINE_S);
        sherd_host_lock();
        _exit(0);
    }
    sherd_host_unlock();
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
}

static void test_a_watch_wakes_the_loop(void **state)
{
    struct fixture *f = *state;
    uint64_t end_us = sherd_clock_now_us() + DEADLINE_S * UINT64_C(1000000);
    struct sherd_watch *watch = NULL;
    enum sherd_outcome outcome;

    greet_all(f);
    while (sherd_next_timeout_ms(f->client) != -1 && sherd_clock_now_us() < end_us)
        sherd_poll(f->client, SHERD_POLL_MS);
    assert_int_equal(sherd_next_timeout_ms(f->client), -1);
    assert_int_equal(sherd_watch_begin(f->client, TEXT(""), &watch, &outcome), 0);
    assert_int_equal(outcome, SHERD_OK);
    assert_int_equal(sherd_next_timeout_ms(f->client), 20);
    sherd_watch_end(watch);
    assert_int_equal(sherd_next_timeout_ms(f->client), -1);
}

static void test_seeds_of_other_kinds(void **state)
{
    static const char *const seeds[] = {"udp://127.0.0.1:1",
                                        "tcp://127.0.0.1:1, tcp://127.0.0.1:2"};

    (void)state;
    for (size_t i = 0; i < LEN(seeds); i++)
        assert_int_equal(open_and_close(&(struct sherd_options){.seeds = seeds[i]}), -EINVAL);
}

static void commit_in_done(struct sherd_op *op)
{
    struct sherd_op result;

    op->delta = sherd_put_commit(op->context, &result) == -EDEADLK;
}

static void test_an_upload_bears_a_commit_from_done(void **state)
{
    struct fixture *f = *state;
    struct sherd_op op = {.kind = SHERD_OP_LOOK, .key = TEXT("k"), .done = commit_in_done};
    struct sherd_upload *upload = NULL;
    enum sherd_outcome outcome;

    assert_int_equal(sherd_put_begin(f->client, TEXT("k"), 0, 0, &upload), 0);
    op.context = upload;
    run(f, &op);
    assert_int_equal(op.delta, 1);
    assert_int_equal(sherd_put_write(upload, TEXT("v"), &outcome), 0);
    assert_int_equal(sherd_put_commit(upload, &op), 0);
    sherd_put_end(upload);
    check_value(f, "k", TEXT("v"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_few_descriptors),
        cmocka_unit_test(test_no_threads),
        cmocka_unit_test(test_one_opens_at_a_time),
        cmocka_unit_test(test_seeds_of_other_kinds),
        cmocka_unit_test(test_a_child_does_not_inherit_the_lock),
        ON_CLUSTER(test_a_child_cannot_harm_the_client),
        ON_CLUSTER(test_a_watch_wakes_the_loop),
        ON_CLUSTER(test_an_upload_bears_a_commit_from_done),
        cmocka_unit_test(test_opening_is_not_cancelled), /* if it fails, what follows hangs */
    };

    return cmocka_run_group_tests_name("host", tests, NULL, NULL);
}
