/* client_fixture.h - a client on a cluster of six fake nodes at 4+2, and the calls that tests of
 * the client share. Include after cmocka.h. */
#ifndef SHERD_TESTS_CLIENT_FIXTURE_H
#define SHERD_TESTS_CLIENT_FIXTURE_H

#include "client/api/client.h"
#include "client/base/clock.h"
#include "tests/support/fake_cluster.h"

#define LEN(a)  (sizeof(a) / sizeof((a)[0]))
#define TEXT(s) ((struct sherd_bytes){s, strlen(s)})

struct fixture {
    struct fake_cluster *cluster;
    struct sherd_client *client;
};

int set_up(void **state); /* *state is a struct fixture */
int tear_down(void **state);

/* Begins again, with a cluster of another code. */
void use_code(struct fixture *f, unsigned k, unsigned m);
#define ON_CLUSTER(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)

/* Fails after 20 s. */
#define POLL_UNTIL(engine, condition)                        \
    do {                                                     \
        uint64_t until_us = sherd_clock_now_us() + 20000000; \
                                                             \
        while (!(condition)) {                               \
            assert_true(sherd_engine_poll(engine, 10) >= 0); \
            assert_true(sherd_clock_now_us() < until_us);    \
        }                                                    \
    } while (0)

bool is_readable(int fd, int ms);
const struct sherd_engine_stats *stats_of(const struct fixture *f);
void greet_all(struct fixture *f);                      /* polls until all nodes are well */
void set_modes(struct fixture *f, enum fake_mode mode); /* of all nodes */
enum sherd_outcome set(struct fixture *f, const char *key, struct sherd_bytes value);
/* Reads the key; it must hold this. */
void check_value(struct fixture *f, const char *key, struct sherd_bytes value);
/* Sets "k" to "value", and reads it once while all nodes are so. */
void get_once_from(struct fixture *f, enum fake_mode mode);
/* The scan must hand out no key, and end so. */
void scan_for_nothing(struct fixture *f, const char *prefix, enum sherd_outcome expected);
void run(struct fixture *f, struct sherd_op *op);
uint8_t *noise(size_t size); /* malloc'ed bytes, the same every time */

#endif
