/* memcached.c - one memcached server as an origin, over libmemcached.
 *
 * libmemcached limits each wait and not a whole call, so a server that answers in a trickle can
 * hold a call beyond its deadline. */
#include <libmemcached/memcached.h>
#include <stdlib.h>

#include "client/base/clock.h"
#include "server/origin/backend/driver.h"

/* By default memcached takes items of 1 MiB, with their key and header. */
enum { NAME_BYTES_MAX = 250, VALUE_BYTES_MAX = 1023 << 10 };

struct server {
    const struct sherd_origin_url *url;
    memcached_st *client; /* NULL: not connected */
    char *value;          /* of a put */
};

typedef memcached_return_t command_fn(struct server *server, struct sherd_driver_call *call);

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

static void *open_server(const struct sherd_driver_target *target)
{
    struct server *server = calloc(1, sizeof(*server));

    if (server) server->url = &target->url;
    return server;
}

/* Freeing a client sends "quit", and waits for the server to hang up. */
static void disconnect(struct server *server)
{
    if (!server->client) return;
    memcached_behavior_set(server->client, MEMCACHED_BEHAVIOR_POLL_TIMEOUT, 1);
    memcached_free(server->client);
    server->client = NULL;
}

static void close_server(void *state)
{
    disconnect(state);
    free(state);
}

static memcached_return_t attempt(struct server *server, struct sherd_driver_call *call,
                                  command_fn *command)
{
    uint32_t ms = sherd_clock_ms_until(call->deadline_us);

    if (!server->client) {
        server->client = memcached_create(NULL);
        if (!server->client || memcached_server_add(server->client, server->url->host,
                                                    server->url->port) != MEMCACHED_SUCCESS)
            return MEMCACHED_MEMORY_ALLOCATION_FAILURE;
        memcached_behavior_set(server->client, MEMCACHED_BEHAVIOR_TCP_NODELAY, 1);
    }
    memcached_behavior_set(server->client, MEMCACHED_BEHAVIOR_CONNECT_TIMEOUT, ms);
    memcached_behavior_set(server->client, MEMCACHED_BEHAVIOR_POLL_TIMEOUT, ms);
    return command(server, call);
}

static bool is_answer(memcached_return_t rc)
{
    return rc == MEMCACHED_SUCCESS || rc == MEMCACHED_NOTFOUND;
}

static void run(struct server *server, struct sherd_driver_call *call, command_fn *command)
{
    bool was_connected = server->client != NULL;
    memcached_return_t rc = attempt(server, call, command);

    /* The server may have closed a connection that was kept. All commands can be repeated. */
    if (!is_answer(rc) && was_connected && sherd_driver_has_time(call)) {
        disconnect(server);
        rc = attempt(server, call, command);
    }
    if (!is_answer(rc) && sherd_driver_has_time(call))
        sherd_driver_end(call, rc == MEMCACHED_E2BIG ? SHERD_BACKEND_REFUSED : SHERD_BACKEND_FAILED,
                         "memcached: %s", memcached_strerror(NULL, rc));
}

static memcached_return_t send_get(struct server *server, struct sherd_driver_call *call)
{
    memcached_return_t rc = MEMCACHED_FAILURE;
    size_t size = 0;
    uint32_t flags = 0;
    char *value =
        memcached_get(server->client, call->name.data, call->name.size, &size, &flags, &rc);

    if (rc == MEMCACHED_SUCCESS) sherd_driver_deliver(call, value, size);
    if (rc == MEMCACHED_NOTFOUND) call->result.status = SHERD_BACKEND_ABSENT;
    free(value);
    return rc;
}

/* Even a set that memcached refuses removes the old value, so every failure is uncertain. */
static memcached_return_t send_set(struct server *server, struct sherd_driver_call *call)
{
    call->result.is_uncertain = true;
    return memcached_set(server->client, call->name.data, call->name.size, server->value,
                         (size_t)call->source.size, 0, 0);
}

static memcached_return_t send_delete(struct server *server, struct sherd_driver_call *call)
{
    call->result.is_uncertain = true;
    return memcached_delete(server->client, call->name.data, call->name.size, 0);
}

static void get(void *state, struct sherd_driver_call *call) { run(state, call, send_get); }

static void put(void *state, struct sherd_driver_call *call)
{
    struct server *server = state;

    server->value = malloc((size_t)call->source.size + 1);
    if (!server->value)
        sherd_driver_end(call, SHERD_BACKEND_FAILED, "no memory left");
    else if (sherd_driver_take(call, server->value, (size_t)call->source.size) &&
             sherd_driver_has_time(call))
        run(server, call, send_set);
    free(server->value);
    server->value = NULL;
}

static void remove_key(void *state, struct sherd_driver_call *call)
{
    run(state, call, send_delete);
}

const struct sherd_driver sherd_driver_memcached = {
    .value_bytes_max = VALUE_BYTES_MAX,
    .check_name = check_name,
    .open = open_server,
    .close = close_server,
    .get = get,
    .put = put,
    .remove = remove_key,
};
