#include "server/service/backups.h"

#include <stdlib.h>
#include <sys/param.h>

#include "coord/wire/pause.h"

enum {
    LOG_BYTES = 8 << 20, /* only the pages that are used take memory */
    PAGE_BYTES = 256 << 10,
    RECENT_KEYS = 1 << 14,
    KEPT_MS = 5 * 60 * 1000, /* a backup does not ask while its output is blocked */
    FLAGS_BYTES = 1,
};

struct sherd_backup_log {
    uint64_t id;
    uint64_t asked_ms, paused_until_ms;
    uint8_t namespaces[(UINT16_MAX + 1) / NBBY]; /* a bit for each number */
    uint32_t recent[RECENT_KEYS];                /* by hash: where a key is in `bytes`; 0: none */
    size_t size;
    uint8_t bytes[]; /* laid out as the body of an answer */
};

static void drop(struct sherd_backups *b, unsigned index)
{
    free(b->logs[index]);
    b->logs[index] = b->logs[--b->count];
}

void sherd_backups_fini(struct sherd_backups *b)
{
    while (b->count > 0)
        drop(b, 0);
}

void sherd_backups_tick(struct sherd_backups *b, uint64_t now_ms)
{
    for (unsigned i = b->count; i-- > 0;)
        if (now_ms - b->logs[i]->asked_ms > KEPT_MS) drop(b, i);
}

static bool covers(const struct sherd_backup_log *log, struct sherd_bytes key)
{
    struct sherd_bytes within = sherd_key_within(key);

    return isset(log->namespaces, sherd_key_namespace(key)) && within.size > 0 &&
           (*(const uint8_t *)within.data != SHERD_OWN_KEY || sherd_key_is_reserved(key));
}

bool sherd_backups_hold_back(const struct sherd_backups *b, const struct sherd_request *r,
                             uint64_t now_ms)
{
    if ((r->flags & (SHERD_ONE_SHOT | SHERD_RECODES)) == SHERD_ONE_SHOT) return false;
    for (unsigned i = 0; i < b->count; i++)
        if (now_ms < b->logs[i]->paused_until_ms && covers(b->logs[i], r->key)) return true;
    return false;
}

static struct sherd_bytes_reader read_from(const struct sherd_backup_log *log, size_t at)
{
    return sherd_bytes_read((struct sherd_bytes){log->bytes + at, log->size - at});
}

/* Returns false if the log is full. */
static bool append(struct sherd_backup_log *log, const struct sherd_request *r)
{
    uint32_t *recent = &log->recent[(r->key_hash >> 32) % RECENT_KEYS];
    const struct sherd_written written = {r->key, r->meta.size};

    if (*recent != 0) {
        struct sherd_bytes_reader in = read_from(log, *recent);
        struct sherd_written before = sherd_written_take(&in);

        if (before.key.size == r->key.size && sherd_bytes_has_prefix(before.key, r->key) &&
            before.size >= written.size)
            return true;
    }
    if (log->size + SHERD_WRITTEN_HEAD_BYTES + r->key.size > LOG_BYTES) return false;
    *recent = (uint32_t)log->size;
    log->size = (size_t)(sherd_written_put(log->bytes + log->size, written) - log->bytes);
    return true;
}

void sherd_backups_note_write(struct sherd_backups *b, const struct sherd_request *r)
{
    for (unsigned i = b->count; i-- > 0;)
        if (covers(b->logs[i], r->key) && !append(b->logs[i], r)) drop(b, i);
}

static unsigned find(const struct sherd_backups *b, uint64_t id)
{
    unsigned index = 0;

    while (index < b->count && b->logs[index]->id != id)
        index++;
    return index;
}

/* The log that was asked for least recently gives way, since its backup has probably died. */
static struct sherd_backup_log *begin(struct sherd_backups *b, uint64_t id,
                                      struct sherd_bytes_reader *namespaces)
{
    struct sherd_backup_log *log = malloc(sizeof(*log) + LOG_BYTES);
    unsigned oldest = 0;

    if (!log) return NULL;
    memset(log, 0, sizeof(*log));
    log->id = id;
    log->size = FLAGS_BYTES;
    while (sherd_bytes_left(namespaces) > 0) {
        uint16_t number = sherd_bytes_take_u16(namespaces);

        log->namespaces[number / NBBY] |= (uint8_t)(1U << number % NBBY);
    }
    for (unsigned i = 1; i < b->count; i++)
        if (b->logs[i]->asked_ms < b->logs[oldest]->asked_ms) oldest = i;
    if (b->count == SHERD_BACKUPS_MAX) drop(b, oldest);
    b->logs[b->count++] = log;
    return log;
}

static bool votes(const struct sherd_backup_log *log, const struct sherd_partitions *partitions)
{
    for (uint16_t i = 0; i < partitions->namespaces.count; i++) {
        const struct sherd_namespace *ns = &partitions->namespaces.list[i];

        if (!isset(log->namespaces, ns->id)) continue;
        for (unsigned at = ns->first; at < ns->first + ns->partitions; at++)
            if (at < partitions->count && partitions->states[at].voter) return true;
    }
    return false;
}

static void hand_out(struct sherd_backup_log *log, const struct sherd_request *r, uint8_t flags,
                     struct sherd_replies *replies, struct sherd_router_reply *reply)
{
    struct sherd_bytes_reader in = read_from(log, FLAGS_BYTES);

    while (sherd_bytes_left(&in) > 0 && in.at - log->bytes < PAGE_BYTES)
        (void)sherd_written_take(&in);

    size_t rest = sherd_bytes_left(&in);
    struct sherd_answer a = {
        .kind = SHERD_RESULT, .body = {log->bytes, log->size - rest}
    };

    log->bytes[0] = (uint8_t)(flags | (rest > 0 ? SHERD_PAUSE_HAS_MORE : 0));
    sherd_replies_add(replies, r, &a, NULL, reply);
    if (log->size == FLAGS_BYTES) return;
    memmove(log->bytes + FLAGS_BYTES, in.at, rest);
    memset(log->recent, 0, sizeof(log->recent));
    log->size = FLAGS_BYTES + rest;
}

void sherd_backups_serve(struct sherd_backups *b, const struct sherd_request *r,
                         const struct sherd_partitions *partitions, uint64_t now_ms,
                         struct sherd_replies *replies, struct sherd_router_reply *reply)
{
    if (r->body.size < SHERD_PAUSE_HEAD_BYTES || (r->body.size - SHERD_PAUSE_HEAD_BYTES) % 2 != 0) {
        sherd_replies_add_small(replies, r, SHERD_NACK, SHERD_REASON_BAD, reply);
        return;
    }

    struct sherd_bytes_reader in = sherd_bytes_read(r->body);
    uint64_t id = sherd_bytes_take_u64(&in);
    uint8_t step = sherd_bytes_take_u8(&in);
    unsigned index = find(b, id);
    struct sherd_backup_log *log = index < b->count ? b->logs[index] : NULL;

    if (log && step != SHERD_PAUSE_TAKE) {
        drop(b, index);
        log = NULL;
    }
    if (step == SHERD_PAUSE_BEGIN) log = begin(b, id, &in);
    if (!log) {
        sherd_replies_add_small(replies, r, step == SHERD_PAUSE_END ? SHERD_ACK : SHERD_NACK,
                                step == SHERD_PAUSE_END ? SHERD_REASON_NONE : SHERD_REASON_MISSING,
                                reply);
        return;
    }
    log->asked_ms = now_ms;
    log->paused_until_ms = now_ms + MIN(r->since, SHERD_PAUSE_LONGEST_MS);
    hand_out(log, r, votes(log, partitions) ? SHERD_PAUSE_VOTES : 0, replies, reply);
}
