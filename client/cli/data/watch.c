/* watch.c - changes as they happen. */
#include <errno.h>
#include <inttypes.h>
#include <unistd.h>

#include "client/cli/commands.h"
#include "client/cli/session.h"

struct watch {
    const struct cli *cli;
    uint64_t count, begun_ms;
    bool is_ready;    /* everywhere */
    bool has_warned;  /* ... that it is not */
    bool is_terminal; /* stdout: keys are shown escaped */
};

static const char *name_of(enum sherd_watch_kind kind)
{
    static const char *const names[] = {
        [SHERD_WATCH_SET] = "set",       [SHERD_WATCH_DELETE] = "delete",
        [SHERD_WATCH_EXPIRE] = "expire", [SHERD_WATCH_EVICT] = "evict",
        [SHERD_WATCH_LOSE] = "lose",     [SHERD_WATCH_READY] = "ready",
        [SHERD_WATCH_END] = "end",
    };

    return names[kind];
}

static void print_json(const struct sherd_watch_event *e, const char *version)
{
    json_t *out = json_pack("{s:s, s:b, s:s}", "change", name_of(e->kind), "found", e->found,
                            "version", version);

    cli_json_bytes(out, "key", e->key);
    if (e->kind == SHERD_WATCH_SET)
        json_object_set_new(out, "size", json_integer((json_int_t)e->size));
    cli_print_json(out);
}

static void print_text(const struct watch *w, const struct sherd_watch_event *e,
                       const char *version)
{
    printf("%s%s\t%s\t%" PRIu64 "\t", name_of(e->kind), e->found ? "*" : "", version, e->size);
    cli_print_key_line(e->key, w->is_terminal);
}

/* False: that was the last one. */
static bool take(struct watch *w, const struct sherd_watch_event *e)
{
    char version[SHERD_VERSION_TEXT_SIZE];

    if (e->kind == SHERD_WATCH_READY) {
        w->is_ready = true;
        if (w->cli->options.json) cli_print_json(json_pack("{s:s}", "change", "ready"));
        return cli_flush(w->cli);
    }
    if (e->existing && !w->cli->options.existing) return true;
    sherd_version_format(e->version, version);
    if (w->cli->options.json)
        print_json(e, version);
    else
        print_text(w, e, version);
    return cli_flush(w->cli) && ++w->count != w->cli->options.limit; /* limit 0: none */
}

/* For as long as it takes. */
static int wait_for_next(struct sherd_watch *watch, struct sherd_watch_event *e)
{
    bool has_heard = true;
    int rc;

    while ((rc = sherd_watch_next(watch, CLI_TIMEOUT_MS, e)) == 0) {
        bool hears = sherd_watch_hears(watch);

        if (has_heard && !hears)
            fputs("sherd watch: too few servers answer: changes wait until they do ('sherd status' "
                  "shows them)\n",
                  stderr);
        has_heard = hears;
    }
    return rc;
}

/* As sherd_watch_next(), of which --timeout counts from when it has begun. Who waits in vain
 * because servers are missing is told that he does, whatever comes from the others. */
static int next(struct watch *w, struct sherd_watch *watch, struct sherd_watch_event *e)
{
    int timeout_ms = w->cli->options.timeout_ms ? (int)w->cli->options.timeout_ms : -1;
    uint64_t waited_ms = cli_now_ms() - w->begun_ms;
    int rc = 0;

    if (w->is_ready && timeout_ms < 0) return wait_for_next(watch, e);
    if (w->is_ready || w->has_warned) return sherd_watch_next(watch, timeout_ms, e);
    if (waited_ms < CLI_TIMEOUT_MS)
        rc = sherd_watch_next(watch, CLI_TIMEOUT_MS - (int)waited_ms, e);
    if (rc != 0) return rc;
    fputs("sherd watch: has not begun everywhere yet: it looks through all keys first, for which "
          "enough servers must answer ('sherd status' shows them)\n",
          stderr);
    w->has_warned = true;
    return sherd_watch_next(watch, timeout_ms, e);
}

/* Returns the exit code. */
static int report_end(const struct cli *cli, enum sherd_watch_cause cause)
{
    if (cause == SHERD_WATCH_DROPPED)
        return cli_fail_outcome(cli, (struct sherd_bytes){"", 0}, SHERD_NO_NAMESPACE);
    if (cause == SHERD_WATCH_DENIED || cause == SHERD_WATCH_INCOMPATIBLE)
        return cli_fail_outcome(cli, (struct sherd_bytes){"", 0},
                                cause == SHERD_WATCH_DENIED ? SHERD_DENIED : SHERD_INCOMPATIBLE);
    return cli_fail(cli, CLI_ENVIRONMENT,
                    "%s: what was printed may no longer be true; start a new watch with --existing",
                    cause == SHERD_WATCH_REPLACED
                        ? "another cluster has replaced the one that was watched"
                        : "the cluster went back in time, as when a backup is restored");
}

static int follow(struct watch *w, struct sherd_watch *watch)
{
    struct sherd_watch_event e;
    int rc;

    while ((rc = next(w, watch, &e)) > 0) {
        if (e.kind == SHERD_WATCH_END) return report_end(w->cli, e.cause);
        if (!take(w, &e)) break;
    }
    if (rc < 0) return cli_fail_errno(w->cli, rc);
    if (rc == 0 && !(w->is_ready && sherd_watch_hears(watch)))
        return cli_fail_outcome(w->cli, (struct sherd_bytes){"", 0}, SHERD_NO_QUORUM);
    return CLI_OK;
}

static int run_watch(struct cli *cli)
{
    struct watch w = {
        .cli = cli, .begun_ms = cli_now_ms(), .is_terminal = isatty(STDOUT_FILENO) == 1};
    struct sherd_bytes prefix = {"", 0};
    enum sherd_outcome outcome = SHERD_OK;
    struct sherd_watch *watch = NULL;
    struct cli_session session;
    int code = 0, rc;

    if (cli->count > 0 && cli->words[0][0] != '\0') code = cli_key(cli, cli->words[0], &prefix);
    if (code == 0) code = cli_session_open(cli, CLI_TIMEOUT_MS, &session);
    if (code != 0) return code;
    rc = sherd_watch_begin(session.client, prefix, &watch, &outcome);
    if (rc < 0)
        code = cli_fail_errno(cli, rc);
    else if (outcome != SHERD_OK)
        code = cli_fail_outcome(cli, prefix, outcome);
    else
        code = follow(&w, watch);
    sherd_watch_end(watch);
    cli_session_close(&session);
    return code;
}

const struct cli_command cli_watch = {
    .name = "watch",
    .arguments = "[PREFIX]",
    .summary = "prints changes of the keys that begin with PREFIX, as they happen",
    .help =
        "A line each: what happened (set, delete, expire, evict, lose), the version, the size, "
        "the key.\n"
        "Those of one key come in their order, and each once. With a *, it was found by "
        "looking,\n"
        "after a failure, dozens of changes of the key at once, or because this was too slow:\n"
        "earlier ones of the key may be missing.\n"
        "Begins when it has looked through all keys, a part of them after the other: a million\n"
        "take some seconds. With --json a line \"change\":\"ready\" says so. With --timeout it\n"
        "ends when nothing has changed for so long; with exit code 5 if too few servers answer.\n"
        "It ends with exit code 6 if the cluster is replaced, or restored from a backup.\n\n"
        "  sherd watch user/\n"
        "  sherd watch --existing --json | while read -r line; do ...\n",
    .options = CLI_TAKES(LIMIT) | CLI_TAKES(EXISTING),
    .only_reads = true,
    .words_max = 1,
    .run = run_watch,
};
