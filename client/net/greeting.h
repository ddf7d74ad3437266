/* greeting.h - finds out whether a ZeroMQ server is behind an address, without a handshake.
 *
 * A server sends the first bytes of its greeting as soon as it has accepted a connection (ZeroMQ
 * RFC 23). A proxy whose server is down accepts the connection too, but sends nothing. libzmq does
 * not tell these apart, so this uses a connection of its own, and never writes to it. */
#ifndef SHERD_CLIENT_NET_GREETING_H
#define SHERD_CLIENT_NET_GREETING_H

/* Begins to connect to tcp://ADDRESS:PORT, and does not wait. Returns a descriptor, which the
 * caller closes, or -1. */
int sherd_greeting_ask(const char *address);

/* Whether a greeting has arrived on that descriptor by now. */
bool sherd_greeting_has_come(int fd);

#endif
