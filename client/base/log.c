#include "client/base/log.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

enum {
    LINE_BYTES_MAX = 2048, /* with a note of missing ones it fits PIPE_BUF */
    ESCAPE_BYTES_MAX = 8,
    PATIENCE_MS = 200,
};

static const char *const level_names[] = {"error", "warn", "info", "debug"};

/* Set while there is one thread. */
static const char *log_name = "sherd";
static bool is_log_json;

static _Atomic int log_level = SHERD_LOG_INFO;

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* two must not count on the same room */
static unsigned long dropped;                            /* since the last line; under the lock */

void log_init(const char *name, int level)
{
    log_name = name;
    log_level = level;
}

void log_configure(int level, bool is_json)
{
    log_level = level;
    is_log_json = is_json;
}

void log_set_level(int level) { log_level = level; }

bool log_is_json(void) { return is_log_json; }

static size_t put_head(char line[LINE_BYTES_MAX], int level)
{
    struct timespec now;
    struct tm utc;
    char time[32];

    clock_gettime(CLOCK_REALTIME, &now);
    gmtime_r(&now.tv_sec, &utc);
    strftime(time, sizeof(time), "%Y-%m-%dT%H:%M:%S", &utc);
    return (size_t)snprintf(
        line, LINE_BYTES_MAX,
        is_log_json ? "{\"time\":\"%s.%03ldZ\",\"level\":\"%s\",\"name\":\"%.64s\",\"message\":\""
                    : "%s.%03ldZ %s %.64s: ",
        time, now.tv_nsec / 1000000, level_names[level], log_name);
}

/* Returns the size of the character at `text`, or 0 if it is malformed UTF-8, a control character,
 * or one of Unicode's line separators. */
static size_t printable_size(const unsigned char *text)
{
    static const uint32_t lowest[] = {[2] = 0xa0, [3] = 0x800, [4] = 0x10000};

    if (text[0] < 0x80) return text[0] >= ' ' && text[0] != 0x7f;
    if (text[0] < 0xc0 || text[0] >= 0xf8) return 0;

    size_t size = text[0] >= 0xf0 ? 4 : text[0] >= 0xe0 ? 3 : 2;
    uint32_t code = text[0] & (0x7fU >> size);

    for (size_t i = 1; i < size; i++) {
        if ((text[i] & 0xc0) != 0x80) return 0;
        code = code << 6 | (text[i] & 0x3fU);
    }
    if (code < lowest[size] || code > 0x10ffff || (code >= 0xd800 && code <= 0xdfff)) return 0;
    return code == 0x2028 || code == 0x2029 ? 0 : size;
}

/* Makes a whole line of `message`, which is cut if it is too long. Returns the line's size. A byte
 * that is not printable reads \xNN in both formats. */
static size_t make_line(char line[LINE_BYTES_MAX], int level, const char *message)
{
    const char *end = is_log_json ? "\"}\n" : "\n";
    const unsigned char *next = (const unsigned char *)message;
    size_t size = put_head(line, level);

    while (*next != '\0' && size + ESCAPE_BYTES_MAX + strlen(end) < LINE_BYTES_MAX) {
        size_t printable = printable_size(next);

        if (is_log_json && (printable == 0 || *next == '"' || *next == '\\')) line[size++] = '\\';
        if (printable == 0)
            size += (size_t)snprintf(line + size, LINE_BYTES_MAX - size, "\\x%02x", *next++);
        for (; printable > 0; printable--)
            line[size++] = (char)*next++;
    }
    return size + (size_t)snprintf(line + size, LINE_BYTES_MAX - size, "%s", end);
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
        char note[80];

        snprintf(note, sizeof(note), "%lu lines are missing: the log was not read", dropped);
        note_size = make_line(text, SHERD_LOG_WARN, note);
    }
    dropped = 0;
    memcpy(text + note_size, line, size);
    /* A log that cannot be written is nothing that one could log. */
    if (write(STDERR_FILENO, text, note_size + size) < 0) return;
}

static void put_line(int level, const char *format, va_list arguments)
{
    char message[LINE_BYTES_MAX], line[LINE_BYTES_MAX];
    size_t size;

    if (level > log_level) return;
    /* The analyzer loses track of a va_list that was passed on. */
    vsnprintf( // NOLINT(clang-analyzer-valist.Uninitialized)
        message, sizeof(message), format, arguments);
    size = make_line(line, level, message);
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
