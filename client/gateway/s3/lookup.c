/* Finds a request's buckets, and confirms that a cached one still exists.
 *
 * DeleteBucket marks the record, waits for all leases to end, finds the bucket empty, and removes
 * the record if it is unchanged. A writer stores first. If it then has a lease, or reads the record
 * and finds no mark, a later check will see the object. If there is one, the writer clears it,
 * which makes the removal fail. */
#include <stdlib.h>
#include <string.h>

#include "client/gateway/s3/server.h"
#include "client/gateway/s3/store/commit.h"

static void read_bucket(struct s3_request *r, const char *name,
                        void (*done)(struct s3_lookup *lookup, enum sherd_outcome outcome))
{
    struct s3_lookup *lookup = &s3_exchange_of(r)->lookup;

    lookup->done = done;
    lookup->context = r;
    s3_request_await(r, s3_buckets_read(r->server->buckets, name, lookup));
}

static void go_on(struct s3_request *r)
{
    s3_request_resume(r);
    s3_exchange_of(r)->next(r);
}

static void on_found(struct s3_lookup *lookup, enum sherd_outcome outcome)
{
    struct s3_request *r = lookup->context;

    if (outcome != SHERD_OK) {
        s3_fail_outcome(r, outcome == SHERD_NOT_FOUND ? SHERD_NO_NAMESPACE : outcome);
        return;
    }
    *s3_exchange_of(r)->found = lookup->bucket;
    go_on(r);
}

void s3_request_find_bucket(struct s3_request *r, struct sherd_bytes name, struct s3_bucket *out,
                            s3_step_fn *next)
{
    struct s3_exchange *e = s3_exchange_of(r);
    char text[S3_BUCKET_NAME_SIZE] = "";

    if (!s3_bucket_is_name(name)) {
        s3_fail(r, S3_INVALID_BUCKET_NAME);
        return;
    }
    memcpy(text, name.data, name.size);

    /* The source of a copy is never confirmed, so it is not taken from the cache. */
    const struct s3_bucket *cached =
        out == &r->bucket ? s3_buckets_cached(r->server->buckets, text) : NULL;
    if (cached) {
        *out = *cached;
        next(r);
        return;
    }
    e->found = out;
    e->next = next;
    read_bucket(r, text, on_found);
}

/* Confirming */

static void on_confirmed(struct s3_lookup *lookup, enum sherd_outcome outcome);

static void on_reopened(struct sherd_op *op)
{
    struct s3_request *r = op->context;
    struct s3_bucket_write *write = (struct s3_bucket_write *)op;
    enum sherd_outcome outcome = op->outcome;

    gateway_buffer_fini(&write->value);
    free(write);
    if (outcome == SHERD_OK)
        go_on(r);
    else if (outcome == SHERD_CONFLICT || outcome == SHERD_NOT_FOUND)
        read_bucket(r, r->bucket.name, on_confirmed);
    else
        s3_fail_outcome(r, SHERD_UNCERTAIN);
}

static void reopen(struct s3_request *r, struct s3_lookup *lookup)
{
    struct s3_bucket_write *write = calloc(1, sizeof(*write));

    lookup->bucket.is_closing = false;
    if (write) {
        write->op = (struct sherd_op){.kind = SHERD_OP_CAS, .done = on_reopened, .context = r};
        if (s3_buckets_write(r->server->buckets, lookup, write) == 0) return;
        gateway_buffer_fini(&write->value);
    }
    free(write);
    s3_fail_outcome(r, SHERD_UNCERTAIN);
}

static void report_gone(struct s3_request *r)
{
    const struct s3_lookup *lookup = &s3_exchange_of(r)->lookup;

    if (lookup->bucket.id == r->bucket.id)
        s3_fail(r, S3_NO_SUCH_BUCKET);
    else
        s3_fail_with(r, S3_SERVICE_UNAVAILABLE, "The bucket was made anew. Try again.");
}

static void on_removed(struct s3_commit *commit, enum sherd_outcome outcome)
{
    (void)outcome;
    report_gone(commit->context);
    free(commit);
}

/* Nobody could ever delete an object that was stored in a bucket which is gone. */
static void remove_orphan(struct s3_request *r)
{
    struct s3_commit *commit = calloc(1, sizeof(*commit));

    if (commit) {
        commit->place = (struct s3_place){
            .client = r->client, .ns = r->bucket.ns, .bucket = r->bucket.id, .key = r->key};
        commit->done = on_removed;
        commit->context = r;
        if (s3_commit_submit(commit) == 0) return;
    }
    free(commit);
    report_gone(r);
}

static void on_confirmed(struct s3_lookup *lookup, enum sherd_outcome outcome)
{
    struct s3_request *r = lookup->context;
    bool stores = s3_exchange_of(r)->route->flags & S3_ROUTE_STORES;

    if (outcome == SHERD_NOT_FOUND) lookup->bucket.id = r->bucket.id;
    if (outcome != SHERD_OK && outcome != SHERD_NOT_FOUND)
        s3_fail_outcome(r, stores && outcome != SHERD_NO_NAMESPACE ? SHERD_UNCERTAIN : outcome);
    else if (outcome == SHERD_NOT_FOUND || lookup->bucket.id != r->bucket.id)
        (stores ? remove_orphan : report_gone)(r);
    else if (stores && lookup->bucket.is_closing)
        reopen(r, lookup);
    else
        go_on(r);
}

void s3_request_confirm_bucket(struct s3_request *r, s3_step_fn *next)
{
    struct s3_exchange *e = s3_exchange_of(r);

    e->next = next;
    if ((e->route->flags & S3_ROUTE_STORES) && s3_buckets_has_lease(r->server->buckets, &r->bucket))
        go_on(r);
    else
        read_bucket(r, r->bucket.name, on_confirmed);
}
