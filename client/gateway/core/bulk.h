/* bulk.h - threads that move large values, each with a loop and a client of its own.
 *
 * Their coding and encryption, and their queues on the way to the nodes, are thus apart from those
 * of small requests. Jobs go to them in turns, so one transfer uses all of them. */
#ifndef SHERD_CLIENT_GATEWAY_CORE_BULK_H
#define SHERD_CLIENT_GATEWAY_CORE_BULK_H

#include "client/gateway/core/loop.h"

/* Returns null after it has logged the reason. */
struct gateway_bulk *gateway_bulk_start(struct gateway *gateway, unsigned threads);

/* No job may be out. Null is allowed. */
void gateway_bulk_stop(struct gateway_bulk *bulk);

/* From now on they move the pieces of all blobs of this loop's client, if the gateway has them. */
void gateway_bulk_attach(struct gateway_loop *home);

/* Work in one namespace. The owner sets the first group of members, and the errand's `done` and
 * `context`. `run` is called in a bulk thread, and leads to gateway_errand_return(). */
struct gateway_bulk_job {
    struct gateway_errand errand;
    void (*run)(struct gateway_errand *errand, struct sherd_client *client);
    uint32_t ns;

    struct sherd_client *client;
};

/* Call it in the thread of `home`. */
void gateway_bulk_send(struct gateway_loop *home, struct gateway_bulk_job *job);

#endif
