/* rebalance.c - `sherd rebalance status|pause|resume`. */
#include <sherd/rebalance.h>
#include <string.h>

#include "client/cli/admin/health.h"
#include "client/cli/bar.h"
#include "client/cli/commands.h"
#include "client/report/moves.h"

enum {
    CHANGE_MS = 10000,
    POLL_MS = 250,
    LINE_EVERY_MS = 5000,
};

static void print_time_left(long long seconds)
{
    if (seconds < 120)
        printf("time left: about %lld s\n", seconds);
    else if (seconds < 7200)
        printf("time left: about %lld min\n", (seconds + 30) / 60);
    else
        printf("time left: about %.1f h\n", (double)seconds / 3600);
}

static void print_text(const struct sherd_rebalance *r, const struct report_moves *f)
{
    char count[CLI_COUNT_TEXT], size[CLI_SIZE_TEXT];

    if (r->remaining != 0) {
        printf("%s: %llu of %s moved, %u being copied; about %s left\n", report_moves_state(r),
               (unsigned long long)f->moved, cli_show_count(count, f->moved + r->remaining, "slot"),
               r->moving, cli_show_size(size, f->bytes_left));
        if (f->left_s >= 0) print_time_left(f->left_s);
        if (!f->has_keeper) puts("the keeper does not answer, and nothing moves without it");
    } else if (r->unsettled != 0) {
        printf("settling: no move is planned, but more may follow the repair or scan of %s\n",
               cli_show_count(count, r->unsettled, "partition"));
    } else {
        printf("%s: no move is planned\n", report_moves_state(r));
    }
    if (r->blocked != 0)
        printf("%s cannot begin while a node is down; see 'sherd status'\n",
               cli_show_count(count, r->blocked, "move"));
    if (r->stranded != 0)
        printf("%s cannot leave nodes that drain or have weight 0; add a node, or start one that "
               "is down\n",
               cli_show_count(count, r->stranded, "slot"));
    if (r->is_paused) puts("moves are paused until 'sherd rebalance resume'");
}

/* Looks once, or with --wait or --watch until waiting longer is of no use. */
static int follow(const struct cli *cli, struct cli_session *s, struct sherd_rebalance *r)
{
    uint64_t until_ms = cli_now_ms() + cli->options.wait_s * 1000, most = 0;
    bool is_endless = cli->options.watch && cli->options.wait_s == 0, has_looked = false;
    enum sherd_outcome outcome = SHERD_OK;
    struct cli_bar bar;
    int rc;

    cli_bar_init(&bar, cli, "slots moved", cli->options.watch ? LINE_EVERY_MS : 0);
    while ((rc = sherd_rebalance_status(s->client, &outcome, r)) == 0) {
        if (!is_endless && cli_now_ms() >= until_ms) break;
        if (outcome == SHERD_OK) {
            if (report_moves_are(r, "balanced") || report_moves_are(r, "paused")) break;
            if (r->remaining > most) most = r->remaining;
            cli_bar_set(&bar, most - r->remaining, most, 0);
            has_looked = true;
        } else if (!has_looked &&
                   (is_endless || (outcome != SHERD_NO_QUORUM && outcome != SHERD_TIMEOUT))) {
            break;
        }
        cli_sleep_ms(POLL_MS);
    }
    cli_bar_clear(&bar);
    if (rc != 0) return cli_fail_errno(cli, rc);
    return outcome == SHERD_OK ? 0 : cli_fail_outcome(cli, (struct sherd_bytes){"", 0}, outcome);
}

static int report(const struct cli *cli, const struct sherd_rebalance *r,
                  const struct report_moves *f)
{
    bool has_waited = cli->options.watch || cli->options.wait_s != 0;
    const char *error = NULL;
    char line[CLI_LINE_SIZE];

    if (has_waited && !report_moves_are(r, "balanced"))
        error = report_moves_are(r, "paused") ? "moves remain, but are paused"
                                              : "the cluster is not balanced yet";
    if (cli->options.json)
        cli_health_print_json(report_moves_json(r, f), error);
    else
        print_text(r, f);
    if (!error) return CLI_OK;
    cli_complain(cli, error, line);
    return CLI_UNHEALTHY;
}

static int run_status(struct cli *cli)
{
    struct cli_session session;
    struct report_health health = {0};
    struct sherd_rebalance r;
    int code = cli_session_open(cli, REPORT_HEALTH_TIMEOUT_MS, &session);

    if (code != 0) return code;
    code = follow(cli, &session, &r);
    if (code == 0) code = cli_health_ask(cli, &session, &health);
    if (code == 0) {
        struct report_space spaces[SHERD_NS_MAX];
        struct report_moves f =
            report_moves_of(&r, &health, spaces, report_space_sum(&health, spaces));

        code = report(cli, &r, &f);
    }
    report_health_fini(&health);
    cli_session_close(&session);
    return code;
}

static int set_paused(const struct cli *cli, bool is_paused)
{
    struct cli_session session;
    enum sherd_outcome outcome = SHERD_OK;
    int code = cli_session_open(cli, CHANGE_MS, &session);

    if (code != 0) return code;

    int rc = sherd_rebalance_pause(session.client, is_paused, &outcome);

    if (rc != 0)
        code = cli_fail_errno(cli, rc);
    else if (outcome == SHERD_UNCERTAIN)
        code = cli_report(cli, outcome, NULL, "the keeper did not confirm it; run this again");
    else if (outcome != SHERD_OK)
        code = cli_fail_outcome(cli, (struct sherd_bytes){"keeper", strlen("keeper")}, outcome);
    else if (cli->options.json)
        code = cli_print_json(json_pack("{s:b}", "paused", is_paused));
    else
        puts(is_paused ? "moves are paused; rebuilds go on" : "moves go on");
    cli_session_close(&session);
    return code;
}

static int run_pause(struct cli *cli) { return set_paused(cli, true); }

static int run_resume(struct cli *cli) { return set_paused(cli, false); }

const struct cli_command cli_rebalance_status = {
    .name = "rebalance status",
    .arguments = "",
    .summary = "how much data has yet to move, and how long that will take",
    .help = "Data moves by itself when nodes are added, drained or reweighted, or return. It\n"
            "moves in slots: one node's part of one partition. Bytes are estimates, and the time\n"
            "left assumes the pace so far. --wait and --watch return when the cluster is\n"
            "balanced; the exit code is 5 if the time is up first, or if the moves are paused.\n\n"
            "  sherd rebalance status\n"
            "  sherd rebalance status --wait 10min\n"
            "  sherd rebalance status --json | jq .seconds_left\n",
    .options = CLI_TAKES(WAIT) | CLI_TAKES(WATCH),
    .takes_no_ns = true,
    .only_reads = true,
    .run = run_status,
};

const struct cli_command cli_rebalance_pause = {
    .name = "rebalance pause",
    .arguments = "",
    .summary = "stops moving data between nodes",
    .help = "The pause lasts until 'sherd rebalance resume', also across restarts. Nodes that\n"
            "drain wait too. Rebuilds after a failure go on.\n\n"
            "  sherd rebalance pause\n",
    .takes_no_ns = true,
    .run = run_pause,
};

const struct cli_command cli_rebalance_resume = {
    .name = "rebalance resume",
    .arguments = "",
    .summary = "lets data move between nodes again",
    .help = "  sherd rebalance resume\n",
    .takes_no_ns = true,
    .run = run_resume,
};
