/* life_parts.c - modules that the small cluster does not use, each called by itself. */
#include "tests/allocations/life.h"

#include <errno.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "server/cache/counts.h"
#include "server/common/whole_file.h"
#include "server/etcd/etcd.h"
#include "server/etcd/kv.h"
#include "server/settings/reload.h"

enum { ETCD_MS = 10000, REQUEST_SIZE = 4096, MANY_KEYS = 1 << 20 };

static const struct sherd_bytes nut = {"nut", 3};

static int check_and_free(struct life *l, uint8_t *bytes, size_t size)
{
    if (size != nut.size || memcmp(bytes, nut.data, size) != 0) life_fail(l, "wrong bytes");
    free(bytes);
    return 0;
}

static int read_file(struct life *l)
{
    uint8_t *bytes = NULL;
    size_t size = 0;
    int rc = sherd_whole_file_write(l->dir, "whole", nut);

    if (rc == 0) rc = sherd_whole_file_read(l->dir, "whole", 1, &bytes, &size);
    return rc < 0 ? rc : check_and_free(l, bytes, size);
}

static int grow_counts(struct life *l)
{
    struct sherd_counts counts = {0};

    sherd_counts_fit(&counts, 1);
    sherd_counts_set(&counts, UINT64_MAX, 2);

    unsigned before = sherd_counts_get(&counts, UINT64_MAX);

    sherd_counts_fit(&counts, MANY_KEYS);
    if (sherd_counts_get(&counts, UINT64_MAX) != before) life_fail(l, "a count has changed");

    bool is_whole = before == 2 && counts.size >= MANY_KEYS;

    sherd_counts_fini(&counts);
    return is_whole ? 0 : -ENOMEM;
}

static int copy_configuration(struct life *l)
{
    static const struct sherd_arguments none;
    static struct sherd_conf_node node;
    static const struct sherd_conf conf = {.nodes = &node, .node_count = 1};
    struct sherd_conf copy = {0};
    int rc = sherd_reload_start(&none, &conf);

    if (rc == 0) rc = sherd_reload_copy(&copy);
    sherd_reload_stop();
    if (rc < 0) return rc;
    if (copy.node_count != 1 || copy.nodes == &node) life_fail(l, "the nodes were not copied");
    sherd_conf_fini(&copy);
    return 0;
}

/* Stands in for etcd until the listener is shut down. One reply fits both a login and a read. */
static void *answer_as_etcd(void *listener)
{
    static const char reply[] = "HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n"
                                "{\"header\":{},\"token\":\"t\",\"kvs\":[{\"value\":\"bnV0\"}]}";
    char request[REQUEST_SIZE];
    int fd;

    while ((fd = accept4(*(int *)listener, NULL, NULL, SOCK_CLOEXEC)) >= 0) {
        ssize_t got;

        do
            got = read(fd, request, sizeof(request));
        while (got > 0 && request[got - 1] != '}');
        send(fd, reply, sizeof(reply) - 1, MSG_NOSIGNAL);
        close(fd);
    }
    return NULL;
}

static int read_from_etcd(struct life *l, uint16_t port, const char *user)
{
    struct sherd_conf conf = {0};
    struct sherd_etcd *etcd = NULL;
    json_t *reply = NULL;
    uint8_t *bytes = NULL;
    size_t size = 0;

    snprintf(conf.etcd.urls, sizeof(conf.etcd.urls), "http://127.0.0.1:%u", port);
    snprintf(conf.etcd.user, sizeof(conf.etcd.user), "%s", user);

    int rc = sherd_etcd_open(&conf, &etcd);
    if (rc < 0) return rc;

    struct sherd_etcd_request request = {"kv/range", sherd_etcd_keys_under(nut), true, ETCD_MS};

    rc = sherd_etcd_call(etcd, request, &reply);
    if (rc == 0) rc = sherd_etcd_bytes_of(sherd_etcd_pair_at(reply, 0), "value", &bytes, &size);
    json_decref(reply);
    sherd_etcd_close(etcd);
    return rc < 0 ? rc : check_and_free(l, bytes, size);
}

static void expect_success(struct life *l, const char *what, int rc)
{
    /* A reply for which there is no room is a lost one. */
    bool is_lost = rc == -ETIMEDOUT || rc == -ENOTCONN;

    if (!life_note(l, is_lost ? 0 : rc, is_lost ? SHERD_TIMEOUT : SHERD_OK))
        life_fail(l, "%s fails although there is memory", what);
}

static void use_etcd(struct life *l)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t size = sizeof(address);
    int listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    pthread_t thread;

    if (listener < 0 || bind(listener, (struct sockaddr *)&address, size) < 0 ||
        listen(listener, SOMAXCONN) < 0 ||
        getsockname(listener, (struct sockaddr *)&address, &size) < 0 ||
        pthread_create(&thread, NULL, answer_as_etcd, &listener) != 0) {
        life_fail(l, "no stand-in for etcd");
    } else {
        expect_success(l, "reading from etcd", read_from_etcd(l, ntohs(address.sin_port), ""));
        expect_success(l, "logging in to etcd", read_from_etcd(l, ntohs(address.sin_port), "ann"));
        shutdown(listener, SHUT_RDWR);
        pthread_join(thread, NULL);
    }
    if (listener >= 0) close(listener);
}

void life_parts(struct life *l)
{
    expect_success(l, "reading a file", read_file(l));
    expect_success(l, "growing the counts", grow_counts(l));
    expect_success(l, "copying the configuration", copy_configuration(l));
    use_etcd(l);
}
