/* ledger_text.h - the JSON of client/report/ledger/json.h as text for a person. */
#ifndef SHERD_CLI_ACCOUNTS_LEDGER_TEXT_H
#define SHERD_CLI_ACCOUNTS_LEDGER_TEXT_H

#include "client/cli/cli.h"

/* `tenants` is an array of objects with "id" and "name". A tenant that it lacks is shown by id. */
void cli_ledger_print_block(json_t *block, const json_t *tenants);

/* The lines that give the values for --authority and --head. */
void cli_ledger_print_pins(FILE *out, const json_t *books);
void cli_ledger_print_accounts(const json_t *books);

#endif
