/* ns_change.h - turns the options of `sherd ns create` and `sherd ns set` into the rules of a
 * namespace, and says why a change was refused. The HTTP API takes the same options. */
#ifndef SHERD_CLIENT_REPORT_NS_CHANGE_H
#define SHERD_CLIENT_REPORT_NS_CHANGE_H

#include <jansson.h>
#include <sherd/buckets.h>

enum report_ns_option {
    /* These are fixed when the namespace is created. */
    REPORT_NS_ENGINE,
    REPORT_NS_CODE,
    REPORT_NS_KIND,
    REPORT_NS_EVICT,
    REPORT_NS_TIER,
    /* These can be changed. */
    REPORT_NS_COMPRESS,
    REPORT_NS_SHED_PARITY,
    REPORT_NS_MIN_SHARDS,
    REPORT_NS_QUOTA,
    REPORT_NS_ORDERED,
    REPORT_NS_ORIGIN,
    REPORT_NS_WRITE,
    REPORT_NS_POOL,
    REPORT_NS_HOT,
    REPORT_NS_SEARCH,
    REPORT_NS_MAX_VALUE,
    REPORT_NS_DEFAULT_TTL,
    REPORT_NS_OPTIONS
};

enum report_ns_action { REPORT_NS_CREATE, REPORT_NS_SET, REPORT_NS_DROP };

enum { REPORT_NS_WHY_SIZE = 512 };

struct report_ns_change {
    enum report_ns_action action;
    const char *given[REPORT_NS_OPTIONS]; /* as the user wrote them; NULL: not given */
    bool is_from_json;                    /* messages then say "max_value", not "--max-value" */
    char why[REPORT_NS_WHY_SIZE];
};

/* The option's name as a member of a JSON object. */
const char *report_ns_member(enum report_ns_option option);

/* Prepares the rules of a new namespace. It has the code of replication_factor, or else that of
 * `first`, which is the namespace `default`. Returns false if the name is too long. */
bool report_ns_begin(struct sherd_client *client, const struct sherd_ns *first, const char *name,
                     struct sherd_ns *out);

/* Applies the given options to *ns. Returns false, with a sentence in `why`, if one is wrong. */
bool report_ns_choose(struct report_ns_change *change, struct sherd_ns *ns);

/* Asks the cluster for the change. Returns 0 or a negative errno. */
int report_ns_submit(struct sherd_client *client, struct report_ns_change *change,
                     const struct sherd_ns *ns, enum sherd_outcome *outcome);

/* What an outcome of report_ns_submit() means, or NULL if its usual text says all. */
const char *report_ns_refusal(const struct report_ns_change *change, const struct sherd_ns *ns,
                              enum sherd_outcome outcome);

/* The S3 buckets of a namespace, which a drop destroys. */
struct report_ns_buckets {
    struct sherd_buckets found; /* the caller frees its list */
    bool is_complete;           /* otherwise there may be more */
};

static inline bool report_ns_may_have_buckets(const struct sherd_ns *ns)
{
    return ns->engine == SHERD_NS_EC && ns->kind == SHERD_NS_STORE;
}

struct report_ns_buckets report_ns_find_buckets(struct sherd_client *client, const char *name);

/* "the S3 buckets a, b and 3 more", with as many names as fit. There must be one. Returns `out`. */
const char *report_ns_show_buckets(const struct sherd_buckets *buckets, char *out, size_t size);

/* An array of the names. */
json_t *report_ns_buckets_json(const struct sherd_buckets *buckets);

/* The answer to a drop. */
json_t *report_ns_dropped_json(const char *name, const struct sherd_buckets *buckets);

#endif
