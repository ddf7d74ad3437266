/* du.c - the space that each namespace and each node uses. */
#include <sherd/async.h>
#include <string.h>
#include <sys/param.h>

#include "client/cli/admin/space.h"
#include "client/cli/commands.h"

enum { CELL_SIZE = 32 };

struct usage {
    struct cli_health health;
    struct cli_space spaces[SHERD_NS_MAX];
    size_t count;
    struct cli_space total;
};

/* One store of a node. */
struct tier {
    const char *name;
    uint64_t used_bytes, capacity_bytes;
    bool is_full;
};

/* Returns how many stores the node has; 0 if it does not answer. */
static size_t tiers_of(const struct cli_node *node, struct tier out[2])
{
    if (node->stats == NULL) return 0;
    out[0] = (struct tier){cli_node_main_tier(node), node->bytes, node->bytes_max, node->is_full};
    out[1] =
        (struct tier){"memory", node->memory.bytes, node->memory.bytes_max, node->memory.is_full};
    return node->memory.is_used ? 2 : 1;
}

static const char *kind_of(const struct sherd_ns *ns)
{
    return ns->kind == SHERD_NS_CACHE ? "cache" : "store";
}

static const char *tier_of(const struct sherd_ns *ns)
{
    return ns->tier == SHERD_NS_DISK ? "disk" : "memory";
}

/* ---- JSON ---- */

static json_t *json_of_figure(const struct cli_space *space, uint64_t figure)
{
    return space->is_known ? json_integer((json_int_t)figure) : json_null();
}

static json_t *json_of_figures(const struct cli_space *space)
{
    return json_pack("{s:o, s:o, s:I, s:b}", "keys", json_of_figure(space, space->keys),
                     "stored_bytes", json_of_figure(space, space->stored_bytes), "held_bytes",
                     (json_int_t)space->held_bytes, "exact", (int)space->is_exact);
}

static json_t *json_of_space(const struct cli_space *space)
{
    const struct sherd_ns *ns = &space->ns;
    json_t *out = json_pack("{s:s, s:s, s:s, s:I, s:b}", "name", ns->name, "kind", kind_of(ns),
                            "tier", tier_of(ns), "quota_bytes", (json_int_t)ns->quota_bytes,
                            "at_quota", (int)cli_space_is_at_quota(space));

    json_object_update_new(out, json_of_figures(space));
    return out;
}

static json_t *json_of_node(const struct cli_node *node, size_t id)
{
    json_t *out = json_pack("{s:i, s:b}", "id", (int)id, "answers", node->stats != NULL);
    struct tier tiers[2];

    for (size_t i = 0, count = tiers_of(node, tiers); i < count; i++)
        json_object_set_new(out, tiers[i].name,
                            json_pack("{s:I, s:I, s:b}", "used_bytes",
                                      (json_int_t)tiers[i].used_bytes, "capacity_bytes",
                                      (json_int_t)tiers[i].capacity_bytes, "full",
                                      tiers[i].is_full));
    return out;
}

static int print_json(const struct usage *usage)
{
    json_t *spaces = json_array(), *nodes = json_array();

    for (size_t i = 0; i < usage->count; i++)
        json_array_append_new(spaces, json_of_space(&usage->spaces[i]));
    for (size_t i = 0; i < usage->health.count; i++)
        if (!usage->health.nodes[i].is_removed)
            json_array_append_new(nodes, json_of_node(&usage->health.nodes[i], i));
    return cli_print_json(json_pack("{s:o, s:o, s:o}", "namespaces", spaces, "total",
                                    json_of_figures(&usage->total), "nodes", nodes));
}

/* ---- Text ---- */

static void print_figures(const struct cli_space *space)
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

static void print_space(const struct cli_space *space, int width)
{
    const struct sherd_ns *ns = &space->ns;
    char size[CLI_SIZE_TEXT];

    printf("%-*s  %-5s  %-6s", width, ns->name, kind_of(ns), tier_of(ns));
    print_figures(space);
    printf("  %10s", ns->quota_bytes != 0 ? cli_show_size(size, ns->quota_bytes) : "none");
    if (ns->quota_bytes != 0 && space->is_known)
        printf("  %3llu%%", (unsigned long long)cli_space_quota_percent(space));
    putchar('\n');
}

static void print_node(const struct cli_node *node, size_t id)
{
    char used[CLI_SIZE_TEXT], capacity[CLI_SIZE_TEXT];
    struct tier tiers[2];
    size_t count = tiers_of(node, tiers);

    if (count == 0) printf("%4zu  does not answer\n", id);
    for (const struct tier *tier = tiers; tier < tiers + count; tier++)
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
    struct cli_space *total = &usage->total;
    size_t kept = 0;

    *total = (struct cli_space){.is_exact = true, .is_known = true};
    for (const struct cli_space *s = usage->spaces; s < usage->spaces + usage->count; s++) {
        if (cli->options.ns != NULL && strcmp(cli->options.ns, s->ns.name) != 0) continue;
        total->keys += s->keys;
        total->stored_bytes += s->stored_bytes;
        total->held_bytes += s->held_bytes;
        total->is_exact &= s->is_exact;
        total->is_known &= s->is_known;
        usage->spaces[kept++] = *s;
    }
    usage->count = kept;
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
    usage->count = cli_space_sum(&usage->health, s, usage->spaces);
    select_spaces(cli, usage);
    if (usage->count == 0 && name[0] != '\0')
        return cli_fail_outcome(cli, (struct sherd_bytes){name, strlen(name)}, SHERD_NO_NAMESPACE);
    return cli->options.json ? print_json(usage) : print_text(usage);
}

static int ask_nodes(const struct cli *cli, struct cli_session *s, struct cli_health *out)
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
    int code = cli_session_open(cli, CLI_HEALTH_TIMEOUT_MS, &session);

    if (code != 0) return code;
    code = ask_nodes(cli, &session, &usage.health);
    if (code == 0) code = show_usage(cli, &session, &usage);
    cli_health_fini(&usage.health);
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
