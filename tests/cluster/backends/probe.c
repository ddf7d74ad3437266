/* probe.c - makes the calls of one back end for suite.py: backend_probe URL CONFIGURATION
 *
 * It prints "open", or the reason why not. Each line of input is a call:
 *   get|put|delete|check xKEY TIMEOUT_MS STREAM FILE
 * KEY is in hexadecimal, and FILE takes or has the value. STREAM is `plain`, `stop` (the sink or
 * source gives up before the end) or `late` (it takes until the deadline).
 * Each line of output is: STATUS IS_UNCERTAIN REASON */
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "client/base/clock.h"
#include "server/origin/backend/backend.h"

struct stream {
    FILE *file;
    const char *manner;
    uint64_t left, deadline_us;
};

static void linger(const struct stream *s)
{
    while (strcmp(s->manner, "late") == 0 && sherd_clock_now_us() <= s->deadline_us)
        poll(NULL, 0, (int)sherd_clock_ms_until(s->deadline_us));
}

static bool write_piece(void *context, struct sherd_bytes piece)
{
    struct stream *s = context;

    linger(s);
    return strcmp(s->manner, "stop") != 0 && fwrite(piece.data, piece.size, 1, s->file) == 1;
}

static bool read_piece(void *context, void *buffer, size_t size)
{
    struct stream *s = context;

    linger(s);
    s->left -= size;
    return (s->left > 0 || strcmp(s->manner, "stop") != 0) && fread(buffer, size, 1, s->file) == 1;
}

static struct sherd_bytes decode(char *hex)
{
    size_t size = strlen(hex) / 2;

    for (size_t i = 0; i < size; i++)
        hex[i] = (char)strtol((char[]){hex[2 * i], hex[2 * i + 1], '\0'}, NULL, 16);
    return (struct sherd_bytes){hex, size};
}

static struct sherd_backend_result call(struct sherd_backend *backend, char *line)
{
    const char *verb = strsep(&line, " ");
    struct sherd_bytes key = decode(strsep(&line, " ") + 1);
    uint64_t deadline_us = sherd_clock_now_us() + 1000 * strtoull(strsep(&line, " "), NULL, 10);
    struct stream s = {.manner = strsep(&line, " "), .deadline_us = deadline_us};
    struct sherd_backend_result result;
    struct sherd_backend_labels labels;
    struct stat status;

    if (strcmp(verb, "delete") == 0) return sherd_backend_delete(backend, key, deadline_us);
    s.file = fopen(strsep(&line, "\n"), strcmp(verb, "get") == 0 ? "we" : "re");
    if (!s.file || fstat(fileno(s.file), &status) != 0) abort();
    s.left = (uint64_t)status.st_size;
    if (strcmp(verb, "get") == 0)
        result = sherd_backend_get(
            backend, key, (struct sherd_backend_sink){write_piece, &s, &labels}, deadline_us);
    else if (strcmp(verb, "put") == 0)
        result = sherd_backend_put(
            backend, key, (struct sherd_backend_source){s.left, read_piece, &s}, deadline_us);
    else
        result = sherd_backend_check(backend, key, s.left);
    if (fclose(s.file) != 0) abort();
    return result;
}

int main(int argc, char **argv)
{
    static const char *const names[] = {"OK", "ABSENT", "REFUSED", "FAILED", "TIMEOUT", "STOPPED"};
    static struct sherd_conf conf;
    char reason[SHERD_BACKEND_REASON_SIZE], line[8192];

    if (argc != 3) return 2;

    struct sherd_conf_source source = {.path = argv[2], .is_partial = true};
    struct sherd_backend *backend =
        sherd_conf_load_from(&source, &conf, reason, sizeof(reason)) == 0
            ? sherd_backend_open(argv[1], &conf, reason)
            : NULL;

    sherd_conf_fini(&conf);
    puts(backend ? "open" : reason);
    while (fflush(stdout) == 0 && backend && fgets(line, sizeof(line), stdin)) {
        struct sherd_backend_result result = call(backend, line);

        printf("%s %d %s\n", names[result.status], result.is_uncertain, result.reason);
    }
    sherd_backend_close(backend);
    return 0;
}
