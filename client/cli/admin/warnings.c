#include "client/cli/admin/warnings.h"

#include <string.h>

#include "client/cli/admin/keeper_view.h"
#include "client/cli/admin/space.h"
#include "client/cli/probe.h"

enum { KEY_SHOWN_MAX = 80 };

bool cli_warnings_is_exposed(const struct cli_health *h, const struct cli_session *s)
{
    for (size_t i = 0; i < h->count && cli_session_credential(s) == NULL; i++)
        if (h->nodes[i].stats != NULL && !cli_probe_is_loopback(h->nodes[i].info.endpoint))
            return true;
    return false;
}

/* Ends the line with the keys that the node's store names under `field`. */
static void print_keys(const struct cli_node *node, const char *field)
{
    const json_t *keys =
        json_object_get(json_object_get(json_object_get(node->stats, "store"), field), "keys");
    char shown[CLI_SHOWN_SIZE];
    const json_t *key;
    size_t i;

    json_array_foreach(keys, i, key)
    {
        struct sherd_bytes bytes = {json_string_value(key), json_string_length(key)};
        printf("%s %s", i > 0 ? "," : "", cli_show(shown, bytes, KEY_SHOWN_MAX));
    }
    putchar('\n');
}

/* Damage is no problem once it is repaired; but somebody should look for its cause. */
void cli_warnings_print_damage(const struct cli_node *node, size_t id)
{
    char text[CLI_COUNT_TEXT];

    if (node->disowned > 0)
        printf("node %zu lost %s to damage since it started, and rebuilds or has rebuilt them\n",
               id, cli_show_count(text, node->disowned, "partition"));
    if (node->came_damaged > 0)
        printf("node %zu refused %s that came damaged since it started: look at the network, and "
               "at the senders' memory\n",
               id, cli_show_count(text, node->came_damaged, "shard"));
    if (node->damaged > 0) {
        printf("node %zu found %s since it started; the latest keys:", id,
               cli_show_count(text, node->damaged, "damaged shard"));
        print_keys(node, "damaged");
    }
    if (node->suspected > 0) {
        printf("node %zu had a wrong shard left out of %s since it started (test its memory, and "
               "the clients'); the latest keys:",
               id, cli_show_count(text, node->suspected, "read"));
        print_keys(node, "suspect");
    }
}

/* Planned moves take no protection away, so they are no problem. */
static void print_rebalance(const struct cli_health *h)
{
    const json_t *rebalance = json_object_get(h->keeper, "rebalance");
    uint64_t moves = cli_stats_number(rebalance, NULL, "remaining");
    uint64_t stranded = cli_stats_number(rebalance, NULL, "stranded");
    char text[CLI_COUNT_TEXT];

    if (json_is_true(json_object_get(rebalance, "paused")))
        printf("rebalancing is paused with %s to move; 'sherd rebalance resume' continues it\n",
               cli_show_count(text, moves, "slot"));
    else if (moves != 0)
        printf("rebalancing: %s to move; 'sherd rebalance status' shows the progress\n",
               cli_show_count(text, moves, "slot"));
    else if (stranded != 0)
        printf("warning: %s cannot leave nodes that drain or have weight 0; see 'sherd rebalance "
               "status'\n",
               cli_show_count(text, stranded, "slot"));
}

/* A warning, not a problem: nothing is missing. */
static void print_crowded_zones(const struct cli_health *h)
{
    uint64_t moves = cli_stats_number(h->keeper, "rebalance", "remaining");
    const char *zone;
    const json_t *count;

    if (!h->has_info) return;
    json_object_foreach(json_object_get(h->keeper, "crowded_zones"), zone, count)
    {
        printf("warning: %lld of %u partitions could not be read without the nodes %s%s; %s\n",
               json_integer_value(count), h->info.partitions,
               zone[0] ? "of the zone " : "that have no zone", zone,
               moves != 0 ? "the planned moves may fix that, see 'sherd rebalance status'"
                          : "add nodes in other zones, and the data spreads by itself");
    }
}

/* As when a file has lost its line `store`: that shows only when all are restarted. */
static void print_mixed_stores(const struct cli_health *h)
{
    size_t answering = 0, in_memory = 0, first = 0;

    for (size_t i = 0; i < h->count; i++) {
        const json_t *store = json_object_get(h->nodes[i].stats, "store");
        const char *kind = json_string_value(json_object_get(store, "kind"));

        answering += kind != NULL;
        if (kind && strcmp(kind, "memory") == 0 && in_memory++ == 0) first = i;
    }
    if (in_memory == 0 || in_memory == answering) return;
    printf("warning: %zu of %zu nodes that answer hold their shards only in memory, the others on "
           "disk (first: node %zu); check 'store' in their files\n",
           in_memory, answering, first);
}

/* Only a warning, so that `status --wait` still helps while such nodes are restarted in turn. */
static void print_deleted_stores(const struct cli_health *h)
{
    for (size_t i = 0; i < h->count; i++) {
        const json_t *store = json_object_get(h->nodes[i].stats, "store");

        if (json_is_true(json_object_get(store, "deleted")))
            printf("warning: the store of node %zu was deleted while it runs: restart it, one node "
                   "at a time and while all is healthy, to have it rebuilt\n",
                   i);
    }
}

/* One that has just started has yet to be found: an attempt to connect may take 3 s. */
static bool is_up_for_a_while(const struct cli_health *h, json_int_t node)
{
    enum { A_WHILE_MS = 4000 };

    return node >= 0 && (size_t)node < h->count &&
           json_integer_value(json_object_get(h->nodes[node].stats, "uptime_ms")) > A_WHILE_MS;
}

/* Clients may not notice, and the keeper hears both. */
static void print_cuts(const struct cli_health *h)
{
    for (size_t i = 0; i < h->count; i++) {
        const json_t *other;
        size_t j, count = 0;

        json_array_foreach(json_object_get(h->nodes[i].stats, "unreached"), j, other)
        {
            if (!is_up_for_a_while(h, json_integer_value(other))) continue;
            if (count++ == 0) printf("warning: node %zu does not reach node", i);
            printf("%s %lld", count > 1 ? "," : "", json_integer_value(other));
        }
        if (count > 0)
            puts(", although this client does, so rebuilds and garbage collection may stall; check "
                 "the network between them");
    }
}

/* Only a warning, because the cluster does what it was told to. A cache at its quota evicts. */
static void print_quotas(const struct cli_health *h, const struct cli_session *s)
{
    struct cli_space spaces[SHERD_NS_MAX];
    size_t count = cli_space_sum(h, s, spaces);
    char quota[CLI_SIZE_TEXT];

    for (const struct cli_space *space = spaces; space < spaces + count; space++)
        if (cli_space_is_at_quota(space))
            printf("warning: namespace '%s' has reached %llu%% of its quota of %s, at which writes "
                   "are refused; delete keys, or see 'sherd ns set --help'\n",
                   space->ns.name, (unsigned long long)cli_space_quota_percent(space),
                   cli_show_size(quota, space->ns.quota_bytes));
}

void cli_warnings_print(const struct cli_health *h, const struct cli_session *s)
{
    cli_keeper_view_print_warnings(h);
    print_rebalance(h);
    print_crowded_zones(h);
    print_mixed_stores(h);
    print_deleted_stores(h);
    print_cuts(h);
    print_quotas(h, s);
    if (cli_warnings_is_exposed(h, s))
        puts("warning: the cluster has no keys and listens beyond loopback, so whoever reaches it "
             "can read and delete everything; 'sherd cluster init --from FILE' makes keys");
}
