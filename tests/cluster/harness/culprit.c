/* culprit.c - a program with mistakes, for harness.sh.
 *
 *   culprit MISTAKE       makes it, and exits with 1: as `sherd get` of a key that is not there
 *   culprit say:TEXT      logs the text instead
 *   culprit run MISTAKE   a cluster test that runs the former, and looks at nothing */
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/cluster/harness/process.h"
#include "tests/cluster/harness/report.h"

enum { LEAKS = 100 }; /* a pointer to the last few may still lie on the stack */

static void make(const char *mistake)
{
    static void *volatile kept;
    volatile int number = INT_MAX;

    if (strncmp(mistake, "say:", 4) == 0) fputs(mistake, stderr);
    if (strcmp(mistake, "abort") == 0) abort();
    if (strcmp(mistake, "undefined") == 0) number++;
    for (int i = 0; i < LEAKS && strcmp(mistake, "leak") == 0; i++)
        kept = malloc(1);
    (void)kept;
    (void)number;
}

static int run(char **argv)
{
    struct process_result result;
    struct test test;

    test_begin(&test, "culprit", 1, argv);
    process_run((const char *[]){argv[0], argv[2], NULL}, &result);
    return test_end(&test);
}

int main(int argc, char **argv)
{
    if (argc == 3) return run(argv);
    if (argc == 2) make(argv[1]);
    return 1;
}
