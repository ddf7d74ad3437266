/* call.h - what the commands of accounting share: one call of sherd/accounts.h in a session of its
 * own, whose JSON is printed as it is or as text. */
#ifndef SHERD_CLI_ACCOUNTS_CALL_H
#define SHERD_CLI_ACCOUNTS_CALL_H

#include <sherd/accounts.h>

#include "client/cli/cli.h"

#define CLI_TAKES_PRICES \
    (CLI_TAKES(PRICE_MIB_HOUR) | CLI_TAKES(PRICE_READ) | CLI_TAKES(PRICE_WRITE))

/* Returns what the library's function returns. */
typedef int cli_account_call_fn(const struct cli *cli, struct sherd_client *client,
                                struct sherd_account_result *out);

/* 0 if the library's function, which returned `rc`, has succeeded. Otherwise an exit code. */
int cli_account_check(const struct cli *cli, int rc, const struct sherd_account_result *result);

/* Checks likewise, parses the result's text into *out, and frees the text. */
int cli_account_take_json(const struct cli *cli, int rc, struct sherd_account_result *result,
                          json_t **out);

/* Makes the call, and gives its answer to `print` unless --json is given. Returns the exit code. */
int cli_account_call(const struct cli *cli, cli_account_call_fn *call,
                     void (*print)(const json_t *answer));

/* A price that the command line does not give is SHERD_PRICE_UNCHANGED. */
struct sherd_price_list cli_account_prices(const struct cli *cli);

/* A member of an object; 0 or "" if it is missing. */
long long cli_account_number(const json_t *object, const char *name);
const char *cli_account_text(const json_t *object, const char *name);

/* Prints the member "prices" as a phrase, without ending the line. */
void cli_account_print_prices(const json_t *object);

#endif
