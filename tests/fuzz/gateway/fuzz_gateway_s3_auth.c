/* fuzz_gateway_s3_auth - any request is refused or accepted, and never with a wrong secret. What
 * becomes of its body does not depend on how that is split. */
#include "tests/fuzz/fuzz.h"
#include "tests/unit/gateway/s3_auth/replay.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct replay r;
    struct s3_verifier *verifier = s3_verifier_new();
    char *text = fuzz_text((struct sherd_bytes){data, size});

    SHERD_ASSERT(verifier != NULL);
    replay_parse(&r, text, size);
    SHERD_ASSERT(replay_head(&r, verifier, "another secret", REPLAY_NOW_S) != NULL);
    (void)replay_head(&r, verifier, REPLAY_SECRET, REPLAY_NOW_S);

    /* The body is read even if the head is refused, or only the corpus would get this far. */
    const struct s3_refusal *whole = replay_body(&r, SIZE_MAX);
    SHERD_ASSERT(replay_body(&r, 1 + size % 23) == whole);
    s3_verifier_free(verifier);
    free(text);
    return 0;
}
