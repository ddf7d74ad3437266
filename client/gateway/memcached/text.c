#include "client/gateway/memcached/text.h"

#include <inttypes.h>
#include <string.h>

#include "client/gateway/memcached/words.h"

#define BAD_EXPTIME "invalid exptime argument"

enum { ARGUMENTS_MAX = 6 };

/* The words behind the name of a command, without a final noreply. */
struct arguments {
    struct sherd_bytes at[ARGUMENTS_MAX + 1];
    size_t count;
};

static void require(struct memcached_request *r, bool holds, const char *reason)
{
    if (!holds) memcached_refuse(r, MEMCACHED_CLIENT_ERROR, reason);
}

static void parse_store(const struct arguments *a, struct memcached_request *r)
{
    uint64_t flags = 0;

    require(r, memcached_word_number(a->at[1], UINT32_MAX, &flags), MEMCACHED_BAD_LINE);
    require(r, memcached_word_exptime(a->at[2], &r->exptime), MEMCACHED_BAD_LINE);
    memcached_word_value_size(a->at[3], r);
    r->flags = (uint32_t)flags;
}

static void parse_cas(const struct arguments *a, struct memcached_request *r)
{
    parse_store(a, r);
    r->has_cas = true;
    require(r, memcached_word_number(a->at[4], UINT64_MAX, &r->cas), MEMCACHED_BAD_LINE);
}

static void parse_arithmetic(const struct arguments *a, struct memcached_request *r)
{
    require(r, memcached_word_number(a->at[1], UINT64_MAX, &r->delta),
            "invalid numeric delta argument");
}

static void parse_touch(const struct arguments *a, struct memcached_request *r)
{
    r->has_exptime = true;
    require(r, memcached_word_exptime(a->at[1], &r->exptime), BAD_EXPTIME);
}

static void parse_delete(const struct arguments *a, struct memcached_request *r)
{
    require(r, a->count == 1 || (a->count == 2 && memcached_word_is(a->at[1], "0")),
            MEMCACHED_BAD_LINE ".  Usage: delete <key> [noreply]");
}

static void parse_flush(const struct arguments *a, struct memcached_request *r)
{
    require(r, a->count == 0 || memcached_word_exptime(a->at[0], &r->exptime), BAD_EXPTIME);
}

static void parse_verbosity(const struct arguments *a, struct memcached_request *r)
{
    uint64_t level;

    require(r, memcached_word_number(a->at[0], UINT32_MAX, &level), MEMCACHED_BAD_LINE);
}

static void parse_stats(const struct arguments *a, struct memcached_request *r)
{
    if (a->count != 0) require(r, memcached_word_key(a->at[0], &r->key), MEMCACHED_BAD_LINE);
}

static void parse_quit(const struct arguments *a, struct memcached_request *r)
{
    (void)a;
    r->closes = true;
}

static const struct command {
    const char *name;
    enum memcached_command command;
    bool takes_noreply;
    size_t min, max; /* of its arguments, with noreply */
    void (*parse)(const struct arguments *a, struct memcached_request *r);
} commands[] = {
    {"set",       MEMCACHED_SET,       true,  4, 5,        parse_store     },
    {"add",       MEMCACHED_ADD,       true,  4, 5,        parse_store     },
    {"replace",   MEMCACHED_REPLACE,   true,  4, 5,        parse_store     },
    {"append",    MEMCACHED_APPEND,    true,  4, 5,        parse_store     },
    {"prepend",   MEMCACHED_PREPEND,   true,  4, 5,        parse_store     },
    {"cas",       MEMCACHED_SET,       true,  5, 6,        parse_cas       },
    {"incr",      MEMCACHED_INCREMENT, true,  2, 3,        parse_arithmetic},
    {"decr",      MEMCACHED_DECREMENT, true,  2, 3,        parse_arithmetic},
    {"touch",     MEMCACHED_GET,       true,  2, 3,        parse_touch     },
    {"delete",    MEMCACHED_DELETE,    true,  1, 3,        parse_delete    },
    {"flush_all", MEMCACHED_FLUSH,     true,  0, 2,        parse_flush     },
    {"verbosity", MEMCACHED_NOOP,      true,  1, 2,        parse_verbosity },
    {"stats",     MEMCACHED_STATS,     false, 0, SIZE_MAX, parse_stats     },
    {"version",   MEMCACHED_VERSION,   false, 0, SIZE_MAX, NULL            },
    {"quit",      MEMCACHED_IGNORE,    false, 0, SIZE_MAX, parse_quit      },
};

static void parse_command(const struct command *c, struct sherd_bytes rest,
                          struct memcached_request *r)
{
    struct arguments a = {0};
    bool has_key = c->command >= MEMCACHED_GET;

    while (a.count <= ARGUMENTS_MAX && (a.at[a.count] = memcached_word_next(&rest)).size != 0)
        a.count++;
    if (a.count < c->min || a.count > c->max) {
        memcached_refuse(r, MEMCACHED_UNKNOWN_COMMAND, NULL);
        return;
    }
    r->command = c->command;
    r->is_silent =
        c->takes_noreply && a.count > has_key && memcached_word_is(a.at[a.count - 1], "noreply");
    a.count -= r->is_silent;
    if (has_key) require(r, memcached_word_key(a.at[0], &r->key), MEMCACHED_BAD_LINE);
    if (c->parse) c->parse(&a, r);
}

static void parse_retrieval(struct sherd_bytes *line, struct memcached_retrieval *retrieval,
                            struct memcached_request *r)
{
    struct sherd_bytes rest = *line, word = memcached_word_next(&rest);

    if (word.size == 0) memcached_refuse(r, MEMCACHED_UNKNOWN_COMMAND, NULL);
    if (retrieval->has_exptime) {
        require(r, memcached_word_exptime(word, &retrieval->exptime), BAD_EXPTIME);
        *line = rest;
    }
    for (; word.size != 0; word = memcached_word_next(&rest))
        require(r, word.size <= MEMCACHED_KEY_MAX, MEMCACHED_BAD_LINE);
    r->text.is_retrieval = r->command != MEMCACHED_REFUSE;
}

/* A web page can make a browser send a request to a port on loopback, with commands in its body. */
static bool is_http(struct sherd_bytes line)
{
    return memmem(line.data, line.size, " HTTP/", strlen(" HTTP/")) != NULL;
}

void memcached_text_parse(struct sherd_bytes *line, struct memcached_retrieval *retrieval,
                          struct memcached_request *r)
{
    struct sherd_bytes name = memcached_word_next(line);
    bool touches = memcached_word_is(name, "gat") || memcached_word_is(name, "gats");

    if (touches || memcached_word_is(name, "get") || memcached_word_is(name, "gets")) {
        *retrieval = (struct memcached_retrieval){.wants_cas = name.size == strlen("gets"),
                                                  .has_exptime = touches};
        parse_retrieval(line, retrieval, r);
        return;
    }
    for (size_t i = 0; i < sizeof(commands) / sizeof(commands[0]); i++) {
        if (!memcached_word_is(name, commands[i].name)) continue;
        parse_command(&commands[i], *line, r);
        return;
    }
    r->closes = is_http(*line);
    if (!r->closes) memcached_refuse(r, MEMCACHED_UNKNOWN_COMMAND, NULL);
}

size_t memcached_text_next_key(struct memcached_retrieval *retrieval, struct sherd_bytes keys,
                               struct memcached_request *r)
{
    struct sherd_bytes rest = keys;

    memcached_word_key(memcached_word_next(&rest), &r->key);

    size_t size = keys.size - rest.size;
    r->command = r->key.size != 0 ? MEMCACHED_GET : MEMCACHED_NOOP;
    r->wants_value = true;
    r->wants_cas = retrieval->wants_cas;
    r->has_exptime = retrieval->has_exptime;
    r->exptime = retrieval->exptime;
    r->text.is_retrieval = true;
    r->text.is_first = !retrieval->has_begun;
    r->text.is_last = memcached_word_next(&rest).size == 0;
    retrieval->has_begun = true;
    return size;
}

/* Replies */

static void write_item(const struct memcached_request *r, const struct memcached_result *result,
                       struct gateway_buffer *out)
{
    gateway_buffer_add_text(out, "VALUE ");
    gateway_buffer_add(out, r->key.data, r->key.size);
    gateway_buffer_add_text(out, " ");
    gateway_buffer_add_number(out, result->flags);
    gateway_buffer_add_text(out, " ");
    gateway_buffer_add_number(out, (int64_t)result->value.size);
    if (r->wants_cas) gateway_buffer_printf(out, " %" PRIu64, result->cas);
    gateway_buffer_add_text(out, "\r\n");
    gateway_buffer_add(out, result->value.data, result->value.size);
    gateway_buffer_add_text(out, "\r\n");
}

static void write_stats(const struct memcached_request *r, const struct memcached_result *result,
                        struct gateway_buffer *out)
{
    struct sherd_bytes rest = {result->value.data, result->value.size};

    while (rest.size != 0) {
        struct sherd_bytes name = memcached_word_next(&rest), value = memcached_word_next(&rest);

        gateway_buffer_printf(out, "STAT %.*s %.*s\r\n", (int)name.size, (const char *)name.data,
                              (int)value.size, (const char *)value.data);
    }

    bool is_reset = memcached_word_is((struct sherd_bytes){r->key.data, r->key.size}, "reset");
    gateway_buffer_add_text(out, is_reset ? "RESET" : "END");
}

static void write_success(const struct memcached_request *r, const struct memcached_result *result,
                          struct gateway_buffer *out)
{
    switch (r->command) {
    case MEMCACHED_STATS: write_stats(r, result, out); break;
    case MEMCACHED_VERSION: gateway_buffer_add_text(out, "VERSION " MEMCACHED_VERSION_TEXT); break;
    case MEMCACHED_GET: gateway_buffer_add_text(out, "TOUCHED"); break;
    case MEMCACHED_DELETE: gateway_buffer_add_text(out, "DELETED"); break;
    case MEMCACHED_INCREMENT:
    case MEMCACHED_DECREMENT: gateway_buffer_printf(out, "%" PRIu64, result->number); break;
    default: gateway_buffer_add_text(out, memcached_takes_value(r->command) ? "STORED" : "OK");
    }
}

void memcached_text_write(const struct memcached_request *r, const struct memcached_result *result,
                          struct gateway_buffer *out)
{
    static const char *const failures[] = {
        [MEMCACHED_NOT_FOUND] = "NOT_FOUND",
        [MEMCACHED_NOT_STORED] = "NOT_STORED",
        [MEMCACHED_EXISTS] = "EXISTS",
        [MEMCACHED_NOT_A_NUMBER] = "CLIENT_ERROR cannot increment or decrement non-numeric value",
        [MEMCACHED_TOO_LARGE] = "SERVER_ERROR object too large for cache",
        [MEMCACHED_UNKNOWN_COMMAND] = "ERROR",
        [MEMCACHED_DENIED] = "CLIENT_ERROR ",
        [MEMCACHED_CLIENT_ERROR] = "CLIENT_ERROR ",
        [MEMCACHED_SERVER_ERROR] = "SERVER_ERROR ",
    };

    if (r->text.is_retrieval && result->status <= MEMCACHED_NOT_FOUND) {
        if (r->command == MEMCACHED_GET && result->status == MEMCACHED_OK)
            write_item(r, result, out);
        if (r->text.is_last) gateway_buffer_add_text(out, "END\r\n");
        return;
    }
    if (result->status == MEMCACHED_OK)
        write_success(r, result, out);
    else
        gateway_buffer_add_text(out, failures[result->status]);
    if (result->reason) gateway_buffer_add_text(out, result->reason);
    gateway_buffer_add_text(out, "\r\n");
}
