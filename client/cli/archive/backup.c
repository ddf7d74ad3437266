/* backup.c - the commands backup and restore. */
#include <sherd/backup.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "client/cli/archive/folder.h"
#include "client/cli/bar.h"
#include "client/cli/commands.h"
#include "client/cli/local/s3_settings.h"

struct job {
    struct cli *cli;
    bool is_stream;
    struct cli_bar bar;
    uint64_t began_ms, shown_bytes;
    struct sherd_archive_options options;
    struct sherd_archive_report report;
};

static void on_notice(void *context, const char *ns, struct sherd_bytes key, const char *text)
{
    struct job *job = context;
    char shown[CLI_SHOWN_SIZE], notice[CLI_LINE_SIZE], line[CLI_LINE_SIZE];

    cli_bar_clear(&job->bar);
    if (key.size > 0)
        snprintf(notice, sizeof(notice), "namespace %s, key %s: %s", ns,
                 cli_show(shown, key, SHERD_KEY_MAX), text);
    else
        snprintf(notice, sizeof(notice), "namespace %s: %s", ns, text);
    cli_complain(job->cli, ns[0] != '\0' ? notice : text, line);
}

static void on_progress(void *context, const struct sherd_archive_report *so_far)
{
    struct job *job = context;

    if (so_far->bytes < job->shown_bytes) cli_bar_restart(&job->bar, job->bar.label);
    job->shown_bytes = so_far->bytes;
    cli_bar_set(&job->bar, so_far->values + so_far->changes, 0, so_far->bytes);
}

static int job_init(struct job *job, struct cli *cli, int stream)
{
    *job = (struct job){
        .cli = cli,
        .is_stream = strcmp(cli->words[0], "-") == 0,
        .began_ms = cli_now_ms(),
        .options = {.fd = stream,
                    .names = cli->options.namespaces,
                    .name_count = cli->options.namespace_count,
                    .notice = on_notice,
                    .progress = on_progress,
                    .context = job,
                    .bucket = cli->options.bucket,
                    .bucket_as = cli->options.as},
    };
    cli->options.ns = NULL; /* it is not the session's namespace, and may not exist yet */
    cli_bar_init(&job->bar, cli, cli->command->name, 0);
    if (job->options.name_count > LEN(cli->options.namespaces))
        return cli_fail(cli, CLI_USAGE, "at most %d namespaces", SHERD_NS_MAX);
    if (cli->options.as && !cli->options.bucket)
        return cli_fail(cli, CLI_USAGE, "--as goes with --bucket");
    if (job->is_stream && isatty(stream))
        return cli_fail(cli, CLI_USAGE,
                        "an archive is binary; use a file or a pipe, not a terminal");
    return 0;
}

/* ---- reports ---- */

/* 0 if the archive is complete, though values may be lost. Otherwise an exit code. */
static int check(struct job *job, int rc, const char *verb)
{
    const struct sherd_archive_report *report = &job->report;

    cli_bar_clear(&job->bar);
    if (report->is_complete) return 0;
    if (rc < 0 && report->error[0] != '\0')
        return cli_fail(job->cli, CLI_ENVIRONMENT, "%s", report->error);
    if (rc < 0)
        return cli_fail(job->cli, CLI_ENVIRONMENT, "cannot %s the archive: %s", verb,
                        strerror(-rc));
    if (report->error[0] != '\0') return cli_report(job->cli, report->outcome, NULL, report->error);
    return cli_fail_outcome(job->cli, (struct sherd_bytes){"", 0}, report->outcome);
}

static void print_json(const struct job *job)
{
    const struct sherd_archive_report *r = &job->report;

    cli_print_json(json_pack(
        "{s:s, s:s*, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:b, s:f, s:i}", "outcome",
        sherd_outcome_name(r->outcome), "error", r->lost > 0 ? "some values were lost" : NULL,
        "namespaces", (json_int_t)r->namespaces, "values", (json_int_t)r->values, "changes",
        (json_int_t)r->changes, "bytes", (json_int_t)r->bytes, "lost", (json_int_t)r->lost,
        "expired", (json_int_t)r->expired, "instant_ms", (json_int_t)r->instant_ms, "paused_ms",
        (json_int_t)r->paused_ms, "buckets", (json_int_t)r->buckets, "users", (json_int_t)r->users,
        "has_secrets", (int)r->has_secrets, "seconds",
        (double)(cli_now_ms() - job->began_ms) / 1000, "exit_code",
        sherd_outcome_exit_code(r->outcome)));
}

static void print_text(const struct job *job, FILE *out, const char *what)
{
    const struct sherd_archive_report *r = &job->report;
    char namespaces[CLI_COUNT_TEXT], count[CLI_COUNT_TEXT], size[CLI_SIZE_TEXT];
    char instant[CLI_COUNT_TEXT] = "";
    time_t seconds = (time_t)(r->instant_ms / 1000);
    struct tm utc;

    if (gmtime_r(&seconds, &utc)) (void)strftime(instant, sizeof(instant), "%F %T UTC", &utc);
    fprintf(out, "%s: %s as of %s, %s", what,
            job->options.bucket ? "1 bucket"
                                : cli_show_count(namespaces, r->namespaces, "namespace"),
            instant, cli_show_count(count, r->values, "value"));
    if (r->changes > 0) fprintf(out, " and %s", cli_show_count(count, r->changes, "later change"));
    fprintf(out, ", %s in %.1f s", cli_show_size(size, r->bytes),
            (double)(cli_now_ms() - job->began_ms) / 1000);
    if (r->buckets > 0 && !job->options.bucket)
        fprintf(out, "; %s", cli_show_count(count, r->buckets, "bucket"));
    if (r->users > 0) fprintf(out, "; %s", cli_show_count(count, r->users, "user"));
    if (r->has_secrets && job->cli->command == &cli_backup)
        fputs("; it holds secret keys, so keep it private", out);
    if (r->paused_ms > 0) fprintf(out, "; writes paused for %u ms", r->paused_ms);
    if (r->expired > 0) fprintf(out, "; expired: %llu", (unsigned long long)r->expired);
    if (r->lost > 0) fprintf(out, "; LOST: %llu", (unsigned long long)r->lost);
    fputc('\n', out);
}

static int print_report(const struct job *job, FILE *out, const char *what)
{
    if (job->cli->options.json)
        print_json(job);
    else
        print_text(job, out, what);
    return sherd_outcome_exit_code(job->report.outcome);
}

/* ---- the commands ---- */

static int back_up(struct job *job)
{
    struct cli_session session;
    int code = cli_session_open(job->cli, CLI_TIMEOUT_MS, &session);

    if (code != 0) return code;
    code = check(job, sherd_backup(session.client, &job->options, &job->report), "write");
    cli_session_close(&session);
    return code;
}

static int run_backup(struct cli *cli)
{
    struct cli_archive_file file;
    struct job job;
    int code = job_init(&job, cli, STDOUT_FILENO);

    if (code != 0) return code;
    if (job.is_stream && cli->options.json)
        return cli_fail(cli, CLI_USAGE, "--json needs standard output; back up to a folder");
    if (job.is_stream) {
        code = back_up(&job);
        return code != 0 ? code : print_report(&job, stderr, "backed up");
    }
    code = cli_archive_file_create(cli, cli->words[0], &file);
    if (code != 0) return code;
    job.options.fd = file.fd;
    code = back_up(&job);
    if (code == 0)
        code = cli_archive_file_publish(cli, &file);
    else
        cli_archive_file_discard(&file);
    return code != 0 ? code : print_report(&job, stdout, "backed up");
}

static int restore(struct job *job)
{
    struct cli_session session;
    int code = cli_session_open(job->cli, CLI_TIMEOUT_MS, &session);

    if (code != 0) return code;
    /* Each local cluster makes this user for itself, but applications have the archive's keys. */
    if (cli_s3_settings_exist(&session)) job->options.replaced_user = CLI_S3_USER;
    code = check(job, sherd_restore(session.client, &job->options, &job->report), "restore");
    if (code == 0 && job->options.replaced_user && job->report.users > 0)
        code = cli_s3_settings_follow(job->cli, &session);
    cli_session_close(&session);
    return code;
}

static int run_restore(struct cli *cli)
{
    bool only_verifies = cli->options.verify;
    struct job job;
    int code = job_init(&job, cli, STDIN_FILENO);

    if (code == 0 && !job.is_stream)
        code = cli_archive_file_open(cli, cli->words[0], &job.options.fd);
    if (code != 0) return code;
    code = only_verifies ? check(&job, sherd_backup_verify(&job.options, &job.report), "read")
                         : restore(&job);
    if (!job.is_stream) close(job.options.fd);
    return code != 0 ? code : print_report(&job, stdout, only_verifies ? "intact" : "restored");
}

const struct cli_command cli_backup = {
    .name = "backup",
    .arguments = "DIR|-",
    .summary = "writes an archive of the cluster or of namespaces, while clients go on",
    .only_reads = true,
    .help =
        "The archive shows one instant, with rules, attributes, expiry and S3 buckets. Without -n\n"
        "it has all stores, the rules of caches, and the users, settings, pools and ledger, so it\n"
        "holds secret keys. -n may be repeated. Writes may wait for about a second. A backup that\n"
        "is in DIR already is never replaced. Exit code 7: the archive is complete, but for "
        "values\n"
        "that the cluster has lost.\n\n"
        "  sherd backup /backup/monday\n"
        "  sherd backup - -n orders -n users | gzip >backup.gz\n",
    .words_min = 1,
    .words_max = 1,
    .run = run_backup,
};

const struct cli_command cli_restore = {
    .name = "restore",
    .arguments = "DIR|FILE|-",
    .summary = "reads an archive into a cluster, or only checks it",
    .help =
        "Restores all that the archive has, the namespaces of -n, or one bucket. Namespaces are\n"
        "created if they are missing, and must have no keys otherwise. A bucket goes beside what\n"
        "its namespace has. Users, settings, pools and a ledger that the cluster has already "
        "stay.\n"
        "Unless it comes from a pipe, the whole archive is checked before anything is written.\n"
        "Values that have expired are skipped. A restore that has failed can be run again.\n\n"
        "  sherd restore /backup/monday --verify\n"
        "  sherd restore /backup/monday -n orders\n"
        "  sherd restore /backup/monday --bucket invoices --as invoices-of-monday\n"
        "  gunzip <backup.gz | sherd restore -\n",
    .options = CLI_TAKES(VERIFY) | CLI_TAKES(BUCKET) | CLI_TAKES(AS),
    .words_min = 1,
    .words_max = 1,
    .run = run_restore,
};
