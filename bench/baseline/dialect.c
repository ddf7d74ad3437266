/* dialect.c - how Redis and memcached are asked. */
#include "bench/baseline/dialect.h"

#include <stdlib.h>
#include <string.h>

/* The next line, whole, is this one. */
static bool is_line(FILE *in, const char *wanted)
{
    char line[256];

    return fgets(line, sizeof(line), in) != NULL && strcmp(line, wanted) == 0;
}

static void redis_set(FILE *out, const struct bench_key *key, const unsigned char *value,
                      size_t size)
{
    fprintf(out, "*3\r\n$3\r\nSET\r\n$%zu\r\n%.*s\r\n$%zu\r\n", key->size, (int)key->size,
            key->text, size);
    fwrite(value, 1, size, out);
    fputs("\r\n", out);
}

static void redis_get(FILE *out, const struct bench_key *key, bool is_first, bool is_last)
{
    (void)is_first, (void)is_last;
    fprintf(out, "*2\r\n$3\r\nGET\r\n$%zu\r\n%.*s\r\n", key->size, (int)key->size, key->text);
}

static bool redis_is_stored(FILE *in) { return is_line(in, "+OK\r\n"); }

static bool redis_value(FILE *in, unsigned char *value, size_t size, bool is_last)
{
    char head[32];

    (void)is_last;
    snprintf(head, sizeof(head), "$%zu\r\n", size);
    return is_line(in, head) && fread(value, 1, size, in) == size && is_line(in, "\r\n");
}

static uint64_t redis_held(FILE *in, FILE *out)
{
    static const char wanted[] = "used_memory:";
    unsigned long long held = 0;
    char line[256];

    fputs("*2\r\n$4\r\nINFO\r\n$6\r\nmemory\r\n", out);
    if (fflush(out) != 0) return 0;
    while (held == 0 && fgets(line, sizeof(line), in) != NULL)
        if (strncmp(line, wanted, strlen(wanted)) == 0)
            held = strtoull(line + strlen(wanted), NULL, 10);
    return held;
}

static void memcached_set(FILE *out, const struct bench_key *key, const unsigned char *value,
                          size_t size)
{
    fprintf(out, "set %.*s 0 0 %zu\r\n", (int)key->size, key->text, size);
    fwrite(value, 1, size, out);
    fputs("\r\n", out);
}

/* All keys in one line, as its clients send them: with a line for each it is several times slower.
 */
static void memcached_get(FILE *out, const struct bench_key *key, bool is_first, bool is_last)
{
    fprintf(out, "%s %.*s%s", is_first ? "get" : "", (int)key->size, key->text,
            is_last ? "\r\n" : "");
}

static bool memcached_is_stored(FILE *in) { return is_line(in, "STORED\r\n"); }

static bool memcached_value(FILE *in, unsigned char *value, size_t size, bool is_last)
{
    char head[256];

    return fgets(head, sizeof(head), in) != NULL && memcmp(head, "VALUE ", 6) == 0 &&
           fread(value, 1, size, in) == size && is_line(in, "\r\n") &&
           (!is_last || is_line(in, "END\r\n"));
}

static uint64_t memcached_held(FILE *in, FILE *out)
{
    unsigned long long held = 0;
    char line[256];

    fputs("stats\r\n", out);
    if (fflush(out) != 0) return 0;
    while (fgets(line, sizeof(line), in) != NULL && strcmp(line, "END\r\n") != 0)
        sscanf(line, "STAT bytes %llu", &held);
    return held;
}

const struct bench_dialect bench_redis = {redis_set, redis_get, redis_is_stored, redis_value,
                                          redis_held};
const struct bench_dialect bench_memcached = {memcached_set, memcached_get, memcached_is_stored,
                                              memcached_value, memcached_held};
