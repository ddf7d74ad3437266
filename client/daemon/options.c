#include "client/daemon/options.h"

#include <assert.h>
#include <errno.h>
#include <getopt.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/base/log.h"
#include "client/daemon/environment.h"
#include "client/daemon/help.h"

enum { OPTIONS_MAX = 48, FIRST_LONG_CODE = 256, MESSAGE_SIZE = 2 * SHERD_CONF_PATH_BYTES_MAX };

/* clang-format off */
static const struct sherd_option common[] = {
    {"metrics-port", "PORT", .help = "serve /metrics and /health on this port (default: 0, none)"},
    {"metrics-address", "IP", .help = "the address of that port (default: 127.0.0.1)"},
    {"log-level", "LEVEL", .help = "error, warn, info (the default) or debug",
     .choices = "error|warn|info|debug"},
    {"log-format", "FORMAT", .help = "text (the default), or json for one object on each line",
     .choices = "text|json"},
    {"ignore-environment", .help = "read no variables but those of the log and SHERD_JWT_SECRET"},
    {"list-options", .help = "print the options and variables as JSON", .has_no_variable = true},
    {"version", .help = "print the version", .has_no_variable = true},
    {"help", .help = "print this help", .letter = 'h', .has_no_variable = true},
};
/* clang-format on */

void sherd_daemon_fail(int code, const char *format, ...)
{
    char message[MESSAGE_SIZE];
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(message, sizeof(message), format, arguments);
    va_end(arguments);
    if (log_is_json()) log_fatal(code, "%s", message);
    (void)fprintf(stderr, "%s: %s\n", program_invocation_short_name, message);
    exit(code);
}

const struct sherd_option *sherd_option_at(const struct sherd_daemon *daemon, size_t index)
{
    size_t own = 0;

    while (daemon->options[own].name)
        own++;
    if (index < own) return &daemon->options[index];
    return index - own < sizeof(common) / sizeof(common[0]) ? &common[index - own] : NULL;
}

const struct sherd_option *sherd_option_find(const struct sherd_daemon *daemon, const char *name)
{
    const struct sherd_option *option;

    for (size_t i = 0; (option = sherd_option_at(daemon, i)); i++)
        if (strcmp(option->name, name) == 0) break;
    return option;
}

void sherd_arguments_add(struct sherd_arguments *arguments, const char *name, const char *variable,
                         const char *value)
{
    struct sherd_argument added = {.value = strdup(value), .is_variable = variable != NULL};
    struct sherd_argument *all = reallocarray(arguments->all, arguments->count + 1, sizeof(*all));

    if (!all || !added.value) sherd_daemon_fail(SHERD_EXIT_ENVIRONMENT, "no memory left");
    (void)snprintf(added.name, sizeof(added.name), "%s", name);
    (void)snprintf(added.origin, sizeof(added.origin), "%s%s", variable ? "" : "--",
                   variable ? variable : name);
    all[arguments->count++] = added;
    arguments->all = all;
}

struct sherd_argument *sherd_arguments_find(const struct sherd_arguments *arguments,
                                            const char *name)
{
    for (size_t i = arguments->count; i-- > 0;)
        if (arguments->all[i].value && strcmp(arguments->all[i].name, name) == 0)
            return &arguments->all[i];
    return NULL;
}

const char *sherd_arguments_value(const struct sherd_arguments *arguments, const char *name)
{
    const struct sherd_argument *argument = sherd_arguments_find(arguments, name);

    return argument ? argument->value : NULL;
}

void sherd_argument_withdraw(struct sherd_argument *argument)
{
    if (!argument) return;
    free(argument->value);
    argument->value = NULL;
}

static int code_of(const struct sherd_option *option, size_t index)
{
    return option->letter ? option->letter : FIRST_LONG_CODE + (int)index;
}

static bool read_command_line(const struct sherd_daemon *daemon, int argc, char **argv,
                              struct sherd_arguments *out)
{
    struct option known[OPTIONS_MAX + 1] = {0};
    char letters[2 * OPTIONS_MAX + 1] = "", *end = letters;
    const struct sherd_option *option;
    int code;

    for (size_t i = 0; (option = sherd_option_at(daemon, i)); i++) {
        assert(i < OPTIONS_MAX);
        known[i] = (struct option){option->name, option->argument ? required_argument : no_argument,
                                   NULL, code_of(option, i)};
        if (option->letter) *end++ = option->letter;
        if (option->letter && option->argument) *end++ = ':';
    }
    while ((code = getopt_long(argc, argv, letters, known, NULL)) != -1) {
        const struct option *found = known;

        while (found->name && found->val != code)
            found++;
        if (!found->name) return false;
        sherd_arguments_add(out, found->name, NULL, found->has_arg ? optarg : "");
    }
    if (optind < argc) out->stray = argv[optind];
    return out->stray == NULL;
}

/* Answers the options that ask about the program rather than run it. */
static void answer_questions(const struct sherd_daemon *daemon, const struct sherd_arguments *given)
{
    if (sherd_arguments_find(given, "help"))
        sherd_help_print(daemon, stdout);
    else if (sherd_arguments_find(given, "version"))
        printf("%s %s\n", daemon->name, daemon->version);
    else if (sherd_arguments_find(given, "list-options"))
        sherd_help_print_json(daemon);
    else
        return;
    exit(fflush(stdout) != 0 || ferror(stdout));
}

bool sherd_options_parse(const struct sherd_daemon *daemon, int argc, char **argv,
                         struct sherd_arguments *out)
{
    *out = (struct sherd_arguments){0};
    if (!read_command_line(daemon, argc, argv, out)) return false;
    answer_questions(daemon, out);
    sherd_environment_read(daemon, out);
    return true;
}

int sherd_arguments_load_quietly(const struct sherd_arguments *arguments,
                                 struct sherd_conf_source source, struct sherd_conf *out,
                                 char *error, size_t error_size)
{
    struct sherd_conf_override overrides[SHERD_CONF_SETTINGS_MAX];
    char name[SHERD_OPTION_NAME_SIZE];
    const char *setting;

    source.overrides = overrides;
    source.override_count = 0;
    for (size_t i = 0; (setting = sherd_conf_setting_at(i)); i++) {
        const struct sherd_argument *given =
            sherd_arguments_find(arguments, sherd_environment_option_of(setting, name));

        if (given)
            overrides[source.override_count++] =
                (struct sherd_conf_override){setting, given->value, given->origin};
    }

    return sherd_conf_load_from(&source, out, error, error_size);
}

int sherd_arguments_load(const struct sherd_arguments *arguments, struct sherd_conf_source source,
                         struct sherd_conf *out, char *error, size_t error_size)
{
    int rc = sherd_arguments_load_quietly(arguments, source, out, error, error_size);

    if (rc == 0) log_configure((int)out->log_level, out->is_log_json);
    return rc;
}
