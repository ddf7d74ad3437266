/* candidate.h - the thread that watches the keeper's lease, and runs the keeper while this server
 * holds it (PROTOCOL 7.14).
 *
 * It posts what it sees to signals->keeper. A server without `etcd` and `keeper_dir` has the thread
 * too, because its file may gain `etcd`. A candidate outlives the restarts of its node's other
 * threads, so that --init and --keeper-lost stop counting for good once a map was seen. */
#ifndef SHERD_SERVER_KEEPER_ELECTION_CANDIDATE_H
#define SHERD_SERVER_KEEPER_ELECTION_CANDIDATE_H

#include "client/base/conf.h"
#include "server/access/access.h"
#include "server/common/progress.h"
#include "server/common/signals.h"

struct sherd_candidate;

/* `init` is the option --init. `conf` and `access` must outlive the candidate. Returns 0, or a
 * negative errno, logged: memory is short, the settings of etcd are wrong, or keeper_dir stays
 * missing or holds a map that no keeper with this configuration can use. */
int sherd_candidate_open(const struct sherd_conf *conf, struct sherd_access *access, bool init,
                         struct sherd_candidate **out);
void sherd_candidate_close(struct sherd_candidate *c);

/* While the thread does not run: merges the users of the back end into this server's. Returns true
 * if they are then known to be up to date, as they also are for the founder of a new cluster. */
bool sherd_candidate_fetch_users(struct sherd_candidate *c);

/* Starts the thread, which at first only watches. Returns 0, or a negative errno, logged. */
int sherd_candidate_start(struct sherd_candidate *c, void *zmq_context,
                          const struct sherd_progress *progress, struct sherd_signals *signals);

/* Lets it campaign, since the node runs. `cluster` is that of the node's map, or 0 without one. */
void sherd_candidate_stand(struct sherd_candidate *c, uint64_t cluster);

/* Stops the keeper, releases the lease and joins the thread, if that runs. */
void sherd_candidate_stop(struct sherd_candidate *c);

/* Where a keeper in this server posts its statistics. */
struct sherd_bulletin *sherd_candidate_bulletin(struct sherd_candidate *c);

#endif
