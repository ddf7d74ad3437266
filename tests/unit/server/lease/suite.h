/* suite.h - the contract of server/lease/lease.h, as tests that every back end must pass. */
#ifndef SHERD_TESTS_UNIT_SERVER_LEASE_SUITE_H
#define SHERD_TESTS_UNIT_SERVER_LEASE_SUITE_H

#include "server/lease/lease.h"

/* Each test gets a copy of `conf` with a cluster name and a keeper_dir of its own, so the caller
 * only says how to reach etcd. Returns the number of tests that failed. */
int lease_suite_run(enum sherd_lease_kind kind, const struct sherd_conf *conf);

#endif
