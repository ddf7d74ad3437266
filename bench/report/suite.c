/* suite.c - sherd-bench suite: runs the part `suite` of bench/performance.py on this build. */
#include <errno.h>
#include <libgen.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "bench/program.h"

static int run(const struct bench_options *o)
{
    char script[BENCH_PATH_SIZE];
    char build[BENCH_PATH_SIZE];
    char out[BENCH_PATH_SIZE];
    char runs[32];

    bench_program_find("performance.py", script);
    if (strchr(script, '/') == NULL)
        return bench_fail(BENCH_ENVIRONMENT,
                          "the suite needs the source tree: run the sherd-bench of a build folder");
    if (snprintf(out, sizeof(out), "--out=%s", o->folder) >= (int)sizeof(out))
        return bench_fail(BENCH_USAGE, "the path is too long");
    memcpy(build, script, sizeof(build));
    snprintf(runs, sizeof(runs), "--runs=%u", (unsigned)o->runs);
    execl(script, script, dirname(dirname(build)), "--only=suite", out, runs, (char *)NULL);
    return bench_fail(BENCH_ENVIRONMENT, "%s, which needs python3: %s", script, strerror(errno));
}

const struct bench_command bench_suite = {
    .name = "suite",
    .summary = "sherd next to Redis and MinIO on equal hardware, in clusters of its own",
    .help = "Measures six hosts behind limited links, S3, YCSB A to F, loopback, memory, disk and\n"
            "rebuilds. Nothing else should run meanwhile. DIR gets a file of JSON for each\n"
            "section, and report.md with all tables. It runs bench/performance.py, which has more\n"
            "options, so it works only in a build folder. docs/benchmarking.md says what to\n"
            "install. The exit code is 1 if a section failed, and 77 if a tool was missing.\n\n"
            "  sherd-bench suite /tmp/suite\n",
    .options = BENCH_TAKES(RUNS),
    .runs = 3,
    .takes_folder = true,
    .run = run,
};
