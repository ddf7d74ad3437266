#include "server/accept.h"

#include <errno.h>
#include <netdb.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "client/base/clock.h"
#include "client/base/log.h"

enum {
    RESERVED = 32,       /* descriptors for files, and for tools that ask the keeper */
    RESERVED_A_NODE = 6, /* ours to it, its own to the keeper, and four of the keeper's auditor */
    WARN_EVERY_US = 10000000,
};

/* Set once, while there is one thread. */
static long node_port;
static rlim_t reserved;

void sherd_accept_init(const struct sherd_conf *conf)
{
    struct rlimit limit;

    node_port = strtol(strrchr(conf->nodes[conf->self].endpoint, ':') + 1, NULL, 10);
    reserved = RESERVED + RESERVED_A_NODE * conf->node_count;
    /* The usual 1024 are there for select(), which nothing here uses. */
    if (getrlimit(RLIMIT_NOFILE, &limit) < 0) return;
    limit.rlim_cur = limit.rlim_max;
    setrlimit(RLIMIT_NOFILE, &limit);
}

/* -1: not known. */
static long port_of(int listener)
{
    struct sockaddr_storage address;
    struct sockaddr *any = (struct sockaddr *)&address;
    socklen_t size = sizeof(address);
    char port[NI_MAXSERV];

    if (getsockname(listener, any, &size) < 0 ||
        getnameinfo(any, size, NULL, 0, port, sizeof(port), NI_NUMERICSERV) != 0)
        return -1;
    return strtol(port, NULL, 10);
}

static void warn_of_refusal(rlim_t limit)
{
    static _Atomic uint64_t quiet_until_us;
    uint64_t now_us = sherd_clock_now_us();

    if (now_us < quiet_until_us) return;
    quiet_until_us = now_us + WARN_EVERY_US;
    log_warn("connections are refused: too many for a limit of %llu open files; have fewer "
             "clients, or raise it (ulimit -n, LimitNOFILE, prlimit --nofile)",
             (unsigned long long)limit);
}

/* The kernel gives the lowest descriptor that is free: at least so many are in use. The limit is
 * read each time, as prlimit(1) can change it. */
static bool is_one_too_many(int listener, int fd)
{
    struct rlimit limit;

    if (getrlimit(RLIMIT_NOFILE, &limit) < 0) return false;
    if ((rlim_t)fd + reserved < limit.rlim_cur) return false;
    if ((rlim_t)fd < reserved) return false; /* nearly as many are in use without any client */
    if (port_of(listener) != node_port) return false;
    warn_of_refusal(limit.rlim_cur);
    return true;
}

/* With _GNU_SOURCE glibc declares the address as a union of its own. */
__attribute__((visibility("default"))) int accept4(int listener, __SOCKADDR_ARG address,
                                                   socklen_t *size, int flags)
{
    int fd = (int)syscall(SYS_accept4, listener, address.__sockaddr__, size, flags);

    if (fd < 0 || !is_one_too_many(listener, fd)) return fd;
    close(fd);
    errno = ECONNABORTED; /* one of the few at which libzmq does not abort */
    return -1;
}
