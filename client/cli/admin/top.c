/* top.c - `sherd top`: asks the nodes at intervals, and shows each snapshot. */
#include <errno.h>
#include <stdlib.h>

#include "client/cli/admin/health.h"
#include "client/cli/admin/terminal.h"
#include "client/cli/admin/top_view.h"
#include "client/cli/commands.h"
#include "client/report/snapshot.h"

enum { INTERVAL_MS = 2000, INTERVAL_MS_MIN = 100 };

struct top {
    const struct cli *cli;
    struct cli_session session;
    struct cli_terminal *terminal; /* NULL: snapshots are printed one after the other */
    uint64_t interval_ms;
    json_t *history, *snapshot;
};

static int fail(struct top *top, enum sherd_outcome outcome)
{
    if (top->terminal != NULL) cli_terminal_restore(top->terminal);
    return cli_fail_outcome(top->cli, (struct sherd_bytes){"", 0}, outcome);
}

static int await_map(struct top *top)
{
    struct sherd_cluster_info info;
    enum sherd_outcome outcome = SHERD_NO_QUORUM;
    int rc = sherd_cluster_describe(top->session.client, &outcome, &info);

    if (rc < 0) return cli_fail_errno(top->cli, rc);
    return outcome != SHERD_OK ? fail(top, outcome) : 0;
}

static int sample(struct top *top)
{
    struct report_health health;
    int code = cli_health_ask(top->cli, &top->session, &health);

    if (code != 0) return code;
    json_decref(top->snapshot);
    top->snapshot = report_snapshot_take(top->history, &health, NULL);
    if (health.refusal != SHERD_OK) code = fail(top, health.refusal);
    report_health_fini(&health);
    return code == 0 && top->snapshot == NULL ? cli_fail_errno(top->cli, -ENOMEM) : code;
}

static void draw(const struct top *top)
{
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);

    if (out == NULL) return;
    cli_top_view_print(out, top->snapshot, cli_terminal_size().rows);
    if (fclose(out) == 0) cli_terminal_draw(top->terminal, text);
    free(text);
}

/* Keeps the screen up to date meanwhile. False if the user wants to quit. */
static bool wait_until(const struct top *top, uint64_t deadline_ms)
{
    enum cli_terminal_event event = CLI_TERMINAL_REDRAW;
    uint64_t now_ms = cli_now_ms();

    if (top->terminal == NULL) {
        if (deadline_ms > now_ms) cli_sleep_ms((unsigned)(deadline_ms - now_ms));
        return true;
    }
    while (event == CLI_TERMINAL_REDRAW) {
        draw(top);
        event = cli_terminal_wait(top->terminal, deadline_ms);
    }
    return event != CLI_TERMINAL_QUIT;
}

static int print(const struct top *top, bool is_first)
{
    if (top->cli->options.json) return cli_print_json(json_incref(top->snapshot));
    if (!is_first) putchar('\n');
    cli_top_view_print(stdout, top->snapshot, 0);
    return 0;
}

/* The first sample has no rates, so it only fills the screen and does not count for --limit. */
static int follow(struct top *top)
{
    uint64_t limit = top->cli->options.limit, asked_ms = cli_now_ms();
    int code = sample(top);

    for (uint64_t done = 0; code == 0 && (limit == 0 || done < limit); done++) {
        if (!wait_until(top, asked_ms + top->interval_ms)) break;
        asked_ms = cli_now_ms();
        code = sample(top);
        if (code != 0 || (top->terminal != NULL && done + 1 != limit)) continue;
        if (top->terminal != NULL) cli_terminal_restore(top->terminal); /* the last one stays */
        code = print(top, done == 0);
        if (!cli_flush(top->cli)) break;
    }
    return code;
}

static int run_session(struct top *top)
{
    int code = cli_session_open(top->cli, REPORT_HEALTH_TIMEOUT_MS, &top->session);

    if (code != 0) return code;
    top->history = json_array();
    code = await_map(top);
    if (code == 0) code = follow(top);
    if (top->terminal != NULL) cli_terminal_restore(top->terminal);
    json_decref(top->snapshot);
    json_decref(top->history);
    cli_session_close(&top->session);
    return code;
}

static int run_top(struct cli *cli)
{
    struct top top = {.cli = cli, .interval_ms = INTERVAL_MS};
    struct cli_terminal terminal;
    int code;

    if (cli->options.given & CLI_TAKES(INTERVAL)) top.interval_ms = cli->options.interval_ms;
    if (top.interval_ms < INTERVAL_MS_MIN)
        return cli_fail(cli, CLI_USAGE, "--interval must be %d ms or more", INTERVAL_MS_MIN);
    if (cli->options.json || !cli_terminal_is_capable()) return run_session(&top);
    code = cli_terminal_open(&terminal);
    if (code < 0) return cli_fail_errno(cli, code);
    top.terminal = &terminal;
    code = run_session(&top);
    cli_terminal_close(&terminal);
    return code;
}

const struct cli_command cli_top = {
    .name = "top",
    .arguments = "",
    .summary = "a live view of nodes, rates, latencies, hot keys and repairs",
    .help = "At a terminal it fills the screen until you press q or Ctrl-C. Otherwise it prints\n"
            "one snapshot after each interval, and with --json one object for each.\n"
            "Operations and their latencies are what the clients report, about once a second.\n"
            "You see only the namespaces and keys that your user may read.\n\n"
            "  sherd top\n"
            "  sherd top --interval 10s --limit 1\n"
            "  sherd top --json | jq .hit_ratio\n",
    .options = CLI_TAKES(INTERVAL) | CLI_TAKES(LIMIT),
    .takes_no_ns = true,
    .only_reads = true,
    .run = run_top,
};
