#include "client/api/snapshot/key_set.h"

#include <bsd/stdlib.h>
#include <errno.h>
#include <sherd/ecc.h>
#include <sys/param.h>

enum { TABLE_SIZE_MIN = 256 };

static struct sherd_written written_at(const struct sherd_key_set *s, size_t at)
{
    struct sherd_bytes_reader in =
        sherd_bytes_read((struct sherd_bytes){s->bytes + at, s->size - at});

    return sherd_written_take(&in);
}

/* The cell of the key, or the empty one where it belongs. */
static size_t *find(const struct sherd_key_set *s, struct sherd_bytes key)
{
    for (uint64_t i = sherd_hash_key(s->seed, key.data, key.size);; i++) {
        size_t *cell = &s->table[i & (s->table_size - 1)];

        if (*cell == 0) return cell;

        struct sherd_bytes other = written_at(s, *cell - 1).key;

        if (other.size == key.size && sherd_bytes_has_prefix(other, key)) return cell;
    }
}

static int grow_table(struct sherd_key_set *s)
{
    size_t size = MAX(2 * s->table_size, TABLE_SIZE_MIN);
    size_t *table = calloc(size, sizeof(*table));

    if (!table) return -ENOMEM;
    free(s->table);
    s->table = table;
    s->table_size = size;
    arc4random_buf(&s->seed, sizeof(s->seed));
    for (size_t at = 0; at < s->size;) {
        struct sherd_bytes key = written_at(s, at).key;

        *find(s, key) = at + 1;
        at += SHERD_WRITTEN_HEAD_BYTES + key.size;
    }
    return 0;
}

int sherd_key_set_add(struct sherd_key_set *s, struct sherd_written written)
{
    size_t end = s->size + SHERD_WRITTEN_HEAD_BYTES + written.key.size;

    if (2 * s->count >= s->table_size && grow_table(s) < 0) return -ENOMEM;

    size_t *cell = find(s, written.key);

    if (*cell != 0) {
        if (written_at(s, *cell - 1).size < written.size)
            sherd_written_put(s->bytes + *cell - 1, written);
        return 0;
    }
    if (end > s->capacity) {
        uint8_t *bytes = realloc(s->bytes, 2 * end);

        if (!bytes) return -ENOMEM;
        s->bytes = bytes;
        s->capacity = 2 * end;
    }
    sherd_written_put(s->bytes + s->size, written);
    *cell = s->size + 1;
    s->size = end;
    s->count++;
    return 0;
}

void sherd_key_set_clear(struct sherd_key_set *s)
{
    free(s->bytes);
    free(s->table);
    *s = (struct sherd_key_set){0};
}
