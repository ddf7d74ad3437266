/* cost.c - `sherd cost`: what a value would cost, and what a tenant has used. */
#include <string.h>

#include "client/cli/accounts/call.h"
#include "client/cli/commands.h"

enum { KEYS_DEFAULT = 1000 };

static const char *show_size(char out[CLI_SIZE_TEXT], const json_t *object, const char *name)
{
    return cli_show_size(out, (uint64_t)cli_account_number(object, name));
}

static void print_quote(const json_t *quote)
{
    char size[CLI_SIZE_TEXT], shards[CLI_SIZE_TEXT];

    printf("value       %s, which takes %s as %s\nprices      ", show_size(size, quote, "size"),
           show_size(shards, quote, "shard_bytes"), cli_account_text(quote, "code"));
    cli_account_print_prices(quote);
    printf("\nwrite       %lld\n", cli_account_number(quote, "write"));
    if (cli_account_number(quote, "ttl_ms") == 0)
        printf("storage     %lld per hour, until it is deleted\n",
               cli_account_number(quote, "per_hour"));
    else
        printf("storage     %lld\ntotal       %lld\n", cli_account_number(quote, "storage"),
               cli_account_number(quote, "total"));
}

static void print_use(const json_t *tenant)
{
    const json_t *use = json_object_get(tenant, "use"), *totals = json_object_get(tenant, "totals");
    char held[CLI_SIZE_TEXT];

    printf("tenant      %s\n", cli_account_text(tenant, "name"));
    printf("reads       %lld\nwrites      %lld\ndeletes     %lld\n",
           cli_account_number(use, "reads"), cli_account_number(use, "writes"),
           cli_account_number(use, "deletes"));
    printf("held now    %s\nMiB-hours   %.3f\n", show_size(held, use, "bytes_held"),
           (double)cli_account_number(use, "byte_hours") / (1 << 20));
    printf("paid in     %lld\nearned      %lld\ncharged     %lld\nrefunded    %lld\n",
           cli_account_number(totals, "paid_in"), cli_account_number(totals, "earned"),
           cli_account_number(totals, "charged"), cli_account_number(totals, "refunded"));
    printf("escrow      %lld\navailable   %lld\n", cli_account_number(tenant, "escrow"),
           cli_account_number(tenant, "available"));
}

static void print_key(const json_t *entry)
{
    const json_t *text = json_object_get(entry, "key"), *left = json_object_get(entry, "ttl_ms");
    const json_t *key = text ? text : json_object_get(entry, "key_base64");
    struct sherd_bytes bytes = {json_string_value(key), json_string_length(key)};
    char size[CLI_SIZE_TEXT], ttl[32] = "-", shown[CLI_SHOWN_SIZE];

    if (json_is_integer(left)) snprintf(ttl, sizeof(ttl), "%llds", json_integer_value(left) / 1000);
    printf("%-16s  %10s  %9s  %10lld  %10lld  %10lld  %s%s\n", cli_account_text(entry, "namespace"),
           show_size(size, entry, "size"), ttl, cli_account_number(entry, "per_hour"),
           cli_account_number(entry, "cost"), cli_account_number(entry, "escrow"),
           text ? "" : "base64:", cli_show(shown, bytes, SHERD_KEY_MAX));
}

static void print_keys(const json_t *answer)
{
    const json_t *keys = json_object_get(answer, "keys");

    printf("%-16s  %10s  %9s  %10s  %10s  %10s  key\n", "namespace", "size", "ttl", "per hour",
           "so far", "escrow");
    for (size_t i = 0; i < json_array_size(keys); i++)
        print_key(json_array_get(keys, i));
    if (json_is_true(json_object_get(answer, "truncated")))
        puts("there are more keys; use --prefix or a higher --limit");
}

static int quote(const struct cli *cli, struct sherd_client *client,
                 struct sherd_account_result *out)
{
    const struct cli_options *options = &cli->options;
    struct sherd_quote_spec spec = {
        .size = options->size_bytes,
        .ttl_ms = cli_ttl_ms(cli),
        .code = options->given & CLI_TAKES(CODE) ? options->code : NULL,
        .tenant = options->tenant,
    };

    return sherd_cost_quote(client, &spec, out);
}

static int show(const struct cli *cli, struct sherd_client *client,
                struct sherd_account_result *out)
{
    const struct cli_options *options = &cli->options;
    const char *prefix = options->prefix ? options->prefix : "";

    if (!options->by_key) return sherd_tenant_describe(client, cli->words[0], out);
    return sherd_cost_by_key(client, cli->words[0], (struct sherd_bytes){prefix, strlen(prefix)},
                             options->limit != 0 ? options->limit : KEYS_DEFAULT, out);
}

static int run_quote(struct cli *cli)
{
    if ((cli->options.given & CLI_TAKES(SIZE)) == 0)
        return cli_fail(cli, CLI_USAGE, "a quote needs --size, such as --size 1MiB");
    return cli_account_call(cli, quote, print_quote);
}

static int run_show(struct cli *cli)
{
    if (!cli->options.by_key && (cli->options.given & cli->command->options) != 0)
        return cli_fail(cli, CLI_USAGE, "--prefix and --limit need --by-key");
    return cli_account_call(cli, show, cli->options.by_key ? print_keys : print_use);
}

const struct cli_command cli_cost_quote = {
    .name = "cost quote",
    .arguments = "",
    .summary = "the price of writing a value and holding it until it expires",
    .help = "The namespace (-n) supplies what is not given: the code, the TTL and the tenant.\n\n"
            "  sherd cost quote --size 1MiB --ttl 1h --code 4+2\n"
            "  sherd cost quote --size 200KiB --ttl 24h -n photos\n",
    .options = CLI_TAKES(SIZE) | CLI_TAKES(TTL) | CLI_TAKES(CODE) | CLI_TAKES(TENANT),
    .only_reads = true,
    .run = run_quote,
};

const struct cli_command cli_cost_show = {
    .name = "cost show",
    .arguments = "TENANT",
    .summary = "what a tenant has used and paid so far",
    .help = "--by-key looks up each key, and the tenant pays for those reads.\n\n"
            "  sherd cost show acme\n"
            "  sherd cost show acme --by-key --prefix 2024/\n",
    .options = CLI_TAKES(BY_KEY) | CLI_TAKES(PREFIX) | CLI_TAKES(LIMIT),
    .takes_no_ns = true,
    .only_reads = true,
    .words_min = 1,
    .words_max = 1,
    .run = run_show,
};
