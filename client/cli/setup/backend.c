#include "client/cli/setup/backend.h"

#include <string.h>

#include "client/cli/setup/bundle.h"

/* What a node may have in common with one that has a member already. */
enum overlap { NOTHING, ZONE, HOST };

static bool is_same_machine(const char *a, const char *b)
{
    return strcmp(a, b) == 0 || (cli_etcd_is_loopback(a) && cli_etcd_is_loopback(b));
}

static bool is_one_machine(const struct sherd_conf *conf)
{
    char first[CLI_HOST_SIZE], host[CLI_HOST_SIZE];

    cli_probe_host(conf->nodes[0].endpoint, first);
    for (size_t i = 1; i < conf->node_count; i++)
        if (!is_same_machine(first, cli_probe_host(conf->nodes[i].endpoint, host))) return false;
    return true;
}

/* Members use the ports after the keeper's, and not etcd's usual 2379 and 2380, on which Debian's
 * package starts an etcd of its own. */
static void try_node(struct cli_backend *b, const struct sherd_conf *conf, size_t node,
                     enum overlap allowed)
{
    struct cli_etcd_member *member = &b->plan.members[b->plan.count];
    const char *zone = conf->nodes[node].zone;

    cli_probe_host(conf->nodes[node].endpoint, member->host);
    member->port = cli_probe_port(conf->keeper) + 1;
    for (unsigned i = 0; i < b->plan.count; i++) {
        bool shares_host = is_same_machine(b->plan.members[i].host, member->host);
        bool shares_zone = zone[0] != '\0' && strcmp(zone, conf->nodes[b->nodes[i]].zone) == 0;

        if (b->nodes[i] == node || (shares_host && allowed < HOST) ||
            (shares_zone && allowed < ZONE))
            return;
        if (shares_host) member->port += CLI_MEMBER_PORTS;
    }
    b->nodes[b->plan.count++] = node;
}

/* Two members would stop when either fails, so fewer than three nodes get one. */
static int place_on_nodes(const struct cli *cli, const struct sherd_conf *conf,
                          struct cli_backend *b)
{
    unsigned wanted = conf->node_count < CLI_MEMBERS_MAX ? 1 : CLI_MEMBERS_MAX;

    b->kind = CLI_BACKEND_ON_NODES;
    for (enum overlap allowed = NOTHING; allowed <= HOST; allowed++)
        for (size_t i = 0; i < conf->node_count && b->plan.count < wanted; i++)
            try_node(b, conf, i, allowed);
    for (unsigned i = 0; i < b->plan.count; i++)
        if (b->plan.members[i].port >= UINT16_MAX)
            return cli_fail(cli, CLI_USAGE,
                            "--hosts: etcd needs the ports after the keeper's; use lower ones");
    return 0;
}

static bool collides(const struct cli_etcd_member *a, const struct cli_etcd_member *b)
{
    return strcasecmp(a->host, b->host) == 0 && a->port < b->port + CLI_MEMBER_PORTS &&
           b->port < a->port + CLI_MEMBER_PORTS;
}

static int place_apart(const struct cli *cli, struct cli_backend *b)
{
    struct cli_etcd_plan *plan = &b->plan;
    bool is_good = cli_etcd_plan_parse(plan, b->urls) && plan->count % 2 == 1;

    b->kind = CLI_BACKEND_APART;
    for (unsigned i = 0; i < plan->count; i++) {
        is_good = is_good && plan->members[i].port < UINT16_MAX;
        for (unsigned j = 0; j < i; j++)
            is_good = is_good && !collides(&plan->members[i], &plan->members[j]);
    }
    if (is_good) return 0;
    return cli_fail(cli, CLI_USAGE,
                    "with --etcd, --etcd-urls must name one or three https:// addresses, and each "
                    "member also needs the port after its own");
}

int cli_backend_choose(const struct cli *cli, const struct sherd_conf *conf,
                       struct cli_backend *out)
{
    const struct cli_options *o = &cli->options;

    *out = (struct cli_backend){
        .plan = {.cluster = conf->cluster, .data_dir = cli_bundle_state_dir(o), .data_suffix = ""}
    };
    if (o->etcd_urls == NULL)
        return !o->etcd && is_one_machine(conf) ? 0 : place_on_nodes(cli, conf, out);
    out->kind = CLI_BACKEND_EXISTING;

    int code = cli_etcd_read_urls(cli, o->etcd_urls, out->urls);
    return code == 0 && o->etcd ? place_apart(cli, out) : code;
}

const char *cli_backend_folder(const struct cli_backend *backend, unsigned member,
                               char out[CLI_FOLDER_NAME_SIZE])
{
    if (backend->kind == CLI_BACKEND_APART)
        (void)snprintf(out, CLI_FOLDER_NAME_SIZE, "etcd-%u", member);
    else
        (void)snprintf(out, CLI_FOLDER_NAME_SIZE, "node-%zu", backend->nodes[member]);
    return out;
}

bool cli_backend_survives_host(const struct cli_backend *backend)
{
    const struct cli_etcd_plan *plan = &backend->plan;

    for (unsigned i = 0; i < plan->count; i++)
        for (unsigned j = 0; j < i; j++)
            if (is_same_machine(plan->members[i].host, plan->members[j].host)) return false;
    return plan->count == CLI_MEMBERS_MAX;
}
