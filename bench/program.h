/* program.h - the programs of this build, run as children. */
#ifndef SHERD_BENCH_PROGRAM_H
#define SHERD_BENCH_PROGRAM_H

#include <sys/types.h>

#include "bench/bench.h"

enum { BENCH_PATH_SIZE = 4096 };

/* `sherd` or `sherd-bench` of the same build: beside this program when installed, in its folder
 * when built. Else the bare name, for $PATH. */
void bench_program_find(const char *name, char out[BENCH_PATH_SIZE]);

/* Starts it; it gets SIGTERM when the caller ends. `words` begins with its name and ends with NULL;
 * its output and errors go to these files. Its process, for the caller to wait for; -1: errno. */
pid_t bench_program_start(const char *file, const char *const words[], int output, int errors);

/* Starts it likewise, and waits for its end. Its exit code; -1 after a report: it could not be run,
 * or was killed. */
int bench_program_run(const char *file, const char *const words[], int output, int errors);

#endif
