/* cli_fault.c - into the command line: the SHERD_TEST_ALLOC-th of its own allocations fails, and
 * how many there were is written to the file SHERD_TEST_ALLOCS. */
#include <stdio.h>
#include <stdlib.h>

#include "tests/support/alloc_fault.h"

/* Once: the n-th alone, of a process that has one thread. */
__attribute__((constructor)) static void begin(void)
{
    const char *nth = getenv("SHERD_TEST_ALLOC");

    if (nth) alloc_fault_once(strtoull(nth, NULL, 10));
}

__attribute__((destructor)) static void end(void)
{
    const char *path = getenv("SHERD_TEST_ALLOCS");
    FILE *file = path ? fopen(path, "we") : NULL;
    struct alloc_site sites[ALLOC_SITES_MAX];
    size_t count = alloc_fault_sites(sites), calls = 0;

    if (!file) return;
    for (size_t i = 0; i < count; i++)
        calls += sites[i].calls;
    fprintf(file, "%zu\n", calls);
    fclose(file);
}
