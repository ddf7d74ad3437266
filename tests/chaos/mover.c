#include "tests/chaos/mover.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdlib.h>

#include <sherd/nodes.h>

enum { WEIGHT_MAX = 4, LOOK_MS = 500, LOOKS_A_CHANGE = 8 };

static void count_moved(struct mover *mover, uint16_t node)
{
    enum sherd_outcome outcome = SHERD_NO_QUORUM;
    char *text = NULL;

    if (sherd_node_stats(mover->client, node, &outcome, &text) < 0 || outcome != SHERD_OK) return;

    json_t *stats = json_loads(text, 0, NULL);
    uint64_t keys = (uint64_t)json_integer_value(
        json_object_get(json_object_get(stats, "recovery"), "moved_keys"));

    mover->moved_keys += keys >= mover->last_keys[node] ? keys - mover->last_keys[node] : keys;
    mover->last_keys[node] = keys;
    json_decref(stats);
    free(text);
}

/* A change may fail like any other request: the keeper suffers faults too. */
static void *work(void *context)
{
    struct mover *mover = context;
    uint64_t random = mover->chaos->seed ^ 0x30fe;

    for (unsigned look = 0; !mover->stop; look++) {
        uint16_t node = (uint16_t)test_below(&random, mover->chaos->nodes);
        struct sherd_member_spec spec = {.weight = 1 + test_below(&random, WEIGHT_MAX)};
        struct sherd_member_result result;

        count_moved(mover, (uint16_t)(look % mover->chaos->nodes));
        if (look % LOOKS_A_CHANGE == 0 && !mover->chaos->control->pause &&
            sherd_member_set(mover->client, node, &spec, &result) == 0)
            mover->changes += result.outcome == SHERD_OK;
        test_pause_ms(LOOK_MS);
    }
    return NULL;
}

void mover_start(struct mover *mover)
{
    struct sherd_options options = {.conf = mover->chaos->conf, .timeout_ms = CHAOS_ASK_MS};
    char error[256] = "";

    if (sherd_open(&options, &mover->client, error, sizeof(error)) < 0) test_fail("%s", error);
    TEST_CHECK(pthread_create(&mover->thread, NULL, work, mover) == 0);
}

void mover_stop(struct mover *mover)
{
    mover->stop = true;
    pthread_join(mover->thread, NULL);
    sherd_close(mover->client);
    test_say("%u changes of weights have moved at least %" PRIu64 " keys", mover->changes,
             mover->moved_keys);
    if (mover->moved_keys == 0) test_fail("no planned move has copied anything");
}
