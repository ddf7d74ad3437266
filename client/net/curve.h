/* curve.h - makes the connections of a ZeroMQ socket encrypted and authenticated with CURVE. */
#ifndef SHERD_CLIENT_NET_CURVE_H
#define SHERD_CLIENT_NET_CURVE_H

#include <errno.h>
#include <zmq.h>

#include "client/base/keys.h"

/* Call it before the socket connects. With NULL it does nothing, and inproc connections ignore it.
 * Returns 0, or -ENOTSUP if libzmq was built without CURVE: the socket must not be used then. */
static inline int sherd_curve_set_client(void *socket, const struct sherd_keys *keys)
{
    const size_t size = SHERD_CURVE_KEY_SIZE;

    if (!keys) return 0;
    if (zmq_setsockopt(socket, ZMQ_CURVE_SERVERKEY, keys->cluster_key, size) < 0 ||
        zmq_setsockopt(socket, ZMQ_CURVE_PUBLICKEY, keys->public_key, size) < 0 ||
        zmq_setsockopt(socket, ZMQ_CURVE_SECRETKEY, keys->secret_key, size) < 0)
        return -ENOTSUP;
    return 0;
}

#endif
