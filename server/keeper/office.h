/* office.h - the lease while this server holds it, shared by the candidate's and the keeper's
 * thread.
 *
 * The back end fences a deposed keeper's writes. This module also ends its answers: the office is
 * valid only for the lease's lifetime after the start of the last renewal, by the local clock. Once
 * it is lost it stays lost. Every function but begin and end may be called from either thread. */
#ifndef SHERD_SERVER_KEEPER_OFFICE_H
#define SHERD_SERVER_KEEPER_OFFICE_H

#include <pthread.h>
#include <stdatomic.h>

#include "server/lease/lease.h"

enum { SHERD_OFFICE_ERROR_SIZE = 400 };

struct sherd_office {
    struct sherd_lease *lease; /* borrowed; its calls need `lock` */
    pthread_mutex_t lock;
    uint64_t term;
    _Atomic uint64_t renewed_ms; /* monotonic */
    _Atomic bool is_lost;
    char error[SHERD_OFFICE_ERROR_SIZE]; /* of the last read or swap that failed */
};

/* Acquires the lease. After an error of sherd_lease_acquire() there is nothing to end. */
int sherd_office_begin(struct sherd_office *o, struct sherd_lease *lease, uint16_t node);

/* Releases the lease. The keeper must have stopped. */
void sherd_office_end(struct sherd_office *o);

/* Renews the lease if that is due. Returns whether the office is still held. */
bool sherd_office_renew(struct sherd_office *o);

/* Returns whether the keeper may serve. It blocks only if the renewal is overdue, as after a pause.
 */
bool sherd_office_is_held(struct sherd_office *o);

/* Makes the office count as lost, so that the keeper stops. */
void sherd_office_give_up(struct sherd_office *o);

/* As their namesakes in lease.h. They set `error`, so only one thread at a time may use them. */
int sherd_office_read(struct sherd_office *o, enum sherd_lease_record record, uint8_t **bytes,
                      size_t *size, uint64_t *live);
int sherd_office_swap(struct sherd_office *o, enum sherd_lease_record record,
                      struct sherd_lease_value value);

/* For any other call of the lease. */
struct sherd_lease *sherd_office_lock(struct sherd_office *o);
void sherd_office_unlock(struct sherd_office *o);

#endif
