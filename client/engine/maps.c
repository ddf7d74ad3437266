#include "client/engine/maps.h"

#include <bsd/sys/queue.h>
#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "coord/membership/map_codec.h"

struct sherd_shared_map {
    LIST_ENTRY(sherd_shared_map) entry;
    unsigned refs;
    struct sherd_map *map;
    bool has_earlier_lives;
    size_t size;
    uint8_t encoded[]; /* compared in full, since a server could forge a map with the same hash */
};

static LIST_HEAD(, sherd_shared_map) shared_maps;
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* of the list, and of all `refs` */

static void take_lock(void) { pthread_mutex_lock(&lock); }
static void drop_lock(void) { pthread_mutex_unlock(&lock); }

/* A child must not inherit the lock from a thread that it does not have. */
static void guard_forks(void) { pthread_atfork(take_lock, drop_lock, drop_lock); }

static bool has_earlier_lives(const struct sherd_map *map)
{
    for (uint16_t i = 0; i < map->partition_count; i++) {
        const struct sherd_partition *p = &map->partitions[i];

        for (uint32_t rest = sherd_partition_holders(p); rest != 0; rest &= rest - 1) {
            uint8_t slot = sherd_slots_first(rest);
            uint16_t node = p->node[slot];
            uint64_t life = map->nodes[node].incarnation;

            if (!sherd_map_is_same_life(map, node, p->incarnation[slot], life)) return true;
        }
    }
    return false;
}

static struct sherd_shared_map *find_shared(struct sherd_bytes encoded)
{
    for (struct sherd_shared_map *s = LIST_FIRST(&shared_maps); s; s = LIST_NEXT(s, entry))
        if (s->size == encoded.size && memcmp(s->encoded, encoded.data, s->size) == 0) return s;
    return NULL;
}

static int add_shared(struct sherd_bytes encoded, struct sherd_shared_map **out)
{
    uint16_t partitions = sherd_map_peek_partitions(encoded);
    struct sherd_shared_map *s;
    int rc = -ENOMEM;

    if (partitions == 0) return -EBADMSG;
    s = calloc(1, sizeof(*s) + encoded.size);
    if (!s) return -ENOMEM;
    s->map = malloc(sherd_map_size(partitions));
    if (s->map) rc = sherd_map_decode(encoded, s->map);
    if (rc < 0) {
        free(s->map);
        free(s);
        return rc;
    }
    s->has_earlier_lives = has_earlier_lives(s->map);
    s->size = encoded.size;
    memcpy(s->encoded, encoded.data, encoded.size);
    LIST_INSERT_HEAD(&shared_maps, s, entry);
    *out = s;
    return 0;
}

/* It decodes under the lock, because all clients of a process get a new map at about the same time,
 * and would otherwise each decode it. */
static int hold_shared(struct sherd_bytes encoded, struct sherd_shared_map **out)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    int rc = 0;

    pthread_once(&once, guard_forks);
    take_lock();
    *out = find_shared(encoded);
    if (!*out) rc = add_shared(encoded, out);
    if (rc == 0) (*out)->refs++;
    drop_lock();
    return rc;
}

static void release_shared(struct sherd_shared_map *s)
{
    bool is_last;

    take_lock();
    is_last = --s->refs == 0;
    if (is_last) LIST_REMOVE(s, entry);
    drop_lock();
    if (!is_last) return;
    free(s->map);
    free(s);
}

int sherd_map_ref_decode(struct sherd_bytes encoded, struct sherd_map_ref **out)
{
    struct sherd_map_ref *ref;
    int rc;

    if (encoded.size == 0) return -EBADMSG;
    ref = calloc(1, sizeof(*ref));
    if (!ref) return -ENOMEM;
    rc = hold_shared(encoded, &ref->shared);
    if (rc < 0) {
        free(ref);
        return rc;
    }
    ref->holders = 1;
    ref->map = ref->shared->map;
    ref->hash = sherd_map_hash(encoded);
    ref->has_earlier_lives = ref->shared->has_earlier_lives;
    *out = ref;
    return 0;
}

struct sherd_map_ref *sherd_map_ref_hold(struct sherd_map_ref *ref)
{
    ref->holders++;
    return ref;
}

void sherd_map_ref_release(struct sherd_map_ref *ref)
{
    if (!ref || --ref->holders > 0) return;
    release_shared(ref->shared);
    free(ref);
}
