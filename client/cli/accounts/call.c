#include "client/cli/accounts/call.h"

#include <stdlib.h>
#include <string.h>

#include "client/cli/control/change.h"

int cli_account_check(const struct cli *cli, int rc, const struct sherd_account_result *result)
{
    static const char subject[] = "accountant";

    if (rc != 0) return cli_fail_errno(cli, rc);
    if (result->outcome == SHERD_OK) return 0;
    if (result->why[0] != '\0') return cli_report(cli, result->outcome, NULL, result->why);
    return cli_fail_outcome(cli, (struct sherd_bytes){subject, strlen(subject)}, result->outcome);
}

int cli_account_take_json(const struct cli *cli, int rc, struct sherd_account_result *result,
                          json_t **out)
{
    int code = cli_account_check(cli, rc, result);

    *out = code == 0 ? json_loads(result->json, JSON_ALLOW_NUL, NULL) : NULL;
    free(result->json);
    result->json = NULL;
    if (code != 0 || *out) return code;
    return cli_fail(cli, CLI_ENVIRONMENT, "cannot read the accountant's answer");
}

int cli_account_call(const struct cli *cli, cli_account_call_fn *call,
                     void (*print)(const json_t *answer))
{
    struct cli_session session;
    struct sherd_account_result result = {0};
    json_t *answer = NULL;
    int code = cli_session_open(cli, CLI_CHANGE_MS, &session);

    if (code != 0) return code;
    code = cli_account_take_json(cli, call(cli, session.client, &result), &result, &answer);
    cli_session_close(&session);
    if (code != 0) return code;
    if (cli->options.json) return cli_print_json(answer);
    print(answer);
    json_decref(answer);
    return CLI_OK;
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
