/* problems.h - the kinds of problem that a cluster can have, and a list of those that were found.
 *
 * One table gives each kind its title, its effects and its next step. The list is kept in the order
 * of the kinds, which is the order of gravity, with causes before their symptoms. */
#ifndef SHERD_CLIENT_REPORT_PROBLEMS_H
#define SHERD_CLIENT_REPORT_PROBLEMS_H

#include <jansson.h>

#include "client/report/viewer.h"

enum report_problem {
    REPORT_PROBLEM_LOST_WITH_NODES_DOWN,
    REPORT_PROBLEM_LOST_WITH_NODES_UP,
    REPORT_PROBLEM_LOST_VALUES,
    REPORT_PROBLEM_LOST_WRITES,
    REPORT_PROBLEM_LOST_ON_NODE,
    REPORT_PROBLEM_NO_MAP,
    REPORT_PROBLEM_OUTAGE,
    REPORT_PROBLEM_NEEDED_NODES,
    REPORT_PROBLEM_LAST_SHARDS,
    REPORT_PROBLEM_REFUSED,
    REPORT_PROBLEM_WRONG_FILE,
    REPORT_PROBLEM_NOT_ADDED,
    REPORT_PROBLEM_UNREACHABLE,
    REPORT_PROBLEM_NOT_STARTED,
    REPORT_PROBLEM_MOVED,
    REPORT_PROBLEM_UNCONFIRMED,
    REPORT_PROBLEM_STORE_FAULT,
    REPORT_PROBLEM_FULL,
    REPORT_PROBLEM_CLOCK,
    REPORT_PROBLEM_NO_CANDIDATE,
    REPORT_PROBLEM_KEEPER_UNREACHABLE,
    REPORT_PROBLEM_KEEPER_CHANGES,
    REPORT_PROBLEM_KEEPER_FAULT,
    REPORT_PROBLEM_TAKEOVER_WITHOUT_MAP,
    REPORT_PROBLEM_TAKEOVER_WAITS,
    REPORT_PROBLEM_NOT_REPORTING,
    REPORT_PROBLEM_GETS_NO_MAP,
    REPORT_PROBLEM_RAFT,
    REPORT_PROBLEM_ETCD_MEMBER,
    REPORT_PROBLEM_REFUSED_WRITES,
    REPORT_PROBLEM_OPENING,
    REPORT_PROBLEM_DEGRADED,
    REPORT_PROBLEM_REBUILD,
    REPORT_PROBLEM_REPAIR,
    REPORT_PROBLEM_MAP_CHANGE,
    REPORT_PROBLEM_UNDECIDED,
    REPORT_PROBLEM_KINDS,
};

enum report_effect {
    REPORT_EFFECT_LOSS = 1 << 0,         /* data is lost */
    REPORT_EFFECT_RISK = 1 << 1,         /* one more failure may lose data */
    REPORT_EFFECT_FEWER_SHARDS = 1 << 2, /* some values lack a shard */
    REPORT_EFFECT_REFUSALS = 1 << 3,     /* a node refuses writes */
    REPORT_EFFECT_NEEDS_HELP = 1 << 4,   /* waiting is not enough */
};

struct report_problems {
    json_t *texts;      /* an array of sentences, the gravest first */
    json_t *namespaces; /* by sentence, the namespace that it names; NULL if none does */
    size_t counts[REPORT_PROBLEM_KINDS];
};

/* Adds a sentence behind the others of its kind. */
__attribute__((format(printf, 3, 4))) void report_problems_add(struct report_problems *problems,
                                                               enum report_problem kind,
                                                               const char *format, ...);

/* Adds "namespace 'NS' has WHAT", which only those see who may read that namespace. */
void report_problems_add_of(struct report_problems *problems, enum report_problem kind,
                            const char *ns, const char *what);

/* A new array of the sentences that the viewer may see. */
json_t *report_problems_texts(const struct report_problems *problems,
                              const struct sherd_user *viewer);

/* The effects of all problems together, as a set of enum report_effect. */
unsigned report_problems_effects(const struct report_problems *problems);

/* A few words on the gravest problem, or NULL if there is none. */
const char *report_problems_title(const struct report_problems *problems);

/* A new array of the steps to take, the most urgent first, and each only once. */
json_t *report_problems_next_steps(const struct report_problems *problems);

#endif
