#include "client/report/ns_change.h"

#include <bsd/string.h>
#include <ctype.h>
#include <sherd/config.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#include "client/base/conf_values.h"
#include "client/base/ns_json.h"
#include "client/base/origin_url.h"
#include "coord/wire/account.h"

#define TTL_MS_MAX UINT64_C(3153600000000) /* 100 years */
#define COUNT(a)   (sizeof(a) / sizeof((a)[0]))

enum { MS = 1000 };

static const struct {
    const char *member, *flag;
    unsigned rules; /* that it changes */
} options[REPORT_NS_OPTIONS] = {
    /* clang-format off */
    [REPORT_NS_ENGINE] = {"engine", "--engine", 0},
    [REPORT_NS_CODE] = {"code", "--code", 0},
    [REPORT_NS_KIND] = {"kind", "--kind", 0},
    [REPORT_NS_EVICT] = {"evict", "--evict", 0},
    [REPORT_NS_TIER] = {"tier", "--tier", 0},
    [REPORT_NS_COMPRESS] = {"compress", "--compress", SHERD_NS_COMPRESS},
    [REPORT_NS_SHED_PARITY] = {"shed_parity", "--shed-parity", SHERD_NS_SHED_PARITY},
    [REPORT_NS_MIN_SHARDS] = {"min_shards", "--min-shards", SHERD_NS_MIN_SHARDS},
    [REPORT_NS_QUOTA] = {"quota", "--quota", SHERD_NS_QUOTA},
    [REPORT_NS_ORDERED] = {"ordered", "--ordered", SHERD_NS_ORDER},
    [REPORT_NS_ORIGIN] = {"origin", "--origin", SHERD_NS_ORIGIN | SHERD_NS_WRITE},
    [REPORT_NS_WRITE] = {"write", "--write", SHERD_NS_WRITE},
    [REPORT_NS_POOL] = {"pool", "--pool", SHERD_NS_POOL},
    [REPORT_NS_HOT] = {"hot", "--hot", SHERD_NS_HOT},
    [REPORT_NS_SEARCH] = {"search", "--search", SHERD_NS_SEARCH},
    [REPORT_NS_MAX_VALUE] = {"max_value", "--max-value", SHERD_NS_VALUE_MAX},
    [REPORT_NS_DEFAULT_TTL] = {"default_ttl", "--default-ttl", SHERD_NS_TTL},
    /* clang-format on */
};

static const char *const switches[] = {"off", "on"};

const char *report_ns_member(enum report_ns_option option) { return options[option].member; }

static const char *name_of(const struct report_ns_change *c, enum report_ns_option option)
{
    return c->is_from_json ? options[option].member : options[option].flag;
}

/* Writes the option's name and the rest of a sentence into `why`, and returns false. */
__attribute__((format(printf, 3, 4))) static bool
refuse(struct report_ns_change *c, enum report_ns_option option, const char *format, ...)
{
    size_t size = (size_t)snprintf(c->why, sizeof(c->why), "%s ", name_of(c, option));
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(c->why + size, sizeof(c->why) - size, format, arguments);
    va_end(arguments);
    return false;
}

/* Finds the option among the words. It leaves *out alone if the option is not given. */
static bool pick(struct report_ns_change *c, enum report_ns_option option, const char *const *words,
                 unsigned count, unsigned *out)
{
    char all[64] = "";

    if (!c->given[option]) return true;
    for (*out = 0; *out < count; (*out)++) {
        if (strcasecmp(words[*out], c->given[option]) == 0) return true;
        if (*out > 0) strlcat(all, *out + 1 == count ? " or " : ", ", sizeof(all));
        strlcat(all, words[*out], sizeof(all));
    }
    return refuse(c, option, "must be %s, not '%.60s'", all, c->given[option]);
}

static bool is_on_disk(const struct sherd_ns *ns)
{
    return ns->tier == SHERD_NS_DEFAULT_TIER ? ns->kind == SHERD_NS_STORE
                                             : ns->tier == SHERD_NS_DISK;
}

static bool choose_limits(struct report_ns_change *c, struct sherd_ns *ns)
{
    const char *size = c->given[REPORT_NS_MAX_VALUE], *quota = c->given[REPORT_NS_QUOTA];
    const char *ttl = c->given[REPORT_NS_DEFAULT_TTL];
    uint64_t bytes = ns->value_max;

    if (size && (sherd_parse_size(size, &bytes) < 0 ||
                 (bytes > UINT64_C(1) << 30 && bytes != SHERD_LARGE_MAX)))
        return refuse(
            c, REPORT_NS_MAX_VALUE,
            "must be a size of up to 1GiB, or 0 for the general limit of 1TiB, not '%.60s'", size);
    ns->value_max = bytes != SHERD_LARGE_MAX ? (uint32_t)bytes : 0;
    if (quota && (sherd_parse_size(quota, &ns->quota_bytes) < 0 || ns->quota_bytes > INT64_MAX))
        return refuse(c, REPORT_NS_QUOTA, "must be a size such as 10GiB, not '%.60s'", quota);
    if (ttl && (sherd_parse_duration(ttl, MS, &ns->ttl_ms) < 0 || ns->ttl_ms > TTL_MS_MAX ||
                ns->ttl_ms % MS != 0))
        return refuse(c, REPORT_NS_DEFAULT_TTL,
                      "must be whole seconds, such as 90 or 12h, up to 100 years, not '%.60s'",
                      ttl);
    return true;
}

/* A Raft namespace has no shards, so most options mean nothing to it. */
static bool choose_engine(struct report_ns_change *c, struct sherd_ns *ns)
{
    unsigned engine = ns->engine;

    if (!pick(c, REPORT_NS_ENGINE, sherd_ns_words.engines, 2, &engine)) return false;
    ns->engine = (enum sherd_ns_engine)engine;
    if (ns->engine != SHERD_NS_RAFT) return true;
    for (enum report_ns_option option = REPORT_NS_CODE; option < REPORT_NS_MAX_VALUE; option++)
        if (c->given[option])
            return refuse(c, option, "does not go with the engine raft, which takes only %s and %s",
                          name_of(c, REPORT_NS_MAX_VALUE), name_of(c, REPORT_NS_DEFAULT_TTL));
    if (c->given[REPORT_NS_MAX_VALUE] && ns->value_max > SHERD_RAFT_VALUE_MAX)
        return refuse(c, REPORT_NS_MAX_VALUE, "is 256 KiB at most with the engine raft");
    return true;
}

static bool choose_code(struct report_ns_change *c, struct sherd_ns *ns)
{
    const char *code = c->given[REPORT_NS_CODE];
    unsigned k = ns->k, m = ns->m;

    if (code && sherd_parse_code(code, &k, &m) != 0)
        return refuse(c, REPORT_NS_CODE, "must be such as 4+2, not '%.60s'", code);
    ns->k = (uint8_t)k;
    ns->m = (uint8_t)m;
    return true;
}

static bool choose_kind(struct report_ns_change *c, struct sherd_ns *ns)
{
    unsigned kind = ns->kind, evict = ns->evict, shed = ns->shed_parity;

    if (!pick(c, REPORT_NS_KIND, sherd_ns_words.kinds, 2, &kind) ||
        !pick(c, REPORT_NS_EVICT, sherd_ns_words.policies, COUNT(sherd_ns_words.policies), &evict))
        return false;
    if (c->given[REPORT_NS_EVICT] && kind != SHERD_NS_CACHE)
        return refuse(c, REPORT_NS_EVICT, "goes with %s cache", name_of(c, REPORT_NS_KIND));
    if (!pick(c, REPORT_NS_SHED_PARITY, switches, 2, &shed)) return false;
    if (shed != 0 && kind != SHERD_NS_CACHE)
        return refuse(c, REPORT_NS_SHED_PARITY, "on is for caches");
    ns->kind = (enum sherd_ns_kind)kind;
    ns->evict = (enum sherd_ns_evict)evict;
    ns->shed_parity = shed != 0;
    return true;
}

static bool choose_protection(struct report_ns_change *c, struct sherd_ns *ns)
{
    const char *text = c->given[REPORT_NS_MIN_SHARDS];
    uint64_t shards = ns->min_shards;
    unsigned tier = 0;

    if (text && (sherd_conf_parse_digits(&text, &shards) < 0 || *text != '\0' ||
                 (shards != 0 && (shards < ns->k || shards > ns->k + ns->m))))
        return refuse(c, REPORT_NS_MIN_SHARDS,
                      "must be %u to %u for the code %u+%u, or 0 for the default", ns->k,
                      ns->k + ns->m, ns->k, ns->m);
    ns->min_shards = (uint8_t)shards;
    if (!pick(c, REPORT_NS_TIER, sherd_ns_words.tiers, 2, &tier)) return false;
    if (c->given[REPORT_NS_TIER]) ns->tier = (enum sherd_ns_tier)(SHERD_NS_DISK + tier);
    return true;
}

static bool choose_features(struct report_ns_change *c, struct sherd_ns *ns)
{
    unsigned compress = ns->compress, ordered = 0, search = ns->search;

    if (!pick(c, REPORT_NS_COMPRESS, sherd_ns_words.compressions, 2, &compress) ||
        !pick(c, REPORT_NS_ORDERED, switches, 2, &ordered) ||
        !pick(c, REPORT_NS_SEARCH, switches, 2, &search))
        return false;
    ns->compress = compress != 0;
    ns->search = search != 0;
    if (c->given[REPORT_NS_ORDERED]) ns->order = ordered ? SHERD_NS_BY_BYTES : SHERD_NS_UNORDERED;
    return true;
}

static bool choose_hot(struct report_ns_change *c, struct sherd_ns *ns)
{
    const char *text = c->given[REPORT_NS_HOT];
    char *end = NULL;

    if (!text) return true;

    unsigned long percent = strtoul(text, &end, 10);

    if (!isdigit((unsigned char)text[0]) || percent > 100 || end[strspn(end, "% \r\n")] != '\0')
        return refuse(c, REPORT_NS_HOT, "must be from 0%% to 100%%, not '%.60s'", text);
    if (percent != 0 && !is_on_disk(ns))
        return refuse(c, REPORT_NS_HOT, "is for a namespace with %s disk",
                      name_of(c, REPORT_NS_TIER));
    ns->hot_percent = (uint8_t)percent;
    return true;
}

static bool choose_pool(struct report_ns_change *c, struct sherd_ns *ns)
{
    const char *name = c->given[REPORT_NS_POOL];

    if (!name || (name[0] != '\0' && strlcpy(ns->pool, name, sizeof(ns->pool)) < sizeof(ns->pool)))
        return true;
    return refuse(c, REPORT_NS_POOL, "must be the name of a pool, not '%.60s'", name);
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

/* The URL is not repeated in a message, as it may contain a password. */
static bool take_url(struct report_ns_change *c, char url[SHERD_NS_ORIGIN_SIZE])
{
    size_t size = strlcpy(url, c->given[REPORT_NS_ORIGIN], SHERD_NS_ORIGIN_SIZE);

    if (size >= SHERD_NS_ORIGIN_SIZE)
        return refuse(c, REPORT_NS_ORIGIN, "has %d bytes at most", SHERD_NS_ORIGIN_SIZE - 1);
    tidy_url(url, size);

    struct sherd_origin_url parsed;
    const char *fault = url[0] != '\0' ? sherd_origin_url_parse(url, &parsed) : NULL;

    return !fault || refuse(c, REPORT_NS_ORIGIN, "is refused: %s", fault);
}

/* A namespace that loses its origin writes to none. */
static bool choose_origin(struct report_ns_change *c, struct sherd_ns *ns)
{
    if (c->given[REPORT_NS_ORIGIN] && !take_url(c, ns->origin)) return false;

    unsigned mode = ns->origin[0] != '\0' ? ns->write : SHERD_NS_WRITE_NONE;

    if (!pick(c, REPORT_NS_WRITE, sherd_ns_words.write_modes, COUNT(sherd_ns_words.write_modes),
              &mode))
        return false;
    if (mode != SHERD_NS_WRITE_NONE && ns->origin[0] == '\0')
        return refuse(c, REPORT_NS_WRITE, "%s needs an %s", sherd_ns_words.write_modes[mode],
                      name_of(c, REPORT_NS_ORIGIN));
    if (c->given[REPORT_NS_WRITE] && mode == SHERD_NS_WRITE_BEHIND && !is_on_disk(ns))
        return refuse(c, REPORT_NS_WRITE, "behind needs a namespace with %s disk",
                      name_of(c, REPORT_NS_TIER));
    ns->write = (enum sherd_ns_write)mode;
    return true;
}

bool report_ns_choose(struct report_ns_change *c, struct sherd_ns *ns)
{
    for (enum report_ns_option option = 0; option < REPORT_NS_OPTIONS; option++)
        if (c->given[option] && c->action != REPORT_NS_CREATE && options[option].rules == 0)
            return refuse(c, option, "is fixed when a namespace is created");
    return choose_limits(c, ns) && choose_engine(c, ns) && choose_code(c, ns) &&
           choose_kind(c, ns) && choose_protection(c, ns) && choose_features(c, ns) &&
           choose_hot(c, ns) && choose_pool(c, ns) && choose_origin(c, ns);
}

bool report_ns_begin(struct sherd_client *client, const struct sherd_ns *first, const char *name,
                     struct sherd_ns *out)
{
    enum sherd_outcome outcome = SHERD_OK;
    uint64_t copies = 0;
    int rc =
        sherd_config_get(client, SHERD_CONFIG_CLUSTER, "replication_factor", &copies, &outcome);

    if (rc == 0 && outcome == SHERD_OK && copies != 0)
        *out = (struct sherd_ns){.k = 1, .m = (uint8_t)(copies - 1)};
    else
        *out = (struct sherd_ns){.k = first->k, .m = first->m};
    return strlcpy(out->name, name, sizeof(out->name)) < sizeof(out->name);
}

struct report_ns_buckets report_ns_find_buckets(struct sherd_client *client, const char *name)
{
    struct report_ns_buckets buckets = {};
    enum sherd_outcome outcome = SHERD_OK;

    buckets.is_complete =
        sherd_bucket_list(client, name, &buckets.found, &outcome) == 0 && outcome == SHERD_OK;
    return buckets;
}

const char *report_ns_show_buckets(const struct sherd_buckets *buckets, char *out, size_t size)
{
    constexpr size_t spare = SHERD_BUCKET_NAME_SIZE + sizeof(",  and 18446744073709551615 more");
    size_t used = strlcpy(out, buckets->count == 1 ? "the S3 bucket" : "the S3 buckets", size);
    size_t shown = 0;

    for (; shown < buckets->count && used + spare < size; shown++)
        used += (size_t)snprintf(out + used, size - used, "%s %s", shown > 0 ? "," : "",
                                 buckets->list[shown].name);
    if (shown < buckets->count)
        (void)snprintf(out + used, size - used, " and %zu more", buckets->count - shown);
    return out;
}

json_t *report_ns_buckets_json(const struct sherd_buckets *buckets)
{
    json_t *names = json_array();

    for (size_t i = 0; i < buckets->count; i++)
        json_array_append_new(names, json_string(buckets->list[i].name));
    return names;
}

json_t *report_ns_dropped_json(const char *name, const struct sherd_buckets *buckets)
{
    return json_pack("{s:s, s:o*}", "dropped", name, "buckets",
                     buckets->count > 0 ? report_ns_buckets_json(buckets) : nullptr);
}

/* The list of all buckets is in `default`. */
static void explain_needed_order(struct sherd_client *client, struct report_ns_change *c,
                                 const struct sherd_ns *ns)
{
    struct report_ns_buckets buckets =
        report_ns_find_buckets(client, strcmp(ns->name, "default") == 0 ? nullptr : ns->name);
    char names[REPORT_NS_WHY_SIZE / 2];

    if (buckets.found.count > 0)
        refuse(c, REPORT_NS_ORDERED,
               "off would break %s, which %s listed in order; nothing changed",
               report_ns_show_buckets(&buckets.found, names, sizeof(names)),
               buckets.found.count == 1 ? "is" : "are");
    free(buckets.found.list);
}

int report_ns_submit(struct sherd_client *client, struct report_ns_change *c,
                     const struct sherd_ns *ns, enum sherd_outcome *outcome)
{
    unsigned rules = 0;

    if (c->action == REPORT_NS_CREATE) return sherd_ns_create(client, ns, outcome);
    if (c->action == REPORT_NS_DROP) return sherd_ns_drop(client, ns->name, outcome);
    for (enum report_ns_option option = 0; option < REPORT_NS_OPTIONS; option++)
        if (c->given[option]) rules |= options[option].rules;

    int rc = sherd_ns_set(client, ns, rules, outcome);

    if (rc == 0 && *outcome == SHERD_CONFLICT && (rules & SHERD_NS_ORDER) &&
        ns->order == SHERD_NS_UNORDERED)
        explain_needed_order(client, c, ns);
    return rc;
}

static const char *explain_no_quorum(const struct report_ns_change *c)
{
    if (c->given[REPORT_NS_POOL])
        return "too few nodes of the pool are up for its code, which needs k + m; or this "
               "cluster's keeper does not answer; nothing changed";
    if (c->action == REPORT_NS_CREATE)
        return "too few nodes are up for its code, which needs k + m, or for 'default'; or this "
               "cluster's keeper does not answer; nothing changed";
    return "too few nodes are up and can write, or this cluster's keeper does not answer; nothing "
           "changed";
}

const char *report_ns_refusal(const struct report_ns_change *c, const struct sherd_ns *ns,
                              enum sherd_outcome outcome)
{
    switch (outcome) {
    case SHERD_CONFLICT:
        if (c->why[0] != '\0') return c->why;
        if (strcmp(ns->name, SHERD_LEDGER_NAMESPACE) == 0)
            return "this namespace is the ledger's: only 'sherd accounting on' creates it, it "
                   "cannot be dropped, and it takes no TTL, quota, size limit, origin or search";
        if (c->action == REPORT_NS_DROP)
            return "a tenant pays for this namespace; first take it from the tenant with 'sherd "
                   "tenant set TENANT --namespaces ...'";
        if (c->action == REPORT_NS_CREATE) return "there is a namespace of this name";
        return "some writes may not have reached the origin; first set only --write through, and "
               "wait until 'sherd ns show' counts none";
    case SHERD_NOT_FOUND: return "there is no such pool; 'sherd pool list' shows them";
    case SHERD_NO_QUORUM: return explain_no_quorum(c);
    case SHERD_UNSUPPORTED:
        return "the engine raft needs a cluster on etcd; see 'sherd keeper migrate --help'";
    case SHERD_ORIGIN_FAILED:
        if (strncasecmp(ns->origin, "file:", strlen("file:")) == 0)
            return "the folder must exist within the servers' origin_dirs ('cluster up "
                   "--origin-dirs'), apart from their own files; see the keeper's log";
        return "the servers' origin_credentials cannot be used, or lack an entry that S3 needs "
               "('cluster up --origin-credentials'); see the keeper's log";
    case SHERD_FULL: return "there are 128 namespaces, and there is no place for more";
    case SHERD_BAD_ARGUMENT:
        if (c->action == REPORT_NS_DROP) return "'default' cannot be dropped";
        if (c->action == REPORT_NS_SET) return "these rules do not go together; nothing changed";
        return "a name has 1 to 31 of a-z, 0-9, '.', '_' and '-', a code 32 shards at most, and "
               "--tier disk and --write behind need servers that all have a disk store";
    case SHERD_UNCERTAIN: return "it may still take effect; 'sherd ns list' shows it";
    default: return NULL;
    }
}
