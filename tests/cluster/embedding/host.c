/* host.c - a program with a node, which checks that the node leaves the process alone.
 *
 * host MODE SETTING...
 *   cycle        starts a new cluster, writes, stops, starts again, and reads
 *   fail         starts, makes the node's threads fail, and starts again
 *   join=SEEDS   joins, prints "serving", and waits until the node is removed
 *   once         starts, and prints what became of that
 */
#include <dlfcn.h>
#include <errno.h>
#include <sherd/embedded.h>
#include <sherd/sherd.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <unistd.h>

enum { PATIENCE_MS = 60000, POLL_US = 20000, OPEN_FILES = 900 };

#define CHECK(condition) check(condition, #condition)

static void check(bool holds, const char *text)
{
    if (holds) return;
    (void)fprintf(stderr, "not true: %s\n", text);
    _exit(1);
}

struct process {
    void (*handlers[NSIG])(int);
    bool is_blocked[NSIG];
    struct rlimit files;
    long lacks_huge_pages;
};

static struct process before;
static atomic_bool waits_fail;

/* Replaces libc's. It spares ZeroMQ, which would abort. */
__attribute__((visibility("default"))) int epoll_wait(int epfd, struct epoll_event *events,
                                                      int maxevents, int timeout)
{
    Dl_info caller;

    if (!waits_fail || !dladdr(__builtin_return_address(0), &caller) ||
        !strstr(caller.dli_fname, "libsherd"))
        return epoll_pwait(epfd, events, maxevents, timeout, NULL);
    errno = EIO;
    return -1;
}

static void describe(struct process *out)
{
    sigset_t blocked;

    sigprocmask(SIG_BLOCK, NULL, &blocked);
    for (int number = 1; number < NSIG; number++) {
        struct sigaction action = {0};

        sigaction(number, NULL, &action);
        out->handlers[number] = action.sa_handler;
        out->is_blocked[number] = sigismember(&blocked, number) == 1;
    }
    getrlimit(RLIMIT_NOFILE, &out->files);
    out->lacks_huge_pages = prctl(PR_GET_THP_DISABLE, 0UL, 0UL, 0UL, 0UL);
}

static void check_untouched(void)
{
    const struct timespec no_wait = {0};
    struct process now;
    sigset_t term;

    describe(&now);
    for (int number = 1; number < NSIG; number++) {
        CHECK(now.handlers[number] == before.handlers[number]);
        CHECK(now.is_blocked[number] == before.is_blocked[number]);
    }
    CHECK(now.files.rlim_cur == before.files.rlim_cur);
    CHECK(now.lacks_huge_pages == before.lacks_huge_pages);

    /* If a thread of the node took this signal, the process would end. */
    sigemptyset(&term);
    sigaddset(&term, SIGTERM);
    sigprocmask(SIG_BLOCK, &term, NULL);
    kill(getpid(), SIGTERM);
    CHECK(sigtimedwait(&term, NULL, &no_wait) == SIGTERM);
    sigprocmask(SIG_UNBLOCK, &term, NULL);
}

static struct sherd_embedded *serve(const struct sherd_embedded_options *options)
{
    struct sherd_embedded *node, *second;
    char error[512];

    check(sherd_embedded_start(options, &node, error, sizeof(error)) == 0, error);
    CHECK(sherd_embedded_await(node, PATIENCE_MS) == 0);
    CHECK(sherd_embedded_start(options, &second, NULL, 0) == -EBUSY && !second);
    return node;
}

static void run_op(struct sherd_op *op)
{
    const struct sherd_options options = {.seeds = getenv("SEEDS"), .timeout_ms = PATIENCE_MS};
    struct sherd_client *client;

    op->key = (struct sherd_bytes){"fruit", 5};
    CHECK(sherd_open(&options, &client, NULL, 0) == 0);
    CHECK(sherd_run(client, op) == 0 && op->outcome == SHERD_OK);
    sherd_close(client);
}

static void cycle(struct sherd_embedded_options options)
{
    struct sherd_op set = {
        .kind = SHERD_OP_SET, .value = {"cherry", 6}
    };
    struct sherd_op get = {.kind = SHERD_OP_GET};

    options.init = true;
    struct sherd_embedded *node = serve(&options);
    run_op(&set);
    check_untouched();
    CHECK(sherd_embedded_stop(node) == 0);

    options.init = false;
    node = serve(&options);
    run_op(&get);
    CHECK(get.result.size == 6 && memcmp(get.result.data, "cherry", 6) == 0);
    sherd_value_fini(&get.result);
    CHECK(sherd_embedded_stop(node) == 0);
}

static void fail(struct sherd_embedded_options options)
{
    struct sherd_embedded *node = serve(&options);

    waits_fail = true;
    while (sherd_embedded_await(node, 0) == 0)
        usleep(POLL_US);
    CHECK(sherd_embedded_stop(node) == -EIO);
    waits_fail = false;
    CHECK(sherd_embedded_stop(serve(&options)) == 0);
}

static void join(struct sherd_embedded_options options, const char *seeds)
{
    options.join = seeds;

    struct sherd_embedded *node = serve(&options);
    puts("serving");
    (void)fflush(stdout);
    check_untouched();
    while (sherd_embedded_await(node, 0) == 0)
        usleep(POLL_US);
    CHECK(sherd_embedded_await(node, 0) == -ESHUTDOWN);
    CHECK(sherd_embedded_stop(node) == 0);
}

static void once(struct sherd_embedded_options options)
{
    struct sherd_embedded *node;
    char error[512];
    int rc = sherd_embedded_start(&options, &node, error, sizeof(error));

    if (rc < 0) {
        CHECK(!node && sherd_embedded_start(&options, &node, NULL, 0) == rc);
        printf("refused with %s: %s\n", strerrorname_np(-rc), error);
        return;
    }
    rc = sherd_embedded_await(node, -1);
    CHECK(sherd_embedded_stop(node) == rc);
    printf("ended with %s\n", strerrorname_np(-rc));
}

int main(int argc, const char **argv)
{
    CHECK(argc >= 2);

    const struct sherd_embedded_options options = {.settings = argv + 2};
    getrlimit(RLIMIT_NOFILE, &before.files);
    before.files.rlim_cur = OPEN_FILES; /* sherd-server would raise it */
    CHECK(setrlimit(RLIMIT_NOFILE, &before.files) == 0);
    describe(&before);
    if (strcmp(argv[1], "cycle") == 0)
        cycle(options);
    else if (strcmp(argv[1], "fail") == 0)
        fail(options);
    else if (strncmp(argv[1], "join=", strlen("join=")) == 0)
        join(options, argv[1] + strlen("join="));
    else
        once(options);
    check_untouched();
    return 0;
}
