/* A reader of the index that must not wait either says so, or gives the right answer. */
#include "tests/unit/server/store/disk/fixture.h"

/* RocksDB opens only 16 files at a start. */
enum { FILES = 40, KEYS_A_FILE = 400, KEYS = FILES * KEYS_A_FILE, CHANGES = 3, STRIDE = 97 };

static uint64_t model[KEYS]; /* 0: the key is deleted */

static struct sherd_bytes key_of(uint64_t number, uint8_t out[SHERD_DISK_NAME_BYTES])
{
    return sherd_disk_key(SHERD_DISK_RECORDS, (struct sherd_disk_name){.hash = number}, out);
}

/* Each round after the first overwrites or deletes some keys, in files above the older ones. */
static void write_round(struct sherd_disk_index *index, uint64_t round)
{
    uint8_t key[SHERD_DISK_NAME_BYTES];

    for (uint64_t n = 0; n < KEYS; n++) {
        if (n % round == 0) {
            model[n] = round > 1 && n % 7 == round ? 0 : round * KEYS + n;
            sherd_disk_index_put(index, key_of(n, key),
                                 (struct sherd_bytes){&model[n], model[n] ? sizeof(n) : 0});
        }
        if ((n + 1) % KEYS_A_FILE == 0) assert_int_equal(sherd_disk_index_finish(index), 0);
    }
}

static void make_index(const struct sherd_disk_folder *folder, unsigned rounds)
{
    struct sherd_disk_index *index;

    assert_int_equal(sherd_disk_index_open(folder, true, &index), 0);
    for (unsigned round = 1; round <= rounds; round++)
        write_round(index, round);
    sherd_disk_index_close(index);
}

/* Returns false if the reader would have to wait. */
static bool reads(struct sherd_disk_reader *reader, uint64_t number, bool seeks)
{
    uint8_t bytes[SHERD_DISK_NAME_BYTES];
    struct sherd_bytes key = key_of(number, bytes), value;
    int rc = seeks ? sherd_disk_reader_seek(reader, key, &key, &value)
                   : sherd_disk_reader_get(reader, key, &value);

    if (rc == -EINPROGRESS) return false;
    while (seeks && number < KEYS && model[number] == 0)
        number++;
    assert_int_equal(rc, seeks && number < KEYS);
    if (number == KEYS) return true;
    assert_int_equal(value.size, model[number] ? sizeof(number) : 0);
    assert_memory_equal(value.data, &model[number], value.size);
    return true;
}

static void read_all(const struct sherd_disk_folder *folder, bool seeks)
{
    struct sherd_disk_index *index;
    unsigned waits = 0;

    assert_int_equal(sherd_disk_index_open(folder, false, &index), 0);

    struct sherd_disk_reader hasty = {.index = index, .is_impatient = true};
    struct sherd_disk_reader patient = {.index = index};

    for (uint64_t n = 0; n < KEYS; n += seeks ? 1 : STRIDE) {
        if (reads(&hasty, n, seeks)) continue;
        waits++;
        assert_true(reads(&patient, n, seeks));
        sherd_disk_reader_release(&patient);
        assert_true(reads(&hasty, n, seeks));
    }
    assert_true(waits >= FILES);
    sherd_disk_reader_release(&hasty);
    sherd_disk_index_close(index);
}

static void what_is_not_in_memory_is_not_taken_for_absent(void **)
{
    struct sherd_disk_folder folder;

    assert_int_equal(sherd_disk_folder_open(&folder, f.directory), 0);
    for (unsigned rounds = 1; rounds <= CHANGES; rounds++) {
        make_index(&folder, rounds);
        read_all(&folder, false);
        read_all(&folder, true);
    }
    sherd_disk_folder_close(&folder);
}

int main(void)
{
    const struct CMUnitTest tests[] = {TEST(what_is_not_in_memory_is_not_taken_for_absent)};

    return cmocka_run_group_tests_name("store_disk_index", tests, nullptr, nullptr);
}
