/* text_fault.c - makes the functions of libc fail that allocate for a text. */
#include <stdarg.h>
#include <stdio.h>

#include "tests/support/alloc_fault.h"

/* The linker takes calls from libraries for wrapped ones too, which they are not, and wants these
 * to be visible. */
#pragma GCC visibility push(default)
/* NOLINTBEGIN(bugprone-reserved-identifier): the linker makes these names */
ssize_t __real_getline(char **line, size_t *size, FILE *file);
FILE *__real_open_memstream(char **text, size_t *size);
char *__real_realpath(const char *path, char *out);
char *__wrap_realpath(const char *path, char *out);
int __wrap_asprintf(char **out, const char *format, ...) __attribute__((format(printf, 2, 3)));
ssize_t __wrap_getline(char **line, size_t *size, FILE *file);
FILE *__wrap_open_memstream(char **text, size_t *size);

#pragma GCC visibility pop

#define HERE ((uintptr_t)__builtin_return_address(0))

int __wrap_asprintf(char **out, const char *format, ...)
{
    va_list arguments;
    int size;

    if (alloc_fault_takes(HERE)) return -1;
    va_start(arguments, format);
    size = vasprintf(out, format, arguments);
    va_end(arguments);
    return size;
}

ssize_t __wrap_getline(char **line, size_t *size, FILE *file)
{
    return alloc_fault_takes(HERE) ? -1 : __real_getline(line, size, file);
}

FILE *__wrap_open_memstream(char **text, size_t *size)
{
    return alloc_fault_takes(HERE) ? NULL : __real_open_memstream(text, size);
}

/* It allocates only if the caller gives it no buffer. */
char *__wrap_realpath(const char *path, char *out)
{
    return !out && alloc_fault_takes(HERE) ? NULL : __real_realpath(path, out);
}
/* NOLINTEND(bugprone-reserved-identifier) */
