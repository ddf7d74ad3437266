#include "client/cli/local/servers.h"

#include <sherd/nodes.h>
#include <string.h>
#include <unistd.h>

#include "client/cli/access/keyfile.h"
#include "client/cli/admin/health.h"
#include "client/cli/bar.h"
#include "client/cli/local/layout.h"
#include "client/cli/local/local.h"
#include "client/cli/local/members.h"

enum {
    START_MS_MAX = 30000,
    ASK_MS = 500,
    PAUSE_MS = 20,
    DRAIN_MS = 15000,  /* of which a server may spend ten seconds on its journals */
    WRITE_MS = 120000, /* to write everything to the disk */
};

int cli_servers_load(const struct cli *cli, struct cli_servers *servers)
{
    int code = cli_layout_load(cli, &servers->place, &servers->conf);

    if (code != 0) return code;
    code = cli_layout_check_origin(cli, &servers->place);
    if (code != 0) sherd_conf_fini(&servers->conf);
    return code;
}

int cli_servers_open(const struct cli *cli, struct cli_servers *out)
{
    int code = cli_place_find_local(cli, &out->place);
    return code != 0 ? code : cli_servers_load(cli, out);
}

/* ---- Removed nodes ---- */

bool cli_servers_is_removed(const char *dir, unsigned node)
{
    char path[CLI_PATH_SIZE];

    cli_place_file(dir, node, "removed", path);
    return access(path, F_OK) == 0;
}

bool cli_servers_has(const struct cli_servers *servers, unsigned node)
{
    return cli_layout_has_node(&servers->conf, node) &&
           !cli_servers_is_removed(servers->place.dir, node);
}

/* --timeout is for the whole command, not for each question. */
static int open_session(const struct cli *cli, const struct cli_place *place,
                        struct cli_session *out)
{
    struct cli brief = *cli;

    brief.options.timeout_ms = 0;
    return cli_session_open_at(&brief, place, ASK_MS, out);
}

/* A node is a member again if its endpoint was given to `node add`. */
static void copy_removals(struct sherd_client *client, const struct cli_servers *servers)
{
    struct sherd_cluster_info cluster;
    struct sherd_member_info info;
    enum sherd_outcome outcome = SHERD_NO_QUORUM;
    char path[CLI_PATH_SIZE];

    if (sherd_cluster_describe(client, &outcome, &cluster) != 0 || outcome != SHERD_OK) return;
    for (uint16_t i = 0; sherd_member_describe(client, i, &info); i++) {
        if (!cli_layout_has_node(&servers->conf, i)) continue;
        cli_place_file(servers->place.dir, i, "removed", path);
        if (info.state == SHERD_MEMBER_REMOVED)
            (void)cli_private_file_write(path, (struct sherd_bytes){"", 0});
        else if (strcmp(info.endpoint, servers->conf.nodes[i].endpoint) == 0)
            cli_local_remove(path);
    }
}

void cli_servers_note_removals(const struct cli_servers *servers)
{
    const struct sherd_options options = {.conf = servers->place.conf, .timeout_ms = ASK_MS};
    unsigned count = (unsigned)servers->conf.node_count;
    unsigned running = cli_probe_count_running(servers->place.dir, count);
    struct sherd_client *client = NULL;
    char error[1];

    if (running == 0 || running == count) return;
    if (sherd_open(&options, &client, error, sizeof(error)) != 0) return;
    copy_removals(client, servers);
    sherd_close(client);
}

/* ---- Starting ---- */

int cli_servers_check_folder(const struct cli *cli, const struct cli_servers *servers,
                             unsigned node)
{
    if (!cli_layout_is_elsewhere(&servers->place, node)) return 0;
    return cli_fail(cli, CLI_ENVIRONMENT,
                    "node %u keeps its state in another folder, and a local cluster must have all "
                    "in %s, without links: if it was copied or moved, correct state_dir and "
                    "keeper_dir in each node-N.conf",
                    node, servers->place.dir);
}

int cli_servers_check_start(const struct cli *cli, const struct cli_servers *servers, unsigned node)
{
    int code;

    if (cli_probe_pid(servers->place.dir, node) != 0) return 0;
    code = cli_servers_check_folder(cli, servers, node);
    return code != 0 ? code : cli_layout_check_port_of(cli, &servers->conf, node);
}

int cli_servers_check_start_all(const struct cli *cli, const struct cli_servers *servers)
{
    int code = 0;

    for (unsigned i = 0; i < servers->conf.node_count && code == 0; i++)
        if (cli_servers_has(servers, i)) code = cli_servers_check_start(cli, servers, i);
    return code;
}

static void list_seeds(const struct sherd_conf *conf, unsigned node, struct cli_local_join *out)
{
    char *end = out->seeds;

    *end = '\0';
    for (unsigned i = 0; i < conf->node_count; i++)
        if (i != node && cli_layout_has_node(conf, i))
            end = stpcpy(stpcpy(end, end == out->seeds ? "" : ","), conf->nodes[i].endpoint);
}

int cli_servers_spawn(const struct cli *cli, const struct cli_servers *servers, unsigned node,
                      bool is_new)
{
    const struct cli_place *place = &servers->place;
    enum cli_without_map without_map = CLI_WAIT_FOR_MAP;
    struct cli_local_join join;
    bool joins = cli_layout_find_added(place->dir, node, join.endpoint);
    int code = cli_layout_make_state(cli, place, node);

    if (code == 0) code = cli_layout_share_keeper(cli, place, node);
    if (code != 0) return code;
    if (is_new && node == 0) without_map = CLI_MAKE_MAP;
    if (!is_new && cli_layout_is_candidate(place, node)) without_map = CLI_RECOVER_MAP;
    if (joins) list_seeds(&servers->conf, node, &join);
    return cli_local_spawn(cli, place->dir, node, without_map, joins ? &join : NULL);
}

/* ---- Stopping ---- */

static bool is_saving(const char *dir, unsigned node)
{
    char suffix[32], path[CLI_PATH_SIZE];

    (void)snprintf(suffix, sizeof(suffix), "state/image-%u.new", node);
    cli_place_file(dir, node, suffix, path);
    return access(path, F_OK) == 0;
}

static bool wait_gone(const char *dir, unsigned first, unsigned last, enum cli_patience patience)
{
    uint64_t began_ms = cli_now_ms(), busy_ms = began_ms;

    for (unsigned node = first; node <= last; node++) {
        while (!cli_local_wait_one_gone(dir, node, PAUSE_MS)) {
            uint64_t now_ms = cli_now_ms();

            if (patience == CLI_KILL_NEVER ||
                (patience == CLI_KILL_ONCE_SAVED && is_saving(dir, node)))
                busy_ms = now_ms;
            if (now_ms - busy_ms > DRAIN_MS || now_ms - began_ms > WRITE_MS) return false;
        }
    }
    return true;
}

bool cli_servers_stop(const char *dir, unsigned first, unsigned last, enum cli_patience patience)
{
    for (unsigned i = first; i <= last; i++)
        cli_local_signal(dir, i, SIGTERM);
    for (unsigned i = first; i <= last; i++)
        cli_local_signal(dir, i, SIGCONT); /* one that is suspended could not hear it */
    if (wait_gone(dir, first, last, patience)) return true;
    if (patience == CLI_KILL_NEVER) return false;
    for (unsigned i = first; i <= last; i++)
        cli_local_signal(dir, i, SIGKILL);
    return wait_gone(dir, first, last, CLI_KILL_SOON);
}

/* ---- Waiting ---- */

volatile sig_atomic_t cli_servers_are_interrupted;

static void interrupt(int number)
{
    (void)number;
    cli_servers_are_interrupted = 1;
}

void cli_servers_catch_interrupts(void)
{
    static const int numbers[] = {SIGINT, SIGTERM, SIGHUP};

    for (size_t i = 0; i < LEN(numbers); i++)
        if (signal(numbers[i], SIG_IGN) != SIG_IGN) signal(numbers[i], interrupt);
}

/* A keeper without a map waits for that of the nodes, also if there never was one. */
static int not_ready(const struct cli *cli, const struct cli_place *place, unsigned node,
                     uint64_t ms)
{
    static const char no_map[] =
        ". The keeper has no map. If its folder was lost, try again with a longer --timeout; "
        "only a cluster that never got through its first start holds nothing, and must be "
        "purged";

    return cli_fail(cli, CLI_ENVIRONMENT, "node %u is not ready after %.1f s; see %s/node-%u.log%s",
                    node, (double)ms / 1000, place->dir, node,
                    cli_layout_has_map(place) || cli_members_exist(place->dir) ? "" : no_map);
}

/* The first of the nodes that ended, or `last` + 1. While one is missing the others wait, too. */
static unsigned find_dead(const struct cli_servers *servers, unsigned first, unsigned last)
{
    while (first <= last &&
           (cli_probe_pid(servers->place.dir, first) != 0 || !cli_servers_has(servers, first)))
        first++;
    return first;
}

static bool is_ready(struct cli_session *s, unsigned node, bool live)
{
    struct report_node stats;

    cli_node_read(s, (uint16_t)node, &stats);

    bool answers = stats.stats != NULL && (!live || stats.live > 0);
    report_node_fini(&stats);
    return answers;
}

/* A removed node ends by itself. The others may be too busy starting to say so at once. */
static bool turns_out_removed(const struct cli_servers *servers, unsigned node)
{
    constexpr int ASKS_MAX = 5;

    for (int asks = 0; asks < ASKS_MAX; asks++) {
        cli_servers_note_removals(servers);
        if (!cli_servers_has(servers, node)) return true;
        cli_sleep_ms(PAUSE_MS);
    }
    return false;
}

int cli_servers_await(const struct cli *cli, const struct cli_servers *servers, unsigned first,
                      unsigned last, bool live)
{
    uint64_t limit_ms = cli->options.timeout_ms > 0 ? cli->options.timeout_ms : START_MS_MAX;
    uint64_t began_ms = cli_now_ms();
    struct cli_session s;
    struct cli_bar bar;
    unsigned node = first;
    int code = open_session(cli, &servers->place, &s);

    if (code != 0) return code;
    cli_bar_init(&bar, cli, "starting", 0);
    while (node <= last && code == 0 && !cli_servers_are_interrupted) {
        cli_bar_set(&bar, node - first, last - first + 1, 0);
        if (!cli_servers_has(servers, node) || is_ready(&s, node, live)) {
            node++;
            continue;
        }

        unsigned dead = find_dead(servers, node, last);
        if (dead <= last && !turns_out_removed(servers, dead))
            code = cli_local_report_end(cli, s.place.dir, dead);
        else if (cli_now_ms() - began_ms > limit_ms)
            code = not_ready(cli, &s.place, node, limit_ms);
        else
            cli_sleep_ms(PAUSE_MS);
    }
    cli_bar_clear(&bar);
    cli_session_close(&s);
    if (code == 0 && cli_servers_are_interrupted)
        return cli_fail(cli, CLI_ENVIRONMENT, "interrupted");
    return code;
}
