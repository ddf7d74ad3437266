/* grants.h - who may send a large message next (docs/formats.md, "Credit").
 *
 * libzmq takes memory for a frame as soon as it begins to arrive, on all connections at once. So
 * senders ask first, and are granted in that order while less than `bytes_max` is on its way:
 * receiver-driven, as in Homa (Montazeri et al., SIGCOMM 2018). What comes after its grant has
 * ended comes on top. No sockets, no clock. */
#ifndef SHERD_SERVER_SERVICE_GRANTS_H
#define SHERD_SERVER_SERVICE_GRANTS_H

#include <stddef.h>
#include <stdint.h>

enum {
    SHERD_GRANTS_MAX = 1024,
    SHERD_GRANT_MS = 500,       /* so long a sender that has stopped keeps others waiting */
    SHERD_GRANT_TARDY_MS = 200, /* who took longer last time polls rarely, and is not waited for */
    SHERD_GRANT_IDENTITY_MAX = 16,
};

struct sherd_grant {
    uint64_t session;
    uint64_t credit;                                           /* that it asks for */
    uint64_t bytes;                                            /* that will come then */
    uint64_t end_ms;                                           /* set when it is granted */
    uint8_t identity[SHERD_GRANT_IDENTITY_MAX], identity_size; /* of its connection */
};

/* Zeroed but for bytes_max before first use. */
struct sherd_grants {
    uint64_t bytes, bytes_max; /* granted */
    size_t count, granted;     /* of the list; those that are granted come first */
    struct sherd_grant list[SHERD_GRANTS_MAX];
};

/* A connection has one place, whatever sessions it makes up. Who finds none will ask again. */
void sherd_grants_ask(struct sherd_grants *g, const struct sherd_grant *wanted);

/* The session's message has come, or never will. */
void sherd_grants_end(struct sherd_grants *g, uint64_t session);

/* Grants the next one, if there is room, or returns NULL. Valid until the next call. */
const struct sherd_grant *sherd_grants_next(struct sherd_grants *g, uint64_t now_ms);

#endif
