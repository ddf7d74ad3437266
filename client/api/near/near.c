/* near.c - the functions of sherd/near.h. The cache itself is in client/engine/near. */
#include <sherd/near.h>

#include "client/api/client.h"

int sherd_near_enable(struct sherd_client *c, const struct sherd_near_options *options)
{
    return sherd_engine_enable_near(sherd_client_engine(c), options);
}

void sherd_near_describe(const struct sherd_client *c, struct sherd_near_stats *out)
{
    sherd_engine_describe_near(sherd_client_engine(c), out);
}
