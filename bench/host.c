#include "bench/host.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "bench/loopback.h"

enum { NAME_SIZE = 200 };

static void find_processor(char name[NAME_SIZE])
{
    char line[256];
    FILE *in = fopen("/proc/cpuinfo", "re");

    while (in && fgets(line, sizeof(line), in))
        if (sscanf(line, "model name : %199[^\n]", name) == 1) break;
    if (in) fclose(in);
}

/* Ratios beside Redis depend on it (docs/tuning.md). A connection is asked, as a route may
 * name another one than the system's. */
static void find_congestion_control(char name[NAME_SIZE])
{
    struct sockaddr_in at = {0};
    socklen_t at_size = sizeof(at), name_size = NAME_SIZE - 1;
    int listener = bench_port_listen(0), fd = -1;

    if (listener < 0) return;
    if (getsockname(listener, (struct sockaddr *)&at, &at_size) == 0)
        fd = bench_port_connect(ntohs(at.sin_port));
    if (fd >= 0) {
        getsockopt(fd, IPPROTO_TCP, TCP_CONGESTION, name, &name_size);
        close(fd);
    }
    close(listener);
}

void bench_host_describe(FILE *page)
{
    char processor[NAME_SIZE] = "unknown", congestion_control[NAME_SIZE] = "unknown";
    double load = 0;

    find_processor(processor);
    find_congestion_control(congestion_control);
    getloadavg(&load, 1);
    fprintf(page,
            "Where and when this page was written: %ld processors (%s), which servers and clients "
            "share.\nTCP's congestion control: %s. Load of the last minute: %.1f.\n\n",
            sysconf(_SC_NPROCESSORS_ONLN), processor, congestion_control, load);
}
