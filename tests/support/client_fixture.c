#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "client/engine/inspect.h"
#include "tests/support/client_fixture.h"

static struct sherd_client *open_client(const struct fake_cluster *c, uint32_t timeout_ms)
{
    struct sherd_options options = {.seeds = c->endpoints[0], .timeout_ms = timeout_ms};
    struct sherd_client *client = NULL;
    char error[200] = "";

    assert_int_equal(sherd_open(&options, &client, error, sizeof(error)), 0);
    return client;
}

int set_up(void **state)
{
    struct fixture *f = calloc(1, sizeof(*f));

    f->cluster = fake_cluster_new(4, 2);
    f->client = open_client(f->cluster, 3000);
    *state = f;
    return 0;
}

void use_code(struct fixture *f, unsigned k, unsigned m)
{
    sherd_close(f->client);
    fake_cluster_free(f->cluster);
    f->cluster = fake_cluster_new(k, m);
    f->client = open_client(f->cluster, 3000);
}

int tear_down(void **state)
{
    struct fixture *f = *state;

    sherd_close(f->client);
    fake_cluster_free(f->cluster);
    free(f);
    return 0;
}

bool is_readable(int fd, int ms)
{
    return poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, ms) == 1;
}

const struct sherd_engine_stats *stats_of(const struct fixture *f)
{
    return sherd_engine_stats(sherd_client_engine(f->client));
}

void set_modes(struct fixture *f, enum fake_mode mode)
{
    for (unsigned i = 0; i < f->cluster->n; i++)
        atomic_store(&f->cluster->modes[i], mode);
}

void greet_all(struct fixture *f)
{
    uint64_t end_us = sherd_clock_now_us() + 20000000;

    while (!sherd_engine_env_builder(sherd_client_engine(f->client))->are_all_well &&
           sherd_clock_now_us() < end_us)
        assert_true(sherd_poll(f->client, 10) >= 0);
    assert_true(sherd_engine_env_builder(sherd_client_engine(f->client))->are_all_well);
}

enum sherd_outcome set(struct fixture *f, const char *key, struct sherd_bytes value)
{
    enum sherd_outcome outcome = SHERD_OUTCOME_COUNT;

    assert_int_equal(sherd_set(f->client, TEXT(key), value, &outcome), 0);
    return outcome;
}

void check_value(struct fixture *f, const char *key, struct sherd_bytes value)
{
    enum sherd_outcome outcome = SHERD_OUTCOME_COUNT;
    struct sherd_value got = {0};

    assert_int_equal(sherd_get(f->client, TEXT(key), &outcome, &got), 0);
    assert_string_equal(sherd_outcome_name(outcome), "OK");
    assert_int_equal(got.size, value.size);
    assert_memory_equal(got.data, value.data, value.size);
    sherd_value_fini(&got);
}

void run(struct fixture *f, struct sherd_op *op)
{
    assert_int_equal(sherd_run(f->client, op), 0);
    assert_null(op->internal);
}

uint8_t *noise(size_t size)
{
    uint8_t *bytes = malloc(size ? size : 1);
    uint64_t x = size + 1;

    for (size_t i = 0; i < size; i++) {
        x = x * UINT64_C(6364136223846793005) + 1442695040888963407;
        bytes[i] = (uint8_t)(x >> 56);
    }
    return bytes;
}

void get_once_from(struct fixture *f, enum fake_mode mode)
{
    greet_all(f);
    assert_int_equal(set(f, "k", TEXT("value")), SHERD_OK);
    set_modes(f, mode);
    check_value(f, "k", TEXT("value"));
    set_modes(f, FAKE_GOOD);
}

static bool fail_at_a_key(void *context, struct sherd_bytes key, uint64_t size)
{
    (void)context;
    (void)size;
    fail_msg("%.*s was handed out", (int)key.size, (const char *)key.data);
    return false;
}

void scan_for_nothing(struct fixture *f, const char *prefix, enum sherd_outcome expected)
{
    enum sherd_outcome outcome = SHERD_OUTCOME_COUNT;

    assert_int_equal(sherd_scan(f->client, TEXT(prefix), TEXT(""), fail_at_a_key, NULL, &outcome),
                     0);
    assert_int_equal(outcome, expected);
}
