#include "client/gateway/redis/writer.h"

#include <stdarg.h>
#include <string.h>

static void end_line(struct redis_writer *w) { gateway_buffer_add(w->bytes, "\r\n", 2); }

static void write_header(struct redis_writer *w, char type, int64_t number)
{
    gateway_buffer_add(w->bytes, &type, 1);
    gateway_buffer_add_number(w->bytes, number);
    end_line(w);
}

/* Ends the line that begins at `start`, in which line breaks become spaces. */
static void end_text_line(struct redis_writer *w, size_t start)
{
    for (size_t i = start; i < w->bytes->size; i++)
        if (w->bytes->data[i] == '\r' || w->bytes->data[i] == '\n') w->bytes->data[i] = ' ';
    end_line(w);
}

void redis_write_ok(struct redis_writer *w) { gateway_buffer_add(w->bytes, "+OK\r\n", 5); }

void redis_write_status(struct redis_writer *w, const char *text)
{
    size_t start = w->bytes->size;

    gateway_buffer_add_text(w->bytes, "+");
    gateway_buffer_add_text(w->bytes, text);
    end_text_line(w, start);
}

void redis_write_error(struct redis_writer *w, const char *format, ...)
{
    size_t start = w->bytes->size;
    va_list arguments;

    gateway_buffer_add_text(w->bytes, "-");
    va_start(arguments, format);
    gateway_buffer_vprintf(w->bytes, format, arguments);
    va_end(arguments);
    end_text_line(w, start);
}

void redis_write_integer(struct redis_writer *w, int64_t number) { write_header(w, ':', number); }

void redis_write_bulk(struct redis_writer *w, struct sherd_bytes bytes)
{
    w->is_too_large |= w->bytes->size + bytes.size > REDIS_REPLY_BYTES_MAX;
    if (w->is_too_large) return;
    write_header(w, '$', (int64_t)bytes.size);
    gateway_buffer_add(w->bytes, bytes.data, bytes.size);
    end_line(w);
}

void redis_write_text(struct redis_writer *w, const char *text)
{
    redis_write_bulk(w, (struct sherd_bytes){text, strlen(text)});
}

void redis_write_verbatim(struct redis_writer *w, struct sherd_bytes text)
{
    static const char format[] = "txt:";

    if (!w->is_resp3) {
        redis_write_bulk(w, text);
        return;
    }
    write_header(w, '=', (int64_t)(strlen(format) + text.size));
    gateway_buffer_add_text(w->bytes, format);
    gateway_buffer_add(w->bytes, text.data, text.size);
    end_line(w);
}

void redis_write_null(struct redis_writer *w)
{
    gateway_buffer_add_text(w->bytes, w->is_resp3 ? "_\r\n" : "$-1\r\n");
}

void redis_write_null_array(struct redis_writer *w)
{
    gateway_buffer_add_text(w->bytes, w->is_resp3 ? "_\r\n" : "*-1\r\n");
}

void redis_write_array(struct redis_writer *w, size_t count)
{
    write_header(w, '*', (int64_t)count);
}

void redis_write_set(struct redis_writer *w, size_t count)
{
    write_header(w, w->is_resp3 ? '~' : '*', (int64_t)count);
}

void redis_write_map(struct redis_writer *w, size_t pairs)
{
    write_header(w, w->is_resp3 ? '%' : '*', (int64_t)(w->is_resp3 ? pairs : 2 * pairs));
}
