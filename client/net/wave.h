/* wave.h - many small requests leave together, when those before them have been answered.
 *
 * A message costs as much as twenty small requests in it. If each answer lets a few new requests
 * go at once, messages get ever smaller and more. So they wait for the last answer to the wave
 * before them: Nagle's rule (RFC 896), but over all connections, since an operation needs several.
 * Only nodes that answered promptly last time are waited for: no far one, no disk, no stopped one.
 */
#ifndef SHERD_CLIENT_NET_WAVE_H
#define SHERD_CLIENT_NET_WAVE_H

#include <stdbool.h>
#include <stdint.h>

enum {
    SHERD_WAVE_US = 3000,           /* prompt is who answers sooner; so long a wave is waited for */
    SHERD_WAVE_RUNS_MIN = 8,        /* fewer operations have little to share */
    SHERD_WAVE_REQUESTS_MAX = 64,   /* so many for one node are worth a message */
    SHERD_WAVE_BYTES_MAX = 1 << 20, /* of values under way: beyond, bytes cost more than messages */
};

/* One node's part. Zero it before first use, and when nothing will be answered any more. */
struct sherd_wave {
    uint64_t last_id; /* of the requests that it was sent; 0: that one was answered */
    uint64_t sent_us;
    bool is_prompt;
};

static inline void sherd_wave_sent(struct sherd_wave *w, uint64_t last_id, uint64_t now_us)
{
    if (w->last_id != 0 && now_us - w->sent_us >= SHERD_WAVE_US) w->is_prompt = false;
    w->last_id = last_id;
    w->sent_us = now_us;
}

static inline void sherd_wave_answered(struct sherd_wave *w, uint64_t id, uint64_t now_us)
{
    if (id != w->last_id) return;
    w->is_prompt = now_us - w->sent_us < SHERD_WAVE_US;
    w->last_id = 0;
}

static inline bool sherd_wave_is_awaited(const struct sherd_wave *w, uint64_t now_us)
{
    return w->last_id != 0 && w->is_prompt && now_us - w->sent_us < SHERD_WAVE_US;
}

#endif
