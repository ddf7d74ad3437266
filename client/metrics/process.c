#include "client/metrics/process.h"

#include <dirent.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

static void add_memory(struct sherd_metrics *m)
{
    uint64_t page_bytes = (uint64_t)sysconf(_SC_PAGESIZE);
    FILE *file = fopen("/proc/self/statm", "re");
    char line[256], *rest = line;

    if (!file) return;
    if (fgets(line, sizeof(line), file)) {
        uint64_t pages = strtoull(line, &rest, 10), resident_pages = strtoull(rest, NULL, 10);

        sherd_metrics_add(m, SHERD_METRIC_PROCESS_VIRTUAL, NULL, pages * page_bytes);
        sherd_metrics_add(m, SHERD_METRIC_PROCESS_RESIDENT, NULL, resident_pages * page_bytes);
    }
    fclose(file);
}

static void add_open_files(struct sherd_metrics *m)
{
    DIR *directory = opendir("/proc/self/fd");
    uint64_t count = 0;

    if (!directory) return;
    for (const struct dirent *entry; (entry = readdir(directory));)
        count += entry->d_name[0] != '.';
    closedir(directory);
    sherd_metrics_add(m, SHERD_METRIC_PROCESS_OPEN_FDS, NULL, count - 1); /* less the directory */
}

void sherd_metrics_add_process(struct sherd_metrics *m)
{
    struct timespec used;
    struct rlimit files;

    if (clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &used) == 0)
        sherd_metrics_add_real(m, SHERD_METRIC_PROCESS_CPU, NULL,
                               (double)used.tv_sec + (double)used.tv_nsec / 1e9);
    if (getrlimit(RLIMIT_NOFILE, &files) == 0)
        sherd_metrics_add(m, SHERD_METRIC_PROCESS_MAX_FDS, NULL, files.rlim_cur);
    add_memory(m);
    add_open_files(m);
}
