#include "client/cli/control/change.h"

#include <string.h>

int cli_in_session(const struct cli *cli, uint32_t timeout_ms,
                   int (*work)(const struct cli *cli, struct cli_session *s))
{
    struct cli_session session;
    int code = cli_session_open(cli, timeout_ms, &session);

    if (code != 0) return code;
    code = work(cli, &session);
    cli_session_close(&session);
    return code;
}

int cli_change_check(const struct cli *cli, int rc, const struct sherd_member_result *result)
{
    if (rc != 0) return cli_fail_errno(cli, rc);
    if (result->outcome == SHERD_OK) return 0;
    if (result->outcome == SHERD_UNCERTAIN)
        return cli_report(cli, result->outcome, NULL,
                          "the keeper has not confirmed the change; run this again");
    if (result->why[0] != '\0') return cli_report(cli, result->outcome, NULL, result->why);
    return cli_fail_outcome(cli, (struct sherd_bytes){"keeper", strlen("keeper")}, result->outcome);
}
