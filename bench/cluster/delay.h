/* delay.h - a slow link on loopback: a TCP proxy that hands answers on late. */
#ifndef SHERD_BENCH_CLUSTER_DELAY_H
#define SHERD_BENCH_CLUSTER_DELAY_H

#include <stdint.h>
#include <sys/types.h>

/* Who connects to `port` reaches `server_port`, and hears of it `ms` later. *out is a child that
 * runs until it is killed, or we end. Only where there are no threads. 0, or negative errno. */
int bench_delay_start(uint16_t port, uint16_t server_port, unsigned ms, pid_t *out);

#endif
