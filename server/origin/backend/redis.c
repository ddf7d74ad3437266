/* redis.c - the strings of a Redis database as an origin.
 *
 * hiredis connects and parses. This file writes to the socket itself, so that a value is streamed,
 * one deadline covers a whole call, and a broken connection raises no SIGPIPE. */
#include <errno.h>
#include <fcntl.h>
#include <hiredis/hiredis.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "client/base/clock.h"
#include "server/origin/backend/driver.h"

enum { PIECE_BYTES = 256 << 10, VALUE_BYTES_MAX = 512 << 20 };

struct redis {
    const struct sherd_driver_target *target;
    redisContext *context; /* NULL: not connected */
    struct sherd_driver_call *call;
    char piece[PIECE_BYTES];
};

static void *open_redis(const struct sherd_driver_target *target)
{
    struct redis *redis = calloc(1, sizeof(*redis));

    if (redis) redis->target = target;
    return redis;
}

static void close_redis(void *state)
{
    struct redis *redis = state;

    redisFree(redis->context);
    free(redis);
}

static bool fail(const struct redis *redis, const char *why)
{
    return sherd_driver_has_time(redis->call) &&
           sherd_driver_end(redis->call, SHERD_BACKEND_FAILED, "Redis: %s", why);
}

static bool wait_for(const struct redis *redis, short events)
{
    struct pollfd item = {.fd = redis->context->fd, .events = events};

    while (sherd_driver_has_time(redis->call)) {
        int count = poll(&item, 1, (int)(sherd_clock_ms_until(redis->call->deadline_us) / 2 + 1));

        if (count > 0) return true;
        if (count < 0 && errno != EINTR) return fail(redis, strerror(errno));
    }
    return false;
}

static bool send_all(const struct redis *redis, const char *data, size_t size, int flags)
{
    while (size > 0) {
        if (!wait_for(redis, POLLOUT)) return false;

        ssize_t done = send(redis->context->fd, data, size, flags | MSG_NOSIGNAL | MSG_DONTWAIT);

        if (done < 0 && (errno == EAGAIN || errno == EINTR)) continue;
        if (done < 0) return fail(redis, strerror(errno));
        data += done;
        size -= (size_t)done;
    }
    return true;
}

/* Sends the first `count` words of a command that has `total`. Redis runs none before finish(). */
static bool begin(const struct redis *redis, const struct sherd_bytes *words, int count, int total)
{
    char line[32];
    bool is_sent = send_all(redis, line, (size_t)sprintf(line, "*%d", total), MSG_MORE);

    for (int i = 0; is_sent && i < count; i++) {
        size_t size = (size_t)sprintf(line, "\r\n$%zu\r\n", words[i].size);

        is_sent = send_all(redis, line, size, MSG_MORE) &&
                  (!words[i].data || send_all(redis, words[i].data, words[i].size, MSG_MORE));
    }
    return is_sent;
}

static bool receive(struct redis *redis, void **reply)
{
    redisReader *reader = redis->context->reader;

    for (uint64_t total = 0; total < VALUE_BYTES_MAX + PIECE_BYTES;) {
        if (!wait_for(redis, POLLIN)) return false;

        ssize_t size = recv(redis->context->fd, redis->piece, PIECE_BYTES, MSG_DONTWAIT);

        if (size < 0 && (errno == EAGAIN || errno == EINTR)) continue;
        if (size <= 0) return fail(redis, size < 0 ? strerror(errno) : "the connection was closed");
        /* None of our commands returns an array, for which hiredis allocates whatever it is told.
         */
        if (total == 0 && redis->piece[0] == '*') break;
        if (redisReaderFeed(reader, redis->piece, (size_t)size) != REDIS_OK ||
            redisReaderGetReply(reader, reply) != REDIS_OK)
            return fail(redis, reader->errstr);
        if (*reply) return true;
        total += (uint64_t)size;
    }
    return fail(redis, "unexpected reply");
}

/* Completes a command, and takes a reply of `type`. A string goes to the sink. */
static bool finish(struct redis *redis, int type, bool is_write)
{
    struct sherd_driver_call *call = redis->call;
    void *received = NULL;

    if (!send_all(redis, "\r\n", 2, 0)) return false;
    call->result.is_uncertain = is_write;
    if (!receive(redis, &received) || !received) return false;

    redisReply *reply = received;

    if (reply->type == REDIS_REPLY_ERROR) {
        /* Only the code is kept, because the rest may repeat the command, and so a password. */
        reply->str[strcspn(reply->str, " ")] = '\0';
        call->result.is_uncertain = false;
        sherd_driver_end(call, SHERD_BACKEND_FAILED, "Redis answered with the error %s",
                         reply->str);
    } else if (type == REDIS_REPLY_STRING && reply->type == REDIS_REPLY_NIL) {
        call->result.status = SHERD_BACKEND_ABSENT;
    } else if (reply->type != type) {
        fail(redis, "unexpected reply");
    } else if (type == REDIS_REPLY_STRING) {
        sherd_driver_deliver(call, reply->str, reply->len);
    }
    freeReplyObject(reply);
    return call->result.status == SHERD_BACKEND_OK;
}

static struct sherd_bytes word(const char *text)
{
    return (struct sherd_bytes){text, strlen(text)};
}

static bool sign_in(struct redis *redis)
{
    const struct sherd_origin_credentials *c = &redis->target->credentials;
    struct sherd_bytes words[3] = {word("AUTH")};
    int count = 1;

    if (!c->password) return true;
    if (c->user) words[count++] = word(c->user);
    words[count++] = word(c->password);
    return begin(redis, words, count, count) && finish(redis, REDIS_REPLY_STATUS, false);
}

static bool select_database(struct redis *redis)
{
    char number[16];

    if (redis->target->url.database <= 0) return true;
    (void)snprintf(number, sizeof(number), "%d", redis->target->url.database);
    return begin(redis, (struct sherd_bytes[]){word("SELECT"), word(number)}, 2, 2) &&
           finish(redis, REDIS_REPLY_STATUS, false);
}

static bool connect_for(struct redis *redis, struct sherd_driver_call *call)
{
    const struct sherd_origin_url *url = &redis->target->url;
    uint32_t ms = sherd_clock_ms_until(call->deadline_us);
    struct timeval limit = {.tv_sec = ms / 1000, .tv_usec = (suseconds_t)(ms % 1000) * 1000};

    redis->call = call;
    /* An idle connection that has anything to read was closed by the server. */
    if (redis->context && poll(&(struct pollfd){redis->context->fd, POLLIN, 0}, 1, 0) == 0)
        return true;
    redisFree(redis->context);
    redis->context = redisConnectWithTimeout(url->host, url->port, limit);
    if (!redis->context) return fail(redis, "no memory left");
    if (redis->context->err) return fail(redis, redis->context->errstr);
    (void)fcntl(redis->context->fd, F_SETFD, FD_CLOEXEC);
    return sign_in(redis) && select_database(redis);
}

static void get(void *state, struct sherd_driver_call *call)
{
    if (connect_for(state, call) &&
        begin(state, (struct sherd_bytes[]){word("GET"), call->name}, 2, 2))
        finish(state, REDIS_REPLY_STRING, false);
}

static void put(void *state, struct sherd_driver_call *call)
{
    struct redis *redis = state;
    size_t left = (size_t)call->source.size;
    bool is_sent = connect_for(redis, call) && begin(redis,
                                                     (struct sherd_bytes[]){
                                                         word("SET"), call->name, {NULL, left}
    },
                                                     3, 3);

    while (is_sent && left > 0) {
        size_t size = left < PIECE_BYTES ? left : PIECE_BYTES;

        is_sent = sherd_driver_take(call, redis->piece, size) &&
                  send_all(redis, redis->piece, size, MSG_MORE);
        left -= size;
    }
    if (is_sent) finish(redis, REDIS_REPLY_STATUS, true);
}

static void remove_key(void *state, struct sherd_driver_call *call)
{
    if (connect_for(state, call) &&
        begin(state, (struct sherd_bytes[]){word("DEL"), call->name}, 2, 2))
        finish(state, REDIS_REPLY_INTEGER, true);
}

const struct sherd_driver sherd_driver_redis = {
    .value_bytes_max = VALUE_BYTES_MAX,
    .open = open_redis,
    .close = close_redis,
    .get = get,
    .put = put,
    .remove = remove_key,
};
