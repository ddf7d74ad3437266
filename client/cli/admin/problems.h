/* problems.h - the kinds of problem that a cluster can have, and a list of those that were found.
 *
 * One table gives each kind its title, its effects and its next step. The list is kept in the order
 * of the kinds, which is the order of gravity, with causes before their symptoms. */
#ifndef SHERD_CLIENT_CLI_ADMIN_PROBLEMS_H
#define SHERD_CLIENT_CLI_ADMIN_PROBLEMS_H

#include <jansson.h>
#include <stdbool.h>

enum cli_problem {
    CLI_PROBLEM_LOST_WITH_NODES_DOWN,
    CLI_PROBLEM_LOST_WITH_NODES_UP,
    CLI_PROBLEM_LOST_VALUES,
    CLI_PROBLEM_LOST_ON_NODE,
    CLI_PROBLEM_NO_MAP,
    CLI_PROBLEM_OUTAGE,
    CLI_PROBLEM_NEEDED_NODES,
    CLI_PROBLEM_LAST_SHARDS,
    CLI_PROBLEM_REFUSED,
    CLI_PROBLEM_WRONG_FILE,
    CLI_PROBLEM_NOT_ADDED,
    CLI_PROBLEM_UNREACHABLE,
    CLI_PROBLEM_NOT_STARTED,
    CLI_PROBLEM_MOVED,
    CLI_PROBLEM_UNCONFIRMED,
    CLI_PROBLEM_STORE_FAULT,
    CLI_PROBLEM_FULL,
    CLI_PROBLEM_CLOCK,
    CLI_PROBLEM_NO_CANDIDATE,
    CLI_PROBLEM_KEEPER_UNREACHABLE,
    CLI_PROBLEM_KEEPER_CHANGES,
    CLI_PROBLEM_KEEPER_FAULT,
    CLI_PROBLEM_TAKEOVER_WITHOUT_MAP,
    CLI_PROBLEM_TAKEOVER_WAITS,
    CLI_PROBLEM_NOT_REPORTING,
    CLI_PROBLEM_GETS_NO_MAP,
    CLI_PROBLEM_OPENING,
    CLI_PROBLEM_DEGRADED,
    CLI_PROBLEM_REBUILD,
    CLI_PROBLEM_REPAIR,
    CLI_PROBLEM_MAP_CHANGE,
    CLI_PROBLEM_UNDECIDED,
    CLI_PROBLEM_KINDS,
};

enum cli_effect {
    CLI_EFFECT_LOSS = 1 << 0,         /* data is lost */
    CLI_EFFECT_RISK = 1 << 1,         /* one more failure may lose data */
    CLI_EFFECT_FEWER_SHARDS = 1 << 2, /* some values lack a shard */
    CLI_EFFECT_REFUSALS = 1 << 3,     /* a node refuses writes */
    CLI_EFFECT_NEEDS_HELP = 1 << 4,   /* waiting is not enough */
};

struct cli_problems {
    json_t *texts; /* an array of sentences, the gravest first */
    size_t counts[CLI_PROBLEM_KINDS];
};

/* Adds a sentence behind the others of its kind. */
__attribute__((format(printf, 3, 4))) void
cli_problems_add(struct cli_problems *problems, enum cli_problem kind, const char *format, ...);

/* The effects of all problems together, as a set of enum cli_effect. */
unsigned cli_problems_effects(const struct cli_problems *problems);

/* A few words on the gravest problem, or NULL if there is none. */
const char *cli_problems_title(const struct cli_problems *problems);

/* A new array of the steps to take, the most urgent first, and each only once. */
json_t *cli_problems_next_steps(const struct cli_problems *problems);

#endif
