/* heat.h - how often a value of a cache was read. The memory store keeps these two bits with each
 * entry, and the eviction policies (server/cache/evict.h) give them their meaning. */
#ifndef SHERD_SERVER_STORE_HEAT_H
#define SHERD_SERVER_STORE_HEAT_H

enum sherd_heat {
    SHERD_HEAT_NONE, /* the key is in no queue */
    SHERD_HEAT_COLD,
    SHERD_HEAT_WARM, /* read once */
    SHERD_HEAT_HOT,  /* read twice or more */
};

#endif
