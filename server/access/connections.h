/* connections.h - ends the connections of a cluster with keys that libzmq would keep for ever.
 *
 * libzmq checks a key only at the handshake, and limits the size of a frame but not the number of
 * frames in a message. So this table knows, by descriptor, whose key each accepted connection has
 * shown, and how much has arrived on it since a message was last taken from it. server/accept.c
 * tells it what the descriptors do. Every function may be called from any thread. */
#ifndef SHERD_SERVER_ACCESS_CONNECTIONS_H
#define SHERD_SERVER_ACCESS_CONNECTIONS_H

#include <pthread.h>
#include <stdatomic.h>

#include "server/access/users.h"

enum { SHERD_CONNECTIONS_MAX = 1 << 20 }; /* Linux allows no more descriptors by default */

/* It begins all zero. Only the pages of descriptors in use take memory. */
struct sherd_connections {
    pthread_mutex_t lock;        /* keeps a descriptor from being closed while it is shut down */
    int end;                     /* above every descriptor that was ever in the table */
    atomic_bool is_outdated;     /* a key got in that no user has */
    bool has_suspects;           /* the next check is to close some */
    uint64_t generation, due_ms; /* of the users at the last check, and the next check */
    struct sherd_connection {
        _Atomic uint32_t holder; /* a state, or the tag of a key */
        _Atomic uint32_t pending_bytes;
    } items[SHERD_CONNECTIONS_MAX];
};

void sherd_connections_add(struct sherd_connections *all, int fd);

/* The functions below ignore a descriptor that is not in the table. */

void sherd_connections_note_closed(struct sherd_connections *all, int fd);

/* Returns false if the connection must end, because more than the largest message is pending. */
[[nodiscard]] bool sherd_connections_note_received(struct sherd_connections *all, int fd,
                                                   size_t size);

/* A message was taken from the connection. `is_known`: the key is that of a user. */
void sherd_connections_note_message(struct sherd_connections *all, int fd,
                                    const uint8_t key[static SHERD_CURVE_KEY_SIZE], bool is_known);

/* Call it often, and from one thread. After a change of the users, a connection is shut down if no
 * user has its key, or if it has not shown one. That takes a second, in which requests that are
 * under way get their answers, and a message of a valid key saves its connection. */
void sherd_connections_end_revoked(struct sherd_connections *all, struct sherd_users *users,
                                   uint64_t now_ms);

#endif
