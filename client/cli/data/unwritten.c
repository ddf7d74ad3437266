/* unwritten.c - origin ls, origin discard: acknowledged writes that their origin does not have. */
#include <sherd/origin.h>
#include <string.h>
#include <unistd.h>

#include "client/base/ns_json.h"
#include "client/cli/commands.h"
#include "client/cli/session.h"

static const char *const state_names[] = {
    [SHERD_UNWRITTEN_WAITING] = "waiting",
    [SHERD_UNWRITTEN_REFUSED] = "refused",
    [SHERD_UNWRITTEN_LOST] = "lost",
};

struct visit {
    struct sherd_client *client;
    const char *ns;
    json_t *rows; /* nullptr: text */
    uint64_t count;

    /* Of a discard. */
    struct sherd_bytes key; /* empty: all that are refused or lost */
    int rc;
    enum sherd_outcome outcome;
};

static bool show(void *context, const struct sherd_unwritten *write)
{
    struct visit *v = context;
    const char *reason = write->reason.size != 0 ? write->reason.data : "-";
    int reason_size = write->reason.size != 0 ? (int)write->reason.size : 1;

    v->count++;
    if (!v->rows) {
        printf("%s\t%s\t%.*s\t", v->ns, state_names[write->state], reason_size, reason);
        cli_print_key_line(write->key, isatty(STDOUT_FILENO) == 1);
        return true;
    }

    json_t *row = json_pack("{s:s, s:s, s:o?}", "ns", v->ns, "state", state_names[write->state],
                            "reason", json_stringn(write->reason.data, write->reason.size));

    cli_json_bytes(row, "key", write->key);
    json_array_append_new(v->rows, row);
    return true;
}

static int list_all(struct visit *v)
{
    struct sherd_ns all[SHERD_NS_MAX];
    size_t count = 0;
    int rc = sherd_ns_list(v->client, all, &count, &v->outcome);

    for (size_t i = 0; i < count && rc == 0 && v->outcome == SHERD_OK; i++) {
        uint32_t ns = 0;

        if (!sherd_ns_may_have_journal(&all[i])) continue;
        v->ns = all[i].name;
        rc = sherd_ns_find(v->client, v->ns, &ns, &v->outcome);
        if (rc == 0 && v->outcome == SHERD_OK)
            rc = sherd_list_unwritten(v->client, ns, show, v, &v->outcome);
    }
    v->ns = nullptr;
    return rc;
}

/* Returns 0 if there is no failure to report. */
static int fail(const struct cli *cli, const struct visit *v, int rc)
{
    if (rc == 0 && v->outcome == SHERD_OK) return 0;
    json_decref(v->rows);
    return rc < 0 ? cli_fail_errno(cli, rc)
                  : cli_fail_outcome(cli, (struct sherd_bytes){"", 0}, v->outcome);
}

static int run_ls(struct cli *cli)
{
    struct cli_session session;
    int code = cli_session_open(cli, CLI_TIMEOUT_MS, &session);

    if (code != 0) return code;

    struct visit v = {.client = session.client, .rows = cli->options.json ? json_array() : nullptr};

    code = fail(cli, &v, list_all(&v));
    cli_session_close(&session);
    if (code != 0) return code;
    if (cli->options.json) return cli_print_json(json_pack("{s:o}", "unwritten", v.rows));
    if (v.count == 0) puts("ok: the origins have all writes");
    return CLI_OK;
}

/* A write that has been delivered or replaced since it was listed is no longer in the way. */
static bool discard(void *context, const struct sherd_unwritten *write)
{
    struct visit *v = context;
    bool is_named =
        write->key.size == v->key.size && memcmp(write->key.data, v->key.data, v->key.size) == 0;

    if (v->key.size != 0 ? !is_named : write->state == SHERD_UNWRITTEN_WAITING) return true;
    v->rc = sherd_discard_unwritten(v->client, 0, write, &v->outcome);
    v->count += v->rc == 0 && v->outcome == SHERD_OK;
    if (v->outcome == SHERD_NOT_FOUND || v->outcome == SHERD_CONFLICT) v->outcome = SHERD_OK;
    return v->rc == 0 && v->outcome == SHERD_OK && !is_named;
}

static int run_discard(struct cli *cli)
{
    enum sherd_outcome outcome = SHERD_OK;
    struct cli_session session;
    struct visit v = {};
    char text[CLI_COUNT_TEXT];
    int code = cli->count > 0 ? cli_key(cli, cli->words[0], &v.key) : 0;

    if (code == 0) code = cli_session_open(cli, CLI_TIMEOUT_MS, &session);
    if (code != 0) return code;
    v.client = session.client;

    int rc = sherd_list_unwritten(v.client, 0, discard, &v, &outcome);

    if (v.outcome == SHERD_OK) v.outcome = outcome;
    code = fail(cli, &v, rc < 0 ? rc : v.rc);
    cli_session_close(&session);
    if (code != 0) return code;
    if (v.count == 0)
        return cli_report(cli, SHERD_NOT_FOUND, nullptr,
                          "the namespace has no such write; -n names another, and 'sherd origin "
                          "ls' lists them");
    if (cli->options.json)
        return cli_print_json(json_pack("{s:I}", "discarded", (json_int_t)v.count));
    printf("ok: discarded %s\n", cli_show_count(text, v.count, "write"));
    return CLI_OK;
}

const struct cli_command cli_origin_ls = {
    .name = "origin ls",
    .arguments = "",
    .summary = "lists the writes that have not reached their origin",
    .help = "For all namespaces that write behind, a line each: the namespace, the state, the\n"
            "origin's reason, the key. A write is waiting, refused by the origin, or lost.\n\n"
            "  sherd origin ls\n",
    .only_reads = true,
    .run = run_ls,
};

const struct cli_command cli_origin_discard = {
    .name = "origin discard",
    .arguments = "[KEY]",
    .summary = "gives up writes that cannot reach their origin",
    .help = "Without KEY, all writes of the namespace that are refused or lost. Their keys then\n"
            "have the origin's values again. Exit code 1: there is no such write.\n\n"
            "  sherd -n media origin discard video.mp4\n",
    .words_max = 1,
    .run = run_discard,
};
