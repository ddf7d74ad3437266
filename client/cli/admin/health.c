#include "client/cli/admin/health.h"

#include "client/report/diagnosis.h"

void cli_node_read(struct cli_session *s, uint16_t node, struct report_node *out)
{
    report_node_take(node, cli_stats_read(s, node), out);
}

int cli_health_ask(const struct cli *cli, struct cli_session *s, struct report_health *out)
{
    int rc = report_health_ask(cli_session_source(s), out);

    return rc < 0 ? cli_fail_errno(cli, rc) : 0;
}

int cli_health_read(const struct cli *cli, struct cli_session *s, struct report_health *out)
{
    int code = cli_health_ask(cli, s, out);

    if (code == 0) report_diagnose(out);
    return code;
}

void cli_health_print_json(json_t *report, const char *error)
{
    json_t *out = json_pack("{s:s, s:i, s:s*}", "outcome", error ? "UNHEALTHY" : "OK", "exit_code",
                            error ? CLI_UNHEALTHY : CLI_OK, "error", error);

    if (json_object_update_new(out, report) != 0) {
        json_decref(out);
        out = NULL;
    }
    cli_print_json(out);
}
