/* accounting.c - `sherd accounting`: the switch, and the cluster's prices. */
#include "client/cli/accounts/call.h"
#include "client/cli/commands.h"

static void print_state(const json_t *state)
{
    if (json_is_true(json_object_get(state, "enabled")))
        puts("accounting  on");
    else
        puts("accounting  off");
    if (cli_account_number(state, "height") == 0) return;
    printf("prices      ");
    cli_account_print_prices(state);
    printf("\ntenants     %lld\nblocks      %lld\n", cli_account_number(state, "tenant_count"),
           cli_account_number(state, "height"));
    if (json_object_get(state, "operator"))
        printf("paid in     %lld\noperator    %lld\n", cli_account_number(state, "paid_in"),
               cli_account_number(state, "operator"));
}

static int call(const struct cli *cli, struct sherd_client *client,
                struct sherd_account_result *out)
{
    struct sherd_price_list prices = cli_account_prices(cli);

    if (cli->command == &cli_accounting_on) return sherd_accounting_on(client, &prices, out);
    if (cli->command == &cli_accounting_off) return sherd_accounting_off(client, out);
    return sherd_accounting_describe(client, out);
}

static int run(struct cli *cli) { return cli_account_call(cli, call, print_state); }

const struct cli_command cli_accounting_on = {
    .name = "accounting on",
    .arguments = "",
    .summary = "starts to charge tenants for their use, or changes the prices",
    .help = "Prices are whole units of credit. One that is not given stays as it is, at first 0.\n"
            "New prices apply to new contracts; see 'sherd tenant renew'.\n\n"
            "  sherd accounting on --price-mib-hour 1000 --price-read 1 --price-write 5\n",
    .options = CLI_TAKES_PRICES,
    .takes_no_ns = true,
    .run = run,
};

const struct cli_command cli_accounting_off = {
    .name = "accounting off",
    .arguments = "",
    .summary = "stops charging; tenants, balances and the ledger stay",
    .help = "  sherd accounting off\n",
    .takes_no_ns = true,
    .run = run,
};

const struct cli_command cli_accounting_show = {
    .name = "accounting show",
    .arguments = "",
    .summary = "whether accounting is on, and the cluster's prices",
    .help = "  sherd accounting show\n",
    .takes_no_ns = true,
    .only_reads = true,
    .run = run,
};
