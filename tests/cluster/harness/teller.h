/* teller.h - a client that moves money between accounts in transactions, and looks at all of them
 * at once now and then.
 *
 * A balance names the transfer that wrote it, so whoever reads it knows what he has seen. Before a
 * commit begins, all that it read and is to write is in a file of the test's folder, and what came
 * of it afterwards; bank.h judges them. Lines:
 *   try ID START SUM ACCOUNT:SEEN ACCOUNT:SEEN* ...    *: is written, too; SUM: of a look at all
 *   end ID END OUTCOME
 * IDs and SEEN (0: the balance it began with) are in hex, times CLOCK_MONOTONIC in us. */
#ifndef SHERD_TESTS_CLUSTER_HARNESS_TELLER_H
#define SHERD_TESTS_CLUSTER_HARNESS_TELLER_H

#include <sherd/sherd.h>
#include <stdatomic.h>
#include <stdbool.h>

enum { BANK_ACCOUNTS = 100, BANK_BALANCE = 1000, BANK_NAME_SIZE = 16 };

struct teller {
    const char *seeds, *file; /* file: appended to; no other may have it */
    uint32_t number;          /* as no other's of this test */
    uint64_t random;
    _Atomic uint32_t *think_us; /* longest pause between two transactions; NULL: none */
    atomic_bool *pause;         /* begin nothing new; may be NULL, as the next */
    _Atomic int *busy;          /* transactions in progress */
    const atomic_bool *stop;
};

/* Works until told to stop. For pthread_create(): `teller` is a struct teller; returns NULL. */
void *teller_work(void *teller);

/* Now and then hardly anybody moves money for a moment: else some account would change whenever
 * somebody looks at all of them, and he would have to begin anew. */
bool bank_is_closed(void);

struct sherd_bytes bank_account(unsigned account, char name[BANK_NAME_SIZE]);

#endif
