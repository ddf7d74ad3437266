/* redis.c - the strings of a Redis database as an origin.
 *
 * hiredis parses the replies. Its own connections are not used, because they cannot stream a value
 * or keep to a deadline, and raise SIGPIPE. */
#include <hiredis/hiredis.h>
#include <stdio.h>
#include <string.h>

#include "server/origin/backend/link.h"

enum { VALUE_BYTES_MAX = 512 << 20 };

static bool fail(const struct sherd_origin_link *link, const char *why)
{
    return sherd_driver_end(link->call, SHERD_BACKEND_FAILED, "Redis: %s", why);
}

/* Redis runs the command only after finish(). A word without data is the call's source. */
static bool send_words(struct sherd_origin_link *link, const struct sherd_bytes *words, int count)
{
    char line[32];
    bool is_sent = sherd_origin_link_send(link, line, (size_t)sprintf(line, "*%d", count));

    for (int i = 0; is_sent && i < count; i++) {
        size_t size = (size_t)sprintf(line, "\r\n$%zu\r\n", words[i].size);

        is_sent = sherd_origin_link_send(link, line, size) &&
                  (words[i].data ? sherd_origin_link_send(link, words[i].data, words[i].size)
                                 : sherd_origin_link_send_source(link));
    }
    return is_sent;
}

static bool receive(struct sherd_origin_link *link, redisReader *reader, void **reply)
{
    for (size_t total = 0; total < VALUE_BYTES_MAX + sizeof(link->piece);) {
        size_t size = sherd_origin_link_receive(link, link->piece, sizeof(link->piece));

        if (size == 0) return false;
        /* No command of ours returns an array, for which hiredis would allocate without limit. */
        if (total == 0 && link->piece[0] == '*') break;
        if (redisReaderFeed(reader, link->piece, size) != REDIS_OK ||
            redisReaderGetReply(reader, reply) != REDIS_OK)
            return fail(link, reader->errstr);
        if (*reply) return true;
        total += size;
    }
    return fail(link, "unexpected reply");
}

static void take_reply(const struct sherd_origin_link *link, redisReply *reply, int type)
{
    struct sherd_driver_call *call = link->call;

    if (reply->type == REDIS_REPLY_ERROR) {
        /* Only the code is kept, because the rest may repeat the command, and so a password. */
        reply->str[strcspn(reply->str, " ")] = '\0';
        call->result.is_uncertain = false;
        sherd_driver_end(
            call, strcmp(reply->str, "NOPERM") == 0 ? SHERD_BACKEND_REFUSED : SHERD_BACKEND_FAILED,
            "Redis answered with the error %s", reply->str);
    } else if (type == REDIS_REPLY_STRING && reply->type == REDIS_REPLY_NIL) {
        call->result.status = SHERD_BACKEND_ABSENT;
    } else if (reply->type != type) {
        fail(link, "unexpected reply");
    } else if (type == REDIS_REPLY_STRING) {
        sherd_driver_deliver(call, reply->str, reply->len);
    }
}

/* Completes a command, and takes a reply of `type`. A string goes to the sink. */
static bool finish(struct sherd_origin_link *link, int type, bool is_write)
{
    redisReader *reader = redisReaderCreate();
    void *reply = NULL;

    if (!reader) return fail(link, "no memory left");
    if (sherd_origin_link_end_request(link)) {
        link->call->result.is_uncertain = is_write;
        if (receive(link, reader, &reply) && reply) take_reply(link, reply, type);
    }
    freeReplyObject(reply);
    redisReaderFree(reader);
    return link->call->result.status == SHERD_BACKEND_OK;
}

static struct sherd_bytes word(const char *text)
{
    return (struct sherd_bytes){text, strlen(text)};
}

static bool sign_in(struct sherd_origin_link *link)
{
    const struct sherd_origin_credentials *c = &link->target->credentials;
    struct sherd_bytes words[3] = {word("AUTH")};
    int count = 1;

    if (!c->password) return true;
    if (c->user) words[count++] = word(c->user);
    words[count++] = word(c->password);
    return send_words(link, words, count) && finish(link, REDIS_REPLY_STATUS, false);
}

static bool select_database(struct sherd_origin_link *link)
{
    char number[16];

    if (link->target->url.database <= 0) return true;
    (void)snprintf(number, sizeof(number), "%d", link->target->url.database);
    return send_words(link, (struct sherd_bytes[]){word("SELECT"), word(number)}, 2) &&
           finish(link, REDIS_REPLY_STATUS, false);
}

/* `count` is 3 for a command that has the value, and 2 otherwise. */
static bool send_command(struct sherd_origin_link *link, struct sherd_driver_call *call,
                         const char *verb, int count)
{
    struct sherd_bytes words[] = {
        word(verb), call->name, {NULL, (size_t)call->source.size}
    };

    return sherd_origin_link_begin(link, call) &&
           (!link->is_new || (sign_in(link) && select_database(link))) &&
           send_words(link, words, count);
}

static void get(void *state, struct sherd_driver_call *call)
{
    if (send_command(state, call, "GET", 2)) finish(state, REDIS_REPLY_STRING, false);
}

static void put(void *state, struct sherd_driver_call *call)
{
    if (send_command(state, call, "SET", 3)) finish(state, REDIS_REPLY_STATUS, true);
}

static void remove_key(void *state, struct sherd_driver_call *call)
{
    if (send_command(state, call, "DEL", 2)) finish(state, REDIS_REPLY_INTEGER, true);
}

const struct sherd_driver sherd_driver_redis = {
    .value_bytes_max = VALUE_BYTES_MAX,
    .open = sherd_origin_link_open,
    .close = sherd_origin_link_close,
    .get = get,
    .put = put,
    .remove = remove_key,
};
