/* unread.h - bounds the answers that wait in this process because their clients have not read them.
 *
 * libzmq queues whatever the kernel does not take, and limits only the number of messages. So every
 * 128 KiB or so, a message to a connection ends in a receipt: an empty frame, which libzmq frees
 * once it has written everything before it. The frames of the answers could not tell that, because
 * CURVE frees a frame as soon as it has made an encrypted copy. A shard that is shared with the
 * store counts in full, since the store may replace it at any time.
 *
 * The counts are used in three ways:
 *   - Each reply has an allowance, beyond which its owner asks the client to read again. That
 *     request waits behind the unread answers, so the client repeats it as fast as it reads.
 *   - When the total is at its limit, connections that take nothing are closed, which frees their
 *     answers. Such a client connects again when it continues.
 *   - A connection that has asked for far too much of what cannot be put off loses further replies.
 *
 * A connection is known by its descriptor. All calls belong to the thread of one ROUTER. */
#ifndef SHERD_SERVER_COMMON_UNREAD_H
#define SHERD_SERVER_COMMON_UNREAD_H

#include "server/common/router.h"

struct sherd_unread;

/* `bytes_max` is the limit of the total, and is raised to 8 MiB. One connection may have half of
 * it. Up to one and a half times the limit, a connection for which nothing waits still gets one
 * answer of any size, and beyond that small ones. Returns NULL if there is no memory. */
struct sherd_unread *sherd_unread_new(uint64_t bytes_max);

/* Changes the limit of the total. */
void sherd_unread_limit(struct sherd_unread *u, uint64_t bytes_max);

/* Receipts may outlive this call. `u` may be NULL. */
void sherd_unread_free(struct sherd_unread *u);

/* How much the next reply to this connection may hold. */
struct sherd_router_allowance sherd_unread_allowance(const struct sherd_unread *u, int connection);

/* Counts a finished reply until it has been written or dropped. Returns false if it must not be
 * sent. A negative `connection` is not counted. */
bool sherd_unread_add(struct sherd_unread *u, int connection, struct sherd_router_reply *reply);

/* Closes the connections that have stalled, if the space is needed. Call it at least ten times
 * a second; it is cheap below the limit. Returns how many it has closed. */
unsigned sherd_unread_close_stalled(struct sherd_unread *u);

/* The bytes that are counted now. */
uint64_t sherd_unread_bytes(const struct sherd_unread *u);

#endif
