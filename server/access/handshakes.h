/* handshakes.h - bounds what connections can take from a server before they have shown a key.
 *
 * libzmq keeps any number of such connections, and allocates whatever size a frame announces. This
 * module keeps a set of them, by descriptor, and is told what passes through each
 * (server/accept.c). A connection may send a few small frames. When the set is full, an old
 * connection is shut down.
 *
 * A connection leaves the set when the server has sent it more than a refused peer ever gets: the
 * greeting, WELCOME and ERROR (ZeroMQ RFC 26). The only longer answer is READY, which follows the
 * consent of the ZAP handler. Nothing that the peer says is trusted for this.
 *
 * One thread at a time may use a set. A descriptor must leave it before it is closed. */
#ifndef SHERD_SERVER_ACCESS_HANDSHAKES_H
#define SHERD_SERVER_ACCESS_HANDSHAKES_H

#include <netinet/in.h>
#include <stddef.h>

#include "client/base/refusals.h"

enum {
    SHERD_HANDSHAKES_MAX = 512,
    SHERD_HANDSHAKE_BYTES_MAX = 2048, /* from the peer; libzmq sends at most 822 */
};

struct sherd_handshake {
    int fd;
    struct in6_addr peer; /* an IPv4 address is mapped */
    uint16_t sent, received;
    uint16_t frame_at;  /* where the peer's next frame begins, once `size_bytes` is 0 */
    uint16_t size;      /* of a frame, as far as it has been read */
    uint8_t size_bytes; /* how many bytes of that size are still to come */
    bool has_hung_up;
};

/* It begins all zero, but for `refusals`, which counts the connections that do not get in. */
struct sherd_handshakes {
    struct sherd_refusals *refusals;
    size_t count;
    struct sherd_handshake items[SHERD_HANDSHAKES_MAX]; /* the oldest first */
};

/* Adds a connection that was just accepted, and shuts others down so that at most `capacity` (1 to
 * SHERD_HANDSHAKES_MAX) remain. An address that has a quarter of them displaces only its own. */
void sherd_handshakes_add(struct sherd_handshakes *set, int fd, const struct sockaddr *peer,
                          size_t capacity);

bool sherd_handshakes_has(struct sherd_handshakes *set, int fd);

/* The functions below ignore a descriptor that is not in the set. */

/* `size` is 0 if the peer has closed or reset the connection. Returns false if the connection must
 * end without libzmq seeing these bytes. */
bool sherd_handshakes_note_received(struct sherd_handshakes *set, int fd, const uint8_t *bytes,
                                    size_t size);
void sherd_handshakes_note_sent(struct sherd_handshakes *set, int fd, size_t size);
void sherd_handshakes_note_closed(struct sherd_handshakes *set, int fd);

#endif
