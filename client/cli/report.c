#include <bsd/string.h>
#define LIBBSD_NETBSD_VIS /* of two functions with one name; we use strnvisx alone */
#include <bsd/vis.h>
#include <errno.h>
#include <sherd/async.h>
#include <sherd/shortage.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "client/cli/cli.h"
#include "client/report/text.h"

enum { SUBJECT_SHOWN_MAX = 256, TEXT_SIZE = CLI_LINE_SIZE / 4 };

/* What is no UTF-8 as \xNN, control characters escaped. */
static void clean(char *out, size_t size, struct sherd_bytes bytes, size_t bytes_max)
{
    char valid[CLI_LINE_SIZE];
    size_t count = cli_make_valid(valid, sizeof(valid), bytes, bytes_max);

    out[0] = '\0';
    if (count > 0) strnvisx(out, size, valid, count, VIS_CSTYLE | VIS_NL | VIS_TAB | VIS_NOSLASH);
}

const char *cli_show(char out[CLI_SHOWN_SIZE], struct sherd_bytes bytes, size_t bytes_max)
{
    size_t shown = bytes.size;

    if (shown > bytes_max) shown = bytes_max;
    if (shown > SHERD_KEY_MAX) shown = SHERD_KEY_MAX;
    clean(out, CLI_SHOWN_SIZE, bytes, shown);
    if (shown < bytes.size) strlcat(out, "...", CLI_SHOWN_SIZE);
    return out;
}

void cli_print_key_line(struct sherd_bytes key, bool is_terminal)
{
    char shown[CLI_SHOWN_SIZE];

    if (is_terminal || memchr(key.data, '\n', key.size) != NULL)
        fputs(cli_show(shown, key, SHERD_KEY_MAX), stdout);
    else
        fwrite(key.data, 1, key.size, stdout);
    putchar('\n');
}

const char *cli_show_size(char out[CLI_SIZE_TEXT], uint64_t bytes)
{
    return report_show_size(out, bytes);
}

const char *cli_show_count(char out[CLI_COUNT_TEXT], uint64_t count, const char *noun)
{
    return report_show_count(out, count, noun);
}

const char *cli_complain(const struct cli *cli, const char *text, char line[CLI_LINE_SIZE])
{
    clean(line, CLI_LINE_SIZE, (struct sherd_bytes){text, strlen(text)}, TEXT_SIZE);
    if (cli->command != NULL)
        fprintf(stderr, "sherd %s: %s\n", cli->command->name, line);
    else
        fprintf(stderr, "sherd: %s\n", line);
    return line;
}

static int report(const struct cli *cli, int code, const char *outcome, json_t *more,
                  const char *text)
{
    char line[CLI_LINE_SIZE];

    cli_complain(cli, text, line);
    if (cli->options.json) {
        json_t *out =
            json_pack("{s:s?, s:s, s:i}", "outcome", outcome, "error", line, "exit_code", code);
        if (more != NULL) json_object_update(out, more);
        cli_print_json(out);
    }
    json_decref(more);
    return code;
}

__attribute__((format(printf, 3, 0))) static int report_args(const struct cli *cli, int code,
                                                             const char *format, va_list args)
{
    char text[TEXT_SIZE];

    vsnprintf(text, sizeof(text), format, args);
    return report(cli, code, NULL, NULL, text);
}

int cli_fail(const struct cli *cli, int code, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    report_args(cli, code, format, args);
    va_end(args);
    return code;
}

int cli_report(const struct cli *cli, enum sherd_outcome outcome, json_t *more, const char *text)
{
    return report(cli, sherd_outcome_exit_code(outcome), sherd_outcome_name(outcome), more, text);
}

static enum sherd_shortage shortage_of(const struct cli *cli)
{
    return *cli->client != NULL ? sherd_shortage_of(*cli->client, 0) : SHERD_SHORTAGE_UNKNOWN;
}

static bool is_reading(const struct cli *cli)
{
    return cli->command != NULL && cli->command->only_reads;
}

/* That a read changes nothing need not be said. */
static const char *text_of(const struct cli *cli, enum sherd_outcome outcome)
{
    if (outcome == SHERD_FULL) return sherd_shortage_text(shortage_of(cli));
    if (!is_reading(cli)) return sherd_outcome_text(outcome);
    switch (outcome) {
    case SHERD_NO_QUORUM: return "too few nodes answer";
    case SHERD_TIMEOUT: return "no answer within the deadline";
    case SHERD_TOO_BIG: return "only 'sherd get' reads values of more than 4 MiB";
    default: return sherd_outcome_text(outcome);
    }
}

static bool is_in_raft(const struct cli *cli)
{
    struct sherd_ns_rules rules;

    return *cli->client != NULL && sherd_ns_rules(*cli->client, 0, &rules) &&
           rules.engine == SHERD_NS_RAFT;
}

/* What the caller can do about an outcome, where that is not plain. */
static const char *remedy_of(const struct cli *cli, enum sherd_outcome outcome)
{
    if (outcome == SHERD_TOO_BIG && is_reading(cli)) return "";
    switch (outcome) {
    case SHERD_NO_QUORUM:
    case SHERD_TIMEOUT:
        if (is_in_raft(cli)) return "; a raft namespace needs one server and a majority of etcd";
        return "; 'sherd status' says which nodes are missing";
    case SHERD_NO_CLUSTER: return ": is it running? 'sherd cluster list' shows local clusters";
    case SHERD_LOST:
        return "; set or delete it anew. If 'sherd status' shows lost partitions, bring their "
               "nodes "
               "back; only if their stores are gone, run 'sherd recover --accept-loss'";
    case SHERD_TOO_BIG:
        if (is_in_raft(cli))
            return " of this raft namespace, which is 256 KiB at most ('sherd ns list')";
        return " of 4 MiB (1 TiB with 'sherd set --file'), or than its namespace allows ('sherd ns "
               "list')";
    case SHERD_DENIED:
        return "; 'sherd user list' shows your rights, and --credential names another key file";
    case SHERD_ORIGIN_FAILED: return "; the servers' logs say why";
    case SHERD_UNCERTAIN: return "; read the key to see";
    case SHERD_CONFLICT:
        if (is_in_raft(cli)) return "; 'sherd get --json KEY' shows its version";
        return "; 'sherd explain KEY' shows its version";
    case SHERD_DAMAGED: return "; look at this machine's memory and network, and at 'sherd status'";
    case SHERD_UNSUPPORTED:
        return ": a raft namespace has no transactions, watches or 'explain', and one that writes "
               "to "
               "an origin has no transactions of several keys";
    case SHERD_NO_CREDIT: return "; an administrator pays in with 'sherd credit add TENANT N'";
    case SHERD_FULL:
        if (is_in_raft(cli)) return "; delete something, or raise etcd's quota";
        if (shortage_of(cli) == SHERD_SHORTAGE_QUOTA)
            return "; delete something, or raise it with 'sherd ns set NAME --quota SIZE'";
        if (shortage_of(cli) != SHERD_SHORTAGE_UNKNOWN)
            return "; delete something, or give the nodes more space (see 'sherd du')";
        return "; delete something, raise the quota, or add memory or disk (see 'sherd du')";
    default: return "";
    }
}

const char *cli_outcome_text(const struct cli *cli, struct sherd_bytes subject,
                             enum sherd_outcome outcome, char out[CLI_LINE_SIZE])
{
    bool is_refused = outcome == SHERD_DENIED || outcome == SHERD_INCOMPATIBLE;
    const char *refusal =
        is_refused && *cli->client != NULL ? sherd_refusal_text(*cli->client) : NULL;
    char shown[CLI_SHOWN_SIZE], text[TEXT_SIZE];

    if (refusal != NULL && outcome == SHERD_DENIED)
        snprintf(text, sizeof(text),
                 "access denied: %s; --credential or SHERD_CREDENTIAL names the key file", refusal);
    else if (refusal != NULL)
        snprintf(text, sizeof(text), "%s", refusal);
    else
        snprintf(text, sizeof(text), "%s%s", text_of(cli, outcome), remedy_of(cli, outcome));
    snprintf(out, CLI_LINE_SIZE, "%s%s%s", cli_show(shown, subject, SUBJECT_SHOWN_MAX),
             subject.size > 0 ? ": " : "", text);
    return out;
}

int cli_fail_outcome(const struct cli *cli, struct sherd_bytes subject, enum sherd_outcome outcome)
{
    char text[CLI_LINE_SIZE];

    return cli_report(cli, outcome, NULL, cli_outcome_text(cli, subject, outcome, text));
}

int cli_fail_key(const struct cli *cli, struct sherd_bytes key, enum sherd_outcome outcome)
{
    char text[CLI_LINE_SIZE];
    json_t *more = json_object();

    cli_json_bytes(more, "key", key);
    return cli_report(cli, outcome, more, cli_outcome_text(cli, key, outcome, text));
}

/* A stream remembers that it has failed, but not why. */
bool cli_flush(const struct cli *cli)
{
    int error = errno; /* of what was written just before */

    if (fflush(stdout) != 0) error = errno;
    if (!ferror(stdout)) return true;
    if (*cli->output_error == 0) *cli->output_error = error != 0 ? error : EIO;
    return false;
}

int cli_fail_errno(const struct cli *cli, int rc)
{
    return cli_fail(cli, CLI_ENVIRONMENT, "this process failed: %s", strerror(-rc));
}

uint64_t cli_now_ms(void) { return report_now_ms(); }

uint64_t cli_wall_ms(void) { return report_wall_ms(); }

void cli_sleep_ms(unsigned ms)
{
    struct timespec pause = {.tv_sec = ms / 1000, .tv_nsec = (long)(ms % 1000) * 1000000};

    while (nanosleep(&pause, &pause) != 0 && errno == EINTR)
        continue;
}
