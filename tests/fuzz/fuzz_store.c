/* fuzz_store - what a durable store reads from its disk, whatever is there.
 *
 * An input: u8 what, then
 *   0  records: refused, or all of them are within their limits and encode to the same bytes
 *   1  the changes of a commit, which is sealed and appended to the log of a small store: the store is
 *      refused, or can be read and written without harm
 * The store is real, in a folder of its own below $TMPDIR or /dev/shm. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include <sherd/ecc.h>

#include "server/store/disk/engine.h"
#include "tests/fuzz/fuzz.h"

enum { KEYS = 24, PARTITION = 3 };

/* ---- Values ---- */

static void check_record(const struct sherd_stored_record *r, struct sherd_bytes bytes)
{
    size_t size = sherd_stored_bytes(r);
    uint8_t *again = malloc(size);

    SHERD_ASSERT(again != NULL && size <= SHERD_STORED_RECORD_BYTES_MAX);
    SHERD_ASSERT(r->key.size > 0 && r->key.size <= SHERD_KEY_BYTES_MAX);
    SHERD_ASSERT(r->record.count <= SHERD_ENTRIES_MAX && sherd_stored_is_any(&r->record));
    for (uint8_t i = 0; i < r->record.count; i++) {
        const struct sherd_entry *e = &r->record.entries[i];
        SHERD_ASSERT(e->has_shard || (!e->shard.data && e->shard.size == 0));
        SHERD_ASSERT((r->shard_ids[i] != 0) == (e->has_shard && !e->shard.data));
    }
    SHERD_ASSERT(sherd_stored_put(again, r) == again + size);
    /* A LENIENT entry loses the bit of WHOLE when it is read. Nothing else may change. */
    unsigned lenient = 0;

    for (uint8_t i = 0; i < r->record.count; i++)
        lenient += (r->record.entries[i].meta.flags & SHERD_META_LENIENT) != 0;
    for (size_t i = 0; i < size && i < bytes.size && lenient > 0; i++) {
        if (((const uint8_t *)bytes.data)[i] - again[i] != SHERD_META_WHOLE) continue;
        again[i] |= SHERD_META_WHOLE;
        lenient--;
    }
    fuzz_same((struct sherd_bytes){again, size}, bytes);
    free(again);
}

static void on_records(struct sherd_bytes input)
{
    struct sherd_bytes_reader in = sherd_bytes_read(input);
    struct sherd_stored_record record;
    int rc;

    for (const uint8_t *begin = in.at; (rc = sherd_stored_next(&in, &record)) == 1; begin = in.at)
        check_record(&record, (struct sherd_bytes){begin, (size_t)(in.at - begin)});
    SHERD_ASSERT(rc == 0 || rc == -EBADMSG);
}

/* ---- Files ---- */

static char directory[1000];
static uint64_t identity, start, end; /* `start` and `end` are those of the last segment */
static int segment = -1;

static struct sherd_store *open_store(int *rc)
{
    struct sherd_store_disk_config config = {.directory = directory};
    struct sherd_store *s = NULL;

    *rc = sherd_store_disk_open(&config, &s);
    return s;
}

/* A few records of all kinds. What fails stays undone. */
static int change(struct sherd_store *s, unsigned number)
{
    static const size_t sizes[] = {0, 100, 1000, 1900, 5000, 9000};
    static const uint8_t shard[9000];
    struct sherd_store_key key = {
        PARTITION, number % KEYS * UINT64_C(0x0f0f0f0f0f0f0f), {&number, sizeof(number)}
    };
    struct sherd_change now = {.put = true};
    struct sherd_record record;
    size_t size = sizes[number % (sizeof(sizes) / sizeof(sizes[0]))];
    int rc = s->ops->load(s, &key, true, &record);

    if (rc < 0) return rc;
    now.dropped = (uint16_t)((1u << record.count) - 1);
    record.count = 1;
    record.entries[0] = (struct sherd_entry){
        .ballot = {number + 1, 1, 1},
        .has_shard = true,
        .crc = sherd_crc32c(shard, size),
        .shard = {shard,          size      }
    };
    rc = s->ops->apply(s, &key, &record, &now, NULL);
    return rc;
}

static void leave(void)
{
    close(segment);
    sherd_store_disk_remove(directory);
}

static void enter(void)
{
    const char *above = getenv("TMPDIR");
    struct sherd_store *s = NULL;
    int rc = 0;

    if (above == NULL) above = access("/dev/shm", W_OK) == 0 ? "/dev/shm" : "/tmp";
    snprintf(directory, sizeof(directory), "%s/sherd-fuzz-XXXXXX", above);
    SHERD_ASSERT(mkdtemp(directory) != NULL);
    atexit(leave);
    s = open_store(&rc);
    SHERD_ASSERT(rc == 0);
    for (unsigned i = 0; i < 2 * KEYS; i++)
        SHERD_ASSERT(change(s, i) == 0 && s->ops->sync(s) == 0);

    const struct sherd_disk_state *state = &sherd_disk_engine_of(s)->state;

    identity = state->folder.identity;
    start = state->log.open.segment;
    end = state->log.durable_end;
    segment = sherd_disk_folder_open_segment(&state->folder, start, O_WRONLY);
    s->ops->close(s);
}

static void use(struct sherd_store *s)
{
    struct sherd_store_key cursor = {.partition = PARTITION}, key;
    struct sherd_record record;
    int rc = 1, left = 1000;

    while (rc == 1 && left-- > 0) {
        rc = s->ops->next(s, PARTITION, &cursor, true, &key, &record);
        cursor = key;
    }
    SHERD_ASSERT(left > 0 && (rc == 0 || rc == -EUCLEAN));
    for (unsigned i = 0; rc == 0 && i < 8; i++)
        rc = change(s, i * 5);
    SHERD_ASSERT(rc == 0 || rc == -EUCLEAN);
}

static void on_changes(struct sherd_bytes input)
{
    struct sherd_disk_buffer items = {0};
    int rc = 0;

    if (segment < 0) enter();
    SHERD_ASSERT(sherd_disk_buffer_reserve(&items, sherd_disk_commit_bytes_max(input.size)) == 0);
    sherd_disk_commit_append(&items, input);
    sherd_disk_commit_seal(&items, 0, end, identity);
    SHERD_ASSERT(ftruncate(segment, (off_t)(end - start)) == 0);
    SHERD_ASSERT(sherd_disk_write_at(segment, sherd_disk_buffer_view(&items), end - start) == 0);
    sherd_disk_buffer_fini(&items);

    struct sherd_store *s = open_store(&rc);

    SHERD_ASSERT(rc == 0 || rc == -EUCLEAN);
    if (!s) return;
    use(s);
    sherd_disk_engine_of(s)->broken = -EIO; /* so that it makes no checkpoint */
    s->ops->close(s);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size == 0) return 0;
    (data[0] % 2 == 0 ? on_records : on_changes)((struct sherd_bytes){data + 1, size - 1});
    return 0;
}
