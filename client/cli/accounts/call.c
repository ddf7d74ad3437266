#include "client/cli/accounts/call.h"

#include <stdlib.h>
#include <string.h>

#include "client/cli/control/change.h"

static int report(const struct cli *cli, const struct sherd_account_result *result,
                  void (*print)(const json_t *answer))
{
    static const char subject[] = "accountant";

    if (result->outcome != SHERD_OK && result->why[0] != '\0')
        return cli_report(cli, result->outcome, NULL, result->why);
    if (result->outcome != SHERD_OK)
        return cli_fail_outcome(cli, (struct sherd_bytes){subject, strlen(subject)},
                                result->outcome);

    json_t *answer = json_loads(result->json, JSON_ALLOW_NUL, NULL);

    if (!answer) return cli_fail(cli, CLI_ENVIRONMENT, "cannot read the accountant's answer");
    if (cli->options.json) return cli_print_json(answer);
    print(answer);
    json_decref(answer);
    return CLI_OK;
}

int cli_account_call(const struct cli *cli, cli_account_call_fn *call,
                     void (*print)(const json_t *answer))
{
    struct cli_session session;
    struct sherd_account_result result = {0};
    int code = cli_session_open(cli, CLI_CHANGE_MS, &session);

    if (code != 0) return code;

    int rc = call(cli, session.client, &result);

    code = rc != 0 ? cli_fail_errno(cli, rc) : report(cli, &result, print);
    free(result.json);
    cli_session_close(&session);
    return code;
}

struct sherd_price_list cli_account_prices(const struct cli *cli)
{
    const struct cli_options *options = &cli->options;

    return (struct sherd_price_list){
        .mib_hour = options->given & CLI_TAKES(PRICE_MIB_HOUR) ? options->price_mib_hour
                                                               : SHERD_PRICE_UNCHANGED,
        .read =
            options->given & CLI_TAKES(PRICE_READ) ? options->price_read : SHERD_PRICE_UNCHANGED,
        .write =
            options->given & CLI_TAKES(PRICE_WRITE) ? options->price_write : SHERD_PRICE_UNCHANGED,
    };
}

long long cli_account_number(const json_t *object, const char *name)
{
    return json_integer_value(json_object_get(object, name));
}

const char *cli_account_text(const json_t *object, const char *name)
{
    const char *text = json_string_value(json_object_get(object, name));

    return text ? text : "";
}

void cli_account_print_prices(const json_t *object)
{
    const json_t *prices = json_object_get(object, "prices");

    printf("%lld per MiB-hour, %lld per read, %lld per write",
           cli_account_number(prices, "mib_hour"), cli_account_number(prices, "read"),
           cli_account_number(prices, "write"));
}
