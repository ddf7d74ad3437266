/* lab.c - the local clusters on disk that `compare --engines` measures. */
#include "bench/cluster/lab.h"

#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "bench/loopback.h"
#include "bench/program.h"

enum { COMMAND_SIZE = 512, FOLDER_SIZE = 1024, PORT_FIRST = 17200, PORTS_EACH = 20 };

static const struct {
    const char *name, *options; /* of the cluster */
} places[BENCH_PLACES] = {
    [BENCH_CODED] = {"coded",      "--nodes 6 --code 4+2"       },
    [BENCH_REPLICATED] = {"replicated", "--nodes 3 --code 1+2"       },
    [BENCH_ON_ETCD] = {"on-etcd",    "--nodes 3 --code 1+2 --etcd"},
};

struct bench_lab {
    char sherd[BENCH_PATH_SIZE];
    char folder[FOLDER_SIZE];
    int first_port;
    FILE *janitor;
};

/* ---- Clusters ---- */

void bench_lab_move_ports(struct bench_lab *lab, enum bench_place place, uint16_t port)
{
    lab->first_port = port - PORTS_EACH * (int)place;
}

int bench_lab_start(const struct bench_lab *lab, enum bench_place place)
{
    char command[COMMAND_SIZE], folder[BENCH_PATH_SIZE];
    const char *words[] = {"sh", "-c", command, lab->sherd, folder, NULL};

    snprintf(folder, sizeof(folder), "%s/%s", lab->folder, places[place].name);
    snprintf(command, sizeof(command),
             "exec \"$0\" cluster up --dir \"$1\" --store disk %s --max-memory 8GiB "
             "--base-port %d >/dev/null",
             places[place].options, lab->first_port + PORTS_EACH * (int)place);
    return bench_program_run("sh", words, STDERR_FILENO, STDERR_FILENO);
}

void bench_lab_conf(const struct bench_lab *lab, enum bench_place place, char out[BENCH_PATH_SIZE])
{
    snprintf(out, BENCH_PATH_SIZE, "%s/%s/cluster.conf", lab->folder, places[place].name);
}

static void add_use(const char *pid_path, struct bench_lab_use *use)
{
    FILE *file = fopen(pid_path, "re");
    char line[64] = "";
    struct timespec spent;
    clockid_t clock;

    if (file && !fgets(line, sizeof(line), file)) line[0] = '\0';
    if (file) fclose(file);

    pid_t pid = (pid_t)strtol(line, NULL, 10);
    uint64_t resident = pid > 0 ? bench_resident(pid) : 0;
    if (resident == 0 || clock_getcpuclockid(pid, &clock) != 0 ||
        clock_gettime(clock, &spent) != 0) {
        use->missing++;
        return;
    }
    use->processes++;
    use->cpu_ns += (uint64_t)spent.tv_sec * 1000000000 + (uint64_t)spent.tv_nsec;
    use->resident_bytes += resident;
}

struct bench_lab_use bench_lab_use(const struct bench_lab *lab, enum bench_place place)
{
    struct bench_lab_use use = {0};
    char path[BENCH_PATH_SIZE];
    const struct dirent *entry;
    int size = snprintf(path, sizeof(path), "%s/%s/", lab->folder, places[place].name);
    DIR *folder = opendir(path);

    if (!folder) return (struct bench_lab_use){.missing = 1};
    while ((entry = readdir(folder)) != NULL) {
        const char *suffix = strrchr(entry->d_name, '.');

        if (!suffix || strcmp(suffix, ".pid") != 0) continue;
        snprintf(path + size, sizeof(path) - (size_t)size, "%s", entry->d_name);
        add_use(path, &use);
    }
    closedir(folder);
    return use;
}

/* ---- Its life ---- */

/* Those that still run are stopped. */
static FILE *hire_janitor(const struct bench_lab *lab)
{
    /* Whatever their names are. */
    if (setenv("SHERD_BENCH_JANITOR", lab->sherd, 1) != 0 ||
        setenv("SHERD_BENCH_LAB", lab->folder, 1) != 0)
        return NULL;
    return bench_clean_up_later(
        "for place in \"$SHERD_BENCH_LAB\"/*/; do "
        "\"$SHERD_BENCH_JANITOR\" cluster down --dir \"$place\"; done >/dev/null 2>&1; "
        "rm -rf \"$SHERD_BENCH_LAB\"");
}

int bench_lab_open(struct bench_lab **out)
{
    struct bench_lab *lab = calloc(1, sizeof(*lab));
    const char *tmp = getenv("TMPDIR");

    if (!tmp || tmp[0] == '\0') tmp = "/tmp";
    if (!lab) return bench_fail(BENCH_ENVIRONMENT, "no memory");
    lab->first_port = PORT_FIRST;
    unsetenv("SHERD_CREDENTIAL"); /* it would be that of another cluster */
    bench_program_find("sherd", lab->sherd);
    snprintf(lab->folder, sizeof(lab->folder), "%s/sherd-lab.XXXXXX", tmp);
    if (mkdtemp(lab->folder)) lab->janitor = hire_janitor(lab);
    if (lab->janitor) {
        *out = lab;
        return 0;
    }
    free(lab);
    return bench_fail(BENCH_ENVIRONMENT, "%s: %s", tmp, strerror(errno));
}

void bench_lab_close(struct bench_lab *lab)
{
    if (!lab) return;
    pclose(lab->janitor);
    free(lab);
}
