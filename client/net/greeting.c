#include "client/net/greeting.h"

#include <errno.h>
#include <netdb.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "coord/base/limits.h"

enum { MECHANISM_AT = 12, MECHANISM_BYTES = 20 };

/* The signature and the major version. */
static constexpr uint8_t opening[] = {0xff, [9] = 0x7f, 3};

int sherd_greeting_ask(const char *address)
{
    struct addrinfo hints = {.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV,
                             .ai_socktype = SOCK_STREAM};
    struct addrinfo *found = NULL;
    const char *start = address + strlen("tcp://"), *port = strrchr(address, ':');
    char host[SHERD_ENDPOINT_BYTES_MAX];
    int brackets, fd;

    if (strncmp(address, "tcp://", strlen("tcp://")) != 0 || port <= start) return -1;
    brackets = *start == '[';
    (void)snprintf(host, sizeof(host), "%.*s", (int)(port - start) - 2 * brackets,
                   start + brackets);
    if (getaddrinfo(host, port + 1, &hints, &found) != 0) return -1;
    fd = socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd >= 0 && connect(fd, found->ai_addr, found->ai_addrlen) != 0 && errno != EINPROGRESS) {
        close(fd);
        fd = -1;
    }
    freeaddrinfo(found);
    return fd;
}

enum sherd_greeting sherd_greeting_advance(int fd, bool *has_spoken)
{
    uint8_t bytes[MECHANISM_AT + MECHANISM_BYTES];

    if (!*has_spoken)
        *has_spoken = send(fd, opening, sizeof(opening), MSG_DONTWAIT | MSG_NOSIGNAL) > 0;
    if (recv(fd, bytes, sizeof(bytes), MSG_DONTWAIT | MSG_PEEK) != sizeof(bytes) ||
        bytes[0] != opening[0])
        return SHERD_GREETING_NONE;
    return memcmp(bytes + MECHANISM_AT, "NULL", sizeof("NULL")) == 0 ? SHERD_GREETING_WITHOUT_KEYS
                                                                     : SHERD_GREETING_WITH_KEYS;
}
