#include "client/gateway/s3/api/handlers.h"

static void run(struct s3_request *r) { s3_fail(r, S3_NOT_IMPLEMENTED); }

__attribute__((weak)) const struct s3_handler s3_complete_multipart_upload = {.run = run};
__attribute__((weak)) const struct s3_handler s3_list_parts = {.run = run};
__attribute__((weak)) const struct s3_handler s3_upload_part_copy = {.run = run};
__attribute__((weak)) const struct s3_handler s3_upload_part = {.run = run};
__attribute__((weak)) const struct s3_handler s3_create_multipart_upload = {.run = run};
__attribute__((weak)) const struct s3_handler s3_abort_multipart_upload = {.run = run};
__attribute__((weak)) const struct s3_handler s3_delete_object = {.run = run};
__attribute__((weak)) const struct s3_handler s3_list_multipart_uploads = {.run = run};
__attribute__((weak)) const struct s3_handler s3_list_object_versions = {.run = run};
__attribute__((weak)) const struct s3_handler s3_list_objects_v2 = {.run = run};
__attribute__((weak)) const struct s3_handler s3_list_objects = {.run = run};
__attribute__((weak)) const struct s3_handler s3_delete_objects = {.run = run};
