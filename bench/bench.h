/* bench.h - what every command of sherd-bench shares: options, clock, reports.
 *
 * A command's run() returns the exit code of the process. Whoever finds a mistake reports it in one
 * line on stderr and returns the code; callers only pass it on. Rates are decimal: 1 MB = 10^6. */
#ifndef SHERD_BENCH_BENCH_H
#define SHERD_BENCH_BENCH_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define LEN(array) (sizeof(array) / sizeof((array)[0]))

enum bench_exit {
    BENCH_OK = 0,
    BENCH_FAILED = 1, /* operations failed, data was wrong, or a rebuild did not end */
    BENCH_USAGE = 2,
    BENCH_ENVIRONMENT = 6, /* no cluster, no memory, no `sherd` executable */
};

enum {
    BENCH_FAULTS_MAX = 16,
    BENCH_PROPERTIES_MAX = 32, /* of -P, and of -p */
    BENCH_CLIENTS_MAX = 1024,
    BENCH_TARGET_MAX = 10000000,
    BENCH_DAY_S = 24 * 60 * 60,
    BENCH_RECORDS_MAX = 1000000000,
    BENCH_RUNS_MAX = 99,
    BENCH_WARMUP_PART = 10, /* of a run comes before it, and is not counted */
};

struct bench_options {
    int argc; /* the command line, from the command's name on */
    char **argv;
    uint64_t given; /* BENCH_TAKES() of what was given */
    bool json, help, set, get, zipf, fill, verify, quorum, coalesce, echo, engines;
    const char *dir, *conf, *ns, *sherd, *code, *credential; /* NULL: not given, as below */
    const char *workload, *wanted, *format, *csv, *with, *endpoint, *bucket, *steps;
    const char *properties[BENCH_PROPERTIES_MAX + 1]; /* files, up to the first NULL */
    const char *settings[BENCH_PROPERTIES_MAX + 1];   /* NAME=VALUE, likewise */
    const char *at[BENCH_FAULTS_MAX], *faults[BENCH_FAULTS_MAX];
    size_t fault_count;
    uint64_t value_size, key_size, records, operations, duration_ms, target;
    uint64_t depth, clients, threads, runs, warmup, seed, timeout_ms;
    uint64_t node, servers, batch, record, answer, rounds, cell_ms, base_port, near_bytes;
    const char *folder; /* the word of a command that takes one */
};

enum bench_option {
    BENCH_JSON,
    BENCH_HELP,
    BENCH_DIR,
    BENCH_CONF,
    BENCH_CREDENTIAL,
    BENCH_NS,
    BENCH_WORKLOAD,
    BENCH_PROPERTIES,
    BENCH_SETTING,
    BENCH_WANTED,
    BENCH_RECORDS,
    BENCH_VALUE,
    BENCH_KEY,
    BENCH_OPERATIONS,
    BENCH_DURATION,
    BENCH_CLIENTS,
    BENCH_THREADS,
    BENCH_DEPTH,
    BENCH_TARGET,
    BENCH_RUNS,
    BENCH_WARMUP,
    BENCH_SEED,
    BENCH_TIMEOUT,
    BENCH_FILL,
    BENCH_VERIFY,
    BENCH_QUORUM,
    BENCH_COALESCE,
    BENCH_NEAR_CACHE,
    BENCH_AT,
    BENCH_FORMAT,
    BENCH_CSV,
    BENCH_WITH,
    BENCH_ENGINES,
    BENCH_BASE_PORT,
    BENCH_SET,
    BENCH_GET,
    BENCH_ZIPF,
    BENCH_NODE,
    BENCH_SHERD,
    BENCH_CODE,
    BENCH_CELL,
    BENCH_SERVERS,
    BENCH_BATCH,
    BENCH_RECORD,
    BENCH_ANSWER,
    BENCH_ROUNDS,
    BENCH_ECHO,
    BENCH_ENDPOINT,
    BENCH_BUCKET,
    BENCH_STEPS,
    BENCH_SIZE,
};

#define BENCH_TAKES(option) (UINT64_C(1) << BENCH_##option)

struct bench_command {
    const char *name, *summary;
    const char *help;  /* what the options' lines cannot say, and examples */
    uint64_t options;  /* BENCH_TAKES() of what it takes besides --json and --help */
    uint64_t runs;     /* unless --runs says so; 0: 5 */
    bool takes_folder; /* and writes there: no --json */
    int (*run)(const struct bench_options *options);
};

extern const struct bench_command bench_load, bench_run, bench_compare, bench_rebuild, bench_held,
    bench_codec, bench_ceiling, bench_simulate, bench_update, bench_suite, bench_report, bench_s3;

/* What it takes in all. */
uint64_t bench_options_of(const struct bench_command *command);

/* Reads the options of `command` from argv[1..]. 0, or an exit code. */
int bench_options_parse(const struct bench_command *command, int argc, char **argv,
                        struct bench_options *out);

/* Whether it was named on the command line. */
bool bench_is_given(const struct bench_options *o, enum bench_option option);

/* The lines of --help for a set of options. */
void bench_options_print(uint64_t options);

/* "250ms", "5s", "2m". False: it is none, or longer than a day. */
bool bench_parse_ms(const char *text, uint64_t *ms);

/* "sherd-bench: ..." on stderr, one line. Returns `code`. */
__attribute__((format(printf, 2, 3))) int bench_fail(int code, const char *format, ...);

uint64_t bench_now_ns(void); /* monotonic */
uint64_t bench_cpu_ns(void); /* processor time of this process, all threads */
void bench_sleep_ms(unsigned ms);

/* GB/s of a step that goes through so many bytes, done again and again for at least so long. */
double bench_gb_s(void (*step)(void *context), void *context, size_t bytes, uint64_t ms);

/* codec.c: what memcpy, CRC-32C and ISA-L do here by themselves. 0, or an exit code. */
int bench_machine_print(const struct bench_options *o);

/* Which of `count` numbers is the median: its index. For an even count the lower middle one. */
size_t bench_median(const double *numbers, size_t count);

/* Here the median of an even count lies between the two in the middle: either would favour a side.
 */
double bench_middle(const double *numbers, size_t count);
double bench_ratio_of_medians(const double *numbers, const double *by, size_t count);

#endif
