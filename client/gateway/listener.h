/* listener.h - the sockets on which the gateway listens. */
#ifndef SHERD_CLIENT_GATEWAY_LISTENER_H
#define SHERD_CLIENT_GATEWAY_LISTENER_H

enum { GATEWAY_ADDRESS_SIZE = 128 };

struct gateway_listener {
    int fd;
    bool is_unix;
    char address[GATEWAY_ADDRESS_SIZE]; /* as bound, so with the port that 0 stood for */
};

/* `address` is HOST:PORT, [IPV6]:PORT, a port alone, unix:PATH, or a path with a slash in it.
 * Unless `is_exposed`, a host must be on loopback. Returns 0, -EINVAL for an address that is
 * malformed or not allowed, or another negative errno. Failures are logged. */
int gateway_listener_open(struct gateway_listener *listener, const char *address, bool is_exposed);

/* Removes a Unix socket's file, too. */
void gateway_listener_close(struct gateway_listener *listener);

#endif
