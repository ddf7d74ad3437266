#include "client/base/log.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

enum {
    LINE_BYTES_MAX = 2048, /* with a note of missing ones it fits PIPE_BUF */
    PATIENCE_MS = 200,
};

static const char *const level_names[] = {"error", "warn", "info", "debug"};

/* Set once, by log_init(), while there is one thread. */
static const char *log_name = "sherd";
static int log_level = SHERD_LOG_INFO;

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* two must not count on the same room */
static unsigned long dropped;                            /* since the last line; under the lock */

void log_init(const char *name, int level)
{
    const char *text = getenv("SHERD_LOG");

    log_name = name;
    log_level = level;
    for (int i = SHERD_LOG_ERROR; text && i <= SHERD_LOG_DEBUG; i++)
        if (strcmp(text, level_names[i]) == 0) log_level = i;
}

static size_t put_head(char line[LINE_BYTES_MAX], int level)
{
    struct timespec now;
    struct tm utc;
    size_t size;

    clock_gettime(CLOCK_REALTIME, &now);
    gmtime_r(&now.tv_sec, &utc);
    size = strftime(line, LINE_BYTES_MAX, "%Y-%m-%dT%H:%M:%S", &utc);
    size +=
        (size_t)snprintf(line + size, LINE_BYTES_MAX - size,
                         ".%03ldZ %s %.64s: ", now.tv_nsec / 1000000, level_names[level], log_name);
    return size;
}

/* Only the first line that finds no room waits for it. */
static bool has_room(void)
{
    struct pollfd log = {.fd = STDERR_FILENO, .events = POLLOUT};
    int rc;

    do {
        rc = poll(&log, 1, dropped == 0 ? PATIENCE_MS : 0);
    } while (rc < 0 && errno == EINTR);
    return rc != 0;
}

static void write_line(const char *line, size_t size)
{
    char text[2 * LINE_BYTES_MAX];
    size_t note_size = 0;

    if (dropped > 0) {
        note_size = put_head(text, SHERD_LOG_WARN);
        note_size += (size_t)snprintf(text + note_size, LINE_BYTES_MAX - note_size,
                                      "%lu lines are missing: the log was not read\n", dropped);
    }
    dropped = 0;
    memcpy(text + note_size, line, size);
    /* A log that cannot be written is nothing that one could log. */
    if (write(STDERR_FILENO, text, note_size + size) < 0) return;
}

static void put_line(int level, const char *format, va_list arguments)
{
    char line[LINE_BYTES_MAX];
    size_t size;
    int text;

    if (level > log_level) return;
    size = put_head(line, level);
    /* The analyzer loses track of a va_list that was passed on. */
    text = vsnprintf( // NOLINT(clang-analyzer-valist.Uninitialized)
        line + size, sizeof(line) - size, format, arguments);
    if (text > 0) size += (size_t)text;
    if (size > sizeof(line) - 1) size = sizeof(line) - 1; /* cut, for the newline */
    line[size++] = '\n';
    pthread_mutex_lock(&lock);
    if (has_room())
        write_line(line, size);
    else
        dropped++;
    pthread_mutex_unlock(&lock);
}

#define LOG_FUNCTION(name, level)           \
    void name(const char *format, ...)      \
    {                                       \
        va_list arguments;                  \
                                            \
        va_start(arguments, format);        \
        put_line(level, format, arguments); \
        va_end(arguments);                  \
    }

LOG_FUNCTION(log_error, SHERD_LOG_ERROR)
LOG_FUNCTION(log_warn, SHERD_LOG_WARN)
LOG_FUNCTION(log_info, SHERD_LOG_INFO)
LOG_FUNCTION(log_debug, SHERD_LOG_DEBUG)

void log_fatal(int code, const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    put_line(SHERD_LOG_ERROR, format, arguments);
    va_end(arguments);
    exit(code);
}
