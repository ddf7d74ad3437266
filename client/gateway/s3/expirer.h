/* expirer.h - the thread that aborts abandoned multipart uploads. The servers then free them. */
#ifndef SHERD_CLIENT_GATEWAY_S3_EXPIRER_H
#define SHERD_CLIENT_GATEWAY_S3_EXPIRER_H

#include "client/gateway/core/loop.h"

struct s3_expirer;

/* Returns NULL after it has logged the reason. */
struct s3_expirer *s3_expirer_start(const struct gateway *gateway);

/* Waits for the operations that are under way. NULL is allowed. */
void s3_expirer_stop(struct s3_expirer *expirer);

#endif
