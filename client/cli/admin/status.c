/* status.c - healthy or not, and why. */
#include <stdlib.h>
#include <string.h>

#include "client/cli/admin/health.h"
#include "client/cli/bar.h"
#include "client/cli/commands.h"
#include "client/cli/probe.h"
#include "coord/base/limits.h"

enum { PAUSE_MS = 200, LINE_EVERY_MS = 2000, KEY_SHOWN_MAX = 80 };
enum { SWEEP_SLACK_MS = 700 }; /* the sweep asks twice a second */

static json_t *json_of_nodes(const struct cli_health *h, const struct cli_session *s)
{
    json_t *list = json_array();

    for (size_t i = 0; i < h->count; i++)
        json_array_append_new(
            list, json_pack("{s:i, s:s, s:s, s:s, s:I, s:I, s:O?}", "id", (int)i, "endpoint",
                            cli_health_endpoint(h, s, i), "zone", s->conf.nodes[i].zone, "state",
                            h->nodes[i].state, "lost_forgotten", (json_int_t)h->nodes[i].forgotten,
                            "lost_kept", (json_int_t)h->nodes[i].kept, "stats", h->nodes[i].stats));
    return list;
}

/* Where the cluster is described: the folder of a local one. */
static const char *place_of(const struct cli_session *s)
{
    return s->place.dir[0] != '\0' ? s->place.dir : s->place.conf;
}

/* Whether servers admit this client without a key at an address that other hosts can reach. */
static bool is_exposed(const struct cli_health *h, const struct cli_session *s)
{
    for (size_t i = 0; i < h->count && cli_session_credential(s) == NULL; i++)
        if (h->nodes[i].stats != NULL && !cli_probe_is_loopback(cli_health_endpoint(h, s, i)))
            return true;
    return false;
}

static json_t *json_of_info(const struct cli_health *h, const struct cli_session *s)
{
    const struct sherd_cluster_info *info = &h->info;
    json_t *degraded = h->is_degraded_known ? json_integer((json_int_t)h->degraded) : json_null();
    char cluster[20];
    json_t *out;

    snprintf(cluster, sizeof(cluster), "%016llx", (unsigned long long)info->cluster);
    out = json_pack("{s:s, s:s, s:o, s:i, s:i}", "id", cluster, "name", s->conf.cluster, "place",
                    cli_json_text(place_of(s)), "k", (int)info->k, "m", (int)info->m);
    json_object_update_new(out,
                           json_pack("{s:I, s:I, s:i, s:o, s:i, s:i, s:i, s:i}", "map_version",
                                     (json_int_t)info->map_version, "live_version",
                                     (json_int_t)cli_health_live(h), "partitions",
                                     (int)info->partitions, "degraded", degraded, "degraded_in_map",
                                     (int)info->degraded, "learning", (int)info->learning,
                                     "unclean", (int)info->unclean, "lost", (int)info->lost));
    json_object_update_new(out, json_pack("{s:i, s:i}", "unwritable", (int)h->outage.unwritable,
                                          "unreadable", (int)h->outage.unreadable));
    json_object_update_new(out, json_pack("{s:b, s:b}", "secure", cli_session_credential(s) != NULL,
                                          "exposed", (int)is_exposed(h, s)));
    return out;
}

static void print_json(const struct cli_health *h, const struct cli_session *s)
{
    bool is_good = cli_health_is_good(h);
    const char *error = is_good ? NULL : "the cluster is not healthy; 'problems' says why";

    cli_print_json(json_pack(
        "{s:s, s:i, s:s*, s:b, s:O, s:o, s:I, s:b, s:I, s:I, s:O?, s:o}", "outcome",
        is_good ? "OK" : "UNHEALTHY", "exit_code", is_good ? CLI_OK : CLI_UNHEALTHY, "error", error,
        "healthy", (int)is_good, "problems", h->problems, "cluster", json_of_info(h, s),
        "bytes_held", (json_int_t)h->bytes, "lost_values_exact", (int)h->losses.is_exact,
        "lost_values", (json_int_t)h->losses.values, "damaged_shards", (json_int_t)h->damaged,
        "keeper", h->keeper, "nodes", json_of_nodes(h, s)));
}

static void print_node(const struct cli_node *node, size_t id, const char *endpoint)
{
    char size[CLI_SIZE_TEXT], limit[CLI_SIZE_TEXT], heard[16] = "-";

    if (node->stats == NULL) {
        printf("%4zu  %-26s %s\n", id, endpoint, node->state);
        return;
    }
    if (node->keeper_ms >= 0)
        snprintf(heard, sizeof(heard), "%.1f s", (double)node->keeper_ms / 1000);
    printf("%4zu  %-26s %-11s %9llu %9s of %-9s %4llu %10s", id, endpoint, node->state,
           (unsigned long long)(node->keys - node->memory.keys), cli_show_size(size, node->bytes),
           cli_show_size(limit, node->bytes_max), (unsigned long long)node->live, heard);
    if (strcmp(node->state, "up") != 0 && node->total > 0)
        printf("  %llu of %llu", (unsigned long long)node->done, (unsigned long long)node->total);
    putchar('\n');
    if (node->memory.is_used)
        printf("%4s  %-26s %-11s %9llu %9s of %s\n", "", "", "in memory",
               (unsigned long long)node->memory.keys, cli_show_size(size, node->memory.bytes),
               cli_show_size(limit, node->memory.bytes_max));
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
static void print_damage(const struct cli_node *node, size_t id)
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
        printf("node %zu found %s since it started, last of:", id,
               cli_show_count(text, node->damaged, "damaged shard"));
        print_keys(node, "damaged");
    }
    if (node->suspected > 0) {
        printf("node %zu had a wrong shard left out of %s since it started (test its memory, and "
               "the clients'), last of:",
               id, cli_show_count(text, node->suspected, "read"));
        print_keys(node, "suspect");
    }
}

/* A warning, not a problem: nothing is missing, and no waiting would mend it. */
static void print_crowded_zones(const struct cli_health *h)
{
    const char *zone;
    const json_t *count;

    if (!h->has_info) return;
    json_object_foreach(json_object_get(h->keeper, "crowded_zones"), zone, count)
    {
        printf("warning: %lld of %u partitions could not be read without the nodes %s%s\n",
               json_integer_value(count), h->info.partitions,
               zone[0] ? "of the zone " : "that have no zone", zone);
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
           "disk (first: node %zu)\n",
           in_memory, answering, first);
}

/* No problem, lest `status --wait` be of no use to who restarts several of them in turn. */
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
            puts(", unlike this client: rebuilds and the forgetting of deleted keys may wait for "
                 "that");
    }
}

static void print_text(const struct cli_health *h, const struct cli_session *s)
{
    const struct sherd_cluster_info *info = &h->info;
    char size[CLI_SIZE_TEXT], degraded[CLI_COUNT_TEXT] = "?";
    const json_t *problem;
    size_t i;

    puts(cli_health_is_good(h) ? "healthy" : "NOT healthy:");
    json_array_foreach(h->problems, i, problem) printf("  %s\n", json_string_value(problem));
    print_crowded_zones(h);
    print_mixed_stores(h);
    print_deleted_stores(h);
    print_cuts(h);
    if (is_exposed(h, s))
        puts("warning: the cluster has no keys and listens beyond loopback, so whoever reaches it "
             "can "
             "read and delete everything; 'sherd cluster init --from FILE' makes keys");
    printf("\ncluster %s (%s)\ncode %u+%u, keeper %s; %s held by all nodes\n", s->conf.cluster,
           place_of(s), info->k, info->m,
           s->conf.keeper[0] == '\0' ? "none" : (h->keeper != NULL ? "answers" : "does not answer"),
           cli_show_size(size, h->bytes));
    puts(cli_session_credential(s) != NULL ? "secure: connections are encrypted, and need a key"
                                           : "not secure: connections need no key");
    if (h->is_degraded_known)
        snprintf(degraded, sizeof(degraded), "%llu", (unsigned long long)h->degraded);
    if (h->has_info)
        printf(
            "partitions %u: %s degraded, %u learning, %u unclean, %u lost; map %llu, live %llu\n",
            info->partitions, degraded, info->learning, info->unclean, info->lost,
            (unsigned long long)info->map_version, (unsigned long long)cli_health_live(h));
    puts("\nnode  endpoint                   state            keys      used of room       map"
         "  heartbeat");
    for (i = 0; i < h->count; i++)
        print_node(&h->nodes[i], i, cli_health_endpoint(h, s, i));
    for (i = 0; i < h->count; i++)
        print_damage(&h->nodes[i], i);
}

static void show_progress(struct cli_bar *bar, const struct cli_health *h)
{
    uint64_t done = 0, total = 0, bytes = 0;

    for (size_t i = 0; i < h->count; i++) {
        if (strcmp(h->nodes[i].state, "up") == 0) continue;
        done += h->nodes[i].done;
        total += h->nodes[i].total;
        bytes += h->nodes[i].done_bytes;
    }
    if (total > 0)
        bar->label = "recovering";
    else if (h->is_otherwise_good)
        bar->label = "waiting for the writes that are under way to be decided";
    else
        bar->label = "waiting for the cluster to become healthy";
    cli_bar_set(bar, done, total, bytes);
}

/* Asks until the cluster is healthy or time is over. Undecided writes are watched until the sweep
 * has either finished them or found them overdue; not until there are none, as under load. */
static int read_patiently(const struct cli *cli, struct cli_session *s, struct cli_health *h)
{
    uint64_t began_ms = cli_now_ms(), wait_ms = cli->options.wait_s * 1000;
    uint64_t sweep_ms = SHERD_SWEEP_AFTER_MS +
                        (uint64_t)(s->conf.k + s->conf.m) * SHERD_SWEEP_PER_SLOT_MS +
                        SWEEP_SLACK_MS;
    uint64_t troubled_ms = 0; /* when there was another problem last */
    struct cli_bar bar;
    int code;

    cli_bar_init(&bar, cli, "", wait_ms > 0 ? LINE_EVERY_MS : 0);
    for (;;) {
        uint64_t passed_ms = cli_now_ms() - began_ms;
        code = cli_health_read(cli, s, h);
        if (code != 0 || h->refusal != SHERD_OK) break;
        if (!h->is_otherwise_good) troubled_ms = passed_ms;
        bool is_patient =
            h->is_otherwise_good && h->undecided > 0 && passed_ms < troubled_ms + sweep_ms;
        if (!is_patient && (cli_health_is_good(h) || passed_ms >= wait_ms)) break;
        show_progress(&bar, h);
        cli_health_fini(h);
        cli_sleep_ms(PAUSE_MS);
    }
    cli_bar_clear(&bar);
    return code;
}

static int run_status(struct cli *cli)
{
    struct cli_session session;
    struct cli_health health;
    int code = cli_session_open(cli, CLI_HEALTH_TIMEOUT_MS, &session);

    if (code != 0) return code;
    code = read_patiently(cli, &session, &health);
    if (code == 0 && health.refusal != SHERD_OK) {
        code = cli_fail_outcome(cli, (struct sherd_bytes){"", 0}, health.refusal);
        cli_health_fini(&health);
    } else if (code == 0) {
        if (cli->options.json)
            print_json(&health, &session);
        else
            print_text(&health, &session);
        code = cli_health_is_good(&health) ? CLI_OK : CLI_UNHEALTHY;
        cli_health_fini(&health);
    }
    cli_session_close(&session);
    return code;
}

const struct cli_command cli_status = {
    .name = "status",
    .arguments = "",
    .summary = "nodes, partitions, what is degraded or being rebuilt, and why",
    .only_reads = true,
    .help =
        "Exit code 0: every node is in the file, answers and reports to the keeper, every slot\n"
        "votes, nothing waits to be repaired, and no value is LOST; else 5. What cannot be "
        "counted\n"
        "is ? (--json: null). LOST values (--json: .lost_values) are counted by a scan if the "
        "nodes\n"
        "report any. If that takes more than a second, the number is an estimate (\"about\";\n"
        ".lost_values_exact is false), which may include, for some minutes, values that have\n"
        "expired and large ones that were replaced.\n"
        "Damage that was repaired is told, and leaves the exit code 0 (--json: .damaged_shards,\n"
        "since the nodes started). So are shards that came\n"
        "damaged and were refused (.nodes[].stats.counters.refused.damaged), and wrong ones that\n"
        "fit their CRC and that reads left out (.nodes[].stats.store.suspect).\n"
        "While there are writes under way it takes some seconds, to see whether one is stuck.\n"
        "A node that keeps namespaces in memory beside its disk has a second line for those.\n"
        "States: down; starting; unconfirmed (serves nothing until others confirm that its store\n"
        "is not an old copy); pending (lacks shards, and its rebuild has not begun); learning,\n"
        "rebuilding; sealing (waits for a new epoch); unclean (another node learns, or an\n"
        "older epoch is open); repairing; full (refuses even small values); read-only (its disk\n"
        "is full or fails); and of lost partitions: empty, lost (forgot all it had, or a part),\n"
        "waiting (kept its shards, which alone are too few).\n"
        "Where there are several zones, it warns of one without which keys that have parity could\n"
        "not be read. That does not change the exit code (--json: .keeper.crowded_zones);\n"
        "docs/operations.md says what to do. It also warns if some nodes have their store on\n"
        "disk and others in memory (.nodes[].stats.store.kind), if the file of an open store was\n"
        "deleted (.nodes[].stats.store.deleted), and if a node does not reach another that\n"
        "answers (.nodes[].stats.unreached). It says whether the cluster has keys "
        "(.cluster.secure),\n"
        "and warns if it has none and listens beyond loopback (.cluster.exposed).\n\n"
        "  sherd status\n"
        "  sherd status --wait 60\n"
        "  sherd status --json | jq '.nodes[].stats.counters.refused'\n",
    .options = CLI_TAKES(WAIT),
    .needs_conf = true,
    .run = run_status,
};
