/* faults.h - the nemesis: what happens to servers, clients and links, all drawn from the
 * seed.
 *
 * It stays within what is promised to survive (docs/testing.md): state is lost by one node while at
 * most one other is weak (none if m is 1), or by m at once when every value is on all nodes
 * (clients are made to pause until it is so), and never again before all that was lost is rebuilt.
 * A node that is out for so long that its slots may go to others counts as one that
 * lost its state. Anything else (stops, cuts, delays, clocks, deaths of clients) may come at any
 * time, several at once. With a store on disk the state of two killed servers in three stays: they
 * were only silent; and all may be killed at once. The keeper's folder, or etcd's data, is lost
 * only together with the keeper's node, and while the cluster is clean. Once in each run on disk,
 * and now and then again, m nodes stay away until they may be marked out, another loses its disk,
 * and the m return.
 *
 * Servers' clocks differ by less than a minute, but all may leap a day ahead together, and back.
 * Clients' clocks are off by days.
 *
 * Step i draws from (seed, i) alone, and every other one prefers a kind that has not come yet, so
 * that four minutes see all; a step that is not allowed at that moment is left out, so two
 * runs of one seed try the same steps, but need not carry out the same ones. */
#ifndef SHERD_TESTS_CHAOS_FAULTS_FAULTS_H
#define SHERD_TESTS_CHAOS_FAULTS_FAULTS_H

#include "tests/chaos/cluster.h"
#include "tests/chaos/faults/allowance.h"
#include "tests/chaos/faults/fault.h"

enum { FAULTS_AT_ONCE = 4, FAULT_RECOVERIES_MAX = 4096 };

struct faults {
    struct chaos *chaos;
    struct allowance allowance;
    struct fault list[FAULTS_AT_ONCE];
    uint64_t next_us;
    uint32_t step;
    int64_t clock_low_ms;      /* servers' offsets are in low .. low + CLOCK_WIDTH_MS */
    enum fault_kind awaited;   /* it is to come as soon as it is calm ... */
    uint64_t awaited_until_us; /* ... if that is before this */
    uint64_t counts[FAULT_KINDS];
    uint64_t kept; /* of the servers killed one at a time: they came back with their state */
    unsigned keeper_loss_chances;
    uint32_t recoveries_ms[FAULT_RECOVERIES_MAX];
    unsigned recovery_count;
};

void faults_init(struct faults *f, struct chaos *c);
void faults_begin(struct faults *f); /* once the clients run */

/* Ends what is due, begins what is next. Call it every few milliseconds. */
void faults_turn(struct faults *f);

/* Ends all, mends everything, starts whoever is dead. */
void faults_heal(struct faults *f);

void faults_say(const struct faults *f);            /* counts and recovery times */
const char *faults_missing(const struct faults *f); /* what has not happened yet, or NULL */

#endif
