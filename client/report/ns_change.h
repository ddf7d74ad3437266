/* ns_change.h - turns the options of `sherd ns create` and `sherd ns set` into the rules of a
 * namespace, and says why a change was refused. The HTTP API takes the same options. */
#ifndef SHERD_CLIENT_REPORT_NS_CHANGE_H
#define SHERD_CLIENT_REPORT_NS_CHANGE_H

#include <sherd/sherd.h>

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

enum { REPORT_NS_WHY_SIZE = 256 };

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
int report_ns_submit(struct sherd_client *client, const struct report_ns_change *change,
                     const struct sherd_ns *ns, enum sherd_outcome *outcome);

/* What an outcome of report_ns_submit() means, or NULL if its usual text says all. */
const char *report_ns_refusal(const struct report_ns_change *change, const struct sherd_ns *ns,
                              enum sherd_outcome outcome);

#endif
