#include "client/gateway/redis/text.h"

#include <ctype.h>
#include <errno.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>

enum { INTEGER_DIGITS_MAX = 19 };

bool redis_is_word(struct sherd_bytes text, const char *word)
{
    return text.size == strlen(word) && strncasecmp(text.data, word, text.size) == 0;
}

bool redis_parse_integer(struct sherd_bytes text, int64_t *out)
{
    const char *bytes = text.data;
    size_t sign = text.size != 0 && bytes[0] == '-';
    uint64_t magnitude = 0;

    if (text.size == sign || text.size - sign > INTEGER_DIGITS_MAX) return false;
    if (bytes[sign] == '0' && text.size != 1) return false;
    for (size_t i = sign; i < text.size; i++) {
        if (bytes[i] < '0' || bytes[i] > '9') return false;
        magnitude = magnitude * 10 + (uint64_t)(bytes[i] - '0');
    }
    if (magnitude - sign > INT64_MAX) return false;
    *out = sign != 0 ? -(int64_t)(magnitude - 1) - 1 : (int64_t)magnitude;
    return true;
}

bool redis_parse_float(struct sherd_bytes text, long double *out)
{
    char copy[REDIS_FLOAT_TEXT_SIZE], *end = NULL;

    if (text.size == 0 || text.size >= sizeof(copy)) return false;
    memcpy(copy, text.data, text.size);
    copy[text.size] = '\0';
    errno = 0;
    *out = strtold(copy, &end);

    bool is_out_of_range = errno == ERANGE && (isinf(*out) || fpclassify(*out) == FP_ZERO);
    return !isspace((unsigned char)copy[0]) && end == copy + text.size && !is_out_of_range &&
           !isnan(*out);
}

struct sherd_bytes redis_format_float(long double number, char out[REDIS_FLOAT_TEXT_SIZE])
{
    size_t size = (size_t)snprintf(out, REDIS_FLOAT_TEXT_SIZE, "%.17Lf", number);

    while (out[size - 1] == '0')
        size--;
    if (out[size - 1] == '.') size--;
    if (size == 2 && out[0] == '-' && out[1] == '0') return (struct sherd_bytes){out + 1, 1};
    return (struct sherd_bytes){out, size};
}

/* *at is behind the opening bracket, and moves behind the class. */
static bool class_matches(struct sherd_bytes pattern, size_t *at, unsigned char c)
{
    const unsigned char *p = pattern.data;
    bool is_negated = *at < pattern.size && p[*at] == '^', is_member = false;
    size_t i = *at + is_negated;

    for (; i < pattern.size && p[i] != ']'; i++) {
        if (p[i] == '\\' && i + 1 < pattern.size) {
            is_member |= p[++i] == c;
        } else if (i + 2 < pattern.size && p[i + 1] == '-') {
            is_member |= c >= MIN(p[i], p[i + 2]) && c <= MAX(p[i], p[i + 2]);
            i += 2;
        } else {
            is_member |= p[i] == c;
        }
    }
    *at = MIN(i + 1, pattern.size);
    return is_member != is_negated;
}

/* Matches one byte with the element at *at, which is no star, and moves behind that. */
static bool element_matches(struct sherd_bytes pattern, size_t *at, unsigned char c)
{
    const unsigned char *p = pattern.data;
    unsigned char element = p[(*at)++];

    if (element == '?') return true;
    if (element == '[') return class_matches(pattern, at, c);
    if (element == '\\' && *at < pattern.size) element = p[(*at)++];
    return element == c;
}

bool redis_matches(struct sherd_bytes pattern, struct sherd_bytes text, size_t *steps)
{
    const unsigned char *p = pattern.data, *t = text.data;
    size_t at = 0, behind_star = 0, star_end = 0;

    /* After a mismatch only the latest star needs to take one more byte. */
    for (size_t i = 0; *steps != 0;) {
        size_t from = at;
        bool is_star = at < pattern.size && p[at] == '*';

        if (is_star) {
            behind_star = ++at;
            star_end = i;
        }
        if (!is_star && i == text.size) return at == pattern.size;
        if (is_star && at == pattern.size) return true;

        bool fits = is_star || (at < pattern.size && element_matches(pattern, &at, t[i++]));
        *steps -= MIN(*steps, MAX(at - from, 1));
        if (fits) continue;
        if (behind_star == 0) return false;
        at = behind_star;
        i = ++star_end;
    }
    return false;
}
