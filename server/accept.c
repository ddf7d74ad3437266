/* It would make glibc define recv() inline, and clang would then not export ours. */
#undef _FORTIFY_SOURCE

#include "server/accept.h"

#include <errno.h>
#include <netdb.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#ifdef __SANITIZE_THREAD__
void __sanitizer_syscall_pre_impl_close(long fd); /* gcc has the hook, but not its header */
#endif

#include "client/base/clock.h"
#include "client/base/log.h"
#include "client/base/loopback.h"
#include "server/access/handshakes.h"

enum {
    RESERVED = 32,       /* descriptors for files, and for tools that ask the keeper */
    RESERVED_A_NODE = 6, /* ours to it, its own to the keeper, and four of the keeper's auditor */
    WARN_EVERY_US = 10000000,
    HANDSHAKES_MIN = 8,    /* they fit among the reserved descriptors */
};

/* Set once, while there is one thread. */
static long node_port, metrics_port;
static rlim_t reserved;
static struct sherd_refusals *refusals;
static _Atomic uint32_t *connections;
static bool has_keys, is_for_loopback;

/* libzmq's I/O threads share the set. Only a descriptor that may be in it takes the lock. */
static struct sherd_handshakes handshakes;
static pthread_mutex_t handshakes_lock = PTHREAD_MUTEX_INITIALIZER;
static atomic_bool may_shake[SHERD_CONNECTIONS_MAX];

static atomic_bool is_counted[SHERD_CONNECTIONS_MAX]; /* among the connections, by descriptor */
static struct sherd_connections keyed;

void sherd_accept_init(const struct sherd_conf *conf, struct sherd_access *access)
{
    struct rlimit limit;

    node_port = strtol(strrchr(conf->nodes[conf->self].endpoint, ':') + 1, NULL, 10);
    reserved = RESERVED + RESERVED_A_NODE * conf->node_count;
    metrics_port = conf->metrics.port;
    refusals = &access->refusals;
    connections = &access->connections;
    has_keys = access->credential != NULL;
    if (has_keys) access->keyed = &keyed;
    is_for_loopback = !has_keys && !conf->is_security_none;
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

/* It is read each time, as prlimit(1) can change it. */
static rlim_t descriptor_limit(void)
{
    struct rlimit limit;

    return getrlimit(RLIMIT_NOFILE, &limit) == 0 ? limit.rlim_cur : RLIM_INFINITY;
}

/* The kernel gives the lowest descriptor that is free: at least so many are in use. */
static bool is_reserved(int fd, rlim_t limit)
{
    if ((rlim_t)fd + reserved < limit) return false;
    return (rlim_t)fd >= reserved; /* nearly as many are in use without any client */
}

/* Three quarters of the descriptors for connections are kept for those that have shown a key. */
static size_t handshake_capacity(int fd, rlim_t limit)
{
    if (limit <= reserved || is_reserved(fd, limit)) return HANDSHAKES_MIN;
    return MAX(HANDSHAKES_MIN, MIN((limit - reserved) / 4, SHERD_HANDSHAKES_MAX));
}

static bool lock_handshakes(int fd)
{
    if (fd < 0 || !(fd < SHERD_CONNECTIONS_MAX ? atomic_load(&may_shake[fd]) : has_keys))
        return false;
    pthread_mutex_lock(&handshakes_lock);
    return true;
}

static void unlock_handshakes(int fd)
{
    if (fd < SHERD_CONNECTIONS_MAX) atomic_store(&may_shake[fd], sherd_handshakes_has(&handshakes, fd));
    pthread_mutex_unlock(&handshakes_lock);
}

static bool fits_handshake(int fd, const uint8_t *bytes, size_t size)
{
    if (!lock_handshakes(fd)) return true;

    bool fits = sherd_handshakes_note_received(&handshakes, fd, bytes, size);

    unlock_handshakes(fd);
    return fits;
}

static bool admit(int listener, int fd, const struct sockaddr *peer)
{
    rlim_t limit = descriptor_limit();
    long port = port_of(listener);

    if (port == metrics_port) return true;
    /* A name may have got another address between the check at the start and the bind. */
    if (is_for_loopback && !sherd_is_loopback(peer)) {
        sherd_refusals_add(refusals,
                           "refused a connection from beyond loopback: there are no keys");
        return false;
    }
    if (is_reserved(fd, limit) && port == node_port) {
        warn_of_refusal(limit);
        return false;
    }
    if (has_keys) {
        pthread_mutex_lock(&handshakes_lock);
        handshakes.refusals = refusals;
        sherd_handshakes_add(&handshakes, fd, peer, handshake_capacity(fd, limit));
        unlock_handshakes(fd);
        sherd_connections_add(&keyed, fd);
    }
    if (port == node_port && fd < SHERD_CONNECTIONS_MAX && !atomic_exchange(&is_counted[fd], true))
        atomic_fetch_add(connections, 1);
    return true;
}

/* With _GNU_SOURCE glibc declares the address as a union of its own. libzmq always asks for it. */
__attribute__((visibility("default"))) int accept4(int listener, __SOCKADDR_ARG address,
                                                   socklen_t *size, int flags)
{
    int fd = (int)syscall(SYS_accept4, listener, address.__sockaddr__, size, flags);

    if (fd < 0 || admit(listener, fd, address.__sockaddr__)) return fd;
    close(fd);
    errno = ECONNABORTED; /* one of the few at which libzmq does not abort */
    return -1;
}

/* These two make the system call themselves. Through libc, the thread sanitizer would take libzmq's
 * reads and writes for ours, without seeing how libzmq orders them. */
__attribute__((visibility("default"))) ssize_t recv(int fd, void *buffer, size_t size, int flags)
{
    ssize_t got = syscall(SYS_recvfrom, fd, buffer, size, flags, NULL, NULL);

    if (got < 0 && errno != ECONNRESET) return got;
    if (!sherd_connections_note_received(&keyed, fd, (size_t)MAX(got, 0)))
        sherd_refusals_add(refusals, "closed a connection that sent a message of over %d MiB",
                           SHERD_MESSAGE_BYTES_MAX >> 20);
    else if (fits_handshake(fd, buffer, (size_t)MAX(got, 0)))
        return got;
    errno = ECONNRESET;
    return -1;
}

__attribute__((visibility("default"))) ssize_t send(int fd, const void *buffer, size_t size,
                                                    int flags)
{
    ssize_t sent = syscall(SYS_sendto, fd, buffer, size, flags, NULL, 0);

    if (sent > 0 && lock_handshakes(fd)) {
        sherd_handshakes_note_sent(&handshakes, fd, (size_t)sent);
        unlock_handshakes(fd);
    }
    return sent;
}

__attribute__((visibility("default"))) int close(int fd)
{
    if (lock_handshakes(fd)) {
        sherd_handshakes_note_closed(&handshakes, fd);
        unlock_handshakes(fd);
    }
    sherd_connections_note_closed(&keyed, fd);
    if (fd >= 0 && fd < SHERD_CONNECTIONS_MAX && atomic_exchange(&is_counted[fd], false))
        atomic_fetch_sub(connections, 1);
#ifdef __SANITIZE_THREAD__
    __sanitizer_syscall_pre_impl_close(fd); /* or the next use of this number looks like a race */
#endif
    return (int)syscall(SYS_close, fd);
}
