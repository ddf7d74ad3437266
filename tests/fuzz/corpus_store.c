/* corpus_store.c - records of a store on disk, and changes in its log: fuzz_store.c. */
#include "server/store/disk/item.h"
#include "server/store/disk/record.h"
#include "tests/fuzz/corpus.h"

enum { RECORDS = 0, CHANGES = 1, BYTES_MAX = 4096 };

static const uint8_t shard[200] = {1, 2, 3};

static struct sherd_entry entry(uint64_t clock, bool committed, size_t shard_size)
{
    return (struct sherd_entry){
        .ballot = {clock,        77,         3},
        .version = {clock,            77,                  3},
        .meta = {.checksum = clock,           .size = 100   },
        .committed = committed,
        .has_shard = true,
        .crc = 9,
        .shard = {shard,shard_size}
    };
}

/* One more record at the end of what was written; with all kinds of fields if it has entries. */
static uint8_t *put_record(uint8_t *at, const char *key, unsigned count)
{
    struct sherd_stored_record r = {
        .key = {key, strlen(key)}
    };

    r.record.count = (uint8_t)count;
    for (uint8_t i = 0; i < count; i++)
        r.record.entries[i] = entry(i + 1, i == 0, i == 0 ? sizeof(shard) : i);
    if (count > 1) {
        r.record.entries[1].meta.expires_ms = 5;
        r.record.entries[1].version.clock = 1;
        r.record.entries[1].shown = true;
        r.record.entries[1].meta.k = 2;
        r.record.entries[1].meta.left_out = 0x30;
        r.record.entries[0].meta.flags = SHERD_META_LENIENT;
        r.record.entries[1].shard = (struct sherd_bytes){NULL, 5000};
        r.shard_ids[1] = 12;
        r.record.refused = (struct sherd_ballot){9, 9, 9};
    }
    if (count != 1) r.record.promised = (struct sherd_ballot){8, 9, 9};
    return sherd_stored_put(at, &r);
}

static void write_value(const char *name, const unsigned *counts, size_t count)
{
    uint8_t out[BYTES_MAX], *at = out;
    char key[] = "k0";

    at = sherd_bytes_put_u8(at, RECORDS);
    for (size_t i = 0; i < count; i++) {
        at = put_record(at, key, counts[i]);
        key[1]++;
    }
    corpus_write("store", name, (struct sherd_bytes){out, (size_t)(at - out)});
}

static void write_change(const char *name, enum sherd_disk_kind kind, unsigned count)
{
    uint8_t out[BYTES_MAX], records[BYTES_MAX / 2], key[SHERD_DISK_NAME_BYTES];
    const struct sherd_disk_change change = {
        sherd_disk_key(kind, (struct sherd_disk_name){3, 0, 0x123456789}, key),
        {"", 0},
        {records, (size_t)(put_record(records, "k0", count) - records)},
    };
    uint8_t *at = sherd_disk_change_put(sherd_bytes_put_u8(out, CHANGES), &change);

    corpus_write("store", name, (struct sherd_bytes){out, (size_t)(at - out)});
}

void corpus_write_store(void)
{
    write_value("settled", (const unsigned[]){1}, 1);
    write_value("bounds", (const unsigned[]){0}, 1);
    write_value("entries", (const unsigned[]){SHERD_ENTRIES_MAX}, 1);
    write_value("same-hash", (const unsigned[]){1, 0, 3}, 3);
    write_value("nothing", NULL, 0);
    write_change("change-settled", SHERD_DISK_RECORDS, 1);
    write_change("change-entries", SHERD_DISK_RECORDS, 3);
    write_change("change-partition", SHERD_DISK_PARTITION, 0);
}
