/* store_model.h - a plain model of a store, and what the tests of stores share. They assert. */
#ifndef SHERD_TESTS_UNIT_SERVER_STORE_STORE_MODEL_H
#define SHERD_TESTS_UNIT_SERVER_STORE_STORE_MODEL_H

#include "server/store/store.h"

/* Changes an empty store at random, 100 000 times, through everything that store.h has, and
 * compares it with the model on the way. Leaves it empty again, and checks that it then takes no
 * more bytes than at first. */
void check_against_model(struct sherd_store *s);

struct sherd_store_stats stats_of(const struct sherd_store *s);
void assert_ballot_equal(struct sherd_ballot a, struct sherd_ballot b);
void forget_key(struct sherd_store *s, const struct sherd_store_key *key);

/* Puts one entry under a key that has no record; asserts nothing, and returns what apply() does. */
int put_new(struct sherd_store *s, const struct sherd_store_key *key, struct sherd_bytes shard,
            zmq_msg_t *frame);

#endif
