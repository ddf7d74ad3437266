#include "server/service/usage/hot_keys.h"

#include <string.h>

constexpr uint64_t STEP_MS = 100;
constexpr uint64_t STEPS_MAX = 1200; /* after so many steps nothing is left */

#define FADING         0.02 /* the part of all uses that is forgotten in each step */
#define PER_SECOND_MIN 0.1

/* The part of the uses that is left by now. */
static double remaining(const struct sherd_hot_keys *h, uint64_t now_ms)
{
    uint64_t steps = now_ms / STEP_MS - h->faded_ms / STEP_MS;
    double left = 1;

    if (steps > STEPS_MAX) return 0;
    for (; steps > 0; steps--)
        left *= 1 - FADING;
    return left;
}

static bool is_same(const struct sherd_sampled_key *a, const struct sherd_sampled_key *b)
{
    return a->size == b->size && memcmp(a->bytes, b->bytes, a->size) == 0;
}

static void add_sample(struct sherd_hot_keys *h, const struct sherd_sampled_key *key, double uses)
{
    struct sherd_hot_entry *coldest = h->entries;

    for (struct sherd_hot_entry *e = h->entries; e < h->entries + SHERD_HOT_KEYS_TRACKED; e++) {
        if (is_same(&e->key, key)) {
            e->uses += uses;
            return;
        }
        if (e->uses < coldest->uses) coldest = e;
    }
    coldest->uses = uses;
    coldest->doubted = uses - 1;
    coldest->key.size = key->size;
    memcpy(coldest->key.bytes, key->bytes, key->size);
}

void sherd_hot_keys_add(struct sherd_hot_keys *h, const struct sherd_usage *usage, uint64_t now_ms)
{
    unsigned count = sherd_usage_sample_count(usage);
    double left = remaining(h, now_ms);

    h->faded_ms = now_ms;
    for (unsigned i = 0; i < SHERD_HOT_KEYS_TRACKED; i++) {
        h->entries[i].uses *= left;
        h->entries[i].doubted *= left;
    }
    for (unsigned i = 0; i < count; i++)
        add_sample(h, &usage->samples[i], (double)usage->key_uses / count);
}

size_t sherd_hot_keys_top(const struct sherd_hot_keys *h, uint64_t now_ms,
                          struct sherd_hot_key out[SHERD_HOT_KEYS_SHOWN])
{
    /* At a steady rate, as much is forgotten in each step as is added. */
    double scale = remaining(h, now_ms) * FADING * 1000 / STEP_MS;
    size_t count = 0;

    for (unsigned i = 0; i < SHERD_HOT_KEYS_TRACKED; i++) {
        const struct sherd_hot_entry *e = &h->entries[i];
        double per_second = (e->uses - e->doubted) * scale;
        size_t at = count;

        if (per_second < PER_SECOND_MIN) continue;
        for (; at > 0 && out[at - 1].per_second < per_second; at--)
            if (at < SHERD_HOT_KEYS_SHOWN) out[at] = out[at - 1];
        if (at == SHERD_HOT_KEYS_SHOWN) continue;
        out[at].key = (struct sherd_bytes){e->key.bytes, e->key.size};
        out[at].per_second = per_second;
        if (count < SHERD_HOT_KEYS_SHOWN) count++;
    }
    return count;
}
