#include "server/store/disk/walk.h"

#include <fcntl.h>
#include <unistd.h>

#include "coord/base/assert.h"

enum {
    WINDOW_BYTES = 1 << 20,
    GLANCE_BYTES = 16 << 10, /* behind a large item that was not read: the next may be like it */
};

static void read_window(struct sherd_disk_job *job)
{
    struct sherd_disk_walk *w = (struct sherd_disk_walk *)job;
    int fd = sherd_disk_folder_open_segment(w->folder, w->segment, O_RDONLY);
    size_t wanted = w->window_end - w->window_start;

    w->result = fd < 0 && fd != -ENOENT ? fd : 0;
    for (ssize_t n = 1; fd >= 0 && n > 0 && w->window.size < wanted;) {
        n = pread(fd, w->window.data + w->window.size, wanted - w->window.size,
                  (off_t)(w->window_start - w->segment + w->window.size));
        if (n < 0)
            w->result = -errno;
        else
            w->window.size += (size_t)n;
    }
    if (fd >= 0) close(fd);
}

void sherd_disk_walk_fini(struct sherd_disk_walk *w)
{
    if (w->job.is_busy) return;
    sherd_disk_buffer_fini(&w->window);
    w->window_start = w->window_end = 0;
}

void sherd_disk_walk_begin(struct sherd_disk_walk *w, uint64_t segment, uint64_t at, uint64_t end)
{
    SHERD_ASSERT(!w->job.is_busy);
    w->job.run = read_window;
    w->segment = segment;
    w->at = at;
    w->end = end;
    w->has_gap = w->has_read_error = false;
    w->window_start = w->window_end = 0;
}

/* Brings so many bytes from `at` on into the window. */
static int cover(struct sherd_disk_walk *w, size_t size)
{
    if (w->job.is_busy) return -EINPROGRESS;
    if (w->at < w->window_start || w->at + size > w->window_end) {
        bool has_leapt = w->window_end != 0 && w->at > w->window_end + GLANCE_BYTES;
        size_t usual = has_leapt ? GLANCE_BYTES : WINDOW_BYTES;
        size_t wanted = MIN(MAX(size, usual), w->end - w->at);

        w->window.size = w->window_start = w->window_end = 0;
        if (sherd_disk_buffer_reserve(&w->window, wanted) < 0) return -ENOMEM;
        w->window_start = w->at;
        w->window_end = w->at + wanted;
        if (w->workers) {
            sherd_disk_workers_submit(w->workers, SHERD_DISK_UPKEEP, &w->job);
            return -EINPROGRESS;
        }
        read_window(&w->job);
    }
    if (w->at + size <= w->window_start + w->window.size) return 0;
    if (w->result == -EMFILE || w->result == -ENFILE || w->result == -ENOMEM) {
        w->window_end = 0;
        return -ENOMEM;
    }
    w->has_gap = true;
    w->has_read_error |= w->result < 0;
    return -EIO;
}

int sherd_disk_walk_peek(struct sherd_disk_walk *w, struct sherd_disk_item *out)
{
    while (w->at + SHERD_DISK_HEADER_BYTES <= w->end) {
        int rc = cover(w, SHERD_DISK_HEADER_BYTES);

        if (rc == -EIO) {
            w->at = w->result < 0 ? w->window_end : w->end; /* or else the file ends here */
            continue;
        }
        if (rc < 0) return rc;
        if (sherd_disk_item_parse(w->window.data + (w->at - w->window_start), w->at,
                                  w->folder->identity, out) &&
            sherd_disk_item_end(out) <= w->end)
            return 1;
        w->has_gap = true;
        w->at++;
    }
    w->has_gap |= w->at < w->end;
    return w->job.is_busy ? -EINPROGRESS : 0;
}

int sherd_disk_walk_body(struct sherd_disk_walk *w, const struct sherd_disk_item *item,
                         struct sherd_bytes *out)
{
    SHERD_ASSERT(item->address == w->at);

    int rc = cover(w, SHERD_DISK_HEADER_BYTES + item->size);

    if (rc == 0)
        *out = (struct sherd_bytes){
            w->window.data + (w->at - w->window_start) + SHERD_DISK_HEADER_BYTES, item->size};
    return rc;
}
