/* rig.h - handles on one lease, in this process and in children, for cmocka tests. */
#ifndef SHERD_TESTS_UNIT_SERVER_LEASE_RIG_H
#define SHERD_TESTS_UNIT_SERVER_LEASE_RIG_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdatomic.h>
#include <sys/types.h>

#include "server/lease/lease.h"

enum { RIG_CHILDREN_MAX = 4, RIG_PATIENCE_US = 60 * 1000 * 1000, RIG_POLL_US = 2000 };

struct rig {
    enum sherd_lease_kind kind;
    struct sherd_conf conf;
    char parent[64]; /* of keeper_dir */
    struct sherd_lease *first, *second;
    struct {
        _Atomic uint64_t acknowledged;
    } *shared; /* with the children */
    pid_t children[RIG_CHILDREN_MAX];
};

/* Makes *state a rig with a cluster name and a keeper_dir of its own. */
int rig_setup(void **state, enum sherd_lease_kind kind, const struct sherd_conf *conf);
int rig_teardown(void **state);

/* Waits until the lease can be had, and returns the term. */
uint64_t rig_take(struct sherd_lease *lease, uint16_t node);
struct sherd_lease_view rig_look(struct sherd_lease *lease);

/* A record that holds a number. Its length and all of its bytes follow from the number, so one that
 * is torn reads as -EILSEQ. An absent one reads as 0. Neither function asserts. */
int rig_write_number(struct sherd_lease *lease, enum sherd_lease_record record, uint64_t number);
int rig_read_number(struct sherd_lease *lease, enum sherd_lease_record record, uint64_t *number);
uint64_t rig_number(struct sherd_lease *lease, enum sherd_lease_record record);

/* Runs `work` in a child with a handle of its own. The child exits with the negated result. */
void rig_spawn(struct rig *rig, size_t child, int (*work)(struct rig *, struct sherd_lease *));

/* Waits until the child stops or ends. Returns false if it has ended, and then its result. */
bool rig_await_stop(struct rig *rig, size_t child, int *result);

/* Sends the signal, and returns the result of the child's work, or -EINTR if it was killed. */
int rig_end(struct rig *rig, size_t child, int signal);

#endif
