#include "client/gateway/core/buffer.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

enum { CAPACITY_MIN = 64, DIGITS_MAX = 20 };

char *gateway_buffer_reserve(struct gateway_buffer *b, size_t more)
{
    if (b->has_failed) return NULL;
    if (!b->data || more > b->capacity - b->size) {
        /* The spare bytes let a short trailer follow a large value without another copy. */
        size_t capacity = MAX(b->size + more + CAPACITY_MIN, b->capacity + b->capacity / 2);
        char *data = more < SIZE_MAX / 4 ? realloc(b->data, capacity) : NULL;

        b->has_failed = !data;
        if (!data) return NULL;
        b->data = data;
        b->capacity = capacity;
    }
    return b->data + b->size;
}

void gateway_buffer_add(struct gateway_buffer *b, const void *data, size_t size)
{
    char *at = size != 0 ? gateway_buffer_reserve(b, size) : NULL;

    if (!at) return;
    memcpy(at, data, size);
    b->size += size;
}

void gateway_buffer_add_text(struct gateway_buffer *b, const char *text)
{
    gateway_buffer_add(b, text, strlen(text));
}

void gateway_buffer_add_number(struct gateway_buffer *b, int64_t number)
{
    char digits[DIGITS_MAX], *at = digits + DIGITS_MAX;
    uint64_t rest = number < 0 ? 0 - (uint64_t)number : (uint64_t)number;

    do
        *--at = (char)('0' + rest % 10);
    while ((rest /= 10) != 0);
    if (number < 0) *--at = '-';
    gateway_buffer_add(b, at, (size_t)(digits + DIGITS_MAX - at));
}

void gateway_buffer_vprintf(struct gateway_buffer *b, const char *format, va_list arguments)
{
    char *text = NULL;
    int size = vasprintf(&text, format, arguments);

    if (size < 0) {
        b->has_failed = true;
        return;
    }
    gateway_buffer_add(b, text, (size_t)size);
    free(text);
}

void gateway_buffer_printf(struct gateway_buffer *b, const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    gateway_buffer_vprintf(b, format, arguments);
    va_end(arguments);
}

void gateway_buffer_fini(struct gateway_buffer *b)
{
    free(b->data);
    *b = (struct gateway_buffer){0};
}
