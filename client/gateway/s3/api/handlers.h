/* handlers.h - the handlers of S3's operations. routes.c says which request each one gets. */
#ifndef SHERD_CLIENT_GATEWAY_S3_API_HANDLERS_H
#define SHERD_CLIENT_GATEWAY_S3_API_HANDLERS_H

#include "client/gateway/s3/request.h"

extern const struct s3_handler s3_list_buckets, s3_create_bucket, s3_delete_bucket, s3_head_bucket,
    s3_get_bucket_location, s3_get_bucket_versioning;

/* s3_get_object also serves HEAD. */
extern const struct s3_handler s3_put_object, s3_get_object, s3_copy_object, s3_delete_object,
    s3_get_object_tagging;

/* These name no key in their path, so they check the user's prefix with s3_request_may(). */
extern const struct s3_handler s3_delete_objects, s3_list_objects, s3_list_objects_v2,
    s3_list_object_versions, s3_list_multipart_uploads;

extern const struct s3_handler s3_create_multipart_upload, s3_upload_part, s3_upload_part_copy,
    s3_complete_multipart_upload, s3_abort_multipart_upload, s3_list_parts;

#endif
