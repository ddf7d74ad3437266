/* text.h - reads words, numbers and patterns in arguments and values, by Redis's rules. */
#ifndef SHERD_CLIENT_GATEWAY_REDIS_TEXT_H
#define SHERD_CLIENT_GATEWAY_REDIS_TEXT_H

#include <sherd/base.h>
#include <stdint.h>

enum {
    REDIS_FLOAT_TEXT_SIZE = 5 << 10,
    REDIS_MATCH_STEPS = 16'000'000, /* between two turns of other clients */
};

/* The arguments of "%.*s" for at most 128 bytes of an argument. */
#define REDIS_SHOWN(bytes) \
    (int)((bytes).size < 128 ? (bytes).size : 128), (const char *)(bytes).data

/* Whether `text` is `word`, in any case. */
bool redis_is_word(struct sherd_bytes text, const char *word);

/* Accepts only the shortest decimal form: no plus sign, spaces or leading zeros. */
bool redis_parse_integer(struct sherd_bytes text, int64_t *out);

/* Accepts infinity, but not NaN. */
bool redis_parse_float(struct sherd_bytes text, long double *out);

/* Writes a finite number as INCRBYFLOAT stores it. The result borrows from `out`. */
struct sherd_bytes redis_format_float(long double number, char out[REDIS_FLOAT_TEXT_SIZE]);

/* Matches with *, ?, [a-z], [^a] and \. That can take the product of the two sizes, so each byte of
 * the pattern that it looks at takes one of *steps. Once those are 0, the result means nothing. */
bool redis_matches(struct sherd_bytes pattern, struct sherd_bytes text, size_t *steps);

#endif
