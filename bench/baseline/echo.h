/* echo.h - the servers of sherd-bench ceiling, and the messages between them and their client.
 *
 * Each is a process with a ROUTER and a loop that only answers. It is this program started anew, as
 * real servers are. Mere forks would have libzmq at the same addresses as each other, and on
 * shared processors that makes them faster than servers that were started apart. */
#ifndef SHERD_BENCH_BASELINE_ECHO_H
#define SHERD_BENCH_BASELINE_ECHO_H

#include <sys/types.h>
#include <zmq.h>

#include "bench/bench.h"

enum { BENCH_ECHO_ENDPOINT_SIZE = 64 };

/* What every message begins with; the server echoes it. */
struct bench_echo_head {
    uint32_t batch;       /* which of the client's batches */
    uint32_t turn;        /* of that batch: with a quorum, answers to earlier ones still come */
    uint32_t answer_size; /* bytes the server is to answer with, this head included */
};

/* Starts a server for the command line of `o`, and waits until it listens. It ends when it is
 * killed, or with the caller. 0, or negative errno and there is none; -ECHILD: it has ended. */
int bench_echo_start(const struct bench_options *o, pid_t *pid,
                     char endpoint[BENCH_ECHO_ENDPOINT_SIZE]);

/* Is that server: prints its endpoint, and answers. Returns only if that fails: an exit code. */
int bench_echo_serve(const struct bench_options *o);

/* The bytes of a message: a batch of records that have so many each. */
size_t bench_echo_size(const struct bench_options *o, size_t record);

/* Enough to send the largest message from; the caller frees them. NULL: no memory. */
void *bench_echo_new_bytes(const struct bench_options *o);

/* No high-water marks, and no lingering. */
void bench_echo_unlimit(void *socket);

/* A message of `size` bytes that begins with `head`. Large ones borrow `bytes`, which must outlive
 * the socket. 0 or negative errno. */
int bench_echo_send(void *socket, const struct bench_echo_head *head, void *bytes, size_t size);

/* Receives one message; *head is its beginning, *last its last frame. 0 or negative errno. */
int bench_echo_receive(void *socket, struct bench_echo_head *head, zmq_msg_t *last, int flags);

#endif
