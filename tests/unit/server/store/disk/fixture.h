/* fixture.h - a store on disk in a folder of its own, and a clock that tests can put forward. The
 * functions assert. */
#ifndef SHERD_TESTS_UNIT_SERVER_STORE_DISK_FIXTURE_H
#define SHERD_TESTS_UNIT_SERVER_STORE_DISK_FIXTURE_H

#include <errno.h>
#include <glob.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "server/store/disk/engine.h"
#include "tests/unit/server/store/store_content.h"
#include "tests/unit/server/store/store_model.h"

enum { KIB = 1 << 10, MIB = 1 << 20, PATH_SIZE = 256, NUMBERED_PARTITIONS = 16 };

extern struct fixture {
    char parent[64], directory[96]; /* the store's is in the parent */
    struct sherd_store_disk_config config;
    struct sherd_store *store; /* null while it is not open */
    struct sherd_disk_engine *engine;
    uint64_t random;
} f;

/* For cmocka. They do not open the store, but close it. The second one uses a real disk. */
int fixture_set_up(void **state);
int fixture_set_up_on_disk(void **state);
int fixture_tear_down(void **state);

#define TEST(name) cmocka_unit_test_setup_teardown(name, fixture_set_up, fixture_tear_down)

int try_open(void);
void open_store(void);
void close_store(void);

/* Closes it without writing anything more, as a kill would. */
void abandon(struct sherd_store *s);
void kill_store(void);

void sync_store(void);
void checkpoint(void);

/* Lets so many tenths of a second pass, and waits for the upkeep after each. */
void idle(unsigned tenths);

/* Random changes (store_content.h), with a sync after every `sync_every`. */
void change(unsigned count, unsigned sync_every);

struct content read_content(void);
void assert_content(const struct content *expected);

/* Numbered keys, whose shards follow from their numbers. The key lasts until the next call. */
struct sherd_store_key numbered(uint32_t number);
int put_numbered(uint32_t number, size_t shard_size);
void fill(uint32_t from, uint32_t to, size_t shard_size);
void forget_numbered(uint32_t number);
void assert_numbered(uint32_t number, size_t shard_size);

/* The store's files that match a pattern such as "segment-*", for globfree(). */
glob_t files_of(const char *pattern);
uint64_t size_of(const char *path);
uint64_t disk_bytes(const char *pattern);
void flip_bit(const char *path, uint64_t offset);

/* Replaces the folder `to` by a copy of `from`. */
void copy_folder(const char *from, const char *to);

#endif
