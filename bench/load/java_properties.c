#include "bench/load/java_properties.h"

#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "bench/bench.h"

#define BLANKS    " \t\f"
#define LINE_ENDS "\r\n"

enum { FILE_BYTES_MAX = 1 << 20, HEX_DIGITS = 4 };

struct reader {
    char *next; /* texts are decoded in place, behind this */
    unsigned line;
};

static void skip_blanks(struct reader *r) { r->next += strspn(r->next, BLANKS); }

static void skip_line_end(struct reader *r)
{
    if (*r->next == '\r') r->next++;
    if (*r->next == '\n') r->next++;
    r->line++;
}

/* Takes the next line off the text, joined with the lines that continue it. */
static char *take_line(struct reader *r)
{
    char *line = r->next, *out = line;

    while (!strchr(LINE_ENDS, *r->next)) { /* strchr also finds the end of the text */
        if (r->next[0] == '\\' && strchr(LINE_ENDS, r->next[1])) {
            r->next++;
            skip_line_end(r);
            skip_blanks(r);
            continue;
        }
        if (*r->next == '\\') *out++ = *r->next++;
        *out++ = *r->next++;
    }
    skip_line_end(r);
    *out = '\0';
    return line;
}

/* Ends the name at the beginning of `line`, and returns the value. */
static char *split(char *line)
{
    char *end = line, *value;

    while (!strchr("=:" BLANKS, *end))
        end += *end == '\\' ? 2 : 1;
    value = end + strspn(end, BLANKS);
    if (*value == '=' || *value == ':') value++;
    value += strspn(value, BLANKS);
    *end = '\0';
    return value;
}

/* Decodes the XXXX of \uXXXX. */
static bool decode_hex(const char *text, char *out)
{
    char digits[HEX_DIGITS + 1];
    long code;

    snprintf(digits, sizeof(digits), "%.*s", HEX_DIGITS, text);
    if (strspn(digits, "0123456789abcdefABCDEF") != HEX_DIGITS) return false;
    code = strtol(digits, NULL, 16);
    *out = (char)(isascii((int)code) && isprint((int)code) ? code : '?');
    return true;
}

/* Decodes the escape sequences in place. False if one is malformed. */
static bool decode(char *text)
{
    char *out = text;

    for (; *text != '\0'; text++, out++) {
        if (*text != '\\') {
            *out = *text;
            continue;
        }
        switch (*++text) {
        case 't': *out = '\t'; break;
        case 'n': *out = '\n'; break;
        case 'r': *out = '\r'; break;
        case 'f': *out = '\f'; break;
        case 'u':
            if (!decode_hex(text + 1, out)) return false;
            text += HEX_DIGITS;
            break;
        default: *out = *text; break;
        }
    }
    *out = '\0';
    return true;
}

static int parse(const char *path, struct reader *r, bench_property_fn *take, void *context)
{
    int code = 0;

    if (strncmp(r->next, "\xef\xbb\xbf", 3) == 0) r->next += 3;
    for (skip_blanks(r); code == 0 && *r->next != '\0'; skip_blanks(r)) {
        unsigned line = r->line;
        char *name, *value;

        if (*r->next == '#' || *r->next == '!') r->next += strcspn(r->next, LINE_ENDS);
        name = take_line(r);
        if (*name == '\0') continue;
        value = split(name);
        if (!decode(name) || !decode(value))
            return bench_fail(BENCH_USAGE, "%s:%u: \\u needs four hexadecimal digits", path, line);
        code = take(context, line, name, value);
    }
    return code;
}

/* `text` is zeroed, and has room for FILE_BYTES_MAX + 2 bytes. */
static int read_text(const char *path, char *text)
{
    FILE *file = fopen(path, "re");
    size_t size;
    bool has_failed;

    if (file == NULL) return bench_fail(BENCH_USAGE, "%s: %s", path, strerror(errno));
    size = fread(text, 1, FILE_BYTES_MAX + 1, file);
    has_failed = ferror(file) != 0;
    fclose(file);
    if (has_failed) return bench_fail(BENCH_USAGE, "%s: cannot be read", path);
    if (size > FILE_BYTES_MAX) return bench_fail(BENCH_USAGE, "%s: larger than 1 MiB", path);
    if (strlen(text) != size)
        return bench_fail(BENCH_USAGE, "%s has a zero byte; if it is UTF-16, save it as UTF-8",
                          path);
    return 0;
}

int bench_java_properties_read(const char *path, bench_property_fn *take, void *context)
{
    char *text = calloc(1, FILE_BYTES_MAX + 2);
    int code;

    if (text == NULL) return bench_fail(BENCH_ENVIRONMENT, "no memory");
    code = read_text(path, text);
    if (code == 0) code = parse(path, &(struct reader){text, 1}, take, context);
    free(text);
    return code;
}
