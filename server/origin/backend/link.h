/* link.h - a TCP connection to an origin, on which every wait ends at the deadline of the call.
 *
 * A function that returns false or 0 has ended the call with a reason. None raises SIGPIPE. */
#ifndef SHERD_SERVER_ORIGIN_BACKEND_LINK_H
#define SHERD_SERVER_ORIGIN_BACKEND_LINK_H

#include "server/origin/backend/driver.h"

struct sherd_origin_link {
    const struct sherd_driver_target *target;
    struct sherd_driver_call *call;
    int fd;      /* -1: not connected */
    bool is_new; /* it was connected for this call */
    char piece[256 << 10];
};

/* The `open` and `close` of a driver whose state is a link. */
void *sherd_origin_link_open(const struct sherd_driver_target *target);
void sherd_origin_link_close(void *state);

/* Connects, unless the connection of the previous call is still good. */
bool sherd_origin_link_begin(struct sherd_origin_link *link, struct sherd_driver_call *call);

/* What is sent may be held back until the request is ended, by a last CR LF. */
bool sherd_origin_link_send(struct sherd_origin_link *link, const void *data, size_t size);
bool sherd_origin_link_send_source(struct sherd_origin_link *link);
bool sherd_origin_link_end_request(struct sherd_origin_link *link);

/* Returns how many bytes have arrived in `buffer`, from 1 to `size`. */
size_t sherd_origin_link_receive(struct sherd_origin_link *link, void *buffer, size_t size);

#endif
