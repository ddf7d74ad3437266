/* fuzz_archive - an archive from anywhere is refused, or its records are within all limits. The
 * input is read twice: as it is, and as a recipe for records whose checksums are right. */
#include <errno.h>
#include <sys/mman.h>
#include <unistd.h>

#include "client/api/client.h"
#include "client/api/snapshot/archive.h"
#include "client/base/write_all.h"
#include "tests/fuzz/fuzz.h"

static void check_record(const struct sherd_archive_reader *r,
                         const struct sherd_archive_record *record)
{
    SHERD_ASSERT(record->key.size <= SHERD_KEY_BYTES_MAX && record->data.size <= SHERD_VALUE_MAX);
    SHERD_ASSERT(r->ns_count <= SHERD_NS_MAX && r->missing <= SHERD_LARGE_MAX);
    if (record->kind == SHERD_ARCHIVE_END) SHERD_ASSERT(r->begins > 0 && r->missing == 0);
    if (record->kind != SHERD_ARCHIVE_VALUE && record->kind != SHERD_ARCHIVE_DELETE) return;
    SHERD_ASSERT(r->begins > 0 && record->ns < r->ns_count);
    SHERD_ASSERT(sherd_client_is_any_key(record->key));
    if (record->kind == SHERD_ARCHIVE_VALUE)
        SHERD_ASSERT(record->data.size + r->missing == record->size);
}

/* Returns whether it is a whole archive. */
static bool read_all(int fd)
{
    struct sherd_archive_reader reader = {.fd = fd};
    struct sherd_archive_record record = {0};
    int rc = 0;

    SHERD_ASSERT(lseek(fd, 0, SEEK_SET) == 0);
    while (rc == 0 && record.kind != SHERD_ARCHIVE_END) {
        rc = sherd_archive_read(&reader, &record);
        if (rc == 0) check_record(&reader, &record);
    }
    SHERD_ASSERT(rc == 0 || ((rc == -EBADMSG || rc == -ENOTSUP) && reader.error != NULL));
    sherd_archive_reader_fini(&reader);
    return rc == 0;
}

static void write_recipe(int fd, struct sherd_bytes recipe)
{
    static const struct sherd_ns rules = {.name = "default", .k = 4, .m = 2};
    static const struct sherd_archive_record frame[] = {
        {.kind = SHERD_ARCHIVE_NAMESPACE, .rules = &rules},
        {.kind = SHERD_ARCHIVE_BEGIN},
        {.kind = SHERD_ARCHIVE_END},
    };
    struct sherd_archive_writer writer = {.fd = fd};
    struct sherd_bytes_reader in = sherd_bytes_read(recipe);

    SHERD_ASSERT(sherd_archive_write(&writer, &frame[0]) == 0);
    SHERD_ASSERT(sherd_archive_write(&writer, &frame[1]) == 0);
    while (sherd_bytes_left(&in) > 0) {
        uint8_t head = sherd_bytes_take_u8(&in);
        struct sherd_archive_record record = {.kind = (enum sherd_archive_kind)(head & 15),
                                              .ns = head >> 7};

        record.key = sherd_bytes_take(&in, head >> 4 & 3);
        record.data = sherd_bytes_take(&in, sherd_bytes_take_u8(&in) % 64);
        record.size = head & 64 ? sherd_bytes_take_u32(&in) : (uint32_t)record.data.size;
        SHERD_ASSERT(sherd_archive_write(&writer, &record) == 0);
    }
    SHERD_ASSERT(sherd_archive_write(&writer, &frame[2]) == 0);
    sherd_archive_writer_fini(&writer);
}

/* The input chooses the byte. */
static void check_damage_is_found(int fd, size_t choice)
{
    off_t at = (off_t)(choice * 31 % (size_t)lseek(fd, 0, SEEK_END));
    uint8_t byte = 0;

    SHERD_ASSERT(pread(fd, &byte, 1, at) == 1);
    byte ^= (uint8_t)(1U << choice % 8);
    SHERD_ASSERT(pwrite(fd, &byte, 1, at) == 1 && !read_all(fd));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    int plain = memfd_create("plain", 0), made = memfd_create("made", 0);

    SHERD_ASSERT(plain >= 0 && made >= 0 && sherd_write_all(plain, data, size) == 0);
    (void)read_all(plain);
    if (size > 0) {
        write_recipe(made, (struct sherd_bytes){data, size});
        if (read_all(made)) check_damage_is_found(made, size + data[size - 1]);
    }
    close(plain);
    close(made);
    return 0;
}
