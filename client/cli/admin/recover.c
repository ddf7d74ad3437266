/* recover.c - rebuilds a node's shards now, and shows how far it is. */
#include <sherd/nodes.h>
#include <string.h>

#include "client/cli/admin/health.h"
#include "client/cli/bar.h"
#include "client/cli/commands.h"
#include "client/cli/confirm.h"

enum {
    PAUSE_MS = 100,
    LINE_EVERY_MS = 2000,
    SILENCE_MS_MAX = 30000,
    IDLE_MS = 3000,    /* a node that does not get on for so long waits for somebody */
    ACCEPT_MS = 10000, /* until an accepted loss must show */
};

struct watch {
    uint16_t node;
    char incarnation[32];  /* of the node's memory when it was asked */
    uint64_t asked;        /* its count of requests, the one of this command included */
    uint64_t heard_ms;     /* monotonic, as the next */
    uint64_t moved_ms;     /* when it last got on with a task */
    uint64_t refusal_ms;   /* when the keeper was last asked whether it refuses the node */
    uint64_t lost_from_ms; /* before it, lost partitions may be about to begin anew */
    uint64_t rebuilt_keys, rebuilt_bytes;
    struct cli_bar bar;
    uint64_t lost; /* partitions of the cluster */
    uint64_t done; /* of the node's task, at the last look */
    char task[24];
    char label[60]; /* of the bar: the node and its task */
};

static uint64_t rebuilt(const struct report_node *node, const char *what)
{
    json_t *recovery = json_object_get(node->stats, "recovery");
    return (uint64_t)json_integer_value(json_object_get(recovery, what));
}

static const char *incarnation_of(const struct report_node *node)
{
    const char *text = json_string_value(json_object_get(node->stats, "incarnation"));
    return text != NULL ? text : "";
}

/* 0, or an exit code, reported: the keeper refuses the node, which mostly takes the operator. */
static int check_refusal(const struct cli *cli, struct cli_session *s, struct watch *w)
{
    json_t *keeper = cli_keeper_read(s);
    const char *why = report_keeper_refusal(report_keeper_node(keeper, w->node));
    int code = 0;

    w->refusal_ms = cli_now_ms();
    if (why != NULL) {
        cli_bar_clear(&w->bar);
        code = cli_fail(cli, CLI_UNHEALTHY, "the keeper says: node %u %s", w->node, why);
    }
    json_decref(keeper);
    return code;
}

static int ask(const struct cli *cli, struct cli_session *s, struct watch *w)
{
    enum sherd_outcome outcome = SHERD_NO_QUORUM;
    struct report_node node;
    bool has_map = cli_session_has_map(s);
    int rc = sherd_node_recover(s->client, w->node, &outcome);

    if (rc != 0) return cli_fail_errno(cli, rc);
    if (outcome == SHERD_DENIED || outcome == SHERD_INCOMPATIBLE)
        return cli_fail_outcome(cli, (struct sherd_bytes){"", 0}, outcome);
    cli_node_read(s, w->node, &node);
    if (outcome != SHERD_OK || node.stats == NULL || !has_map) {
        const char *why = outcome == SHERD_OK && node.stats != NULL
                              ? "has no cluster map yet; 'sherd status' says why"
                              : "does not answer; is it running?";
        struct sherd_node_info info = {0};
        int code = check_refusal(cli, s, w);

        sherd_node_describe(s->client, w->node, &info);
        report_node_fini(&node);
        if (code != 0) return code;
        return cli_fail(cli, CLI_UNHEALTHY, "node %u (%s) %s", w->node, info.endpoint, why);
    }
    snprintf(w->incarnation, sizeof(w->incarnation), "%s", incarnation_of(&node));
    w->asked = node.recover_asked;
    report_node_fini(&node);
    return 0;
}

enum progress { GOES_ON, IS_WHOLE, IS_LOST };

/* A node without any slot is whole too: then nothing in the map is without a voter. */
static enum progress judge(struct cli_session *s, struct watch *w, const struct report_node *node)
{
    struct sherd_cluster_info info;
    enum sherd_outcome outcome;
    json_t *keeper;
    bool is_refused;

    if (!report_node_is_settled(node) || node->recover_done < w->asked) return GOES_ON;
    if (sherd_cluster_describe(s->client, &outcome, &info) != 0 || outcome != SHERD_OK)
        return GOES_ON;
    keeper = cli_keeper_read(s);
    w->lost = keeper != NULL ? report_keeper_lost(keeper) : info.lost;
    is_refused = report_keeper_refusal(report_keeper_node(keeper, w->node)) != NULL;
    json_decref(keeper);
    if (is_refused) return GOES_ON; /* until check_refusal() */
    if (w->lost > 0 && (node->kept + node->forgotten > 0 || node->voting + node->pending == 0))
        return cli_now_ms() >= w->lost_from_ms ? IS_LOST : GOES_ON;
    if (!report_node_is_whole(node)) return GOES_ON;
    return node->voting > 0 || (info.degraded == 0 && info.learning == 0) ? IS_WHOLE : GOES_ON;
}

/* Returns the exit code. */
static int report_lost(const struct cli *cli, const struct watch *w)
{
    char text[CLI_LINE_SIZE], lost[CLI_COUNT_TEXT];

    snprintf(
        text, sizeof(text),
        "node %u: %s lost, more nodes forgot their shards than the code can rebuild; bring back "
        "the nodes that are down or were marked out, with their stores. If those are gone, 'sherd "
        "recover --accept-loss' lets the partitions begin anew, and costs all keys in them",
        w->node, cli_show_count(lost, w->lost, "partition"));
    return cli_report(
        cli, SHERD_LOST,
        json_pack("{s:i, s:I}", "node", (int)w->node, "lost_partitions", (json_int_t)w->lost),
        text);
}

static bool is_stalled(const struct watch *w) { return cli_now_ms() - w->moved_ms >= IDLE_MS; }

/* A store that has a fault calls itself full, too. */
static const char *why_it_waits(const struct report_node *node)
{
    if (node->fault != NULL) return node->fault;
    return node->is_full ? "it has no room for its shards" : "'sherd status' says why";
}

/* What a node that has no task needs next. */
static const char *what_it_awaits(const struct report_node *node)
{
    if (node->is_unconfirmed) return "its store to be confirmed";
    if (node->live == 0) return "a cluster map";
    if (node->pending + node->learning > 0) return "its rebuild";
    return node->sealing > 0 ? "a new epoch" : "its partitions to become clean";
}

/* A task has its own count of what there is to do. */
static void show(struct watch *w, const struct report_node *node)
{
    json_t *recovery = json_object_get(node->stats, "recovery");
    const char *task = json_string_value(json_object_get(recovery, "task"));
    bool is_idle = task == NULL || strcmp(task, "idle") == 0;
    const char *name = is_idle ? "waits" : task;

    if (strcmp(name, w->task) != 0) {
        snprintf(w->task, sizeof(w->task), "%s", name);
        cli_bar_restart(&w->bar, w->label);
    }
    if (!is_idle && node->done != w->done) w->moved_ms = cli_now_ms();
    w->done = node->done;
    if (is_stalled(w))
        snprintf(w->label, sizeof(w->label), "node %u waits; %s", w->node, why_it_waits(node));
    else if (is_idle)
        snprintf(w->label, sizeof(w->label), "node %u waits for %s", w->node, what_it_awaits(node));
    else
        snprintf(w->label, sizeof(w->label), "node %u %-8s", w->node, w->task);
    if (is_idle)
        cli_bar_set(&w->bar, 0, 0, 0); /* its numbers are those of its last task */
    else
        cli_bar_set(&w->bar, node->done, node->total, node->done_bytes);
}

/* A store on disk keeps its incarnation, but not its counts. */
static bool has_restarted(const struct watch *w, const struct report_node *node)
{
    return strcmp(w->incarnation, incarnation_of(node)) != 0 || node->recover_asked < w->asked;
}

/* One look. 0: go on; 1: done; negative: an exit code, reported. */
static int look(const struct cli *cli, struct cli_session *s, struct watch *w)
{
    enum progress progress;
    struct report_node node;
    int result = 0;

    cli_node_read(s, w->node, &node);
    if (node.stats == NULL) {
        if (cli_now_ms() - w->heard_ms > SILENCE_MS_MAX) {
            cli_bar_clear(&w->bar);
            result =
                -cli_fail(cli, CLI_UNHEALTHY, "node %u has been silent for %d s; is it running?",
                          w->node, SILENCE_MS_MAX / 1000);
        }
        return result;
    }
    w->heard_ms = cli_now_ms();
    if (has_restarted(w, &node))
        result = -ask(cli, s, w); /* it forgot the request */
    else if ((progress = judge(s, w, &node)) == IS_WHOLE)
        result = 1;
    else if (progress == GOES_ON)
        show(w, &node);
    else {
        cli_bar_clear(&w->bar);
        result = -report_lost(cli, w);
    }
    if (result == 0 && is_stalled(w) && cli_now_ms() - w->refusal_ms >= IDLE_MS)
        result = -check_refusal(cli, s, w);
    w->rebuilt_keys = rebuilt(&node, "rebuilt_keys");
    w->rebuilt_bytes = rebuilt(&node, "rebuilt_bytes");
    report_node_fini(&node);
    return result;
}

static int watch(const struct cli *cli, struct cli_session *s, struct watch *w)
{
    uint64_t began_ms = cli_now_ms();
    char size[CLI_SIZE_TEXT], shards[CLI_COUNT_TEXT];
    int result = 0;

    cli_bar_init(&w->bar, cli, w->label, LINE_EVERY_MS);
    w->heard_ms = w->moved_ms = began_ms;
    w->lost_from_ms = began_ms + (cli->options.accept_loss ? ACCEPT_MS : 0);
    while ((result = look(cli, s, w)) == 0)
        cli_sleep_ms(PAUSE_MS);
    cli_bar_clear(&w->bar);
    if (result < 0) return -result;
    w->bar.started_ms = began_ms;
    w->bar.label = "done";
    cli_bar_finish(&w->bar, w->rebuilt_keys, w->rebuilt_keys, w->rebuilt_bytes);
    if (cli->options.json)
        return cli_print_json(json_pack("{s:s, s:i, s:I, s:I, s:f}", "outcome", "OK", "node",
                                        (int)w->node, "rebuilt_keys", (json_int_t)w->rebuilt_keys,
                                        "rebuilt_bytes", (json_int_t)w->rebuilt_bytes, "seconds",
                                        (double)(cli_now_ms() - began_ms) / 1000));
    printf("node %u votes everywhere and its partitions are clean; %s (%s) rebuilt since it "
           "started\n",
           w->node, cli_show_count(shards, w->rebuilt_keys, "shard"),
           cli_show_size(size, w->rebuilt_bytes));
    return CLI_OK;
}

static void print_accepted(uint64_t lost, uint64_t held)
{
    char text[CLI_COUNT_TEXT];

    if (held > 0)
        printf("the nodes that are out or cannot write lose their slots in %s, if enough others "
               "can go on within 30 s: values that needed their shards are LOST; 'sherd status' "
               "says whether more wait. No LOST value was deleted: list them with 'sherd scan "
               "--lost', then run this again\n",
               cli_show_count(text, held, "partition"));
    if (lost > 0)
        puts("lost partitions begin anew, empty, once enough servers are here: all keys in them "
             "are gone. If the keeper restarts before that, say it again");
}

enum accepted { NOTHING, PARTITIONS, MARKING_OUT };

/* 0, or an exit code. */
static int ask_keeper_to_accept(const struct cli *cli, struct cli_session *s,
                                enum accepted *accepted)
{
    enum sherd_outcome outcome = SHERD_NO_QUORUM;
    json_t *keeper = cli_keeper_read(s);
    uint64_t lost = report_keeper_lost(keeper), held = report_keeper_failed_audits(keeper);
    bool is_taking_over = keeper != NULL && report_keeper_is_taking_over(keeper);
    bool is_known = keeper != NULL && !is_taking_over;
    int rc;

    json_decref(keeper);
    if (is_known && lost == 0 && held == 0) {
        if (!cli->options.json) puts("no partition is lost");
        return 0;
    }
    rc = sherd_accept_loss(s->client, &outcome);
    if (rc != 0) return cli_fail_errno(cli, rc);
    if ((outcome == SHERD_DENIED || outcome == SHERD_NO_QUORUM) && is_taking_over)
        return cli_fail(cli, CLI_UNHEALTHY,
                        "nothing changed: the keeper takes the map over from the nodes, and does "
                        "not know yet what is lost; 'sherd status' says what it waits for");
    if (outcome == SHERD_UNCERTAIN)
        return cli_report(cli, outcome, NULL,
                          "the keeper did not answer, and may have accepted the loss; 'sherd "
                          "status' says whether partitions are still lost");
    if (outcome != SHERD_OK)
        return cli_fail_outcome(cli, (struct sherd_bytes){"keeper", 6}, outcome);
    *accepted = is_known && held == 0 ? PARTITIONS : MARKING_OUT;
    if (cli->options.json) return 0;
    if (is_known)
        print_accepted(lost, held);
    else
        puts("the keeper has accepted, but did not say in time what waited for that: lost "
             "partitions begin anew, and nodes that are out or cannot write may lose their slots; "
             "'sherd status' says whether values are LOST");
    return 0;
}

static bool tell_deleted(void *context, const struct sherd_lost_object *object)
{
    char url[REPORT_OBJECT_TEXT], shown[CLI_SHOWN_SIZE], text[CLI_LINE_SIZE], line[CLI_LINE_SIZE];

    snprintf(text, sizeof(text), "gave up the LOST object %s",
             cli_show(shown, report_object_url(object, url), sizeof(url)));
    cli_complain(*(const struct cli **)context, text, line);
    return true;
}

/* *deleted counts the keys whose values were lost. 0, or an exit code. */
static int accept_loss(const struct cli *cli, struct cli_session *s, uint64_t *deleted)
{
    enum sherd_outcome outcome = SHERD_OK;
    char text[CLI_LINE_SIZE], count[CLI_COUNT_TEXT];
    enum accepted accepted = NOTHING;
    int rc = ask_keeper_to_accept(cli, s, &accepted);

    /* Which values are lost with the nodes that are marked out is not known yet. The operator is
     * to see their keys before they are deleted. */
    if (rc != 0 || accepted == MARKING_OUT) return rc;
    rc = report_losses_delete(s->client, tell_deleted, &cli, deleted, &outcome);
    if (rc != 0) return cli_fail_errno(cli, rc);
    cli_show_count(count, *deleted, "LOST value");
    if (outcome == SHERD_OK) {
        if (!cli->options.json) printf("deleted %s\n", count);
        return 0;
    }
    snprintf(text, sizeof(text),
             "deleted %s, but there may be more (%s); run this again if 'sherd status' reports "
             "LOST values",
             count, sherd_outcome_name(outcome));
    if (accepted == NOTHING)
        return cli_report(cli, outcome, json_pack("{s:I}", "deleted_values", (json_int_t)*deleted),
                          text);
    /* Partitions are expected to lack a quorum until the keeper has acted on what it accepted. */
    if (!cli->options.json) puts(text);
    return 0;
}

static int confirm_loss(const struct cli *cli, struct cli_session *s)
{
    char text[CLI_LINE_SIZE], lost[CLI_COUNT_TEXT], held[CLI_COUNT_TEXT], values[CLI_COUNT_TEXT];
    struct report_health h;
    int code = cli_health_read(cli, s, &h);

    if (code != 0) return code;
    snprintf(
        text, sizeof(text),
        "This gives up whatever is lost, even if the nodes that have it come back. At present:\n"
        "  %s lost, with all keys in them\n"
        "  %s with values that need nodes which are out or cannot write\n"
        "  %s%s LOST, whose keys will be deleted%s",
        cli_show_count(lost, h.keeper != NULL ? report_keeper_lost(h.keeper) : h.info.lost,
                       "partition"),
        cli_show_count(held, report_keeper_failed_audits(h.keeper), "partition"),
        h.losses.is_exact ? "" : "about ", cli_show_count(values, h.losses.values, "value"),
        h.keeper == NULL || h.silent > 0 ? "\nNot all servers answer, so there may be more." : "");
    report_health_fini(&h);
    return cli_confirm(cli, s, text);
}

static int recover_node(const struct cli *cli, struct cli_session *s, uint16_t node)
{
    struct watch w = {.node = node};
    int code = ask(cli, s, &w);

    if (code != 0) return code;
    if (cli->options.watch) return watch(cli, s, &w);
    if (cli->options.json)
        return cli_print_json(json_pack("{s:s, s:i}", "outcome", "OK", "node", (int)w.node));
    printf("node %u looks through its partitions now; 'sherd status' shows how far it is\n",
           w.node);
    return CLI_OK;
}

/* The map says which nodes there are. Without one, only a configuration can. */
static int parse_node(const struct cli *cli, struct cli_session *s, uint16_t *out)
{
    bool is_known = cli_session_has_map(s) || s->place.has_conf;
    size_t count = is_known ? cli_session_node_count(s) : SHERD_NODES_MAX;
    int64_t number = 0;
    int code = cli_number(cli, "unknown node: NODE", cli->words[0], 0, (int64_t)count - 1, &number);

    *out = (uint16_t)number;
    if (code == 0 && sherd_member_is_removed(s->client, *out))
        return cli_fail(cli, CLI_USAGE, "unknown node: node %u was removed", *out);
    return code;
}

static int run_recover(struct cli *cli)
{
    struct cli_session session;
    uint64_t deleted = 0;
    uint16_t node = 0;
    int code;

    if (cli->count == 0 && !cli->options.accept_loss)
        return cli_fail(cli, CLI_USAGE, "NODE is missing: give its number, or --accept-loss");
    code = cli_session_open(cli, 2 * REPORT_HEALTH_TIMEOUT_MS, &session);
    if (code != 0) return code;
    if (cli->count > 0) code = parse_node(cli, &session, &node);
    if (code == 0 && cli->options.accept_loss && cli_confirm_is_needed(cli))
        code = confirm_loss(cli, &session);
    if (code == 0 && cli->options.accept_loss) code = accept_loss(cli, &session, &deleted);
    if (code == 0 && cli->count > 0)
        code = recover_node(cli, &session, node);
    else if (code == 0 && cli->options.json)
        code = cli_print_json(
            json_pack("{s:s, s:I}", "outcome", "OK", "deleted_values", (json_int_t)deleted));
    cli_session_close(&session);
    return code;
}

const struct cli_command cli_recover = {
    .name = "recover",
    .arguments = "NODE | --accept-loss",
    .summary = "rebuilds what a node lacks, now",
    .help =
        "A node that comes back empty is rebuilt by itself; this looks through all of its\n"
        "partitions at once. With --watch it returns when the node votes everywhere and its\n"
        "partitions are clean, which may wait for other nodes, or the keeper. Exit code 5: it is\n"
        "silent, the keeper refuses it, or no node has a map; 7: partitions are lost.\n"
        "--accept-loss: partitions that more nodes forgot than the code can rebuild begin anew,\n"
        "empty; all keys in them are gone for good, also if a node with their shards came back\n"
        "later. So first bring back the nodes that are down or were marked out: they may have "
        "enough.\n"
        "Nodes that are out, or that run and cannot write, and kept slots because values\n"
        "need their shards, lose them if the others can go on within 30 s: those values are\n"
        "LOST. Unless it has just done that, it deletes the keys that 'sherd scan --lost' lists, "
        "in\n"
        "all namespaces; a value that is written meanwhile stays. Exit code 5 while the keeper "
        "takes\n"
        "the map over from the nodes, or if too few nodes answer to find all LOST values.\n"
        "At a terminal, --accept-loss says what is lost and asks first.\n\n"
        "  sherd recover 3 --watch\n"
        "  sherd recover --accept-loss\n",
    .options = CLI_TAKES(WATCH) | CLI_TAKES(ACCEPT_LOSS) | CLI_TAKES(YES),
    .words_max = 1,
    .takes_no_ns = true,
    .run = run_recover,
};
