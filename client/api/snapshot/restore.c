/* restore.c - sherd_backup_verify() and sherd_restore(), which both read an archive from its
 * beginning to its end. */
#include <bsd/string.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "client/api/snapshot/loader.h"
#include "client/api/snapshot/targets.h"

struct pass {
    struct sherd_ledger ledger;
    struct sherd_archive_reader reader;
    uint16_t ns; /* of the last key, and so of the parts that follow it */
    /* Only of a restore. */
    struct sherd_targets *targets;
    struct sherd_loader *loader;
    unsigned void_begins; /* so many are known to be followed by another */
};

static int begin_keys(struct pass *p)
{
    const struct sherd_archive_reader *r = &p->reader;
    int rc = 0;

    if (r->begins == 1) {
        for (uint16_t i = 0; i < r->ns_count; i++)
            p->ledger.report->namespaces +=
                sherd_ledger_is_chosen(&p->ledger, r->namespaces[i].name);
        rc = sherd_ledger_check_names(&p->ledger, r->namespaces, r->ns_count, "archive");
    }
    if (rc < 0 || !p->loader) return rc;
    if (r->begins == 1) return sherd_targets_prepare(p->targets, r->namespaces, r->ns_count);
    sherd_loader_fini(p->loader);
    return p->loader->has_written ? sherd_targets_empty(p->targets) : 0;
}

static int end_keys(struct pass *p)
{
    if (!p->loader) return 0;

    int rc = sherd_loader_finish(p->loader);

    return rc < 0 ? rc : sherd_targets_finish(p->targets, p->reader.namespaces, p->reader.ns_count);
}

static int take_key(struct pass *p, const struct sherd_archive_record *record)
{
    if (record->kind != SHERD_ARCHIVE_PART && record->kind != SHERD_ARCHIVE_CANCEL)
        p->ns = record->ns;

    const char *name = p->reader.namespaces[p->ns].name;

    if (p->reader.begins <= p->void_begins || !sherd_ledger_is_chosen(&p->ledger, name)) return 0;
    sherd_ledger_count(&p->ledger, record, name);
    return p->loader ? sherd_loader_take(p->loader, p->targets->numbers[p->ns], name, record) : 0;
}

static int take_record(struct pass *p, const struct sherd_archive_record *record)
{
    switch (record->kind) {
    case SHERD_ARCHIVE_NAMESPACE: return 0;
    case SHERD_ARCHIVE_CHANGES: sherd_ledger_count(&p->ledger, record, NULL); return 0;
    case SHERD_ARCHIVE_BEGIN: sherd_ledger_count(&p->ledger, record, NULL); return begin_keys(p);
    case SHERD_ARCHIVE_END: sherd_ledger_count(&p->ledger, record, NULL); return end_keys(p);
    default: return take_key(p, record);
    }
}

static int run_pass(struct pass *p)
{
    struct sherd_archive_report *report = p->ledger.report;
    struct sherd_archive_record record = {0};
    int rc = 0;

    *report = (struct sherd_archive_report){0};
    p->reader.fd = p->ledger.options->fd;
    while (rc == 0 && record.kind != SHERD_ARCHIVE_END) {
        rc = sherd_archive_read(&p->reader, &record);
        if (rc == 0) rc = take_record(p, &record);
    }
    if (p->reader.error)
        (void)snprintf(report->error, sizeof(report->error), "the archive %s (at byte %llu)",
                       p->reader.error, (unsigned long long)p->reader.offset);
    sherd_archive_reader_fini(&p->reader);
    return sherd_ledger_end(&p->ledger, rc);
}

int sherd_backup_verify(const struct sherd_archive_options *options,
                        struct sherd_archive_report *report)
{
    struct pass p = {
        .ledger = {.options = options, .report = report}
    };

    return run_pass(&p);
}

/* Checks an archive that can be read twice. Its notices would come twice, so they are left out.
 * Returns 1 if the restore may go on, and otherwise what that is to return. */
static int check_first(struct pass *restore)
{
    struct sherd_archive_options options = *restore->ledger.options;
    struct pass p = {
        .ledger = {.options = &options, .report = restore->ledger.report}
    };
    off_t start = lseek(options.fd, 0, SEEK_CUR);

    if (start < 0) return 1;
    options.notice = NULL;

    int rc = run_pass(&p);

    if (rc < 0 || !p.ledger.report->is_complete) return rc;
    p.ledger.report->is_complete = false;
    restore->void_begins = p.reader.begins - 1;
    return lseek(options.fd, start, SEEK_SET) < 0 ? -errno : 1;
}

static void tell_partial(struct sherd_archive_report *report, int rc)
{
    if (report->error[0] == '\0' && rc < 0)
        (void)snprintf(report->error, sizeof(report->error), "%s", strerror(-rc));
    else if (report->error[0] == '\0')
        (void)snprintf(report->error, sizeof(report->error), "a write ended with %s",
                       sherd_outcome_name(report->outcome));
    strlcat(report->error, "; only a part was restored: delete its keys before you try again",
            sizeof(report->error));
}

int sherd_restore(struct sherd_client *c, const struct sherd_archive_options *options,
                  struct sherd_archive_report *report)
{
    struct pass p = {
        .ledger = {.options = options, .report = report}
    };
    struct sherd_targets targets = {.client = c, .ledger = &p.ledger};

    *report = (struct sherd_archive_report){0};

    int rc = check_first(&p);

    if (rc <= 0) return rc;
    p.targets = &targets;
    p.loader = calloc(1, sizeof(*p.loader));
    if (!p.loader) return -ENOMEM;
    p.loader->client = c;
    p.loader->ledger = &p.ledger;
    rc = run_pass(&p);
    if (!report->is_complete && p.loader->has_written) tell_partial(report, rc);
    sherd_loader_fini(p.loader);
    free(p.loader);
    return rc;
}
