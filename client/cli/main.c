/* main.c - the command line of sherd: a table of commands. Each group of commands has its file. */
#include <errno.h>
#include <locale.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include "client/base/heap.h"
#include "client/base/standard.h"
#include "client/cli/commands.h"

enum { USAGE_SIZE = 160 };

static int run_help(struct cli *cli);
static int run_version(struct cli *cli);

static const struct cli_command help_command = {
    .name = "help",
    .arguments = "[COMMAND]",
    .summary = "this list, or how a command is used",
    .help = "  sherd help set\n  sherd help cluster up\n",
    .options = CLI_TAKES(TABLES),
    .only_reads = true,
    .words_max = 2,
    .run = run_help,
};

static const struct cli_command version_command = {
    .name = "version",
    .arguments = "",
    .summary = "the version of this program",
    .help = "  sherd version\n",
    .only_reads = true,
    .run = run_version,
};

static const struct cli_command *const commands[] = {
    &cli_cluster_init,
    &cli_cluster_up,
    &cli_cluster_down,
    &cli_cluster_list,
    &cli_cluster_add,
    &cli_cluster_stop,
    &cli_cluster_kill,
    &cli_cluster_start,
    &cli_cluster_wipe,
    &cli_set,
    &cli_get,
    &cli_del,
    &cli_mset,
    &cli_mget,
    &cli_cas,
    &cli_incr,
    &cli_append,
    &cli_prepend,
    &cli_take,
    &cli_touch,
    &cli_refresh,
    &cli_expire,
    &cli_attrs,
    &cli_exists,
    &cli_ttl,
    &cli_scan,
    &cli_search,
    &cli_discover,
    &cli_import,
    &cli_export,
    &cli_verify,
    &cli_backup,
    &cli_restore,
    &cli_status,
    &cli_top,
    &cli_context,
    &cli_du,
    &cli_recover,
    &cli_explain,
    &cli_where,
    &cli_alloc,
    &cli_ns_list,
    &cli_ns_show,
    &cli_ns_create,
    &cli_ns_set,
    &cli_ns_drop,
    &cli_origin_ls,
    &cli_origin_discard,
    &cli_txn_ls,
    &cli_txn_resolve,
    &cli_txn,
    &cli_watch,
    &cli_user_add,
    &cli_user_list,
    &cli_user_rotate,
    &cli_user_revoke,
    &cli_user_token,
    &cli_keeper_migrate,
    &cli_rebalance_status,
    &cli_rebalance_pause,
    &cli_rebalance_resume,
    &cli_whatif_stop,
    &cli_whatif_lose,
    &cli_node_list,
    &cli_node_add,
    &cli_node_set,
    &cli_node_drain,
    &cli_node_remove,
    &cli_pool_list,
    &cli_pool_show,
    &cli_pool_create,
    &cli_pool_set,
    &cli_pool_remove,
    &cli_accounting_on,
    &cli_accounting_off,
    &cli_accounting_show,
    &cli_tenant_create,
    &cli_tenant_list,
    &cli_tenant_show,
    &cli_tenant_set,
    &cli_tenant_renew,
    &cli_tenant_statement,
    &cli_credit_add,
    &cli_settle,
    &cli_cost_quote,
    &cli_cost_show,
    &cli_ledger_show,
    &cli_ledger_export,
    &cli_ledger_verify,
    &cli_config_list,
    &cli_config_get,
    &cli_config_set,
    &cli_config_unset,
    &cli_completion,
    &help_command,
    &version_command,
};

/* How many of the words name the command: 0, 1 or 2. */
static int words_of(const struct cli_command *command, char **words, int count)
{
    const char *blank = strchr(command->name, ' ');
    size_t size = blank != NULL ? (size_t)(blank - command->name) : strlen(command->name);

    if (count < 1 || strlen(words[0]) != size || memcmp(words[0], command->name, size) != 0)
        return 0;
    if (blank == NULL) return 1;
    return count > 1 && strcmp(words[1], blank + 1) == 0 ? 2 : 0;
}

static const struct cli_command *find(char **words, int count, int *used)
{
    for (size_t i = 0; i < LEN(commands); i++) {
        *used = words_of(commands[i], words, count);
        if (*used > 0) return commands[i];
    }
    return NULL;
}

static void print_overview(FILE *out, const char *group)
{
    char left[USAGE_SIZE];

    for (size_t i = 0; i < LEN(commands); i++) {
        if (strncmp(commands[i]->name, group, strlen(group)) != 0) continue;
        snprintf(left, sizeof(left), "%s %s", commands[i]->name, commands[i]->arguments);
        if (strlen(left) <= 28)
            fprintf(out, "  %-28s %s\n", left, commands[i]->summary);
        else
            fprintf(out, "  %s\n  %-28s %s\n", left, "", commands[i]->summary);
    }
}

static void print_general(FILE *out, const char *group)
{
    fprintf(out, "usage: sherd %s%sCOMMAND [WORD...] [OPTION...]\n\n", group,
            group[0] != '\0' ? " " : "");
    print_overview(out, group);
    fputs("\nOptions of every command, before or after it:\n", out);
    cli_options_print(out, NULL);
    fputs(
        "\nExit codes: 0 ok, 1 not found, 2 usage, 3 not committed, 4 uncertain, 5 no quorum or "
        "not\n"
        "healthy, 6 environment (no cluster, port in use, files, a bad link), 7 lost.\n"
        "--json: every line is one object with 'outcome' and 'exit_code', failures with 'error'.\n"
        "'sherd COMMAND --help' has examples.\n",
        out);
}

/* "sherd set KEY VALUE"; `out` is returned. */
static const char *usage_of(const struct cli_command *command, char out[USAGE_SIZE])
{
    snprintf(out, USAGE_SIZE, "sherd %s%s%s", command->name,
             command->arguments[0] != '\0' ? " " : "", command->arguments);
    return out;
}

static void print_help(FILE *out, const struct cli_command *command)
{
    char usage[USAGE_SIZE];

    fprintf(out, "usage: %s\n%s\n", usage_of(command, usage), command->summary);
    if (command->options != 0) {
        fputs("\nOptions, besides those of every command ('sherd help'):\n", out);
        cli_options_print(out, command);
    }
    fprintf(out, "\n%s", command->help);
}

/* The listing from which conf/manual makes the man page and the completions. */
static void print_tables(FILE *out)
{
    cli_options_list(out, NULL);
    for (size_t i = 0; i < LEN(commands); i++) {
        const struct cli_command *command = commands[i];

        fprintf(out, "command\t%s\t%s\t%s\n", command->name, command->arguments, command->summary);
        cli_options_list(out, command);
        for (const char *line = command->help; *line != '\0';) {
            int size = (int)strcspn(line, "\n");

            fprintf(out, "text\t%.*s\n", size, line);
            line += size + (line[size] == '\n');
        }
    }
}

/* How `command` is used, or without one all commands of a group. */
static int show_help(const struct cli *cli, const struct cli_command *command, const char *group)
{
    char *text = NULL;
    size_t size = 0;
    int code;
    FILE *out = cli->options.json ? open_memstream(&text, &size) : stdout;

    if (out == NULL) return cli_fail_errno(cli, -ENOMEM);
    if (cli->options.tables && cli->command == &help_command)
        print_tables(out);
    else if (command != NULL)
        print_help(out, command);
    else
        print_general(out, group);
    if (out == stdout) return CLI_OK;
    fclose(out);
    code = cli_print_json(json_pack("{s:s}", "help", text));
    free(text);
    return code;
}

/* Commands of two words, by their first. */
static const struct group {
    const char *name, *question;
} groups[] = {
    {"accounting", "what of the accounting: on, off or show?"                         },
    {"cost",       "what of the costs: quote or show?"                                },
    {"credit",     "what of the credit: add?"                                         },
    {"tenant",     "what of the tenants: create, list, show, set, renew or statement?"},
    {"ledger",     "what of the ledger: show, export or verify?"                      },
    {"cluster",    "what of the cluster: init, up, down, list, kill, start or wipe?"  },
    {"config",     "what of the settings: list, get, set or unset?"                   },
    {"keeper",     "what of the keeper: migrate?"                                     },
    {"ns",         "what of the namespaces: list, show, create, set or drop?"         },
    {"pool",       "what of the pools: list, show, create, set or remove?"            },
    {"rebalance",  "what of the rebalancing: status, pause or resume?"                },
    {"whatif",     "what if nodes fail in which way: stop or lose?"                   },
    {"user",       "what of the users: add, list, rotate, revoke or token?"           },
};

static const struct group *group_of(char **words, int count)
{
    for (size_t i = 0; i < LEN(groups); i++)
        if (count > 0 && strcmp(words[0], groups[i].name) == 0) return &groups[i];
    return NULL;
}

static bool is_group(char **words, int count) { return count == 1 && group_of(words, count); }

static int run_help(struct cli *cli)
{
    int used = 0;
    const struct cli_command *command = find(cli->words, cli->count, &used);

    if (command == NULL && cli->count > 0 && !is_group(cli->words, cli->count))
        return cli_fail(cli, CLI_USAGE, "no command '%.60s'; 'sherd help' lists them",
                        cli->words[0]);
    return show_help(cli, command, cli->count > 0 ? cli->words[0] : "");
}

static int run_version(struct cli *cli)
{
    if (cli->options.json) return cli_print_json(json_pack("{s:s}", "version", SHERD_VERSION_TEXT));
    puts("sherd " SHERD_VERSION_TEXT);
    return CLI_OK;
}

static int no_command(struct cli *cli)
{
    const struct group *group = group_of(cli->words, cli->count);

    if (cli->count == 0 || is_group(cli->words, cli->count)) {
        if (cli->options.version) return run_version(cli);
        if (cli->options.help) return run_help(cli);
    }
    if (cli->count == 0) return cli_fail(cli, CLI_USAGE, "no command; 'sherd help' lists them");
    if (is_group(cli->words, cli->count))
        return cli_fail(cli, CLI_USAGE, "%s 'sherd help %s' tells", group->question, group->name);
    if (group != NULL)
        return cli_fail(cli, CLI_USAGE, "no command '%s %.60s'; 'sherd help %s' lists them",
                        group->name, cli->words[1], group->name);
    return cli_fail(cli, CLI_USAGE, "unknown command '%.60s'; 'sherd help' lists them",
                    cli->words[0]);
}

/* Names the first word that is missing, or the first that is too many. */
static int check_words(const struct cli *cli)
{
    const struct cli_command *command = cli->command;
    const char *name = command->arguments;
    char usage[USAGE_SIZE];

    usage_of(command, usage);
    if (cli->count > command->words_max)
        return cli_fail(cli, CLI_USAGE, "'%.60s' is one word too many; usage: %s",
                        cli->words[command->words_max], usage);
    if (cli->count >= command->words_min) return 0;
    for (int i = 0; i < cli->count && strchr(name, ' ') != NULL; i++)
        name = strchr(name, ' ') + 1;
    return cli_fail(cli, CLI_USAGE, "%.*s is missing; usage: %s", (int)strcspn(name, " "), name,
                    usage);
}

/* True if -h, --help or --version stands beside other operands of a command that writes. To answer
 * it with exit code 0 would tell a script that its write had happened. */
static bool may_be_operand(const struct cli *cli)
{
    const struct cli_options *o = &cli->options;

    if (o->questions == 0 || cli->command->only_reads) return false;
    return cli->count > 0 || o->questions > 1 || o->file != NULL || o->list != NULL;
}

static int run(struct cli *cli, int argc, char **argv)
{
    int used = 0;
    int code = cli_options_parse(cli, argc, argv);

    if (code != 0) return code;
    cli->command = find(cli->words, cli->count, &used);
    if (cli->command == NULL) return no_command(cli);
    cli->words += used;
    cli->count -= used;
    if (may_be_operand(cli))
        return cli_fail(cli, CLI_USAGE,
                        "nothing was done, because -h, --help or --version may be meant as a key "
                        "or a value here: put '--' before such operands, or see 'sherd help %s'",
                        cli->command->name);
    if (cli->options.help && cli->command != &help_command) return show_help(cli, cli->command, "");
    if (cli->options.version) return run_version(cli);
    code = cli_options_check(cli);
    if (code == 0) code = check_words(cli);
    return code != 0 ? code : cli->command->run(cli);
}

/* After a refused option the command has not been looked up. An unknown one may be mistyped. */
static bool may_be_txn(const struct cli *cli)
{
    int used = 0;
    const struct cli_command *command =
        cli->command != NULL ? cli->command : find(cli->words, cli->count, &used);

    return command == NULL || command == &cli_txn;
}

int main(int argc, char **argv)
{
    int output_error = 0;
    struct sherd_client *client = NULL;
    struct cli cli = {.output_error = &output_error, .client = &client};
    int code;

    sherd_hold_standard();
    sherd_heap_keep_freed_memory();
    signal(SIGXFSZ, SIG_IGN); /* a file that may not grow is an error like a full disk */
    setlocale(LC_CTYPE, "");  /* so that keys in other alphabets are shown as they are */
    code = run(&cli, argc, argv);
    if (code != 0 && may_be_txn(&cli)) cli_txn_end_after_failure(argc, argv);
    free(cli.word_memory);
    if (!cli_flush(&cli) || output_error != 0) {
        bool has_changed = code == 0 && cli.command != NULL && !cli.command->only_reads;
        fprintf(stderr, "sherd: %scannot write the output: %s\n", has_changed ? "done, but " : "",
                strerror(output_error));
        if (code == 0) code = CLI_ENVIRONMENT;
    }
    return code;
}
