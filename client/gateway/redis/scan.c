/* scan.c - the commands that go through a whole database. None of them sees a snapshot. */
#include <bsd/stdlib.h>
#include <errno.h>
#include <inttypes.h>
#include <stdckdint.h>
#include <stdio.h>
#include <sys/param.h>

#include "client/gateway/core/connection.h"
#include "client/gateway/core/databases.h"
#include "client/gateway/core/flush.h"
#include "client/gateway/redis/access.h"
#include "client/gateway/redis/request.h"
#include "client/gateway/redis/table.h"

enum {
    PATTERN_BYTES_MAX = 2048,
    PAGE_KEYS_DEFAULT = 10,
    PAGE_KEYS_MAX = 1024,
};

enum kind { SCAN, KEYS, DBSIZE, RANDOMKEY };

struct query {
    enum kind kind;
    struct sherd_bytes pattern, type; /* without data: any */
    uint64_t position;
    size_t page_keys;
};

struct walk {
    struct gateway_job job; /* reads the type of one key */
    struct gateway_key key;
    bool has_type;

    struct gateway_reply *reply;
    struct query query;
    unsigned database;
    struct sherd_scanner *scanner;
    struct sherd_scan_page page;
    size_t next;  /* in the page */
    size_t steps; /* that are left for matching its keys */
    struct gateway_buffer found;
    struct redis_writer writer; /* of `found` */
    size_t count;
    char texts[]; /* of the query */
};

/* Walking */

static void write_result(struct walk *w, struct redis_writer *out)
{
    char cursor[sizeof("18446744073709551615")];

    if (w->query.kind == SCAN) {
        (void)snprintf(cursor, sizeof(cursor), "%" PRIu64, w->page.position);
        redis_write_array(out, 2);
        redis_write_text(out, cursor);
    }
    if (w->query.kind == DBSIZE)
        redis_write_integer(out, (int64_t)w->count);
    else if (w->query.kind != RANDOMKEY)
        redis_write_array(out, w->count);
    else if (w->count == 0)
        redis_write_null(out);
    gateway_buffer_add(out->bytes, w->found.data, w->found.size);
}

static void finish(struct walk *w, enum sherd_outcome outcome)
{
    struct redis_writer out = {.bytes = &w->reply->bytes, .is_resp3 = w->writer.is_resp3};

    if (outcome != SHERD_OK || w->found.has_failed)
        redis_write_failure(&out, outcome != SHERD_OK ? outcome : SHERD_NO_MEMORY);
    else if (w->steps == 0)
        redis_write_error(&out, REDIS_ERROR_PATTERN);
    else if (w->writer.is_too_large)
        redis_write_error(&out, REDIS_ERROR_REPLY_SIZE);
    else
        write_result(w, &out);
    sherd_scan_end(w->scanner);
    gateway_buffer_fini(&w->found);
    redis_reply_end(w->reply, outcome);
}

/* The key as the client knows it. */
static struct sherd_bytes name_of(const struct walk *w, struct sherd_bytes key)
{
    size_t prefix_size = w->database != 0 ? GATEWAY_DATABASE_PREFIX_SIZE : 0;

    return (struct sherd_bytes){(const char *)key.data + prefix_size, key.size - prefix_size};
}

static void take(struct walk *w, struct sherd_bytes key)
{
    w->count++;
    if (w->query.kind == DBSIZE) return;
    if (w->query.kind == RANDOMKEY) {
        /* The nth key replaces the choice with a chance of 1 in n, so all are equally likely. */
        if (arc4random_uniform((uint32_t)MIN(w->count, UINT32_MAX)) != 0) return;
        w->found.size = 0;
    }
    redis_write_bulk(&w->writer, name_of(w, key));
}

static void on_page(void *context, enum sherd_outcome outcome);

static void ask_for_page(struct walk *w)
{
    w->next = 0;
    w->steps = REDIS_MATCH_STEPS;
    if (sherd_scan_submit(w->scanner, w->query.page_keys, &w->page, on_page, w) < 0)
        finish(w, SHERD_NO_MEMORY);
}

static void go_through_page(struct walk *w)
{
    while (w->next < w->page.count) {
        struct sherd_bytes key = w->page.keys[w->next++].key;

        if (w->database == 0 && gateway_database_is_marked(key)) continue;
        if (w->query.pattern.data && !redis_matches(w->query.pattern, name_of(w, key), &w->steps))
            continue;
        if (w->query.type.data) {
            w->key = (struct gateway_key){.key = key, .need = GATEWAY_NEED_VALUE};
            gateway_jobs_submit(gateway_connection_thread(w->reply->connection)->jobs, &w->job);
            return;
        }
        take(w, key);
    }
    if (w->page.position == 0 || w->query.kind == SCAN || w->writer.is_too_large || w->steps == 0)
        finish(w, SHERD_OK);
    else
        ask_for_page(w);
}

static void on_page(void *context, enum sherd_outcome outcome)
{
    struct walk *w = context;

    if (outcome == SHERD_OK && gateway_connection_is_deserted(w->reply->connection))
        outcome = SHERD_TIMEOUT;
    if (outcome == SHERD_OK)
        go_through_page(w);
    else
        finish(w, outcome);
}

static bool compare_type(struct gateway_job *job)
{
    struct walk *w = (struct walk *)job;

    w->has_type = w->key.item->exists && redis_is_word(w->query.type, redis_type_name(w->key.item));
    return true;
}

static void on_type(struct gateway_job *job, enum sherd_outcome outcome)
{
    struct walk *w = (struct walk *)job;

    if (outcome == SHERD_OK && w->has_type) take(w, w->key.key);
    /* A lost value has no type, and must not keep the scan from the keys behind it. */
    on_page(w, outcome == SHERD_LOST ? SHERD_OK : outcome);
}

/* The servers filter by what all matching keys begin with. Returns the size of that. It always
 * begins with `own`, the user's prefix, so the walk never sees the keys of others. */
static size_t make_prefix(const struct walk *w, const char *own, char out[SHERD_KEY_MAX])
{
    const char *pattern = w->query.pattern.data;
    size_t start = gateway_database_prefix(w->database, out), size = start, own_size = strlen(own);

    /* strchr() also finds the closing zero, so the prefix never has a zero byte. */
    for (size_t i = 0; i < w->query.pattern.size && size < SHERD_KEY_MAX; i++) {
        if (strchr("*?[\\", pattern[i])) break;
        out[size++] = pattern[i];
    }
    if (size - start >= own_size && memcmp(out + start, own, own_size) == 0) return size;
    return (size_t)((char *)mempcpy(out + start, own, own_size) - out);
}

static char *copy_text(char *at, struct sherd_bytes *text)
{
    if (text->data) text->data = memcpy(at, text->data, text->size);
    return at + text->size;
}

static void begin_walk(struct redis_call *call, struct query query)
{
    char prefix[SHERD_KEY_MAX];
    struct sherd_user user;

    if (!gateway_users_describe(redis_gateway(call), &call->client->identity->login, &user)) {
        redis_write_error(call->out, REDIS_ERROR_NO_AUTH);
        return;
    }
    if (query.pattern.size > PATTERN_BYTES_MAX) {
        redis_write_error(call->out, "ERR pattern too long: the limit is 2048 bytes");
        return;
    }

    struct gateway_reply *reply =
        redis_reply_new(call->connection, call->command,
                        sizeof(struct walk) + query.pattern.size + query.type.size);
    if (!reply) return;

    struct walk *w = gateway_reply_request(reply);
    w->job =
        (struct gateway_job){.keys = &w->key, .key_count = 1, .run = compare_type, .done = on_type};
    w->reply = reply;
    w->query = query;
    w->database = call->client->database;
    w->writer = (struct redis_writer){.bytes = &w->found, .is_resp3 = call->out->is_resp3};
    copy_text(copy_text(w->texts, &w->query.pattern), &w->query.type);

    struct sherd_scan_options options = {
        .prefix = {prefix, make_prefix(w, user.prefix, prefix)}
    };
    int rc = sherd_scan_begin(gateway_loop_client(call->thread->gateway->loop), &options,
                              query.position, &w->scanner);
    if (rc < 0)
        finish(w, rc == -ENOMEM ? SHERD_NO_MEMORY : SHERD_BAD_ARGUMENT);
    else
        ask_for_page(w);
}

/* Commands */

static bool parse_cursor(struct sherd_bytes text, uint64_t *out)
{
    const char *digits = text.data;

    for (size_t i = 0; i < text.size; i++)
        if (digits[i] < '0' || digits[i] > '9' || ckd_mul(out, *out, 10) ||
            ckd_add(out, *out, digits[i] - '0'))
            return false;
    return true;
}

static void scan(struct redis_call *call)
{
    struct query query = {.kind = SCAN};
    int64_t count = PAGE_KEYS_DEFAULT;

    if (!parse_cursor(call->args[1], &query.position)) {
        redis_write_error(call->out, "ERR invalid cursor");
        return;
    }
    for (size_t i = 2; i < call->count; i += 2) {
        bool is_valid = i + 1 < call->count;

        if (is_valid && redis_is_word(call->args[i], "match")) {
            query.pattern = call->args[i + 1];
        } else if (is_valid && redis_is_word(call->args[i], "type")) {
            query.type = call->args[i + 1];
        } else if (is_valid && redis_is_word(call->args[i], "count")) {
            if (!redis_integer_argument(call, i + 1, &count)) return;
            is_valid = count > 0;
        } else {
            is_valid = false;
        }
        if (is_valid) continue;
        redis_write_error(call->out, REDIS_ERROR_SYNTAX);
        return;
    }
    query.page_keys = (size_t)MIN(count, PAGE_KEYS_MAX);
    begin_walk(call, query);
}

static void keys(struct redis_call *call)
{
    begin_walk(call,
               (struct query){.kind = KEYS, .pattern = call->args[1], .page_keys = PAGE_KEYS_MAX});
}

static void dbsize(struct redis_call *call)
{
    begin_walk(call, (struct query){.kind = DBSIZE, .page_keys = PAGE_KEYS_MAX});
}

static void randomkey(struct redis_call *call)
{
    begin_walk(call, (struct query){.kind = RANDOMKEY, .page_keys = PAGE_KEYS_MAX});
}

static void on_flushed(void *context, enum sherd_outcome outcome)
{
    struct gateway_reply *reply = context;
    struct redis_writer out = {.bytes = &reply->bytes};

    if (outcome == SHERD_OK)
        redis_write_ok(&out);
    else
        redis_write_error(&out, "ERR %s: the flush has stopped, and some keys may be left",
                          sherd_outcome_name(outcome));
    redis_reply_end(reply, outcome);
}

/* ASYNC waits, too: otherwise the flush could delete what the client writes next. */
static void flush(struct redis_call *call, int database)
{
    if (call->count > 2 || (call->count == 2 && !redis_is_word(call->args[1], "sync") &&
                            !redis_is_word(call->args[1], "async"))) {
        redis_write_error(call->out, REDIS_ERROR_SYNTAX);
        return;
    }

    struct gateway_reply *reply = redis_reply_new(call->connection, call->command, 0);
    if (reply && !gateway_flush(call->connection, database, on_flushed, reply))
        on_flushed(reply, SHERD_NO_MEMORY);
}

static void flushdb(struct redis_call *call) { flush(call, (int)call->client->database); }

static void flushall(struct redis_call *call) { flush(call, GATEWAY_ALL_DATABASES); }

const struct redis_command redis_scan_commands[] = {
    {"scan", scan, -2, .flags = REDIS_ANY_USER | REDIS_ALONE | REDIS_NO_SCRIPT},
    {"keys", keys, 2, .flags = REDIS_ANY_USER | REDIS_ALONE | REDIS_NO_SCRIPT},
    {"dbsize", dbsize, 1, .flags = REDIS_ANY_USER | REDIS_ALONE | REDIS_NO_SCRIPT},
    {"randomkey", randomkey, 1, .flags = REDIS_ANY_USER | REDIS_ALONE | REDIS_NO_SCRIPT},
    {"flushdb", flushdb, -1,
     .flags = REDIS_ALL_KEYS | REDIS_ALONE | REDIS_NO_SCRIPT | REDIS_WRITES},
    {"flushall", flushall, -1,
     .flags = REDIS_ALL_KEYS | REDIS_ALONE | REDIS_NO_SCRIPT | REDIS_WRITES},
    {0},
};
