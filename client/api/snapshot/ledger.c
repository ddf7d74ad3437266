#include "client/api/snapshot/ledger.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

static void count_loss(struct sherd_ledger *t, struct sherd_bytes key, const char *ns)
{
    t->report->lost++;
    if (!t->options->notice) return;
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
        break;
    case SHERD_ARCHIVE_CHANGES: t->is_in_changes = true; break;
    case SHERD_ARCHIVE_VALUE:
    case SHERD_ARCHIVE_DELETE:
        *(t->is_in_changes ? &report->changes : &report->values) += 1;
        report->bytes += record->data.size;
        break;
    case SHERD_ARCHIVE_PART: report->bytes += record->data.size; break;
    case SHERD_ARCHIVE_CANCEL: *(t->is_in_changes ? &report->changes : &report->values) -= 1; break;
    case SHERD_ARCHIVE_LOST: count_loss(t, record->key, ns); break;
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

int sherd_ledger_end(struct sherd_ledger *t, int rc)
{
    t->report->is_complete = rc == 0;
    if (rc == 0 && t->report->lost > 0) t->report->outcome = SHERD_LOST;
    return rc == -ECANCELED && t->report->outcome != SHERD_OK ? 0 : rc;
}

bool sherd_ledger_is_chosen(const struct sherd_ledger *t, const char *ns)
{
    for (size_t i = 0; i < t->options->name_count; i++)
        if (strcmp(t->options->names[i], ns) == 0) return true;
    return t->options->name_count == 0;
}

int sherd_ledger_check_names(struct sherd_ledger *t, const struct sherd_ns *list, size_t count,
                             const char *where)
{
    for (size_t i = 0; i < t->options->name_count; i++) {
        size_t at = 0;

        while (at < count && strcmp(list[at].name, t->options->names[i]) != 0)
            at++;
        if (at == count)
            return sherd_ledger_fail(t, SHERD_NO_NAMESPACE, "the %s has no namespace '%.60s'",
                                     where, t->options->names[i]);
    }
    return 0;
}
