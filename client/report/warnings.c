#include "client/report/warnings.h"

#include <string.h>

#include "client/report/keeper_view.h"
#include "client/report/space.h"

/* Planned moves take no protection away, so they are no problem. */
static void print_rebalance(FILE *out, const struct report_health *h)
{
    const json_t *rebalance = json_object_get(h->keeper, "rebalance");
    uint64_t moves = report_stats_number(rebalance, NULL, "remaining");
    uint64_t stranded = report_stats_number(rebalance, NULL, "stranded");
    char text[REPORT_COUNT_TEXT];

    if (json_is_true(json_object_get(rebalance, "paused")))
        fprintf(out,
                "rebalancing is paused with %s to move; 'sherd rebalance resume' continues it\n",
                report_show_count(text, moves, "slot"));
    else if (moves != 0)
        fprintf(out, "rebalancing: %s to move; 'sherd rebalance status' shows the progress\n",
                report_show_count(text, moves, "slot"));
    else if (stranded != 0)
        fprintf(out,
                "warning: %s cannot leave nodes that drain or have weight 0; see 'sherd rebalance "
                "status'\n",
                report_show_count(text, stranded, "slot"));
}

/* A warning, not a problem: nothing is missing. */
static void print_crowded_zones(FILE *out, const struct report_health *h)
{
    uint64_t moves = report_stats_number(h->keeper, "rebalance", "remaining");
    const char *zone;
    const json_t *count;

    if (!h->has_info) return;
    json_object_foreach(json_object_get(h->keeper, "crowded_zones"), zone, count)
    {
        fprintf(out,
                "warning: %lld of %u partitions could not be read without the nodes %s%s; %s\n",
                json_integer_value(count), h->info.partitions,
                zone[0] ? "of the zone " : "that have no zone", zone,
                moves != 0 ? "the planned moves may fix that, see 'sherd rebalance status'"
                           : "add nodes in other zones, and the data spreads by itself");
    }
}

/* As when a file has lost its line `store`: that shows only when all are restarted. */
static void print_mixed_stores(FILE *out, const struct report_health *h)
{
    size_t answering = 0, in_memory = 0, first = 0;

    for (size_t i = 0; i < h->count; i++) {
        const json_t *store = json_object_get(h->nodes[i].stats, "store");
        const char *kind = json_string_value(json_object_get(store, "kind"));

        answering += kind != NULL;
        if (kind && strcmp(kind, "memory") == 0 && in_memory++ == 0) first = i;
    }
    if (in_memory == 0 || in_memory == answering) return;
    fprintf(out,
            "warning: %zu of %zu nodes that answer hold their shards only in memory, the others on "
            "disk (first: node %zu); check 'store' in their files\n",
            in_memory, answering, first);
}

/* Only a warning, so that `status --wait` still helps while such nodes are restarted in turn. */
static void print_deleted_stores(FILE *out, const struct report_health *h)
{
    for (size_t i = 0; i < h->count; i++) {
        const json_t *store = json_object_get(h->nodes[i].stats, "store");

        if (json_is_true(json_object_get(store, "deleted")))
            fprintf(
                out,
                "warning: the store of node %zu was deleted while it runs: restart it, one node "
                "at a time and while all is healthy, to have it rebuilt\n",
                i);
    }
}

/* One that has just started has yet to be found: an attempt to connect may take 3 s. */
static bool is_up_for_a_while(const struct report_health *h, json_int_t node)
{
    enum { A_WHILE_MS = 4000 };

    return node >= 0 && (size_t)node < h->count &&
           json_integer_value(json_object_get(h->nodes[node].stats, "uptime_ms")) > A_WHILE_MS;
}

/* Clients may not notice, and the keeper hears both. */
static void print_cuts(FILE *out, const struct report_health *h)
{
    for (size_t i = 0; i < h->count; i++) {
        const json_t *other;
        size_t j, count = 0;

        json_array_foreach(json_object_get(h->nodes[i].stats, "unreached"), j, other)
        {
            if (!is_up_for_a_while(h, json_integer_value(other))) continue;
            if (count++ == 0) fprintf(out, "warning: node %zu does not reach node", i);
            fprintf(out, "%s %lld", count > 1 ? "," : "", json_integer_value(other));
        }
        if (count > 0)
            fputs(
                ", although this client does, so rebuilds and garbage collection may stall; check "
                "the network between them\n",
                out);
    }
}

/* Only a warning, because the cluster does what it was told to. A cache at its quota evicts. */
static void print_quotas(FILE *out, const struct report_space *spaces, size_t count)
{
    char quota[REPORT_SIZE_TEXT];

    for (const struct report_space *space = spaces; space < spaces + count; space++)
        if (report_space_is_at_quota(space))
            fprintf(
                out,
                "warning: namespace '%s' has reached %llu%% of its quota of %s, at which writes "
                "are refused; delete keys, or see 'sherd ns set --help'\n",
                space->ns.name, (unsigned long long)report_space_quota_percent(space),
                report_show_size(quota, space->ns.quota_bytes));
}

/* Only a warning, because the journal keeps these writes. */
static void print_failing_origins(FILE *out, const struct report_health *h)
{
    char text[REPORT_COUNT_TEXT];

    if (h->origin_writes.failing > 0)
        fprintf(out,
                "warning: %s could not be written to an origin yet; 'sherd origin ls' lists the "
                "keys, and the servers' logs say why\n",
                report_show_count(text, h->origin_writes.failing, "key"));
}

void report_warnings_print(FILE *out, const struct report_health *h,
                           const struct report_space *spaces, size_t count)
{
    report_keeper_view_print_warnings(out, h);
    print_rebalance(out, h);
    print_crowded_zones(out, h);
    print_mixed_stores(out, h);
    print_deleted_stores(out, h);
    print_cuts(out, h);
    print_failing_origins(out, h);
    print_quotas(out, spaces, count);
}
