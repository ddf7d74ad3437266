/* whatif.c - `sherd whatif stop|lose`: what an outage of some nodes would do. */
#include <bsd/string.h>
#include <sherd/rebalance.h>
#include <stdlib.h>
#include <sys/param.h>

#include "client/cli/admin/health.h"
#include "client/cli/commands.h"
#include "client/report/forecast.h"

enum { CELL_SIZE = 40 };

static const char *const fates[] = {
    [SHERD_FATE_WORKS] = "works",
    [SHERD_FATE_READ_ONLY] = "read-only",
    [SHERD_FATE_UNREADABLE] = "unreadable",
    [SHERD_FATE_LOST] = "lost",
};

/* ---- The question ---- */

static int choose_listed(const struct cli *cli, const char *list, bool *is_chosen)
{
    char *copy = strdup(list), *rest = copy, *item;
    int code = copy ? 0 : cli_fail_outcome(cli, (struct sherd_bytes){"", 0}, SHERD_NO_MEMORY);

    while (code == 0 && (item = strsep(&rest, ",")) != NULL) {
        int64_t id = 0;

        item += strspn(item, " \t");
        for (size_t n = strlen(item); n > 0 && strchr(" \t\r\n", item[n - 1]); n--)
            item[n - 1] = '\0';
        code = cli_number(cli, "NODE", item, 0, SHERD_WHATIF_NODES - 1, &id);
        if (code == 0) is_chosen[id] = true;
    }
    free(copy);
    return code;
}

/* ---- The answer ---- */

static void print_nodes(const char *label, const bool *nodes)
{
    bool is_first = true;

    for (int i = 0; i < SHERD_WHATIF_NODES; i++) {
        if (!nodes[i]) continue;
        printf("%s %d", is_first ? label : ",", i);
        is_first = false;
    }
    if (!is_first) putchar('\n');
}

static void print_fate(enum sherd_fate fate, unsigned failing, unsigned partitions)
{
    char cell[CELL_SIZE];

    if (fate == SHERD_FATE_WORKS)
        strlcpy(cell, fates[fate], sizeof(cell));
    else
        (void)snprintf(cell, sizeof(cell), "%s (%u/%u)", fates[fate], failing, partitions);
    printf("  %-20s", cell);
}

static void print_text(const struct report_forecast *f)
{
    const struct sherd_whatif_result *r = &f->result;
    int width = (int)strlen("namespace");
    char size[CLI_SIZE_TEXT];

    puts(report_forecast_summary(r));
    print_nodes(f->question.loses_stores ? "nodes lost:" : "nodes stopped:", f->question.is_chosen);
    print_nodes("already down:", r->is_down);
    for (size_t i = 0; i < r->namespace_count; i++)
        width = MAX(width, (int)strlen(r->namespaces[i].name));
    printf("\n%-*s  %-20s  %-20s  %10s\n", width, "namespace", "at once", "later", "rebuilt");
    for (size_t i = 0; i < r->namespace_count; i++) {
        const struct sherd_whatif_ns *ns = &r->namespaces[i];

        printf("%-*s", width, ns->name);
        print_fate(ns->at_once, ns->failing_at_once, ns->partitions);
        print_fate(ns->later, ns->failing_later, ns->partitions);
        printf("  %10s\n", cli_show_size(size, f->rebuilt_bytes[i]));
    }
    printf("\nabout %s would be rebuilt\n", cli_show_size(size, f->all_rebuilt_bytes));
    if (!r->has_keeper)
        puts("no server could be the keeper, so no node would be marked out or rebuilt meanwhile");
    else if (!r->marks_out)
        puts("the keeper would hear at most half of the nodes, so it would rebuild nothing");
    if (r->namespace_count > 1 && r->namespaces[0].at_once != SHERD_FATE_WORKS)
        puts("transactions of several keys need 'default' to be writable, in every namespace");
}

/* ---- The command ---- */

static int choose_zone(const struct cli *cli, const struct cli_session *s, bool *is_chosen)
{
    char shown[CLI_SHOWN_SIZE];

    if (report_forecast_choose_zone(s->client, cli->options.zone, is_chosen)) return 0;
    return cli_fail(
        cli, CLI_NOT_FOUND, "no node is in the zone '%s'; see 'sherd node list'",
        cli_show(shown, (struct sherd_bytes){cli->options.zone, strlen(cli->options.zone)}, 64));
}

static int ask(const struct cli *cli, const struct report_health *h, struct report_forecast *f)
{
    enum sherd_outcome outcome = SHERD_OK;
    int rc = report_forecast_ask(h, f, &outcome);

    if (rc != 0) return cli_fail_errno(cli, rc);
    if (outcome == SHERD_NOT_FOUND)
        return cli_fail(cli, CLI_NOT_FOUND, "the cluster has no such node; see 'sherd node list'");
    return outcome != SHERD_OK ? cli_fail_outcome(cli, (struct sherd_bytes){"", 0}, outcome) : 0;
}

static void print(const struct cli *cli, const struct report_forecast *f)
{
    if (cli->options.json)
        cli_health_print_json(report_forecast_json(f),
                              f->result.is_safe ? NULL : report_forecast_summary(&f->result));
    else
        print_text(f);
}

static int run(const struct cli *cli, bool loses_stores)
{
    struct report_forecast f = {.question.loses_stores = loses_stores};
    struct report_health health = {0};
    struct cli_session session;
    int code = 0;

    if (cli->count == 0 && !cli->options.zone)
        return cli_fail(cli, CLI_USAGE, "name the nodes, such as 1,4, or give --zone");
    if (cli->count != 0) code = choose_listed(cli, cli->words[0], f.question.is_chosen);
    if (code == 0) code = cli_session_open(cli, REPORT_HEALTH_TIMEOUT_MS, &session);
    if (code != 0) return code;
    code = cli_health_ask(cli, &session, &health);
    if (code == 0 && cli->options.zone && health.has_info)
        code = choose_zone(cli, &session, f.question.is_chosen);
    else if (code == 0 && cli->options.zone)
        code = cli_fail_outcome(cli, (struct sherd_bytes){"", 0},
                                health.refusal != SHERD_OK ? health.refusal : SHERD_NO_QUORUM);
    if (code == 0) code = ask(cli, &health, &f);
    if (code == 0) {
        print(cli, &f);
        code = f.result.is_safe ? CLI_OK : CLI_UNHEALTHY;
    }
    report_health_fini(&health);
    cli_session_close(&session);
    return code;
}

static int run_stop(struct cli *cli) { return run(cli, false); }

static int run_lose(struct cli *cli) { return run(cli, true); }

#define HELP_OF_BOTH                                                                        \
    "Nodes that are down already are counted in. For each namespace it shows the fate of\n" \
    "its worst partition, at once and after the keeper has marked the nodes out, and\n"     \
    "how many partitions share that fate. It changes nothing. Exit code 0: every\n"         \
    "namespace could be read and written throughout; 5: not so.\n\n"

const struct cli_command cli_whatif_stop = {
    .name = "whatif stop",
    .arguments = "[NODE[,NODE...]]",
    .summary = "says what would happen if these nodes stopped",
    .help = "The nodes keep their disks, and lose what they hold in memory, as in a "
            "crash.\n" HELP_OF_BOTH "  sherd whatif stop 3 && sherd cluster kill 3\n"
            "  sherd whatif stop --zone zone-1\n",
    .options = CLI_TAKES(ZONE),
    .takes_no_ns = true,
    .only_reads = true,
    .words_max = 1,
    .run = run_stop,
};

const struct cli_command cli_whatif_lose = {
    .name = "whatif lose",
    .arguments = "[NODE[,NODE...]]",
    .summary = "says what would happen if these nodes lost all their data",
    .help = HELP_OF_BOTH "  sherd whatif lose 1,4\n"
                         "  sherd whatif lose --zone zone-1 --json | jq .rebuilt_bytes\n",
    .options = CLI_TAKES(ZONE),
    .takes_no_ns = true,
    .only_reads = true,
    .words_max = 1,
    .run = run_lose,
};
