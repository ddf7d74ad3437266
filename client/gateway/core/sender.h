/* sender.h - the client behind a request: whether it has left, and when it sent its requests.
 *
 * A client that gives up on a write may make a later one, through any gateway. So once it has left,
 * its write must not replace a value that is newer than the request. TCP does not tell such a
 * client from one that has only ended its side, or that never waits for replies. */
#ifndef SHERD_CLIENT_GATEWAY_CORE_SENDER_H
#define SHERD_CLIENT_GATEWAY_CORE_SENDER_H

#include <stddef.h>
#include <stdint.h>

/* The owner sets `fd`, and zeroes the rest. Times are by gateway_now_ms(). */
struct gateway_sender {
    int fd;
    bool has_left;

    /* For sender.c. */
    uint64_t since_ms;   /* when it last sent bytes, or had a request read or a write ended */
    uint64_t checked_ms; /* when the socket was last asked */
    void *written;       /* a tree with the hashes of the keys that it has written since leaving */
    size_t written_count;
};

void gateway_sender_fini(struct gateway_sender *s);

/* Notes that the client has ended its side, or that the socket is about to be closed. */
void gateway_sender_leave(struct gateway_sender *s);

/* Asks the socket, for an owner that does not watch it. Returns `has_left`. */
bool gateway_sender_check(struct gateway_sender *s);

/* Notes that one of its requests has written the key with this hash. */
void gateway_sender_note_write(struct gateway_sender *s, uint64_t key_hash);

/* For a request that is read now: the time after which a value of this key is another client's
 * later write. It is in the past if the request has waited in the socket. */
uint64_t gateway_sender_stamp(struct gateway_sender *s, uint64_t key_hash);

#endif
