#include "client/daemon/cgroup.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "client/base/host.h"

#include "client/daemon/kernel_file.h"

enum { TEXT_BYTES = 4096 };

#define V1_UNLIMITED (UINT64_C(1) << 62) /* version 1 shows a number above this for no limit */

struct group {
    const char *root;
    const char *controller; /* in version 1; "" in version 2, which has one tree for all */
    char path[TEXT_BYTES];
};

static bool is_v1(const struct group *g) { return g->controller[0] != '\0'; }

static bool lists(char *controllers, const char *wanted)
{
    while (controllers)
        if (strcmp(strsep(&controllers, ","), wanted) == 0) return true;
    return false;
}

/* Lines are ID:CONTROLLERS:PATH. A host may mix the versions, and then a controller of version 1 is
 * absent from the tree of version 2. */
static void find_own(struct group *g, const char *root, const char *controller)
{
    char text[TEXT_BYTES],
        *rest = sherd_kernel_file_read(root, "proc/self/cgroup", text, sizeof(text));

    *g = (struct group){.root = root, .controller = ""};
    while (rest && !is_v1(g)) {
        char *line = strsep(&rest, "\n"), *controllers;

        (void)strsep(&line, ":");
        controllers = strsep(&line, ":");
        if (!line) continue;
        if (controllers[0] != '\0') {
            if (!lists(controllers, controller)) continue;
            g->controller = controller;
        }
        snprintf(g->path, sizeof(g->path), "%s", strcmp(line, "/") == 0 ? "" : line);
    }
}

/* The number at `index` after `start`; 0 if there is none, as for "max" and "-1". */
static uint64_t read_number(const struct group *g, const char *name, const char *start,
                            unsigned index)
{
    char folder[PATH_MAX + TEXT_BYTES], text[TEXT_BYTES];

    snprintf(folder, sizeof(folder), "%s/sys/fs/cgroup/%s%s", g->root, g->controller, g->path);
    sherd_kernel_file_read(folder, name, text, sizeof(text));
    return sherd_kernel_file_number(sherd_kernel_file_after(text, start), index);
}

/* Moves `g` up to the group with the lowest limit, and returns that. A container may see its own
 * group as the root of the tree, so folders that are missing are passed over. */
static uint64_t find_tightest(struct group *g, uint64_t (*limit_of)(const struct group *g))
{
    struct group above = *g;
    uint64_t least = UINT64_MAX;

    for (char *end = strchr(above.path, '\0'); end; end = strrchr(above.path, '/')) {
        uint64_t limit;

        *end = '\0';
        limit = limit_of(&above);
        if (limit == 0 || limit > least) continue;
        least = limit;
        *g = above;
    }
    return least;
}

static uint64_t memory_limit(const struct group *g)
{
    uint64_t limit = read_number(g, is_v1(g) ? "memory.limit_in_bytes" : "memory.max", "", 0);

    return limit < V1_UNLIMITED ? limit : 0;
}

struct sherd_cgroup_use sherd_cgroup_memory(const char *root)
{
    struct sherd_cgroup_use use = {0};
    struct group g;
    uint64_t inactive;

    find_own(&g, root, "memory");
    use.limit = find_tightest(&g, memory_limit);
    if (use.limit == UINT64_MAX) return use;
    use.used = read_number(&g, is_v1(&g) ? "memory.usage_in_bytes" : "memory.current", "", 0);
    inactive =
        read_number(&g, "memory.stat", is_v1(&g) ? "total_inactive_file " : "inactive_file ", 0);
    use.used -= MIN(use.used, inactive);
    return use;
}

static uint64_t cpu_limit(const struct group *g)
{
    uint64_t quota_us = read_number(g, is_v1(g) ? "cpu.cfs_quota_us" : "cpu.max", "", 0), period_us;

    if (quota_us == 0) return 0;
    period_us =
        is_v1(g) ? read_number(g, "cpu.cfs_period_us", "", 0) : read_number(g, "cpu.max", "", 1);
    return period_us != 0 ? quota_us * 1000 / period_us : 0;
}

struct sherd_cgroup_use sherd_cgroup_cpu(const char *root)
{
    struct sherd_cgroup_use use = {0};
    struct group g;

    find_own(&g, root, "cpu");
    use.limit = find_tightest(&g, cpu_limit);
    if (use.limit == UINT64_MAX) return use;
    if (is_v1(&g)) {
        g.controller = "cpuacct";
        use.used = read_number(&g, "cpuacct.usage", "", 0) / 1000;
    } else {
        use.used = read_number(&g, "cpu.stat", "usage_usec ", 0);
    }
    return use;
}

unsigned sherd_cgroup_cores(void)
{
    uint64_t limit = sherd_cgroup_cpu("").limit / 1000;

    return (unsigned)MAX(MIN(limit, sherd_host_processors()), 1);
}
