/* A keeper that takes the map over from the nodes, and is shown one that does not fit its file. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "server/keeper/authority.h"
#include "tests/support/fake_engine.h"

enum { NODES = 3, PARTITIONS = 4 };

static int show(struct sherd_keeper_authority *k, uint16_t partitions, uint64_t version)
{
    struct sherd_map *map = fake_map(partitions, NODES);
    uint8_t *bytes = NULL;
    int rc;

    map->version = version;
    map->term = 1;
    rc = sherd_keeper_authority_adopt(k, fake_encode(map, &bytes));
    free(bytes);
    free(map);
    return rc;
}

/* To go on from the older one would give up the nodes that have the newer one, for a wrong file. */
static void it_waits_until_a_newer_map_can_be_shown_again(void **state)
{
    struct sherd_conf_node nodes[NODES] = {0};
    const struct sherd_conf conf = {
        .k = 2, .m = 1, .partitions = PARTITIONS, .node_count = NODES, .nodes = nodes};
    struct sherd_keeper_authority *k = calloc(1, sizeof(*k));

    (void)state;
    k->conf = &conf;
    k->membership.map = calloc(1, sherd_map_size(SHERD_PARTITIONS));
    k->membership.next = calloc(1, sherd_map_size(SHERD_PARTITIONS));
    k->membership.config.provisional = true;
    assert_int_equal(show(k, PARTITIONS, 5), 0);
    assert_int_equal(show(k, PARTITIONS + 1, 6), -EINVAL);
    assert_true(k->hold_ms > k->now_ms);
    k->now_ms = k->hold_ms - 1;
    assert_true(sherd_keeper_authority_wants(k, k->membership.map->cluster, 6));
    k->now_ms = 1;
    assert_false(sherd_keeper_authority_wants(k, k->membership.map->cluster, 6));
    free(k->membership.map);
    free(k->membership.next);
    free(k->bytes);
    free(k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(it_waits_until_a_newer_map_can_be_shown_again),
    };

    return cmocka_run_group_tests_name("keeper_load", tests, NULL, NULL);
}
