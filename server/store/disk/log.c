#include "server/store/disk/log.h"

#include <fcntl.h>
#include <unistd.h>

#include "client/base/clock.h"
#include "coord/base/assert.h"

enum {
    /* Segments are small enough for a small store to give space back, and else few. */
    SEGMENTS_WANTED = 32,
    SEGMENT_BYTES_MIN = 2 << 20,
    DELAYED_SEGMENT_BYTES_MIN = 16 << 20, /* where syncs are delayed, since its end takes one */
    SEGMENT_BYTES_MAX = 1 << 30,
    KEPT_BYTES = 256 << 10, /* of a buffer, while the log is idle */
    HEADROOM_STEP_BYTES = 64 << 10,
    RETRY_US = 1000000,
    PAGE_BYTES = 4096,
    BULK_BYTES_MIN = 128 << 10, /* of a shard that goes past the page cache */
};

/* ---- the worker ---- */

/* Where syncs are delayed, a failure loses what was acknowledged. */
static int sync_file(struct sherd_disk_log *log)
{
    bool was_delayed = log->file.dirty_us != 0;

    if (fdatasync(log->file.fd) < 0 || (!log->file.is_named && fsync(log->folder->fd) < 0))
        return was_delayed ? -ENOTRECOVERABLE : -errno;
    log->file.is_named = true;
    log->file.dirty_us = 0;
    return 0;
}

static int open_file(struct sherd_disk_log *log, uint64_t segment)
{
    if (log->file.fd >= 0 && log->file.segment == segment) return 0;
    if (log->file.fd >= 0) {
        int rc = log->file.dirty_us != 0 ? sync_file(log) : 0;

        if (rc < 0) return rc;
        close(log->file.fd);
    }
    log->file.fd = sherd_disk_folder_open_segment(log->folder, segment, O_WRONLY | O_CREAT);
    log->file.segment = segment;
    log->file.is_named = false;
    log->file.has_remains = true;
    return MIN(log->file.fd, 0);
}

/* Large shards would push all else out of the page cache, and filling it costs more than all other
 * work on them. So whole pages go directly to the device, if the file system allows that. */
static int write_items(int fd, const struct sherd_disk_group *g, bool may_be_direct)
{
    const uint8_t *data = g->items.data;
    uint64_t offset = g->start - g->segment;
    size_t done = 0, head = -offset % PAGE_BYTES;

    if (may_be_direct && g->bulk_bytes > g->items.size / 2 && fcntl(fd, F_SETFL, O_DIRECT) == 0) {
        struct sherd_bytes pages = {data + head, (g->items.size - head) / PAGE_BYTES * PAGE_BYTES};
        int rc = sherd_disk_write_at(fd, pages, offset + head);

        if (fcntl(fd, F_SETFL, 0) < 0) return -errno;
        if (rc == 0) rc = sherd_disk_write_at(fd, (struct sherd_bytes){data, head}, offset);
        if (rc < 0 && rc != -EINVAL) return rc;
        if (rc == 0) done = head + pages.size;
    }
    return sherd_disk_write_at(fd, (struct sherd_bytes){data + done, g->items.size - done},
                               offset + done);
}

static int write_group(struct sherd_disk_log *log, const struct sherd_disk_group *g)
{
    uint64_t offset = g->start - g->segment, now_us = sherd_clock_now_us();
    int rc = 0;

    if (log->sync_ms != 0 && !log->file.is_unclean) {
        rc = sherd_disk_folder_mark_unclean(log->folder);
        log->file.is_unclean = rc == 0;
    }
    if (rc == 0) rc = open_file(log, g->segment);
    if (rc < 0) return rc;
    if (log->file.has_remains && lseek(log->file.fd, 0, SEEK_END) != (off_t)offset &&
        ftruncate(log->file.fd, (off_t)offset) < 0)
        return -errno;
    rc = write_items(log->file.fd, g, log->sync_ms == 0);
    if (rc == 0 && log->sync_ms != 0 && log->file.dirty_us == 0) log->file.dirty_us = now_us;
    if (rc == 0 && now_us - log->file.dirty_us >= log->sync_ms * UINT64_C(1000))
        rc = sync_file(log);
    log->file.has_remains = rc < 0;
    return rc;
}

static void run(struct sherd_disk_job *job)
{
    struct sherd_disk_log *log = (struct sherd_disk_log *)job;
    struct sherd_disk_group *g = &log->written;

    sherd_disk_commit_seal(&g->items, log->file.commit_at, g->start, log->folder->identity);
    do
        log->file.result = write_group(log, g);
    while (log->file.result == -ENOSPC && !g->has_new_shards &&
           sherd_disk_folder_use_headroom(log->folder, g->items.size + HEADROOM_STEP_BYTES));
    if (log->file.result < 0) return;
    log->written_end = g->start + g->items.size;
    sherd_disk_trace_make(&log->trace, g->start, sherd_disk_buffer_view(&g->changes));
}

/* ---- the owner ---- */

static void empty(struct sherd_disk_group *g)
{
    g->items.size = g->changes.size = g->bulk_bytes = 0;
    g->began_us = 0;
    g->has_new_shards = g->has_changes = false;
}

static void on_written(struct sherd_disk_job *job)
{
    struct sherd_disk_log *log = (struct sherd_disk_log *)job;

    log->took_us = sherd_clock_now_us() - log->submitted_us;
    log->fault = log->file.result;
    if (log->fault < 0) {
        log->failure = log->fault;
        return;
    }
    log->durable = log->number - 1;
    log->durable_end = log->written.start + log->written.items.size;
    empty(&log->written);
}

static void begin_at_end(struct sherd_disk_log *log)
{
    const struct sherd_disk_segment *last = sherd_disk_segments_last(&log->totals->segments);

    log->open.segment = last->start;
    log->open.start = last->end;
}

void sherd_disk_log_init(struct sherd_disk_log *log, const struct sherd_disk_folder *folder,
                         struct sherd_disk_workers *workers, struct sherd_disk_totals *totals,
                         uint32_t sync_ms)
{
    *log = (struct sherd_disk_log){
        .job = {.run = run, .done = on_written},
        .folder = folder,
        .workers = workers,
        .totals = totals,
        .sync_ms = sync_ms,
        .number = 1,
        .trace = log->trace,
        .file.fd = -1
    };
    begin_at_end(log);
    log->durable_end = log->open.start;
}

static void free_buffers(struct sherd_disk_group *g, size_t kept)
{
    if (g->changes.capacity >= kept) sherd_disk_buffer_fini(&g->changes);
    if (g->items.capacity < kept) return;
    free(g->pages);
    g->pages = nullptr;
    g->items = (struct sherd_disk_buffer){};
}

void sherd_disk_log_fini(struct sherd_disk_log *log)
{
    if (!log->folder) return;
    SHERD_ASSERT(!log->job.is_busy);
    if (log->file.is_unclean && log->fault != -ENOTRECOVERABLE &&
        (log->file.dirty_us == 0 || sync_file(log) == 0))
        sherd_disk_folder_mark_clean(log->folder);
    if (log->file.fd >= 0) close(log->file.fd);
    free_buffers(&log->open, 0);
    free_buffers(&log->written, 0);
}

static int reserve_items(struct sherd_disk_group *g, size_t more)
{
    size_t skew = (g->start - g->segment) % PAGE_BYTES;

    SHERD_ASSERT(g->items.size == 0 || g->items.data == g->pages + skew);
    if (g->items.capacity - g->items.size < more) {
        size_t capacity =
            roundup(MAX(g->items.size + more, 2 * g->items.capacity), (size_t)PAGE_BYTES);
        uint8_t *pages = aligned_alloc(PAGE_BYTES, PAGE_BYTES + capacity);

        if (!pages) return -ENOMEM;
        sherd_bytes_put(pages + skew, sherd_disk_buffer_view(&g->items));
        free(g->pages);
        g->pages = pages;
        g->items.capacity = capacity;
    }
    g->items.data = g->pages + skew;
    return 0;
}

static int reserve(struct sherd_disk_group *g, size_t shard_size, size_t change_bytes)
{
    change_bytes += SHERD_DISK_CHANGE_HEAD_BYTES + 1 + sizeof(struct sherd_disk_trace);

    size_t commit = sherd_disk_commit_bytes_max(g->changes.size + change_bytes);

    if (commit > SHERD_DISK_BODY_BYTES_MAX) return -ENOMEM;

    int rc = sherd_disk_buffer_reserve(&g->changes, change_bytes);

    return rc < 0 ? rc : reserve_items(g, SHERD_DISK_HEADER_BYTES + shard_size + commit);
}

int sherd_disk_log_reserve(struct sherd_disk_log *log, size_t shard_size, size_t change_bytes)
{
    return log->fault < 0 ? log->fault : reserve(&log->open, shard_size, change_bytes);
}

static struct sherd_disk_group *use_open(struct sherd_disk_log *log)
{
    if (log->open.began_us == 0) {
        log->open.began_us = sherd_clock_now_us();
        log->open.undecided = log->totals->undecided;
    }
    return &log->open;
}

static void note_appended(struct sherd_disk_log *log)
{
    struct sherd_disk_segment *last = sherd_disk_segments_last(&log->totals->segments);

    log->appended_bytes += sherd_disk_log_end(log) - last->end;
    last->end = sherd_disk_log_end(log);
}

void sherd_disk_log_add_shard(struct sherd_disk_log *log, struct sherd_disk_name name,
                              struct sherd_bytes shard)
{
    const struct sherd_disk_item item = {sherd_disk_log_end(log), (uint32_t)shard.size,
                                         name.partition, name.hash};
    struct sherd_disk_buffer *items = &use_open(log)->items;

    sherd_disk_item_put_header(&item, log->folder->identity, items->data + items->size);
    sherd_bytes_put(items->data + items->size + SHERD_DISK_HEADER_BYTES, shard);
    items->size += SHERD_DISK_HEADER_BYTES + shard.size;
    SHERD_ASSERT(items->size <= items->capacity);
    if (shard.size >= BULK_BYTES_MIN) log->open.bulk_bytes += shard.size;
    note_appended(log);
}

struct sherd_disk_change sherd_disk_log_add_change(struct sherd_disk_log *log,
                                                   const struct sherd_disk_change *change)
{
    struct sherd_disk_buffer *changes = &use_open(log)->changes;
    uint8_t *end = sherd_disk_change_put(changes->data + changes->size, change);
    struct sherd_disk_change copy = *change;

    changes->size = (size_t)(end - changes->data);
    SHERD_ASSERT(changes->size <= changes->capacity);
    copy.after.data = end -= copy.after.size;
    copy.before.data = end -= copy.before.size;
    copy.key.data = end - copy.key.size;
    return copy;
}

const uint8_t *sherd_disk_log_find(const struct sherd_disk_log *log,
                                   const struct sherd_disk_item *item)
{
    const struct sherd_disk_group *g =
        item->address >= log->open.start ? &log->open : &log->written;

    if (item->address < g->start || sherd_disk_item_end(item) > g->start + g->items.size)
        return nullptr;
    return g->items.data + (item->address - g->start);
}

static void end_segment_if_due(struct sherd_disk_log *log)
{
    struct sherd_disk_segments *segments = &log->totals->segments;
    const struct sherd_disk_segment *last = sherd_disk_segments_last(segments);
    uint64_t least = log->sync_ms == 0 ? SEGMENT_BYTES_MIN : DELAYED_SEGMENT_BYTES_MIN;
    uint64_t wanted = MAX(log->totals->counts[SHERD_DISK_LOG_BYTES] / SEGMENTS_WANTED, least);

    if (last->end - last->start >= (log->must_end_segment ? 1 : MIN(wanted, SEGMENT_BYTES_MAX)) &&
        sherd_disk_segments_add(segments, last->end, last->end) == 0)
        log->must_end_segment = false;
    begin_at_end(log);
}

/* Returns whether the empty open group is to be written all the same. */
static bool rest(struct sherd_disk_log *log)
{
    uint64_t now_us = sherd_clock_now_us();
    bool has_rested = now_us - log->submitted_us >= RETRY_US;

    if (log->fault < 0) return has_rested && log->fault != -ENOTRECOVERABLE;
    if (log->must_end_segment) end_segment_if_due(log);
    if (has_rested) {
        free_buffers(&log->open, KEPT_BYTES);
        free_buffers(&log->written, KEPT_BYTES);
    }
    return log->file.dirty_us != 0 && now_us - log->file.dirty_us >= log->sync_ms * UINT64_C(1000);
}

void sherd_disk_log_submit(struct sherd_disk_log *log)
{
    if (log->job.is_busy || log->failure < 0) return;
    if (log->open.began_us == 0 && (!rest(log) || reserve(&log->open, 0, 0) < 0)) return;

    struct sherd_disk_group spare = log->written, *g = &log->open;
    const struct sherd_disk_change trace = sherd_disk_trace_change(&log->trace);

    sherd_disk_log_add_change(log, &trace);
    log->file.commit_at = g->items.size;
    sherd_disk_commit_append(&g->items, sherd_disk_buffer_view(&g->changes));
    note_appended(log);
    log->written = *g;
    log->open = spare;
    log->number++;
    end_segment_if_due(log);
    log->submitted_us = sherd_clock_now_us();
    sherd_disk_workers_submit(log->workers, SHERD_DISK_LOG, &log->job);
}

void sherd_disk_log_discard(struct sherd_disk_log *log)
{
    SHERD_ASSERT(!log->job.is_busy);
    empty(&log->open);
    empty(&log->written);
    sherd_disk_segments_cut(&log->totals->segments, log->durable_end);
    begin_at_end(log);
    log->durable = log->number++;
    log->failure = 0;
}
