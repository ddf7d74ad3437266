/* DeleteBucket. lookup.c explains why no acknowledged object is lost with the bucket.
 *
 * A mark that stays, because the bucket is not empty or the gateway died, does no harm: the next
 * writer clears it. Unfinished uploads do not keep a bucket, and are aborted when they expire. */
#include <sherd/list.h>

#include "client/gateway/s3/api/handlers.h"
#include "client/gateway/s3/server.h"
#include "client/gateway/s3/store/keys.h"

enum { ATTEMPTS_MAX = 8 };

struct deletion {
    struct s3_lookup lookup;
    struct s3_bucket_write write;
    struct sherd_lister *lister;
    struct sherd_list_page page;
    uint64_t closed_ms; /* when all leases have ended */
    unsigned attempts;
};

static void run(struct s3_request *r);

/* Returns whether the write has succeeded. Otherwise it begins again or replies. */
static bool check_write(struct sherd_op *op)
{
    if (op->outcome == SHERD_CONFLICT || op->outcome == SHERD_NOT_FOUND)
        run(op->context);
    else if (op->outcome != SHERD_OK)
        s3_fail_outcome(op->context, op->outcome);
    else
        return true;
    return false;
}

static void write_record(struct s3_request *r, enum sherd_op_kind kind,
                         void (*done)(struct sherd_op *op))
{
    struct deletion *d = r->state;

    d->write.op = (struct sherd_op){.kind = kind, .done = done, .context = r};
    s3_request_await(r, s3_buckets_write(r->server->buckets, &d->lookup, &d->write));
}

static void on_removed(struct sherd_op *op)
{
    s3_buckets_invalidate();
    if (check_write(op)) s3_reply_empty(op->context, MHD_HTTP_NO_CONTENT);
}

static void on_page(void *context, enum sherd_outcome outcome)
{
    struct s3_request *r = context;
    struct deletion *d = r->state;

    if (outcome != SHERD_OK)
        s3_fail_outcome(r, outcome);
    else if (d->page.count != 0)
        s3_fail(r, S3_BUCKET_NOT_EMPTY);
    else
        write_record(r, SHERD_OP_REMOVE, on_removed);
}

static bool is_closed(struct web_request *web)
{
    const struct deletion *d = ((struct s3_request *)web)->state;

    return gateway_now_ms() >= d->closed_ms;
}

static void check_emptiness(struct web_request *web)
{
    struct s3_request *r = (struct s3_request *)web;
    struct deletion *d = r->state;
    struct s3_key key;
    struct sherd_list_options options = {.ns = r->bucket.ns,
                                         .prefix = s3_key_head(&key, r->bucket.id, http_text(""))};

    sherd_list_end(d->lister);
    d->lister = NULL;

    int rc = sherd_list_begin(r->client, &options, &d->lister);
    s3_request_await(r, rc < 0 ? rc : sherd_list_submit(d->lister, 1, &d->page, on_page, r));
}

static void await_leases(struct s3_request *r)
{
    struct deletion *d = r->state;

    d->closed_ms = gateway_now_ms() + S3_BUCKET_CLOSING_MS;
    web_request_poll(&r->web, is_closed, check_emptiness);
}

static void on_marked(struct sherd_op *op)
{
    struct s3_request *r = op->context;
    struct deletion *d = r->state;

    if (!check_write(op)) return;
    d->lookup.version = op->result.version;
    await_leases(r);
}

static void on_record(struct s3_lookup *lookup, enum sherd_outcome outcome)
{
    struct s3_request *r = lookup->context;

    if (outcome != SHERD_OK) {
        s3_fail_outcome(r, outcome == SHERD_NOT_FOUND ? SHERD_NO_NAMESPACE : outcome);
        return;
    }
    r->bucket = lookup->bucket;
    lookup->bucket.is_closing = true;
    if (!s3_request_may(r, &r->bucket, SHERD_ROLE_WRITER, http_text("")))
        s3_fail(r, S3_ACCESS_DENIED);
    else if (r->bucket.is_closing)
        await_leases(r);
    else
        write_record(r, SHERD_OP_CAS, on_marked);
}

static void run(struct s3_request *r)
{
    struct deletion *d = r->state;

    d->lookup = (struct s3_lookup){.done = on_record, .context = r};
    if (d->attempts++ == ATTEMPTS_MAX)
        s3_fail(r, S3_OPERATION_ABORTED);
    else
        s3_request_await(r, s3_buckets_read(r->server->buckets, r->bucket.name, &d->lookup));
}

static void fini(struct s3_request *r)
{
    struct deletion *d = r->state;

    sherd_list_end(d->lister);
    gateway_buffer_fini(&d->write.value);
}

const struct s3_handler s3_delete_bucket = {
    .state_size = sizeof(struct deletion), .run = run, .fini = fini};
