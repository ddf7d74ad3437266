#include "tests/cluster/moves/load.h"

enum { TIMEOUT_MS = 30000, BATCH = 8 };

void load_open(struct load *load, const struct cluster *c)
{
    load->client = cluster_client_of(c, load->ns, TIMEOUT_MS);
    keys_init(&load->keys, 0, load->count, load->sizes, load->size_count);
    keys_write_all(&load->keys, load->client);
}

void load_close(struct load *load)
{
    sherd_close(load->client);
    keys_fini(&load->keys);
}

/* The last quarter of the keys is never written again, so only a copy can preserve it. */
static void *work(void *context)
{
    struct load *load = context;
    uint64_t random = load->count;

    while (!load->stop && load->tally.failed == 0) {
        struct keys_job job = {.count = BATCH, .depth = BATCH, .write = true};

        job.first = test_below(&random, load->count * 3 / 4 - BATCH);
        keys_run(&load->keys, load->client, &job, &load->tally);
        job.first = test_below(&random, load->count - BATCH);
        job.write = false;
        keys_run(&load->keys, load->client, &job, &load->tally);
        test_pause_ms(load->pause_ms);
    }
    return NULL;
}

void load_start(struct load *load)
{
    load->stop = false;
    load->tally = (struct tally){0};
    TEST_CHECK(pthread_create(&load->thread, NULL, work, load) == 0);
}

void load_stop(struct load *load, const char *when)
{
    load->stop = true;
    pthread_join(load->thread, NULL);
    tally_say(load->ns, &load->tally);
    if (load->tally.failed != 0)
        test_fail("%s, in %s: %s", when, load->ns, load->tally.first_failure);
    TEST_CHECK(load->tally.writes != 0);
    keys_expect_all(&load->keys, load->client, when);
}
