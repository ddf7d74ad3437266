/* ns.c - namespaces: keys of their own, with a code and rules of their own. */
#include <sherd/config.h>
#include <sherd/origin.h>
#include <stdlib.h>
#include <string.h>

#include "client/base/ns_json.h"
#include "client/cli/commands.h"
#include "client/cli/confirm.h"
#include "client/cli/session.h"
#include "client/report/ns_change.h"

enum { MS = 1000 };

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

/* The options, as client/report takes them. Those that were read as numbers become text again. */
struct wishes {
    struct report_ns_change change;
    char numbers[REPORT_NS_OPTIONS][sizeof("18446744073709551615")];
};

static void give_number(struct wishes *w, enum report_ns_option option, uint64_t number)
{
    snprintf(w->numbers[option], sizeof(w->numbers[option]), "%llu", (unsigned long long)number);
    w->change.given[option] = w->numbers[option];
}

static void read_wishes(const struct cli *cli, struct wishes *w)
{
    const struct cli_options *o = &cli->options;
    const struct {
        enum cli_option from;
        enum report_ns_option to;
        const char *text;
    } texts[] = {
  /* clang-format off */
        {CLI_ENGINE, REPORT_NS_ENGINE, o->engine},
        {CLI_CODE, REPORT_NS_CODE, o->code},
        {CLI_KIND, REPORT_NS_KIND, o->kind},
        {CLI_EVICT, REPORT_NS_EVICT, o->evict},
        {CLI_TIER, REPORT_NS_TIER, o->tier},
        {CLI_COMPRESS, REPORT_NS_COMPRESS, o->compress},
        {CLI_SHED_PARITY, REPORT_NS_SHED_PARITY, o->shed_parity},
        {CLI_ORDERED, REPORT_NS_ORDERED, o->ordered},
        {CLI_ORIGIN, REPORT_NS_ORIGIN, o->origin},
        {CLI_WRITE, REPORT_NS_WRITE, o->write},
        {CLI_POOL, REPORT_NS_POOL, o->pool},
        {CLI_HOT, REPORT_NS_HOT, o->hot},
        {CLI_SEARCH, REPORT_NS_SEARCH, o->search},
  /* clang-format on */
    };

    *w = (struct wishes){.change.action = cli->command == &cli_ns_create ? REPORT_NS_CREATE
                                          : cli->command == &cli_ns_set  ? REPORT_NS_SET
                                                                         : REPORT_NS_DROP};
    for (size_t i = 0; i < LEN(texts); i++)
        if (o->given >> texts[i].from & 1) w->change.given[texts[i].to] = texts[i].text;
    if (o->given & CLI_TAKES(MIN_SHARDS)) give_number(w, REPORT_NS_MIN_SHARDS, o->min_shards);
    if (o->given & CLI_TAKES(QUOTA)) give_number(w, REPORT_NS_QUOTA, o->quota_bytes);
    if (o->given & CLI_TAKES(MAX_VALUE)) give_number(w, REPORT_NS_MAX_VALUE, o->max_value_bytes);
    if (o->given & CLI_TAKES(DEFAULT_TTL)) give_number(w, REPORT_NS_DEFAULT_TTL, o->default_ttl_s);
}

static int fail(const struct cli *cli, const struct report_ns_change *change,
                const struct sherd_ns *ns, enum sherd_outcome outcome)
{
    const char *why = report_ns_refusal(change, ns, outcome);
    char text[CLI_LINE_SIZE];

    if (outcome == SHERD_NO_NAMESPACE) return not_there(cli, ns->name);
    if (outcome == SHERD_DENIED || outcome == SHERD_INCOMPATIBLE)
        return cli_fail_outcome(cli, (struct sherd_bytes){ns->name, strlen(ns->name)}, outcome);
    snprintf(text, sizeof(text), "%.60s: %s", ns->name, why ? why : sherd_outcome_text(outcome));
    return cli_report(cli, outcome, NULL, text);
}

/* Applies the command line to *ns, and asks the cluster for that. 0, or an exit code. */
static int change(const struct cli *cli, struct cli_session *s, struct sherd_ns *ns)
{
    enum sherd_outcome outcome = SHERD_OK;
    struct wishes w;

    read_wishes(cli, &w);
    if (w.change.action != REPORT_NS_DROP && !report_ns_choose(&w.change, ns))
        return cli_fail(cli, CLI_USAGE, "%s", w.change.why);

    int rc = report_ns_submit(s->client, &w.change, ns, &outcome);
    if (rc != 0) return cli_fail_errno(cli, rc);
    return outcome == SHERD_OK ? 0 : fail(cli, &w.change, ns, outcome);
}

static int begin(const struct cli *cli, struct cli_session *s, struct sherd_ns *ns)
{
    struct sherd_ns all[SHERD_NS_MAX];
    size_t count = 0;
    int code = read_all(cli, s, all, &count);

    if (code != 0 || report_ns_begin(s->client, &all[0], cli->words[0], ns)) return code;
    return fail(cli, &(struct report_ns_change){.action = REPORT_NS_CREATE}, ns,
                SHERD_BAD_ARGUMENT);
}

static int run_create(struct cli *cli)
{
    struct cli_session session;
    struct sherd_ns ns;
    int code = cli_session_open(cli, CLI_TIMEOUT_MS, &session);

    if (code != 0) return code;
    code = begin(cli, &session, &ns);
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
    if (code == 0) code = change(cli, &session, &ns);
    if (code == 0) code = find(cli, &session, &ns); /* with what others have changed meanwhile */
    if (code == 0) code = show(cli, &session, &ns);
    cli_session_close(&session);
    return code;
}

static int confirm_drop(const struct cli *cli, const struct cli_session *s,
                        const struct sherd_ns *ns, const struct report_ns_buckets *buckets)
{
    char text[CLI_LINE_SIZE], names[CLI_LINE_SIZE / 2] = "";
    bool has_buckets = buckets->found.count > 0;

    if (!cli_confirm_is_needed(cli) || strcmp(ns->name, "default") == 0) return 0; /* it stays */
    if (has_buckets) report_ns_show_buckets(&buckets->found, names, sizeof(names));
    snprintf(text, sizeof(text), "The namespace '%s' (a %s) and all keys in it will be deleted.%s%s%s%s",
             ns->name, sherd_ns_words.kinds[ns->kind], has_buckets ? "\nThat destroys " : "", names,
             has_buckets ? ", with all objects." : "",
             buckets->is_complete ? "" : "\nIt may hold S3 buckets that cannot be listed now.");
    return cli_confirm(cli, s, text);
}

static int print_dropped(const struct cli *cli, const char *name,
                         const struct sherd_buckets *buckets)
{
    char names[CLI_LINE_SIZE] = "";

    if (cli->options.json) return cli_print_json(report_ns_dropped_json(name, buckets));
    if (buckets->count > 0) report_ns_show_buckets(buckets, names, sizeof(names));
    printf("%s and all that was in it are gone%s%s\n", name, buckets->count > 0 ? ", with " : "",
           names);
    return CLI_OK;
}

static int run_drop(struct cli *cli)
{
    struct cli_session session;
    struct sherd_ns ns = {0};
    struct report_ns_buckets buckets = {.is_complete = true};
    int code = cli_session_open(cli, CLI_TIMEOUT_MS, &session);

    if (code != 0) return code;
    code = find(cli, &session, &ns);
    if (code == 0 && report_ns_may_have_buckets(&ns))
        buckets = report_ns_find_buckets(session.client, ns.name);
    if (code == 0) code = confirm_drop(cli, &session, &ns, &buckets);
    if (code == 0) code = change(cli, &session, &ns);
    cli_session_close(&session);
    if (code == 0) code = print_dropped(cli, ns.name, &buckets.found);
    free(buckets.found.list);
    return code;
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
        "are open follow within about a second. With --pool the data moves in the background.\n"
        "A namespace stays ordered while S3 buckets need that.\n\n"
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
    .help = "At once, and for good. 'default' stays. At a terminal it asks first, and names the\n"
            "S3 buckets that it would destroy.\n\n"
            "  sherd ns drop sessions\n",
    .options = CLI_TAKES(YES),
    .words_min = 1,
    .words_max = 1,
    .run = run_drop,
};
