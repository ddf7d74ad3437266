/* collection.h - settles one claim (store/claim.h): if it is due, frees the pieces under it that
 * the object's head does not name. Any number of gateways may do so at once. */
#ifndef SHERD_CLIENT_GATEWAY_S3_COLLECTION_H
#define SHERD_CLIENT_GATEWAY_S3_COLLECTION_H

#include <sherd/sherd.h>

struct s3_collection;

/* It serves for one claim after another. NULL: no memory. */
struct s3_collection *s3_collection_new(struct sherd_client *client);

/* It must not be busy. NULL is allowed. */
void s3_collection_free(struct s3_collection *c);

/* Copies the claim's key. The work goes on in sherd_poll(). After a failure, the claim stays. */
void s3_collection_begin(struct s3_collection *c, uint32_t ns, struct sherd_bytes key);

/* Makes it end after the operations that are under way. */
void s3_collection_cancel(struct s3_collection *c);

bool s3_collection_is_busy(const struct s3_collection *c);

#endif
