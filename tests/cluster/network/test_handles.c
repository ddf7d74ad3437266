/* test_handles.c - 64 clients of six nodes work in one process with the usual 1024 descriptors,
 * through a restart of a node and beside a child with a client of its own. */
#include <dirent.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "tests/cluster/harness/cluster.h"

enum { HANDLES = 64, DESCRIPTORS = 1024, NODES = 6, CLIENT_MS = 10000, CHILD_S = 30 };

static unsigned count_descriptors(void)
{
    DIR *dir = opendir("/proc/self/fd");
    unsigned count = 0;

    while (dir && readdir(dir))
        count++;
    if (dir) closedir(dir);
    return count;
}

/* Repeats a write until it reaches all nodes, which shows that the client is connected to each. */
static bool reaches_all_nodes(struct sherd_client *client, unsigned number)
{
    uint64_t end_ms = test_now_ms() + CLIENT_MS;
    struct sherd_op op = {.kind = SHERD_OP_SET};
    char key[16];

    snprintf(key, sizeof(key), "key-%u", number);
    op.key = op.value = (struct sherd_bytes){key, strlen(key)};
    while (sherd_run(client, &op) == 0 && test_now_ms() < end_ms)
        if (op.outcome == SHERD_OK && op.shards_held == NODES) return true;
    return false;
}

/* The threads of the parent's ZeroMQ contexts do not exist in the child. */
static void a_child_opens_its_own(const struct cluster *c)
{
    int status = -1;
    pid_t child = fork();

    if (child == 0) {
        struct sherd_client *client;
        bool works;

        alarm(CHILD_S);
        client = cluster_client(c, CLIENT_MS);
        works = reaches_all_nodes(client, HANDLES);
        sherd_close(client);
        _exit(works ? 0 : 1);
    }
    TEST_CHECK(child > 0 && waitpid(child, &status, 0) == child && status == 0);
}

int main(int argc, char **argv)
{
    struct sherd_client *clients[HANDLES];
    struct rlimit limit;
    struct test test;
    struct cluster c;

    test_begin(&test, "handles", argc, argv);
    cluster_up(&c, "4+2", NULL);
    TEST_CHECK(getrlimit(RLIMIT_NOFILE, &limit) == 0);
    limit.rlim_cur = DESCRIPTORS;
    TEST_CHECK(setrlimit(RLIMIT_NOFILE, &limit) == 0);

    for (unsigned i = 0; i < HANDLES; i++)
        clients[i] = cluster_client_by_conf(&c, NULL, CLIENT_MS);
    for (unsigned i = 0; i < HANDLES; i++)
        TEST_CHECK(reaches_all_nodes(clients[i], i));
    printf("%u descriptors are open\n", count_descriptors());
    a_child_opens_its_own(&c);

    cluster_kill(&c, NODES - 1);
    cluster_start(&c, NODES - 1);
    cluster_wait_healthy(&c, CLUSTER_HEALTHY_MS);
    /* Each works on after those that share its context were closed. */
    for (unsigned i = 0; i < HANDLES; i++) {
        TEST_CHECK(reaches_all_nodes(clients[i], i));
        sherd_close(clients[i]);
    }
    cluster_down(&c);
    return test_end(&test);
}
