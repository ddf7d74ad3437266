/* HeadBucket, GetBucketLocation and GetBucketVersioning. */
#include <string.h>

#include "client/gateway/s3/api/handlers.h"
#include "client/gateway/s3/buckets.h"

static void reply_head(struct s3_request *r) { s3_reply_empty(r, MHD_HTTP_OK); }

/* An empty location stands for S3's default region. */
static void reply_location(struct s3_request *r)
{
    struct gateway_buffer xml = {0};

    s3_xml_begin(&xml, "LocationConstraint");
    if (strcmp(r->bucket.ns_name, S3_BUCKETS_NAMESPACE) != 0)
        gateway_buffer_add_text(&xml, r->bucket.ns_name);
    s3_xml_close(&xml, "LocationConstraint");
    s3_reply_xml(r, &xml);
}

/* A configuration without a status says that versioning was never enabled. */
static void reply_versioning(struct s3_request *r)
{
    struct gateway_buffer xml = {0};

    s3_xml_begin(&xml, "VersioningConfiguration");
    s3_xml_close(&xml, "VersioningConfiguration");
    s3_reply_xml(r, &xml);
}

static void run_head(struct s3_request *r) { s3_request_confirm_bucket(r, reply_head); }

static void run_location(struct s3_request *r) { s3_request_confirm_bucket(r, reply_location); }

static void run_versioning(struct s3_request *r) { s3_request_confirm_bucket(r, reply_versioning); }

const struct s3_handler s3_head_bucket = {.run = run_head};
const struct s3_handler s3_get_bucket_location = {.run = run_location};
const struct s3_handler s3_get_bucket_versioning = {.run = run_versioning};
