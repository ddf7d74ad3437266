#include "client/gateway/core/socket.h"

#include <linux/sockios.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/ioctl.h>

#include "client/gateway/core/limits.h"

enum { PROBE_AFTER_S = 60, PROBE_EVERY_S = 20, PROBES = 3 };

static void set_option(int fd, int level, int name, int value)
{
    setsockopt(fd, level, name, &value, sizeof(value));
}

void gateway_socket_probe_idle(int listener)
{
    set_option(listener, SOL_SOCKET, SO_KEEPALIVE, 1);
    set_option(listener, IPPROTO_TCP, TCP_KEEPIDLE, PROBE_AFTER_S);
    set_option(listener, IPPROTO_TCP, TCP_KEEPINTVL, PROBE_EVERY_S);
    set_option(listener, IPPROTO_TCP, TCP_KEEPCNT, PROBES);
}

void gateway_socket_limit_stall(int fd)
{
    set_option(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, GATEWAY_STALL_MS);
}

uint64_t gateway_socket_silent_ms(int fd)
{
    struct tcp_info info = {};
    socklen_t size = sizeof(info);

    getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &size);
    return info.tcpi_last_data_recv;
}

bool gateway_socket_has_moved(int fd, int *queued)
{
    int before = *queued;

    return ioctl(fd, SIOCOUTQ, queued) == 0 && *queued != before;
}
