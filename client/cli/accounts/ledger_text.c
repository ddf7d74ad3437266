#include "client/cli/accounts/ledger_text.h"

#include <string.h>
#include <time.h>

#include "client/cli/accounts/call.h"

enum { SHORT_HASH = 16 };

static void print_tenant(long long id, const json_t *tenants)
{
    for (size_t i = 0; i < json_array_size(tenants); i++) {
        const json_t *tenant = json_array_get(tenants, i);

        if (cli_account_number(tenant, "id") != id) continue;
        fputs(cli_account_text(tenant, "name"), stdout);
        return;
    }
    if (id == 0)
        fputs("(operator)", stdout);
    else
        printf("#%lld", id);
}

static void print_account(const char *kind, long long tenant, const json_t *tenants)
{
    fputs(kind, stdout);
    if (tenant == 0) return;
    fputs(" of ", stdout);
    print_tenant(tenant, tenants);
}

static void print_transfer(const json_t *entry, const json_t *tenants)
{
    printf(" %s %lld: ", cli_account_text(entry, "reason"), cli_account_number(entry, "amount"));
    print_account(cli_account_text(entry, "from"), cli_account_number(entry, "from_tenant"),
                  tenants);
    fputs(" -> ", stdout);
    print_account(cli_account_text(entry, "to"), cli_account_number(entry, "to_tenant"), tenants);
}

/* Remainders and certificates mean nothing to a reader, so only --json has them. */
static void print_fields(json_t *entry, const json_t *tenants)
{
    for (void *at = json_object_iter(entry); at; at = json_object_iter_next(entry, at)) {
        const char *name = json_object_iter_key(at);
        const json_t *value = json_object_iter_value(at);

        if (strcmp(name, "kind") == 0 || strcmp(name, "certificate") == 0 || json_is_array(value))
            continue;
        printf(" %s=", name);
        if (strcmp(name, "tenant") == 0)
            print_tenant(json_integer_value(value), tenants);
        else if (json_is_string(value))
            fputs(json_string_value(value), stdout);
        else
            json_dumpf(value, stdout, JSON_ENCODE_ANY);
    }
}

void cli_ledger_print_block(json_t *block, const json_t *tenants)
{
    json_t *entries = json_object_get(block, "entries");
    time_t seconds = (time_t)(cli_account_number(block, "time_ms") / 1000);
    char when[CLI_COUNT_TEXT] = "";
    struct tm utc;

    if (gmtime_r(&seconds, &utc)) (void)strftime(when, sizeof(when), "%F %T UTC", &utc);
    printf("block %lld  %s  hash %.*s  signer %.*s%s\n", cli_account_number(block, "height"), when,
           SHORT_HASH, cli_account_text(block, "hash"), SHORT_HASH,
           cli_account_text(block, "signer"),
           json_is_true(json_object_get(block, "intact")) ? "" : "  DAMAGED");
    for (size_t i = 0; i < json_array_size(entries); i++) {
        json_t *entry = json_array_get(entries, i);
        const char *kind = cli_account_text(entry, "kind");

        printf("  %-9s", kind);
        if (strcmp(kind, "transfer") == 0)
            print_transfer(entry, tenants);
        else
            print_fields(entry, tenants);
        putchar('\n');
    }
}

void cli_ledger_print_pins(FILE *out, const json_t *books)
{
    fprintf(out, "authority  %s\nhead       %s\n", cli_account_text(books, "authority"),
            cli_account_text(books, "head"));
}

void cli_ledger_print_accounts(const json_t *books)
{
    const json_t *tenants = json_object_get(books, "tenants");

    printf("paid in    %lld\noperator   %lld\n", cli_account_number(books, "paid_in"),
           cli_account_number(books, "operator"));
    if (json_array_size(tenants) != 0)
        printf("\n%-20s %12s %12s %12s\n", "TENANT", "BALANCE", "ESCROW", "EARNINGS");
    for (size_t i = 0; i < json_array_size(tenants); i++) {
        const json_t *tenant = json_array_get(tenants, i);

        printf("%-20s %12lld %12lld %12lld\n", cli_account_text(tenant, "name"),
               cli_account_number(tenant, "balance"), cli_account_number(tenant, "escrow"),
               cli_account_number(tenant, "earnings"));
    }
}
