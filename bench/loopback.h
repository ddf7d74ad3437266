/* loopback.h - servers of others that run beside us for a while, and connections to them. */
#ifndef SHERD_BENCH_LOOPBACK_H
#define SHERD_BENCH_LOOPBACK_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/types.h>

enum { BENCH_PORT_SIZE = 8 };

/* One that is free now. 0, or negative errno. */
int bench_port_choose(char out[BENCH_PORT_SIZE]);

/* A blocking socket on loopback, or negative errno. */
int bench_port_listen(uint16_t port);
int bench_port_connect(uint16_t port);

/* Starts "exec PROGRAM WORD..." of the shell in a folder; it ends with us at the latest. */
int bench_loopback_start(const char *folder, const char *command, pid_t *out);

/* In a child: `signal` comes when `parent`, which forked it, ends; or has ended already. */
void bench_end_with(pid_t parent, int signal);

/* Of a child, which is still to be waited for. */
bool bench_has_ended(pid_t child);

/* Bytes of memory that a process has; 0: there is none. */
uint64_t bench_resident(pid_t process);

struct bench_link {
    FILE *in, *out;
    char *buffers; /* of both */
};

/* With buffers that suit values of this size. Answers that take longer than ten seconds are none.
 * 0, or negative errno. */
int bench_link_open(const char *port, size_t value_size, struct bench_link *out);
void bench_link_close(struct bench_link *link); /* zeroed is allowed */

/* Runs a command of the shell when the stream is closed with pclose(), or when we have ended in
 * whatever way. NULL: it cannot. */
FILE *bench_clean_up_later(const char *command);

#endif
