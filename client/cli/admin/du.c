/* du.c - the space that each namespace and each node uses. */
#include <sherd/async.h>
#include <string.h>
#include <sys/param.h>

#include "client/cli/admin/health.h"
#include "client/cli/commands.h"
#include "client/report/usage.h"

enum { CELL_SIZE = 32 };

struct usage {
    struct report_health health;
    struct report_space spaces[SHERD_NS_MAX];
    size_t count;
    struct report_space total;
};

/* ---- Text ---- */

static void print_figures(const struct report_space *space)
{
    const char *about = space->is_exact ? "" : "~";
    char keys[CELL_SIZE] = "?", stored[CELL_SIZE] = "?", size[CLI_SIZE_TEXT];

    if (space->is_known) {
        (void)snprintf(keys, sizeof(keys), "%s%llu", about, (unsigned long long)space->keys);
        (void)snprintf(stored, sizeof(stored), "%s%s", about,
                       cli_show_size(size, space->stored_bytes));
    }
    printf("  %11s  %10s  %10s", keys, stored, cli_show_size(size, space->held_bytes));
}

static void print_space(const struct report_space *space, int width)
{
    const struct sherd_ns *ns = &space->ns;
    char size[CLI_SIZE_TEXT];

    printf("%-*s  %-5s  %-6s", width, ns->name, report_usage_kind(ns), report_usage_tier(ns));
    print_figures(space);
    printf("  %10s", ns->quota_bytes != 0 ? cli_show_size(size, ns->quota_bytes) : "none");
    if (ns->quota_bytes != 0 && space->is_known)
        printf("  %3llu%%", (unsigned long long)report_space_quota_percent(space));
    putchar('\n');
}

static void print_node(const struct report_node *node, size_t id)
{
    char used[CLI_SIZE_TEXT], capacity[CLI_SIZE_TEXT];
    struct report_tier tiers[2];
    size_t count = report_usage_tiers(node, tiers);

    if (count == 0) printf("%4zu  does not answer\n", id);
    for (const struct report_tier *tier = tiers; tier < tiers + count; tier++)
        printf("%4zu  %-6s  %10s  %10s  %3.0f%%%s\n", id, tier->name,
               cli_show_size(used, tier->used_bytes), cli_show_size(capacity, tier->capacity_bytes),
               100.0 * (double)tier->used_bytes / (double)MAX(tier->capacity_bytes, 1),
               tier->is_full ? "  full" : "");
}

static int print_text(const struct usage *usage)
{
    int width = (int)strlen("namespace");

    for (size_t i = 0; i < usage->count; i++)
        width = MAX(width, (int)strlen(usage->spaces[i].ns.name));
    printf("%-*s  kind   tier           keys      stored        held       quota\n", width,
           "namespace");
    for (size_t i = 0; i < usage->count; i++)
        print_space(&usage->spaces[i], width);
    printf("%-*s  %-13s", width, "total", "");
    print_figures(&usage->total);
    putchar('\n');
    if (!usage->total.is_exact)
        puts("\n~ marks an estimate, because some nodes do not answer or lack their shards.\n"
             "'held' counts only the nodes that answer.");
    puts("\nnode  tier          used    capacity");
    for (size_t i = 0; i < usage->health.count; i++)
        if (!usage->health.nodes[i].is_removed) print_node(&usage->health.nodes[i], i);
    return CLI_OK;
}

/* ---- The command ---- */

/* Keeps the namespaces that --ns names, or all of them, and sums them. */
static void select_spaces(const struct cli *cli, struct usage *usage)
{
    size_t kept = 0;

    for (const struct report_space *s = usage->spaces; s < usage->spaces + usage->count; s++)
        if (cli->options.ns == NULL || strcmp(cli->options.ns, s->ns.name) == 0)
            usage->spaces[kept++] = *s;
    usage->count = kept;
    usage->total = report_usage_total(usage->spaces, kept);
}

static int show_usage(const struct cli *cli, const struct cli_session *s, struct usage *usage)
{
    const char *name = cli->options.ns != NULL ? cli->options.ns : "";
    struct sherd_ns_rules rules;

    if (sherd_ns_rules(s->client, 0, &rules) && rules.engine == SHERD_NS_RAFT)
        return cli_report(cli, SHERD_UNSUPPORTED, NULL,
                          "a raft namespace is kept in etcd, and takes no space on the nodes");
    if (usage->health.silent == usage->health.members)
        return cli_fail_outcome(cli, (struct sherd_bytes){"", 0}, SHERD_NO_QUORUM);
    usage->count = report_space_sum(&usage->health, usage->spaces);
    select_spaces(cli, usage);
    if (usage->count == 0 && name[0] != '\0')
        return cli_fail_outcome(cli, (struct sherd_bytes){name, strlen(name)}, SHERD_NO_NAMESPACE);
    if (!cli->options.json) return print_text(usage);
    return cli_print_json(report_usage_json(&usage->health, usage->spaces, usage->count));
}

static int ask_nodes(const struct cli *cli, struct cli_session *s, struct report_health *out)
{
    struct sherd_cluster_info info;
    enum sherd_outcome outcome = SHERD_OK;
    int rc = sherd_cluster_describe(s->client, &outcome, &info);

    if (rc != 0) return cli_fail_errno(cli, rc);
    if (outcome != SHERD_OK) return cli_fail_outcome(cli, (struct sherd_bytes){"", 0}, outcome);
    return cli_health_ask(cli, s, out);
}

static int run_du(struct cli *cli)
{
    struct cli_session session;
    struct usage usage = {0};
    int code = cli_session_open(cli, REPORT_HEALTH_TIMEOUT_MS, &session);

    if (code != 0) return code;
    code = ask_nodes(cli, &session, &usage.health);
    if (code == 0) code = show_usage(cli, &session, &usage);
    report_health_fini(&usage.health);
    cli_session_close(&session);
    return code;
}

const struct cli_command cli_du = {
    .name = "du",
    .arguments = "",
    .summary = "the space that each namespace and each node uses",
    .help = "'stored' is the size of the values after compression, which a quota limits. 'held'\n"
            "adds their parity. A node's 'used' also includes keys and bookkeeping. A value above\n"
            "4 MiB counts as one key, and one more for each of its chunks.\n\n"
            "The figures come from the nodes' counters, so this is quick at any size. While a\n"
            "node is down or being rebuilt, keys and 'stored' are estimates, marked with ~\n"
            "(--json: .exact is false). A limited user sees only its own namespaces.\n\n"
            "  sherd du\n"
            "  sherd -n logs du --json | jq .total.stored_bytes\n",
    .only_reads = true,
    .run = run_du,
};
