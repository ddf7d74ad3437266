/* completion.c - `sherd completion SHELL` prints the scripts that conf/manual made for the
 * programs, for a shell that does not look in the folder where they are installed. */
#include <limits.h>
#include <string.h>
#include <unistd.h>

#include "client/cli/commands.h"

static const char *const programs[] = {"sherd", "sherd-bench", "sherd-server", "sherd-gateway"};

/* What comes before a program's name in the path of its script, from the folder of this program:
 * when it is installed, and in the build tree. */
/* clang-format off */
static const struct shell {
    const char *name, *places[3];
} shells[] = {
    {"bash", {"../share/bash-completion/completions/", "../../conf/manual/bash/"}},
    {"zsh", {"../share/zsh/site-functions/_", "../share/zsh/vendor-completions/_",
             "../../conf/manual/zsh/_"}},
};
/* clang-format on */

/* Returns false if the script cannot be read. */
static bool print_script(const char *folder, const char *place, const char *program)
{
    char path[PATH_MAX];
    FILE *file = NULL;
    bool is_whole;

    if (snprintf(path, sizeof(path), "%s/%s%s", folder, place, program) < (int)sizeof(path))
        file = fopen(path, "r");
    if (file == NULL) return false;
    for (int byte = getc(file); byte != EOF; byte = getc(file))
        (void)putchar(byte);
    is_whole = ferror(file) == 0;
    (void)fclose(file);
    return is_whole;
}

static int print_scripts(const struct cli *cli, const struct shell *shell)
{
    char folder[PATH_MAX] = "";
    char *slash = NULL;

    if (readlink("/proc/self/exe", folder, sizeof(folder) - 1) > 0) slash = strrchr(folder, '/');
    if (slash == NULL) return cli_fail(cli, CLI_ENVIRONMENT, "cannot read /proc/self/exe");
    *slash = '\0';
    for (size_t place = 0; place < LEN(shell->places) && shell->places[place] != NULL; place++) {
        if (!print_script(folder, shell->places[place], programs[0])) continue;
        for (size_t i = 1; i < LEN(programs); i++) /* The others need not be installed. */
            (void)print_script(folder, shell->places[place], programs[i]);
        return CLI_OK;
    }
    return cli_fail(cli, CLI_ENVIRONMENT, "cannot read %s/%ssherd; install sherd again", folder,
                    shell->places[0]);
}

static int run_completion(struct cli *cli)
{
    if (cli->options.json) return cli_fail(cli, CLI_USAGE, "prints a script, and takes no --json");
    for (size_t i = 0; i < LEN(shells); i++)
        if (strcmp(cli->words[0], shells[i].name) == 0) return print_scripts(cli, &shells[i]);
    return cli_fail(cli, CLI_USAGE, "the shell must be bash or zsh, not '%.60s'", cli->words[0]);
}

const struct cli_command cli_completion = {
    .name = "completion",
    .arguments = "bash|zsh",
    .summary = "prints the shell's completions for sherd's programs",
    .help = "The packages put them where the shells find them. After an install from source, add\n"
            "the first line to ~/.bashrc, or the second to ~/.zshrc, after compinit.\n\n"
            "  source <(sherd completion bash)\n"
            "  source <(sherd completion zsh)\n",
    .takes_no_ns = true,
    .only_reads = true,
    .words_min = 1,
    .words_max = 1,
    .run = run_completion,
};
