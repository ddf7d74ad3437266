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

#include "client/clock.h"
#include "client/log.h"

enum { NODE_EIGHTHS = 6, KEEPER_EIGHTHS = 7, WARN_EVERY_US = 10000000 };

static long keeper_port; /* 0: the keeper is elsewhere */

void sherd_accept_init(const struct sherd_conf *conf)
{
    const char *colon = strrchr(conf->keeper, ':');
    struct rlimit limit;

    if (conf->keeper_dir[0] && colon) keeper_port = strtol(colon + 1, NULL, 10);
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

static void warn_of_refusal(long port, rlim_t limit)
{
    static _Atomic uint64_t quiet_until_us;
    uint64_t now_us = sherd_clock_now_us();

    if (now_us < quiet_until_us) return;
    quiet_until_us = now_us + WARN_EVERY_US;
    log_warn("connections to port %ld are refused: too many for a limit of %llu open files; have "
             "fewer clients, or raise it (ulimit -Hn, LimitNOFILE, prlimit)",
             port, (unsigned long long)limit);
}

/* The kernel gives the lowest descriptor that is free: its number says how many are in use. The
 * limit is read each time, as prlimit(1) can change it. */
static bool is_one_too_many(int listener, int fd)
{
    long port = port_of(listener);
    rlim_t eighths = port == keeper_port ? KEEPER_EIGHTHS : NODE_EIGHTHS;
    struct rlimit limit;

    if (getrlimit(RLIMIT_NOFILE, &limit) < 0 || (rlim_t)fd < limit.rlim_cur / 8 * eighths)
        return false;
    warn_of_refusal(port, limit.rlim_cur);
    return true;
}

__attribute__((visibility("default"))) int accept4(int listener, __SOCKADDR_ARG address,
                                                   socklen_t *size, int flags)
{
    int fd = (int)syscall(SYS_accept4, listener, address.__sockaddr__, size, flags);

    if (fd < 0 || !is_one_too_many(listener, fd)) return fd;
    close(fd);
    errno = ECONNABORTED; /* one of the few at which libzmq does not abort */
    return -1;
}
