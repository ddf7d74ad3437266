/* host.h - what a reader of figures must know of the machine that they are from. */
#ifndef SHERD_BENCH_HOST_H
#define SHERD_BENCH_HOST_H

#include <stdio.h>

/* One paragraph, of this machine as it is now. What cannot be found out is "unknown". */
void bench_host_describe(FILE *page);

#endif
