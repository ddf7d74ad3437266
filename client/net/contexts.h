/* contexts.h - the ZeroMQ contexts that the clients of a process share.
 *
 * A context costs two threads and five descriptors, and all traffic of its clients passes through
 * one of those threads. So there is one context for each client until there is one for each
 * processor, or SHERD_CONTEXTS_MAX; further clients share them. The first context has
 * several I/O threads, so that even one client can encrypt on several processors. A context ends
 * with its last client. The child of a fork makes contexts of its own. Any thread may call these
 * functions. */
#ifndef SHERD_CLIENT_NET_CONTEXTS_H
#define SHERD_CLIENT_NET_CONTEXTS_H

enum { SHERD_CONTEXTS_MAX = 8 };

/* Returns 0, or an error of sherd_host_new_context(). */
int sherd_contexts_acquire(void **out);

/* The caller's sockets must be closed. */
void sherd_contexts_release(void *context);

#endif
