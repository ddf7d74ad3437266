/* desk.h - all that the keeper's thread and the accountant's share.
 *
 * The keeper leaves jobs and the newest map here, and the accountant leaves finished jobs. Each
 * side has a descriptor that becomes readable when there is something for it. Neither side ever
 * waits for the other. */
#ifndef SHERD_SERVER_ACCOUNTS_DESK_H
#define SHERD_SERVER_ACCOUNTS_DESK_H

#include <pthread.h>
#include <stdatomic.h>

#include "server/accounts/job.h"

struct sherd_desk_map {
    void *bytes; /* encoded, and malloc'ed */
    size_t size;
    bool has_ledger;
};

struct sherd_desk {
    int accountant_fd, keeper_fd;
    atomic_bool is_stopping;
    atomic_bool is_ledger_abandoned; /* it is damaged, and accounting was turned off since */

    pthread_mutex_t lock; /* of the rest */
    struct sherd_account_jobs waiting, finished;
    unsigned waiting_count;
    struct sherd_desk_map map; /* without bytes once the accountant has taken it */
};

/* Returns 0 or a negative errno. Close it even after a failure. */
int sherd_desk_open(struct sherd_desk *desk);
void sherd_desk_close(struct sherd_desk *desk);

/* The keeper's side. A job is taken over unless too many are waiting, and the map is copied. */
bool sherd_desk_submit(struct sherd_desk *desk, struct sherd_account_job *job);
bool sherd_desk_post_map(struct sherd_desk *desk, struct sherd_bytes map, bool has_ledger);
struct sherd_account_job *sherd_desk_take_finished(struct sherd_desk *desk);
void sherd_desk_ask_to_stop(struct sherd_desk *desk);

/* The accountant's side. It takes the next job, or NULL, together with any new map, so that no job
 * is newer than the map. A new map replaces *map, and sets *is_new. */
struct sherd_account_job *sherd_desk_take(struct sherd_desk *desk, struct sherd_desk_map *map,
                                          bool *is_new);
void sherd_desk_finish(struct sherd_desk *desk, struct sherd_account_job *job);

#endif
