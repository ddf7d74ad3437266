/* keepalive.h - TCP finds out that the other end of an idle connection is gone (RFC 9293, 3.8.4).
 *
 * Whoever loses power, or gives a connection up while the network is cut, says nothing of it. A
 * node would keep that connection, with its descriptor and queues, for ever.
 *
 * A node waits for all probes, two minutes. A client has a limit on silence (dealer.c), which ends
 * it after the first: so it does not send its next write into a connection that the node has
 * closed meanwhile. */
#ifndef SHERD_CLIENT_KEEPALIVE_H
#define SHERD_CLIENT_KEEPALIVE_H

#include <zmq.h>

/* Before the socket binds or connects. */
static inline void sherd_keepalive_set(void *socket)
{
    const int on = 1, idle_s = 60, interval_s = 10, probes = 6;

    zmq_setsockopt(socket, ZMQ_TCP_KEEPALIVE, &on, sizeof(on));
    zmq_setsockopt(socket, ZMQ_TCP_KEEPALIVE_IDLE, &idle_s, sizeof(idle_s));
    zmq_setsockopt(socket, ZMQ_TCP_KEEPALIVE_INTVL, &interval_s, sizeof(interval_s));
    zmq_setsockopt(socket, ZMQ_TCP_KEEPALIVE_CNT, &probes, sizeof(probes));
}

#endif
