/* parking.h - the requests that wait while the disk is read for them.
 *
 * To its sender, a parked request is one that the network has delayed. It is served again from the
 * beginning once its fetch has ended. Requests for one key keep their order. If too many wait, or
 * one has waited longer than any client does, it is dropped. */
#ifndef SHERD_SERVER_SERVICE_WAITING_PARKING_H
#define SHERD_SERVER_SERVICE_WAITING_PARKING_H

#include "server/access/rights.h"
#include "server/service/waiting/outgoing.h"
#include "server/store/store.h"

enum { SHERD_PARKING_BUCKETS = 1 << 13 };

struct sherd_parked {
    TAILQ_ENTRY(sherd_parked) link;
    struct sherd_request request; /* its views are of `bytes` */
    struct sherd_caller sender;
    zmq_msg_t identity;
    struct sherd_rights rights;
    uint64_t ticket, since_ms;
    unsigned tries;
    uint8_t bytes[];
};

TAILQ_HEAD(sherd_parked_list, sherd_parked);

struct sherd_parking {
    struct sherd_parked_list list;
    size_t count, bytes, bytes_max;
    uint16_t of_keys[SHERD_PARKING_BUCKETS]; /* how many wait, by the hashes of their keys */
};

void sherd_parking_init(struct sherd_parking *p);
void sherd_parking_fini(struct sherd_parking *p);

/* Whether an earlier request for this key may be parked. */
bool sherd_parking_is_behind(const struct sherd_parking *p, const struct sherd_request *r);

/* Copies the request. Returns false if it is dropped. */
bool sherd_parking_add(struct sherd_parking *p, const struct sherd_request *r,
                       const struct sherd_caller *sender, const struct sherd_rights *rights,
                       uint64_t ticket, uint64_t now_ms);

enum sherd_parking_result : uint8_t {
    SHERD_PARKING_SERVED,
    SHERD_PARKING_AGAIN, /* it waits for the store's present ticket */
    SHERD_PARKING_STOP,  /* it was not served, and no further one can be in this turn */
};

/* Offers those whose fetch has ended to `serve`, oldest first. Those that leave go to `done`,
 * for sherd_parking_free(). Returns whether `serve` has stopped it. */
bool sherd_parking_resume(struct sherd_parking *p, const struct sherd_store *store, uint64_t now_ms,
                          enum sherd_parking_result (*serve)(void *context, struct sherd_parked *),
                          void *context, struct sherd_parked_list *done);
void sherd_parking_free(struct sherd_parked_list *done);

#endif
