/* tenant.c - `sherd tenant`, `sherd credit` and `sherd settle`: tenants and their accounts. */
#include <stdlib.h>
#include <sys/param.h>
#include <time.h>

#include "client/cli/accounts/call.h"
#include "client/cli/commands.h"

#define TAKES_MEMBERS (CLI_TAKES(USERS) | CLI_TAKES(NAMESPACES) | CLI_TAKES(NODES))

#define NUMBER_MAX ((INT64_C(1) << 53) - 1)

enum { TEXT_SIZE = 96 };

/* Prints names or numbers as the options take them, and ends the line. */
static void print_list(const json_t *tenant, const char *name)
{
    const json_t *list = json_object_get(tenant, name);

    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *item = json_array_get(list, i);

        if (i != 0) putchar(',');
        if (json_is_string(item))
            printf("%s", json_string_value(item));
        else
            printf("%lld", json_integer_value(item));
    }
    puts(json_array_size(list) == 0 ? "-" : "");
}

static const char *show_time(char out[TEXT_SIZE], const json_t *object, const char *name)
{
    time_t time_s = (time_t)(cli_account_number(object, name) / 1000);
    struct tm parts;

    return gmtime_r(&time_s, &parts) && strftime(out, TEXT_SIZE, "%FT%TZ", &parts) != 0 ? out : "?";
}

static void print_contract(const json_t *contract)
{
    char since[TEXT_SIZE];

    printf("contract    %lld since %s: ", cli_account_number(contract, "id"),
           show_time(since, contract, "start_ms"));
    cli_account_print_prices(contract);
    if (json_is_integer(json_object_get(contract, "renewed_by")))
        printf("; replaced by %lld", cli_account_number(contract, "renewed_by"));
    putchar('\n');
}

static void print_tenant(const json_t *tenant)
{
    static const char *const lists[] = {"users", "namespaces", "nodes"};
    static const char *const amounts[] = {"balance", "escrow", "earnings", "available"};
    const json_t *contracts = json_object_get(tenant, "contracts");

    printf("tenant      %s\n", cli_account_text(tenant, "name"));
    for (size_t i = 0; i < LEN(lists); i++) {
        printf("%-12s", lists[i]);
        print_list(tenant, lists[i]);
    }
    for (size_t i = 0; i < LEN(amounts); i++)
        printf("%-12s%lld\n", amounts[i], cli_account_number(tenant, amounts[i]));
    for (size_t i = 0; i < json_array_size(contracts); i++)
        print_contract(json_array_get(contracts, i));
}

static void print_table(const json_t *answer)
{
    const json_t *tenants = json_object_get(answer, "tenants");

    printf("%-20s  %12s  %12s  %12s  namespaces\n", "tenant", "balance", "escrow", "earnings");
    for (size_t i = 0; i < json_array_size(tenants); i++) {
        const json_t *tenant = json_array_get(tenants, i);

        printf("%-20s  %12lld  %12lld  %12lld  ", cli_account_text(tenant, "name"),
               cli_account_number(tenant, "balance"), cli_account_number(tenant, "escrow"),
               cli_account_number(tenant, "earnings"));
        print_list(tenant, "namespaces");
    }
}

static void print_balance(const json_t *tenant)
{
    printf("the balance of %s is %lld\n", cli_account_text(tenant, "name"),
           cli_account_number(tenant, "balance"));
}

/* "acme:escrow", or "operator". */
static const char *show_account(char out[TEXT_SIZE], const json_t *entry, const char *side,
                                const char *side_tenant)
{
    const char *tenant = cli_account_text(entry, side_tenant);

    snprintf(out, TEXT_SIZE, "%s%s%s", tenant, tenant[0] != '\0' ? ":" : "",
             cli_account_text(entry, side));
    return out;
}

static void print_statement(const json_t *statement)
{
    const json_t *entries = json_object_get(statement, "entries");
    char when[TEXT_SIZE], from[TEXT_SIZE], to[TEXT_SIZE];

    printf("%8s  %-20s  %-8s  %12s  %-20s  to\n", "block", "time", "reason", "amount", "from");
    for (size_t i = 0; i < json_array_size(entries); i++) {
        const json_t *entry = json_array_get(entries, i);

        printf("%8lld  %-20s  %-8s  %12lld  %-20s  %s\n", cli_account_number(entry, "height"),
               show_time(when, entry, "time_ms"), cli_account_text(entry, "kind"),
               cli_account_number(entry, "amount"),
               show_account(from, entry, "from", "from_tenant"),
               show_account(to, entry, "to", "to_tenant"));
    }
    if (json_is_integer(json_object_get(statement, "next")))
        printf("for older ones: sherd tenant statement %s %lld\n",
               cli_account_text(statement, "tenant"), cli_account_number(statement, "next"));
}

static int call(const struct cli *cli, struct sherd_client *client,
                struct sherd_account_result *out)
{
    const struct cli_options *options = &cli->options;
    const char *name = cli->count > 0 ? cli->words[0] : NULL;
    struct sherd_tenant_spec spec = {options->users, options->namespace_list, options->node_ids};
    struct sherd_price_list prices = cli_account_prices(cli);
    uint64_t number = cli->count > 1 ? strtoull(cli->words[1], NULL, 10) : 0;

    if (cli->command == &cli_tenant_create)
        return sherd_tenant_create(client, name, &spec, &prices, out);
    if (cli->command == &cli_tenant_set) return sherd_tenant_set(client, name, &spec, out);
    if (cli->command == &cli_tenant_renew) return sherd_tenant_renew(client, name, &prices, out);
    if (cli->command == &cli_settle) return sherd_settle(client, name, out);
    if (cli->command == &cli_credit_add)
        return sherd_credit_add(client, name, number, options->reference, out);
    if (cli->command == &cli_tenant_statement)
        return sherd_tenant_statement(client, name, number,
                                      (uint32_t)MIN(options->limit, UINT32_MAX), out);
    return sherd_tenant_describe(client, name, out);
}

static int run_one(struct cli *cli) { return cli_account_call(cli, call, print_tenant); }

static int run_all(struct cli *cli) { return cli_account_call(cli, call, print_table); }

static int run_set(struct cli *cli)
{
    if ((cli->options.given & TAKES_MEMBERS) == 0)
        return cli_fail(cli, CLI_USAGE, "nothing to change; see 'sherd tenant set --help'");
    return run_one(cli);
}

/* For a command whose second word is a number. */
static int run_with_number(const struct cli *cli, const char *what,
                           void (*print)(const json_t *answer))
{
    int64_t number = 0;
    int code = cli->count > 1 ? cli_number(cli, what, cli->words[1], 1, NUMBER_MAX, &number) : 0;

    return code != 0 ? code : cli_account_call(cli, call, print);
}

static int run_credit(struct cli *cli) { return run_with_number(cli, "AMOUNT", print_balance); }

static int run_statement(struct cli *cli) { return run_with_number(cli, "BLOCK", print_statement); }

const struct cli_command cli_tenant_create = {
    .name = "tenant create",
    .arguments = "NAME",
    .summary = "makes a tenant, who pays for all use of its namespaces",
    .help = "The namespaces must exist. The contract has the cluster's prices, except those that\n"
            "are given here. The tenant cannot write until it has credit or contributes a node.\n\n"
            "  sherd tenant create acme --namespaces photos,logs --users alice\n"
            "  sherd tenant create coop --namespaces archive --nodes 5\n",
    .options = TAKES_MEMBERS | CLI_TAKES_PRICES,
    .takes_no_ns = true,
    .words_min = 1,
    .words_max = 1,
    .run = run_one,
};

const struct cli_command cli_tenant_set = {
    .name = "tenant set",
    .arguments = "NAME",
    .summary = "changes a tenant's users, namespaces or contributed nodes",
    .help = "Each option replaces its whole list, and \"\" empties it.\n\n"
            "  sherd tenant set acme --users alice,bob\n"
            "  sherd tenant set coop --nodes 4-5\n",
    .options = TAKES_MEMBERS,
    .takes_no_ns = true,
    .words_min = 1,
    .words_max = 1,
    .run = run_set,
};

const struct cli_command cli_tenant_renew = {
    .name = "tenant renew",
    .arguments = "NAME",
    .summary = "replaces a tenant's contract with a new one",
    .help = "The new contract has the cluster's prices, except those that are given here.\n\n"
            "  sherd tenant renew acme --price-write 3\n",
    .options = CLI_TAKES_PRICES,
    .takes_no_ns = true,
    .words_min = 1,
    .words_max = 1,
    .run = run_one,
};

const struct cli_command cli_tenant_list = {
    .name = "tenant list",
    .arguments = "",
    .summary = "the tenants, with their balances and namespaces",
    .help = "  sherd tenant list\n",
    .takes_no_ns = true,
    .only_reads = true,
    .run = run_all,
};

const struct cli_command cli_tenant_show = {
    .name = "tenant show",
    .arguments = "NAME",
    .summary = "one tenant: its members, balances and contracts",
    .help = "  sherd tenant show acme\n",
    .takes_no_ns = true,
    .only_reads = true,
    .words_min = 1,
    .words_max = 1,
    .run = run_one,
};

const struct cli_command cli_tenant_statement = {
    .name = "tenant statement",
    .arguments = "NAME [BLOCK]",
    .summary = "the transfers that concern a tenant, the newest first",
    .help = "With BLOCK, only those in earlier blocks of the ledger.\n\n"
            "  sherd tenant statement acme --limit 20\n",
    .options = CLI_TAKES(LIMIT),
    .takes_no_ns = true,
    .only_reads = true,
    .words_min = 1,
    .words_max = 2,
    .run = run_statement,
};

const struct cli_command cli_credit_add = {
    .name = "credit add",
    .arguments = "TENANT AMOUNT",
    .summary = "pays credit into a tenant's balance",
    .help = "With --reference the payment is entered once, however often the command is run.\n\n"
            "  sherd credit add acme 100000 --reference invoice-17\n",
    .options = CLI_TAKES(REFERENCE),
    .takes_no_ns = true,
    .words_min = 2,
    .words_max = 2,
    .run = run_credit,
};

const struct cli_command cli_settle = {
    .name = "settle",
    .arguments = "[TENANT]",
    .summary = "moves what contributed nodes have earned to their owners' balances",
    .help = "  sherd settle\n  sherd settle coop\n",
    .takes_no_ns = true,
    .words_max = 1,
    .run = run_all,
};
