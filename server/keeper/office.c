#include "server/keeper/office.h"

#include <bsd/string.h>
#include <errno.h>

#include "client/base/clock.h"
#include "client/base/log.h"

static uint64_t now_ms(void) { return sherd_clock_now_us() / 1000; }

static bool is_older_than(const struct sherd_office *o, uint64_t age_ms)
{
    uint64_t renewed_ms = o->renewed_ms;

    return now_ms() >= renewed_ms + age_ms;
}

int sherd_office_begin(struct sherd_office *o, struct sherd_lease *lease, uint16_t node)
{
    *o = (struct sherd_office){.lease = lease, .renewed_ms = now_ms()};

    int rc = sherd_lease_acquire(lease, node, &o->term);
    if (rc == 0) pthread_mutex_init(&o->lock, NULL);
    return rc;
}

void sherd_office_end(struct sherd_office *o)
{
    sherd_lease_release(o->lease);
    pthread_mutex_destroy(&o->lock);
}

struct sherd_lease *sherd_office_lock(struct sherd_office *o)
{
    pthread_mutex_lock(&o->lock);
    return o->lease;
}

void sherd_office_unlock(struct sherd_office *o) { pthread_mutex_unlock(&o->lock); }

void sherd_office_give_up(struct sherd_office *o) { o->is_lost = true; }

static void lose(struct sherd_office *o)
{
    if (!atomic_exchange(&o->is_lost, true))
        log_warn("keeper: this server has lost the lease: %s", sherd_lease_error(o->lease));
}

static void renew_locked(struct sherd_office *o)
{
    uint64_t began_ms = now_ms();

    if (o->is_lost || !is_older_than(o, SHERD_LEASE_RENEW_MS)) return;

    int rc = sherd_lease_renew(o->lease);
    if (rc == 0)
        o->renewed_ms = began_ms;
    else if (rc == -ESTALE || is_older_than(o, SHERD_LEASE_TTL_MS))
        lose(o);
}

bool sherd_office_renew(struct sherd_office *o)
{
    sherd_office_lock(o);
    renew_locked(o);
    sherd_office_unlock(o);
    return !o->is_lost;
}

bool sherd_office_is_held(struct sherd_office *o)
{
    while (!o->is_lost && is_older_than(o, SHERD_LEASE_TTL_MS))
        sherd_office_renew(o);
    return !o->is_lost;
}

/* A run of slow calls must not keep the candidate's thread from the lock until the lease ends. */
static int finish_call(struct sherd_office *o, int rc)
{
    if (rc < 0) strlcpy(o->error, sherd_lease_error(o->lease), sizeof(o->error));
    if (rc == -ESTALE) lose(o);
    renew_locked(o);
    sherd_office_unlock(o);
    return rc;
}

int sherd_office_read(struct sherd_office *o, enum sherd_lease_record record, uint8_t **bytes,
                      size_t *size, uint64_t *live)
{
    return finish_call(o, sherd_lease_read(sherd_office_lock(o), record, bytes, size, live));
}

int sherd_office_swap(struct sherd_office *o, enum sherd_lease_record record,
                      struct sherd_lease_value value)
{
    return finish_call(o, sherd_lease_swap(sherd_office_lock(o), record, value));
}
