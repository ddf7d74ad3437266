#include "client/cli/probe.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "client/base/loopback.h"
#include "client/cli/place.h"

enum { CONNECT_MS = 100 };

struct flock cli_probe_pid_lock(void)
{
    return (struct flock){.l_type = F_WRLCK, .l_whence = SEEK_SET}; /* l_pid 0: OFD locks ask so */
}

/* The process that holds the lock of an open pid file, or 0. */
static pid_t holder_of(int fd)
{
    struct flock lock = cli_probe_pid_lock();
    char text[16] = "";
    long pid;

    if (fcntl(fd, F_OFD_GETLK, &lock) != 0 || lock.l_type == F_UNLCK) return 0;
    if (pread(fd, text, sizeof(text) - 1, 0) <= 0) return 0; /* locked, not started yet */
    pid = strtol(text, NULL, 10);
    return pid > 1 && pid <= INT32_MAX ? (pid_t)pid : 0;
}

pid_t cli_probe_pid(const char *dir, unsigned node)
{
    char path[CLI_PATH_SIZE];
    pid_t pid;
    int fd;

    cli_place_file(dir, node, "pid", path);
    fd = open(path, O_RDONLY | O_CLOEXEC); /* also of another user */
    if (fd < 0) return 0;
    pid = holder_of(fd);
    close(fd);
    return pid;
}

unsigned cli_probe_count_running(const char *dir, unsigned count)
{
    unsigned running = 0;

    for (unsigned i = 0; i < count; i++)
        running += cli_probe_pid(dir, i) != 0;
    return running;
}

unsigned cli_probe_port(const char *endpoint)
{
    const char *colon = strrchr(endpoint, ':');
    return colon != NULL ? (unsigned)strtoul(colon + 1, NULL, 10) : 0;
}

const char *cli_probe_host(const char *endpoint, char out[CLI_HOST_SIZE])
{
    const char *slash = strrchr(endpoint, '/'), *host = slash != NULL ? slash + 1 : endpoint;
    const char *colon = strrchr(host, ':');

    snprintf(out, CLI_HOST_SIZE, "%.*s", colon != NULL ? (int)(colon - host) : 0, host);
    return out;
}

bool cli_probe_is_loopback(const char *endpoint)
{
    char host[CLI_HOST_SIZE];
    bool is_ipv6 = cli_probe_host(endpoint, host)[0] == '[', is_loopback = true;
    struct addrinfo hints = {.ai_family = AF_UNSPEC}, *found = NULL;

    host[strcspn(host, "]")] = '\0';
    if (getaddrinfo(is_ipv6 ? host + 1 : host, NULL, &hints, &found) != 0) return false;
    for (const struct addrinfo *a = found; a != NULL; a = a->ai_next)
        is_loopback = is_loopback && sherd_is_loopback(a->ai_addr);
    freeaddrinfo(found);
    return is_loopback;
}

struct sockaddr_in cli_probe_address(unsigned port)
{
    return (struct sockaddr_in){.sin_family = AF_INET,
                                .sin_port = htons((uint16_t)port),
                                .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
}

/* Connects instead of binding the port, which could keep a server from starting just then. */
static bool is_listened_to(unsigned port)
{
    struct sockaddr_in address = cli_probe_address(port);
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    struct pollfd ready = {.fd = fd, .events = POLLOUT};
    bool is_refused;

    if (fd < 0) return false;
    is_refused = (connect(fd, (const struct sockaddr *)&address, sizeof(address)) != 0 &&
                  errno != EINPROGRESS) ||
                 (poll(&ready, 1, CONNECT_MS) == 1 && (ready.revents & POLLERR));
    close(fd);
    return !is_refused;
}

bool cli_probe_is_displaced(const char *dir, const struct sherd_conf *conf)
{
    unsigned count = (unsigned)conf->node_count;
    bool is_taken = false;

    if (cli_probe_count_running(dir, count) != 0) return false;
    for (unsigned i = 0; i < count && !is_taken; i++)
        is_taken = is_listened_to(cli_probe_port(conf->nodes[i].endpoint));
    /* It may have been started meanwhile. */
    return is_taken && cli_probe_count_running(dir, count) == 0;
}
