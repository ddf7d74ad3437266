#include "client/daemon/environment.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/base/log.h"

#define PREFIX "SHERD_"
#define BLANKS " \t\r\n"

const char *sherd_environment_variable_of(const char *name, char out[SHERD_OPTION_NAME_SIZE])
{
    (void)snprintf(out, SHERD_OPTION_NAME_SIZE, PREFIX "%.*s",
                   (int)(SHERD_OPTION_NAME_SIZE - sizeof(PREFIX)), name);
    for (char *c = out; *c != '\0'; c++)
        *c = (char)(*c == '-' ? '_' : (toupper)((unsigned char)*c));
    return out;
}

const char *sherd_environment_option_of(const char *setting, char out[SHERD_OPTION_NAME_SIZE])
{
    (void)snprintf(out, SHERD_OPTION_NAME_SIZE, "%s", setting);
    for (char *c = out; (c = strchr(c, '_'));)
        *c = '-';
    return out;
}

/* Writes the name of an option or setting that has a variable. Returns false after the last. */
static bool next_name(const struct sherd_daemon *daemon, size_t *cursor,
                      char out[SHERD_OPTION_NAME_SIZE])
{
    size_t setting_count = 0;

    while (sherd_conf_setting_at(setting_count))
        setting_count++;
    if (*cursor < setting_count)
        return sherd_environment_option_of(sherd_conf_setting_at((*cursor)++), out);
    for (;;) {
        const struct sherd_option *option = sherd_option_at(daemon, (*cursor)++ - setting_count);

        if (!option) return false;
        if (!option->has_no_variable) return sherd_environment_option_of(option->name, out);
    }
}

/* ---- Reading ---- */

/* Cuts the blanks around `text`, and then a pair of quotes. */
static char *trim(char *text)
{
    text += strspn(text, BLANKS);

    size_t size = strlen(text);
    while (size > 0 && strchr(BLANKS, text[size - 1]))
        size--;
    if (size >= 2 && strchr("\"'", text[0]) && text[size - 1] == text[0]) {
        text++;
        size -= 2;
    }
    text[size] = '\0';
    return text;
}

static bool is_on(const char *variable, const char *value)
{
    static const char *const words[] = {"0", "1", "false", "true", "no", "yes", "off", "on"};

    for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++)
        if (strcasecmp(value, words[i]) == 0) return i % 2 == 1;
    sherd_daemon_fail(SHERD_EXIT_USAGE,
                      "%s must be 1, true, yes or on, or 0, false, no or off, not '%.80s'",
                      variable, value);
}

static void read_variable(const struct sherd_daemon *daemon, const char *name, const char *variable,
                          struct sherd_arguments *arguments)
{
    const struct sherd_option *option = sherd_option_find(daemon, name);
    const char *text = getenv(variable);

    if (!text || sherd_arguments_find(arguments, name)) return;

    char *copy = strdup(text);
    if (!copy) sherd_daemon_fail(SHERD_EXIT_ENVIRONMENT, "no memory left");

    char *rest = trim(copy);
    while (rest) {
        const char *value = trim(strsep(&rest, option && option->repeats ? "," : ""));

        if (*value == '\0') continue;
        if (!option || option->argument)
            sherd_arguments_add(arguments, name, variable, value);
        else if (is_on(variable, value))
            sherd_arguments_add(arguments, name, variable, "");
    }
    free(copy);
}

/* The log comes first, so that the other mistakes are reported in its format. */
static void read_log(const struct sherd_daemon *daemon, struct sherd_arguments *arguments)
{
    read_variable(daemon, "log-format", "SHERD_LOG_FORMAT", arguments);
    read_variable(daemon, "log-level", "SHERD_LOG_LEVEL", arguments);
    read_variable(daemon, "log-level", "SHERD_LOG", arguments);

    const char *format = sherd_arguments_value(arguments, "log-format");
    log_configure(SHERD_LOG_INFO, format && strcasecmp(format, "json") == 0);
}

void sherd_environment_read(const struct sherd_daemon *daemon, struct sherd_arguments *arguments)
{
    char name[SHERD_OPTION_NAME_SIZE], variable[SHERD_OPTION_NAME_SIZE];

    read_log(daemon, arguments);
    read_variable(daemon, "ignore-environment", "SHERD_IGNORE_ENVIRONMENT", arguments);

    bool is_ignored = sherd_arguments_find(arguments, "ignore-environment") != NULL;
    for (size_t cursor = 0; next_name(daemon, &cursor, name);) {
        if (strcmp(name, "jwt-secret") == 0) continue;
        sherd_environment_variable_of(name, variable);
        if (is_ignored)
            unsetenv(variable); /* the library would still read SHERD_CREDENTIAL */
        else
            read_variable(daemon, name, variable, arguments);
    }
}

/* ---- Typing mistakes ---- */

/* Whether the names differ only in letter case, and by at most one character that was added, left
 * out, replaced or swapped with the next. */
static bool is_similar(const char *a, const char *b)
{
    while (*a != '\0' && (toupper)((unsigned char)*a) == *b) {
        a++;
        b++;
    }
    if (*a == '\0' || *b == '\0') return strlen(a) + strlen(b) <= 1;
    if (a[0] == b[1] && a[1] == b[0] && strcasecmp(a + 2, b + 2) == 0) return true;
    return strcasecmp(a + 1, b) == 0 || strcasecmp(a, b + 1) == 0 || strcasecmp(a + 1, b + 1) == 0;
}

static void warn_if_typo(const struct sherd_daemon *daemon, const char *given)
{
    char name[SHERD_OPTION_NAME_SIZE], variable[SHERD_OPTION_NAME_SIZE];
    char meant[SHERD_OPTION_NAME_SIZE] = "";

    for (size_t cursor = 0; next_name(daemon, &cursor, name);) {
        if (strcmp(given, sherd_environment_variable_of(name, variable)) == 0) return;
        if (is_similar(given, variable)) memcpy(meant, variable, sizeof(meant));
    }
    if (*meant != '\0') log_warn("the variable %s is ignored; did you mean %s?", given, meant);
}

void sherd_environment_warn_of_typos(const struct sherd_daemon *daemon)
{
    char given[SHERD_OPTION_NAME_SIZE];

    for (char **entry = environ; *entry; entry++) {
        if (strncasecmp(*entry, PREFIX, strlen(PREFIX)) != 0) continue;
        (void)snprintf(given, sizeof(given), "%.*s", (int)strcspn(*entry, "="), *entry);
        warn_if_typo(daemon, given);
    }
}
