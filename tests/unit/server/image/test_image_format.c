/* test_image_format.c - a memory image gives back every record, and no damaged one is accepted. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

#include "server/node/image/format.h"

enum { SEED = 77, KEYS = 24, PARTITION = SHERD_PARTITIONS - 1, LARGEST = SHERD_CODED_BYTES_MAX };

static uint8_t shard[LARGEST + KEYS];

static struct sherd_store *new_store(void)
{
    struct sherd_store *store = NULL;

    assert_int_equal(sherd_store_memory_open(1 << 30, &store), 0);
    store->hash_seed = SEED;
    return store;
}

static struct sherd_store_key key_of(const uint8_t *number)
{
    return (struct sherd_store_key){
        *number % 2 ? PARTITION : 0, sherd_hash_key(SEED, number, 1), {number, 1}
    };
}

static struct sherd_entry entry_of(uint8_t number, uint8_t index, size_t size)
{
    struct sherd_entry e = {
        .ballot = {.epoch = 70000,     .clock = 100u + index,    .client = number      },
        .version = {.epoch = 70000,     .clock = 100,             .client = number      },
        .meta = {.checksum = number, .expires_ms = number % 3, .size = (uint32_t)size},
        .committed = index == 0,
        .shown = index == 1,
        .has_shard = size > 0,
        .crc = number,
    };

    if (size > 0) e.shard = (struct sherd_bytes){shard + number, size};
    if (size == 0) e.meta.flags = SHERD_META_TOMBSTONE;
    if (index == 2) e.meta.flags |= SHERD_META_PROVISIONAL;
    if (number % 5 == 1) e.meta.flags |= SHERD_META_LENIENT;
    if (number % 5 == 2) e.meta.left_out = 0x30;
    if (number % 5 == 2 && size > 0) e.meta.k = 2;
    if (number % 4 == 2 && index == 1 && size == 0) { /* a marker above its remnant */
        e.meta.flags = SHERD_META_LOST;
        e.committed = true;
    }
    return e;
}

/* Keys with no to three entries, with and without bounds. */
static struct sherd_store *filled_store(const size_t sizes[5])
{
    struct sherd_store *store = new_store();

    for (uint8_t number = 0; number < (uint8_t)KEYS; number++) {
        struct sherd_store_key key = key_of(&number);
        struct sherd_record record;

        for (uint8_t i = 0; i < number % 4; i++) {
            store->ops->load(store, &key, false, &record);
            record.entries[record.count++] = entry_of(number, i, sizes[(number + i) % 5]);
            assert_int_equal(
                store->ops->apply(store, &key, &record, &(struct sherd_change){.put = true}, NULL),
                0);
        }
        if (number % 4 != 0 && number % 3 != 0) continue;
        store->ops->load(store, &key, false, &record);
        record.promised.clock = 500u + number;
        record.refused.clock = number;
        assert_int_equal(
            store->ops->apply(store, &key, &record, &(struct sherd_change){.bounds = true}, NULL),
            0);
    }
    return store;
}

static FILE *save(struct sherd_store *store)
{
    struct sherd_image_header header = {
        .id = 5, .bytes = 6, .state = {"ab", 2},
                .map = {"c",  1}
    };
    struct sherd_stream s;
    FILE *file = tmpfile();

    assert_non_null(file);
    sherd_stream_init(&s, fileno(file));
    sherd_image_write_header(&s, &header);
    sherd_image_write_records(&s, store);
    assert_int_equal(sherd_stream_end_writing(&s), 0);
    sherd_stream_fini(&s);
    return file;
}

static int load(int fd, struct sherd_store *store)
{
    struct sherd_image_header header;
    struct sherd_stream s;

    lseek(fd, 0, SEEK_SET);
    sherd_stream_init(&s, fd);
    sherd_image_read_header(&s, &header);
    sherd_image_read_records(&s, store);

    int rc = sherd_stream_end_reading(&s);
    free(header.memory);
    sherd_stream_fini(&s);
    for (int i = 0; rc < 0 && i < 2; i++)
        store->ops->drop_partition(store, i ? PARTITION : 0);
    return rc;
}

static void assert_same_entry(const struct sherd_entry *a, const struct sherd_entry *b)
{
    assert_true(sherd_ballot_equal(a->ballot, b->ballot));
    assert_true(sherd_ballot_equal(a->version, b->version));
    assert_true(a->meta.checksum == b->meta.checksum && a->meta.expires_ms == b->meta.expires_ms);
    assert_true(a->meta.size == b->meta.size && a->meta.flags == b->meta.flags);
    assert_true(a->meta.k == b->meta.k && a->meta.left_out == b->meta.left_out);
    assert_true(a->committed == b->committed && a->shown == b->shown);
    assert_true(a->has_shard == b->has_shard && a->crc == b->crc);
    assert_int_equal(a->shard.size, b->shard.size);
    assert_true(a->shard.size == 0 || memcmp(a->shard.data, b->shard.data, a->shard.size) == 0);
}

static void every_record_comes_back(void **state)
{
    struct sherd_store *from = filled_store((size_t[]){0, 256, 257, 20000, LARGEST});
    struct sherd_store *to = new_store();
    FILE *file = save(from);

    (void)state;
    assert_int_equal(load(fileno(file), to), 0);
    for (uint8_t number = 0; number < (uint8_t)KEYS; number++) {
        struct sherd_store_key key = key_of(&number);
        struct sherd_record a, b;

        from->ops->load(from, &key, false, &a);
        to->ops->load(to, &key, false, &b);
        assert_int_equal(b.count, number % 4);
        assert_true(sherd_ballot_equal(a.promised, b.promised));
        assert_true(sherd_ballot_equal(a.refused, b.refused));
        for (uint8_t i = 0; i < b.count; i++)
            assert_same_entry(&a.entries[i], &b.entries[i]);
    }
    assert_int_equal(load(fileno(file), to), -EBADMSG); /* keys that come twice */
    fclose(file);
    from->ops->close(from);
    to->ops->close(to);
}

static const size_t small_sizes[] = {0, 1, 2, 3, 257};

static void flip(int fd, off_t at, uint8_t bits)
{
    uint8_t byte;

    assert_int_equal(pread(fd, &byte, 1, at), 1);
    byte ^= bits;
    assert_int_equal(pwrite(fd, &byte, 1, at), 1);
}

static void any_change_or_other_length_is_refused(void **state)
{
    struct sherd_store *from = filled_store(small_sizes), *to = new_store();
    FILE *file = save(from);
    int fd = fileno(file);
    off_t size = lseek(fd, 0, SEEK_END);

    (void)state;
    for (off_t at = 0; at < size; at += at < 64 || at > size - 64 ? 1 : 7) {
        flip(fd, at, (uint8_t)(1u << at % 8));
        assert_int_equal(load(fd, to), -EBADMSG);
        flip(fd, at, (uint8_t)(1u << at % 8));
    }
    for (off_t cut = size + 1; cut >= 0; cut -= cut > size - 64 || cut < 64 ? 1 : 31) {
        assert_int_equal(ftruncate(fd, cut), 0);
        if (cut != size) assert_int_equal(load(fd, to), -EBADMSG);
    }
    fclose(file);
    from->ops->close(from);
    to->ops->close(to);
}

/* With right checksums, so that the parser meets the damage. */
static void wrong_content_does_no_harm(void **state)
{
    enum { SIZE_BYTES = 4, ENDS_BYTES = 12, TRIES = 1000 };
    struct sherd_store *from = filled_store(small_sizes);
    FILE *file = save(from);
    int fd = fileno(file);
    size_t size = (size_t)lseek(fd, 0, SEEK_END) - SIZE_BYTES - ENDS_BYTES;
    uint8_t *content = malloc(size);
    unsigned refused = 0;

    (void)state;
    assert_int_equal(pread(fd, content, size, SIZE_BYTES), size);
    for (size_t i = 0; i < TRIES; i++) {
        struct sherd_store *to = new_store();
        uint8_t bits = (uint8_t)(1 + i * 37 % 255), *at = &content[i * 7919 % size];

        *at ^= bits;
        uint32_t crc = sherd_crc32c(content, size), ends[3] = {crc, 0, crc};
        assert_int_equal(pwrite(fd, content, size, SIZE_BYTES), size);
        assert_int_equal(pwrite(fd, ends, ENDS_BYTES, (off_t)(SIZE_BYTES + size)), ENDS_BYTES);
        *at ^= bits;
        refused += load(fd, to) < 0;
        to->ops->close(to);
    }
    assert_in_range(refused, 1, TRIES - 1);
    free(content);
    fclose(file);
    from->ops->close(from);
}

/* Loads an image with one record, which is written as in format 1. */
static int load_as_format(uint8_t format, struct sherd_store *to)
{
    /* clang-format off */
    const uint8_t bytes[] = {
        's', 'h', 'i', 'm', format, [24] = 1, [28] = 1, /* the header */
        [32] = 's', 'm',                                /* state and map */
        49, 0, 0, 0,                                    /* the record's size and partition */
        1, 0, 4, 0, 1,                                  /* the key 4, no bounds, one entry */
        1 | 4, 0,                                       /* committed, with a shard; no flags */
        3, [49] = 100, [57] = 2, [65] = 9, [73] = 8,    /* ballot, checksum, size */
        [77] = 7, [81] = 2, [85] = 'a', 'b',            /* the shard's CRC, size and bytes */
        0, 0, 0, 0,
    };
    /* clang-format on */
    FILE *file = tmpfile();
    struct sherd_stream s;

    sherd_stream_init(&s, fileno(file));
    sherd_stream_write(&s, (struct sherd_bytes){bytes, sizeof(bytes)});
    assert_int_equal(sherd_stream_end_writing(&s), 0);
    sherd_stream_fini(&s);

    int rc = load(fileno(file), to);

    fclose(file);
    return rc;
}

static void the_entries_of_format_1_are_lenient(void **)
{
    const uint8_t number = 4;
    struct sherd_store_key key = key_of(&number);
    struct sherd_store *to = new_store();
    struct sherd_entry want = {.committed = true, .has_shard = true, .crc = 7};
    struct sherd_record got;

    want.ballot = want.version = (struct sherd_ballot){.epoch = 3, .clock = 100, .client = 2};
    want.meta = (struct sherd_meta){.checksum = 9, .size = 8, .flags = SHERD_META_LENIENT};
    want.shard = (struct sherd_bytes){"ab", 2};
    assert_int_equal(load_as_format(3, to), -EPROTONOSUPPORT);
    assert_int_equal(load_as_format(1, to), 0);
    to->ops->load(to, &key, false, &got);
    assert_int_equal(got.count, 1);
    assert_same_entry(&got.entries[0], &want);
    to->ops->close(to);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_record_comes_back),
        cmocka_unit_test(the_entries_of_format_1_are_lenient),
        cmocka_unit_test(any_change_or_other_length_is_refused),
        cmocka_unit_test(wrong_content_does_no_harm),
    };

    for (size_t i = 0; i < sizeof(shard); i++)
        shard[i] = (uint8_t)(i * i >> 3);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
