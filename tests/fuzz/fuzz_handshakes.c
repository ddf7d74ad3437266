/* fuzz_handshakes.c - what a peer sends after its greeting. Whatever is passed on to libzmq neither
 * is nor announces more than a handshake needs, and nothing else is refused. */
#include "client/base/log.h"
#include "server/access/handshakes.h"
#include "tests/fuzz/fuzz.h"

enum { FD = 1000, GREETING_BYTES = 64 };

/* The same rule, frame by frame. A size that is cut short counts as far as it goes. */
static bool is_small(const uint8_t *data, size_t size)
{
    size_t at = 0;

    while (at < size) {
        size_t size_bytes = (data[at++] & 2) ? 8 : 1, frame = 0;

        for (; size_bytes > 0 && at < size; size_bytes--) {
            frame = frame << 8 | data[at++];
            if (GREETING_BYTES + at + frame > SHERD_HANDSHAKE_BYTES_MAX) return false;
        }
        at += frame;
    }
    return true;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const uint8_t greeting[GREETING_BYTES];
    static struct sherd_refusals refusals;
    static struct sherd_handshakes set = {.refusals = &refusals};
    const struct sockaddr_in peer = {.sin_family = AF_INET};
    bool is_passed;

    log_init("fuzz", SHERD_LOG_ERROR);
    sherd_handshakes_add(&set, FD, (const struct sockaddr *)&peer, SHERD_HANDSHAKES_MAX);
    SHERD_ASSERT(sherd_handshakes_note_received(&set, FD, greeting, sizeof(greeting)));
    is_passed = sherd_handshakes_note_received(&set, FD, data, size / 2) &&
                sherd_handshakes_note_received(&set, FD, data + size / 2, size - size / 2);
    SHERD_ASSERT(is_passed == is_small(data, size));
    SHERD_ASSERT(!is_passed || GREETING_BYTES + size <= SHERD_HANDSHAKE_BYTES_MAX + 1);
    sherd_handshakes_note_closed(&set, FD);
    SHERD_ASSERT(set.count == 0);
    return 0;
}
