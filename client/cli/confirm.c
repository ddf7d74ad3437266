#include "client/cli/confirm.h"

#include <fcntl.h>
#include <string.h>
#include <unistd.h>

bool cli_confirm_is_needed(const struct cli *cli)
{
    return !cli->options.yes && isatty(STDIN_FILENO);
}

int cli_confirm(const struct cli *cli, const struct cli_session *s, const char *consequence)
{
    /* A question that went to a redirected standard error would look like a command that hangs. */
    int terminal = isatty(STDERR_FILENO) ? -1 : open("/dev/tty", O_WRONLY | O_CLOEXEC);
    char answer[64] = "";

    dprintf(terminal >= 0 ? terminal : STDERR_FILENO,
            "Cluster %s%s(%s):\n%s\nThis cannot be undone. Go on? [y/N] ", s->conf.cluster,
            s->place.has_conf ? " " : "", s->place.seeds != NULL ? s->place.seeds : s->place.conf,
            consequence);
    if (terminal >= 0) close(terminal);
    if (fgets(answer, sizeof(answer), stdin) == NULL) answer[0] = '\0';
    if (strcasecmp(answer, "y\n") == 0 || strcasecmp(answer, "yes\n") == 0) return 0;
    return cli_fail(cli, CLI_USAGE, "not confirmed, so nothing changed; --yes skips the question");
}
