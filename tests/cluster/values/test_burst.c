/* test_burst.c - a client that has read small values asks for many large ones at once. Servers on
 * disk have to copy each shard: they refuse some instead, and yet all values come. */
#include "tests/cluster/harness/cluster.h"
#include "tests/cluster/harness/keys.h"

enum { CLIENT_MS = 20000, LARGE_BYTES = 1 << 20, SMALL_READS = 32 };

static uint64_t refusals(struct cluster *c)
{
    uint64_t sum = 0;

    for (unsigned node = 0; node < c->nodes; node++)
        sum += cluster_number(c, node, "counters.refused.reply_full");
    return sum;
}

int main(int argc, char **argv)
{
    static const char *const lmdb[] = {"--store", "lmdb", NULL};
    static const uint32_t small_size = 100, large_size = LARGE_BYTES;
    struct keys_job burst = {0};
    struct keys small, large;
    struct sherd_client *client, *opener;
    uint64_t refused;
    struct tally tally = {0};
    struct cluster c;
    struct test test;

    test_begin(&test, "burst", argc, argv);
    burst.count = burst.depth = test.full ? 500 : 64;
    cluster_up(&c, "4+2", lmdb);
    client = cluster_client(&c, CLIENT_MS * test_patience());
    keys_init(&small, 0, SMALL_READS, &small_size, 1);
    keys_init(&large, SMALL_READS, burst.count, &large_size, 1);
    keys_write_all(&small, client);
    keys_write_all(&large, client);
    /* A shard whose segment is not open yet would be answered later, and by itself. */
    opener = cluster_client(&c, CLIENT_MS * test_patience());
    keys_expect_all(&large, opener, "large values, by another client");
    sherd_close(opener);
    refused = refusals(&c);
    keys_expect_all(&small, client, "small values");
    keys_run(&large, client, &burst, &tally);
    tally_say("large values, all at once", &tally);
    if (tally.failed > 0) test_fail("%s", tally.first_failure);
    refused = refusals(&c) - refused;
    test_say("%llu requests were refused", (unsigned long long)refused);
    if (refused == 0) test_fail("servers have copied all that was asked for");
    sherd_close(client);
    keys_fini(&small);
    keys_fini(&large);
    cluster_down(&c);
    return test_end(&test);
}
