#include "server/store/disk/segments.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/resource.h>
#include <unistd.h>

#include "coord/base/assert.h"

void sherd_disk_segment_close(struct sherd_disk_segment *segment)
{
    if (segment->fd >= 0) close(segment->fd);
    segment->fd = -1;
}

void sherd_disk_segments_fini(struct sherd_disk_segments *s)
{
    for (size_t i = 0; i < s->count; i++)
        sherd_disk_segment_close(&s->list[i]);
    free(s->list);
    *s = (struct sherd_disk_segments){};
}

int sherd_disk_segments_add(struct sherd_disk_segments *s, uint64_t start, uint64_t end)
{
    SHERD_ASSERT(start <= end && (s->count == 0 || sherd_disk_segments_last(s)->end <= start));
    if (s->count == s->capacity) {
        size_t capacity = 2 * s->capacity + 16;
        struct sherd_disk_segment *list = reallocarray(s->list, capacity, sizeof(*list));

        if (!list) return -ENOMEM;
        s->list = list;
        s->capacity = capacity;
    }
    s->list[s->count++] =
        (struct sherd_disk_segment){.start = start, .end = end, .first = start, .fd = -1};
    return 0;
}

struct sherd_disk_segment *sherd_disk_segments_from(const struct sherd_disk_segments *s,
                                                    uint64_t address)
{
    size_t low = 0, high = s->count - 1;

    while (low < high) {
        size_t middle = (low + high) / 2;

        if (s->list[middle].end <= address)
            low = middle + 1;
        else
            high = middle;
    }
    return &s->list[low];
}

struct sherd_disk_segment *sherd_disk_segments_find(const struct sherd_disk_segments *s,
                                                    uint64_t address)
{
    struct sherd_disk_segment *segment = sherd_disk_segments_from(s, address);

    return segment->start <= address && address < segment->end ? segment : nullptr;
}

/* Descriptors are numbered from the lowest free one, so a high number shows that few are left. */
static bool is_scarce(int fd)
{
    struct rlimit limit;

    return getrlimit(RLIMIT_NOFILE, &limit) == 0 && (rlim_t)fd > limit.rlim_cur / 2;
}

void sherd_disk_segments_keep_open(struct sherd_disk_segments *s, uint64_t start, int fd)
{
    struct sherd_disk_segment *segment = sherd_disk_segments_find(s, start);

    if (!segment || segment->fd >= 0 || segment->is_doomed || is_scarce(fd)) {
        close(fd);
        return;
    }

    uint64_t *place = &s->opened[s->next_opened++ % SHERD_DISK_DESCRIPTORS];
    struct sherd_disk_segment *oldest = sherd_disk_segments_find(s, *place);

    if (oldest) sherd_disk_segment_close(oldest);
    *place = start;
    segment->fd = fd;
}

void sherd_disk_segments_remove_doomed(struct sherd_disk_segments *s)
{
    size_t kept = 0;

    for (size_t i = 0; i < s->count; i++)
        if (!s->list[i].is_doomed) s->list[kept++] = s->list[i];
    s->count = kept;
}

void sherd_disk_segments_cut(struct sherd_disk_segments *s, uint64_t end)
{
    while (sherd_disk_segments_last(s)->start > end)
        sherd_disk_segment_close(&s->list[--s->count]);
    sherd_disk_segments_last(s)->end = end;
}

uint64_t sherd_disk_segments_bytes(const struct sherd_disk_segments *s)
{
    uint64_t bytes = 0;

    for (size_t i = 0; i < s->count; i++)
        bytes += s->list[i].end - s->list[i].first;
    return bytes;
}
