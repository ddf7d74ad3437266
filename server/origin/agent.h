/* agent.h - the threads that carry out a node's ORIGIN requests and flush its journal.
 *
 * Workers are started as they are needed, and each blocks on one key at a time, so the service
 * never waits. The writes of a key run one after the other, in the order of their arrival. Its
 * misses share one fetch, which runs beside the writes. One more thread runs the finder.
 *
 * Only the service calls these functions. */
#ifndef SHERD_SERVER_ORIGIN_AGENT_H
#define SHERD_SERVER_ORIGIN_AGENT_H

#include "client/base/conf.h"
#include "client/base/keys.h"
#include "server/origin/counters.h"
#include "server/origin/job.h"

struct sherd_agent;

/* `conf` and `keys`, which may be NULL, outlive it. It writes to the eventfd `notice` whenever jobs
 * have ended. 0, or a negative errno. */
int sherd_agent_start(const struct sherd_conf *conf, const struct sherd_keys *keys, int notice,
                      struct sherd_agent **out);

/* Has the journals flushed in haste. Returns true while the service should go on for that: until
 * they are empty or have not shrunk for three seconds, and for at most ten. */
bool sherd_agent_flush_before_stop(struct sherd_agent *a, uint64_t now_us);

/* Begins no more jobs, gives those under way two seconds, and adds all others to `ended`. Only
 * sherd_agent_join() may follow. */
void sherd_agent_interrupt(struct sherd_agent *a, struct sherd_origin_jobs *ended);

/* Waits for the threads, which an origin can hold until a job's deadline. Frees the agent, and the
 * jobs that have ended too late for an answer. */
void sherd_agent_join(struct sherd_agent *a);

/* Copies the encoded map. 0 or -ENOMEM. */
int sherd_agent_set_map(struct sherd_agent *a, struct sherd_bytes map, uint64_t version);

/* Takes the job over, or returns false if too much is waiting. */
bool sherd_agent_submit(struct sherd_agent *a, struct sherd_origin_job *job);

/* Adds the jobs that have ended, or have waited beyond their deadline, to `ended`. */
void sherd_agent_take(struct sherd_agent *a, uint64_t now_us, struct sherd_origin_jobs *ended);

const struct sherd_origin_counters *sherd_agent_counters(const struct sherd_agent *a);

#endif
