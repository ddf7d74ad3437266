/* ListBuckets shows the buckets in the user's namespaces. A continuation token is the name of the
 * last bucket that was shown. */
#include <sherd/list.h>
#include <string.h>

#include "client/gateway/s3/api/handlers.h"
#include "client/gateway/s3/server.h"
#include "client/gateway/s3/store/keys.h"

enum { PAGE = 256, BUCKETS_MAX = 10000 };

struct listing {
    struct sherd_user user;
    uint32_t ns;
    struct sherd_lister *lister;
    struct sherd_list_page page;
    struct s3_lookup lookups[PAGE]; /* those of buckets that are gone have no context */
    size_t pending;
    enum sherd_outcome outcome;
    uint64_t room; /* for more buckets */
    char last[S3_BUCKET_NAME_SIZE];
    struct gateway_buffer xml;
};

static void on_page(void *context, enum sherd_outcome outcome);

static void reply(struct s3_request *r, bool has_more)
{
    struct listing *l = r->state;
    struct sherd_bytes prefix = s3_request_parameter(r, "prefix");

    s3_xml_close(&l->xml, "Buckets");
    if (has_more) s3_xml_text(&l->xml, "ContinuationToken", l->last);
    if (prefix.data) s3_xml_bytes(&l->xml, "Prefix", prefix);
    s3_xml_close(&l->xml, "ListAllMyBucketsResult");
    s3_reply_xml(r, &l->xml);
}

static void add_page(struct s3_request *r)
{
    struct listing *l = r->state;

    for (size_t i = 0; i < l->page.count; i++) {
        const struct s3_bucket *bucket = &l->lookups[i].bucket;

        if (!l->lookups[i].context || !sherd_user_may(&l->user, SHERD_ROLE_READER, bucket->ns_name))
            continue;
        if (l->room-- == 0) {
            reply(r, true);
            return;
        }
        memcpy(l->last, bucket->name, sizeof(l->last));
        s3_xml_open(&l->xml, "Bucket");
        s3_xml_text(&l->xml, "Name", bucket->name);
        s3_xml_time(&l->xml, "CreationDate", bucket->created_ms);
        s3_xml_close(&l->xml, "Bucket");
    }
    if (l->page.has_more)
        s3_request_await(r, sherd_list_submit(l->lister, PAGE, &l->page, on_page, r));
    else
        reply(r, false);
}

static void end_one(struct s3_request *r)
{
    struct listing *l = r->state;

    if (--l->pending != 0) return;
    if (l->outcome == SHERD_OK)
        add_page(r);
    else
        s3_fail_outcome(r, l->outcome);
}

static void on_record(struct s3_lookup *lookup, enum sherd_outcome outcome)
{
    struct s3_request *r = lookup->context;
    struct listing *l = r->state;

    if (outcome == SHERD_NOT_FOUND || outcome == SHERD_NO_NAMESPACE)
        lookup->context = NULL;
    else if (outcome != SHERD_OK)
        l->outcome = outcome;
    end_one(r);
}

static void on_page(void *context, enum sherd_outcome outcome)
{
    struct s3_request *r = context;
    struct listing *l = r->state;

    l->outcome = outcome;
    l->pending = 1;
    for (size_t i = 0; l->outcome == SHERD_OK && i < l->page.count; i++) {
        struct sherd_bytes key = l->page.items[i].key;
        char name[S3_BUCKET_NAME_SIZE] = "";

        l->lookups[i] = (struct s3_lookup){.done = on_record};
        if (key.size > sizeof(name)) continue;
        memcpy(name, (const char *)key.data + 1, key.size - 1);
        l->lookups[i].context = r;
        if (s3_buckets_read(r->server->buckets, name, &l->lookups[i]) == 0)
            l->pending++;
        else
            l->outcome = SHERD_NO_MEMORY;
    }
    end_one(r);
}

static const char *text_of(struct s3_request *r, const char *name)
{
    struct sherd_bytes value = s3_request_parameter(r, name);

    return value.data ? value.data : "";
}

static void on_namespace(void *context, enum sherd_outcome outcome)
{
    struct s3_request *r = context;
    struct listing *l = r->state;
    struct s3_key prefix, after;
    struct sherd_list_options options = {
        .ns = l->ns | SHERD_NS_RESERVED,
        .prefix = s3_key_bucket(&prefix, text_of(r, "prefix")),
        .after = s3_key_bucket(&after, text_of(r, "continuation-token"))};

    if (outcome != SHERD_OK) {
        s3_fail_outcome(r, outcome);
        return;
    }

    int rc = sherd_list_begin(r->client, &options, &l->lister);
    s3_request_await(r, rc < 0 ? rc : sherd_list_submit(l->lister, PAGE, &l->page, on_page, r));
}

static bool check_name(struct s3_request *r, const char *parameter)
{
    return s3_request_parameter(r, parameter).size < S3_BUCKET_NAME_SIZE ||
           s3_fail_with(r, S3_INVALID_ARGUMENT, "%s is longer than a bucket's name.", parameter);
}

static void run(struct s3_request *r)
{
    struct listing *l = r->state;

    l->room = UINT64_MAX;
    if (!s3_request_number(r, "max-buckets", 1, BUCKETS_MAX, &l->room) ||
        !check_name(r, "prefix") || !check_name(r, "continuation-token"))
        return;
    if (!gateway_users_describe(r->gateway, &r->login, &l->user)) {
        s3_fail(r, S3_ACCESS_DENIED);
        return;
    }
    s3_xml_begin(&l->xml, "ListAllMyBucketsResult");
    s3_xml_owner(&l->xml, "Owner");
    s3_xml_open(&l->xml, "Buckets");
    s3_request_await(
        r, sherd_ns_find_submit(r->client, S3_BUCKETS_NAMESPACE, &l->ns, on_namespace, r));
}

static void fini(struct s3_request *r)
{
    struct listing *l = r->state;

    sherd_list_end(l->lister);
    gateway_buffer_fini(&l->xml);
}

const struct s3_handler s3_list_buckets = {
    .state_size = sizeof(struct listing), .run = run, .fini = fini};
