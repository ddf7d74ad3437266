/* CreateBucket. */
#include <bsd/string.h>

#include "client/gateway/s3/api/handlers.h"
#include "client/gateway/s3/server.h"
#include "client/gateway/s3/store/keys.h"

struct creation {
    struct s3_lookup lookup;
    struct s3_bucket_write write;
    struct s3_bucket bucket;
    bool is_asked_for; /* its ns_name comes from the request, and may be a mere region */
};

static void read_record(struct s3_request *r);
static void use_own_namespace(struct s3_request *r);

static bool may_create(struct s3_request *r, const struct s3_bucket *bucket)
{
    return s3_request_may(r, bucket, SHERD_ROLE_WRITER, http_text(""));
}

static bool check_store(struct s3_request *r, uint32_t ns, const char *name)
{
    struct sherd_ns_rules rules;

    return (sherd_ns_rules(r->client, ns & ~SHERD_NS_RESERVED, &rules) &&
            rules.engine == SHERD_NS_EC && rules.kind == SHERD_NS_STORE && rules.is_ordered) ||
           s3_fail_with(r, S3_INVALID_LOCATION_CONSTRAINT,
                        "Buckets need the namespace '%s' to be an ordered, erasure-coded store.",
                        name);
}

static void reply(struct s3_request *r)
{
    s3_buckets_invalidate();
    s3_reply_empty(r, MHD_HTTP_OK);
    s3_reply_header(r, MHD_HTTP_HEADER_LOCATION, "/%s", r->bucket.name);
}

static void on_written(struct sherd_op *op)
{
    struct s3_request *r = op->context;

    if (op->outcome == SHERD_OK)
        reply(r);
    else if (op->outcome == SHERD_CONFLICT || op->outcome == SHERD_NOT_FOUND)
        read_record(r);
    else
        s3_fail_outcome(r, op->outcome);
}

/* As at Amazon, only a request for the default region succeeds again. That has no location. */
static bool is_repetition(const struct s3_request *r, const struct s3_bucket *present)
{
    const struct s3_xml *location = s3_xml_find(r->xml, "LocationConstraint");

    return (!location || location->text.size == 0) &&
           strcmp(present->ns_name, r->bucket.ns_name) == 0;
}

/* The name of a bucket whose namespace was dropped is free. */
static void on_record(struct s3_lookup *lookup, enum sherd_outcome outcome)
{
    struct s3_request *r = lookup->context;
    struct creation *c = r->state;

    if (outcome == SHERD_OK && is_repetition(r, &lookup->bucket)) {
        reply(r);
    } else if (outcome == SHERD_OK) {
        s3_fail(r, may_create(r, &lookup->bucket) ? S3_BUCKET_ALREADY_OWNED_BY_YOU
                                                  : S3_BUCKET_ALREADY_EXISTS);
    } else if (outcome != SHERD_NOT_FOUND && outcome != SHERD_NO_NAMESPACE) {
        s3_fail_outcome(r, outcome);
    } else if (check_store(r, s3_buckets_ns(r->server->buckets), S3_BUCKETS_NAMESPACE)) {
        lookup->bucket = r->bucket;
        lookup->bucket.id = s3_blob_random_id();
        lookup->bucket.created_ms = sherd_now_ms(r->client);
        c->write.op = (struct sherd_op){.kind = SHERD_OP_CAS, .done = on_written, .context = r};
        s3_request_await(r, s3_buckets_write(r->server->buckets, lookup, &c->write));
    }
}

static void read_record(struct s3_request *r)
{
    struct creation *c = r->state;

    c->lookup = (struct s3_lookup){.done = on_record, .context = r};
    s3_request_await(r, s3_buckets_read(r->server->buckets, r->bucket.name, &c->lookup));
}

static void on_namespace(void *context, enum sherd_outcome outcome)
{
    struct s3_request *r = context;
    struct creation *c = r->state;
    const char *name = c->bucket.ns_name;

    if (outcome == SHERD_NO_NAMESPACE && c->is_asked_for) {
        use_own_namespace(r);
    } else if (!may_create(r, &c->bucket)) {
        s3_fail_with(r, S3_ACCESS_DENIED,
                     "The user %s may not write all keys of the namespace '%s'.", r->login.name,
                     name);
    } else if (outcome == SHERD_NO_NAMESPACE) {
        s3_fail_with(r, S3_INVALID_LOCATION_CONSTRAINT, "There is no namespace '%s'.", name);
    } else if (outcome != SHERD_OK) {
        s3_fail_outcome(r, outcome);
    } else if (check_store(r, c->bucket.ns, name)) {
        memcpy(r->bucket.ns_name, name, sizeof(r->bucket.ns_name));
        read_record(r);
    }
}

static void find_namespace(struct s3_request *r, const char *name, bool is_asked_for)
{
    struct creation *c = r->state;

    c->is_asked_for = is_asked_for;
    strlcpy(c->bucket.ns_name, name, sizeof(c->bucket.ns_name));
    s3_request_await(r, sherd_ns_find_submit(r->client, name, &c->bucket.ns, on_namespace, r));
}

static void use_own_namespace(struct s3_request *r)
{
    struct sherd_user user;

    if (gateway_users_describe(r->gateway, &r->login, &user))
        find_namespace(r, user.ns_count != 0 ? user.ns[0] : r->gateway->ns, false);
    else
        s3_fail(r, S3_ACCESS_DENIED);
}

static void run(struct s3_request *r)
{
    const struct s3_xml *location = s3_xml_find(r->xml, "LocationConstraint");

    if (r->xml && r->xml->child && (r->xml->child != location || location->next))
        s3_fail_with(r, S3_NOT_IMPLEMENTED, "A bucket can be given only a LocationConstraint.");
    else if (location && location->text.size != 0 && location->text.size < SHERD_NS_NAME_SIZE)
        find_namespace(r, location->text.data, true);
    else
        use_own_namespace(r);
}

static void fini(struct s3_request *r)
{
    struct creation *c = r->state;

    gateway_buffer_fini(&c->write.value);
}

const struct s3_handler s3_create_bucket = {.state_size = sizeof(struct creation),
                                            .xml_root = "CreateBucketConfiguration",
                                            .run = run,
                                            .fini = fini};
