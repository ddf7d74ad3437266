/* spool.h - a file that is written by a thread of its own, while the next parts are fetched.
 *
 * New pages for a file take the kernel longer than a value takes to come. All calls belong to one
 * thread, which leaves the file alone between open and close. */
#ifndef SHERD_CLIENT_CLI_DATA_SPOOL_H
#define SHERD_CLIENT_CLI_DATA_SPOOL_H

#include <sherd/sherd.h>

struct cli_spool;

/* 0, or a negative errno. */
int cli_spool_open(int fd, struct cli_spool **out);

/* Waits until there is room for a part, and returns false then. Until then it returns true whenever
 * the file has taken more bytes, once a second at most. */
bool cli_spool_await_progress(struct cli_spool *s);

/* Takes the part over, which has at least one byte; waits until there is room for it. False: a
 * write has failed. */
bool cli_spool_put(struct cli_spool *s, struct sherd_value part);

/* Waits for what was put, and frees. 0, or the negative errno of the write that failed. */
int cli_spool_close(struct cli_spool *s);

#endif
