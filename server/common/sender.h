/* sender.h - where the result of a request goes that another thread carries out. Only the service
 * looks at it. */
#ifndef SHERD_SERVER_COMMON_SENDER_H
#define SHERD_SERVER_COMMON_SENDER_H

#include "coord/replica/key_queue.h"

struct sherd_sender {
    struct sherd_place_address address;
    uint64_t id;
    int connection;
    uint8_t kind, slot;
};

#endif
