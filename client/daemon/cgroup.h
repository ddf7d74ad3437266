/* cgroup.h - the limits that control groups put on this process, in version 1 or 2 (cgroups(7)).
 *
 * Of the process's group and those above it, the one with the lowest limit counts, together with
 * all that runs in it. The groups are looked up at each call, since a process can be moved.
 * `root` stands before /proc and /sys, and is "" except in tests. */
#ifndef SHERD_CLIENT_DAEMON_CGROUP_H
#define SHERD_CLIENT_DAEMON_CGROUP_H

#include <stdint.h>

struct sherd_cgroup_use {
    uint64_t limit; /* UINT64_MAX: there is none, and `used` is 0 */
    uint64_t used;
};

/* Both in bytes. `used` leaves out the inactive page cache, which the kernel takes back first. */
struct sherd_cgroup_use sherd_cgroup_memory(const char *root);

/* The limit is in thousandths of a processor, and `used` in microseconds so far. */
struct sherd_cgroup_use sherd_cgroup_cpu(const char *root);

/* How many processors this process can keep busy, by that limit and its affinity. At least 1. */
unsigned sherd_cgroup_cores(void);

#endif
