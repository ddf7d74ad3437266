/* jobs.h - runs a request atomically on some keys. Every protocol reads and writes through this.
 *
 * A job names its keys. The gateway reads them, calls `run` on the items in memory, and writes back
 * what has changed, on the condition that nothing it read has changed meanwhile. If something has,
 * it reads again and calls `run` again. A protocol's commands are therefore plain functions on
 * items, and all of them are linearizable, also across gateways.
 *
 * Within one thread, the jobs of a key run in the order in which they were submitted. Jobs of one
 * key that wait together share one read and one write, so a hot key does not slow down. Jobs that
 * come during the read still join that write. A job of several keys commits in a transaction. A
 * write that ends UNCERTAIN is never repeated. */
#ifndef SHERD_CLIENT_GATEWAY_CORE_JOBS_H
#define SHERD_CLIENT_GATEWAY_CORE_JOBS_H

#include "client/gateway/core/job.h"
#include "client/gateway/core/loop.h"

struct gateway_jobs;

/* Returns NULL if there is no memory. */
struct gateway_jobs *gateway_jobs_new(struct gateway_loop *loop);
/* No job may be under way. */
void gateway_jobs_free(struct gateway_jobs *jobs);

/* A job without keys runs, too. Outcomes beside the cluster's: BAD_ARGUMENT (a key that sherd does
 * not allow), TOO_BIG (a value, or more keys or bytes than a request or transaction may have),
 * CONFLICT (others changed the keys again and again until the deadline, or the job is overtaken),
 * NO_MEMORY. */
void gateway_jobs_submit(struct gateway_jobs *jobs, struct gateway_job *job);

/* Call it when the sender of a job has left. Before the cluster is next heard, writes that could
 * replace a newer value are withdrawn. */
void gateway_jobs_review(struct gateway_jobs *jobs);

/* One line for an error reply that names the cause, and the limit if there is one. */
const char *gateway_outcome_text(enum sherd_outcome outcome);

/* The same for a write of `client` to the namespace `ns`: FULL then names the limit. */
const char *gateway_write_text(struct sherd_client *client, uint32_t ns,
                               enum sherd_outcome outcome);

#endif
