/* walk.h - goes through the items of a segment in the order of the disk, reading in large pieces.
 *
 * Bytes that are no item, or that the disk does not give, are passed over and noted as a gap. The
 * functions return -EINPROGRESS while a worker reads for them, unless the walk is patient. */
#ifndef SHERD_SERVER_STORE_DISK_WALK_H
#define SHERD_SERVER_STORE_DISK_WALK_H

#include "server/store/disk/folder.h"
#include "server/store/disk/item.h"
#include "server/store/disk/workers.h"

/* Set the first three, and zero the rest. */
struct sherd_disk_walk {
    struct sherd_disk_job job;
    const struct sherd_disk_folder *folder;
    struct sherd_disk_workers *workers; /* null: it is patient */

    uint64_t segment, at, end;
    bool has_gap, has_read_error;

    /* The window has the bytes that were asked for, as far as the file has them. */
    struct sherd_disk_buffer window;
    uint64_t window_start, window_end;
    int result;
};

/* Frees the window, unless it is being read. The walk may be used again. */
void sherd_disk_walk_fini(struct sherd_disk_walk *w);

/* No read may be running. */
void sherd_disk_walk_begin(struct sherd_disk_walk *w, uint64_t segment, uint64_t at, uint64_t end);

/* Finds the item at `at` or the first behind it. Returns 1, 0 at the end, or -ENOMEM. Set `at` to
 * the item's end to pass it. */
int sherd_disk_walk_peek(struct sherd_disk_walk *w, struct sherd_disk_item *out);

/* Reads the body of that item. Returns -EIO if it is missing or unreadable, which is a gap. */
int sherd_disk_walk_body(struct sherd_disk_walk *w, const struct sherd_disk_item *item,
                         struct sherd_bytes *out);

#endif
