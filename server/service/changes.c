#include "server/service/changes.h"

#include <bsd/stdlib.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "coord/base/assert.h"
#include "coord/base/bytes.h"
#include "coord/map/namespace.h"

enum {
    HALF_BYTES = SHERD_CHANGES_BYTES / 2,
    KEPT_MS = 30000,       /* after the last one asked */
    LOOKED_AT = 256 << 10, /* bytes for one page: bounds the turn */
};

void sherd_changes_fini(struct sherd_changes *c)
{
    free(c->half[0].data);
    free(c->half[1].data);
    *c = (struct sherd_changes){0};
}

/* Positions of another time, or of another life of this node, are none of these. */
static uint64_t new_position(void)
{
    return UINT64_C(1) << 62 | ((uint64_t)arc4random() << 30 | arc4random() >> 2);
}

static int begin(struct sherd_changes *c)
{
    for (unsigned i = 0; i < 2; i++) {
        c->half[i] = (struct sherd_writer_buffer){malloc(HALF_BYTES), 0, HALF_BYTES};
        if (!c->half[i].data) {
            sherd_changes_fini(c);
            return -ENOMEM;
        }
    }
    c->end = new_position();
    return 0;
}

void sherd_changes_reset(struct sherd_changes *c)
{
    if (c->end == 0) return;
    c->half[0].size = c->half[1].size = 0;
    c->end = new_position();
}

void sherd_changes_tick(struct sherd_changes *c, uint64_t now_ms)
{
    if (c->end != 0 && now_ms - c->asked_ms > KEPT_MS) sherd_changes_fini(c);
}

void sherd_changes_add(struct sherd_changes *c, struct sherd_bytes key,
                       const struct sherd_entry *entries, uint8_t count)
{
    size_t before = c->half[0].size;

    if (sherd_wire_put_item(&c->half[0], key, entries, count) < 0) {
        struct sherd_writer_buffer full = c->half[0];
        c->half[0] = c->half[1];
        c->half[1] = full;
        memcpy(c->item_at[1], c->item_at[0], sizeof(c->item_at[0]));
        c->half[0].size = before = 0;
        if (sherd_wire_put_item(&c->half[0], key, entries, count) < 0) SHERD_ASSERT(false);
    }
    for (size_t block = howmany(before, SHERD_CHANGES_BLOCK_BYTES);
         block * SHERD_CHANGES_BLOCK_BYTES < c->half[0].size; block++)
        c->item_at[0][block] = (uint32_t)before;
    c->end += c->half[0].size - before;
}

/* The sender chooses the position. Read from the middle of an item, other bytes could pass for a
 * long key that it may see, and that key would contain the foreign items behind it. */
static bool begins_item(const struct sherd_changes *c, unsigned half, size_t offset)
{
    const struct sherd_bytes body = {c->half[half].data, c->half[half].size};
    struct sherd_entry entries[SHERD_ENTRIES_MAX];
    struct sherd_bytes key;
    uint8_t count = 0;
    size_t at = c->item_at[half][offset / SHERD_CHANGES_BLOCK_BYTES];

    while (at < offset)
        if (sherd_wire_next_item(body, &at, &key, entries, &count) < 0) return false;
    return at == offset;
}

/* Which keys a page is to have. */
struct filter {
    struct sherd_bytes prefix;
    const struct sherd_rights *rights;
};

/* With an empty one, what is sherd's own and what is in other namespaces is not meant. No watch
 * sees a reserved key. */
static bool is_wanted(struct sherd_bytes key, const struct filter *filter)
{
    if (!sherd_rights_may_see(filter->rights, key) || sherd_key_is_reserved(key)) return false;
    if (filter->prefix.size == 0) return *(const uint8_t *)key.data != SHERD_OWN_KEY;
    return sherd_bytes_has_prefix(key, filter->prefix);
}

/* Copies what is wanted of the items from *at on, which it moves to where it stopped. False: no
 * item begins there. */
static bool copy_items(const struct sherd_writer_buffer *half, size_t *at,
                       const struct filter *filter, size_t *looked_at,
                       struct sherd_writer_buffer *page)
{
    const struct sherd_bytes body = {half->data, half->size};
    struct sherd_entry entries[SHERD_ENTRIES_MAX];
    struct sherd_bytes key;
    uint8_t count = 0;

    while (*at < half->size && *looked_at < LOOKED_AT) {
        size_t next = *at;
        if (sherd_wire_next_item(body, &next, &key, entries, &count) < 0) return false;
        if (is_wanted(key, filter)) {
            if (page->size + (next - *at) > page->capacity) break;
            memcpy(page->data + page->size, half->data + *at, next - *at);
            page->size += next - *at;
        }
        *looked_at += next - *at;
        *at = next;
    }
    return true;
}

/* The same from a position on, in both halves. */
static bool copy_from(const struct sherd_changes *c, uint64_t *next, const struct filter *filter,
                      struct sherd_writer_buffer *page)
{
    uint64_t begin = c->end - c->half[0].size - c->half[1].size;
    size_t looked_at = 0;

    for (unsigned i = 2; i-- > 0; begin += c->half[i].size) {
        size_t at = (size_t)(*next - begin);
        if (*next - begin >= c->half[i].size) continue; /* behind it */
        if (!begins_item(c, i, at) || !copy_items(&c->half[i], &at, filter, &looked_at, page))
            return false;
        *next = begin + at;
        if (at < c->half[i].size) break;
    }
    return true;
}

int sherd_changes_list(struct sherd_changes *c, uint64_t since, struct sherd_bytes prefix,
                       const struct sherd_rights *rights, uint32_t limit, uint64_t now_ms,
                       struct sherd_writer_buffer *page)
{
    const struct filter filter = {prefix, rights};
    int rc = c->end == 0 ? begin(c) : 0;
    uint64_t kept = c->half[0].size + c->half[1].size, next = since;
    size_t capacity = page->capacity;

    if (rc < 0) return rc;
    c->asked_ms = now_ms;
    page->size = SHERD_CHANGES_HEAD;
    if (page->capacity > SHERD_CHANGES_HEAD + (size_t)limit)
        page->capacity = SHERD_CHANGES_HEAD + (size_t)limit;
    if (since > c->end || c->end - since > kept || !copy_from(c, &next, &filter, page)) {
        since = next = c->end; /* it is of another time, or was never one of ours */
        page->size = SHERD_CHANGES_HEAD;
    }
    page->capacity = capacity;
    sherd_bytes_put_u64(sherd_bytes_put_u64(page->data, since), next);
    return next == c->end;
}
