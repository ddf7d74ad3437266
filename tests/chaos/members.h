/* members.h - the three members of etcd in a chaos test, each on a host of its own. */
#ifndef SHERD_TESTS_CHAOS_MEMBERS_H
#define SHERD_TESTS_CHAOS_MEMBERS_H

#include "tests/chaos/cluster.h"

enum { MEMBERS_COUNT = 3, MEMBERS_URLS_SIZE = 64 * MEMBERS_COUNT };

/* Skips the test if etcd is not installed. */
void members_require_etcd(void);

/* The value of the setting `etcd`. */
void members_urls(const struct chaos *c, char out[MEMBERS_URLS_SIZE]);

/* Starts those that are dead, with the data that they have. */
void members_start(struct chaos *c, uint32_t hosts);

#endif
