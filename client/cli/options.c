#include <bsd/stdlib.h>
#include <errno.h>
#include <getopt.h>
#include <limits.h>
#include <sherd/attributes.h>
#include <stdlib.h>
#include <string.h>

#include "client/base/conf.h"
#include "client/cli/commands.h"

enum kind {
    FLAG,
    TEXT,
    PATH, /* a text in which a leading '~' is the home folder */
    NUMBER,
    SIZE,
    ATTRIBUTE, /* NAME=VALUE; each use of the option adds one */
    /* Durations, by the unit of a bare number and of the row's limits. */
    MILLISECONDS,
    SECONDS,       /* kept in milliseconds */
    WHOLE_SECONDS, /* kept in seconds */
};

#define FIELD(name) offsetof(struct cli_options, name)

enum { TIMEOUT_MS_MAX = 600000, WAIT_S_MAX = 86400, SHORT_HELP = 'h', SHORT_NS = 'n' };
#define TTL_S_MAX UINT64_C(3153600000) /* 100 years */
#define PRICE_MAX ((UINT64_C(1) << 53) - 1)

/* Formatted by hand: clang-format would align the columns beyond 100. */
/* clang-format off */
static const struct row {
    const char *name;
    enum kind kind;
    size_t field;
    uint64_t min, max;
    const char *argument, *help;
} rows[] = {
    [CLI_JSON] = {"json", FLAG, FIELD(json), 0, 0, "", "one line of JSON instead of text"},
    [CLI_HELP] = {"help", FLAG, FIELD(help), 0, 0, "", "how the command is used, with examples"},
    [CLI_VERSION] = {"version", FLAG, FIELD(version), 0, 0, "", "the version of this program"},
    [CLI_DIR] = {"dir", PATH, FIELD(dir), 0, 0, "DIR", "the local cluster that lives in DIR"},
    [CLI_CONF] = {"conf", PATH, FIELD(conf), 0, 0, "FILE",
                  "the cluster that FILE describes (default: $SHERD_CONF)"},
    [CLI_SEEDS] = {"seeds", TEXT, FIELD(seeds), 0, 0, "LIST",
                   "the cluster of these servers: tcp://HOST:PORT,tcp://HOST:PORT,..."},
    [CLI_NAME] = {"name", TEXT, FIELD(name), 0, 0, "NAME",
                  "the local cluster NAME (default: \"default\")"},
    [CLI_CREDENTIAL] = {"credential", PATH, FIELD(credential), 0, 0, "FILE",
                        "act as the user of this key file (default: $SHERD_CREDENTIAL)"},
    [CLI_NS] = {"ns", TEXT, FIELD(ns), 0, 0, "NAME",
                "the keys' namespace; also -n (default: \"default\")"},
    [CLI_TIMEOUT] = {"timeout", MILLISECONDS, FIELD(timeout_ms), 1, TIMEOUT_MS_MAX, "TIME",
                     "give up after 30s, or so many ms (default: 5s; status 1s, recover 2s)"},
    [CLI_FILE] = {"file", PATH, FIELD(file), 0, 0, "FILE", "take the value from FILE; -: from stdin"},
    [CLI_OUT] = {"out", PATH, FIELD(out), 0, 0, "PATH",
                 "where to write the result; for a value, - is standard output"},
    [CLI_RANGE] = {"range", TEXT, FIELD(range), 0, 0, "FIRST-LAST",
                   "only these bytes of the value, counted from 0; FIRST-: to its end"},
    [CLI_TTL] = {"ttl", SECONDS, FIELD(ttl_ms), 0, TTL_S_MAX, "TIME",
                 "the value expires after 1h, or so many seconds; 0: never"},
    [CLI_LIMIT] = {"limit", NUMBER, FIELD(limit), 1, INT64_MAX, "N", "stop after N keys, or changes"},
    [CLI_LIST] = {"list", PATH, FIELD(list), 0, 0, "FILE",
                  "names of files, one a line, in FILE; -: from stdin"},
    [CLI_SUMS] = {"sums", PATH, FIELD(sums), 0, 0, "FILE",
                  "names and SHA-256 in FILE, as sha256sum prints them; -: from stdin"},
    [CLI_PREFIX] = {"prefix", TEXT, FIELD(prefix), 0, 0, "TEXT",
                    "put TEXT before each name; for a user, allow only keys that begin with it"},
    [CLI_NODES] = {"nodes", NUMBER, FIELD(nodes), 1, SHERD_NODES_MAX, "N",
                   "how many servers (default: 6)"},
    [CLI_CODE] = {"code", TEXT, FIELD(code), 0, 0, "K+M",
                  "K data shards, M parity shards (of a new cluster by default 4+2)"},
    [CLI_BASE_PORT] = {"base-port", NUMBER, FIELD(base_port), 1, UINT16_MAX, "PORT",
                       "of node 0; the others and the keeper follow (default: 7400)"},
    [CLI_ZONES] = {"zones", NUMBER, FIELD(zones), 1, SHERD_NODES_MAX, "N",
                   "deal the nodes out to N zones (default: none)"},
    [CLI_MAX_MEMORY] = {"max-memory", SIZE, FIELD(max_memory_bytes), 1 << 20, INT64_MAX, "SIZE",
                        "of each server, all in all (default: 1GiB)"},
    [CLI_MAX_DISK] = {"max-disk", SIZE, FIELD(max_disk_bytes), 1 << 20, INT64_MAX, "SIZE",
                      "of each server's store (default: what the file system has free)"},
    [CLI_RECOVERY_RATE] = {"recovery-rate", SIZE, FIELD(recovery_rate_bytes), 0, INT64_MAX, "SIZE",
                           "bytes a second for rebuilding; 0: unlimited (default)"},
    [CLI_SCRUB_RATE] = {"scrub-rate", SIZE, FIELD(scrub_rate_bytes), 0, INT64_MAX, "SIZE",
                        "most bytes a second to read all shards again; 0: not (default: 8MiB)"},
    [CLI_STORE] = {"store", TEXT, FIELD(store), 0, 0, "KIND",
                   "disk (default; also called lmdb), or memory: lost when the servers stop"},
    [CLI_SYNC] = {"sync", TEXT, FIELD(sync), 0, 0, "WHEN",
                  "to the disk: always, or every so often, such as 100ms (default: always)"},
    [CLI_GATEWAY] = {"gateway", FLAG, FIELD(gateway), 0, 0, "",
                     "also start a gateway for Redis, memcached, HTTP and S3 clients"},
    [CLI_SECURE] = {"secure", FLAG, FIELD(secure), 0, 0, "",
                    "make keys: connections are encrypted, and only users get in"},
    [CLI_HOSTS] = {"hosts", TEXT, FIELD(hosts), 0, 0, "LIST",
                   "the nodes: HOST[:PORT][=ZONE],... (default port: 7500)"},
    [CLI_FROM] = {"from", PATH, FIELD(from), 0, 0, "FILE",
                  "make keys for the existing cluster that FILE describes"},
    [CLI_STATE_DIR] = {"state-dir", TEXT, FIELD(state_dir), 0, 0, "DIR",
                       "where each host keeps its data (default: /var/lib/sherd)"},
    [CLI_YES] = {"yes", FLAG, FIELD(yes), 0, 0, "", "do not ask first at a terminal"},
    [CLI_PURGE] = {"purge", FLAG, FIELD(purge), 0, 0, "", "remove what is kept on disk, too"},
    [CLI_WATCH] = {"watch", FLAG, FIELD(watch), 0, 0, "", "show progress until it is done"},
    [CLI_ACCEPT_LOSS] = {"accept-loss", FLAG, FIELD(accept_loss), 0, 0, "",
                         "give up what the nodes that are left cannot rebuild"},
    [CLI_WAIT] = {"wait", WHOLE_SECONDS, FIELD(wait_s), 1, WAIT_S_MAX, "TIME",
                  "wait up to 2min, or so many seconds, for all to be in order"},
    [CLI_MAX_VALUE] = {"max-value", SIZE, FIELD(max_value_bytes), 0, SHERD_LARGE_MAX, "SIZE",
                       "largest value, up to 1GiB; 0: 1TiB (default)"},
    [CLI_DEFAULT_TTL] = {"default-ttl", WHOLE_SECONDS, FIELD(default_ttl_s), 0, TTL_S_MAX, "TIME",
                         "values expire after 1h, or so many seconds; 0: never (default)"},
    [CLI_COMPRESS] = {"compress", TEXT, FIELD(compress), 0, 0, "HOW",
                      "lz4: values that get smaller by an eighth or more; none (default)"},
    [CLI_KIND] = {"kind", TEXT, FIELD(kind), 0, 0, "KIND",
                  "store: keeps everything (default); cache: makes room"},
    [CLI_EVICT] = {"evict", TEXT, FIELD(evict), 0, 0, "HOW",
                   "what goes first from a cache: s3fifo (default), lru, sieve, lfu or fifo"},
    [CLI_SHED_PARITY] = {"shed-parity", TEXT, FIELD(shed_parity), 0, 0, "on|off",
                         "a full cache lets parity go before any value (default: off)"},
    [CLI_EXISTING] = {"existing", FLAG, FIELD(existing), 0, 0, "", "first what there is already"},
    [CLI_AFTER] = {"after", TEXT, FIELD(after), 0, 0, "KEY",
                   "go on where another scan ended: behind its last key"},
    [CLI_TIER] = {"tier", TEXT, FIELD(tier), 0, 0, "WHERE",
                  "disk (default for a store) or memory (default for a cache)"},
    [CLI_MIN_SHARDS] = {"min-shards", NUMBER, FIELD(min_shards), 0, SHERD_SLOTS_MAX, "N",
                        "refuse a write that would have fewer shards; 0: the default"},
    [CLI_LOST] = {"lost", FLAG, FIELD(lost), 0, 0, "", "only the keys whose values are lost"},
    [CLI_VERBOSE] = {"verbose", FLAG, FIELD(verbose), 0, 0, "", "say how the read was answered; also -v"},
    [CLI_NUL] = {"null", FLAG, FIELD(null), 0, 0, "", "end each key with NUL, not a newline; also -0"},
    [CLI_ATTR] = {"attr", ATTRIBUTE, FIELD(attributes), 0, 0, "NAME=VALUE",
                  "store this attribute with the value; may be repeated"},
    [CLI_VERIFY] = {"verify", FLAG, FIELD(verify), 0, 0, "",
                    "only check the archive; this needs no cluster"},
    [CLI_ROLE] = {"role", TEXT, FIELD(role), 0, 0, "ROLE", "reader, writer, gateway, admin or node"},
    [CLI_S3] = {"s3", FLAG, FIELD(s3), 0, 0, "", "make an S3 access key and secret, and print them"},
    [CLI_LAST] = {"last", SECONDS, FIELD(last_ms), 0, 86400, "TIME",
                  "also the history of the last 1h, or so many seconds; at most 24h"},
    [CLI_INTERVAL] = {"interval", SECONDS, FIELD(interval_ms), 0, 3600, "TIME",
                      "between two snapshots, such as 500ms or 5s (default: 2s)"},
    [CLI_TABLES] = {"tables", FLAG, FIELD(tables), 0, 0, "",
                    "list all commands and options, in fields separated by tabs"},
    [CLI_METRICS] = {"metrics", FLAG, FIELD(metrics), 0, 0, "",
                     "serve metrics and health checks, on the ports after the gateway's"},
    [CLI_QUOTA] = {"quota", SIZE, FIELD(quota_bytes), 0, INT64_MAX, "SIZE",
                   "limit for the size of all values, without parity; 0: none (default)"},
    [CLI_ETCD] = {"etcd", FLAG, FIELD(etcd), 0, 0, "",
                  "start three etcd members, which keep the keeper's state"},
    [CLI_ETCD_URLS] = {"etcd-urls", TEXT, FIELD(etcd_urls), 0, 0, "LIST",
                       "use the etcd at these addresses: https://HOST:PORT,..."},
    [CLI_NODE] = {"node", NUMBER, FIELD(node), 0, SHERD_NODES_MAX - 1, "N",
                  "only for this node (default: the whole cluster)"},
    [CLI_ZONE] = {"zone", TEXT, FIELD(zone), 0, 0, "NAME",
                  "a zone of nodes, such as a rack; \"\": none"},
    [CLI_WEIGHT] = {"weight", NUMBER, FIELD(weight), 1, SHERD_CONF_WEIGHT_MAX, "N",
                    "the node's share of the data, relative to the others (a new node: 1)"},
    [CLI_ENDPOINT] = {"endpoint", TEXT, FIELD(endpoint), 0, 0, "HOST:PORT", "the node's new address"},
    [CLI_ACTIVE] = {"active", FLAG, FIELD(active), 0, 0, "", "end a drain: the node gets data again"},
    [CLI_NO_WAIT] = {"no-wait", FLAG, FIELD(no_wait), 0, 0, "", "only begin, and return at once"},
    [CLI_ORIGIN_DIRS] = {"origin-dirs", TEXT, FIELD(origin_dirs), 0, 0, "LIST",
                         "allow file:// origins within these folders: DIR,... (default: none)"},
    [CLI_ORIGIN_CREDENTIALS] = {"origin-credentials", PATH, FIELD(origin_credentials), 0, 0, "FILE",
                                "the passwords and keys of origins, as JSON"},
    [CLI_POOL] = {"pool", TEXT, FIELD(pool), 0, 0, "NAME",
                  "the pool whose nodes hold it (default: 'default', which has all nodes)"},
    [CLI_POLICY] = {"policy", TEXT, FIELD(policy), 0, 0, "NAME",
                    "rendezvous (default), round-robin, random, least-used or two-choices"},
    [CLI_ORIGIN] = {"origin", TEXT, FIELD(origin), 0, 0, "URL",
                    "fetch misses from file://, http(s)://, s3://, redis://, memcached://; or none"},
    [CLI_WRITE] = {"write", TEXT, FIELD(write), 0, 0, "MODE",
                   "how writes reach the origin: through, behind or none (default)"},
    [CLI_HOT] = {"hot", TEXT, FIELD(hot), 0, 0, "PERCENT",
                 "share of each server's memory for hot shards, such as 25% (default: 0)"},
    [CLI_ENGINE] = {"engine", TEXT, FIELD(engine), 0, 0, "NAME",
                    "ec (erasure coding; default), or raft (small values, kept in etcd)"},
    [CLI_ORDERED] = {"ordered", TEXT, FIELD(ordered), 0, 0, "on|off",
                     "keep an index of the keys in their order (default: on for stores)"},
    [CLI_DELIMITER] = {"delimiter", TEXT, FIELD(delimiter), 0, 0, "TEXT",
                       "show keys that contain it as one common prefix, like a folder"},
    [CLI_SEARCH] = {"search", TEXT, FIELD(search), 0, 0, "on|off",
                    "gateways index the text of its values, for 'sherd search' (default: off)"},
    [CLI_URL] = {"url", TEXT, FIELD(url), 0, 0, "URL",
                 "of the gateway (default: $SHERD_GATEWAY_URL, or the local cluster's)"},
    [CLI_CURSOR] = {"cursor", TEXT, FIELD(cursor), 0, 0, "TEXT",
                    "go on where an earlier search with the same query ended"},
    [CLI_CA] = {"ca", PATH, FIELD(ca), 0, 0, "FILE",
                "trust this certificate authority (default: those of the system)"},
    [CLI_MQTT] = {"mqtt", TEXT, FIELD(mqtt), 0, 0, "URL",
                  "the broker: mqtt://[USER@]HOST[:PORT], or mqtts:// for TLS"},
    [CLI_MQTT_PASSWORD_FILE] = {"mqtt-password-file", PATH, FIELD(mqtt_password_file), 0, 0, "FILE",
                                "its first line is the password for the broker"},
    [CLI_MQTT_CA] = {"mqtt-ca", PATH, FIELD(mqtt_ca), 0, 0, "FILE",
                     "the authority of the broker's certificate (default: the system's)"},
    [CLI_MQTT_CERT] = {"mqtt-cert", PATH, FIELD(mqtt_cert), 0, 0, "FILE",
                       "a client certificate for the broker, in PEM"},
    [CLI_MQTT_KEY] = {"mqtt-key", PATH, FIELD(mqtt_key), 0, 0, "FILE", "its private key"},
    [CLI_PRICE_MIB_HOUR] = {"price-mib-hour", NUMBER, FIELD(price_mib_hour), 0, PRICE_MAX, "N",
                            "credits for holding 1 MiB of shards for an hour"},
    [CLI_PRICE_READ] = {"price-read", NUMBER, FIELD(price_read), 0, PRICE_MAX, "N",
                        "credits for each read"},
    [CLI_PRICE_WRITE] = {"price-write", NUMBER, FIELD(price_write), 0, PRICE_MAX, "N",
                         "credits for each write"},
    [CLI_USERS] = {"users", TEXT, FIELD(users), 0, 0, "LIST",
                   "the tenant's users, who may use only its namespaces: NAME,..."},
    [CLI_NAMESPACES] = {"namespaces", TEXT, FIELD(namespace_list), 0, 0, "LIST",
                        "the namespaces that the tenant pays for: NAME,..."},
    [CLI_REFERENCE] = {"reference", TEXT, FIELD(reference), 0, 0, "TEXT",
                       "payments to a tenant with the same TEXT are entered once"},
    [CLI_SIZE] = {"size", SIZE, FIELD(size_bytes), 0, SHERD_LARGE_MAX, "SIZE",
                  "of the value, such as 1MiB"},
    [CLI_TENANT] = {"tenant", TEXT, FIELD(tenant), 0, 0, "NAME",
                    "use the prices of this tenant's contract"},
    [CLI_BY_KEY] = {"by-key", FLAG, FIELD(by_key), 0, 0, "", "list what each value costs"},
    [CLI_AUTHORITY] = {"authority", TEXT, FIELD(authority), 0, 0, "KEY",
                       "fail unless this is the ledger's authority"},
    [CLI_HEAD] = {"head", TEXT, FIELD(head), 0, 0, "HASH",
                  "fail unless the ledger has the block with this hash"},
    [CLI_BUCKET] = {"bucket", TEXT, FIELD(bucket), 0, 0, "NAME",
                    "only this S3 bucket, beside what its namespace has"},
    [CLI_AS] = {"as", TEXT, FIELD(as), 0, 0, "NAME", "with --bucket: give the bucket this name"},
};
/* clang-format on */

_Static_assert(LEN(rows) <= sizeof(cli_option_set) * CHAR_BIT, "cli_option_set is too narrow");

/* The values that a shell offers for an option. */
static const char *const choices[LEN(rows)] = {
    [CLI_STORE] = "disk|memory",
    [CLI_SYNC] = "always",
    [CLI_COMPRESS] = "lz4|none",
    [CLI_KIND] = "store|cache",
    [CLI_EVICT] = "s3fifo|lru|sieve|lfu|fifo",
    [CLI_WRITE] = "through|behind|none",
    [CLI_SHED_PARITY] = "on|off",
    [CLI_ORDERED] = "on|off",
    [CLI_SEARCH] = "on|off",
    [CLI_POLICY] = "rendezvous|round-robin|random|least-used|two-choices",
    [CLI_TIER] = "disk|memory",
    [CLI_ROLE] = "reader|writer|gateway|admin|node",
};

/* Where the text of a row does not fit a command. An option of every command that is named here is
 * also shown among the command's own. */
/* clang-format off */
static const struct wording {
    const struct cli_command *command;
    enum cli_option option;
    const char *argument, *help;
} wordings[] = {
    {&cli_cluster_init, CLI_NAME, "NAME", "the name of the new cluster"},
    {&cli_cluster_init, CLI_OUT, "DIR", "the new or empty folder to write into"},
    {&cli_cluster_init, CLI_MAX_MEMORY, "SIZE",
     "of each server (default: three quarters of its host's memory)"},
    {&cli_cluster_start, CLI_GATEWAY, "", "also start the gateway; not with NODE"},
    {&cli_node_drain, CLI_WAIT, "TIME", "wait at most 2min, or so many seconds (default: no limit)"},
    {&cli_node_remove, CLI_WAIT, "TIME", "wait at most 2min, or so many seconds (default: no limit)"},
    {&cli_pool_create, CLI_NODES, "IDS", "the nodes of the pool, such as 0,2,5-8"},
    {&cli_pool_set, CLI_NODES, "IDS", "all nodes of the pool, such as 0,2,5-8"},
    {&cli_tenant_create, CLI_NODES, "IDS", "the nodes that it contributes, such as 0,2,5-8"},
    {&cli_tenant_set, CLI_NODES, "IDS", "all nodes that it contributes, such as 0,2,5-8"},
    {&cli_tenant_statement, CLI_LIMIT, "N", "about so many transfers; a block is never split"},
    {&cli_cost_quote, CLI_CODE, "K+M", "K data shards, M parity shards (default: the namespace's)"},
    {&cli_ledger_show, CLI_LIMIT, "N", "show N blocks (default: 10, or 1 with HEIGHT)"},
    {&cli_cost_show, CLI_PREFIX, "TEXT", "only keys that begin with TEXT"},
    {&cli_cost_show, CLI_LIMIT, "N", "stop after N keys (default: 1000)"},
    {&cli_get, CLI_OUT, "FILE", "write the value to FILE; -: to stdout (default)"},
    {&cli_scan, CLI_LIMIT, "N", "stop after N keys"},
    {&cli_search, CLI_LIMIT, "N", "stop after N hits (default: 20)"},
    {&cli_search, CLI_PREFIX, "TEXT", "only keys that begin with TEXT"},
    {&cli_watch, CLI_LIMIT, "N", "stop after N changes"},
    {&cli_top, CLI_LIMIT, "N", "stop after N snapshots"},
    {&cli_del, CLI_PREFIX, "TEXT", "delete all keys that begin with TEXT"},
    {&cli_import, CLI_PREFIX, "TEXT", "put TEXT before each name"},
    {&cli_export, CLI_PREFIX, "TEXT", "only keys that begin with TEXT, which is left out of the names"},
    {&cli_verify, CLI_PREFIX, "TEXT", "put TEXT before each name"},
    {&cli_user_add, CLI_NS, "NAME", "limit the user to this namespace; may be repeated"},
    {&cli_user_add, CLI_PREFIX, "TEXT", "allow only keys that begin with TEXT"},
    {&cli_user_add, CLI_OUT, "FILE", "write the credential to FILE (default: NAME.key)"},
    {&cli_user_rotate, CLI_OUT, "FILE", "write the credential to FILE (default: NAME.key)"},
    {&cli_user_token, CLI_TTL, "TIME", "how long the token lasts, at least 1s (default: 1h)"},
};
/* clang-format on */

#define GLOBAL                                                                                   \
    (CLI_TAKES(JSON) | CLI_TAKES(HELP) | CLI_TAKES(VERSION) | CLI_TAKES(DIR) | CLI_TAKES(CONF) | \
     CLI_TAKES(SEEDS) | CLI_TAKES(NAME) | CLI_TAKES(CREDENTIAL) | CLI_TAKES(NS) |                \
     CLI_TAKES(TIMEOUT))

enum { FIRST_LONG = 256 }; /* what getopt_long answers for rows[0] */

int cli_number(const struct cli *cli, const char *what, const char *text, int64_t min, int64_t max,
               int64_t *out)
{
    size_t sign = text[0] == '-' || text[0] == '+' ? 1 : 0;
    size_t digits = strspn(text + sign, "0123456789");
    const char *error = NULL;
    int64_t value = 0;

    if (digits == 0 || text[sign + digits] != '\0')
        error = "is not";
    else
        value = strtonum(text, min, max, &error);
    if (error != NULL)
        return cli_fail(cli, CLI_USAGE, "%s must be a number from %lld to %lld, not '%.60s'", what,
                        (long long)min, (long long)max, text);
    *out = value;
    return 0;
}

static int parse_size(const struct cli *cli, const struct row *row, const char *text, uint64_t *out)
{
    uint64_t bytes = 0;

    if (sherd_parse_size(text, &bytes) != 0)
        return cli_fail(cli, CLI_USAGE, "--%s must be a size such as 64MiB or 2GiB, not '%.60s'",
                        row->name, text);
    if (bytes < row->min)
        return cli_fail(cli, CLI_USAGE, "--%s must be %llu bytes or more, not '%.60s'", row->name,
                        (unsigned long long)row->min, text);
    if (bytes > row->max)
        return cli_fail(cli, CLI_USAGE, "--%s must be %llu bytes or less, not '%.60s'", row->name,
                        (unsigned long long)row->max, text);
    *out = bytes;
    return 0;
}

static int parse_duration(const struct cli *cli, const struct row *row, const char *text,
                          uint64_t *out)
{
    uint64_t bare_ms = row->kind == MILLISECONDS ? 1 : 1000, ms = 0;
    uint64_t field_ms = row->kind == WHOLE_SECONDS ? 1000 : 1;

    if (sherd_parse_duration(text, bare_ms, &ms) != 0 || ms < row->min * bare_ms ||
        ms > row->max * bare_ms)
        return cli_fail(cli, CLI_USAGE,
                        "--%s must be a number from %llu to %llu (%s), or a duration such as 30s "
                        "or 5min within that range, not '%.60s'",
                        row->name, (unsigned long long)row->min, (unsigned long long)row->max,
                        bare_ms == 1 ? "milliseconds" : "seconds", text);
    if (ms % field_ms != 0)
        return cli_fail(cli, CLI_USAGE, "--%s must be whole seconds, not '%.60s'", row->name, text);
    *out = ms / field_ms;
    return 0;
}

/* A shell does not expand the '~' of --dir=~/x or of "~/x". Like a shell, this leaves alone a name
 * such as "~notes" that names no user. */
static int parse_path(const struct cli *cli, const struct row *row, const char *text,
                      const char **out)
{
    static char expanded[LEN(rows)][PATH_MAX];
    char *path = expanded[row - rows];

    *out = text;
    if (text[0] != '~') return 0;
    if (sherd_expand_home(text, path, PATH_MAX) == 0)
        *out = path;
    else if (text[1] == '/' || text[1] == '\0')
        return cli_fail(cli, CLI_USAGE, "--%s: cannot expand '~'; give the full path", row->name);
    return 0;
}

static int parse_attribute(const struct cli *cli, const char *text, struct cli_attributes *out)
{
    char name[UINT8_MAX + 1];
    size_t name_size = strcspn(text, "=");
    int rc;

    if (text[name_size] != '=' || name_size == 0 || name_size >= sizeof(name))
        return cli_fail(cli, CLI_USAGE,
                        "--attr must be NAME=VALUE, with a name of 1 to 255 bytes, not '%.60s'",
                        text);
    memcpy(name, text, name_size);
    name[name_size] = '\0';
    text += name_size + 1;
    rc = sherd_attributes_add(out->bytes, sizeof(out->bytes), &out->size, name,
                              (struct sherd_bytes){text, strlen(text)});
    if (rc == -EEXIST) return cli_fail(cli, CLI_USAGE, "--attr names '%.60s' twice", name);
    if (rc < 0)
        return cli_fail(cli, CLI_USAGE, "the attributes take more than %d bytes, with 3 for each",
                        SHERD_ATTRIBUTES_MAX);
    return 0;
}

static int take(struct cli *cli, const struct row *row, const char *text)
{
    void *field = (char *)&cli->options + row->field;
    char what[32];
    int64_t number = 0;
    int code = 0;

    switch (row->kind) {
    case FLAG: *(bool *)field = true; break;
    case TEXT: *(const char **)field = text; break;
    case PATH: return parse_path(cli, row, text, field);
    case MILLISECONDS:
    case SECONDS:
    case WHOLE_SECONDS: return parse_duration(cli, row, text, field);
    case SIZE: return parse_size(cli, row, text, field);
    case ATTRIBUTE: return parse_attribute(cli, text, field);
    case NUMBER:
        snprintf(what, sizeof(what), "--%s", row->name);
        code = cli_number(cli, what, text, (int64_t)row->min, (int64_t)row->max, &number);
        if (code == 0) *(uint64_t *)field = (uint64_t)number;
        break;
    }
    return code;
}

static void make_long_options(struct option out[LEN(rows) + 1])
{
    memset(out, 0, (LEN(rows) + 1) * sizeof(*out));
    for (size_t i = 0; i < LEN(rows); i++)
        out[i] =
            (struct option){rows[i].name, rows[i].kind == FLAG ? no_argument : required_argument,
                            NULL, FIRST_LONG + (int)i};
}

/* A negative number is a word, not an option: no option begins with a digit. */
static bool is_negative_number(const char *word)
{
    return word[0] == '-' && word[1] >= '0' && word[1] <= '9';
}

static int bad_option(const struct cli *cli, int answer, const char *word)
{
    if (answer == ':')
        return cli_fail(cli, CLI_USAGE, "option '%.60s' needs a value; see --help", word);
    return cli_fail(cli, CLI_USAGE,
                    "unknown option '%.60s'; 'sherd help' lists them, '--' ends them", word);
}

static void note_namespace(struct cli_options *options, const char *name)
{
    if (options->namespace_count < LEN(options->namespaces))
        options->namespaces[options->namespace_count] = name;
    options->namespace_count++;
}

/* For these commands, --nodes is a list and not a count. */
static bool takes_node_ids(const struct cli *cli)
{
    return cli->count > 0 &&
           (strcmp(cli->words[0], "pool") == 0 || strcmp(cli->words[0], "tenant") == 0);
}

/* Takes one option or one word. 0, or an exit code. */
static int take_next(struct cli *cli, int argc, char **argv, const struct option *longs)
{
    int before = optind;
    /* For every other command, -0 is a number. */
    bool is_nul = strcmp(argv[optind], "-0") == 0 && cli->count > 0 &&
                  strcmp(cli->words[0], cli_scan.name) == 0;
    int answer = is_negative_number(argv[optind]) && !is_nul
                     ? -1
                     : getopt_long(argc, argv, "+:0hn:v", longs, NULL);

    if (answer == SHORT_HELP) answer = FIRST_LONG + CLI_HELP;
    if (answer == '0') answer = FIRST_LONG + CLI_NUL;
    if (answer == 'v') answer = FIRST_LONG + CLI_VERBOSE;
    if (answer == SHORT_NS) answer = FIRST_LONG + CLI_NS;
    if (answer >= FIRST_LONG) {
        const struct row *row = &rows[answer - FIRST_LONG];
        cli->options.given |= (cli_option_set)1 << (row - rows);
        if (row == &rows[CLI_HELP] || row == &rows[CLI_VERSION]) cli->options.questions++;
        if (row == &rows[CLI_NS]) note_namespace(&cli->options, optarg);
        if (row == &rows[CLI_NODES]) {
            cli->options.node_ids = optarg;
            if (takes_node_ids(cli)) return 0;
        }
        return take(cli, row, optarg);
    }
    if (answer != -1) return bad_option(cli, answer, argv[optind > before ? optind - 1 : before]);
    if (optind > before) { /* "--": all that follows are words */
        while (optind < argc)
            cli->words[cli->count++] = argv[optind++];
        return 0;
    }
    cli->words[cli->count++] = argv[optind++];
    return 0;
}

/* A mistake before it is to be reported in JSON, too. */
static bool may_want_json(int argc, char **argv)
{
    for (int i = 1; i < argc && strcmp(argv[i], "--") != 0; i++)
        if (strcmp(argv[i], "--json") == 0) return true;
    return false;
}

int cli_options_parse(struct cli *cli, int argc, char **argv)
{
    struct option longs[LEN(rows) + 1];

    cli->options = (struct cli_options){
        .json = may_want_json(argc, argv),
        .nodes = 6,
        .code = "4+2",
        .store = "disk",
        .sync = "always",
        .base_port = 7400,
        .max_memory_bytes = UINT64_C(1) << 30,
        .scrub_rate_bytes = UINT64_C(8) << 20,
    };
    cli->word_memory = reallocarray(NULL, (size_t)argc + 1, sizeof(*cli->word_memory));
    cli->words = cli->word_memory;
    if (cli->words == NULL) return cli_fail_errno(cli, -ENOMEM);
    make_long_options(longs);
    opterr = 0;
    while (optind < argc) {
        int code = take_next(cli, argc, argv, longs);
        if (code != 0) return code;
    }
    cli->options.json = (cli->options.given & CLI_TAKES(JSON)) != 0; /* it may have been a value */
    return 0;
}

int cli_options_check(const struct cli *cli)
{
    cli_option_set given = cli->options.given;
    cli_option_set refused = given & ~(GLOBAL | cli->command->options);
    cli_option_set where =
        given & (CLI_TAKES(DIR) | CLI_TAKES(CONF) | CLI_TAKES(SEEDS) | CLI_TAKES(NAME));

    if (cli->command->takes_no_ns) refused |= given & CLI_TAKES(NS);
    for (size_t i = 0; i < LEN(rows); i++)
        if ((refused >> i & 1) != 0)
            return cli_fail(cli, CLI_USAGE, "takes no --%s; see 'sherd %s --help'", rows[i].name,
                            cli->command->name);
    if ((where & (where - 1)) != 0)
        return cli_fail(cli, CLI_USAGE,
                        "--dir, --conf, --seeds and --name name the cluster: give only one");
    if (cli->options.conf != NULL && cli->options.conf[0] == '\0')
        return cli_fail(cli, CLI_USAGE, "--conf must not be empty");
    if (cli->options.credential != NULL && cli->options.credential[0] == '\0')
        return cli_fail(cli, CLI_USAGE, "--credential must not be empty");
    return 0;
}

/* Finds what the help of a command says about an option. False if it does not show the option. */
static bool find_wording(const struct cli_command *command, enum cli_option option,
                         struct wording *out)
{
    for (size_t i = 0; i < LEN(wordings); i++) {
        if (wordings[i].command != command || wordings[i].option != option) continue;
        *out = wordings[i];
        return true;
    }
    *out = (struct wording){command, option, rows[option].argument, rows[option].help};
    return ((command == NULL ? GLOBAL : command->options) >> option & 1) != 0;
}

void cli_options_print(FILE *out, const struct cli_command *command)
{
    struct wording wording;
    char left[48];

    for (enum cli_option i = 0; i < LEN(rows); i++) {
        if (!find_wording(command, i, &wording)) continue;
        snprintf(left, sizeof(left), "--%s %s", rows[i].name, wording.argument);
        fprintf(out, "  %-22s %s\n", left, wording.help);
    }
}

void cli_options_list(FILE *out, const struct cli_command *command)
{
    static const char *const short_forms[LEN(rows)] = {[CLI_HELP] = " -h", [CLI_NS] = " -n"};
    struct wording wording;

    for (enum cli_option i = 0; i < LEN(rows); i++) {
        if (!find_wording(command, i, &wording)) continue;
        fprintf(out, "option\t--%s%s\t%s\t%s\t%s\n", rows[i].name,
                short_forms[i] != NULL ? short_forms[i] : "", wording.argument, wording.help,
                choices[i] != NULL ? choices[i] : "");
    }
    if (command != NULL && command->takes_no_ns) fputs("without\t--ns\n", out);
}

struct sherd_bytes cli_attributes(const struct cli *cli)
{
    return (struct sherd_bytes){cli->options.attributes.bytes, cli->options.attributes.size};
}

uint64_t cli_ttl_ms(const struct cli *cli)
{
    if ((cli->options.given & CLI_TAKES(TTL)) == 0) return 0;
    return cli->options.ttl_ms ? cli->options.ttl_ms : UINT64_MAX;
}
