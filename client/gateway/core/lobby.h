/* lobby.h - the connections of one thread that have not yet signed in, or finished their TLS
 * handshake.
 *
 * Anybody can make such connections, so they must not take the places or the memory of real
 * clients. One is shut down after GATEWAY_LOBBY_MS, and the oldest is shut down when the lobby is
 * full. Its owner then sees the end of the stream, and closes it as usual. */
#ifndef SHERD_CLIENT_GATEWAY_CORE_LOBBY_H
#define SHERD_CLIENT_GATEWAY_CORE_LOBBY_H

#include "client/gateway/core/loop.h"

/* A connection's place in the lobby. It begins all zero. */
struct gateway_guest {
    struct gateway_lobby *lobby; /* NULL: it is not in there */
    int fd;
    uint64_t due_ms;
    TAILQ_ENTRY(gateway_guest) link;
};

/* NULL: no memory. */
struct gateway_lobby *gateway_lobby_new(struct gateway_loop *loop);
void gateway_lobby_free(struct gateway_lobby *lobby);

void gateway_lobby_enter(struct gateway_lobby *lobby, struct gateway_guest *guest, int fd);

/* Call it before the socket is closed, too. It does nothing to a guest that is not in the lobby. */
void gateway_lobby_leave(struct gateway_guest *guest);

#endif
