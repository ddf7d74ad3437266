/* last_store.h - lets a test reach the memory store that a service has opened, to replace its
 * functions. Link with --wrap=sherd_store_memory_open. */
#ifndef SHERD_TESTS_UNIT_SERVER_SERVICE_LAST_STORE_H
#define SHERD_TESTS_UNIT_SERVER_SERVICE_LAST_STORE_H

#include "server/store/store.h"

extern struct sherd_store *last_store;

#endif
