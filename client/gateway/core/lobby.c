#include "client/gateway/core/lobby.h"

#include <stdlib.h>
#include <sys/param.h>
#include <sys/socket.h>

#include "client/base/refusals.h"

struct gateway_lobby {
    struct gateway_task task;
    struct gateway *gateway;
    TAILQ_HEAD(, gateway_guest) guests; /* the oldest first */
    unsigned count, count_max;
};

void gateway_lobby_leave(struct gateway_guest *guest)
{
    if (!guest->lobby) return;
    TAILQ_REMOVE(&guest->lobby->guests, guest, link);
    guest->lobby->count--;
    guest->lobby = NULL;
}

static void shut_down_oldest(struct gateway_lobby *lobby, const char *why)
{
    static struct sherd_refusals refusals;
    struct gateway_guest *guest = TAILQ_FIRST(&lobby->guests);

    shutdown(guest->fd, SHUT_RDWR);
    gateway_lobby_leave(guest);
    gateway_count(&lobby->gateway->counters.closed_for_limit, 1);
    sherd_refusals_add(&refusals, "a connection is closed: %s", why);
}

void gateway_lobby_enter(struct gateway_lobby *lobby, struct gateway_guest *guest, int fd)
{
    if (lobby->count == lobby->count_max)
        shut_down_oldest(lobby, "too many connections have not signed in yet");
    *guest = (struct gateway_guest){
        .lobby = lobby, .fd = fd, .due_ms = gateway_now_ms() + GATEWAY_LOBBY_MS};
    TAILQ_INSERT_TAIL(&lobby->guests, guest, link);
    lobby->count++;
}

static int turn(struct gateway_task *task)
{
    struct gateway_lobby *lobby = (struct gateway_lobby *)task;

    while (lobby->count != 0) {
        uint64_t now_ms = gateway_now_ms(), due_ms = TAILQ_FIRST(&lobby->guests)->due_ms;

        if (now_ms < due_ms) return (int)(due_ms - now_ms);
        shut_down_oldest(lobby, "it has not signed in within 10 s");
    }
    return -1;
}

struct gateway_lobby *gateway_lobby_new(struct gateway_loop *loop)
{
    struct gateway_lobby *lobby = calloc(1, sizeof(*lobby));
    struct gateway *gateway = gateway_loop_gateway(loop);

    if (!lobby) return NULL;
    lobby->task = (struct gateway_task){.turn = turn};
    lobby->gateway = gateway;
    lobby->count_max = MIN(GATEWAY_LOBBY_MAX, gateway->connections_max / 2 / gateway->threads + 1);
    TAILQ_INIT(&lobby->guests);
    gateway_loop_add_task(loop, &lobby->task);
    return lobby;
}

void gateway_lobby_free(struct gateway_lobby *lobby) { free(lobby); }
