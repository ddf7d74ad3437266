#include "client/api/snapshot/ledger.h"

#include <errno.h>
#include <sherd/shortage.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "client/s3/bucket.h"
#include "coord/map/namespace.h"

enum { RETRIES = 3 };

static bool is_of_object(struct sherd_bytes key)
{
    struct sherd_bytes name = sherd_key_of_caller(key);

    return sherd_key_is_reserved(key) &&
           (s3_key_is(name, S3_RECORD_HEAD) || s3_key_is(name, S3_RECORD_PIECE) ||
            s3_key_is(name, S3_RECORD_BUCKET));
}

static void tell_lost_object(const struct sherd_ledger *t,
                             const struct sherd_archive_record *record, const char *ns)
{
    char text[sizeof(t->report->error)];

    (void)snprintf(text, sizeof(text), "%s bucket %.*s was lost before it could be backed up",
                   record->key.size > 0 ? "this object of the" : "the record of the",
                   (int)record->data.size, (const char *)record->data.data);
    if (t->options->notice) t->options->notice(t->options->context, ns, record->key, text);
}

/* The read that finds a loss marks it, which is a write, so the backup copies that key again. */
static bool is_counted(struct sherd_ledger *t, const struct sherd_archive_record *record)
{
    uint8_t bytes[SHERD_KEY_BYTES_MAX];
    struct sherd_written key = {
        .key = {bytes, sherd_key_in(record->ns + 1, record->key, bytes)}
    };
    size_t before = t->lost.count;

    return sherd_key_set_add(&t->lost, key) == 0 && t->lost.count == before;
}

static void count_loss(struct sherd_ledger *t, const struct sherd_archive_record *record,
                       const char *ns)
{
    struct sherd_bytes key = record->key;

    if (is_counted(t, record)) return;
    t->report->lost++;
    if (!t->options->notice || (t->names_objects && is_of_object(key))) return;
    t->options->notice(t->options->context, ns, key,
                       key.size > 0 ? "the value was lost before it could be backed up"
                                    : "partitions were lost before they could be backed up");
}

void sherd_ledger_count(struct sherd_ledger *t, const struct sherd_archive_record *record,
                        const char *ns)
{
    struct sherd_archive_report *report = t->report;

    switch (record->kind) {
    case SHERD_ARCHIVE_BEGIN:
        report->values = report->changes = report->bytes = report->lost = report->expired = 0;
        t->is_in_changes = false;
        sherd_key_set_clear(&t->lost);
        break;
    case SHERD_ARCHIVE_CHANGES: t->is_in_changes = true; break;
    case SHERD_ARCHIVE_VALUE:
    case SHERD_ARCHIVE_DELETE:
        *(t->is_in_changes ? &report->changes : &report->values) += 1;
        report->bytes += record->data.size;
        break;
    case SHERD_ARCHIVE_PART: report->bytes += record->data.size; break;
    case SHERD_ARCHIVE_CANCEL: *(t->is_in_changes ? &report->changes : &report->values) -= 1; break;
    case SHERD_ARCHIVE_LOST: count_loss(t, record, ns); break;
    case SHERD_ARCHIVE_LOST_OBJECT: tell_lost_object(t, record, ns); break;
    case SHERD_ARCHIVE_BUCKET: report->lost += record->data.size == 0; break;
    case SHERD_ARCHIVE_END: report->instant_ms = record->ms; break;
    default: break;
    }
    if (t->options->progress) t->options->progress(t->options->context, report);
}

void sherd_ledger_notice(const struct sherd_ledger *t, const char *ns, const char *format, ...)
{
    char text[sizeof(t->report->error)];
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    if (t->options->notice)
        t->options->notice(t->options->context, ns, (struct sherd_bytes){0}, text);
}

int sherd_ledger_fail(struct sherd_ledger *t, enum sherd_outcome outcome, const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(t->report->error, sizeof(t->report->error), format, arguments);
    va_end(arguments);
    t->report->outcome = outcome;
    return -ECANCELED;
}

int sherd_ledger_check(struct sherd_ledger *t, int rc, enum sherd_outcome outcome, const char *ns)
{
    if (rc < 0 || outcome == SHERD_OK) return rc;
    if (ns)
        return sherd_ledger_fail(t, outcome, "namespace %s: %s", ns, sherd_outcome_text(outcome));
    t->report->outcome = outcome;
    return -ECANCELED;
}

int sherd_ledger_check_write(struct sherd_ledger *t, int rc, struct sherd_client *c,
                             const struct sherd_op *write)
{
    static const char *const texts[] = {
        [SHERD_SHORTAGE_UNKNOWN] = "the nodes have no room left",
        [SHERD_SHORTAGE_QUOTA] = "the namespace's quota is full",
        [SHERD_SHORTAGE_DISK] = "the nodes' disks are full",
        [SHERD_SHORTAGE_MEMORY] = "the nodes' memory is full",
    };

    if (rc < 0 || write->outcome != SHERD_FULL)
        return sherd_ledger_check(t, rc, write->outcome, NULL);
    return sherd_ledger_fail(t, SHERD_FULL, "%s", texts[sherd_shortage_of(c, write->ns)]);
}

int sherd_ledger_end(struct sherd_ledger *t, int rc)
{
    sherd_key_set_clear(&t->lost);
    t->report->is_complete = rc == 0;
    if (rc == 0 && t->report->lost > 0) t->report->outcome = SHERD_LOST;
    return rc == -ECANCELED && t->report->outcome != SHERD_OK ? 0 : rc;
}

int sherd_run_patiently(struct sherd_client *c, struct sherd_op *op)
{
    int rc = sherd_run(c, op);

    for (unsigned i = 0; rc == 0 && i < RETRIES && sherd_outcome_may_pass(op->outcome); i++)
        rc = sherd_run(c, op);
    return rc;
}

bool sherd_ledger_is_chosen(const struct sherd_ledger *t, const char *ns)
{
    for (size_t i = 0; i < t->options->name_count; i++)
        if (strcmp(t->options->names[i], ns) == 0) return true;
    return t->options->name_count == 0;
}

int sherd_ledger_check_names(struct sherd_ledger *t, const struct sherd_ns *list, size_t count,
                             const bool *is_left_out, const char *where)
{
    for (size_t i = 0; i < t->options->name_count; i++) {
        size_t at = 0;

        while (at < count && strcmp(list[at].name, t->options->names[i]) != 0)
            at++;
        if (at == count || (is_left_out && is_left_out[at]))
            return sherd_ledger_fail(t, SHERD_NO_NAMESPACE, "the %s has no namespace '%.60s'",
                                     where, t->options->names[i]);
    }
    return 0;
}
