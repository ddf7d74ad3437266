/* frame.h - a frame goes out and comes in: the only zmq_msg_send and zmq_msg_recv.
 *
 * Within a process (inproc) a large frame is handed from thread to thread as it is. libzmq orders
 * the two, but is not instrumented: the thread sanitizer is told so here, and nowhere is anything
 * suppressed for it. */
#ifndef SHERD_CLIENT_NET_FRAME_H
#define SHERD_CLIENT_NET_FRAME_H

#include <errno.h>
#include <zmq.h>

#include "coord/wire/wire.h"

#ifdef __SANITIZE_THREAD__
#include <sanitizer/tsan_interface.h>
#define SHERD_HAND_OVER(data) __tsan_release(data)
#define SHERD_TAKE_OVER(data) __tsan_acquire(data)
#else
#define SHERD_HAND_OVER(data) ((void)(data))
#define SHERD_TAKE_OVER(data) ((void)(data))
#endif

/* Makes *frame of what was written: a copy, or, when that is much, the buffer itself, in whose
 * place comes an empty one (for as much again, if there is memory). 0, or -ENOMEM: both are as they
 * were. */
int sherd_frame_make(struct sherd_writer_buffer *buffer, zmq_msg_t *frame);

/* As zmq_msg_send, but for signals. Both calls look now and then for what the IO thread has to say,
 * also in the middle of a message, and a signal interrupts that. */
static inline int sherd_frame_send(zmq_msg_t *frame, void *socket, int flags)
{
    int rc;

    SHERD_HAND_OVER(zmq_msg_data(frame));
    do
        rc = zmq_msg_send(frame, socket, flags);
    while (rc < 0 && errno == EINTR);
    return rc;
}

/* As zmq_msg_recv, without waiting, and but for signals. */
static inline int sherd_frame_receive(zmq_msg_t *frame, void *socket)
{
    int rc;

    do
        rc = zmq_msg_recv(frame, socket, ZMQ_DONTWAIT);
    while (rc < 0 && errno == EINTR);
    if (rc >= 0) SHERD_TAKE_OVER(zmq_msg_data(frame));
    return rc;
}

#endif
