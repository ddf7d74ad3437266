#include "client/gateway/core/flush.h"

#include <stdlib.h>

#include "client/gateway/core/databases.h"

enum { PAGE_KEYS = 256 };

struct deletion {
    struct gateway_job job;
    struct gateway_key key;
    struct flush *flush;
};

struct flush {
    struct gateway_jobs *jobs;
    struct gateway_sender *sender;
    struct sherd_scanner *scanner;
    struct sherd_scan_page page;
    struct deletion *deletions;
    struct sherd_client *client;
    size_t pending;
    bool spares_marked;
    enum sherd_outcome outcome;
    sherd_done_fn *done;
    void *context;
};

static void on_page(void *context, enum sherd_outcome outcome);

static void go_on(struct flush *f)
{
    free(f->deletions);
    f->deletions = NULL;
    if (f->outcome == SHERD_OK && f->page.position != 0) {
        if (sherd_scan_submit(f->scanner, PAGE_KEYS, &f->page, on_page, f) == 0) return;
        f->outcome = SHERD_NO_MEMORY;
    }
    sherd_scan_end(f->scanner);
    f->done(f->context, f->outcome);
    free(f);
}

static bool delete_item(struct gateway_job *job)
{
    gateway_item_delete(job->keys[0].item);
    return true;
}

static void on_deleted(struct gateway_job *job, enum sherd_outcome outcome)
{
    struct flush *f = ((struct deletion *)job)->flush;

    if (f->outcome == SHERD_OK && !job->is_overtaken) f->outcome = outcome;
    if (--f->pending == 0) go_on(f);
}

static void on_page(void *context, enum sherd_outcome outcome)
{
    struct flush *f = context;
    struct sherd_ns_rules rules;

    /* It would delete from the origin whichever keys happen to be cached. */
    if (sherd_ns_rules(f->client, 0, &rules) && rules.write != SHERD_NS_WRITE_NONE)
        outcome = SHERD_UNSUPPORTED;
    f->outcome = outcome;
    if (outcome == SHERD_OK && f->page.count != 0) {
        f->deletions = calloc(f->page.count, sizeof(*f->deletions));
        if (!f->deletions) f->outcome = SHERD_NO_MEMORY;
    }
    for (size_t i = 0; f->deletions && i < f->page.count; i++) {
        struct deletion *d = &f->deletions[i];

        if (f->spares_marked && gateway_database_is_marked(f->page.keys[i].key)) continue;
        /* With a look first, the delete is conditional, which works on full nodes too. */
        d->key = (struct gateway_key){.key = f->page.keys[i].key, .need = GATEWAY_NEED_META};
        d->job = (struct gateway_job){.keys = &d->key,
                                      .key_count = 1,
                                      .sender = f->sender,
                                      .run = delete_item,
                                      .done = on_deleted};
        d->flush = f;
        f->pending++;
        gateway_jobs_submit(f->jobs, &d->job);
    }
    if (f->pending == 0) go_on(f);
}

bool gateway_flush(struct gateway_connection *c, int database, sherd_done_fn *done, void *context)
{
    struct gateway_thread *thread = gateway_connection_thread(c);
    struct flush *f = calloc(1, sizeof(*f));
    char prefix[GATEWAY_DATABASE_PREFIX_SIZE];
    struct sherd_scan_options options = {.prefix.data = prefix};

    if (!f) return false;
    *f = (struct flush){.jobs = thread->jobs,
                        .sender = gateway_connection_sender(c),
                        .client = gateway_loop_client(thread->loop),
                        .spares_marked = database == 0,
                        .done = done,
                        .context = context};
    if (database > 0) options.prefix.size = gateway_database_prefix((unsigned)database, prefix);
    if (sherd_scan_begin(f->client, &options, 0, &f->scanner) == 0 &&
        sherd_scan_submit(f->scanner, PAGE_KEYS, &f->page, on_page, f) == 0)
        return true;
    sherd_scan_end(f->scanner);
    free(f);
    return false;
}
