#include "server/service/waiting/parking.h"

#include <stdlib.h>
#include <sys/param.h>

#include "coord/base/bytes.h"
#include "server/common/bits.h"

enum {
    PARKED_MAX = 1 << 13,
    BYTES_MIN = 16 << 20,
    WAIT_MS_MAX = 60000,
    SHARERS_MAX = 16, /* of one ticket in a row: the store runs as many fetches as it can */
};

static size_t bytes_of(const struct sherd_request *r)
{
    return sizeof(struct sherd_parked) + r->key.size + r->shard.size + r->body.size;
}

/* The lowest bits of a hash choose its partition. Bucket 0 is for requests without a key. */
static unsigned bucket_of(const struct sherd_request *r)
{
    return r->key_hash == 0 ? 0 : 1 + (unsigned)((r->key_hash >> 16) % (SHERD_PARKING_BUCKETS - 1));
}

void sherd_parking_init(struct sherd_parking *p) { TAILQ_INIT(&p->list); }

void sherd_parking_free(struct sherd_parked_list *done)
{
    for (struct sherd_parked *x = TAILQ_FIRST(done), *next; x; x = next) {
        next = TAILQ_NEXT(x, link);
        zmq_msg_close(&x->identity);
        free(x);
    }
    TAILQ_INIT(done);
}

void sherd_parking_fini(struct sherd_parking *p) { sherd_parking_free(&p->list); }

bool sherd_parking_is_behind(const struct sherd_parking *p, const struct sherd_request *r)
{
    return p->count != 0 && bucket_of(r) != 0 && p->of_keys[bucket_of(r)] != 0;
}

static uint8_t *keep(uint8_t *at, struct sherd_bytes *view)
{
    uint8_t *end = sherd_bytes_put(at, *view);

    if (view->data) view->data = at;
    return end;
}

bool sherd_parking_add(struct sherd_parking *p, const struct sherd_request *r,
                       const struct sherd_caller *sender, const struct sherd_rights *rights,
                       uint64_t ticket, uint64_t now_ms)
{
    bool is_full = p->count == PARKED_MAX || p->bytes > 2 * MAX(p->bytes_max, BYTES_MIN);
    struct sherd_parked *x = is_full ? nullptr : malloc(bytes_of(r));

    if (!x) return false;
    *x = (struct sherd_parked){
        .request = *r, .sender = *sender, .rights = *rights, .ticket = ticket, .since_ms = now_ms};
    keep(keep(keep(x->bytes, &x->request.key), &x->request.shard), &x->request.body);
    x->request.shard_frame = -1;
    zmq_msg_init(&x->identity);
    zmq_msg_copy(&x->identity, sender->identity);
    x->sender.identity = &x->identity;
    x->sender.credit = 0;
    TAILQ_INSERT_TAIL(&p->list, x, link);
    p->count++;
    p->bytes += bytes_of(r);
    p->of_keys[bucket_of(r)]++;
    return true;
}

static void unpark(struct sherd_parking *p, struct sherd_parked *x, struct sherd_parked_list *done)
{
    TAILQ_REMOVE(&p->list, x, link);
    TAILQ_INSERT_TAIL(done, x, link);
    p->count--;
    p->bytes -= bytes_of(&x->request);
    p->of_keys[bucket_of(&x->request)]--;
}

bool sherd_parking_resume(struct sherd_parking *p, const struct sherd_store *store, uint64_t now_ms,
                          enum sherd_parking_result (*serve)(void *context, struct sherd_parked *),
                          void *context, struct sherd_parked_list *done)
{
    uint8_t blocked[SHERD_PARKING_BUCKETS / 8] = {};
    uint64_t ticket = 0;
    unsigned sharers = 0;

    for (struct sherd_parked *x = TAILQ_FIRST(&p->list), *next; x && sharers < SHARERS_MAX;
         x = next) {
        uint16_t bucket = (uint16_t)bucket_of(&x->request);
        bool is_done = now_ms - x->since_ms > WAIT_MS_MAX;

        next = TAILQ_NEXT(x, link);
        if (!is_done && !(bucket != 0 && sherd_bit(blocked, bucket)) &&
            store->ops->has_fetched(store, x->ticket)) {
            enum sherd_parking_result result = serve(context, x);

            if (result == SHERD_PARKING_STOP) return true;
            is_done = result == SHERD_PARKING_SERVED;
            sharers = !is_done && store->ticket == ticket ? sharers + 1 : 0;
            x->ticket = ticket = store->ticket;
            x->tries++;
        }
        sherd_put_bit(blocked, bucket, sherd_bit(blocked, bucket) || !is_done);
        if (is_done) unpark(p, x, done);
    }
    return false;
}
