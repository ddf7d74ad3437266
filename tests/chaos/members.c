#include "tests/chaos/members.h"

#include <stdio.h>
#include <stdlib.h>

enum { CLIENT_PORT = 2379, PEER_PORT = 2380, SCRIPT_SIZE = 1024 };

void members_require_etcd(void)
{
    static struct process_result result;
    const char *argv[] = {"/bin/sh", "-c", "command -v etcd", NULL};

    process_run(argv, &result);
    if (result.code == 0) return;
    test_say("skipped: etcd is not installed");
    exit(TEST_SKIPPED);
}

static void list_urls(const struct chaos *c, unsigned port, char out[MEMBERS_URLS_SIZE])
{
    char address[NET_ADDRESS_SIZE], name[16] = "";
    size_t size = 0;

    for (unsigned i = 0; i < MEMBERS_COUNT; i++) {
        net_address(c->hosts + i, address);
        if (port == PEER_PORT) (void)snprintf(name, sizeof(name), "m%u=", i);
        size +=
            (size_t)snprintf(out + size, MEMBERS_URLS_SIZE - size, "%s%s%s://%s:%u",
                             i > 0 ? "," : "", name, c->has_keys ? "https" : "http", address, port);
    }
}

void members_urls(const struct chaos *c, char out[MEMBERS_URLS_SIZE])
{
    list_urls(c, CLIENT_PORT, out);
}

static void start_member(struct chaos *c, unsigned member)
{
    char script[SCRIPT_SIZE], peers[MEMBERS_URLS_SIZE], address[NET_ADDRESS_SIZE];
    const char *argv[] = {"/bin/sh", "-c", script, process_root(), NULL};

    list_urls(c, PEER_PORT, peers);
    net_address(c->hosts + member, address);
    (void)snprintf(script, sizeof(script),
                   "name=m%u client=http://%s:%u peer=http://%s:%u\n"
                   "exec etcd --name $name --data-dir \"$0/" CHAOS_MEMBER "%u\" --logger zap "
                   "--listen-client-urls $client --advertise-client-urls $client "
                   "--listen-peer-urls $peer --initial-advertise-peer-urls $peer "
                   "--initial-cluster %s --pre-vote --auto-compaction-retention 1m",
                   member, address, CLIENT_PORT, address, PEER_PORT, member, peers);
    if (c->has_keys)
        (void)snprintf(script, sizeof(script), "cd %s; exec etcd --config-file \"$PWD/etcd.yaml\"",
                       c->member_folders[member]);
    chaos_start(c, c->hosts + member, argv, NULL);
}

void members_start(struct chaos *c, uint32_t hosts)
{
    for (unsigned i = 0; i < c->members; i++)
        if ((hosts >> (c->hosts + i) & 1) && c->processes[c->hosts + i].pid == 0)
            start_member(c, i);
}
