#include "bench/cluster/delay.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/queue.h>
#include <sys/socket.h>
#include <unistd.h>

#include "bench/bench.h"
#include "bench/loopback.h"

enum { PIECE_BYTES = 16 << 10, MS_NS = 1000000 };
enum { CLIENT, SERVER, ENDS };

struct piece {
    STAILQ_ENTRY(piece) link;
    uint64_t due_ns;
    ssize_t size;
    char bytes[PIECE_BYTES];
};

STAILQ_HEAD(pieces, piece);

/* Each connection has a process, which ends with whatever goes wrong. */

static struct piece *take(int from)
{
    struct piece *p = malloc(sizeof(*p));

    if (!p || (p->size = read(from, p->bytes, sizeof(p->bytes))) <= 0) _exit(0);
    return p;
}

static void hand_on(struct piece *p, int to)
{
    if (write(to, p->bytes, (size_t)p->size) != p->size) _exit(0);
    free(p);
}

/* Returns in how many ms the next one is due; -1: there is none. */
static int hand_on_due(struct pieces *held, int to)
{
    uint64_t now_ns = bench_now_ns();
    struct piece *p;

    while ((p = STAILQ_FIRST(held)) != NULL && p->due_ns <= now_ns) {
        STAILQ_REMOVE_HEAD(held, link);
        hand_on(p, to);
    }
    return p ? (int)((p->due_ns - now_ns + MS_NS - 1) / MS_NS) : -1;
}

static _Noreturn void carry(int client, int server, unsigned ms)
{
    struct pollfd ends[ENDS] = {
        {client, POLLIN, 0},
        {server, POLLIN, 0}
    };
    struct pieces held = STAILQ_HEAD_INITIALIZER(held);

    while (server >= 0 && poll(ends, ENDS, hand_on_due(&held, client)) >= 0) {
        if (ends[CLIENT].revents) hand_on(take(client), server);
        if (ends[SERVER].revents) {
            struct piece *p = take(server);

            p->due_ns = bench_now_ns() + (uint64_t)ms * MS_NS;
            STAILQ_INSERT_TAIL(&held, p, link);
        }
    }
    _exit(0);
}

static _Noreturn void serve(int listener, uint16_t server_port, unsigned ms)
{
    pid_t self = getpid();
    int client;

    signal(SIGCHLD, SIG_IGN); /* nobody waits for them */
    while ((client = accept(listener, NULL, NULL)) >= 0) {
        if (fork() == 0) {
            bench_end_with(self, SIGKILL);
            close(listener);
            carry(client, bench_port_connect(server_port), ms);
        }
        close(client);
    }
    _exit(1);
}

int bench_delay_start(uint16_t port, uint16_t server_port, unsigned ms, pid_t *out)
{
    int listener = bench_port_listen(port), rc;
    pid_t self = getpid(), child;

    if (listener < 0) return listener;
    child = fork();
    if (child == 0) {
        bench_end_with(self, SIGKILL);
        serve(listener, server_port, ms);
    }
    rc = child < 0 ? -errno : 0;
    close(listener);
    if (rc == 0) *out = child;
    return rc;
}
