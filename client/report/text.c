#include "client/report/text.h"

#include <bsd/libutil.h>
#include <bsd/string.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

/* The bytes of the UTF-8 character at `s`, 0: it is none. */
static size_t character_size(const unsigned char *s, size_t left)
{
    size_t size = s[0] < 0x80 ? 1 : s[0] < 0xe0 ? 2 : s[0] < 0xf0 ? 3 : 4;

    if (size == 1) return 1;
    if (s[0] < 0xc2 || s[0] > 0xf4 || size > left) return 0;
    for (size_t i = 1; i < size; i++)
        if ((s[i] & 0xc0) != 0x80) return 0;
    if (s[0] == 0xe0 && s[1] < 0xa0) return 0; /* longer than need be */
    if (s[0] == 0xed && s[1] > 0x9f) return 0; /* half of a pair */
    if (s[0] == 0xf0 && s[1] < 0x90) return 0;
    if (s[0] == 0xf4 && s[1] > 0x8f) return 0; /* beyond the last one */
    return size;
}

size_t report_make_valid(char *out, size_t size_max, struct sherd_bytes bytes, size_t bytes_max)
{
    enum { ESCAPED = 4 }; /* "\xNN": no character takes more */
    const unsigned char *in = bytes.data;
    size_t used = 0, size;

    for (size_t i = 0; i < bytes.size && i < bytes_max && size_max - used > ESCAPED; i += size) {
        size = character_size(in + i, bytes.size - i);
        if (size > 0) {
            memcpy(out + used, in + i, size);
            used += size;
            continue;
        }
        size = 1;
        used += (size_t)snprintf(out + used, ESCAPED + 1, "\\x%02x", in[i]);
    }
    out[used] = '\0';
    return used;
}

json_t *report_json_text(const char *text)
{
    size_t size = strlen(text), size_max = 4 * size + 8;
    char *valid = malloc(size_max);
    json_t *out = NULL;

    if (valid == NULL) return json_null();
    report_make_valid(valid, size_max, (struct sherd_bytes){text, size}, size);
    out = json_string(valid);
    free(valid);
    return out;
}

const char *report_show_size(char out[REPORT_SIZE_TEXT], uint64_t bytes)
{
    int64_t number = bytes > INT64_MAX ? INT64_MAX : (int64_t)bytes;

    if (humanize_number(out, 9, number, "B", HN_AUTOSCALE, HN_DECIMAL | HN_IEC_PREFIXES) < 0)
        strlcpy(out, "?", REPORT_SIZE_TEXT);
    return out;
}

const char *report_show_count(char out[REPORT_COUNT_TEXT], uint64_t count, const char *noun)
{
    snprintf(out, REPORT_COUNT_TEXT, "%llu %s%s", (unsigned long long)count, noun,
             count == 1 ? "" : "s");
    return out;
}

static uint64_t ms_of(clockid_t clock)
{
    struct timespec now = {0};

    clock_gettime(clock, &now);
    return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

uint64_t report_now_ms(void) { return ms_of(CLOCK_MONOTONIC); }

uint64_t report_wall_ms(void) { return ms_of(CLOCK_REALTIME); }
