#include "client/cli/session.h"

#include <errno.h>
#include <sherd/async.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/probe.h"

enum { PATIENCE_MS = 500 }; /* for each node, when the deadline may have been too short */

int cli_session_open_at(const struct cli *cli, const struct cli_place *place, uint32_t timeout_ms,
                        struct cli_session *out)
{
    struct cli_session s = {.place = *place, .timeout_ms = timeout_ms};
    struct sherd_options options = {
        .seeds = place->seeds, .ns = cli->options.ns, .credential = place->credential};
    char error[1024] = "";
    int code, rc;

    if (cli->options.timeout_ms > 0) s.timeout_ms = (uint32_t)cli->options.timeout_ms;
    options.timeout_ms = s.timeout_ms;
    if (place->has_conf) {
        options.conf = s.place.conf;
        code = cli_place_load(cli, &s.place, &s.conf);
        if (code != 0) return code;
    }
    if (place->dir[0] != '\0' && cli_probe_is_displaced(place->dir, &s.conf)) {
        sherd_conf_fini(&s.conf);
        return cli_fail(cli, CLI_ENVIRONMENT,
                        "the cluster in %s is stopped, and others have its ports; --conf names "
                        "servers that were started by hand",
                        place->dir);
    }
    rc = sherd_open(&options, &s.client, error, sizeof(error));
    if (rc != 0) {
        const char *credential = cli_session_credential(&s);
        bool is_of_credential = credential != NULL && strstr(error, credential) != NULL;

        sherd_conf_fini(&s.conf);
        if (is_of_credential) return cli_fail(cli, CLI_ENVIRONMENT, "%s", error);
        if (rc == -EINVAL && place->seeds != NULL) return cli_fail(cli, CLI_USAGE, "%s", error);
        if (rc == -EINVAL && cli->options.ns != NULL) /* the configuration was read before */
            return cli_fail(cli, CLI_USAGE, "--ns '%.60s' is not the name of a namespace",
                            cli->options.ns);
        return error[0] != '\0' ? cli_fail(cli, CLI_ENVIRONMENT, "%s", error)
                                : cli_fail_errno(cli, rc);
    }
    s.deadline_ms = cli_now_ms() + s.timeout_ms;
    s.shown = cli->client;
    *s.shown = s.client;
    *out = s;
    return 0;
}

int cli_session_open(const struct cli *cli, uint32_t timeout_ms, struct cli_session *out)
{
    struct cli_place place;
    int code = cli_place_find(cli, &place);

    return code != 0 ? code : cli_session_open_at(cli, &place, timeout_ms, out);
}

const char *cli_session_credential(const struct cli_session *s)
{
    if (s->place.credential != NULL) return s->place.credential;
    return s->conf.credential[0] != '\0' ? s->conf.credential : NULL;
}

void cli_session_close(struct cli_session *s)
{
    if (s->shown != NULL && *s->shown == s->client) *s->shown = NULL;
    sherd_close(s->client);
    s->client = NULL;
    sherd_conf_fini(&s->conf);
}

int cli_session_run(const struct cli *cli, struct cli_session *s, struct sherd_op *op)
{
    uint64_t now_ms = cli_now_ms();
    int rc;

    op->timeout_ms = s->deadline_ms > now_ms ? (uint32_t)(s->deadline_ms - now_ms) : 1;
    rc = sherd_run(s->client, op);
    return rc != 0 ? cli_fail_errno(cli, rc) : 0;
}

bool cli_session_has_map(struct cli_session *s)
{
    enum sherd_outcome outcome = SHERD_NO_QUORUM;
    struct sherd_cluster_info info;

    return sherd_cluster_describe(s->client, &outcome, &info) == 0 && outcome == SHERD_OK;
}

size_t cli_session_node_count(const struct cli_session *s) { return report_node_count(s->client); }

struct report_source cli_session_source(const struct cli_session *s)
{
    return (struct report_source){s->client, s->place.has_conf ? &s->conf : NULL};
}

json_t *cli_stats_read(struct cli_session *s, uint16_t node)
{
    enum sherd_outcome outcome = SHERD_NO_QUORUM;
    char *text = NULL;

    (void)sherd_node_stats(s->client, node, &outcome, &text); /* there is a text, or none */
    return report_stats_take(text);
}

json_t *cli_keeper_read(struct cli_session *s) { return cli_stats_read(s, SHERD_KEEPER); }

/* Whether there is a map, and every node answers; ends at the first that does not. */
static bool all_answer(struct cli_session *s)
{
    bool answers = cli_session_has_map(s);

    for (size_t i = 0, count = cli_session_node_count(s); i < count && answers; i++) {
        enum sherd_outcome outcome = SHERD_NO_QUORUM;
        char *text = NULL;
        int rc = sherd_node_stats(s->client, (uint16_t)i, &outcome, &text);
        answers =
            rc == 0 && (outcome == SHERD_OK || outcome == SHERD_NOT_FOUND); /* or is removed */
        free(text);
    }
    return answers;
}

/* For its first map, for the one that it has lost, or for a node that it refuses. */
static bool is_waiting(const json_t *keeper)
{
    const json_t *node;
    size_t i;

    json_array_foreach(json_object_get(keeper, "nodes"), i, node)
    {
        if (report_keeper_refusal(node) != NULL) return true;
    }
    return json_integer_value(json_object_get(keeper, "version")) == 0 ||
           json_object_get(keeper, "takeover_awaits") != NULL;
}

enum cause { CAUSE_UNKNOWN, CAUSE_DEADLINE, CAUSE_KEEPER };

static enum cause cause_of_silence(const struct cli *cli, const struct cli_place *place)
{
    struct cli patient = *cli;
    struct cli_session s = {0};
    enum cause cause = CAUSE_UNKNOWN;
    json_t *keeper;

    patient.options.timeout_ms = 0;
    if (cli_session_open_at(&patient, place, PATIENCE_MS, &s) != 0) return cause;
    keeper = cli_keeper_read(&s);
    if (keeper != NULL && is_waiting(keeper))
        cause = CAUSE_KEEPER;
    else if ((keeper != NULL || s.conf.keeper[0] == '\0') && all_answer(&s))
        cause = CAUSE_DEADLINE;
    json_decref(keeper);
    cli_session_close(&s);
    return cause;
}

int cli_session_fail(const struct cli *cli, const struct cli_session *s, const struct sherd_op *op)
{
    enum sherd_outcome outcome = op->outcome;
    char shown[CLI_SHOWN_SIZE], text[CLI_LINE_SIZE];
    bool is_silence =
        outcome == SHERD_NO_QUORUM || outcome == SHERD_TIMEOUT || outcome == SHERD_NO_CLUSTER;
    struct sherd_ns_rules rules;
    /* That the nodes answer says nothing about etcd. */
    bool is_raft = sherd_ns_rules(s->client, op->ns, &rules) && rules.engine == SHERD_NS_RAFT;
    enum cause cause = is_silence && !is_raft && s->place.has_conf
                           ? cause_of_silence(cli, &s->place)
                           : CAUSE_UNKNOWN;
    bool is_keeper = cause == CAUSE_KEEPER;

    if (cause == CAUSE_UNKNOWN) return cli_fail_outcome(cli, op->key, outcome);
    snprintf(text, sizeof(text), "%s: too few answers within %u ms, %s%s; %s",
             cli_show(shown, op->key, SHERD_KEY_MAX), s->timeout_ms,
             is_keeper ? "and the keeper waits for nodes" : "though all nodes can be reached now",
             cli->command->only_reads ? "" : "; nothing changed",
             is_keeper ? "'sherd status' says why" : "raise --timeout");
    return cli_report(cli, outcome == SHERD_NO_QUORUM ? outcome : SHERD_TIMEOUT, NULL, text);
}

int cli_key(const struct cli *cli, const char *word, struct sherd_bytes *out)
{
    size_t size = strlen(word);

    if (size == 0)
        return cli_fail(cli, CLI_USAGE, "the key is empty: a key has 1 to %d bytes", SHERD_KEY_MAX);
    if (size > SHERD_KEY_MAX)
        return cli_fail(cli, CLI_USAGE, "the key has %zu bytes, the limit is %d", size,
                        SHERD_KEY_MAX);
    *out = (struct sherd_bytes){word, size};
    return 0;
}

static int too_big(const struct cli *cli, const char *what)
{
    return cli_fail_outcome(cli, (struct sherd_bytes){what, strlen(what)}, SHERD_TOO_BIG);
}

/* Into a buffer of SHERD_VALUE_MAX + 1 bytes. */
static int fill(const struct cli *cli, const char *path, FILE *file, char *buffer, size_t *size)
{
    *size = fread(buffer, 1, SHERD_VALUE_MAX + 1, file);
    if (ferror(file))
        return cli_fail(cli, CLI_ENVIRONMENT, "cannot read %s: %s", path, strerror(errno));
    return *size > SHERD_VALUE_MAX ? too_big(cli, file == stdin ? "standard input" : path) : 0;
}

int cli_read_file(const struct cli *cli, const char *path, struct sherd_bytes *out, void **memory)
{
    bool is_stdin = strcmp(path, "-") == 0;
    FILE *file = is_stdin ? stdin : fopen(path, "re");
    char *buffer, *smaller;
    size_t size = 0;
    int code;

    if (file == NULL)
        return cli_fail(cli, CLI_ENVIRONMENT, "cannot read %s: %s", path, strerror(errno));
    buffer = malloc(SHERD_VALUE_MAX + 1);
    code = buffer != NULL ? fill(cli, path, file, buffer, &size) : cli_fail_errno(cli, -ENOMEM);
    if (!is_stdin) fclose(file);
    if (code != 0) {
        free(buffer);
        return code;
    }
    smaller = realloc(buffer, size + 1); /* several of these may wait at a time */
    *memory = smaller != NULL ? smaller : buffer;
    *out = (struct sherd_bytes){*memory, size};
    return 0;
}

int cli_value(const struct cli *cli, int index, struct sherd_bytes *out, void **memory)
{
    const char *file = cli->options.file;
    const char *word = index < cli->count ? cli->words[index] : NULL;

    *memory = NULL;
    if (file != NULL && word != NULL)
        return cli_fail(cli, CLI_USAGE, "a value and --file: give only one");
    if (file == NULL && word == NULL)
        return cli_fail(cli, CLI_USAGE,
                        "VALUE is missing: give one, or --file FILE, or - for standard input");
    if (file != NULL || strcmp(word, "-") == 0)
        return cli_read_file(cli, file != NULL ? file : "-", out, memory);
    *out = (struct sherd_bytes){word, strlen(word)};
    return out->size > SHERD_VALUE_MAX ? too_big(cli, "VALUE") : 0;
}
