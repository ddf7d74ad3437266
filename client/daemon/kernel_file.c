#include "client/daemon/kernel_file.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

char *sherd_kernel_file_read(const char *folder, const char *name, char *text, size_t size)
{
    char path[PATH_MAX];
    size_t filled = 0;
    int length = snprintf(path, sizeof(path), "%s/%s", folder, name);
    int fd = (size_t)length < sizeof(path) ? open(path, O_RDONLY | O_CLOEXEC) : -1;

    while (fd >= 0 && filled < size - 1) {
        ssize_t got = read(fd, text + filled, size - 1 - filled);

        if (got <= 0) break;
        filled += (size_t)got;
    }
    if (fd >= 0) close(fd);
    text[filled] = '\0';
    return text;
}

const char *sherd_kernel_file_after(const char *text, const char *start)
{
    for (const char *at = strstr(text, start); at; at = strstr(at + 1, start))
        if (at == text || at[-1] == '\n') return at + strlen(start);
    return "";
}

uint64_t sherd_kernel_file_number(const char *row, unsigned index)
{
    for (;; index--) {
        size_t digits;

        row += strspn(row, " \t");
        digits = strspn(row, "0123456789");
        if (digits == 0) return 0;
        if (index == 0) return strtoull(row, NULL, 10);
        row += digits;
    }
}
