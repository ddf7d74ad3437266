#include "tests/unit/server/index/node.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "server/service/ordered/ordered.h"
#include "tests/support/fake_map.h"
#include "tests/support/folder.h"

enum { NODES = 3, LIFE = 77 };

struct rig *rig;
static struct sherd_conf conf;
static struct sherd_signals signals;
static struct sherd_map *map;

static void start(void)
{
    memset(&signals, 0, sizeof(signals));
    rig = rig_new(&conf, LIFE, &signals);
    assert_non_null(rig);
    rig->node.clock.now_ms = 100000;
    rig->node.clock.wall_ms = UINT64_C(1700000000000);
    assert_int_equal(sherd_local_node_open(&rig->node, &conf, NULL, UINT64_C(1) << 30), 0);
}

void node_open(const char *store)
{
    conf =
        (struct sherd_conf){.state_dir = "/tmp/sherd-index-XXXXXX", .partitions = NODE_PARTITIONS};
    snprintf(conf.store, sizeof(conf.store), "%s", store);
    assert_non_null(mkdtemp(conf.state_dir));
    map = fake_map(NODE_PARTITIONS, NODES);
    map->nodes[0].incarnation = LIFE;
    start();
    node_set_ordered(true);
}

void node_close(void)
{
    rig_free(rig);
    free(map);
    assert_int_equal(folder_remove(conf.state_dir), 0);
}

void node_restart(void)
{
    rig_free(rig);
    start();
}

int node_end_turn(void)
{
    int rc = sherd_metadata_sync(&rig->node.metadata);

    if (rc < 0) assert_int_equal(sherd_metadata_restore(&rig->node.metadata), 0);
    sherd_indexer_step(&rig->node.indexer, rc < 0);
    return rc;
}

void node_set_ordered(bool is_ordered)
{
    uint8_t *bytes = NULL;

    map->version = rig->node.partitions.version + 1;
    map->predecessor = rig->node.partitions.hash;
    map->namespaces.list[0].ordered = is_ordered;
    assert_int_equal(sherd_metadata_seal(&rig->node.metadata, fake_encode(map, &bytes)), 0);
    free(bytes);
    sherd_partitions_live(&rig->node.partitions, map->version);
    assert_int_equal(node_end_turn(), 0);
}

static void apply(struct sherd_bytes name, const struct sherd_entry *entry)
{
    struct sherd_store_key key = sherd_records_key(&rig->node.records, name);
    struct sherd_change change = {.forget = !entry, .put = entry != NULL};
    struct sherd_record record;

    assert_int_equal(sherd_records_load(&rig->node.records, &key, false, &record), 0);
    if (entry) {
        change.put_committed = entry->committed;
        record.entries[record.count++] = *entry;
    }
    assert_int_equal(sherd_records_apply(&rig->node.records, &key, &record, &change, NULL), 0);
}

void node_put(struct sherd_bytes key, enum node_entry kind)
{
    const struct sherd_ballot ballot = {.clock = 1, .client = 1, .epoch = 1};
    struct sherd_entry entry = {
        .ballot = ballot, .version = ballot, .committed = kind != NODE_UNDECIDED};

    if (kind == NODE_TOMBSTONE) {
        entry.meta.flags = SHERD_META_TOMBSTONE;
    } else {
        entry.meta = (struct sherd_meta){.size = 2, .checksum = 1};
        entry.has_shard = true;
        entry.shard = text("x");
        entry.crc = sherd_crc32c("x", 1);
    }
    apply(key, &entry);
}

void node_forget(struct sherd_bytes key) { apply(key, NULL); }

enum sherd_reason node_ask(const struct sherd_ordered_query *q, const struct sherd_rights *rights,
                           struct sherd_ordered_page *out)
{
    uint8_t buffer[SHERD_ORDERED_ROOM_BYTES];
    struct sherd_request r = sherd_ordered_request(q, buffer);
    struct sherd_bytes body;

    sherd_listing_begin_turn(&rig->listing);

    enum sherd_reason reason = sherd_ordered_answer(&rig->listing, &r, rights, &body);

    if (reason == SHERD_REASON_NONE) assert_int_equal(sherd_ordered_page_decode(body, out), 0);
    return reason;
}
