/* scan.c - the scans that wait, and the acceptance of lost values. They take their pages from a
 * scanner (scanner.h), or from a lister (sherd/list.h) if the keys are wanted in their order. Both
 * use the same probe, so they agree on what is lost. */
#include <errno.h>
#include <sherd/list.h>
#include <sys/param.h>

#include "client/api/client.h"
#include "client/api/completion.h"
#include "client/api/scanner.h"

enum {
    FIRST_PAGE_KEYS = 64, /* many callers stop after a few keys */
    PAGE_KEYS = 1024,
    BATCH_OPS = 16, /* a batch of deletes is on the stack */
};

struct scan {
    struct sherd_client *client;
    struct sherd_scanner *scanner;
    struct sherd_scan_page page;
    enum sherd_outcome outcome; /* so far */
    bool is_over;
    const _Atomic bool *must_stop; /* it may be NULL */
};

/* Returns 0, -ECANCELED, or an error of sherd_engine_poll(). */
static int await_page(const struct scan *s, const bool *is_done)
{
    struct sherd_engine *e = sherd_client_engine(s->client);
    int rc = 0;

    if (!s->must_stop) return sherd_engine_poll_until(e, is_done);
    while (rc >= 0 && !*is_done)
        rc = *s->must_stop ? -ECANCELED : sherd_engine_poll(e, SHERD_POLL_MS);
    return rc < 0 ? rc : 0;
}

/* Calls `take` for each page, until that sets `is_over` or returns a negative errno. */
static int take_pages(struct scan *s, int (*take)(struct scan *s))
{
    struct sherd_engine *e = sherd_client_engine(s->client);
    int rc = sherd_engine_check_poll(e);

    for (size_t count = FIRST_PAGE_KEYS; rc == 0 && !s->is_over; count = PAGE_KEYS) {
        struct sherd_completion page = {0};

        rc = sherd_scan_submit(s->scanner, count, &s->page, sherd_completion_done, &page);
        if (rc == 0) rc = await_page(s, &page.is_done);
        if (rc == 0) rc = take(s);
        /* What a page has met lies behind its keys, so it is nothing to a caller that stopped. */
        if (rc < 0 || s->is_over) break;
        if (page.outcome != SHERD_OK) s->outcome = page.outcome;
        if (page.outcome == SHERD_NO_MEMORY) rc = -ENOMEM;
        s->is_over =
            s->page.position == 0 || (page.outcome != SHERD_OK && page.outcome != SHERD_LOST);
    }
    sherd_scan_end(s->scanner);
    return rc;
}

/* ---- handing keys out ---- */

struct key_scan {
    struct scan scan; /* first */
    bool (*each)(void *context, const struct sherd_scanned *key);
    void *context;
};

static int hand_out(struct scan *s)
{
    struct key_scan *k = (struct key_scan *)s;

    for (size_t i = 0; i < s->page.count && !s->is_over; i++)
        s->is_over = !k->each(k->context, &s->page.keys[i]);
    return 0;
}

/* Returns false if the caller has stopped. */
static bool hand_out_items(const struct key_scan *k, const struct sherd_list_page *page)
{
    for (const struct sherd_list_item *i = page->items; i < page->items + page->count; i++) {
        const struct sherd_scanned key = {
            .key = i->key, .size = i->size, .is_lost = i->is_lost, .is_prefix = i->is_prefix};

        if (!k->each(k->context, &key)) return false;
    }
    return true;
}

/* Sets `is_over`, unless the namespace is not ordered and nothing has been handed out. */
static int list_keys(struct key_scan *k, const struct sherd_scan_options *o)
{
    const struct sherd_list_options options = {
        .ns = o->ns, .prefix = o->prefix, .after = o->after, .delimiter = o->delimiter};
    struct scan *s = &k->scan;
    struct sherd_engine *e = sherd_client_engine(s->client);
    struct sherd_lister *lister = NULL;
    struct sherd_list_page page = {.has_more = true};
    int rc = sherd_engine_check_poll(e);

    if (rc == 0) rc = sherd_list_begin(s->client, &options, &lister);
    for (size_t count = FIRST_PAGE_KEYS; rc == 0 && page.has_more;
         count = MIN(4 * count, SHERD_LIST_PAGE_MAX)) {
        struct sherd_completion end = {0};

        rc = sherd_list_submit(lister, count, &page, sherd_completion_done, &end);
        if (rc == 0) rc = await_page(s, &end.is_done);
        if (rc < 0) break;
        s->is_over |= end.outcome != SHERD_UNSUPPORTED || page.count != 0 || o->delimiter.size != 0;
        /* The keys of a lost partition may lie anywhere, but a failure lies behind the page. */
        if (end.outcome == SHERD_LOST) s->outcome = SHERD_LOST;
        if (!s->is_over || !hand_out_items(k, &page)) break;
        if (end.outcome != SHERD_OK) s->outcome = end.outcome;
        if (end.outcome == SHERD_NO_MEMORY) rc = -ENOMEM;
    }
    sherd_list_end(lister);
    return rc;
}

int sherd_scan_keys_until(struct sherd_client *c, const struct sherd_scan_options *options,
                          const _Atomic bool *must_stop,
                          bool (*each)(void *context, const struct sherd_scanned *key),
                          void *context, enum sherd_outcome *outcome)
{
    struct key_scan k = {
        .scan.client = c, .scan.must_stop = must_stop, .each = each, .context = context};

    if (options->after.size != 0 && !sherd_client_is_key_in(options->ns, options->after))
        return -EINVAL;

    int rc = list_keys(&k, options);

    if (rc == 0 && !k.scan.is_over) rc = sherd_scan_begin(c, options, 0, &k.scan.scanner);
    if (k.scan.scanner) rc = take_pages(&k.scan, hand_out);
    if (rc == 0) *outcome = k.scan.outcome;
    return rc;
}

int sherd_scan_keys(struct sherd_client *c, const struct sherd_scan_options *options,
                    bool (*each)(void *context, const struct sherd_scanned *key), void *context,
                    enum sherd_outcome *outcome)
{
    return sherd_scan_keys_until(c, options, NULL, each, context, outcome);
}

struct value_scan {
    bool (*each)(void *context, struct sherd_bytes key, uint64_t size);
    void *context;
    bool has_left_out;
};

static bool hand_out_value(void *context, const struct sherd_scanned *key)
{
    struct value_scan *v = context;

    if (!key->is_lost) return v->each(v->context, key->key, key->size);
    v->has_left_out = true;
    return true;
}

int sherd_scan(struct sherd_client *c, struct sherd_bytes prefix, struct sherd_bytes after,
               bool (*each)(void *context, struct sherd_bytes key, uint64_t size), void *context,
               enum sherd_outcome *outcome)
{
    const struct sherd_scan_options options = {.prefix = prefix, .after = after};
    struct value_scan v = {.each = each, .context = context};
    int rc = sherd_scan_keys(c, &options, hand_out_value, &v, outcome);

    if (rc == 0 && *outcome == SHERD_OK && v.has_left_out) *outcome = SHERD_LOST;
    return rc;
}

/* ---- deleting what is lost ---- */

struct deletion {
    struct scan scan; /* first */
    size_t count;
    struct sherd_op ops[BATCH_OPS];
    uint64_t deleted;
};

/* Unlike sherd_run_all(), this takes the keys of chunks. 0, or a negative errno. */
static int run_batch(struct deletion *d)
{
    struct sherd_client *c = d->scan.client;
    size_t submitted = 0;
    int first = 0;

    while (submitted < d->count &&
           (first = sherd_engine_submit(sherd_client_engine(c), &d->ops[submitted])) == 0)
        submitted++;
    for (size_t i = 0; i < submitted; i++) {
        int rc = sherd_client_wait(c, &d->ops[i]);

        if (first == 0) first = rc;
    }
    return first;
}

static int flush_deletes(struct deletion *d)
{
    int rc = run_batch(d);

    for (size_t i = 0; rc == 0 && i < d->count; i++) {
        const struct sherd_op *op = &d->ops[i];

        /* With CONFLICT and NOT_FOUND, somebody else has written or deleted the key meanwhile. */
        if (op->outcome == SHERD_OK) {
            d->deleted += sherd_client_is_key_in(op->ns, op->key);
        } else if (op->outcome != SHERD_CONFLICT && op->outcome != SHERD_NOT_FOUND) {
            /* LOST again means that the marker is not the one that was listed. */
            d->scan.outcome = op->outcome == SHERD_LOST ? SHERD_CONFLICT : op->outcome;
            d->scan.is_over = true;
        }
    }
    d->count = 0;
    return rc;
}

/* The marker of a lost chunk goes too, or the nodes would count it until they collect the chunks of
 * its value. A chunk that is absent makes its value as lost as the marker did. */
static int delete_lost_keys(struct scan *s)
{
    struct deletion *d = (struct deletion *)s;
    int rc = 0;

    for (size_t i = 0; rc == 0 && i < s->page.count && !s->is_over; i++) {
        if (!s->page.keys[i].is_lost) continue;
        d->ops[d->count++] = (struct sherd_op){.kind = SHERD_OP_REMOVE,
                                               .ns = sherd_scanner_namespace(s->scanner),
                                               .key = s->page.keys[i].key,
                                               .expect = sherd_scanner_versions(s->scanner)[i],
                                               .use_expect = true,
                                               .skip_origin = true};
        if (d->count == BATCH_OPS) rc = flush_deletes(d);
    }
    return rc < 0 ? rc : flush_deletes(d);
}

int sherd_delete_lost(struct sherd_client *c, uint32_t ns, uint64_t *deleted,
                      enum sherd_outcome *outcome)
{
    const struct sherd_scan_options options = {.ns = ns};
    struct deletion d = {.scan.client = c};
    int rc = sherd_scan_begin(c, &options, 0, &d.scan.scanner);

    if (rc == 0) {
        sherd_scanner_include_chunks(d.scan.scanner);
        rc = take_pages(&d.scan, delete_lost_keys);
    }
    if (rc == 0) *outcome = d.scan.outcome;
    *deleted = d.deleted;
    return rc;
}
