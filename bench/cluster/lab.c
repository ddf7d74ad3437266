/* lab.c - local clusters for measuring, and commands of sherd-bench that are run in them. */
#include "bench/cluster/lab.h"

#include <dirent.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "bench/cluster/delay.h"
#include "bench/loopback.h"
#include "bench/program.h"

enum { COMMAND_SIZE = 512, FOLDER_SIZE = 1024, PORT_FIRST = 17000, PORTS_EACH = 20 };

#define MEMORY    "--store memory "
#define DISK      "--store lmdb "
#define SIX       MEMORY "--nodes 6 --code 4+2 --recovery-rate 64MiB" /* a server's own default */
#define UNLIMITED MEMORY "--nodes 6 --code 4+2 --recovery-rate 0"
#define THREE     MEMORY "--nodes 3 --code 1+2"

static const struct {
    const char *name, *options; /* of the cluster */
} places[BENCH_PLACES] = {
    [BENCH_ALONE] = {"",               ""                                },
    [BENCH_SIX] = {"six",            SIX                               },
    [BENCH_SIX_MORE] = {"six-more",       SIX                               },
    [BENCH_UNLIMITED] = {"unlimited",      UNLIMITED                         },
    [BENCH_UNLIMITED_MORE] = {"unlimited-more", UNLIMITED                         },
    [BENCH_TWO_DEAD] = {"two-dead",       SIX                               },
    [BENCH_ONE_FAR] = {"one-far",        SIX                               },
    [BENCH_TWELVE] = {"twelve",         MEMORY "--nodes 12 --code 4+2"    },
    [BENCH_THREE] = {"three",          THREE                             },
    [BENCH_THREE_MORE] = {"three-more",     THREE                             },
    [BENCH_CODED] = {"coded",          DISK "--nodes 6 --code 4+2"       },
    [BENCH_REPLICATED] = {"replicated",     DISK "--nodes 3 --code 1+2"       },
    [BENCH_ON_ETCD] = {"on-etcd",        DISK "--nodes 3 --code 1+2 --etcd"},
};

struct bench_lab {
    const char *results;
    bool is_secure;
    char sherd[BENCH_PATH_SIZE], self[BENCH_PATH_SIZE];
    char folder[FOLDER_SIZE];
    int first_port;
    bool is_up[BENCH_PLACES];
    pid_t proxies[BENCH_PLACES]; /* 0: none */
    FILE *janitor;
};

/* ---- Programs ---- */

/* `command` is for the shell, in which "$0" is the program, "$1" the place's folder and "$2" that
 * of the results: whatever their names are. Its exit code, or -1. */
static int run(const struct bench_lab *lab, const char *program, enum bench_place place,
               const char *command, FILE *output)
{
    char folder[BENCH_PATH_SIZE];
    const char *words[] = {"sh", "-c", command, program, folder, lab->results, NULL};

    snprintf(folder, sizeof(folder), "%s/%s", lab->folder, places[place].name);
    return bench_program_run("sh", words, fileno(output), STDERR_FILENO);
}

static json_t *last_line(FILE *output)
{
    json_t *line, *last = NULL;

    rewind(output);
    while ((line = json_loadf(output, JSON_DISABLE_EOF_CHECK, NULL)) != NULL) {
        json_decref(last);
        last = line;
    }
    return last;
}

/* Else the node behind it would be dead, which holds nobody up. */
static bool has_lost_proxy(const struct bench_lab *lab, enum bench_place place)
{
    return lab->proxies[place] != 0 && bench_has_ended(lab->proxies[place]);
}

json_t *bench_lab_ask(const struct bench_lab *lab, enum bench_place place, const char *words,
                      const char *records)
{
    char command[COMMAND_SIZE];
    FILE *output = tmpfile();
    json_t *line;
    int code;

    if (!output) {
        bench_fail(BENCH_ENVIRONMENT, "no file: %s", strerror(errno));
        return NULL;
    }
    snprintf(command, sizeof(command), "exec \"$0\" %s %s %s --json", words, records,
             place == BENCH_ALONE ? "" : "--dir \"$1\"");
    code = run(lab, lab->self, place, command, output);
    if (has_lost_proxy(lab, place)) code = bench_fail(BENCH_ENVIRONMENT, "the proxy has ended");
    line = last_line(output);
    fclose(output);
    if (code == 0 && line) return line;
    if (code == BENCH_FAILED && json_number_value(json_object_get(line, "failed")) > 0) return line;
    json_decref(line);
    bench_fail(BENCH_FAILED, "sherd-bench %s %s: exit code %d", words, records, code);
    return NULL;
}

/* ---- Clusters ---- */

static uint16_t port_of(const struct bench_lab *lab, enum bench_place place, unsigned node)
{
    return (uint16_t)(lab->first_port + (int)(PORTS_EACH * place + node));
}

void bench_lab_move_ports(struct bench_lab *lab, enum bench_place place, uint16_t port)
{
    lab->first_port = port - PORTS_EACH * (int)place;
}

static void stop_proxy(struct bench_lab *lab, enum bench_place place)
{
    if (lab->proxies[place] == 0) return;
    kill(lab->proxies[place], SIGKILL);
    waitpid(lab->proxies[place], NULL, 0);
    lab->proxies[place] = 0;
}

int bench_lab_start(struct bench_lab *lab, enum bench_place place)
{
    char command[COMMAND_SIZE];

    if (place == BENCH_ALONE || lab->is_up[place]) return 0;
    snprintf(command, sizeof(command),
             "exec \"$0\" cluster up --dir \"$1\" %s --max-memory 8GiB "
             "--base-port %d%s >/dev/null",
             places[place].options, port_of(lab, place, 0), lab->is_secure ? " --secure" : "");
    lab->is_up[place] = true; /* a part of it may be, whatever the outcome */
    return run(lab, lab->sherd, place, command, stderr);
}

void bench_lab_stop(struct bench_lab *lab, enum bench_place place)
{
    if (lab->is_up[place])
        run(lab, lab->sherd, place, "\"$0\" cluster down --dir \"$1\" >/dev/null && rm -r \"$1\"",
            stderr);
    lab->is_up[place] = false;
    stop_proxy(lab, place);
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

int bench_lab_kill(const struct bench_lab *lab, enum bench_place place, unsigned node)
{
    char command[COMMAND_SIZE];

    snprintf(command, sizeof(command), "exec \"$0\" cluster kill %u --dir \"$1\" >/dev/null", node);
    return run(lab, lab->sherd, place, command, stderr);
}

/* The node runs on, and the map gets the proxy's port for it. Any node may be the keeper, so all
 * are told to read the file again. */
int bench_lab_delay(struct bench_lab *lab, enum bench_place place, unsigned node, unsigned ms)
{
    uint16_t port = port_of(lab, place, node), front = port_of(lab, place, PORTS_EACH - 1);
    char command[COMMAND_SIZE];
    int rc = bench_delay_start(front, port, ms, &lab->proxies[place]);

    if (rc < 0) return bench_fail(BENCH_ENVIRONMENT, "no proxy at %u: %s", front, strerror(-rc));
    snprintf(command, sizeof(command),
             "sed -i s/:%u/:%u/ \"$1/cluster.conf\" && "
             "for file in \"$1\"/node-*.pid; do kill -HUP $(cat \"$file\"); done && "
             "for try in $(seq 100); do "
             "\"$0\" status --wait 120 --dir \"$1\" >\"$1/status\" || break; "
             "grep -q :%u \"$1/status\" && exit 0; sleep 0.1; done; cat \"$1/status\"; exit 1",
             port, front, front);
    if (run(lab, lab->sherd, place, command, stderr) == 0) return 0;
    return bench_fail(BENCH_FAILED, "node %u is not healthy behind its proxy", node);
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

int bench_lab_open(const char *results, bool is_secure, struct bench_lab **out)
{
    struct bench_lab *lab = calloc(1, sizeof(*lab));
    const char *tmp = getenv("TMPDIR");

    if (!tmp || tmp[0] == '\0') tmp = "/tmp";
    if (!lab) return bench_fail(BENCH_ENVIRONMENT, "no memory");
    lab->first_port = PORT_FIRST;
    lab->results = results;
    lab->is_secure = is_secure;
    unsetenv("SHERD_CREDENTIAL"); /* it would be that of another cluster */
    bench_program_find("sherd", lab->sherd);
    bench_program_find("sherd-bench", lab->self);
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
    for (unsigned i = 0; i < BENCH_PLACES; i++)
        stop_proxy(lab, (enum bench_place)i); /* the janitor would wait for them, too */
    pclose(lab->janitor);
    free(lab);
}
