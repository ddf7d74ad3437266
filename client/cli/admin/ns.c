/* ns.c - namespaces: keys of their own, with a code and rules of their own. */
#include <bsd/string.h>
#include <ctype.h>
#include <sherd/config.h>
#include <sherd/origin.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "client/base/ns_json.h"
#include "client/base/origin_url.h"
#include "client/cli/commands.h"
#include "client/cli/confirm.h"
#include "client/cli/session.h"

enum { MS = 1000 };

static const char *const switches[] = {"off", "on"};

/* ---- what is there ---- */

static int read_all(const struct cli *cli, struct cli_session *s, struct sherd_ns all[SHERD_NS_MAX],
                    size_t *count)
{
    enum sherd_outcome outcome = SHERD_OK;
    int rc = sherd_ns_list(s->client, all, count, &outcome);

    if (rc != 0) return cli_fail_errno(cli, rc);
    return outcome == SHERD_OK ? 0 : cli_fail_outcome(cli, (struct sherd_bytes){"", 0}, outcome);
}

static int not_there(const struct cli *cli, const char *name)
{
    char text[CLI_LINE_SIZE];

    snprintf(text, sizeof(text), "%.60s: there is no such namespace; 'sherd ns list' shows them",
             name);
    return cli_report(cli, SHERD_NO_NAMESPACE, NULL, text);
}

/* The namespace that the command line names. 0, or an exit code. */
static int find(const struct cli *cli, struct cli_session *s, struct sherd_ns *out)
{
    struct sherd_ns all[SHERD_NS_MAX];
    size_t count = 0;
    int code = read_all(cli, s, all, &count);

    for (size_t i = 0; code == 0 && i < count; i++) {
        if (strcmp(all[i].name, cli->words[0]) != 0) continue;
        *out = all[i];
        return 0;
    }
    return code != 0 ? code : not_there(cli, cli->words[0]);
}

/* ---- shown ---- */

/* What namespaces without an expiry of their own follow. The session must have a map. */
static uint64_t read_default_ttl_ms(struct cli_session *s)
{
    enum sherd_outcome outcome = SHERD_OK;
    uint64_t ttl_ms = 0;
    int rc = sherd_config_get(s->client, SHERD_CONFIG_CLUSTER, "default_ttl", &ttl_ms, &outcome);

    return rc == 0 && outcome == SHERD_OK ? ttl_ms : 0;
}

static void print_row(const struct sherd_ns *ns, uint64_t default_ttl_ms)
{
    char size[CLI_SIZE_TEXT], code[8], ttl[24] = "never", kind[24] = "store";
    char quota[CLI_SIZE_TEXT], shards[8] = "-";
    bool is_raft = ns->engine == SHERD_NS_RAFT;
    uint64_t ttl_ms = ns->ttl_ms != 0 ? ns->ttl_ms : default_ttl_ms;

    snprintf(code, sizeof(code), "%u+%u", ns->k, ns->m);
    if (!is_raft) snprintf(shards, sizeof(shards), "%u", ns->shards_needed);
    if (ttl_ms != 0) snprintf(ttl, sizeof(ttl), "%llu s", (unsigned long long)(ttl_ms / MS));
    if (ns->kind == SHERD_NS_CACHE)
        snprintf(kind, sizeof(kind), "cache, %s%s", sherd_ns_words.policies[ns->evict],
                 ns->shed_parity ? ", sheds" : "");
    printf("%-31s  %-20s  %-5s  %9s  %-8s  %-9s  %-6s  %-10s  %-9s  %s\n", ns->name, kind,
           is_raft ? "raft" : code, cli_show_size(size, sherd_ns_value_max(ns)),
           sherd_ns_words.compressions[ns->compress], ttl,
           is_raft ? "etcd" : sherd_ns_words.tiers[ns->tier - SHERD_NS_DISK], shards,
           ns->quota_bytes != 0 ? cli_show_size(quota, ns->quota_bytes) : "none",
           ns->order == SHERD_NS_BY_BYTES ? "yes" : "no");
    if (strcmp(ns->pool, "default") != 0) printf("  pool %s\n", ns->pool);
    if (ns->hot_percent != 0) printf("  hot shards in %u%% of memory\n", ns->hot_percent);
    if (ns->search) puts("  searchable");
    if (ns->origin[0] != '\0')
        printf("  origin %s, write %s\n", ns->origin, sherd_ns_words.write_modes[ns->write]);
}

static void print_head(void)
{
    puts("namespace                        kind                  code   max value  compress  "
         "expires    tier    min shards  quota      ordered");
}

/* Returns false if the count cannot be had, as by a user who is no administrator. */
static bool count_unwritten(struct cli_session *s, const struct sherd_ns *ns, uint64_t *count)
{
    enum sherd_outcome outcome = SHERD_OK;
    uint32_t number = 0;

    if (!sherd_ns_may_have_journal(ns)) return true;
    return sherd_ns_find(s->client, ns->name, &number, &outcome) == 0 && outcome == SHERD_OK &&
           sherd_count_unwritten(s->client, number, count, &outcome) == 0 && outcome == SHERD_OK;
}

static int show(const struct cli *cli, struct cli_session *s, const struct sherd_ns *ns)
{
    char text[CLI_COUNT_TEXT];
    uint64_t unwritten = 0;
    bool is_known = count_unwritten(s, ns, &unwritten);

    if (cli->options.json)
        return cli_print_json(sherd_ns_json_with_unwritten(ns, is_known ? &unwritten : NULL));
    print_head();
    print_row(ns, read_default_ttl_ms(s));
    if (is_known && (ns->write == SHERD_NS_WRITE_BEHIND || unwritten != 0))
        printf("  %s not yet written to the origin\n", cli_show_count(text, unwritten, "key"));
    return CLI_OK;
}

static int run_list(struct cli *cli)
{
    struct sherd_ns all[SHERD_NS_MAX];
    struct cli_session session;
    size_t count = 0;
    int code = cli_session_open(cli, CLI_TIMEOUT_MS, &session);

    if (code != 0) return code;
    code = read_all(cli, &session, all, &count);

    uint64_t default_ttl_ms = code == 0 ? read_default_ttl_ms(&session) : 0;

    cli_session_close(&session);
    if (code != 0) return code;
    if (cli->options.json) return cli_print_json(sherd_ns_list_json(all, count));
    print_head();
    for (size_t i = 0; i < count; i++)
        print_row(&all[i], default_ttl_ms);
    return CLI_OK;
}

static int run_show(struct cli *cli)
{
    struct cli_session session;
    struct sherd_ns ns;
    int code = cli_session_open(cli, CLI_TIMEOUT_MS, &session);

    if (code != 0) return code;
    code = find(cli, &session, &ns);
    if (code == 0) code = show(cli, &session, &ns);
    cli_session_close(&session);
    return code;
}

/* ---- changed ---- */

/* Which of the words it is. 0, or an exit code. */
static int pick(const struct cli *cli, const char *option, const char *text,
                const char *const *words, unsigned count, unsigned *out)
{
    char all[64] = "";

    for (*out = 0; *out < count; (*out)++) {
        if (strcasecmp(words[*out], text) == 0) return 0;
        if (*out > 0) strlcat(all, *out + 1 == count ? " or " : ", ", sizeof(all));
        strlcat(all, words[*out], sizeof(all));
    }
    return cli_fail(cli, CLI_USAGE, "--%s must be %s, not '%.60s'", option, all, text);
}

/* --tier and --min-shards. 0, or an exit code. */
static int choose_protection(const struct cli *cli, struct sherd_ns *ns)
{
    uint64_t min_shards = cli->options.min_shards;
    unsigned tier = 0;

    if (cli->options.given & CLI_TAKES(MIN_SHARDS)) {
        if (min_shards != 0 && (min_shards < ns->k || min_shards > ns->k + ns->m))
            return cli_fail(
                cli, CLI_USAGE,
                "--min-shards must be %u to %u for the code %u+%u, or 0 for the default", ns->k,
                ns->k + ns->m, ns->k, ns->m);
        ns->min_shards = (uint8_t)min_shards;
    }
    if (!(cli->options.given & CLI_TAKES(TIER))) return 0;

    int code = pick(cli, "tier", cli->options.tier, sherd_ns_words.tiers, 2, &tier);
    ns->tier = (enum sherd_ns_tier)(SHERD_NS_DISK + tier);
    return code;
}

/* 0, or an exit code. */
static int choose_order(const struct cli *cli, struct sherd_ns *ns)
{
    unsigned is_on = 0;

    if (!(cli->options.given & CLI_TAKES(ORDERED))) return 0;

    int code = pick(cli, "ordered", cli->options.ordered, switches, 2, &is_on);

    ns->order = is_on ? SHERD_NS_BY_BYTES : SHERD_NS_UNORDERED;
    return code;
}

/* 0, or an exit code. */
static int choose_search(const struct cli *cli, struct sherd_ns *ns)
{
    unsigned is_on = ns->search;
    int code =
        cli->options.search ? pick(cli, "search", cli->options.search, switches, 2, &is_on) : 0;

    ns->search = is_on != 0;
    return code;
}

static bool is_on_disk(const struct sherd_ns *ns)
{
    return ns->tier == SHERD_NS_DEFAULT_TIER ? ns->kind == SHERD_NS_STORE
                                             : ns->tier == SHERD_NS_DISK;
}

/* 0, or an exit code. */
static int choose_hot(const struct cli *cli, struct sherd_ns *ns)
{
    const char *text = cli->options.hot;
    char *end = NULL;

    if (!text) return 0;

    unsigned long percent = strtoul(text, &end, 10);

    if (!isdigit((unsigned char)text[0]) || percent > 100 || end[strspn(end, "% \r\n")] != '\0')
        return cli_fail(cli, CLI_USAGE, "--hot must be from 0%% to 100%%, not '%.60s'", text);
    if (percent != 0 && !is_on_disk(ns))
        return cli_fail(cli, CLI_USAGE, "--hot is for a namespace with --tier disk");
    ns->hot_percent = (uint8_t)percent;
    return 0;
}

/* 0, or an exit code. */
static int choose_pool(const struct cli *cli, struct sherd_ns *ns)
{
    const char *name = cli->options.pool;

    if (!name) return 0;
    if (name[0] != '\0' && strlcpy(ns->pool, name, sizeof(ns->pool)) < sizeof(ns->pool)) return 0;
    return cli_fail(cli, CLI_USAGE, "--pool must be the name of a pool, not '%.60s'", name);
}

/* Drops trailing blanks, and puts the scheme in lower case. "none" becomes empty. */
static void tidy_url(char *url, size_t size)
{
    while (size > 0 && strchr(" \t\r\n", url[size - 1]))
        url[--size] = '\0';
    for (char *at = url; *at != '\0' && *at != ':'; at++)
        if (*at >= 'A' && *at <= 'Z') *at += 'a' - 'A';
    if (strcmp(url, "none") == 0) url[0] = '\0';
}

/* The URL is not repeated in a report, as it may contain a password. 0, or an exit code. */
static int take_url(const struct cli *cli, char url[SHERD_NS_ORIGIN_SIZE])
{
    size_t size = strlcpy(url, cli->options.origin, SHERD_NS_ORIGIN_SIZE);

    if (size >= SHERD_NS_ORIGIN_SIZE)
        return cli_fail(cli, CLI_USAGE, "--origin has %d bytes at most", SHERD_NS_ORIGIN_SIZE - 1);
    tidy_url(url, size);

    struct sherd_origin_url parsed;
    const char *fault = url[0] != '\0' ? sherd_origin_url_parse(url, &parsed) : NULL;

    return fault ? cli_fail(cli, CLI_USAGE, "--origin is refused: %s", fault) : 0;
}

/* --origin and --write. A namespace that loses its origin writes to none. 0, or an exit code. */
static int choose_origin(const struct cli *cli, struct sherd_ns *ns)
{
    int code = cli->options.origin ? take_url(cli, ns->origin) : 0;
    unsigned mode = ns->origin[0] != '\0' ? ns->write : SHERD_NS_WRITE_NONE;

    if (code == 0 && cli->options.write)
        code = pick(cli, "write", cli->options.write, sherd_ns_words.write_modes,
                    LEN(sherd_ns_words.write_modes), &mode);
    if (code != 0) return code;
    if (mode != SHERD_NS_WRITE_NONE && ns->origin[0] == '\0')
        return cli_fail(cli, CLI_USAGE, "--write %s needs an --origin",
                        sherd_ns_words.write_modes[mode]);
    if (cli->options.write && mode == SHERD_NS_WRITE_BEHIND && !is_on_disk(ns))
        return cli_fail(cli, CLI_USAGE, "--write behind needs a namespace with --tier disk");
    ns->write = (enum sherd_ns_write)mode;
    return 0;
}

/* A Raft namespace has no shards, so most options mean nothing to it. 0, or an exit code. */
static int check_raft(const struct cli *cli)
{
    static const struct {
        enum cli_option option;
        const char *name;
    } refused[] = {
        {CLI_CODE,        "code"       },
        {CLI_KIND,        "kind"       },
        {CLI_EVICT,       "evict"      },
        {CLI_COMPRESS,    "compress"   },
        {CLI_SHED_PARITY, "shed-parity"},
        {CLI_TIER,        "tier"       },
        {CLI_MIN_SHARDS,  "min-shards" },
        {CLI_QUOTA,       "quota"      },
        {CLI_ORDERED,     "ordered"    },
        {CLI_ORIGIN,      "origin"     },
        {CLI_WRITE,       "write"      },
        {CLI_POOL,        "pool"       },
        {CLI_HOT,         "hot"        },
        {CLI_SEARCH,      "search"     },
    };
    cli_option_set given = cli->options.given;

    for (size_t i = 0; i < sizeof(refused) / sizeof(refused[0]); i++)
        if (given >> refused[i].option & 1)
            return cli_fail(cli, CLI_USAGE,
                            "--%s does not go with the engine raft, which takes only --max-value "
                            "and --default-ttl",
                            refused[i].name);
    if ((given & CLI_TAKES(MAX_VALUE)) && cli->options.max_value_bytes > SHERD_RAFT_VALUE_MAX)
        return cli_fail(cli, CLI_USAGE, "--max-value is 256 KiB at most with the engine raft");
    return 0;
}

/* 0, or an exit code. */
static int choose_engine(const struct cli *cli, struct sherd_ns *ns)
{
    unsigned engine = ns->engine;
    int code = 0;

    if (cli->options.given & CLI_TAKES(ENGINE))
        code = pick(cli, "engine", cli->options.engine, sherd_ns_words.engines, 2, &engine);
    if (code != 0) return code;
    ns->engine = (enum sherd_ns_engine)engine;
    return ns->engine == SHERD_NS_RAFT ? check_raft(cli) : 0;
}

/* Takes over what the command line says. 0, or an exit code. */
static int choose(const struct cli *cli, struct sherd_ns *ns)
{
    cli_option_set given = cli->options.given;
    unsigned k = 0, m = 0, kind = ns->kind, evict = ns->evict, compress = ns->compress;
    unsigned shed = ns->shed_parity;
    int code = choose_engine(cli, ns);

    if (code != 0) return code;
    if (given & CLI_TAKES(CODE)) {
        if (sherd_parse_code(cli->options.code, &k, &m) != 0)
            return cli_fail(cli, CLI_USAGE, "--code must be such as 4+2, not '%.60s'",
                            cli->options.code);
        ns->k = (uint8_t)k;
        ns->m = (uint8_t)m;
    }
    if (given & CLI_TAKES(KIND))
        code = pick(cli, "kind", cli->options.kind, sherd_ns_words.kinds, 2, &kind);
    if (code == 0 && (given & CLI_TAKES(EVICT)))
        code = pick(cli, "evict", cli->options.evict, sherd_ns_words.policies,
                    LEN(sherd_ns_words.policies), &evict);
    if (code == 0 && (given & CLI_TAKES(COMPRESS)))
        code =
            pick(cli, "compress", cli->options.compress, sherd_ns_words.compressions, 2, &compress);
    if (code == 0 && (given & CLI_TAKES(EVICT)) && kind != SHERD_NS_CACHE)
        code = cli_fail(cli, CLI_USAGE, "--evict goes with --kind cache");
    if (code == 0 && (given & CLI_TAKES(SHED_PARITY)))
        code = pick(cli, "shed-parity", cli->options.shed_parity, switches, 2, &shed);
    if (code == 0 && shed != 0 && kind != SHERD_NS_CACHE)
        code = cli_fail(cli, CLI_USAGE, "--shed-parity on is for caches");
    if (code == 0) code = choose_protection(cli, ns);
    if (code == 0) code = choose_order(cli, ns);
    if (code != 0) return code;
    ns->kind = (enum sherd_ns_kind)kind;
    ns->evict = (enum sherd_ns_evict)evict;
    ns->compress = compress != 0;
    ns->shed_parity = shed != 0;
    if (given & CLI_TAKES(MAX_VALUE)) ns->value_max = (uint32_t)cli->options.max_value_bytes;
    if (given & CLI_TAKES(DEFAULT_TTL)) ns->ttl_ms = cli->options.default_ttl_s * MS;
    if (given & CLI_TAKES(QUOTA)) ns->quota_bytes = cli->options.quota_bytes;
    code = choose_hot(cli, ns);
    if (code == 0) code = choose_search(cli, ns);
    if (code == 0) code = choose_pool(cli, ns);
    return code != 0 ? code : choose_origin(cli, ns);
}

static int fail(const struct cli *cli, const struct sherd_ns *ns, enum sherd_outcome outcome)
{
    const char *why = sherd_outcome_text(outcome);
    bool is_new = cli->command == &cli_ns_create;
    char text[CLI_LINE_SIZE];

    switch (outcome) {
    case SHERD_NO_NAMESPACE: return not_there(cli, ns->name);
    case SHERD_CONFLICT:
        why = is_new
                  ? "there is a namespace of this name"
                  : "some writes may not have reached the origin; first set only --write through, "
                    "and wait until 'sherd ns show' counts none";
        break;
    case SHERD_NOT_FOUND: why = "there is no such pool; 'sherd pool list' shows them"; break;
    case SHERD_NO_QUORUM:
        why = cli->options.pool
                  ? "too few nodes of the pool are up for its code, which needs k + m; or "
                    "this cluster's keeper does not answer; nothing changed"
              : is_new
                  ? "too few nodes are up for its code, which needs k + m, or for 'default'; or "
                    "this cluster's keeper does not answer; nothing changed"
                  : "too few nodes are up and can write, or this cluster's keeper does not answer; "
                    "nothing changed";
        break;
    case SHERD_UNSUPPORTED:
        why = "the engine raft needs a cluster on etcd; see 'sherd keeper migrate --help'";
        break;
    case SHERD_ORIGIN_FAILED:
        why = strncasecmp(ns->origin, "file:", strlen("file:")) == 0
                  ? "the folder must exist within the servers' origin_dirs ('cluster up "
                    "--origin-dirs'), apart from their own files; see the keeper's log"
                  : "the servers' origin_credentials cannot be used, or lack an entry that S3 "
                    "needs ('cluster up --origin-credentials'); see the keeper's log";
        break;
    case SHERD_FULL: why = "there are 128 namespaces, and there is no place for more"; break;
    case SHERD_BAD_ARGUMENT:
        why = is_new
                  ? "a name has 1 to 31 of a-z, 0-9, '.', '_' and '-', a code 32 shards at most, "
                    "and --tier disk and --write behind need servers that all have a disk store"
              : cli->command == &cli_ns_set ? "these rules do not go together; nothing changed"
                                            : "'default' cannot be dropped";
        break;
    case SHERD_DENIED:
    case SHERD_INCOMPATIBLE:
        return cli_fail_outcome(cli, (struct sherd_bytes){ns->name, strlen(ns->name)}, outcome);
    case SHERD_UNCERTAIN: why = "it may still take effect; 'sherd ns list' shows it"; break;
    default: break;
    }
    snprintf(text, sizeof(text), "%.60s: %s", ns->name, why);
    return cli_report(cli, outcome, NULL, text);
}

static unsigned rules_of(cli_option_set given)
{
    return (given & CLI_TAKES(COMPRESS) ? SHERD_NS_COMPRESS : 0u) |
           (given & CLI_TAKES(SHED_PARITY) ? SHERD_NS_SHED_PARITY : 0u) |
           (given & CLI_TAKES(MAX_VALUE) ? SHERD_NS_VALUE_MAX : 0u) |
           (given & CLI_TAKES(DEFAULT_TTL) ? SHERD_NS_TTL : 0u) |
           (given & CLI_TAKES(MIN_SHARDS) ? SHERD_NS_MIN_SHARDS : 0u) |
           (given & CLI_TAKES(QUOTA) ? SHERD_NS_QUOTA : 0u) |
           (given & CLI_TAKES(ORDERED) ? SHERD_NS_ORDER : 0u) |
           (given & CLI_TAKES(POOL) ? SHERD_NS_POOL : 0u) |
           (given & CLI_TAKES(SEARCH) ? SHERD_NS_SEARCH : 0u) |
           (given & CLI_TAKES(HOT) ? SHERD_NS_HOT : 0u) |
           (given & CLI_TAKES(ORIGIN) ? SHERD_NS_ORIGIN | SHERD_NS_WRITE : 0u) |
           (given & CLI_TAKES(WRITE) ? SHERD_NS_WRITE : 0u);
}

static int change(const struct cli *cli, struct cli_session *s, const struct sherd_ns *ns)
{
    enum sherd_outcome outcome = SHERD_OK;
    int rc;

    if (cli->command == &cli_ns_create)
        rc = sherd_ns_create(s->client, ns, &outcome);
    else if (cli->command == &cli_ns_set)
        rc = sherd_ns_set(s->client, ns, rules_of(cli->options.given), &outcome);
    else
        rc = sherd_ns_drop(s->client, ns->name, &outcome);
    if (rc != 0) return cli_fail_errno(cli, rc);
    return outcome == SHERD_OK ? 0 : fail(cli, ns, outcome);
}

/* A new one has the code of replication_factor, or else that of `default`. */
static int begin(const struct cli *cli, struct cli_session *s, struct sherd_ns *ns)
{
    struct sherd_ns all[SHERD_NS_MAX];
    size_t count = 0;
    uint64_t copies = 0;
    enum sherd_outcome outcome = SHERD_OK;
    int code;

    if (strlcpy(ns->name, cli->words[0], sizeof(ns->name)) >= sizeof(ns->name))
        return fail(cli, ns, SHERD_BAD_ARGUMENT);
    code = read_all(cli, s, all, &count);
    if (code != 0) return code;
    *ns = (struct sherd_ns){.k = all[0].k, .m = all[0].m};
    if (sherd_config_get(s->client, SHERD_CONFIG_CLUSTER, "replication_factor", &copies,
                         &outcome) == 0 &&
        outcome == SHERD_OK && copies != 0)
        *ns = (struct sherd_ns){.k = 1, .m = (uint8_t)(copies - 1)};
    strlcpy(ns->name, cli->words[0], sizeof(ns->name));
    return 0;
}

static int run_create(struct cli *cli)
{
    struct cli_session session;
    struct sherd_ns ns;
    int code = cli_session_open(cli, CLI_TIMEOUT_MS, &session);

    if (code != 0) return code;
    code = begin(cli, &session, &ns);
    if (code == 0) code = choose(cli, &ns);
    if (code == 0) code = change(cli, &session, &ns);
    if (code == 0) code = find(cli, &session, &ns); /* with what the defaults stand for */
    if (code == 0) code = show(cli, &session, &ns);
    cli_session_close(&session);
    return code;
}

static int run_set(struct cli *cli)
{
    struct cli_session session;
    struct sherd_ns ns;
    int code;

    if ((cli->options.given & cli->command->options) == 0)
        return cli_fail(cli, CLI_USAGE, "nothing to change; see 'sherd ns set --help'");
    code = cli_session_open(cli, CLI_TIMEOUT_MS, &session);
    if (code != 0) return code;
    code = find(cli, &session, &ns);
    if (code == 0) code = choose(cli, &ns);
    if (code == 0) code = change(cli, &session, &ns);
    if (code == 0) code = find(cli, &session, &ns); /* with what others have changed meanwhile */
    if (code == 0) code = show(cli, &session, &ns);
    cli_session_close(&session);
    return code;
}

static int confirm_drop(const struct cli *cli, const struct cli_session *s,
                        const struct sherd_ns *ns)
{
    char text[CLI_LINE_SIZE];

    if (!cli_confirm_is_needed(cli) || strcmp(ns->name, "default") == 0) return 0; /* it stays */
    snprintf(text, sizeof(text), "The namespace '%s' (a %s) and all keys in it will be deleted.",
             ns->name, sherd_ns_words.kinds[ns->kind]);
    return cli_confirm(cli, s, text);
}

static int run_drop(struct cli *cli)
{
    struct cli_session session;
    struct sherd_ns ns = {0};
    int code = cli_session_open(cli, CLI_TIMEOUT_MS, &session);

    if (code != 0) return code;
    code = find(cli, &session, &ns);
    if (code == 0) code = confirm_drop(cli, &session, &ns);
    if (code == 0) code = change(cli, &session, &ns);
    cli_session_close(&session);
    if (code != 0) return code;
    if (cli->options.json) return cli_print_json(json_pack("{s:s}", "dropped", ns.name));
    printf("%s and all that was in it are gone\n", ns.name);
    return CLI_OK;
}

const struct cli_command cli_ns_list = {
    .name = "ns list",
    .arguments = "",
    .summary = "the namespaces, their codes and rules",
    .help = "  sherd ns list\n",
    .only_reads = true,
    .run = run_list,
};

const struct cli_command cli_ns_show = {
    .name = "ns show",
    .arguments = "NAME",
    .summary = "code and rules of one namespace",
    .help = "  sherd ns show images\n",
    .only_reads = true,
    .words_min = 1,
    .words_max = 1,
    .run = run_show,
};

const struct cli_command cli_ns_create = {
    .name = "ns create",
    .arguments = "NAME",
    .summary = "makes a namespace: keys of their own, with a code and rules of their own",
    .help =
        "Without --code it has that of 'default'. The code stays as it is; there must be as many\n"
        "nodes up as it has shards. There may be 128 namespaces.\n\n"
        "A store is kept on disk and a cache in memory, unless --tier says otherwise. A store with "
        "two\n"
        "or more parity shards acknowledges a write only when k + 1 servers hold it; --min-shards\n"
        "changes that number.\n\n"
        "At its --quota, a store refuses writes and a cache evicts. 'sherd du' shows the use.\n\n"
        "An ordered namespace lists its keys in the order of their bytes, and finds a prefix\n"
        "without going through all keys. Stores are ordered and caches are not, unless --ordered\n"
        "says otherwise.\n\n"
        "A cache with --shed-parity on keeps more values. One without its parity cannot be read\n"
        "while a server that holds a part of it is out, and is gone if that server is. Only in\n"
        "memory, not on disk.\n\n"
        "With --origin the servers fetch a key that is missing from that URL, and keep it. "
        "--write\n"
        "says whether writes go there too: at once (through) or afterwards (behind).\n\n"
        "With --engine raft the values are kept in the cluster's etcd. It is for values of up to\n"
        "256 KiB, such as configuration and locks, and has no transactions, watches or "
        "'explain'.\n\n"
        "  sherd ns create locks --engine raft\n"
        "  sherd ns create pages --kind cache --origin https://example.com/pages/\n"
        "  sherd ns create images --code 8+3\n"
        "  sherd ns create logs --compress lz4 --quota 10GiB\n"
        "  sherd ns create sessions --code 1+2 --kind cache --default-ttl 3600 --max-value 64KiB\n"
        "  sherd -n sessions set alice token\n",
    .options = CLI_TAKES(CODE) | CLI_TAKES(KIND) | CLI_TAKES(EVICT) | CLI_TAKES(MAX_VALUE) |
               CLI_TAKES(DEFAULT_TTL) | CLI_TAKES(COMPRESS) | CLI_TAKES(SHED_PARITY) |
               CLI_TAKES(TIER) | CLI_TAKES(MIN_SHARDS) | CLI_TAKES(QUOTA) | CLI_TAKES(ENGINE) |
               CLI_TAKES(HOT) | CLI_TAKES(ORIGIN) | CLI_TAKES(WRITE) | CLI_TAKES(ORDERED) |
               CLI_TAKES(POOL) | CLI_TAKES(SEARCH),
    .words_min = 1,
    .words_max = 1,
    .run = run_create,
};

const struct cli_command cli_ns_set = {
    .name = "ns set",
    .arguments = "NAME",
    .summary = "changes the rules of a namespace, for what is written from now on",
    .help =
        "What is not given stays as it is: the defaults are those of 'ns create'. Clients that\n"
        "are open follow within about a second. With --pool the data moves in the background.\n\n"
        "  sherd ns set sessions --default-ttl 600\n"
        "  sherd ns set sessions --default-ttl 0\n"
        "  sherd ns set logs --quota 20GiB\n",
    .options = CLI_TAKES(MAX_VALUE) | CLI_TAKES(DEFAULT_TTL) | CLI_TAKES(COMPRESS) |
               CLI_TAKES(SHED_PARITY) | CLI_TAKES(MIN_SHARDS) | CLI_TAKES(QUOTA) | CLI_TAKES(HOT) |
               CLI_TAKES(ORIGIN) | CLI_TAKES(WRITE) | CLI_TAKES(ORDERED) | CLI_TAKES(POOL) |
               CLI_TAKES(SEARCH),
    .words_min = 1,
    .words_max = 1,
    .run = run_set,
};

const struct cli_command cli_ns_drop = {
    .name = "ns drop",
    .arguments = "NAME",
    .summary = "removes a namespace and all that is in it",
    .help = "At once, and for good. 'default' stays. At a terminal it asks first.\n\n"
            "  sherd ns drop sessions\n",
    .options = CLI_TAKES(YES),
    .words_min = 1,
    .words_max = 1,
    .run = run_drop,
};
