#include "client/daemon/help.h"

#include <jansson.h>
#include <string.h>

#include "client/daemon/environment.h"

enum { HELP_COLUMN = 25, LINE_COLUMNS = 92 };

static const char environment_note[] =
    "An option --some-name, and a setting some_name of the configuration file, can also be\n"
    "given as the variable SHERD_SOME_NAME. The command line wins over the environment, and\n"
    "that over the file.\n";

static void print_option(const struct sherd_option *option, FILE *out)
{
    int column = fprintf(out, "  ");

    if (option->letter) column += fprintf(out, "-%c, ", option->letter);
    column += fprintf(out, "--%s", option->name);
    if (option->argument) column += fprintf(out, " %s", option->argument);
    for (const char *word = option->help; *word != '\0'; word += strspn(word, " ")) {
        int size = (int)strcspn(word, " ");

        if (column + 1 + size > LINE_COLUMNS) {
            (void)fputc('\n', out);
            column = 0;
        }
        column += fprintf(out, "%*s%.*s", column < HELP_COLUMN ? HELP_COLUMN - column : 1, "", size,
                          word);
        word += size;
    }
    (void)fputc('\n', out);
}

void sherd_help_print(const struct sherd_daemon *daemon, FILE *out)
{
    const struct sherd_option *option;

    for (const char *line = daemon->usage; *line != '\0'; line += strspn(line, "\n")) {
        int size = (int)strcspn(line, "\n");

        (void)fprintf(out, "%6s %s %.*s\n", line == daemon->usage ? "usage:" : "", daemon->name,
                      size, line);
        line += size;
    }
    (void)fprintf(out, "\n%s\n\n", daemon->summary);
    for (size_t i = 0; (option = sherd_option_at(daemon, i)); i++)
        print_option(option, out);
    (void)fprintf(out, "\n%s\n%s", environment_note, daemon->notes);
}

/* Returns an array of the parts of `text`, or NULL for NULL. */
static json_t *split(const char *text, const char *separators)
{
    json_t *parts = text ? json_array() : NULL;

    for (; text && *text != '\0'; text += strspn(text, separators)) {
        size_t size = strcspn(text, separators);

        json_array_append_new(parts, json_stringn(text, size));
        text += size;
    }
    return parts;
}

static json_t *describe(const struct sherd_option *option)
{
    char variable[SHERD_OPTION_NAME_SIZE], letter[] = {option->letter, '\0'};

    sherd_environment_variable_of(option->name, variable);
    return json_pack("{s:s, s:s?, s:s?, s:o?, s:s?, s:b, s:s}", "name", option->name, "letter",
                     option->letter ? letter : NULL, "argument", option->argument, "choices",
                     split(option->choices, "|"), "variable",
                     option->has_no_variable ? NULL : variable, "repeats", option->repeats, "help",
                     option->help);
}

void sherd_help_print_json(const struct sherd_daemon *daemon)
{
    json_t *options = json_array(), *variables = json_array();
    char name[SHERD_OPTION_NAME_SIZE];
    const struct sherd_option *option;
    const char *setting;

    for (size_t i = 0; (option = sherd_option_at(daemon, i)); i++)
        json_array_append_new(options, describe(option));
    for (size_t i = 0; (setting = sherd_conf_setting_at(i)); i++) {
        if (sherd_option_find(daemon, sherd_environment_option_of(setting, name))) continue;
        json_array_append_new(variables, json_string(sherd_environment_variable_of(setting, name)));
    }

    json_t *all = json_pack("{s:s, s:s, s:o, s:s, s:o, s:o}", "name", daemon->name, "summary",
                            daemon->summary, "usage", split(daemon->usage, "\n"), "notes",
                            daemon->notes, "options", options, "variables", variables);
    if (!all) sherd_daemon_fail(SHERD_EXIT_ENVIRONMENT, "no memory left");
    json_dumpf(all, stdout, JSON_INDENT(2));
    putchar('\n');
    json_decref(all);
}
