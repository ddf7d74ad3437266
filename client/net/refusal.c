#include "client/net/refusal.h"

#include <stdio.h>

void sherd_refusal_describe(const struct sherd_refusal *r, const char *endpoint,
                            struct sherd_wire_versions own, char out[SHERD_REFUSAL_TEXT_SIZE])
{
    static const char *const texts[] = {
        [SHERD_REFUSAL_KEY] = "does not accept the credential: its key is unknown or was revoked",
        [SHERD_REFUSAL_NEEDS_KEY] = "requires a credential, and none was given",
        [SHERD_REFUSAL_NO_KEYS] = "runs without keys, but a credential was given",
        [SHERD_REFUSAL_STRANGER] = ("closes each connection during the handshake: the credential "
                                    "is probably another cluster's"),
    };

    if (r->cause == SHERD_REFUSAL_VERSION)
        snprintf(out, SHERD_REFUSAL_TEXT_SIZE,
                 "the server at %s speaks wire versions %u to %u, but this program speaks %u to %u",
                 endpoint, r->versions.lowest, r->versions.highest, own.lowest, own.highest);
    else
        snprintf(out, SHERD_REFUSAL_TEXT_SIZE, "the server at %s %s", endpoint, texts[r->cause]);
}
