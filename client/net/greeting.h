/* greeting.h - finds out whether a ZeroMQ server is behind an address, and whether it has keys.
 *
 * A server sends the first bytes of its greeting as soon as it has accepted a connection, and its
 * mechanism once it knows the peer's version (ZeroMQ RFC 23). A proxy whose server is down accepts
 * the connection too, but sends nothing. libzmq does not tell these apart, and a server may hang up
 * on another mechanism before it has named its own. So this uses a connection of its own, on which
 * it names no mechanism. */
#ifndef SHERD_CLIENT_NET_GREETING_H
#define SHERD_CLIENT_NET_GREETING_H

#include <stdint.h>

enum sherd_greeting : uint8_t {
    SHERD_GREETING_NONE,
    SHERD_GREETING_WITH_KEYS,
    SHERD_GREETING_WITHOUT_KEYS,
};

/* Begins to connect to tcp://ADDRESS:PORT, and does not wait. Returns a descriptor, which the
 * caller closes, or -1. */
int sherd_greeting_ask(const char *address);

/* Call it whenever the descriptor has become writable or readable. It returns NONE until the
 * mechanism has arrived. *has_spoken is false before the first call. */
enum sherd_greeting sherd_greeting_advance(int fd, bool *has_spoken);

#endif
