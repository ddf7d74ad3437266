/* cluster.c - where the cluster is, and the executable that kills and starts its nodes. */
#include "bench/cluster/cluster.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "bench/program.h"
#include "client/base/conf.h"

int bench_cluster_conf(const struct bench_options *o, char out[BENCH_PATH_SIZE])
{
    const char *conf = o->conf != NULL ? o->conf : getenv("SHERD_CONF");
    char path[BENCH_PATH_SIZE];
    int size;

    if (o->dir != NULL && o->conf != NULL)
        return bench_fail(BENCH_USAGE, "--dir and --conf both name the cluster: give only one");
    if (o->dir != NULL)
        size = snprintf(path, BENCH_PATH_SIZE, "%s/cluster.conf", o->dir);
    else if (conf != NULL && conf[0] != '\0')
        size = snprintf(path, BENCH_PATH_SIZE, "%s", conf);
    else
        return bench_fail(
            BENCH_USAGE,
            "which cluster? Give --dir DIR or --conf FILE; 'sherd cluster list' shows local ones");
    if (size >= BENCH_PATH_SIZE) return bench_fail(BENCH_USAGE, "the path is too long");
    if (sherd_expand_home(path, out, BENCH_PATH_SIZE) != 0) memcpy(out, path, sizeof(path));
    if (access(out, R_OK) != 0)
        return bench_fail(BENCH_ENVIRONMENT, "no cluster: %s: %s", out, strerror(errno));
    return 0;
}

/* What the child printed, to stderr. */
static void show(FILE *output)
{
    char line[512];

    rewind(output);
    while (fgets(line, sizeof(line), output) != NULL)
        fputs(line, stderr);
}

int bench_cluster_run(const struct bench_options *o, const char *verb, unsigned node)
{
    char file[BENCH_PATH_SIZE], number[16];
    const char *words[] = {"sherd", "cluster", verb, number, "--dir", o->dir, NULL};
    FILE *output = tmpfile();
    int code;

    if (output == NULL) return bench_fail(BENCH_ENVIRONMENT, "no file: %s", strerror(errno));
    snprintf(number, sizeof(number), "%u", node);
    if (o->sherd != NULL)
        snprintf(file, sizeof(file), "%s", o->sherd);
    else
        bench_program_find("sherd", file);
    code = bench_program_run(file, words, fileno(output), fileno(output));
    if (code > 0) {
        show(output);
        bench_fail(code, "'%s cluster %s' failed", file, verb);
    }
    fclose(output);
    return code == 0 ? 0 : BENCH_ENVIRONMENT;
}
