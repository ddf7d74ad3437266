/* session.h - one command's connection to its cluster, and its deadline. */
#ifndef SHERD_CLI_SESSION_H
#define SHERD_CLI_SESSION_H

#include "client/cli/place.h"
#include "client/report/stats.h"

enum { CLI_TIMEOUT_MS = 5000 };

struct cli_session {
    struct cli_place place;
    struct sherd_conf conf; /* zeroed unless place.has_conf */
    struct sherd_client *client;
    struct sherd_client **shown; /* where reports find the client, until it is closed */
    uint32_t timeout_ms;         /* of the whole command, or of each part of a long one */
    uint64_t deadline_ms;        /* monotonic */
};

/* Finds the cluster and opens a client. `timeout_ms` is used unless --timeout is given. 0, or an
 * exit code: then there is nothing to close. */
int cli_session_open(const struct cli *cli, uint32_t timeout_ms, struct cli_session *out);

/* The same for a cluster whose place is known. */
int cli_session_open_at(const struct cli *cli, const struct cli_place *place, uint32_t timeout_ms,
                        struct cli_session *out);
void cli_session_close(struct cli_session *s);

/* The path of the credential that the session uses, or NULL if the cluster has no keys. */
const char *cli_session_credential(const struct cli_session *s);

/* Runs one operation within the deadline. An UNCERTAIN write is never repeated, because the repeat
 * could overwrite a later write of another client. 0 with op->outcome set, or an exit code. The
 * caller frees op->result (sherd_value_fini). */
int cli_session_run(const struct cli *cli, struct cli_session *s, struct sherd_op *op);

/* Whether any node gives one in time. */
bool cli_session_has_map(struct cli_session *s);

/* How many nodes the client's map has; without a map, how many seeds there are. It does not wait.
 */
size_t cli_session_node_count(const struct cli_session *s);

/* It is valid while the session is open. */
struct report_source cli_session_source(const struct cli_session *s);

/* What a node says of itself, or the keeper; NULL: it does not answer. The caller frees. */
json_t *cli_stats_read(struct cli_session *s, uint16_t node);
json_t *cli_keeper_read(struct cli_session *s);

/* Reports what became of an operation that is not OK. Returns its exit code. If the cluster
 * did not answer in time, it is asked again with patience: was it the deadline, or does it wait for
 * its operator? */
int cli_session_fail(const struct cli *cli, const struct cli_session *s, const struct sherd_op *op);

/* A whole file of at most SHERD_VALUE_MAX bytes; "-" is standard input. *memory is the caller's to
 * free. 0, or an exit code. */
int cli_read_file(const struct cli *cli, const char *path, struct sherd_bytes *out, void **memory);

/* The key in a word of the command line. 0, or an exit code. */
int cli_key(const struct cli *cli, const char *word, struct sherd_bytes *out);

/* The value: words[index], or the file of --file, or standard input for "-". *memory is what to
 * free, or NULL. 0, or an exit code. */
int cli_value(const struct cli *cli, int index, struct sherd_bytes *out, void **memory);

#endif
