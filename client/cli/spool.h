/* spool.h - a file that is written by a thread of its own, while the next parts are fetched.
 *
 * New pages for a file take the kernel longer than a value takes to come. All calls belong to one
 * thread, which leaves the file alone between open and close. */
#ifndef SHERD_CLIENT_CLI_SPOOL_H
#define SHERD_CLIENT_CLI_SPOOL_H

#include <stdio.h>

enum { CLI_SPOOL_PART_BYTES = 1 << 20 };

struct cli_spool;

/* 0, or a negative errno. */
int cli_spool_open(FILE *file, struct cli_spool **out);

/* Room for the next part, valid until it is put. NULL: a write has failed. */
void *cli_spool_room(struct cli_spool *s);

/* That room has `size` bytes now, at least one. Waits until there is room for another part. */
void cli_spool_put(struct cli_spool *s, size_t size);

/* Waits for what was put, and frees. 0, or the negative errno of the write that failed. */
int cli_spool_close(struct cli_spool *s);

#endif
