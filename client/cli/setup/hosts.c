#include "client/cli/setup/hosts.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/base/conf_values.h"

enum { NODE_PORT = 7500, KEEPER_PORT = 7599 };

static const char scheme[] = "tcp://";

/* Ends the host in `text` before its port and returns the port, or NULL if there is none. */
static char *cut_port(char *text)
{
    char *colon = strrchr(text, ':');

    if (colon == NULL) return NULL;
    if (text[0] == '[' ? colon[-1] != ']' : colon != strchr(text, ':')) return NULL;
    *colon = '\0';
    return colon + 1;
}

static bool spell_ipv6(char *text, char out[CLI_HOST_SIZE])
{
    char spelled[INET6_ADDRSTRLEN], *last = text + strlen(text) - 1;
    struct in6_addr address;

    if (text[0] == '[' && *last == ']') {
        *last = '\0';
        text++;
    }
    if (inet_pton(AF_INET6, text, &address) != 1 || IN6_IS_ADDR_UNSPECIFIED(&address)) return false;
    (void)snprintf(out, CLI_HOST_SIZE, "[%s]",
                   inet_ntop(AF_INET6, &address, spelled, sizeof(spelled)));
    return true;
}

/* Spells each host in one way, so that repeats can be found. False if no node can be there. */
static bool spell_host(char *text, char out[CLI_HOST_SIZE])
{
    struct in_addr address;

    if (strchr(text, ':') != NULL) return spell_ipv6(text, out);
    if (!isalnum((unsigned char)text[0])) return false;
    if (text[strspn(text, "0123456789.")] == '\0' &&
        (inet_pton(AF_INET, text, &address) != 1 || address.s_addr == INADDR_ANY))
        return false;
    for (char *c = text; *c != '\0'; c++)
        if (*c >= 'A' && *c <= 'Z') *c += 'a' - 'A';
    return snprintf(out, CLI_HOST_SIZE, "%s", text) < CLI_HOST_SIZE;
}

static bool make_endpoint(const char *host, uint64_t port, char out[SHERD_ENDPOINT_BYTES_MAX])
{
    int size = snprintf(out, SHERD_ENDPOINT_BYTES_MAX, "%s%s:%llu", scheme, host,
                        (unsigned long long)port);

    return size < SHERD_ENDPOINT_BYTES_MAX && sherd_conf_is_endpoint(out);
}

/* Returns NULL, or what is wrong with the entry, which is cut up in place. */
static const char *parse_entry(char *text, struct sherd_conf_node *out)
{
    char host[CLI_HOST_SIZE], *zone = text;
    uint64_t port = NODE_PORT;
    const char *digits;

    text = strsep(&zone, "=");
    if (strncmp(text, scheme, strlen(scheme)) == 0) text += strlen(scheme);
    if (zone != NULL && (zone[0] == '\0' || !sherd_conf_is_zone(zone)))
        return "a zone has 1 to 31 letters, digits, '.', '_', '-' or '/'";
    (void)snprintf(out->zone, sizeof(out->zone), "%s", zone != NULL ? zone : "");
    digits = cut_port(text);
    if (digits != NULL && (sherd_conf_parse_digits(&digits, &port) != 0 || *digits != '\0' ||
                           port == 0 || port > UINT16_MAX))
        return "a port is a number from 1 to 65535";
    if (!spell_host(text, host) || !make_endpoint(host, port, out->endpoint))
        return "give the name or address at which the other hosts reach it, such as db1, "
               "10.0.0.1:7500 or [fd00::1]:7500";
    return NULL;
}

static int add_node(const struct cli *cli, char *entry, struct sherd_conf *conf)
{
    struct sherd_conf_node *node = &conf->nodes[conf->node_count];
    char shown[CLI_HOST_SIZE];
    const char *fault;

    if (conf->node_count == SHERD_NODES_MAX)
        return cli_fail(cli, CLI_USAGE, "--hosts: a cluster has at most %d nodes", SHERD_NODES_MAX);
    entry += strspn(entry, " ");
    (void)snprintf(shown, sizeof(shown), "%s", entry);
    fault = parse_entry(entry, node);
    if (fault != NULL) return cli_fail(cli, CLI_USAGE, "--hosts: '%s': %s", shown, fault);
    for (const struct sherd_conf_node *other = conf->nodes; other < node; other++)
        if (strcmp(other->endpoint, node->endpoint) == 0)
            return cli_fail(cli, CLI_USAGE,
                            "--hosts names %s twice: nodes on one host need different ports",
                            node->endpoint);
    node->id = (uint16_t)conf->node_count++;
    node->weight = 1;
    return 0;
}

/* The first node that is on the same host as this one. */
static size_t first_on_host(const struct sherd_conf *conf, size_t node)
{
    char host[CLI_HOST_SIZE], other[CLI_HOST_SIZE];
    size_t first = 0;

    cli_probe_host(conf->nodes[node].endpoint, host);
    while (strcmp(host, cli_probe_host(conf->nodes[first].endpoint, other)) != 0)
        first++;
    return first;
}

bool cli_hosts_repeat(const struct sherd_conf *conf)
{
    for (size_t i = 0; i < conf->node_count; i++)
        if (first_on_host(conf, i) != i) return true;
    return false;
}

/* The keeper has its usual port beside nodes that have theirs, and otherwise the next one. */
static int place_keeper(const struct cli *cli, struct sherd_conf *conf)
{
    char host[CLI_HOST_SIZE];
    unsigned highest = 0;

    for (size_t i = 0; i < conf->node_count; i++)
        highest = MAX(highest, cli_probe_port(conf->nodes[i].endpoint));
    if (make_endpoint(cli_probe_host(conf->nodes[0].endpoint, host),
                      highest == NODE_PORT ? KEEPER_PORT : highest + 1, conf->keeper))
        return 0;
    return cli_fail(cli, CLI_USAGE, "--hosts: the keeper needs the port after %u; use lower ones",
                    highest);
}

int cli_hosts_parse(const struct cli *cli, const char *list, struct sherd_conf *conf)
{
    char *copy = strdup(list), *rest = copy;
    int code = 0;

    conf->nodes = calloc(SHERD_NODES_MAX, sizeof(*conf->nodes));
    if (copy == NULL || conf->nodes == NULL) {
        free(copy);
        return cli_fail_errno(cli, -ENOMEM);
    }
    while (rest != NULL && code == 0)
        code = add_node(cli, strsep(&rest, ","), conf);
    free(copy);
    if (code != 0) return code;
    if (strchr(list, '=') == NULL && cli_hosts_repeat(conf))
        for (size_t i = 0; i < conf->node_count; i++)
            (void)snprintf(conf->nodes[i].zone, sizeof(conf->nodes[i].zone), "host-%zu",
                           first_on_host(conf, i));
    return place_keeper(cli, conf);
}
