#include "server/service/large_values.h"

static void add_news(struct sherd_large_values *l, const struct sherd_partition_state *state,
                     struct sherd_bytes key, struct sherd_upload_news news)
{
    if (SHERD_UPLOAD_NEWS_BYTES + key.size > sizeof(l->news) - l->news_size) return;
    news.owner = key;
    news.rank = sherd_slots_count(state->holders & sherd_slots_below(state->slot));
    l->news_size = (size_t)(sherd_upload_news_put(l->news + l->news_size, &news) - l->news);
}

void sherd_large_values_note_step(struct sherd_large_values *l,
                                  const struct sherd_partition_state *state, struct sherd_bytes key,
                                  const struct sherd_last_commit *before,
                                  const struct sherd_record *after)
{
    struct sherd_upload_news news[SHERD_UPLOAD_NEWS_A_STEP];
    unsigned count = sherd_upload_news_of_step(before, after, news);

    for (unsigned i = 0; i < count; i++)
        add_news(l, state, key, news[i]);
}

static enum sherd_reason on_lease(struct sherd_leases *leases, const struct sherd_request *r,
                                  uint64_t now_ms)
{
    struct sherd_lease lease;

    if (r->body.size == 0)
        return sherd_leases_has(leases, r->key_hash, now_ms) ? SHERD_REASON_LOCKED
                                                             : SHERD_REASON_NONE;
    if (!sherd_lease_decode(r->body, &lease)) return SHERD_REASON_BAD;
    return sherd_leases_set(leases, r->key_hash, lease, now_ms) ? SHERD_REASON_NONE
                                                                : SHERD_REASON_FULL;
}

static enum sherd_reason on_uploaded(struct sherd_large_values *l, struct sherd_records *records,
                                     const struct sherd_request *r)
{
    const struct sherd_store_key key = {r->partition, r->key_hash, r->key};
    struct sherd_record record;

    if (r->body.size != SHERD_UPLOAD_NAME_BYTES) return SHERD_REASON_BAD;

    struct sherd_bytes_reader in = sherd_bytes_read(r->body);
    struct sherd_upload_news news = {.upload = sherd_upload_name_take(&in),
                                     .fate = SHERD_UPLOAD_DEAD};

    if (in.broken) return SHERD_REASON_BAD;
    if (sherd_records_load(records, &key, false, &record) == 0 &&
        sherd_upload_is_dead(&news.upload, r->ballot, &record))
        add_news(l, &records->partitions->states[r->partition], r->key, news);
    return SHERD_REASON_NONE;
}

enum sherd_reason sherd_large_values_serve(struct sherd_large_values *l,
                                           struct sherd_records *records,
                                           const struct sherd_request *r)
{
    if (r->kind == SHERD_LEASE) return on_lease(&l->leases, r, records->clock->now_ms);
    return on_uploaded(l, records, r);
}

struct sherd_bytes sherd_large_values_take_news(struct sherd_large_values *l)
{
    struct sherd_bytes body = {l->news, l->news_size};

    l->news_size = 0;
    return body;
}
