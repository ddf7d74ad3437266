/* bank.h - what tellers did (teller.h), judged: all transfers and looks fit one order in which
 * everybody saw what was there, in keeping with real time, and the money is all there.
 *
 * Functions fail the test when something is wrong. Main thread. */
#ifndef SHERD_TESTS_CLUSTER_HARNESS_BANK_H
#define SHERD_TESTS_CLUSTER_HARNESS_BANK_H

#include "tests/cluster/harness/teller.h"

/* Gives all accounts their first balance. */
void bank_open(struct sherd_client *client);

/* Reads the files NAME.bank of the test's folder, prints figures, and judges. `client` reads the
 * last balances. Returns how many times some teller has looked at all accounts. */
uint64_t bank_judge(struct sherd_client *client);

#endif
