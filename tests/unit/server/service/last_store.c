#include "tests/unit/server/service/last_store.h"

struct sherd_store *last_store;

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker makes these names */
int __real_sherd_store_memory_open(uint64_t bytes_max, struct sherd_store **out);
int __wrap_sherd_store_memory_open(uint64_t bytes_max, struct sherd_store **out);

int __wrap_sherd_store_memory_open(uint64_t bytes_max, struct sherd_store **out)
{
    int rc = __real_sherd_store_memory_open(bytes_max, out);

    last_store = rc == 0 ? *out : NULL;
    return rc;
}
/* NOLINTEND(bugprone-reserved-identifier) */
