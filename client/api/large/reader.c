/* reader.c - the reader of sherd/blob.h.
 *
 * A piece that has failed is asked for again only while the owner waits, and therefore polls. */
#include <stdlib.h>
#include <sys/param.h>

#include "client/api/large/lease.h"
#include "client/api/large/piece_read.h"
#include "client/api/large/transfer.h"
#include "coord/base/assert.h"
#include "coord/base/prefetch.h"

enum { SMALL_BYTES = 128 << 10 }; /* so much of a piece is not worth the way to another thread */

enum part_state : uint8_t { READING, CARRIED, ENDED };

/* What is wanted of one piece. */
struct part {
    struct sherd_piece_job job;
    struct sherd_blob_reader *reader; /* null: it was dropped while another thread had it */
    STAILQ_ENTRY(part) link;
    uint64_t start, end;
    size_t span; /* the position was last in this span of the read, which starts here: */
    uint64_t span_start;
    unsigned attempts;
    enum part_state state;
    struct sherd_piece_read read;
};

struct sherd_blob_reader {
    struct sherd_client *client;
    struct sherd_blob_source source; /* without the lease's key */
    uint64_t at, end;
    STAILQ_HEAD(, part) parts; /* they follow each other without a gap, up to `asked` */
    unsigned count;
    uint64_t asked;
    struct sherd_window window;
    bool is_awaited;
    struct sherd_read_lease *lease;
};

/* ---- parts ---- */

static void free_part(struct part *part)
{
    sherd_piece_read_fini(&part->read);
    free(part);
}

static void drop_first(struct sherd_blob_reader *r)
{
    struct part *part = STAILQ_FIRST(&r->parts);

    STAILQ_REMOVE_HEAD(&r->parts, link);
    r->count--;
    part->reader = nullptr;
    if (part->state == READING) sherd_piece_read_cancel(&part->read);
    if (part->state != CARRIED) free_part(part);
}

static void drop_all(struct sherd_blob_reader *r)
{
    while (r->count > 0)
        drop_first(r);
}

static void on_read(struct sherd_piece_read *read)
{
    const struct part *part = read->context;

    part->job.leave(part->job.trip);
}

static void read_part(struct sherd_piece_job *job, struct sherd_client *client)
{
    struct part *part = (struct part *)job;

    if (sherd_piece_read_submit(client, &part->read) == 0) return;
    part->read.outcome = SHERD_NO_MEMORY;
    job->leave(job->trip);
}

static void on_part(struct sherd_piece_job *job)
{
    struct part *part = (struct part *)job;
    struct sherd_blob_reader *r = part->reader;

    part->state = ENDED;
    if (!r) {
        free_part(part);
    } else if (r->is_awaited && part == STAILQ_FIRST(&r->parts)) {
        r->is_awaited = false;
        r->source.wake(r->source.context);
    }
}

static void fetch(struct sherd_blob_reader *r, struct part *part)
{
    bool is_bulky = part->read.site.is_plain || part->read.length > SMALL_BYTES;

    sherd_piece_read_fini(&part->read);
    part->job = (struct sherd_piece_job){.ns = r->source.ns, .run = read_part, .done = on_part};
    part->state = READING;
    if (sherd_piece_job_start(&part->job, r->client, is_bulky || part->attempts > 0))
        part->state = CARRIED;
}

static bool ask_next(struct sherd_blob_reader *r)
{
    struct part *part = calloc(1, sizeof(*part));

    if (!part) return false;

    struct sherd_piece_read *read = &part->read;

    r->source.locate(r->source.context, r->asked, &read->site);
    part->reader = r;
    part->start = part->span_start = r->asked;
    part->end = r->asked = MIN(read->site.start + read->site.size, r->end);
    read->ns = r->source.ns;
    read->first = part->start - read->site.start;
    read->length = part->end - part->start;
    read->timeout_ms = r->source.timeout_ms;
    read->done = on_read;
    read->context = part;
    STAILQ_INSERT_TAIL(&r->parts, part, link);
    r->count++;
    fetch(r, part);
    return true;
}

/* Drops what lies outside the window that begins at the position, and asks for the rest of that. */
static struct part *follow_position(struct sherd_blob_reader *r)
{
    while (r->count > 0 && STAILQ_FIRST(&r->parts)->end <= r->at)
        drop_first(r);
    if (r->count > 0 && STAILQ_FIRST(&r->parts)->start > r->at) drop_all(r);
    if (r->count == 0) r->asked = r->at;
    while (r->asked < r->end && r->count < sherd_window_size(&r->window) && ask_next(r)) {
    }
    return STAILQ_FIRST(&r->parts);
}

/* The bytes from the position to the end of its span. */
static struct sherd_bytes bytes_of(const struct sherd_blob_reader *r, struct part *part)
{
    const struct sherd_bytes *spans = part->read.spans;

    if (r->at < part->span_start) {
        part->span = 0;
        part->span_start = part->start;
    }
    for (; r->at >= part->span_start + spans[part->span].size; part->span++)
        part->span_start += spans[part->span].size;

    size_t within = r->at - part->span_start;

    return (struct sherd_bytes){(const uint8_t *)spans[part->span].data + within,
                                MIN(spans[part->span].size - within, r->end - r->at)};
}

/* ---- the public functions ---- */

struct sherd_blob_reader *sherd_blob_reader_new(struct sherd_client *c,
                                                const struct sherd_blob_source *source)
{
    struct sherd_blob_reader *r = calloc(1, sizeof(*r));

    if (!r) return nullptr;
    r->client = c;
    r->source = *source;
    r->source.lease_key = (struct sherd_bytes){};
    STAILQ_INIT(&r->parts);
    if (source->lease_key.size == 0) return r;
    r->lease = sherd_read_lease_new(c, source->ns, source->lease_key);
    if (r->lease) return r;
    free(r);
    return nullptr;
}

void sherd_blob_reader_free(struct sherd_blob_reader *r)
{
    if (!r) return;
    drop_all(r);
    sherd_window_fini(&r->window);
    sherd_read_lease_free(r->lease);
    free(r);
}

void sherd_blob_reader_aim(struct sherd_blob_reader *r, uint64_t at, uint64_t end)
{
    r->at = at;
    r->end = end;
}

enum sherd_outcome sherd_blob_reader_peek(struct sherd_blob_reader *r, struct sherd_bytes *out)
{
    bool was_awaited = r->is_awaited;

    SHERD_ASSERT(r->at < r->end);
    *out = (struct sherd_bytes){};
    r->is_awaited = false;
    sherd_blob_reader_renew(r);

    struct part *part = follow_position(r);

    if (!part) return SHERD_NO_MEMORY;
    if (part->state == ENDED && sherd_piece_may_retry(part->read.outcome, part->attempts + 1)) {
        part->attempts++;
        fetch(r, part);
    }
    if (part->state != ENDED) {
        if (!was_awaited && r->asked < r->end) sherd_window_widen(&r->window, r->client);
        r->is_awaited = true;
        return SHERD_OK;
    }

    enum sherd_outcome outcome = part->read.outcome;

    if (outcome == SHERD_OK)
        *out = bytes_of(r, part);
    else
        drop_all(r);
    return outcome;
}

void sherd_blob_reader_skip(struct sherd_blob_reader *r, size_t size)
{
    r->at += size;
    r->is_awaited = false;
    (void)follow_position(r);
}

size_t sherd_blob_reader_copy(struct sherd_blob_reader *r, void *out, size_t size)
{
    size_t done = 0;

    while (done < size && r->at < r->end) {
        struct part *part = STAILQ_FIRST(&r->parts);

        if (!part || part->state != ENDED || part->read.outcome != SHERD_OK ||
            r->at < part->start || r->at >= part->end)
            break;

        struct sherd_bytes next = bytes_of(r, part);

        next.size = MIN(next.size, size - done);
        sherd_copy_uncached((uint8_t *)out + done, next.data, next.size);
        sherd_blob_reader_skip(r, next.size);
        done += next.size;
    }
    return done;
}

size_t sherd_blob_reader_spans(const struct sherd_blob_reader *r, const struct sherd_bytes **out)
{
    const struct part *part = STAILQ_FIRST(&r->parts);

    if (part->start != r->at || part->end != r->end) return 0;
    *out = part->read.spans;
    return part->read.span_count;
}

void sherd_blob_reader_renew(struct sherd_blob_reader *r)
{
    if (r->lease) sherd_read_lease_renew(r->lease);
}
