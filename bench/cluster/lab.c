/* lab.c - local clusters for measuring, and commands of sherd-bench that are run in them. */
#include "bench/cluster/lab.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "bench/cluster/delay.h"
#include "bench/loopback.h"
#include "bench/program.h"

enum { COMMAND_SIZE = 512, PORT_FIRST = 17000, PORTS_EACH = 20 };

#define SIX       "--nodes 6 --code 4+2 --recovery-rate 64MiB" /* a server's own default */
#define UNLIMITED "--nodes 6 --code 4+2 --recovery-rate 0"
#define THREE     "--nodes 3 --code 1+2"

static const struct {
    const char *name, *options; /* of the cluster */
} places[BENCH_PLACES] = {
    [BENCH_ALONE] = {"",               ""                     },
    [BENCH_SIX] = {"six",            SIX                    },
    [BENCH_SIX_MORE] = {"six-more",       SIX                    },
    [BENCH_UNLIMITED] = {"unlimited",      UNLIMITED              },
    [BENCH_UNLIMITED_MORE] = {"unlimited-more", UNLIMITED              },
    [BENCH_TWO_DEAD] = {"two-dead",       SIX                    },
    [BENCH_ONE_FAR] = {"one-far",        SIX                    },
    [BENCH_TWELVE] = {"twelve",         "--nodes 12 --code 4+2"},
    [BENCH_THREE] = {"three",          THREE                  },
    [BENCH_THREE_MORE] = {"three-more",     THREE                  },
};

struct bench_lab {
    const char *results;
    bool is_secure;
    char sherd[BENCH_PATH_SIZE], self[BENCH_PATH_SIZE];
    char folder[sizeof("/tmp/sherd-lab.XXXXXX")];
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
    char folder[64];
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

static uint16_t port_of(enum bench_place place, unsigned node)
{
    return (uint16_t)(PORT_FIRST + PORTS_EACH * place + node);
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
             "exec \"$0\" cluster up --dir \"$1\" --store memory %s --max-memory 8GiB "
             "--base-port %d%s >/dev/null",
             places[place].options, port_of(place, 0), lab->is_secure ? " --secure" : "");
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

int bench_lab_kill(const struct bench_lab *lab, enum bench_place place, unsigned node)
{
    char command[COMMAND_SIZE];

    snprintf(command, sizeof(command), "exec \"$0\" cluster kill %u --dir \"$1\" >/dev/null", node);
    return run(lab, lab->sherd, place, command, stderr);
}

/* The node runs on, and the map gets the proxy's port for it. The keeper reads endpoints only when
 * it starts: so node 0, which carries it, is restarted, and rebuilt. */
int bench_lab_delay(struct bench_lab *lab, enum bench_place place, unsigned node, unsigned ms)
{
    uint16_t port = port_of(place, node), front = port_of(place, PORTS_EACH - 1);
    char command[COMMAND_SIZE];
    int code = bench_lab_kill(lab, place, 0), rc;

    if (code != 0) return code;
    rc = bench_delay_start(front, port, ms, &lab->proxies[place]);
    if (rc < 0) return bench_fail(BENCH_ENVIRONMENT, "no proxy at %u: %s", front, strerror(-rc));
    snprintf(command, sizeof(command),
             "sed -i s/:%u/:%u/ \"$1/cluster.conf\" && "
             "\"$0\" cluster start 0 --dir \"$1\" >/dev/null && "
             "\"$0\" status --wait 120 --dir \"$1\" >\"$1/status\" && "
             "grep -q :%u \"$1/status\" || { cat \"$1/status\"; exit 1; }",
             port, front, front);
    if (run(lab, lab->sherd, place, command, stderr) == 0) return 0;
    return bench_fail(BENCH_FAILED, "node %u is not healthy behind its proxy", node);
}

/* ---- Its life ---- */

/* Those that still run are stopped. */
static FILE *hire_janitor(const struct bench_lab *lab)
{
    char command[COMMAND_SIZE];

    setenv("SHERD_BENCH_JANITOR", lab->sherd, 1); /* whatever its name is */
    snprintf(command, sizeof(command),
             "for place in %s/*/; do \"$SHERD_BENCH_JANITOR\" cluster down --dir \"$place\"; done "
             ">/dev/null 2>&1; rm -rf %s",
             lab->folder, lab->folder);
    return bench_clean_up_later(command);
}

int bench_lab_open(const char *results, bool is_secure, struct bench_lab **out)
{
    struct bench_lab *lab = calloc(1, sizeof(*lab));

    if (!lab) return bench_fail(BENCH_ENVIRONMENT, "no memory");
    lab->results = results;
    lab->is_secure = is_secure;
    unsetenv("SHERD_CREDENTIAL"); /* it would be that of another cluster */
    bench_program_find("sherd", lab->sherd);
    bench_program_find("sherd-bench", lab->self);
    strcpy(lab->folder, "/tmp/sherd-lab.XXXXXX");
    if (mkdtemp(lab->folder)) lab->janitor = hire_janitor(lab);
    if (lab->janitor) {
        *out = lab;
        return 0;
    }
    free(lab);
    return bench_fail(BENCH_ENVIRONMENT, "/tmp: %s", strerror(errno));
}

void bench_lab_close(struct bench_lab *lab)
{
    if (!lab) return;
    for (unsigned i = 0; i < BENCH_PLACES; i++)
        stop_proxy(lab, (enum bench_place)i); /* the janitor would wait for them, too */
    pclose(lab->janitor);
    free(lab);
}
