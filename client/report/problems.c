#include "client/report/problems.h"

#include <stdarg.h>
#include <stdio.h>

#include "client/report/text.h"

enum { TEXT_SIZE = 512 };

enum {
    LOSS = REPORT_EFFECT_LOSS | REPORT_EFFECT_NEEDS_HELP,
    RISK = REPORT_EFFECT_RISK,
    FEWER_SHARDS = REPORT_EFFECT_FEWER_SHARDS,
    REFUSALS = REPORT_EFFECT_REFUSALS,
    HELP = REPORT_EFFECT_NEEDS_HELP,
};

#define ACCEPT_LOSS                                                                             \
    " A partition recovers by itself once enough of its shards return. Only if the stores are " \
    "gone for good, run 'sherd recover --accept-loss', which deletes all keys in these "        \
    "partitions."

/* A kind without a step of its own ends by itself, or goes with another kind that has one. */
/* clang-format off */
static const struct {
    const char *title;
    unsigned effects;
    const char *step;
} kinds[REPORT_PROBLEM_KINDS] = {
    [REPORT_PROBLEM_LOST_WITH_NODES_DOWN] = {
        "partitions are lost", LOSS,
        "First bring back every node that is down or was marked out, with its store."
        ACCEPT_LOSS},
    [REPORT_PROBLEM_LOST_WITH_NODES_UP] = {
        "partitions are lost", LOSS,
        "No node is down, so restart those that came back empty with their old stores."
        ACCEPT_LOSS},
    [REPORT_PROBLEM_LOST_VALUES] = {
        "values are lost", LOSS,
        "List the keys with 'sherd scan --lost' (add -n NAME for another namespace), and write "
        "them again from a backup. Then delete the rest with 'sherd recover --accept-loss'."},
    [REPORT_PROBLEM_LOST_WRITES] = {
        "writes were lost before their origin had them", LOSS,
        "List the keys with 'sherd origin ls', and write them again. Then give up the rest with "
        "'sherd -n NAME origin discard'."},
    [REPORT_PROBLEM_LOST_ON_NODE] = {
        "partitions are lost", LOSS, NULL},
    [REPORT_PROBLEM_NO_MAP] = {
        "the cluster is not running", HELP,
        "Start all servers, and check that this machine reaches them. A new cluster begins once "
        "the keeper has reached every node."},
    [REPORT_PROBLEM_OUTAGE] = {
        "too few nodes are serving", HELP,
        "Bring back the nodes that are not serving, with their stores. 'sherd ns show NAME' "
        "gives the number of shards that a write needs (min-shards)."},
    [REPORT_PROBLEM_NEEDED_NODES] = {
        "some values depend on nodes that have failed", RISK | HELP,
        "Start or fix the nodes that are marked out or cannot write, with their stores. If "
        "those are gone for good, 'sherd recover --accept-loss' goes on without these values."},
    [REPORT_PROBLEM_LAST_SHARDS] = {
        "one more failure may lose data", RISK,
        "Until the cluster is healthy, replace no disk, and restart no node that keeps data in "
        "memory."},
    [REPORT_PROBLEM_REFUSED] = {
        "the keeper does not admit a node", HELP,
        "Correct what the keeper reports below, and restart that node. Keep its store until the "
        "cluster is healthy."},
    [REPORT_PROBLEM_WRONG_FILE] = {
        "the configuration does not match the cluster", HELP,
        "Use a configuration file that lists all nodes of the cluster, in the same order as the "
        "servers' files."},
    [REPORT_PROBLEM_NOT_ADDED] = {
        "this file lists nodes that the cluster does not have", HELP,
        "Add each with 'sherd node add ENDPOINT', or remove them from this file."},
    [REPORT_PROBLEM_UNREACHABLE] = {
        "not all nodes answer", FEWER_SHARDS | HELP,
        "Start each node that does not answer (in a local cluster: 'sherd cluster start'). If "
        "it is running, check its log and the network."},
    [REPORT_PROBLEM_NOT_STARTED] = {
        "a node was added and has not started", HELP,
        "Start its server with 'sherd-server --join SEEDS --endpoint ENDPOINT', or take it out "
        "again with 'sherd node remove NODE'. It holds no data yet."},
    [REPORT_PROBLEM_MOVED] = {
        "a node has another address in this file", HELP,
        "If the node has moved, run 'sherd node set NODE --endpoint ENDPOINT'; see "
        "'Move a node to another address' in docs/operations.md."},
    [REPORT_PROBLEM_UNCONFIRMED] = {
        "a restarted node is not serving yet", FEWER_SHARDS | HELP,
        "Start the keeper's node and the other nodes, so that they can confirm the store. As a "
        "last resort, restart the node with --accept-old-store, which may bring back old "
        "values."},
    [REPORT_PROBLEM_STORE_FAULT] = {
        "a disk refuses writes", REFUSALS | HELP,
        "Free space on the disk of the node that refuses writes, or replace the disk if it is "
        "failing."},
    [REPORT_PROBLEM_FULL] = {
        "a node is full", REFUSALS | HELP,
        "Delete keys or drop a namespace, or give the full node more disk space or memory and "
        "restart it."},
    [REPORT_PROBLEM_CLOCK] = {
        "a node's clock is wrong", REFUSALS | HELP,
        "Correct that node's clock, for example with NTP, or stop the node."},
    [REPORT_PROBLEM_NO_CANDIDATE] = {
        "no server can become the keeper", HELP,
        "Fix what the nodes report below about etcd or keeper_dir. A server then becomes the "
        "keeper, the cluster's controller, by itself."},
    [REPORT_PROBLEM_KEEPER_UNREACHABLE] = {
        "the keeper does not answer", HELP,
        "Start a node that can run the keeper, the cluster's controller (its file sets etcd or "
        "keeper_dir). If one is running, check that the keeper's port can be reached."},
    [REPORT_PROBLEM_KEEPER_CHANGES] = {
        "the keeper does not answer", 0,
        "If the keeper has failed, another server takes over within seconds. If this lasts, check "
        "that the keeper's port can be reached from here, and read the servers' logs."},
    [REPORT_PROBLEM_KEEPER_FAULT] = {
        "the keeper cannot store its map", HELP,
        "Free space in etcd or on the disk that holds keeper_dir, or fix that disk."},
    [REPORT_PROBLEM_TAKEOVER_WITHOUT_MAP] = {
        "the keeper has lost its map", HELP,
        "Start a node that still has its store. Use --init only if all nodes have lost theirs."},
    [REPORT_PROBLEM_TAKEOVER_WAITS] = {
        "the keeper needs more nodes to restore its map", HELP,
        "Start the nodes that are down. Start a node with an empty folder if its store is gone."},
    [REPORT_PROBLEM_NOT_REPORTING] = {
        "a node does not report to the keeper", HELP,
        "Check that no firewall blocks the keeper's port or the other nodes' ports, and that the "
        "node's disk responds."},
    [REPORT_PROBLEM_GETS_NO_MAP] = {
        "a node does not hear the keeper", HELP,
        "Check whether the network between the keeper and that node drops large packets (MTU)."},
    [REPORT_PROBLEM_RAFT] = {
        "Raft namespaces fail", HELP,
        "Fix what is reported below about etcd; see 'Failures' in docs/raft.md."},
    [REPORT_PROBLEM_ETCD_MEMBER] = {
        "a member of etcd is down", HELP,
        "Start each member of etcd that is down (in a local cluster: 'sherd cluster start'), and "
        "stop no other. If it is running, check its log and the network."},
    [REPORT_PROBLEM_REFUSED_WRITES] = {
        "an origin refuses acknowledged writes", HELP,
        "'sherd origin ls' lists the keys and the reasons. Fix the origin, write other values, or "
        "give the writes up with 'sherd -n NAME origin discard'."},
    [REPORT_PROBLEM_OPENING] = {
        "a node is starting", FEWER_SHARDS, NULL},
    [REPORT_PROBLEM_DEGRADED] = {
        "some partitions lack a shard", FEWER_SHARDS, NULL},
    [REPORT_PROBLEM_REBUILD] = {
        "a node is being rebuilt", FEWER_SHARDS, NULL},
    [REPORT_PROBLEM_REPAIR] = {
        "repairs are under way", FEWER_SHARDS, NULL},
    [REPORT_PROBLEM_MAP_CHANGE] = {
        "the cluster map is changing", 0, NULL},
    [REPORT_PROBLEM_UNDECIDED] = {
        "some writes were left unfinished", 0,
        "Wait for the nodes to finish or undo these writes. If they stay, 'sherd txn ls' lists "
        "the keys that wait for a transaction."},
};
/* clang-format on */

void report_problems_add(struct report_problems *problems, enum report_problem kind,
                         const char *format, ...)
{
    char text[TEXT_SIZE];
    size_t position = 0;
    va_list args;

    va_start(args, format);
    vsnprintf(text, sizeof(text), format, args);
    va_end(args);
    for (size_t i = 0; i <= kind; i++)
        position += problems->counts[i];
    json_array_insert_new(problems->texts, position, report_json_text(text));
    problems->counts[kind]++;
}

void report_problems_add_of(struct report_problems *problems, enum report_problem kind,
                            const char *ns, const char *what)
{
    char text[TEXT_SIZE];

    snprintf(text, sizeof(text), "namespace '%s' has %s", ns, what);
    if (problems->namespaces == NULL) problems->namespaces = json_object();
    if (json_object_set_new(problems->namespaces, text, json_string(ns)) == 0)
        report_problems_add(problems, kind, "%s", text);
}

json_t *report_problems_texts(const struct report_problems *problems,
                              const struct sherd_user *viewer)
{
    json_t *texts = json_array(), *text;
    size_t i;

    json_array_foreach(problems->texts, i, text)
    {
        const char *sentence = json_string_value(text);
        const json_t *ns = sentence ? json_object_get(problems->namespaces, sentence) : NULL;

        if (ns == NULL || report_may_see(viewer, json_string_value(ns)))
            json_array_append(texts, text);
    }
    return texts;
}

unsigned report_problems_effects(const struct report_problems *problems)
{
    unsigned effects = 0;

    for (size_t i = 0; i < REPORT_PROBLEM_KINDS; i++)
        if (problems->counts[i] > 0) effects |= kinds[i].effects;
    return effects;
}

const char *report_problems_title(const struct report_problems *problems)
{
    for (size_t i = 0; i < REPORT_PROBLEM_KINDS; i++)
        if (problems->counts[i] > 0) return kinds[i].title;
    return NULL;
}

json_t *report_problems_next_steps(const struct report_problems *problems)
{
    json_t *steps = json_array();
    const char *last = "Run 'sherd status --wait 10min', which waits until the cluster is healthy.";

    if (report_problems_title(problems) == NULL) return steps;
    for (size_t i = 0; i < REPORT_PROBLEM_KINDS; i++)
        if (problems->counts[i] > 0 && kinds[i].step != NULL)
            json_array_append_new(steps, json_string(kinds[i].step));
    if (json_array_size(steps) == 0)
        last = "Stop no node, and let the cluster recover by itself: 'sherd status --wait 10min' "
               "waits for that. If it makes no progress, read the log of the keeper's node.";
    json_array_append_new(steps, json_string(last));
    return steps;
}
