#include "server/access/connections.h"

#include <sherd/users.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/socket.h>

#include "coord/base/limits.h"

/* The states of `holder`. Every tag has the bit TAGGED. */
enum : uint32_t { CLOSED, SILENT, SUSPECT, ENDED, TAGGED };

static constexpr uint64_t check_ms = 1000;

struct tags {
    size_t count;
    uint32_t list[SHERD_USERS_MAX];
};

/* Keys are random. Two with one tag can only keep a connection open, whose requests are denied. */
static uint32_t tag_of(const uint8_t *key)
{
    uint32_t tag;

    memcpy(&tag, key, sizeof(tag));
    return tag | TAGGED;
}

static struct sherd_connection *find(struct sherd_connections *all, int fd)
{
    if (fd < 0 || fd >= SHERD_CONNECTIONS_MAX) return nullptr;
    return atomic_load(&all->items[fd].holder) != CLOSED ? &all->items[fd] : nullptr;
}

void sherd_connections_add(struct sherd_connections *all, int fd)
{
    if (fd >= SHERD_CONNECTIONS_MAX) return;
    pthread_mutex_lock(&all->lock);
    atomic_store(&all->items[fd].pending_bytes, 0);
    atomic_store(&all->items[fd].holder, SILENT);
    all->end = MAX(all->end, fd + 1);
    pthread_mutex_unlock(&all->lock);
}

void sherd_connections_note_closed(struct sherd_connections *all, int fd)
{
    struct sherd_connection *c = find(all, fd);

    if (!c) return;
    pthread_mutex_lock(&all->lock);
    atomic_store(&c->holder, CLOSED);
    pthread_mutex_unlock(&all->lock);
}

bool sherd_connections_note_received(struct sherd_connections *all, int fd, size_t size)
{
    struct sherd_connection *c = find(all, fd);

    return !c ||
           atomic_fetch_add(&c->pending_bytes, (uint32_t)size) + size <= SHERD_MESSAGE_BYTES_MAX;
}

/* The message may be of an earlier connection with this descriptor. The next one corrects that. */
void sherd_connections_note_message(struct sherd_connections *all, int fd,
                                    const uint8_t key[static SHERD_CURVE_KEY_SIZE], bool is_known)
{
    struct sherd_connection *c = find(all, fd);

    if (!c) return;
    atomic_store_explicit(&c->pending_bytes, 0, memory_order_relaxed);

    uint32_t holder = atomic_load(&c->holder);
    if (is_known && holder != CLOSED && holder != ENDED && holder != tag_of(key))
        atomic_compare_exchange_strong(&c->holder, &holder, tag_of(key));
    if (!is_known && holder == SILENT) atomic_store(&all->is_outdated, true);
}

static void add_tag(void *context, const struct sherd_user *user)
{
    struct tags *tags = context;

    tags->list[tags->count++] = tag_of(user->public_key);
}

static int compare_tags(const void *a, const void *b)
{
    uint32_t x = *(const uint32_t *)a, y = *(const uint32_t *)b;

    return (x > y) - (x < y);
}

static bool has_tag(const struct tags *tags, uint32_t tag)
{
    return bsearch(&tag, tags->list, tags->count, sizeof(tag), compare_tags) != nullptr;
}

void sherd_connections_end_revoked(struct sherd_connections *all, struct sherd_users *users,
                                   uint64_t now_ms)
{
    if (now_ms < all->due_ms) return;

    uint64_t generation = sherd_users_generation(users);
    bool has_changed = atomic_exchange(&all->is_outdated, false) || generation != all->generation;

    if (!has_changed && !all->has_suspects) return;
    all->due_ms = now_ms + check_ms;
    all->generation = generation;
    all->has_suspects = false;

    /* With the lock, no connection is added whose user is newer than these tags. */
    struct tags valid = {};
    pthread_mutex_lock(&all->lock);
    sherd_users_each_key(users, add_tag, &valid);
    qsort(valid.list, valid.count, sizeof(valid.list[0]), compare_tags);
    for (int fd = 0; fd < all->end; fd++) {
        _Atomic uint32_t *at = &all->items[fd].holder;
        uint32_t holder = atomic_load(at);

        if (holder == SUSPECT) {
            /* libzmq sees the end, and closes the descriptor. */
            if (atomic_compare_exchange_strong(at, &holder, ENDED)) shutdown(fd, SHUT_RDWR);
        } else if (holder == SILENT ? has_changed : (holder & TAGGED) && !has_tag(&valid, holder)) {
            all->has_suspects |= atomic_compare_exchange_strong(at, &holder, SUSPECT);
        }
    }
    pthread_mutex_unlock(&all->lock);
}
