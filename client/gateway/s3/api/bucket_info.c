/* HeadBucket, GetBucketLocation and GetBucketVersioning. */
#include <string.h>

#include "client/gateway/s3/api/handlers.h"
#include "client/gateway/s3/buckets.h"

/* A bucket's namespace stands for its region. An empty location stands for S3's default region. */
static const char *location_of(const struct s3_bucket *bucket)
{
    return strcmp(bucket->ns_name, S3_BUCKETS_NAMESPACE) != 0 ? bucket->ns_name : "";
}

static void reply_head(struct s3_request *r)
{
    const char *location = location_of(&r->bucket);

    s3_reply_empty(r, MHD_HTTP_OK);
    s3_reply_header(r, "x-amz-bucket-region", "%s", *location != '\0' ? location : "us-east-1");
}

static void reply_location(struct s3_request *r)
{
    struct gateway_buffer xml = {0};

    s3_xml_begin(&xml, "LocationConstraint");
    gateway_buffer_add_text(&xml, location_of(&r->bucket));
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
