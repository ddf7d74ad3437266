/* buffer.h - bytes that grow. An append that finds no memory is remembered in `has_failed`, so a
 * caller can append several times and check once. All zero is an empty buffer. */
#ifndef SHERD_CLIENT_GATEWAY_CORE_BUFFER_H
#define SHERD_CLIENT_GATEWAY_CORE_BUFFER_H

#include <sherd/base.h>
#include <stdarg.h>

struct gateway_buffer {
    char *data;
    size_t size, capacity;
    bool has_failed;
};

/* Makes room for `more` bytes behind the end and returns where they go, or NULL. The caller adds to
 * `size` what it has written. */
char *gateway_buffer_reserve(struct gateway_buffer *b, size_t more);

void gateway_buffer_add(struct gateway_buffer *b, const void *data, size_t size);
void gateway_buffer_add_text(struct gateway_buffer *b, const char *text);
void gateway_buffer_add_number(struct gateway_buffer *b, int64_t number);
void gateway_buffer_printf(struct gateway_buffer *b, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
void gateway_buffer_vprintf(struct gateway_buffer *b, const char *format, va_list arguments)
    __attribute__((format(printf, 2, 0)));

/* Frees the bytes, and leaves an empty buffer. */
void gateway_buffer_fini(struct gateway_buffer *b);

#endif
