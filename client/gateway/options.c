#include "client/gateway/options.h"

#include <bsd/stdlib.h>
#include <err.h>
#include <getopt.h>
#include <stdio.h>
#include <strings.h>

#include "client/gateway/http/http.h"
#include "client/gateway/memcached/memcached.h"
#include "client/gateway/redis/redis.h"

enum { CONNECTIONS_MAX = 1 << 20 };

static const char usage[] =
    "usage: sherd-gateway (--dir DIR | --conf FILE | --seeds LIST | --credential FILE)\n"
    "                     [OPTION...]\n"
    "\n"
    "Serves a sherd cluster to Redis, memcached and HTTP clients.\n"
    "\n"
    "  --dir DIR            the folder of a cluster that 'sherd cluster up' made\n"
    "  --conf FILE          a configuration file of the cluster\n"
    "  --seeds LIST         some of its servers: tcp://HOST:PORT,tcp://HOST:PORT,...\n"
    "  --credential FILE    the gateway's own credential; its clients must then sign in\n"
    "  --ns NAME            the namespace for Redis, memcached and /cache (default: default)\n"
    "  --redis ADDR         listen for Redis clients\n"
    "  --memcached ADDR     listen for memcached clients\n"
    "  --http ADDR          listen for HTTP clients\n"
    "  --threads N          threads that serve clients (default: 1)\n"
    "  --max-connections N  connections of all protocols together (default: 16384)\n"
    "  --auth               clients must sign in, although the cluster has no keys\n"
    "  --tls-cert-path FILE the certificate chain for TLS, in PEM\n"
    "  --tls-key-path FILE  its private key\n"
    "  --security none      listen beyond loopback without sign-in or without TLS\n"
    "\n"
    "ADDR is HOST:PORT, such as 127.0.0.1:6379, or the path of a Unix socket. An address\n"
    "beyond loopback needs sign-in and TLS; see docs/security.md.\n"
    "Port 0 stands for any free port. When it is ready, the gateway prints one line with the\n"
    "protocol and the address for each listener. SIGTERM finishes the requests in flight,\n"
    "and SIGHUP reads the certificate and the keys of tokens again.\n";

static unsigned number_of(const char *name, const char *text, unsigned max)
{
    const char *problem = NULL;
    long long number = strtonum(text, 1, max, &problem);

    if (problem) errx(GATEWAY_EXIT_USAGE, "--%s must be from 1 to %u, not '%s'", name, max, text);
    return (unsigned)number;
}

static void add_address(struct gateway_options *o, const struct gateway_protocol *protocol,
                        const char *text)
{
    if (o->address_count == GATEWAY_ADDRESSES_MAX)
        errx(GATEWAY_EXIT_USAGE, "at most %d addresses can be given", GATEWAY_ADDRESSES_MAX);
    o->addresses[o->address_count].protocol = protocol;
    o->addresses[o->address_count++].text = text;
}

static void set_cluster(struct gateway_options *o, int option, const char *text)
{
    struct sherd_options *cluster = &o->gateway.cluster;

    if (cluster->conf || cluster->seeds)
        errx(GATEWAY_EXIT_USAGE, "give only one of --dir, --conf and --seeds");
    if (*text == '\0') errx(GATEWAY_EXIT_USAGE, "--dir, --conf and --seeds must not be empty");
    if (option == 's') cluster->seeds = text;
    if (option == 'c') cluster->conf = text;
    if (option != 'd') return;
    if (snprintf(o->conf, sizeof(o->conf), "%s/cluster.conf", text) >= (int)sizeof(o->conf))
        errx(GATEWAY_EXIT_USAGE, "--dir is too long");
    cluster->conf = o->conf;
}

static void take(struct gateway_options *o, int option, const char *text)
{
    switch (option) {
    case 'd':
    case 'c':
    case 's': set_cluster(o, option, text); break;
    case 'C': o->gateway.cluster.credential = text; break;
    case 'a': o->needs_users = true; break;
    case 'T': o->tls_cert_path = text; break;
    case 'K': o->tls_key_path = text; break;
    case 'S':
        if (strcasecmp(text, "none") != 0)
            errx(GATEWAY_EXIT_USAGE, "--security can only be 'none'");
        o->gateway.is_exposed = true;
        break;
    case 'n': o->gateway.ns = o->gateway.cluster.ns = text; break;
    case 'R': add_address(o, &redis_protocol, text); break;
    case 'M': add_address(o, &memcached_protocol, text); break;
    case 'H': add_address(o, &http_protocol, text); break;
    case 't': o->gateway.threads = number_of("threads", text, GATEWAY_THREADS_MAX); break;
    case 'm':
        o->gateway.connections_max = number_of("max-connections", text, CONNECTIONS_MAX);
        break;
    case 'h': exit(fputs(usage, stdout) < 0);
    case 'v': exit(puts("sherd-gateway " SHERD_VERSION_TEXT) < 0);
    default: errx(GATEWAY_EXIT_USAGE, "see --help");
    }
}

void gateway_options_parse(struct gateway_options *o, int argc, char **argv)
{
    /* clang-format off */
    static const struct option known[] = {
        {"dir",             required_argument, NULL, 'd'},
        {"conf",            required_argument, NULL, 'c'},
        {"seeds",           required_argument, NULL, 's'},
        {"credential",      required_argument, NULL, 'C'},
        {"ns",              required_argument, NULL, 'n'},
        {"redis",           required_argument, NULL, 'R'},
        {"memcached",       required_argument, NULL, 'M'},
        {"http",            required_argument, NULL, 'H'},
        {"threads",         required_argument, NULL, 't'},
        {"max-connections", required_argument, NULL, 'm'},
        {"auth",            no_argument,       NULL, 'a'},
        {"tls-cert-path",   required_argument, NULL, 'T'},
        {"tls-key-path",    required_argument, NULL, 'K'},
        {"security",        required_argument, NULL, 'S'},
        {"help",            no_argument,       NULL, 'h'},
        {"version",         no_argument,       NULL, 'v'},
        {0},
    };
    /* clang-format on */
    struct sherd_options *cluster = &o->gateway.cluster;
    int option;

    o->gateway.ns = "default";
    o->gateway.threads = 1;
    o->gateway.connections_max = GATEWAY_CONNECTIONS_DEFAULT;
    while ((option = getopt_long(argc, argv, "h", known, NULL)) != -1)
        take(o, option, optarg);
    if (optind < argc) errx(GATEWAY_EXIT_USAGE, "'%s' is no option; see --help", argv[optind]);
    if (!cluster->credential) cluster->credential = getenv("SHERD_CREDENTIAL");
    if (cluster->credential && *cluster->credential == '\0') cluster->credential = NULL;
    if (!cluster->conf && !cluster->seeds && !cluster->credential)
        errx(GATEWAY_EXIT_USAGE,
             "name the cluster with --dir, --conf, --seeds or --credential; see --help");
    if (o->address_count == 0)
        errx(GATEWAY_EXIT_USAGE, "give an address with --redis, --memcached or --http; see --help");
}
