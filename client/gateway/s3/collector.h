/* collector.h - the thread that frees the space of replaced, deleted and unfinished objects.
 *
 * Every few seconds it goes through the claims of each namespace that can hold buckets. Less often
 * it aborts abandoned uploads. When there is nothing to do, a round costs one listing a namespace.
 */
#ifndef SHERD_CLIENT_GATEWAY_S3_COLLECTOR_H
#define SHERD_CLIENT_GATEWAY_S3_COLLECTOR_H

#include "client/gateway/core/loop.h"

struct s3_collector;

/* Returns NULL after it has logged the reason. */
struct s3_collector *s3_collector_start(const struct gateway *gateway);

/* Waits for the operations that are under way. NULL is allowed. */
void s3_collector_stop(struct s3_collector *collector);

#endif
