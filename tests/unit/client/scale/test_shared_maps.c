/* The clients of one process share a decoded map (maps.h). */
#include <errno.h>
#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>

#include <cmocka.h>

#include "client/engine/maps.h"
#include "tests/support/fake_map.h"

enum { PARTITIONS = 64, NODES = 3, THREADS = 3, ROUNDS = 200 };

/* The caller frees *bytes. */
static struct sherd_bytes encode(uint64_t cluster, uint8_t **bytes)
{
    struct sherd_map *map = fake_map(PARTITIONS, NODES);
    struct sherd_bytes encoded;

    map->cluster = cluster;
    encoded = fake_encode(map, bytes);
    free(map);
    return encoded;
}

static struct sherd_map_ref *decode(uint64_t cluster)
{
    struct sherd_map_ref *ref = NULL;
    uint8_t *bytes;

    assert_int_equal(sherd_map_ref_decode(encode(cluster, &bytes), &ref), 0);
    free(bytes);
    return ref;
}

static void only_equal_maps_are_shared_until_the_last_release(void **state)
{
    struct sherd_map_ref *first = decode(1), *other = decode(2), *second = decode(1);

    (void)state;
    assert_ptr_equal(first->map, second->map);
    assert_int_equal(other->map->cluster, 2);
    sherd_map_ref_release(first);
    sherd_map_ref_release(other);
    assert_int_equal(second->map->cluster, 1);
    sherd_map_ref_release(second);
}

static void a_damaged_copy_of_a_shared_map_is_refused(void **state)
{
    struct sherd_map_ref *good = decode(1), *bad = NULL;
    uint8_t *bytes;
    struct sherd_bytes encoded = encode(1, &bytes);

    (void)state;
    bytes[encoded.size / 2] ^= 1;
    assert_int_equal(sherd_map_ref_decode(encoded, &bad), -EBADMSG);
    assert_null(bad);
    sherd_map_ref_release(good);
    free(bytes);
}

/* Returns NULL if a map was wrong. */
static void *use_often(void *encoded)
{
    bool is_right = true;

    for (int i = 0; i < ROUNDS && is_right; i++) {
        struct sherd_map_ref *ref = NULL;

        is_right = sherd_map_ref_decode(*(struct sherd_bytes *)encoded, &ref) == 0 &&
                   ref->map->node_count == NODES;
        sherd_map_ref_release(ref);
    }
    return is_right ? encoded : NULL;
}

static void threads_use_a_map_at_once(void **state)
{
    uint8_t *bytes;
    struct sherd_bytes encoded = encode(1, &bytes);
    pthread_t threads[THREADS];
    void *results[THREADS];

    (void)state;
    for (int i = 0; i < THREADS; i++)
        assert_int_equal(pthread_create(&threads[i], NULL, use_often, &encoded), 0);
    for (int i = 0; i < THREADS; i++)
        pthread_join(threads[i], &results[i]);
    free(bytes);
    for (int i = 0; i < THREADS; i++)
        assert_non_null(results[i]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_equal_maps_are_shared_until_the_last_release),
        cmocka_unit_test(a_damaged_copy_of_a_shared_map_is_refused),
        cmocka_unit_test(threads_use_a_map_at_once),
    };

    return cmocka_run_group_tests_name("shared_maps", tests, NULL, NULL);
}
