#include "tests/chaos/setup.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/chaos/members.h"

enum { COMMAND_SIZE = 2048 };

/* Runs a command of the shell in the test's folder, and returns what it printed. */
__attribute__((format(printf, 2, 3))) static char *run(struct process_result *result,
                                                       const char *format, ...)
{
    char command[COMMAND_SIZE];
    const char *argv[] = {
        "/bin/sh", "-ec", "cd \"$0\"; sherd=$1; eval \"$2\"", process_root(), SHERD_CLI,
        command,   NULL};
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(command, sizeof(command), format, arguments);
    va_end(arguments);
    process_run(argv, result);
    if (result->code != 0) test_fail("%s: %s", command, result->err);
    return result->out;
}

struct progress {
    char host[NET_ADDRESS_SIZE]; /* on which the next commands are to be run */
    unsigned servers, members;
};

/* The faults are timed by vacate_after_ms, which is the only setting that is added. */
static void note_server(struct chaos *c, struct progress *p, const char *conf, bool has_init)
{
    static struct process_result result;
    char address[NET_ADDRESS_SIZE];
    unsigned node = p->servers++;

    net_address(node, address);
    TEST_CHECK(node < c->nodes && strcmp(address, p->host) == 0 && has_init == (node == 0));
    (void)snprintf(c->node_confs[node], sizeof(c->node_confs[node]), "%s/%s/%s", process_root(),
                   p->host, conf);
    run(&result, "echo 'vacate_after_ms = %u' >>%s", c->vacate_after_ms, c->node_confs[node]);
}

static void note_member(struct chaos *c, struct progress *p, const char *folder)
{
    char address[NET_ADDRESS_SIZE];
    unsigned member = p->members++;

    net_address(c->hosts + member, address);
    TEST_CHECK(member < c->members && strcmp(address, p->host) == 0);
    (void)snprintf(c->member_folders[member], sizeof(c->member_folders[member]), "%s/%s/%s",
                   process_root(), p->host, folder);
}

static void follow(struct chaos *c, struct progress *p, const char *line)
{
    static struct process_result result;
    char word[64], host[NET_ADDRESS_SIZE];

    if (sscanf(line, " scp -rp %63s %31[0-9.]:", word, host) == 2)
        run(&result, "mkdir %s; cp -rp %s %s", host, word, host);
    else if (sscanf(line, "On %31[0-9.]:", host) == 1)
        memcpy(p->host, host, sizeof(host));
    else if (strncmp(line, "  mkdir ", strlen("  mkdir ")) == 0)
        run(&result, "cd %s; %s", p->host, line);
    else if (sscanf(line, " sherd-server --config %63s", word) == 1)
        note_server(c, p, word, strstr(line, " --init") != NULL);
    else if (strstr(line, " etcd --config-file etcd.yaml") &&
             sscanf(line, " env -C %63s", word) == 1)
        note_member(c, p, word);
    else if (sscanf(line, " export SHERD_CONF=%63s", word) == 1)
        (void)snprintf(c->conf, sizeof(c->conf), "%s/%s", process_root(), word);
}

void setup_with_keys(struct chaos *c)
{
    static struct process_result result;
    char hosts[NET_HOSTS_MAX * NET_ADDRESS_SIZE], address[NET_ADDRESS_SIZE], key[CHAOS_PATH_SIZE];
    char *end = hosts, *lines, urls[MEMBERS_URLS_SIZE];
    struct progress progress = {0};

    for (unsigned i = 0; i < c->nodes; i++) {
        net_address(i, address);
        end = stpcpy(stpcpy(end, i > 0 ? "," : ""), address);
    }
    members_urls(c, urls);
    lines = run(&result,
                "\"$sherd\" cluster init --hosts %s --code %u+%u --out chaos --store %s "
                "--etcd --etcd-urls %s --max-memory 256MiB --state-dir \"$PWD/" CHAOS_STATE "\"",
                hosts, c->k, c->m, c->durable ? "disk" : "memory", urls);
    while (lines != NULL)
        follow(c, &progress, strsep(&lines, "\n"));
    TEST_CHECK(progress.servers == c->nodes && progress.members == c->members &&
               c->conf[0] != '\0');
    (void)snprintf(key, sizeof(key), "%s/chaos/admin/admin.key", process_root());
    TEST_CHECK(setenv("SHERD_CREDENTIAL", key, 1) == 0);
}

void setup_writer(struct chaos *c)
{
    static struct process_result result;

    run(&result, "SHERD_CONF=%s \"$sherd\" user add worker --role writer", c->conf);
    (void)snprintf(c->worker_credential, sizeof(c->worker_credential), "%s/worker.key",
                   process_root());
}
