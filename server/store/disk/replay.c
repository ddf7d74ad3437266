#include "server/store/disk/replay.h"

#include <fcntl.h>
#include <sherd/ecc.h>
#include <unistd.h>

#include "client/base/log.h"
#include "server/common/bits.h"

struct file {
    uint64_t start, end;
};

struct replay {
    struct sherd_disk_state *state;
    struct sherd_disk_scrub *scrub;
    struct sherd_disk_buffer files;
    struct sherd_disk_walk walk;
    struct sherd_disk_buffer changes, next_changes;

    /* The last commit that was found. It is applied when the next one is, or its shards fit. */
    bool has_commit, follows_loss;
    struct sherd_disk_commit commit;
    struct sherd_disk_item item;
    uint64_t segment;
    uint64_t end; /* where the next group must begin */

    uint8_t lost[SHERD_PARTITIONS / 8]; /* partitions that lack a commit, until they are dropped */
    bool has_lost_order;
};

static int add_file(void *context, uint64_t start, uint64_t size)
{
    struct sherd_disk_buffer *files = context;

    if (sherd_disk_buffer_reserve(files, sizeof(struct file)) < 0) return -ENOMEM;
    *(struct file *)(files->data + files->size) = (struct file){start, start + size};
    files->size += sizeof(struct file);
    return 0;
}

static int compare_files(const void *a, const void *b)
{
    const struct file *x = a, *y = b;

    return (x->start > y->start) - (x->start < y->start);
}

static const struct file *find_file(const struct replay *r, uint64_t start)
{
    return bsearch(&(struct file){start, 0}, r->files.data, r->files.size / sizeof(struct file),
                   sizeof(struct file), compare_files);
}

/* Adds a group that ends at `end` to its segment, which may be a new one. */
static int extend(struct sherd_disk_segments *segments, uint64_t segment, uint64_t end)
{
    const struct sherd_disk_segment *last = sherd_disk_segments_last(segments);

    if (segment != last->start)
        return segment == last->end ? sherd_disk_segments_add(segments, segment, end) : -EUCLEAN;
    sherd_disk_segments_last(segments)->end = end;
    return 0;
}

/* The later changes of a partition that lacks one would make the counts of segments wrong. */
static bool is_wanted(struct replay *r, struct sherd_bytes key)
{
    enum sherd_disk_kind kind = sherd_disk_kind_of(key);

    if (kind == SHERD_DISK_PARTITION)
        sherd_put_bit(r->lost, sherd_disk_name_of(key).partition, false);
    return kind != SHERD_DISK_RECORDS || !sherd_bit(r->lost, sherd_disk_name_of(key).partition);
}

static int apply_commit(struct replay *r)
{
    const struct sherd_bytes changes = sherd_disk_buffer_view(&r->changes);
    struct sherd_bytes_reader in = sherd_bytes_read(changes);
    struct sherd_disk_change change;
    int rc = extend(&r->state->totals.segments, r->segment, sherd_disk_item_end(&r->item));

    while (rc == 0 && (rc = sherd_disk_change_take(&in, &change)) == 1)
        rc = is_wanted(r, change.key) ? sherd_disk_state_apply(r->state, &change) : 0;
    sherd_disk_trace_make(&r->state->log.trace, r->commit.start, changes);
    return rc;
}

/* The group from r->end up to `end` has lost its commit. */
static int pass_lost_group(struct replay *r, uint64_t end)
{
    struct sherd_disk_totals *totals = &r->state->totals;
    struct sherd_disk_trace *trace = &r->state->log.trace;

    if (!sherd_disk_trace_find(sherd_disk_buffer_view(&r->next_changes), r->end, trace))
        return -EUCLEAN;
    log_warn("a commit in %s is damaged: look at the disk", r->state->folder.path);
    r->has_lost_order |= trace->has_ordered;
    for (uint16_t p = 0; p < SHERD_PARTITIONS; p++) {
        if (!sherd_bit(trace->partitions, p)) continue;
        sherd_put_bit(r->lost, p, true);
        sherd_disk_totals_mark_damaged(totals, p);
    }
    return extend(
        &totals->segments,
        find_file(r, r->end) ? r->end : sherd_disk_segments_last(&totals->segments)->start, end);
}

static int take_commit(struct replay *r, const struct sherd_disk_item *item)
{
    struct sherd_disk_commit commit;
    struct sherd_bytes body;
    int rc = sherd_disk_walk_body(&r->walk, item, &body);

    if (rc >= 0) rc = sherd_disk_commit_unpack(item, body, &commit, &r->next_changes);
    if (rc < 0) return rc == -ENOMEM ? rc : 0;
    if (commit.start < r->end) return 0; /* of a group that failed, and was written over */
    if (r->has_commit) rc = apply_commit(r);
    r->follows_loss = commit.start > r->end;
    if (rc == 0 && r->follows_loss) rc = pass_lost_group(r, commit.start);
    if (rc < 0) return rc;
    if (r->walk.has_gap) sherd_disk_scrub_suspect(r->scrub, commit.start, item->address);

    struct sherd_disk_buffer spare = r->changes;

    r->changes = r->next_changes;
    r->next_changes = spare;
    r->has_commit = true;
    r->commit = commit;
    r->item = *item;
    r->segment = r->walk.segment;
    r->end = sherd_disk_item_end(item);
    r->walk.has_gap = false;
    return 0;
}

/* What a killed process has written may be in the page cache alone, and is now built upon. */
static int sync_segment(const struct sherd_disk_folder *folder, uint64_t start)
{
    int fd = sherd_disk_folder_open_segment(folder, start, O_RDONLY);

    if (fd < 0) return fd;

    int rc = fdatasync(fd) < 0 && errno != ENOSPC ? -errno : 0;

    close(fd);
    return rc;
}

static int replay_file(struct replay *r, struct file file)
{
    struct sherd_disk_item item;
    int rc;

    sherd_disk_walk_begin(&r->walk, file.start, MAX(file.start, r->end), file.end);
    while ((rc = sherd_disk_walk_peek(&r->walk, &item)) == 1) {
        if (item.partition == SHERD_DISK_COMMIT_MARK && (rc = take_commit(r, &item)) < 0) break;
        r->walk.at = sherd_disk_item_end(&item);
    }
    return r->walk.has_read_error ? -EIO : rc;
}

static int apply_last_commit(struct replay *r)
{
    size_t size = r->item.address - r->commit.start;
    int fd = sherd_disk_folder_open_segment(&r->state->folder, r->segment, O_RDONLY);
    uint8_t *shards = malloc(size + 1);
    int rc = fd < 0 ? fd : !shards ? -ENOMEM : 0;

    if (rc == 0) rc = sherd_disk_read_at(fd, shards, size, r->commit.start - r->segment);
    /* Without it, the notes of a lost group before it would be gone. */
    if (rc == 0 && (r->follows_loss || sherd_crc32c(shards, size) == r->commit.crc))
        rc = apply_commit(r);
    free(shards);
    if (fd >= 0) close(fd);
    return rc;
}

/* A file may have been copied here a moment ago, so each is synced. */
static int check_listed(struct replay *r)
{
    const struct sherd_disk_segments *segments = &r->state->totals.segments;
    int rc = 0;

    for (const struct sherd_disk_segment *s = segments->list;
         rc == 0 && s < segments->list + segments->count; s++) {
        const struct file *file = find_file(r, s->start);

        if (s->live_bytes != 0 && (!file || file->end < s->end))
            sherd_disk_scrub_suspect(r->scrub, file ? file->start : s->start, s->end);
        if (file) rc = sync_segment(&r->state->folder, s->start);
    }
    return rc;
}

int sherd_disk_replay(struct sherd_disk_state *s, struct sherd_disk_scrub *scrub,
                      bool *has_lost_order)
{
    const struct sherd_disk_segment last = *sherd_disk_segments_last(&s->totals.segments);
    struct replay r = {.state = s, .scrub = scrub, .walk.folder = &s->folder, .end = last.end};
    int rc = sherd_disk_buffer_reserve(&r.files, 0);

    if (rc == 0) rc = sherd_disk_folder_list_segments(&s->folder, add_file, &r.files);

    struct file *files = (struct file *)r.files.data;
    size_t count = r.files.size / sizeof(*files);

    if (rc == 0) qsort(files, count, sizeof(*files), compare_files);
    for (size_t i = 0; rc == 0 && i < count; i++)
        if (files[i].start >= last.start && files[i].end > r.end) rc = replay_file(&r, files[i]);
    if (rc == 0 && r.has_commit) rc = apply_last_commit(&r);
    if (rc == 0) rc = check_listed(&r);
    *has_lost_order = r.has_lost_order;
    sherd_disk_walk_fini(&r.walk);
    sherd_disk_buffer_fini(&r.files);
    sherd_disk_buffer_fini(&r.changes);
    sherd_disk_buffer_fini(&r.next_changes);
    return rc;
}

static int remove_if_stray(void *context, uint64_t start, uint64_t)
{
    struct sherd_disk_state *s = context;

    if (sherd_disk_segments_from(&s->totals.segments, start)->start == start) return 0;
    return sherd_disk_folder_remove_segment(&s->folder, start);
}

int sherd_disk_remove_strays(struct sherd_disk_state *s)
{
    return sherd_disk_folder_list_segments(&s->folder, remove_if_stray, s);
}
