#include "client/api/large/lease.h"

#include <sherd/async.h>
#include <stdlib.h>

#include "client/base/clock.h"
#include "client/engine/holders.h"
#include "coord/operation/large/lease.h"

enum {
    RENEW_US = SHERD_LEASE_RENEW_MS * 1000,
    AGAIN_US = 1000000, /* instead of that, if some holder lacks the lease */
};

struct sherd_read_lease {
    struct sherd_engine *engine;
    struct sherd_holders_call call;
    uint64_t reader;
    uint64_t renew_us; /* when the next renewal is due */
    size_t key_size;   /* 0: the namespace is gone */
    uint8_t key[SHERD_KEY_BYTES_MAX];
};

/* The request leaves at once, because the caller may not poll for a long time. */
static void send_lease(struct sherd_read_lease *lease, uint32_t ms, struct sherd_holders_call *call)
{
    uint8_t body[SHERD_LEASE_BYTES];
    const struct sherd_lease wanted = {lease->reader, ms};
    const struct sherd_bytes key = {lease->key, lease->key_size};
    const struct sherd_request request = {
        .kind = SHERD_LEASE, .key = key, .body = sherd_lease_encode(wanted, body)};

    if (sherd_holders_ask(lease->engine, &request, call)) sherd_engine_flush(lease->engine);
}

static void on_answers(void *context)
{
    struct sherd_read_lease *lease = context;

    if (lease->call.acks < lease->call.holders) lease->renew_us -= RENEW_US - AGAIN_US;
}

struct sherd_read_lease *sherd_read_lease_new(struct sherd_client *c, uint32_t ns,
                                              struct sherd_bytes key)
{
    struct sherd_read_lease *lease = calloc(1, sizeof(*lease));
    struct sherd_ns_rules rules;

    if (!lease || !sherd_ns_rules(c, ns, &rules)) return lease;
    lease->engine = sherd_client_engine(c);
    lease->call = (struct sherd_holders_call){.done = on_answers, .context = lease};
    arc4random_buf(&lease->reader, sizeof(lease->reader));
    lease->key_size = sherd_key_in_space((uint16_t)(sherd_ns_number(rules.number) - 1),
                                         sherd_ns_is_reserved(ns), key, lease->key);
    sherd_read_lease_renew(lease);
    return lease;
}

void sherd_read_lease_renew(struct sherd_read_lease *lease)
{
    if (lease->key_size == 0) return;

    uint64_t now_us = sherd_clock_now_us();

    if (now_us < lease->renew_us) return;
    sherd_engine_cancel(lease->engine, &lease->call);
    send_lease(lease, SHERD_LEASE_MS, &lease->call);
    lease->renew_us = now_us + (lease->call.waiting > 0 ? RENEW_US : AGAIN_US);
}

void sherd_read_lease_free(struct sherd_read_lease *lease)
{
    if (lease && lease->key_size != 0) {
        sherd_engine_cancel(lease->engine, &lease->call);
        send_lease(lease, 0, nullptr);
    }
    free(lease);
}
