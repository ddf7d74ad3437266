#include "client/cli/local/origins.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "client/base/conf.h"

/* Appends the full path of `name` to the list `out`. Returns NULL, or what is wrong. */
static const char *append(const char *name, char out[SHERD_CONF_PATH_BYTES_MAX])
{
    char expanded[PATH_MAX], path[PATH_MAX];
    size_t used = strlen(out), room = SHERD_CONF_PATH_BYTES_MAX - used;

    if (sherd_expand_home(name, expanded, sizeof(expanded)) == 0) name = expanded;
    if (!realpath(name, path)) return strerror(errno);
    if (strpbrk(path, "\"\\$,\r\n"))
        return "a path cannot have a quote, backslash, '$', comma or line break";
    if ((size_t)snprintf(out + used, room, "%s%s", used > 0 ? ", " : "", path) >= room)
        return strerror(ENAMETOOLONG);
    return NULL;
}

static const char *resolve_dirs(const char *list, char out[SHERD_CONF_PATH_BYTES_MAX])
{
    char name[SHERD_CONF_PATH_BYTES_MAX];
    const char *fault = strlen(list) < sizeof(name) ? NULL : strerror(ENAMETOOLONG);

    while (!fault && sherd_conf_take_folder(&list, name))
        fault = append(name, out);
    return fault;
}

int cli_origins_check(const struct cli *cli)
{
    const struct cli_options *o = &cli->options;
    char dirs[SHERD_CONF_PATH_BYTES_MAX] = "", credentials[SHERD_CONF_PATH_BYTES_MAX] = "";
    const char *fault = o->origin_dirs ? resolve_dirs(o->origin_dirs, dirs) : NULL;

    if (fault) return cli_fail(cli, CLI_USAGE, "--origin-dirs %.200s: %s", o->origin_dirs, fault);
    if (o->origin_credentials) fault = append(o->origin_credentials, credentials);
    if (!fault) return 0;
    return cli_fail(cli, CLI_USAGE, "--origin-credentials %.200s: %s", o->origin_credentials,
                    fault);
}

void cli_origins_print(FILE *file, const struct cli_options *o)
{
    char dirs[SHERD_CONF_PATH_BYTES_MAX] = "", credentials[SHERD_CONF_PATH_BYTES_MAX] = "";

    if (o->origin_dirs && !resolve_dirs(o->origin_dirs, dirs))
        fprintf(file, "origin_dirs = \"%s\"\n", dirs);
    if (o->origin_credentials && !append(o->origin_credentials, credentials))
        fprintf(file, "origin_credentials = \"%s\"\n", credentials);
}
