/* upload_expiry.h - aborts the multipart uploads that their clients have abandoned. */
#ifndef SHERD_CLIENT_GATEWAY_S3_API_UPLOAD_EXPIRY_H
#define SHERD_CLIENT_GATEWAY_S3_API_UPLOAD_EXPIRY_H

#include <sherd/sherd.h>
#include <stdatomic.h>

/* Aborts each upload in `ns` (with SHERD_NS_RESERVED) that was begun, and got its last part, at
 * least `idle_ms` ago. It blocks, and returns early once *stop is set. An upload that fails is left
 * for the next call, and the outcome is that of the last failure. */
enum sherd_outcome s3_uploads_expire(struct sherd_client *client, uint32_t ns, uint64_t idle_ms,
                                     const atomic_bool *stop);

#endif
