/* tcp.h - the options that both ends of a connection have.
 *
 * IPv6 is used for an address in brackets. ZeroMQ is given no names (lookup.h).
 *
 * Keep-alive (RFC 9293, 3.8.4): whoever loses power, or gives a connection up while the network is
 * cut, says nothing of it. A node would keep that connection, with its descriptor and queues, for
 * ever. It closes an idle one after all probes (120 s). A client closes after the first (70 s,
 * by SILENCE_MAX_MS in links.c), so it does not write into a connection that the node has dropped.
 * The keeper closes after the first, too (STUCK_MAX_MS in keeper.c).
 */
#ifndef SHERD_CLIENT_NET_TCP_H
#define SHERD_CLIENT_NET_TCP_H

#include <stdbool.h>
#include <string.h>
#include <zmq.h>

static inline bool sherd_tcp_is_ipv6(const char *endpoint) { return strchr(endpoint, '[') != NULL; }

/* Before the socket binds or connects to the endpoint. It may have others of another family. */
static inline void sherd_tcp_set_options(void *socket, const char *endpoint)
{
    const int is_ipv6 = sherd_tcp_is_ipv6(endpoint);
    const int on = 1, idle_s = 60, interval_s = 10, probes = 6;

    zmq_setsockopt(socket, ZMQ_IPV6, &is_ipv6, sizeof(is_ipv6));
    zmq_setsockopt(socket, ZMQ_TCP_KEEPALIVE, &on, sizeof(on));
    zmq_setsockopt(socket, ZMQ_TCP_KEEPALIVE_IDLE, &idle_s, sizeof(idle_s));
    zmq_setsockopt(socket, ZMQ_TCP_KEEPALIVE_INTVL, &interval_s, sizeof(interval_s));
    zmq_setsockopt(socket, ZMQ_TCP_KEEPALIVE_CNT, &probes, sizeof(probes));
}

#endif
