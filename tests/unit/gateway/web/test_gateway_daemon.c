/* The daemon counts each connection once, whenever libmicrohttpd starts it. The wrappers stand in
 * for version 1.0, which does so in the next run, and for the loop. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <unistd.h>

#include <cmocka.h>

#include "client/gateway/web/daemon.h"

static struct gateway gateway = {.connections_max = 8};
static bool defers, fails;
static int deferred_fd = -1;

/* NOLINTBEGIN(bugprone-reserved-identifier, misc-use-internal-linkage): the linker's names */
typeof(MHD_add_connection) __real_MHD_add_connection, __wrap_MHD_add_connection;
typeof(MHD_run) __real_MHD_run, __wrap_MHD_run;
typeof(gateway_loop_gateway) __wrap_gateway_loop_gateway;
typeof(gateway_loop_watch) __wrap_gateway_loop_watch;
typeof(gateway_loop_add_task) __wrap_gateway_loop_add_task;

static enum MHD_Result add(struct MHD_Daemon *mhd, int fd)
{
    const struct sockaddr peer = {.sa_family = AF_UNIX};

    if (!fails) return __real_MHD_add_connection(mhd, fd, &peer, sizeof(peer));
    close(fd);
    return MHD_NO;
}

enum MHD_Result __wrap_MHD_add_connection(struct MHD_Daemon *mhd, int fd, const struct sockaddr *,
                                          socklen_t)
{
    if (!defers) return add(mhd, fd);
    deferred_fd = fd;
    return MHD_YES;
}

enum MHD_Result __wrap_MHD_run(struct MHD_Daemon *mhd)
{
    if (deferred_fd >= 0) add(mhd, deferred_fd);
    deferred_fd = -1;
    return __real_MHD_run(mhd);
}

struct gateway *__wrap_gateway_loop_gateway(const struct gateway_loop *) { return &gateway; }

int __wrap_gateway_loop_watch(struct gateway_loop *, struct gateway_watcher *, uint32_t)
{
    return 0;
}

void __wrap_gateway_loop_add_task(struct gateway_loop *, struct gateway_task *) {}
/* NOLINTEND(bugprone-reserved-identifier, misc-use-internal-linkage) */

static void a_connection_counts_while_it_is_open(void **)
{
    static const struct web_service service = {.connection_bytes = 32 << 10};

    for (unsigned variant = 0; variant < 4; variant++) {
        struct gateway_thread thread = {};
        struct web_daemon d = {.service = &service, .thread = &thread};
        int ends[2];

        defers = variant & 1;
        fails = variant & 2;
        assert_true(web_daemon_start(&d));
        assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends), 0);
        gateway.counters.connections = 1;
        web_daemon_accept(&thread, &d, ends[0]);
        d.task.turn(&d.task);
        assert_int_equal(gateway.counters.connections, !fails);
        close(ends[1]);
        web_daemon_stop(&d);
        assert_int_equal(gateway.counters.connections, 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_connection_counts_while_it_is_open)};

    return cmocka_run_group_tests_name("gateway_daemon", tests, nullptr, nullptr);
}
