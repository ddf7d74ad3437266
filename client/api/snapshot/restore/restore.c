/* restore.c - sherd_backup_verify() and sherd_restore(), which read an archive from its beginning
 * to its end, once or several times. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "client/api/snapshot/restore/one_bucket.h"
#include "client/api/snapshot/restore/reinstate.h"

struct restore;

/* What one reading of the archive does. Each function may be nullptr. */
struct steps {
    int (*begin)(struct restore *r); /* at each BEGIN */
    /* Takes a record of a key or a lost object, which it may change. Returns 1 if the report is to
     * count it, 0 if not, or a negative errno. */
    int (*take)(struct restore *r, struct sherd_archive_record *record);
    int (*end)(struct restore *r);
};

struct restore {
    const struct sherd_archive_options *options;
    struct sherd_ledger ledger;
    off_t start; /* of the archive; -1: it can be read only once */

    struct sherd_archive_reader reader;
    uint16_t ns; /* of the last key, and so of the parts that follow it */
    struct sherd_contents contents;
    bool is_known;        /* it was read before, so `contents` is complete */
    unsigned void_begins; /* so many are known to be followed by another */

    struct sherd_site site;
    struct sherd_targets targets;
    struct sherd_one_bucket bucket;
    struct sherd_loader loader;
};

/* ---- one reading ---- */

static bool is_of_whole_cluster(const struct restore *r)
{
    return r->options->name_count == 0 && r->contents.state.is_of_whole_cluster;
}

static bool is_part(const struct sherd_archive_record *record)
{
    return record->kind == SHERD_ARCHIVE_PART || record->kind == SHERD_ARCHIVE_CANCEL;
}

static bool is_chosen(const struct restore *r, uint16_t place)
{
    return !r->reader.has_only_rules[place] &&
           sherd_ledger_is_chosen(&r->ledger, r->reader.namespaces[place].name);
}

static int take_key(struct restore *r, const struct steps *steps,
                    struct sherd_archive_record *record)
{
    if (!is_part(record)) r->ns = record->ns;
    if (r->reader.begins <= r->void_begins || !is_chosen(r, r->ns)) return 0;

    int rc = steps->take ? steps->take(r, record) : 1;

    if (rc > 0) sherd_ledger_count(&r->ledger, record, r->reader.namespaces[r->ns].name);
    return rc < 0 ? rc : 0;
}

static int take_record(struct restore *r, const struct steps *steps,
                       struct sherd_archive_record *record)
{
    int rc = r->is_known ? 0 : sherd_contents_take(&r->contents, &r->reader, record);

    if (rc == -EBADMSG) r->reader.error = "is damaged";
    if (rc < 0) return rc;
    switch (record->kind) {
    case SHERD_ARCHIVE_BEGIN:
        r->ledger.names_objects = r->reader.format > 1;
        sherd_ledger_count(&r->ledger, record, nullptr);
        rc = sherd_ledger_check_names(&r->ledger, r->reader.namespaces, r->reader.ns_count,
                                      r->reader.has_only_rules, "archive");
        return rc == 0 && steps->begin ? steps->begin(r) : rc;
    case SHERD_ARCHIVE_VALUE:
    case SHERD_ARCHIVE_PART:
    case SHERD_ARCHIVE_CANCEL:
    case SHERD_ARCHIVE_DELETE:
    case SHERD_ARCHIVE_LOST:
    case SHERD_ARCHIVE_LOST_OBJECT: return take_key(r, steps, record);
    default:
        sherd_ledger_count(&r->ledger, record, nullptr);
        return record->kind == SHERD_ARCHIVE_END && steps->end ? steps->end(r) : 0;
    }
}

/* The notices of a reading that is not the last would come twice, so they are left out. */
static int read_archive(struct restore *r, const struct steps *steps, bool is_last)
{
    struct sherd_archive_options options = *r->options;
    struct sherd_archive_report *report = r->ledger.report;
    struct sherd_archive_record record = {0};
    int rc = r->is_known && lseek(options.fd, r->start, SEEK_SET) < 0 ? -errno : 0;

    if (!is_last) options.notice = nullptr;
    r->ledger.options = &options;
    r->reader = (struct sherd_archive_reader){.fd = options.fd};
    *report = (struct sherd_archive_report){};
    while (rc == 0 && record.kind != SHERD_ARCHIVE_END) {
        rc = sherd_archive_read(&r->reader, &record);
        if (rc == 0) rc = take_record(r, steps, &record);
    }
    if (r->reader.error)
        (void)snprintf(report->error, sizeof(report->error), "the archive %s (at byte %llu)",
                       r->reader.error, (unsigned long long)r->reader.offset);
    sherd_archive_reader_fini(&r->reader);
    r->ledger.options = r->options;
    r->is_known = true;
    r->void_begins = r->reader.begins - 1;
    return rc;
}

/* ---- a check ---- */

static int count_namespaces(struct restore *r)
{
    for (uint16_t place = 0; place < r->reader.ns_count; place++)
        r->ledger.report->namespaces += is_chosen(r, place);
    r->ledger.report->has_secrets = r->contents.state.users.count > 0 ||
                                    sherd_archive_place_of(&r->reader, SHERD_LEDGER_NAMESPACE) >= 0;
    return 0;
}

static int count_contents(struct restore *r)
{
    for (size_t i = 0; i < r->contents.buckets.count; i++) {
        int place = sherd_archive_place_of(&r->reader, r->contents.buckets.buckets[i].ns_name);

        r->ledger.report->buckets += place >= 0 && is_chosen(r, (uint16_t)place);
    }
    if (is_of_whole_cluster(r)) r->ledger.report->users = (uint32_t)r->contents.state.users.count;
    return count_namespaces(r);
}

static const struct steps checking = {.end = count_contents};

/* ---- whole namespaces ---- */

static int begin_namespaces(struct restore *r)
{
    if (r->reader.begins > 1) {
        sherd_loader_fini(&r->loader);
        return r->is_known ? 0 : sherd_targets_empty(&r->targets);
    }

    int rc = sherd_targets_check(&r->targets, &r->reader);

    if (rc == 0) rc = sherd_publish_all(&r->site, &r->reader, &r->contents.buckets, true);
    if (rc == 0 && is_of_whole_cluster(r))
        rc = sherd_reinstate_layout(&r->site, &r->contents.state);
    return rc < 0 ? rc : sherd_targets_prepare(&r->targets, &r->reader);
}

static int load_key(struct restore *r, struct sherd_archive_record *record)
{
    const struct sherd_target *target = &r->targets.list[r->ns].target;
    bool is_bucket = !is_part(record) && sherd_key_is_reserved(record->key) &&
                     s3_key_is(sherd_key_of_caller(record->key), S3_RECORD_BUCKET) &&
                     strcmp(target->name, S3_BUCKETS_NAMESPACE) == 0;

    if (target->number == 0) return 0;
    if (is_bucket || record->kind == SHERD_ARCHIVE_LOST_OBJECT) return 1;

    int rc = sherd_loader_take(&r->loader, target, record);

    return rc < 0 ? rc : 1;
}

/* Buckets come before the quota of `default`. The ledger comes last, or tenants would be charged.
 */
static int end_namespaces(struct restore *r)
{
    const struct sherd_state *state = &r->contents.state;
    int rc = sherd_loader_finish(&r->loader);

    if (rc == 0) rc = sherd_targets_confirm(&r->targets);
    if (rc == 0) rc = sherd_publish_all(&r->site, &r->reader, &r->contents.buckets, false);
    if (rc == 0) rc = sherd_targets_set_rules(&r->targets, &r->reader);
    if (rc == 0 && is_of_whole_cluster(r)) rc = sherd_reinstate_users(&r->site, state);
    if (rc == 0 && r->targets.has_accounts) rc = sherd_reinstate_end_accounts(&r->site, state);
    if (rc < 0) return rc;
    sherd_targets_release(&r->targets);
    return count_namespaces(r);
}

static int restore_namespaces(struct restore *r)
{
    static const struct steps loading = {begin_namespaces, load_key, end_namespaces};
    int rc = r->start >= 0 ? read_archive(r, &checking, false) : 0;

    return rc < 0 ? rc : read_archive(r, &loading, true);
}

/* ---- one bucket ---- */

static int check_bucket_options(struct restore *r)
{
    const char *name = r->options->bucket_as;

    if (r->options->name_count != 0)
        return sherd_ledger_fail(&r->ledger, SHERD_BAD_ARGUMENT,
                                 "choose a bucket or namespaces, not both");
    if (name && !s3_bucket_is_name((struct sherd_bytes){name, strlen(name)}))
        return sherd_ledger_fail(&r->ledger, SHERD_BAD_ARGUMENT,
                                 "the name of a bucket has 3 to 63 lowercase letters, digits, dots "
                                 "and hyphens, and is no address");
    if (r->start < 0)
        return sherd_ledger_fail(&r->ledger, SHERD_BAD_ARGUMENT,
                                 "one bucket cannot be taken from a pipe, because the archive is "
                                 "read three times; save it as a file first");
    return 0;
}

static int refuse_bucket(struct restore *r)
{
    char names[sizeof(r->ledger.report->error)] = "";

    for (size_t i = 0; i < r->contents.buckets.count; i++) {
        const struct s3_bucket *bucket = &r->contents.buckets.buckets[i];

        if (sherd_archive_place_of(&r->reader, bucket->ns_name) < 0) continue;
        strlcat(names, names[0] != '\0' ? ", " : "; it has ", sizeof(names));
        strlcat(names, bucket->name, sizeof(names));
    }
    return sherd_ledger_fail(&r->ledger, SHERD_NOT_FOUND,
                             "the archive has no bucket '%.63s'%.140s%s", r->options->bucket, names,
                             strlen(names) > 140 ? "..." : "");
}

static int find_bucket(struct restore *r)
{
    int rc = check_bucket_options(r);

    if (rc == 0) rc = read_archive(r, &checking, false);
    if (rc < 0) return rc;

    const struct s3_bucket *found = sherd_catalog_find(&r->contents.buckets, r->options->bucket);
    int place = found ? sherd_archive_place_of(&r->reader, found->ns_name) : -1;

    if (place < 0) return refuse_bucket(r);
    r->bucket =
        (struct sherd_one_bucket){.site = &r->site, .source = *found, .place = (uint16_t)place};
    return 0;
}

static int learn_key(struct restore *r, struct sherd_archive_record *record)
{
    return record->kind == SHERD_ARCHIVE_VALUE ? sherd_one_bucket_learn(&r->bucket, record) : 0;
}

static int copy_key(struct restore *r, struct sherd_archive_record *record)
{
    const char *name = r->bucket.source.name;

    if (record->kind == SHERD_ARCHIVE_LOST_OBJECT)
        return record->data.size == strlen(name) &&
               memcmp(record->data.data, name, record->data.size) == 0;
    if (is_part(record) || !sherd_one_bucket_translate(&r->bucket, record)) return 0;

    int rc = r->site.client ? sherd_loader_take(&r->loader, &r->bucket.target, record) : 0;

    return rc < 0 ? rc : 1;
}

static int end_bucket(struct restore *r)
{
    int rc = r->site.client ? sherd_loader_finish(&r->loader) : 0;

    r->ledger.report->buckets = 1;
    return rc < 0 || !r->site.client ? rc : sherd_one_bucket_finish(&r->bucket);
}

/* Without a client it only counts what it would copy. */
static int restore_bucket(struct restore *r)
{
    static const struct steps learning = {.take = learn_key};
    static const struct steps copying = {.take = copy_key, .end = end_bucket};
    const char *name = r->options->bucket_as ? r->options->bucket_as : r->options->bucket;
    bool writes = r->site.client != nullptr;
    int rc = find_bucket(r);

    if (rc == 0 && writes) rc = sherd_one_bucket_check(&r->bucket, name);
    if (rc == 0) rc = read_archive(r, &learning, false);
    if (rc == 0) rc = sherd_one_bucket_end_learning(&r->bucket);
    if (rc == 0 && writes)
        rc =
            sherd_one_bucket_begin(&r->bucket, &r->targets, &r->reader.namespaces[r->bucket.place]);
    if (rc == 0) rc = read_archive(r, &copying, true);
    sherd_loader_fini(&r->loader);
    if (rc < 0 && r->site.has_begun) sherd_one_bucket_abandon(&r->bucket);
    return rc;
}

/* ---- the whole ---- */

static void tell_partial(struct sherd_archive_report *report, int rc)
{
    static const char advice[] = "; only a part was restored: run the restore again";

    if (report->error[0] == '\0')
        (void)snprintf(report->error, sizeof(report->error), "%s",
                       rc < 0 ? strerror(-rc) : sherd_outcome_text(report->outcome));
    report->error[sizeof(report->error) - sizeof(advice)] = '\0';
    strlcat(report->error, advice, sizeof(report->error));
}

/* `c` is nullptr for a check. */
static int run(struct sherd_client *c, const struct sherd_archive_options *options,
               struct sherd_archive_report *report)
{
    struct restore *r = calloc(1, sizeof(*r));

    *report = (struct sherd_archive_report){};
    if (!r) return -ENOMEM;
    r->options = options;
    r->ledger = (struct sherd_ledger){.options = options, .report = report};
    r->start = lseek(options->fd, 0, SEEK_CUR);
    r->site.client = r->loader.client = c;
    r->site.ledger = r->loader.ledger = &r->ledger;
    r->targets.site = &r->site;

    int rc = options->bucket ? restore_bucket(r)
             : c             ? restore_namespaces(r)
                             : read_archive(r, &checking, true);

    rc = sherd_ledger_end(&r->ledger, rc);
    if (!report->is_complete && r->site.has_begun) tell_partial(report, rc);
    sherd_loader_fini(&r->loader);
    sherd_one_bucket_fini(&r->bucket);
    sherd_contents_fini(&r->contents);
    free(r);
    return rc;
}

int sherd_backup_verify(const struct sherd_archive_options *options,
                        struct sherd_archive_report *report)
{
    return run(nullptr, options, report);
}

int sherd_restore(struct sherd_client *c, const struct sherd_archive_options *options,
                  struct sherd_archive_report *report)
{
    return run(c, options, report);
}
