#include "client/gateway/core/sender.h"

#include <poll.h>
#include <search.h>
#include <sys/param.h>

#include "client/gateway/core/loop.h"
#include "client/gateway/core/socket.h"

/* Beyond so many keys, each counts as one that the client has written. */
static constexpr size_t WRITTEN_MAX = 1 << 16;

/* The tree holds the hashes themselves in place of pointers. */
static const void *entry_of(uint64_t hash)
{
    return (const void *)(uintptr_t)hash; /* NOLINT(performance-no-int-to-ptr) */
}

static int compare(const void *a, const void *b)
{
    return ((uintptr_t)a > (uintptr_t)b) - ((uintptr_t)a < (uintptr_t)b);
}

static void keep_entry(void *) {}

void gateway_sender_fini(struct gateway_sender *s) { tdestroy(s->written, keep_entry); }

void gateway_sender_leave(struct gateway_sender *s)
{
    if (s->has_left) return;

    uint64_t now_ms = gateway_now_ms(), silent_ms = gateway_socket_silent_ms(s->fd);
    s->has_left = true;
    s->since_ms = MAX(s->since_ms, now_ms - MIN(silent_ms, now_ms));
}

bool gateway_sender_check(struct gateway_sender *s)
{
    if (!s->has_left && poll(&(struct pollfd){.fd = s->fd, .events = POLLRDHUP}, 1, 0) > 0)
        gateway_sender_leave(s);
    return s->has_left;
}

/* What the loop has heard of the socket may be old, because the process can be held up anywhere. */
static bool note_presence(struct gateway_sender *s)
{
    uint64_t now_ms = gateway_now_ms();

    if (now_ms > s->checked_ms + GATEWAY_FRESH_MS) {
        s->checked_ms = now_ms;
        gateway_sender_check(s);
    }
    if (!s->has_left) s->since_ms = now_ms;
    return !s->has_left;
}

void gateway_sender_note_write(struct gateway_sender *s, uint64_t key_hash)
{
    if (!note_presence(s) && s->written_count < WRITTEN_MAX)
        s->written_count =
            tsearch(entry_of(key_hash), &s->written, compare) ? s->written_count + 1 : WRITTEN_MAX;
}

uint64_t gateway_sender_stamp(struct gateway_sender *s, uint64_t key_hash)
{
    if (note_presence(s)) return s->since_ms;

    bool is_own =
        s->written_count == WRITTEN_MAX || tfind(entry_of(key_hash), &s->written, compare);
    return is_own ? gateway_now_ms() : s->since_ms;
}
