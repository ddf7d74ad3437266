/* options.h - the options of sherd-server and sherd-gateway.
 *
 * A daemon describes its options in one table. The parser, --help, --list-options and the names of
 * the environment variables all come from it. The command line wins over the environment, and that
 * over the configuration file. Everything here is for the start of a process: it needs a single
 * thread, and exits after a mistake. */
#ifndef SHERD_CLIENT_DAEMON_OPTIONS_H
#define SHERD_CLIENT_DAEMON_OPTIONS_H

#include <stddef.h>

#include "client/base/conf.h"

enum { SHERD_EXIT_USAGE = 2, SHERD_EXIT_ENVIRONMENT = 6, SHERD_OPTION_NAME_SIZE = 48 };

struct sherd_option {
    const char *name;     /* without "--"; NULL ends a table */
    const char *argument; /* such as "FILE"; NULL for a flag */
    const char *help;
    const char *choices; /* for completion, as "text|json"; or NULL */
    char letter;         /* the short form, or 0 */
    bool repeats;        /* each value counts, and the variable holds a list */
    bool has_no_variable;
};

struct sherd_daemon {
    const char *name, *version, *summary;
    const char *usage; /* the forms of the command line, one on each line, without the name */
    const char *notes; /* the end of the help */
    const struct sherd_option *options; /* besides those that all daemons have */
};

/* One value of an option, or of a setting of the configuration file. */
struct sherd_argument {
    char name[SHERD_OPTION_NAME_SIZE];   /* spelt as an option: "keeper-dir" */
    char origin[SHERD_OPTION_NAME_SIZE]; /* for messages: "--keeper-dir" or "SHERD_KEEPER_DIR" */
    char *value;                         /* "" for a flag; NULL once it has been withdrawn */
    bool is_variable;
};

/* What a daemon was given, in order. It lasts as long as the process. */
struct sherd_arguments {
    struct sherd_argument *all;
    size_t count;
    const char *stray; /* the first word of the command line that is no option, or NULL */
};

/* Reads the command line and the environment. Exits after --help, --version and --list-options.
 * Returns false for a stray word, and for a mistake that getopt has reported. */
bool sherd_options_parse(const struct sherd_daemon *daemon, int argc, char **argv,
                         struct sherd_arguments *out);

/* The daemon's own options, and then the common ones. Returns NULL after the last. */
const struct sherd_option *sherd_option_at(const struct sherd_daemon *daemon, size_t index);

/* Returns the option of that name, or NULL. */
const struct sherd_option *sherd_option_find(const struct sherd_daemon *daemon, const char *name);

/* Appends a copy of `value`. `variable` is NULL for a value from the command line. */
void sherd_arguments_add(struct sherd_arguments *arguments, const char *name, const char *variable,
                         const char *value);

/* Returns the last argument of that name, or NULL. */
struct sherd_argument *sherd_arguments_find(const struct sherd_arguments *arguments,
                                            const char *name);

/* Returns its value, or NULL. */
const char *sherd_arguments_value(const struct sherd_arguments *arguments, const char *name);

/* Makes it as if the argument had not been given. NULL is allowed. */
void sherd_argument_withdraw(struct sherd_argument *argument);

/* Loads the file of `source`, in which the arguments replace the settings of the same names, and
 * sets the level and format of the log. Results are those of sherd_conf_load_from(). */
int sherd_arguments_load(const struct sherd_arguments *arguments, struct sherd_conf_source source,
                         struct sherd_conf *out, char *error, size_t error_size);

/* The same, but it leaves the log alone. Any thread may call it, at any time. */
int sherd_arguments_load_quietly(const struct sherd_arguments *arguments,
                                 struct sherd_conf_source source, struct sherd_conf *out,
                                 char *error, size_t error_size);

/* Reports why the daemon cannot start, as JSON if the log is, and exits with `code`. */
[[noreturn]] void sherd_daemon_fail(int code, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

#endif
