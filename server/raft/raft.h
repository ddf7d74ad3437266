/* raft.h - the thread that carries out RAFT requests in etcd, so that the service never waits.
 *
 * The service submits jobs, and takes them back once they have ended. They begin in the order of
 * their arrival, many are under way at once, and the memory of those that wait is bounded. On the
 * keeper's server the thread also cleans etcd (cleaner.h) and surveys it (survey.h). While there is
 * no keeper, every server surveys it.
 *
 * All functions belong to the thread that started it. */
#ifndef SHERD_SERVER_RAFT_RAFT_H
#define SHERD_SERVER_RAFT_RAFT_H

#include "server/common/signals.h"
#include "server/raft/cleaner.h"
#include "server/raft/job.h"

struct sherd_raft;

/* The thread writes to the eventfd `notice` whenever there are jobs to take. It reads the cluster's
 * time and the keeper's node from `signals`. Returns 0, or a negative errno, which is logged. */
int sherd_raft_start(const struct sherd_conf *conf, struct sherd_signals *signals, int notice,
                     struct sherd_raft **out);

/* Ends the thread and all jobs, and appends these to *ended. NULL is allowed. */
void sherd_raft_stop(struct sherd_raft *raft, struct sherd_raft_jobs *ended);

/* Returns false if too much is waiting. The job then remains the caller's. */
bool sherd_raft_submit(struct sherd_raft *raft, struct sherd_raft_job *job);

/* Appends the jobs that have ended to *ended. */
void sherd_raft_take(struct sherd_raft *raft, struct sherd_raft_jobs *ended);

void sherd_raft_set_view(struct sherd_raft *raft, const struct sherd_raft_view *view);

/* The result of the last survey, which is the caller's, or nullptr. */
json_t *sherd_raft_last_survey(struct sherd_raft *raft);

#endif
