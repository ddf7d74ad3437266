/* program.c - the programs of this build, run as children. */
#include "bench/program.h"

#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "bench/loopback.h"

enum { NOT_EXECUTED = 127 };

void bench_program_find(const char *name, char out[BENCH_PATH_SIZE])
{
    static const char *const places[] = {"", "../client/", "../client/cli/"};
    char self[PATH_MAX] = "";

    if (readlink("/proc/self/exe", self, sizeof(self) - 1) > 0) {
        const char *folder = dirname(self);
        for (size_t i = 0; i < LEN(places); i++) {
            int size = snprintf(out, BENCH_PATH_SIZE, "%s/%s%s", folder, places[i], name);
            if (size < BENCH_PATH_SIZE && access(out, X_OK) == 0) return;
        }
    }
    snprintf(out, BENCH_PATH_SIZE, "%s", name);
}

/* Only what may follow a fork is called here. */
static _Noreturn void become(const char *file, const char *const words[], int output, int errors)
{
    dup2(output, STDOUT_FILENO);
    dup2(errors, STDERR_FILENO);
    execvp(file, (char *const *)(uintptr_t)words); /* it does not change them */
    _exit(NOT_EXECUTED);
}

pid_t bench_program_start(const char *file, const char *const words[], int output, int errors)
{
    pid_t self = getpid(), child = fork();

    if (child == 0) {
        bench_end_with(self, SIGTERM);
        become(file, words, output, errors);
    }
    return child;
}

int bench_program_run(const char *file, const char *const words[], int output, int errors)
{
    pid_t child = bench_program_start(file, words, output, errors);
    int status = 0;

    while (child > 0 && waitpid(child, &status, 0) < 0)
        if (errno != EINTR) child = -1;
    if (child < 0)
        bench_fail(BENCH_ENVIRONMENT, "cannot run '%s': %s", file, strerror(errno));
    else if (!WIFEXITED(status))
        bench_fail(BENCH_ENVIRONMENT, "'%s %s' was killed", file, words[1]);
    else if (WEXITSTATUS(status) == NOT_EXECUTED)
        bench_fail(BENCH_ENVIRONMENT, "cannot run '%s'", file);
    else
        return WEXITSTATUS(status);
    return -1;
}
