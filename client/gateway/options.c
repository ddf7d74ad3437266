#include "client/gateway/options.h"

#include <bsd/stdlib.h>
#include <bsd/string.h>
#include <errno.h>
#include <stdio.h>
#include <sys/param.h>

#include "client/base/log.h"
#include "client/daemon/cgroup.h"
#include "client/daemon/environment.h"
#include "client/gateway/http/http.h"
#include "client/gateway/http/search/share.h"
#include "client/gateway/memcached/memcached.h"
#include "client/gateway/redis/redis.h"
#include "client/gateway/s3/s3.h"
#include "client/gateway/search/search.h"

enum { DEFAULT_THREADS_MAX = 8 };
enum { CONNECTIONS_MAX = 1 << 20, ERROR_SIZE = 512, UPLOAD_IDLE_MS = 7 * 24 * 3600 * 1000 };

/* clang-format off */
static const struct sherd_option table[] = {
    {"dir", "DIR", .help = "the folder of a cluster that 'sherd cluster up' made"},
    {"conf", "FILE", .help = "a configuration file of the cluster"},
    {"seeds", "LIST", .help = "some of its servers: tcp://HOST:PORT,tcp://HOST:PORT,..."},
    {"credential", "FILE", .help = "the gateway's own credential; its clients must then sign in"},
    {"admin-credential", "FILE", .help = "lets administrators change the cluster over HTTP"},
    {"local-dir", "DIR", .help = "lets them stop and start the nodes of this local cluster",
     .has_no_variable = true},
    {"local-sherd", "FILE", .help = "the program sherd that does so; 'cluster up' gives both",
     .has_no_variable = true},
    {"ns", "NAME", .help = "for Redis, memcached, /cache and new buckets (default: default)"},
    {"redis", "ADDR", .help = "listen for Redis clients", .repeats = true},
    {"memcached", "ADDR", .help = "listen for memcached clients", .repeats = true},
    {"http", "ADDR", .help = "listen for HTTP clients", .repeats = true},
    {"s3", "ADDR", .help = "listen for S3 clients", .repeats = true},
    {"s3-domain", "NAME", .help = "the host BUCKET.NAME names a bucket, as BUCKET.localhost does"},
    {"s3-upload-idle", "TIME", .help = "abort multipart uploads that pause so long (default: 7d)"},
    {"mqtt", "URL", .help = "serve through this broker: mqtt://[USER@]HOST[:PORT], or mqtts://"},
    {"mqtt-name", "NAME", .help = "the topics begin with sherd/NAME (default: one for each cluster)"},
    {"mqtt-password-file", "FILE", .help = "its first line is the password for the broker"},
    {"mqtt-ca", "FILE", .help = "the authority of the broker's certificate (default: the system's)"},
    {"mqtt-cert", "FILE", .help = "a client certificate for the broker, in PEM"},
    {"mqtt-key", "FILE", .help = "its private key"},
    {"search-dir", "DIR", .help = "the folder of the search indexes (default: a temporary one)"},
    {"search-share", "I/N", .help = "index only share I of N of the partitions (default: 1/1)"},
    {"search-peers", "LIST", .help = "the gateways of all shares, in their order: URL,URL,..."},
    {"search-ca", "FILE", .help = "the authority of their certificates (default: the system's)"},
    {"threads", "N", .help = "threads that serve clients (default: one for every two cores)"},
    {"max-connections", "N", .help = "connections of all protocols together (default: 16384)"},
    {"near-cache", "SIZE", .help = "answer reads from so much memory of the gateway (default: 0)"},
    {"near-staleness", "TIME", .help = "how old such an answer may be (default: 250ms)"},
    {"auth", .help = "clients must sign in, although the cluster has no keys"},
    {"tls-cert-path", "FILE", .help = "the certificate chain for TLS, in PEM"},
    {"tls-key-path", "FILE", .help = "its private key"},
    {"security", "none", .help = "listen beyond loopback without sign-in or without TLS",
     .choices = "none"},
    {0},
};
/* clang-format on */

static const struct sherd_daemon gateway_daemon = {
    .name = "sherd-gateway",
    .version = SHERD_VERSION_TEXT,
    .summary = "Serves a sherd cluster to Redis, memcached, HTTP, S3 and MQTT clients.",
    .usage = "(--dir DIR | --conf FILE | --seeds LIST | --credential FILE) [OPTION...]",
    .notes =
        "ADDR is HOST:PORT, such as 127.0.0.1:6379, or the path of a Unix socket. An address\n"
        "beyond loopback needs sign-in and TLS; see docs/security.md.\n"
        "Port 0 stands for any free port. When it is ready, the gateway prints one line with the\n"
        "protocol and the address for each listener. SIGTERM finishes the requests in flight,\n"
        "and SIGHUP reads the certificate and the keys of tokens again.\n",
    .options = table,
};

static unsigned number_of(const struct gateway_options *o, const char *name, unsigned fallback,
                          unsigned max)
{
    const struct sherd_argument *given = sherd_arguments_find(&o->arguments, name);
    const char *problem = NULL;
    long long number = given ? strtonum(given->value, 1, max, &problem) : fallback;

    if (given && problem)
        sherd_daemon_fail(SHERD_EXIT_USAGE, "%s must be from 1 to %u, not '%s'", given->origin, max,
                          given->value);
    return (unsigned)number;
}

/* Each thread has one of ZeroMQ's beside it, so it can use two cores. */
static unsigned threads_for_cores(void)
{
    return MIN(MAX(sherd_cgroup_cores() / 2, 1), DEFAULT_THREADS_MAX);
}

/* Threads do not share a near cache, so a client would not see its own writes in the others'. */
static void set_threads(struct gateway_options *o)
{
    unsigned fitting = threads_for_cores();
    bool has_near_cache = sherd_arguments_find(&o->arguments, "near-cache") != NULL;

    o->gateway.threads = number_of(o, "threads", has_near_cache ? 1 : fitting, GATEWAY_THREADS_MAX);
    if (o->needs_access_keys || o->needs_search) /* S3 and HTTP have large values */
        o->gateway.helpers = number_of(o, "threads", fitting, GATEWAY_THREADS_MAX);
}

static void add_addresses(struct gateway_options *o)
{
    static const struct gateway_protocol *const protocols[] = {&redis_protocol, &memcached_protocol,
                                                               &http_protocol, &s3_protocol, NULL};

    for (size_t i = 0; i < o->arguments.count; i++) {
        const struct gateway_protocol *const *protocol = protocols;

        while (*protocol && strcmp((*protocol)->name, o->arguments.all[i].name) != 0)
            protocol++;
        if (!*protocol) continue;
        if (o->address_count == GATEWAY_ADDRESSES_MAX)
            sherd_daemon_fail(SHERD_EXIT_USAGE, "at most %d addresses can be given",
                              GATEWAY_ADDRESSES_MAX);
        o->needs_search |= *protocol == &http_protocol;
        o->needs_access_keys |= *protocol == &s3_protocol;
        o->addresses[o->address_count].protocol = *protocol;
        o->addresses[o->address_count++].text = o->arguments.all[i].value;
    }
}

static void set_s3(struct gateway_options *o)
{
    const struct sherd_argument *domain = sherd_arguments_find(&o->arguments, "s3-domain");
    const struct sherd_argument *idle = sherd_arguments_find(&o->arguments, "s3-upload-idle");
    uint64_t *idle_ms = &o->gateway.s3_upload_idle_ms;

    if (domain && (strpbrk(domain->value, ":/* ") || *domain->value == '.'))
        sherd_daemon_fail(SHERD_EXIT_USAGE,
                          "%s must be a host name such as s3.example.com, not '%s'", domain->origin,
                          domain->value);
    if (domain && *domain->value != '\0') o->gateway.s3_domain = domain->value;
    *idle_ms = UPLOAD_IDLE_MS;
    if (idle && (sherd_parse_duration(idle->value, 0, idle_ms) < 0 || *idle_ms == 0))
        sherd_daemon_fail(SHERD_EXIT_USAGE, "%s must be a time such as 12h or 7d, not '%s'",
                          idle->origin, idle->value);
}

static void set_search(struct gateway_options *o)
{
    const struct sherd_argument *share = sherd_arguments_find(&o->arguments, "search-share");
    const char *dir = sherd_arguments_value(&o->arguments, "search-dir");
    struct search_settings *settings = &o->gateway.search_settings;
    char index[3], count[3], more;

    *settings = (struct search_settings){.dir = dir && *dir != '\0' ? dir : NULL, .shares = 1};
    if (!share || *share->value == '\0') return;

    bool is_good = sscanf(share->value, " %2[0-9] / %2[0-9] %c", index, count, &more) == 2;
    long long shares = is_good ? strtonum(count, 1, SEARCH_SHARES_MAX, NULL) : 0;
    long long own = shares > 0 ? strtonum(index, 1, shares, NULL) : 0;
    if (own == 0)
        sherd_daemon_fail(SHERD_EXIT_USAGE,
                          "%s must be I/N with I from 1 to N, and N at most %d, not '%s'",
                          share->origin, SEARCH_SHARES_MAX, share->value);
    settings->share = (unsigned)own - 1;
    settings->shares = (unsigned)shares;
}

static void set_control(struct gateway_options *o)
{
    const struct sherd_argument *dir = sherd_arguments_find(&o->arguments, "local-dir");
    const struct sherd_argument *program = sherd_arguments_find(&o->arguments, "local-sherd");

    o->gateway.admin_credential = sherd_arguments_value(&o->arguments, "admin-credential");
    if (!dir && !program) return;
    if (!dir || !program || *dir->value == '\0' || *program->value != '/')
        sherd_daemon_fail(
            SHERD_EXIT_USAGE,
            "give both --local-dir and --local-sherd, the latter as an absolute path");
    o->gateway.local_dir = dir->value;
    o->gateway.local_sherd = program->value;
}

/* It needs the configuration's `security`. */
static void set_search_peers(struct gateway_options *o)
{
    const struct sherd_argument *peers = sherd_arguments_find(&o->arguments, "search-peers");
    const char *ca = sherd_arguments_value(&o->arguments, "search-ca");

    if (!peers || *peers->value == '\0') return;
    o->gateway.search_settings.peers = peers->value;
    if (ca && *ca != '\0') o->gateway.search_settings.ca = ca;

    const char *fault = http_share_check_peers(&o->gateway);
    if (fault) sherd_daemon_fail(SHERD_EXIT_USAGE, "%s %s", peers->origin, fault);
}

/* It needs the configuration's `security`. */
static void set_mqtt(struct gateway_options *o)
{
    static const char letters[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";
    const struct sherd_arguments *given = &o->arguments;
    const struct sherd_argument *name = sherd_arguments_find(given, "mqtt-name");
    const struct broker_options options = {
        .url = sherd_arguments_value(given, "mqtt"),
        .password_file = sherd_arguments_value(given, "mqtt-password-file"),
        .ca = sherd_arguments_value(given, "mqtt-ca"),
        .cert = sherd_arguments_value(given, "mqtt-cert"),
        .key = sherd_arguments_value(given, "mqtt-key"),
    };
    char error[BROKER_ERROR_SIZE];

    o->needs_mqtt = options.url != NULL;
    if (!o->needs_mqtt) return;
    if (!broker_init(&o->mqtt.broker, &options, error))
        sherd_daemon_fail(SHERD_EXIT_USAGE, "%s", error);
    o->mqtt.is_security_none = o->gateway.is_exposed;
    if (!name) return;

    size_t size = strspn(name->value, letters);
    if (size == 0 || size >= MQTT_NAME_SIZE || name->value[size] != '\0')
        sherd_daemon_fail(SHERD_EXIT_USAGE,
                          "%s must be 1 to %d letters, digits, '.', '_' and '-', not '%s'",
                          name->origin, MQTT_NAME_SIZE - 1, name->value);
    o->mqtt.name = name->value;
}

/* Each thread gets an equal share. */
static void set_near_cache(struct gateway_options *o)
{
    const struct sherd_argument *size = sherd_arguments_find(&o->arguments, "near-cache");
    const struct sherd_argument *time = sherd_arguments_find(&o->arguments, "near-staleness");
    uint64_t bytes = 0, ms = 0;

    if (size && (sherd_parse_size(size->value, &bytes) < 0 ||
                 (bytes != 0 && bytes / o->gateway.threads < SHERD_NEAR_BYTES_MIN)))
        sherd_daemon_fail(SHERD_EXIT_USAGE,
                          "%s must be 0, or a size with at least 64KiB for each thread, not '%s'",
                          size->origin, size->value);
    if (time && (sherd_parse_duration(time->value, 0, &ms) < 0 ||
                 ms < SHERD_NEAR_STALENESS_MS_MIN || ms > SHERD_NEAR_STALENESS_MS_MAX))
        sherd_daemon_fail(SHERD_EXIT_USAGE, "%s must be a time from 10ms to 60s, not '%s'",
                          time->origin, time->value);
    o->gateway.near = (struct sherd_near_options){
        .bytes = bytes / o->gateway.threads, .staleness_ms = (uint32_t)ms, .on_request = true};
}

/* Returns the one of --dir, --conf and --seeds that counts, or NULL. Any of them on the command
 * line wins over the variables of all three, which come later among the arguments. */
static const struct sherd_argument *find_cluster(const struct sherd_arguments *arguments)
{
    const struct sherd_argument *found = NULL;

    for (size_t i = 0; i < arguments->count; i++) {
        const struct sherd_argument *given = &arguments->all[i];

        if (strcmp(given->name, "dir") != 0 && strcmp(given->name, "conf") != 0 &&
            strcmp(given->name, "seeds") != 0)
            continue;
        if (found && found->is_variable == given->is_variable)
            sherd_daemon_fail(SHERD_EXIT_USAGE, "give only one of %s",
                              given->is_variable ? "SHERD_DIR, SHERD_CONF and SHERD_SEEDS"
                                                 : "--dir, --conf and --seeds");
        if (!found) found = given;
    }
    return found;
}

static void set_cluster(struct gateway_options *o)
{
    const struct sherd_argument *given = find_cluster(&o->arguments);
    struct sherd_options *cluster = &o->gateway.cluster;

    if (!given) return;
    if (*given->value == '\0')
        sherd_daemon_fail(SHERD_EXIT_USAGE, "--dir, --conf and --seeds must not be empty");
    if (strcmp(given->name, "seeds") == 0) cluster->seeds = given->value;
    if (strcmp(given->name, "conf") == 0) cluster->conf = given->value;
    if (strcmp(given->name, "dir") != 0) return;
    if (snprintf(o->conf, sizeof(o->conf), "%s/cluster.conf", given->value) >= (int)sizeof(o->conf))
        sherd_daemon_fail(SHERD_EXIT_USAGE, "%s is too long", given->origin);
    cluster->conf = o->conf;
}

/* The library reads no variables, so it gets the nodes of SHERD_NODES as seeds. */
static void use_nodes_as_seeds(struct gateway_options *o, const struct sherd_conf *conf)
{
    for (size_t i = 0; i < conf->node_count; i++) {
        if (i > 0) strlcat(o->seeds, ",", sizeof(o->seeds));
        strlcat(o->seeds, conf->nodes[i].endpoint, sizeof(o->seeds));
    }
    o->gateway.cluster.seeds = o->seeds;
    o->gateway.cluster.conf = NULL;
}

static void load_configuration(struct gateway_options *o)
{
    struct gateway *gateway = &o->gateway;
    struct sherd_conf_source source = {.path = gateway->cluster.conf, .is_partial = true};
    struct sherd_conf conf;
    char error[ERROR_SIZE];
    int rc = sherd_arguments_load(&o->arguments, source, &conf, error, sizeof(error));

    sherd_environment_warn_of_typos(&gateway_daemon);
    if (rc < 0)
        sherd_daemon_fail(rc == -EDOM ? SHERD_EXIT_USAGE : SHERD_EXIT_ENVIRONMENT, "%s", error);
    gateway->settings = conf.gateway;
    gateway->is_exposed = conf.is_security_none;
    o->metrics = conf.metrics;
    memcpy(o->credential, conf.credential, sizeof(o->credential));
    if (*o->credential != '\0') gateway->cluster.credential = o->credential;
    if (sherd_arguments_find(&o->arguments, "straggler-ms"))
        gateway->cluster.straggler_ms = conf.straggler_ms;
    if (sherd_arguments_find(&o->arguments, "nodes") && !gateway->cluster.seeds)
        use_nodes_as_seeds(o, &conf);
    sherd_conf_fini(&conf);
}

void gateway_options_parse(struct gateway_options *o, int argc, char **argv)
{
    const struct sherd_arguments *given = &o->arguments;
    struct sherd_options *cluster = &o->gateway.cluster;

    log_init("gateway", SHERD_LOG_INFO);
    if (!sherd_options_parse(&gateway_daemon, argc, argv, &o->arguments)) {
        if (!given->stray) sherd_daemon_fail(SHERD_EXIT_USAGE, "see --help");
        sherd_daemon_fail(SHERD_EXIT_USAGE, "'%s' is no option; see --help", given->stray);
    }
    set_cluster(o);
    add_addresses(o);
    set_s3(o);
    set_control(o);
    set_search(o);
    cluster->ns = sherd_arguments_value(given, "ns");
    o->gateway.ns = cluster->ns ? cluster->ns : "default";
    set_threads(o);
    o->gateway.connections_max =
        number_of(o, "max-connections", GATEWAY_CONNECTIONS_DEFAULT, CONNECTIONS_MAX);
    set_near_cache(o);
    o->needs_users = sherd_arguments_find(given, "auth") != NULL;
    o->needs_tls =
        sherd_arguments_find(given, "tls-cert-path") || sherd_arguments_find(given, "tls-key-path");

    /* An empty --credential must not turn off the sign-in that the file asks for. */
    struct sherd_argument *credential;
    while ((credential = sherd_arguments_find(given, "credential")) && *credential->value == '\0')
        sherd_argument_withdraw(credential);

    load_configuration(o);
    set_search_peers(o);
    set_mqtt(o);
    if (!cluster->conf && !cluster->seeds && !cluster->credential)
        sherd_daemon_fail(
            SHERD_EXIT_USAGE,
            "name the cluster with --dir, --conf, --seeds or --credential; see --help");
    if (o->address_count == 0 && !o->needs_mqtt)
        sherd_daemon_fail(SHERD_EXIT_USAGE,
                          "give an address with --redis, --memcached, --http or --s3, or a broker "
                          "with --mqtt; see --help");
}
