/* chores.h - what any store at 4+2 has to do with the bytes, for sherd-bench ceiling --work.
 *
 * The client makes parity, CRCs and the value's checksum, or checks them and puts the value
 * together. A server keeps each record in one of as many places as there are records, or takes it
 * from there. In doubt work is left out: there is no key, index, ballot or COMMIT; nothing is
 * decoded; the client copies nothing that it sends, and servers no large shard. What the bytes are
 * does not matter, so buffers are written again while ZeroMQ may still send from them. */
#ifndef SHERD_BENCH_BASELINE_CHORES_H
#define SHERD_BENCH_BASELINE_CHORES_H

#include <zmq.h>

#include "bench/bench.h"

enum { BENCH_CHORES_K = 4, BENCH_CHORES_SERVERS = 6 };

struct bench_chores;

/* Of one process, with room for so many records. A shard must fit into one. NULL: no memory. */
struct bench_chores *bench_chores_new(const struct bench_options *o, uint64_t records);
void bench_chores_free(struct bench_chores *c);

/* Makes the client one that rebuilds: of what a get brings it makes one shard, and keeps so many in
 * memory that is new to it. 0 or -ENOMEM. */
int bench_chores_rebuild(struct bench_chores *c, uint64_t shards);
uint64_t bench_chores_made(const struct bench_chores *c); /* such shards, so far */

/* Each does one message's part, which is a batch of records. Pointers are to the chores' memory. */

/* The client, of a set: what each server is sent. */
void bench_chores_encode(struct bench_chores *c, unsigned char *messages[BENCH_CHORES_SERVERS]);

/* A server, of a set; may move from `frame`. */
void bench_chores_keep(struct bench_chores *c, zmq_msg_t *frame);

/* A server, of a get. */
void *bench_chores_fetch(struct bench_chores *c);

/* The client, of a get. */
void bench_chores_check(struct bench_chores *c, const unsigned char *message);

#endif
