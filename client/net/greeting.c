#include "client/net/greeting.h"

#include <errno.h>
#include <netdb.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "coord/base/limits.h"

enum { SIGNATURE_FIRST_BYTE = 0xff };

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

bool sherd_greeting_has_come(int fd)
{
    unsigned char first = 0;

    return recv(fd, &first, 1, MSG_DONTWAIT) == 1 && first == SIGNATURE_FIRST_BYTE;
}
