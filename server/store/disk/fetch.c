#include "server/store/disk/fetch.h"

#include <fcntl.h>
#include <sherd/ecc.h>
#include <sys/uio.h>
#include <unistd.h>

#include "client/base/clock.h"

enum {
    AHEAD_KEYS = 1024, /* that a fetch of a range reads */
    AHEAD_BYTES = 256 << 10,
    KEPT_US = 500000, /* by then the background work has come back for its result */
};

/* ---- in a worker ---- */

static int read_range(struct sherd_disk_reader *reader, struct sherd_bytes from)
{
    struct sherd_bytes key, value;
    int first = sherd_disk_reader_seek(reader, from, &key, &value);
    size_t bytes = 0;

    for (int rc = first, count = 1; rc == 1 && count < AHEAD_KEYS && bytes < AHEAD_BYTES; count++) {
        bytes += key.size + value.size;
        rc = sherd_disk_reader_next(reader, &key, &value);
    }
    return MIN(first, 0);
}

/* `flags` are those of preadv2(). Returns -EAGAIN if the page cache lacks some of it. */
static int read_shard(const struct sherd_disk_fetch *x, int fd, int flags, zmq_msg_t *frame)
{
    uint8_t header[SHERD_DISK_HEADER_BYTES];
    const struct iovec parts[] = {
        {header,              sizeof(header)},
        {zmq_msg_data(frame), x->item.size  }
    };
    ssize_t n = preadv2(fd, parts, 2, (off_t)(x->item.address - x->segment), flags);

    if (n != (ssize_t)(sizeof(header) + x->item.size))
        return flags != 0 ? -EAGAIN : n < 0 ? -EIO : -ENOENT;
    if (!x->is_whole) return 0;
    /* Without its header no compaction could move it. The repair gives it a new one. */
    return sherd_disk_item_has_header(&x->item, x->owner->log->folder->identity, header) ? 0
                                                                                         : -ENOENT;
}

/* It opens the file itself, since the owner may close its own descriptor at any time. */
static int open_and_read(struct sherd_disk_fetch *x, zmq_msg_t *frame)
{
    x->fd = sherd_disk_folder_open_segment(x->owner->log->folder, x->segment, O_RDONLY);
    if (x->fd == -EMFILE || x->fd == -ENFILE || x->fd == -ENOMEM) return -ENOMEM;
    if (x->fd < 0) return x->fd == -ENOENT ? -ENOENT : -EIO;
    posix_fadvise(x->fd, 0, 0, POSIX_FADV_RANDOM);
    return read_shard(x, x->fd, 0, frame);
}

static void run(struct sherd_disk_job *job)
{
    struct sherd_disk_fetch *x = (struct sherd_disk_fetch *)job;
    struct sherd_disk_reader reader = {.index = x->owner->reader->index};
    struct sherd_bytes key = sherd_disk_buffer_view(&x->key), value;

    if (x->kind == SHERD_DISK_FETCH_SHARD)
        x->result = open_and_read(x, &x->frame);
    else if (x->kind == SHERD_DISK_FETCH_KEY)
        x->result = sherd_disk_reader_get(&reader, key, &value);
    else
        x->result = read_range(&reader, key);
    sherd_disk_reader_release(&reader);
}

/* ---- the places ---- */

static void vacate(struct sherd_disk_fetch *x)
{
    struct sherd_disk_fetcher *f = x->owner;

    if (x->kind == SHERD_DISK_FETCH_SHARD) {
        zmq_msg_close(&x->frame);
        f->bytes -= x->item.size;
        f->shards--;
    }
    sherd_disk_buffer_fini(&x->key);
    x->kind = SHERD_DISK_FETCH_NONE;
    while (f->used > 0 && f->places[f->used - 1].kind == SHERD_DISK_FETCH_NONE)
        f->used--;
}

static void keep_descriptor(struct sherd_disk_fetch *x)
{
    if (x->fd >= 0)
        sherd_disk_segments_keep_open(&x->owner->log->totals->segments, x->segment, x->fd);
}

static void on_fetched(struct sherd_disk_job *job)
{
    struct sherd_disk_fetch *x = (struct sherd_disk_fetch *)job;

    x->ended_us = sherd_clock_now_us();
    if (x->kind == SHERD_DISK_FETCH_SHARD)
        keep_descriptor(x);
    else if (x->result == 0)
        vacate(x);
}

static struct sherd_disk_fetch *find(struct sherd_disk_fetcher *f, enum sherd_disk_fetch_kind kind,
                                     uint64_t id, uint32_t size)
{
    for (struct sherd_disk_fetch *x = f->places; x < f->places + f->used; x++)
        if (x->id == id && x->kind == kind && x->item.size == size) return x;
    return nullptr;
}

static bool fits(const struct sherd_disk_fetcher *f, size_t bytes)
{
    return bytes == 0 || f->shards < SHERD_ENTRIES_MAX || f->bytes + bytes <= f->bytes_max;
}

static bool gives_way_before(const struct sherd_disk_fetch *a, const struct sherd_disk_fetch *b)
{
    return a->was_taken != b->was_taken ? a->was_taken : a->ticket < b->ticket;
}

/* Results give way if they were taken, or if no fetch runs whose end could make a place. */
static struct sherd_disk_fetch *find_place(struct sherd_disk_fetcher *f, size_t bytes)
{
    for (;;) {
        struct sherd_disk_fetch *running = nullptr, *result = nullptr;

        for (struct sherd_disk_fetch *x = f->places; x < f->places + SHERD_DISK_FETCHES; x++) {
            if (x->kind == SHERD_DISK_FETCH_NONE && fits(f, bytes)) return x;
            if (x->kind == SHERD_DISK_FETCH_NONE) continue;
            if (x->job.is_busy && (!running || x->ticket < running->ticket)) running = x;
            if (!x->job.is_busy && (!result || gives_way_before(x, result))) result = x;
        }
        if (!result || (running && !result->was_taken)) {
            f->ticket = running ? running->ticket : 0;
            return nullptr;
        }
        vacate(result);
    }
}

static int start(struct sherd_disk_fetcher *f, struct sherd_disk_fetch *x)
{
    unsigned place = (unsigned)(x - f->places);

    x->job = (struct sherd_disk_job){.run = run, .done = on_fetched};
    f->used = MAX(f->used, place + 1);
    f->ticket = x->ticket = ++f->started * SHERD_DISK_FETCHES + place;
    sherd_disk_workers_submit(f->log->workers, SHERD_DISK_READS, &x->job);
    return -EINPROGRESS;
}

bool sherd_disk_fetcher_has_ended(const struct sherd_disk_fetcher *f, uint64_t ticket)
{
    const struct sherd_disk_fetch *x = &f->places[ticket % SHERD_DISK_FETCHES];

    return x->ticket != ticket || !x->job.is_busy;
}

void sherd_disk_fetcher_tidy(struct sherd_disk_fetcher *f, uint64_t now_us)
{
    for (struct sherd_disk_fetch *x = f->places; x < f->places + f->used; x++)
        if (x->kind != SHERD_DISK_FETCH_NONE && !x->job.is_busy && now_us >= x->ended_us + KEPT_US)
            vacate(x);
}

void sherd_disk_fetcher_fini(struct sherd_disk_fetcher *f)
{
    sherd_disk_fetcher_tidy(f, UINT64_MAX);
}

/* ---- the index ---- */

static int fetch_key(struct sherd_disk_fetcher *f, enum sherd_disk_fetch_kind kind,
                     struct sherd_bytes key)
{
    uint64_t id = sherd_checksum(key.data, key.size);
    struct sherd_disk_fetch *x = find(f, kind, id, 0);

    if (x && x->job.is_busy) {
        f->ticket = x->ticket;
        return -EINPROGRESS;
    }
    if (x) {
        vacate(x);
        return x->result;
    }
    x = find_place(f, 0);
    if (!x) return -EINPROGRESS;
    *x = (struct sherd_disk_fetch){.owner = f, .id = id};
    if (sherd_disk_buffer_set(&x->key, key) < 0) return -ENOMEM;
    x->kind = kind;
    return start(f, x);
}

int sherd_disk_fetcher_get(struct sherd_disk_fetcher *f, struct sherd_bytes key,
                           struct sherd_bytes *value)
{
    int rc = sherd_disk_reader_get(f->reader, key, value);

    return rc == -EINPROGRESS ? fetch_key(f, SHERD_DISK_FETCH_KEY, key) : rc;
}

int sherd_disk_fetcher_seek(struct sherd_disk_fetcher *f, struct sherd_bytes from,
                            struct sherd_bytes *key, struct sherd_bytes *value)
{
    int rc = sherd_disk_reader_seek(f->reader, from, key, value);

    return rc == -EINPROGRESS ? fetch_key(f, SHERD_DISK_FETCH_RANGE, from) : rc;
}

/* ---- shards ---- */

static int take_result(struct sherd_disk_fetch *x, zmq_msg_t *out)
{
    x->owner->ticket = x->ticket;
    if (x->job.is_busy) return -EINPROGRESS;
    x->was_taken = true;
    if (x->result < 0) return x->result;
    zmq_msg_init(out);
    return zmq_msg_copy(out, &x->frame);
}

/* Returns -EAGAIN if only a worker may read it. */
static int read_now(struct sherd_disk_fetch *x, int fd, zmq_msg_t *frame)
{
    const struct sherd_disk_fetcher *f = x->owner;
    const uint8_t *unwritten = sherd_disk_log_find(f->log, &x->item);
    bool may_wait = !f->reader->is_impatient || f->is_in_memory;

    if (unwritten) {
        memcpy(zmq_msg_data(frame), unwritten + SHERD_DISK_HEADER_BYTES, x->item.size);
        return 0;
    }
    if (fd >= 0) return read_shard(x, fd, may_wait ? 0 : RWF_NOWAIT, frame);
    if (!may_wait) return -EAGAIN;

    int rc = open_and_read(x, frame);

    keep_descriptor(x);
    return rc;
}

int sherd_disk_fetcher_shard(struct sherd_disk_fetcher *f, const struct sherd_disk_item *item,
                             bool is_whole, zmq_msg_t *out)
{
    const struct sherd_disk_segment *segment =
        sherd_disk_segments_find(&f->log->totals->segments, item->address);
    struct sherd_disk_fetch *x = find(f, SHERD_DISK_FETCH_SHARD, item->address, item->size);

    if (!segment || sherd_disk_item_end(item) > segment->end) return -ENOENT;
    if (x && f->reader->is_impatient) return take_result(x, out);

    struct sherd_disk_fetch wanted = {.owner = f,
                                      .kind = SHERD_DISK_FETCH_SHARD,
                                      .id = item->address,
                                      .item = *item,
                                      .segment = segment->start,
                                      .is_whole = is_whole};

    if (zmq_msg_init_size(out, item->size) < 0) return -ENOMEM;

    int rc = read_now(&wanted, segment->fd, out);

    x = rc == -EAGAIN ? find_place(f, item->size) : nullptr;
    if (x) {
        *x = wanted;
        zmq_msg_init(&x->frame);
        zmq_msg_move(&x->frame, out);
        f->bytes += item->size;
        f->shards++;
        start(f, x);
    }
    if (rc < 0) zmq_msg_close(out);
    return rc == -EAGAIN ? -EINPROGRESS : rc;
}
