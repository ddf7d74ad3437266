#include "client/api/download_lease.h"

#include <stdlib.h>

#include "client/base/clock.h"
#include "coord/operation/large/lease.h"

enum {
    RENEW_US = SHERD_LEASE_RENEW_MS * 1000,
    AGAIN_US = 1000000, /* instead of that, if some holder lacks the lease */
};

/* The request leaves at once, because the caller may not poll for a long time. */
static void send_lease(struct sherd_download_lease *lease, uint32_t ms,
                       struct sherd_holders_call *call)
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
    struct sherd_download_lease *lease = context;

    if (lease->call.acks < lease->call.holders) lease->renew_us -= RENEW_US - AGAIN_US;
}

void sherd_download_lease_init(struct sherd_download_lease *lease, struct sherd_client *c,
                               uint32_t ns, const struct sherd_chunk *name)
{
    const struct sherd_namespace *found = sherd_chunks_namespace(c, ns);

    if (!found) return;
    lease->engine = sherd_client_engine(c);
    lease->call = (struct sherd_holders_call){.done = on_answers, .context = lease};
    arc4random_buf(&lease->reader, sizeof(lease->reader));
    lease->key_size = sherd_chunk_key_in(found->id, name, lease->key);
    sherd_download_lease_renew(lease);
}

void sherd_download_lease_renew(struct sherd_download_lease *lease)
{
    if (lease->key_size == 0) return;

    uint64_t now_us = sherd_clock_now_us();

    if (now_us < lease->renew_us) return;
    sherd_engine_cancel(lease->engine, &lease->call);
    send_lease(lease, SHERD_LEASE_MS, &lease->call);
    lease->renew_us = now_us + (lease->call.waiting > 0 ? RENEW_US : AGAIN_US);
}

void sherd_download_lease_fini(struct sherd_download_lease *lease)
{
    if (lease->key_size == 0) return;
    sherd_engine_cancel(lease->engine, &lease->call);
    send_lease(lease, 0, NULL);
}
