/* log.h - log lines of daemons and tools, to stderr: time, level, name, text. Never used by the
 * library itself. Any thread; one line is one write. Where stderr is a pipe, socket or terminal
 * that has had no room for 200 ms, lines are dropped, and the next that fits says how many.
 *
 * A line is text or a JSON object. Control characters and malformed UTF-8 in a message are escaped,
 * so that nothing a user sends can begin another line. */
#ifndef SHERD_CLIENT_BASE_LOG_H
#define SHERD_CLIENT_BASE_LOG_H

#include <stdbool.h>

enum sherd_log_level { SHERD_LOG_ERROR, SHERD_LOG_WARN, SHERD_LOG_INFO, SHERD_LOG_DEBUG };

/* Before the first thread starts. `name` is kept, not copied. */
void log_init(const char *name, int level);

/* Changes the level and the format, likewise before the first thread starts. */
void log_configure(int level, bool is_json);

/* Any thread, at any time. */
void log_set_level(int level);

bool log_is_json(void);

void log_error(const char *format, ...) __attribute__((format(printf, 1, 2)));
void log_warn(const char *format, ...) __attribute__((format(printf, 1, 2)));
void log_info(const char *format, ...) __attribute__((format(printf, 1, 2)));
void log_debug(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* Logs at ERROR and exits with `code`: for what a process cannot go on without. */
_Noreturn void log_fatal(int code, const char *format, ...) __attribute__((format(printf, 2, 3)));

#endif
