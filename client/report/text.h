/* text.h - texts, sizes and times, as all reports show them. */
#ifndef SHERD_CLIENT_REPORT_TEXT_H
#define SHERD_CLIENT_REPORT_TEXT_H

#include <jansson.h>
#include <sherd/sherd.h>

enum { REPORT_SIZE_TEXT = 16, REPORT_COUNT_TEXT = 64 };

/* At most `bytes_max` of the bytes as valid UTF-8 with a closing zero, other bytes as \xNN. What
 * does not fit is left out. Returns the size. */
size_t report_make_valid(char *out, size_t size_max, struct sherd_bytes bytes, size_t bytes_max);

/* The same as a new JSON string. */
json_t *report_json_text(const char *text);

/* "1.5 MiB", and "1 key" or "2 keys". Both return `out`. */
const char *report_show_size(char out[REPORT_SIZE_TEXT], uint64_t bytes);
const char *report_show_count(char out[REPORT_COUNT_TEXT], uint64_t count, const char *noun);

uint64_t report_now_ms(void);  /* monotonic */
uint64_t report_wall_ms(void); /* since 1970 */

#endif
