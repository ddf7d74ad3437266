#include "server/context/host.h"

#include <dirent.h>
#include <limits.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/sysmacros.h>

#include "client/daemon/kernel_file.h"

/* Columns, by proc(5) and the kernel's Documentation/block/stat.rst. */
enum { CPU_IDLE = 4, CPU_IOWAIT = 5, CPU_STEAL = 8 }; /* column 0 is the processor's number */
enum { DISK_READ = 2, DISK_WRITTEN = 6, DISK_BUSY = 9, SECTOR_BYTES = 512 };
enum { NETWORK_IN = 0, NETWORK_OUT = 8 };

static char *read_file(struct sherd_host *h, const char *name)
{
    return sherd_kernel_file_read(h->root, name, h->text, sizeof(h->text));
}

static void read_cpus(struct sherd_host *h, struct sherd_host_reading *out)
{
    cpu_set_t allowed;
    bool is_known = sched_getaffinity(0, sizeof(allowed), &allowed) == 0;

    for (char *rest = read_file(h, "proc/stat"); rest && strncmp(rest, "cpu", 3) == 0;) {
        const char *row = strsep(&rest, "\n") + 3;

        if (row[0] == ' ') continue; /* the sum of all */
        if (is_known && !CPU_ISSET(sherd_kernel_file_number(row, 0), &allowed)) continue;
        out->cpus++;
        for (unsigned i = 1; i <= CPU_STEAL; i++)
            out->cpu_ticks += sherd_kernel_file_number(row, i);
        out->cpu_idle_ticks +=
            sherd_kernel_file_number(row, CPU_IDLE) + sherd_kernel_file_number(row, CPU_IOWAIT);
    }
    out->group_cpu = sherd_cgroup_cpu(h->root);
    read_file(h, "proc/thread-self/schedstat");
    out->thread_run_ns = sherd_kernel_file_number(h->text, 0);
    out->thread_wait_ns = sherd_kernel_file_number(h->text, 1);
}

static void read_io_threads(struct sherd_host *h, struct sherd_host_reading *out)
{
    static const char io_name[] = "ZMQbg/IO";
    char path[PATH_MAX];
    DIR *threads;

    snprintf(path, sizeof(path), "%s/proc/self/task", h->root);
    threads = opendir(path);
    if (!threads) return;
    for (const struct dirent *e = readdir(threads); e; e = readdir(threads)) {
        snprintf(path, sizeof(path), "proc/self/task/%s/comm", e->d_name);
        if (e->d_name[0] == '.' || strncmp(read_file(h, path), io_name, strlen(io_name)) != 0)
            continue;
        snprintf(path, sizeof(path), "proc/self/task/%s/schedstat", e->d_name);
        out->io_run_ns += sherd_kernel_file_number(read_file(h, path), 0);
        out->io_wait_ns += sherd_kernel_file_number(h->text, 1);
    }
    closedir(threads);
}

static void read_memory(struct sherd_host *h, struct sherd_host_reading *out)
{
    const char *text = read_file(h, "proc/meminfo");
    uint64_t total = sherd_kernel_file_number(sherd_kernel_file_after(text, "MemTotal:"), 0) << 10;
    uint64_t available = sherd_kernel_file_number(sherd_kernel_file_after(text, "MemAvailable:"), 0)
                         << 10;
    struct sherd_cgroup_use group = sherd_cgroup_memory(h->root);

    out->memory_total_bytes = MIN(total, group.limit);
    out->memory_used_bytes = group.limit < total ? group.used : total - MIN(total, available);
}

static void read_disk(struct sherd_host *h, struct sherd_host_reading *out)
{
    char name[64];
    struct statvfs space;
    struct stat status;

    if (!h->folder || statvfs(h->folder, &space) < 0 || stat(h->folder, &status) < 0) return;
    out->disk_used_bytes = (uint64_t)(space.f_blocks - space.f_bfree) * space.f_frsize;
    out->disk_total_bytes = out->disk_used_bytes + (uint64_t)space.f_bavail * space.f_frsize;
    snprintf(name, sizeof(name), "sys/dev/block/%u:%u/stat", major(status.st_dev),
             minor(status.st_dev));
    read_file(h, name);
    out->disk_read_bytes = sherd_kernel_file_number(h->text, DISK_READ) * SECTOR_BYTES;
    out->disk_written_bytes = sherd_kernel_file_number(h->text, DISK_WRITTEN) * SECTOR_BYTES;
    out->disk_busy_ms = sherd_kernel_file_number(h->text, DISK_BUSY);
}

static void read_network(struct sherd_host *h, struct sherd_host_reading *out)
{
    for (char *rest = read_file(h, "proc/self/net/dev"); rest;) {
        char *row = strsep(&rest, "\n"), *name = strsep(&row, ":");

        if (!row || strcmp(name + strspn(name, " "), "lo") == 0) continue;
        out->network_in_bytes += sherd_kernel_file_number(row, NETWORK_IN);
        out->network_out_bytes += sherd_kernel_file_number(row, NETWORK_OUT);
    }
}

void sherd_host_read(struct sherd_host *h, struct sherd_host_reading *out)
{
    *out = (struct sherd_host_reading){0};
    read_cpus(h, out);
    read_io_threads(h, out);
    read_memory(h, out);
    read_disk(h, out);
    read_network(h, out);
}
