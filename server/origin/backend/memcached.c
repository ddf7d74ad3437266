/* memcached.c - one memcached server as an origin, by get, set and delete of its text protocol.
 *
 * libmemcached is not used, because it reports ERROR and SERVER_ERROR in reply to a get as a miss.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "client/base/conf_values.h"
#include "server/origin/backend/link.h"

/* By default memcached takes items of 1 MiB, with their key and header. */
enum { NAME_BYTES_MAX = 250, VALUE_BYTES_MAX = 1023 << 10, LINE_SIZE = NAME_BYTES_MAX + 64 };

/* The bytes of the link's piece that have arrived and are not yet taken. */
struct reply {
    struct sherd_origin_link *link;
    size_t start, end;
    char line[LINE_SIZE]; /* the latest, without its end */
};

static const char *check_name(struct sherd_bytes name)
{
    const unsigned char *c = name.data;
    bool is_good = name.size <= NAME_BYTES_MAX;

    for (size_t i = 0; is_good && i < name.size; i++)
        is_good = c[i] > ' ' && c[i] != 0x7f;
    return is_good ? NULL
                   : "memcached needs a key without blanks and control characters, and of up to "
                     "250 bytes with the origin's prefix";
}

static bool fill(struct reply *r)
{
    if (r->start < r->end) return true;
    r->start = 0;
    r->end = sherd_origin_link_receive(r->link, r->link->piece, sizeof(r->link->piece));
    return r->end > 0;
}

static bool fail(const struct reply *r)
{
    return sherd_driver_end(r->link->call, SHERD_BACKEND_FAILED, "memcached answered '%.100s'",
                            r->line);
}

static bool read_line(struct reply *r)
{
    memset(r->line, 0, sizeof(r->line));
    for (size_t size = 0; size < sizeof(r->line) - 1; size++) {
        if (!fill(r)) return false;
        r->line[size] = r->link->piece[r->start++];
        if (size == 0 || memcmp(r->line + size - 1, "\r\n", 2) != 0) continue;
        r->line[size - 1] = '\0';
        return true;
    }
    return fail(r);
}

static bool expect_line(struct reply *r, const char *text)
{
    return read_line(r) && (strcmp(r->line, text) == 0 || fail(r));
}

/* Parses "VALUE name flags size". */
static bool parse_header(const struct reply *r, uint64_t *size)
{
    char start[LINE_SIZE];
    size_t start_size =
        (size_t)snprintf(start, sizeof(start), "VALUE %s ", (const char *)r->link->call->name.data);
    const char *rest = r->line + start_size;
    uint64_t flags = 0;

    return strncmp(r->line, start, start_size) == 0 &&
           sherd_conf_parse_digits(&rest, &flags) == 0 && *rest++ == ' ' &&
           sherd_conf_parse_digits(&rest, size) == 0 && *rest == '\0';
}

static bool read_value(struct reply *r)
{
    uint64_t left = 0;

    if (!parse_header(r, &left)) return fail(r);
    r->link->call->sink.labels->size = left;
    while (left > 0) {
        if (!fill(r)) return false;

        size_t size = left < r->end - r->start ? (size_t)left : r->end - r->start;

        if (!sherd_driver_deliver(r->link->call, r->link->piece + r->start, size)) return false;
        r->start += size;
        left -= size;
    }
    return expect_line(r, "") && expect_line(r, "END");
}

static bool send_command(struct sherd_origin_link *link, struct sherd_driver_call *call,
                         const char *verb, const char *rest)
{
    char line[LINE_SIZE];
    int size = snprintf(line, sizeof(line), "%s %s%s", verb, (const char *)call->name.data, rest);

    return sherd_origin_link_begin(link, call) && sherd_origin_link_send(link, line, (size_t)size);
}

static void get(void *state, struct sherd_driver_call *call)
{
    struct reply reply = {.link = state};

    if (!send_command(state, call, "get", "") || !sherd_origin_link_end_request(state) ||
        !read_line(&reply))
        return;
    if (strcmp(reply.line, "END") == 0)
        call->result.status = SHERD_BACKEND_ABSENT;
    else
        read_value(&reply);
}

/* Even a set that memcached refuses removes the old value, so every failure is uncertain. */
static void put(void *state, struct sherd_driver_call *call)
{
    struct reply reply = {.link = state};
    char rest[32];

    (void)snprintf(rest, sizeof(rest), " 0 0 %" PRIu64 "\r\n", call->source.size);
    if (!send_command(state, call, "set", rest) || !sherd_origin_link_send_source(state) ||
        !sherd_origin_link_end_request(state))
        return;
    call->result.is_uncertain = true;
    if (!expect_line(&reply, "STORED") && strstr(reply.line, "too large"))
        call->result.status = SHERD_BACKEND_REFUSED;
}

static void remove_key(void *state, struct sherd_driver_call *call)
{
    struct reply reply = {.link = state};

    if (!send_command(state, call, "delete", "") || !sherd_origin_link_end_request(state)) return;
    call->result.is_uncertain = true;
    if (read_line(&reply) && strcmp(reply.line, "DELETED") != 0 &&
        strcmp(reply.line, "NOT_FOUND") != 0)
        fail(&reply);
}

const struct sherd_driver sherd_driver_memcached = {
    .value_bytes_max = VALUE_BYTES_MAX,
    .check_name = check_name,
    .open = sherd_origin_link_open,
    .close = sherd_origin_link_close,
    .get = get,
    .put = put,
    .remove = remove_key,
};
