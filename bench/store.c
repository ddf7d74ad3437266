/* store.c - sherd-bench-store: what a sync costs a durable store, and what sharing one saves.
 *
 *   sherd-bench-store [--depth N] [--size BYTES] [--seconds N] [--runs N] [--keys N] [DIRECTORY]
 *
 * Puts new keys into a store in DIRECTORY (the working directory unless given): first with a sync
 * after each, then with one after every N (64). Both on the same disk, in turns; of each the median
 * of the runs counts. With --keys it fills the store with N keys first, and then overwrites
 * random ones. It prints what the files take in the end, and removes the store. */
#include <dirent.h>
#include <errno.h>
#include <getopt.h>
#include <sherd/ecc.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "client/base/clock.h"
#include "server/store/store.h"

enum { SIZE_MAX_BYTES = 1 << 20, RUNS_MAX = 99, MEMORY_FILE_SYSTEM = 0x01021994 };

static struct {
    unsigned depth, size, seconds, runs, keys;
    const char *directory;
} options = {64, 1024, 3, 3, 0, "."};

static uint8_t shard[SIZE_MAX_BYTES];
static uint64_t keys_put;
static volatile sig_atomic_t is_interrupted;

static void interrupt(int signal) { is_interrupted = signal; }

_Noreturn static void stop(const char *what, int rc)
{
    fprintf(stderr, "sherd-bench-store: %s%s%s\n", what, rc < 0 ? ": " : "",
            rc < 0 ? strerror(-rc) : "");
    exit(rc < 0 ? 1 : 2);
}

static unsigned number_of(const char *text, unsigned max)
{
    char *end = NULL;
    unsigned long number = strtoul(text, &end, 10);

    if (*text == '\0' || *end != '\0' || number == 0 || number > max) stop("bad number", 0);
    return (unsigned)number;
}

static void read_options(int argc, char **argv)
{
    static const struct option known[] = {
        {"depth",   required_argument, NULL, 'd'},
        {"size",    required_argument, NULL, 's'},
        {"seconds", required_argument, NULL, 't'},
        {"runs",    required_argument, NULL, 'r'},
        {"keys",    required_argument, NULL, 'k'},
        {NULL,      0,                 NULL, 0  },
    };
    int option;

    while ((option = getopt_long(argc, argv, "", known, NULL)) != -1) {
        switch (option) {
        case 'd': options.depth = number_of(optarg, 1 << 16); break;
        case 's': options.size = number_of(optarg, SIZE_MAX_BYTES); break;
        case 't': options.seconds = number_of(optarg, 3600); break;
        case 'r': options.runs = number_of(optarg, RUNS_MAX); break;
        case 'k': options.keys = number_of(optarg, 1 << 30); break;
        default:
            stop("[--depth N] [--size BYTES] [--seconds N] [--runs N] [--keys N] [DIRECTORY]", 0);
        }
    }
    if (optind < argc) options.directory = argv[optind];
}

/* What a PREPARE does to a key that is new here. An older entry is dropped at once. */
static int put(struct sherd_store *s)
{
    char text[24];
    uint64_t number = keys_put++;

    if (options.keys != 0 && number >= options.keys)
        number = sherd_checksum(&number, sizeof(number)) % options.keys;
    int size = snprintf(text, sizeof(text), "%020llu", (unsigned long long)number);
    uint64_t hash = sherd_checksum(text, (size_t)size);
    struct sherd_store_key key = {
        (uint16_t)(hash % SHERD_DEFAULT_PARTITIONS), hash, {text, (size_t)size}
    };
    struct sherd_change change = {.put = true};
    struct sherd_record record;
    int rc = s->ops->load(s, &key, false, &record);

    if (rc == 0) change.dropped = record.count;
    record.count = 1;
    record.entries[0] = (struct sherd_entry){
        .ballot = {keys_put, 1, 1},
        .version = {keys_put,        1,  1},
        .has_shard = true,
        .crc = sherd_crc32c(shard, options.size),
        .shard = {shard,       options.size      }
    };
    return rc < 0 ? rc : s->ops->apply(s, &key, &record, &change, NULL);
}

/* Keys a second, `depth` of them to a sync. 0, or negative errno. */
static int measure(struct sherd_store *s, unsigned depth, double *rate)
{
    uint64_t begin_us = sherd_clock_now_us(), now_us = begin_us, before = keys_put;
    int rc = 0;

    while (rc == 0 && now_us - begin_us < options.seconds * UINT64_C(1000000)) {
        for (unsigned i = 0; i < depth && rc == 0; i++)
            rc = put(s);
        if (rc == 0) rc = is_interrupted ? -EINTR : s->ops->sync(s);
        now_us = sherd_clock_now_us();
    }
    *rate = (double)(keys_put - before) * 1e6 / (double)(now_us - begin_us);
    return rc;
}

static int fill(struct sherd_store *s)
{
    int rc = 0;

    while (rc == 0 && keys_put < options.keys) {
        rc = put(s);
        if (rc == 0 && keys_put % options.depth == 0)
            rc = is_interrupted ? -EINTR : s->ops->sync(s);
    }
    return rc;
}

/* The bytes that the files take of the disk, for each byte of the shards. */
static double overhead(struct sherd_store *s, const char *directory)
{
    DIR *folder = opendir(directory);
    struct sherd_store_stats stats;
    struct stat file;
    double bytes = 0;

    for (struct dirent *entry; folder && (entry = readdir(folder));)
        if (fstatat(dirfd(folder), entry->d_name, &file, 0) == 0 && S_ISREG(file.st_mode))
            bytes += (double)file.st_blocks * 512;
    if (folder) closedir(folder);
    s->ops->stats(s, &stats);
    return bytes / (double)stats.shard_bytes;
}

static int compare(const void *a, const void *b)
{
    double x = *(const double *)a, y = *(const double *)b;

    return (x > y) - (x < y);
}

static double median(double *rates)
{
    qsort(rates, options.runs, sizeof(rates[0]), compare);
    return rates[options.runs / 2];
}

int main(int argc, char **argv)
{
    char directory[1024];
    struct sherd_store_disk_config config = {.directory = directory};
    struct sherd_store *s = NULL;
    struct statfs system;
    double alone[RUNS_MAX], shared[RUNS_MAX], one, many, times;
    int rc, removed;

    read_options(argc, argv);
    signal(SIGINT, interrupt);
    signal(SIGTERM, interrupt);
    if (snprintf(directory, sizeof(directory), "%s/sherd-bench-store.%d", options.directory,
                 (int)getpid()) >= (int)sizeof(directory))
        stop("a long path", 0);
    rc = sherd_store_disk_open(&config, &s);
    if (rc < 0) stop(directory, rc);
    if (statfs(directory, &system) == 0 && system.f_type == MEMORY_FILE_SYSTEM)
        puts("note: this is no disk, but memory");
    rc = fill(s);
    for (unsigned i = 0; i < options.runs && rc == 0; i++) {
        rc = measure(s, 1, &alone[i]);
        if (rc == 0) rc = measure(s, options.depth, &shared[i]);
    }
    times = overhead(s, directory);
    s->ops->close(s);
    removed = sherd_store_disk_remove(directory);
    if (rc < 0 || removed < 0) stop(directory, rc < 0 ? rc : removed);
    one = median(alone);
    many = median(shared);
    printf("shards of %u bytes, median of %u runs of %u s\n", options.size, options.runs,
           options.seconds);
    printf("a sync each      %10.0f a second\n", one);
    printf("a sync for %-5u %10.0f a second\n", options.depth, many);
    printf("ratio            %10.1f\n", many / one);
    printf("on disk          %10.3f times the shards (%.2f times the values at 4+2), after %llu "
           "writes\n",
           times, times * 1.5, (unsigned long long)keys_put);
    return 0;
}
