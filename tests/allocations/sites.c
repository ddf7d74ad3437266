#include "tests/allocations/sites.h"

#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { COMMAND_SIZE = PATH_MAX + 100, LINE_SIZE = 1024 };

static void executable(char out[PATH_MAX])
{
    ssize_t size = readlink("/proc/self/exe", out, PATH_MAX - 1);

    out[size > 0 ? size : 0] = '\0';
}

static FILE *ask(const char *format, unsigned long at)
{
    char command[COMMAND_SIZE], path[PATH_MAX];

    executable(path);
    snprintf(command, sizeof(command), format, path, at);
    return popen(command, "r"); // NOLINT(cert-env33-c): the command is ours
}

/* The last two parts of a path are enough: "server/keeper/keeper.c:56". */
static const char *short_path(const char *path)
{
    const char *at = path + strlen(path);
    int slashes = 0;

    while (at > path && slashes < 2)
        if (*--at == '/') slashes++;
    return *at == '/' ? at + 1 : at;
}

static void cut(char *line) { line[strcspn(line, " \n")] = '\0'; }

void sites_name(uintptr_t at, char out[SITE_NAME_SIZE])
{
    /* The address is of what follows the call. */
    FILE *pipe = ask("addr2line -f -e '%s' %lx", at - 1);
    char function[LINE_SIZE] = "?\n", place[LINE_SIZE] = "?\n";

    if (pipe && fgets(function, sizeof(function), pipe) && !fgets(place, sizeof(place), pipe))
        place[0] = '\0';
    if (pipe) pclose(pipe);
    cut(function);
    cut(place);
    snprintf(out, SITE_NAME_SIZE, "%.120s %.60s", short_path(place), function);
}

static void read_origin(uintptr_t at, char out[LINE_SIZE])
{
    FILE *pipe = ask("addr2line -f -i -e '%s' %lx | sed 's/ (discriminator.*//'", at - 1);

    out[pipe ? fread(out, 1, LINE_SIZE - 1, pipe) : 0] = '\0';
    if (pipe) pclose(pipe);
}

bool sites_are_copies(uintptr_t a, uintptr_t b)
{
    char of_a[LINE_SIZE], of_b[LINE_SIZE];

    read_origin(a, of_a);
    read_origin(b, of_b);
    return of_a[0] != '\0' && !strchr(of_a, '?') && strcmp(of_a, of_b) == 0;
}

/* xxhash comes as a header: without optimization its functions for streams stay in the objects,
 * where nothing calls them. */
static bool is_of_others(uintptr_t at)
{
    char name[SITE_NAME_SIZE];

    sites_name(at, name);
    return strncmp(name, "allocations/", 12) == 0 || strncmp(name, "support/", 8) == 0 ||
           strstr(name, " XXH_malloc");
}

size_t sites_list(uintptr_t *out, size_t max)
{
    FILE *pipe = ask("objdump -d -j .text --no-show-raw-insn '%s'", 0);
    char line[LINE_SIZE];
    bool follows_call = false;
    size_t count = 0;

    while (pipe && fgets(line, sizeof(line), pipe)) {
        if (follows_call) {
            uintptr_t at = strtoull(line, NULL, 16);
            if (count < max && !is_of_others(at)) out[count++] = at;
        }
        follows_call = (strstr(line, "call") || strstr(line, "\tbl\t")) && /* x86-64, arm64 */
                       strstr(line, "<__wrap_") && !strstr(line, "<__wrap_free");
    }
    if (pipe) pclose(pipe);
    return count;
}

/* `line` is `name` without the line number. */
static bool is_named_by(const char *name, const char *line)
{
    size_t path_size = strcspn(name, ":");

    return strncmp(name, line, path_size) == 0 && strcmp(strchr(name, ' '), line + path_size) == 0;
}

bool sites_mark_exempt(const uintptr_t *sites, size_t count, bool *is_exempt)
{
    char(*names)[SITE_NAME_SIZE] = calloc(count + 1, sizeof(*names));
    FILE *file = names ? fopen(EXEMPT_PATH, "re") : NULL;
    char line[LINE_SIZE];
    bool is_good = file != NULL;

    if (!file) perror(EXEMPT_PATH);
    for (size_t i = 0; file && i < count; i++)
        sites_name(sites[i], names[i]);
    while (file && fgets(line, sizeof(line), file)) {
        bool is_used = false;

        line[strcspn(line, "\r\n")] = '\0';
        if (line[0] == '#' || line[0] == '\0') continue;
        for (size_t i = 0; i < count; i++)
            if (is_named_by(names[i], line)) is_used = is_exempt[i] = true;
        if (!is_used) printf("exempt.txt names no allocation: %s\n", line);
        is_good = is_good && is_used;
    }
    if (file) fclose(file);
    free(names);
    return is_good;
}
