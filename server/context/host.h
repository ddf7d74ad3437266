/* host.h - reads what the kernel counts of this host and of the calling thread, at one moment. */
#ifndef SHERD_SERVER_CONTEXT_HOST_H
#define SHERD_SERVER_CONTEXT_HOST_H

#include "client/daemon/cgroup.h"

/* What cannot be read is 0. */
struct sherd_host_reading {
    uint64_t cpus;                      /* on which the thread may run */
    uint64_t cpu_ticks, cpu_idle_ticks; /* of those, so far */
    struct sherd_cgroup_use group_cpu;
    uint64_t thread_run_ns, thread_wait_ns; /* on a processor, and in the queue for one */
    uint64_t io_run_ns, io_wait_ns; /* likewise, of the threads of ZeroMQ that carry messages */
    uint64_t memory_used_bytes, memory_total_bytes; /* of the control group, if that has less */
    uint64_t disk_used_bytes, disk_total_bytes;     /* of the file system */
    uint64_t disk_read_bytes, disk_written_bytes, disk_busy_ms; /* of its device, so far */
    uint64_t network_in_bytes, network_out_bytes;               /* of all but loopback, so far */
};

struct sherd_host {
    const char *root;    /* as in cgroup.h */
    const char *folder;  /* whose disk counts; "" or NULL: none */
    char text[96 << 10]; /* scratch, with space for the lines of a thousand processors */
};

void sherd_host_read(struct sherd_host *h, struct sherd_host_reading *out);

#endif
