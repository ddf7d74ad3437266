/* options.c - the command line: a table of options, shared by all commands. */
#include <sherd/near.h>

#include <bsd/stdlib.h>
#include <getopt.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "bench/bench.h"
#include "bench/values.h"
#include "client/base/conf.h"

/* A TIME needs a unit; a bare number is valid as MILLISECONDS. */
enum kind { FLAG, TEXT, NUMBER, SIZE, TIME, MILLISECONDS, LIST, FAULT };

enum {
    DEPTH_MAX = 65536,
    TIMEOUT_MS_MAX = 600000,
    DAY_MS = BENCH_DAY_S * 1000,
    NODE_MAX = 255,
    SERVERS_MAX = 32,
    BATCH_MAX = 4096,
    CELL_MS_MAX = 600000,
    OBJECT_SIZE_MAX = 1 << 30,
};

#define FIELD(name) offsetof(struct bench_options, name)

/* Formatted by hand: clang-format would align the columns beyond 100. */
/* clang-format off */
static const struct row {
    const char *name;
    enum kind kind;
    size_t field;
    uint64_t min, max;
    const char *argument, *help;
} rows[] = {
    [BENCH_JSON] = {"json", FLAG, FIELD(json), 0, 0, "", "JSON instead of text"},
    [BENCH_HELP] = {"help", FLAG, FIELD(help), 0, 0, "", "this"},
    [BENCH_DIR] = {"dir", TEXT, FIELD(dir), 0, 0, "DIR", "the local cluster that lives in DIR"},
    [BENCH_CONF] = {"conf", TEXT, FIELD(conf), 0, 0, "FILE",
                    "the cluster that FILE describes (default: $SHERD_CONF)"},
    [BENCH_CREDENTIAL] = {"credential", TEXT, FIELD(credential), 0, 0, "FILE",
                          "act as the user of this key file (default: $SHERD_CREDENTIAL)"},
    [BENCH_NS] = {"ns", TEXT, FIELD(ns), 0, 0, "NAME", "the namespace of the keys (default: default)"},
    [BENCH_WORKLOAD] = {"workload", TEXT, FIELD(workload), 0, 0, "NAME",
                        "-w: a, b, c, d, e, f, read or write (default: a; compare: write, read)"},
    [BENCH_PROPERTIES] = {"properties", LIST, FIELD(properties), 0, 0, "FILE",
                          "-P: the workload that FILE describes, as for YCSB; may be repeated"},
    [BENCH_SETTING] = {"property", LIST, FIELD(settings), 0, 0, "N=V",
                       "-p: one property, such as recordcount=5000; may be repeated"},
    [BENCH_WANTED] = {"wanted", TEXT, FIELD(wanted), 0, 0, "HOW",
                      "which records: zipfian, scrambled, uniform, latest or ordered"},
    [BENCH_RECORDS] = {"records", NUMBER, FIELD(records), 1, BENCH_RECORDS_MAX, "N",
                       "that there are (default: 100000; compare --engines: 10000; s3: see below)"},
    [BENCH_VALUE] = {"value", SIZE, FIELD(value_size), 0, SHERD_VALUE_MAX, "SIZE",
                     "of each record (default: 1KiB)"},
    [BENCH_KEY] = {"key", NUMBER, FIELD(key_size), BENCH_KEY_SIZE_MIN, BENCH_KEY_SIZE_MAX, "BYTES",
                   "of each key, 16 to 64 (default: 16)"},
    [BENCH_OPERATIONS] = {"operations", NUMBER, FIELD(operations), 1, BENCH_RECORDS_MAX, "N",
                          "of a run (default: as many as records)"},
    [BENCH_DURATION] = {"duration", TIME, FIELD(duration_ms), 1, DAY_MS, "TIME",
                        "of a run, such as 30s; ends earlier only with --operations"},
    [BENCH_CLIENTS] = {"clients", NUMBER, FIELD(clients), 1, BENCH_CLIENTS_MAX, "N",
                       "threads, each with a client of its own (default: 1)"},
    [BENCH_THREADS] = {"threads", NUMBER, FIELD(threads), 1, BENCH_CLIENTS_MAX, "N",
                       "-threads: as for YCSB, N clients with one operation in flight each"},
    [BENCH_DEPTH] = {"depth", NUMBER, FIELD(depth), 1, DEPTH_MAX, "N",
                     "operations in flight, of each client (default: 64; s3: 16)"},
    [BENCH_TARGET] = {"target", NUMBER, FIELD(target), 0, BENCH_TARGET_MAX, "RATE",
                      "-target: operations a second that arrive, ended or not; 0: no fixed rate"},
    [BENCH_RUNS] = {"runs", NUMBER, FIELD(runs), 1, BENCH_RUNS_MAX, "N",
                    "repeat, and report the median run (default: 5; run, load: 1; s3, suite: 3)"},
    [BENCH_WARMUP] = {"warmup", NUMBER, FIELD(warmup), 0, BENCH_RECORDS_MAX, "N",
                      "operations before each run; only failures count (default: a tenth)"},
    [BENCH_SEED] = {"seed", NUMBER, FIELD(seed), 0, INT64_MAX, "N",
                    "the same choices again (default: others each time)"},
    [BENCH_TIMEOUT] = {"timeout", MILLISECONDS, FIELD(timeout_ms), 1, TIMEOUT_MS_MAX, "MS",
                       "deadline of an operation (default: 5000; s3: 120000)"},
    [BENCH_FILL] = {"fill", FLAG, FIELD(fill), 0, 0, "",
                    "what is not found is written, as with a cache; reports the hits"},
    [BENCH_VERIFY] = {"verify", FLAG, FIELD(verify), 0, 0, "",
                      "new bytes for each set; look at all that are read, not only both ends"},
    [BENCH_QUORUM] = {"quorum", FLAG, FIELD(quorum), 0, 0, "",
                      "a write ends when a quorum has it, not all nodes that can be reached"},
    [BENCH_COALESCE] = {"coalesce", FLAG, FIELD(coalesce), 0, 0, "",
                        "of a client's writes that wait for one key only the last is sent"},
    [BENCH_NEAR_CACHE] = {"near-cache", SIZE, FIELD(near_bytes), SHERD_NEAR_BYTES_MIN, UINT64_C(1) << 40,
                          "SIZE", "each client has a near cache, so reads are not linearizable"},
    [BENCH_AT] = {"at", FAULT, 0, 0, 0, "WHEN FAULT", "a fault during the run, see below"},
    [BENCH_FORMAT] = {"format", TEXT, FIELD(format), 0, 0, "ycsb", "print what YCSB would print"},
    [BENCH_CSV] = {"csv", TEXT, FIELD(csv), 0, 0, "FILE", "write a line for each second"},
    [BENCH_WITH] = {"with", TEXT, FIELD(with), 0, 0, "NAMES",
                    "redis-wait, redis, memcached or etcd; compare: several, with commas (default: all)"},
    [BENCH_ENGINES] = {"engines", FLAG, FIELD(engines), 0, 0, "",
                       "erasure coding, replication and Raft (default, unless a cluster is named)"},
    [BENCH_BASE_PORT] = {"base-port", NUMBER, FIELD(base_port), 1024, 65000, "PORT",
                         "the first of the 60 ports that --engines uses (default: 17200)"},
    [BENCH_SET] = {"set", FLAG, FIELD(set), 0, 0, "", "only sets"},
    [BENCH_GET] = {"get", FLAG, FIELD(get), 0, 0, "", "only gets"},
    [BENCH_ZIPF] = {"zipf", FLAG, FIELD(zipf), 0, 0, "",
                    "some keys much more often than others (Zipf, 0.99)"},
    [BENCH_NODE] = {"node", NUMBER, FIELD(node), 0, NODE_MAX, "N",
                    "the node that is killed and rebuilt, or that has other work (default: 1)"},
    [BENCH_SHERD] = {"sherd", TEXT, FIELD(sherd), 0, 0, "FILE",
                     "the executable that kills and starts nodes (default: ours, else of $PATH)"},
    [BENCH_CODE] = {"code", TEXT, FIELD(code), 0, 0, "K+M", "only this code (default: several)"},
    [BENCH_CELL] = {"cell", MILLISECONDS, FIELD(cell_ms), 1, CELL_MS_MAX, "MS",
                    "time spent on each figure (default: 200)"},
    [BENCH_SERVERS] = {"servers", NUMBER, FIELD(servers), 1, SERVERS_MAX, "N",
                       "echo servers (default: 6), or simulated nodes (default: 9)"},
    [BENCH_BATCH] = {"batch", NUMBER, FIELD(batch), 1, BATCH_MAX, "N",
                     "records of one message (default: 64)"},
    [BENCH_RECORD] = {"record", SIZE, FIELD(record), 1, SHERD_VALUE_MAX, "SIZE",
                      "of a record with a shard (default: 330)"},
    [BENCH_ANSWER] = {"answer", SIZE, FIELD(answer), 1, SHERD_VALUE_MAX, "SIZE",
                      "of a record without one (default: 40)"},
    [BENCH_ROUNDS] = {"rounds", NUMBER, FIELD(rounds), 1, 2, "N",
                      "of messages for a set (default: 1, as COMMITs ride along)"},
    [BENCH_ECHO] = {"echo", FLAG, FIELD(echo), 0, 0, "",
                    "be one echo server, and print its endpoint; ceiling starts them so itself"},
    [BENCH_ENDPOINT] = {"endpoint", TEXT, FIELD(endpoint), 0, 0, "URL",
                        "of the S3 server, such as http://127.0.0.1:9000"},
    [BENCH_BUCKET] = {"bucket", TEXT, FIELD(bucket), 0, 0, "NAME",
                      "created if it is missing (default: sherd-bench)"},
    [BENCH_SIZE] = {"size", SIZE, FIELD(value_size), 0, OBJECT_SIZE_MAX, "SIZE",
                    "of each object (default: 1KiB)"},
    [BENCH_STEPS] = {"steps", TEXT, FIELD(steps), 0, 0, "NAMES",
                     "load, put, get or list; several, with commas (default: all)"},
};
/* clang-format on */

enum { FIRST_LONG = 256 }; /* what getopt_long answers for rows[0] */

int bench_fail(int code, const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    fputs("sherd-bench: ", stderr);
    vfprintf(stderr, format, arguments);
    fputc('\n', stderr);
    va_end(arguments);
    return code;
}

static bool parse_number(const char *text, uint64_t *out)
{
    const char *error = NULL;

    *out = (uint64_t)strtonum(text, 0, INT64_MAX, &error);
    return error == NULL;
}

bool bench_parse_ms(const char *text, uint64_t *ms)
{
    return sherd_parse_duration(text, 0, ms) == 0 && *ms <= DAY_MS;
}

static int take_at(const char *text, struct bench_options *out)
{
    if (out->fault_count == BENCH_FAULTS_MAX)
        return bench_fail(BENCH_USAGE, "--at: at most %d faults", BENCH_FAULTS_MAX);
    out->at[out->fault_count++] = text;
    return 0;
}

static int take_one_more(const struct row *row, const char *text, const char **list)
{
    for (size_t i = 0; i < BENCH_PROPERTIES_MAX; i++) {
        if (list[i] != NULL) continue;
        list[i] = text;
        return 0;
    }
    return bench_fail(BENCH_USAGE, "--%s: at most %d times", row->name, BENCH_PROPERTIES_MAX);
}

static int take(const struct row *row, const char *text, struct bench_options *out)
{
    static const char *const nouns[] = {[NUMBER] = "number",
                                        [SIZE] = "size, in bytes, KiB or MiB,",
                                        [MILLISECONDS] = "duration such as 5s, or milliseconds,"};
    void *field = (char *)out + row->field;
    uint64_t number = 0;
    bool good = true;

    switch (row->kind) {
    case FLAG: *(bool *)field = true; return 0;
    case TEXT: *(const char **)field = text; return 0;
    case LIST: return take_one_more(row, text, field);
    case FAULT: return take_at(text, out);
    case SIZE: good = sherd_parse_size(text, &number) == 0; break;
    case TIME: good = bench_parse_ms(text, &number); break;
    case MILLISECONDS: good = sherd_parse_duration(text, 1, &number) == 0; break;
    case NUMBER: good = parse_number(text, &number); break;
    }
    if (row->kind == TIME && (!good || number == 0))
        return bench_fail(BENCH_USAGE, "--%s must be a time such as 500ms, 30s or 5m, not '%.60s'",
                          row->name, text);
    if (!good || number < row->min || number > row->max)
        return bench_fail(BENCH_USAGE, "--%s must be a %s from %llu to %llu, not '%.60s'",
                          row->name, nouns[row->kind], (unsigned long long)row->min,
                          (unsigned long long)row->max, text);
    *(uint64_t *)field = number;
    return 0;
}

static void make_long_options(struct option out[LEN(rows) + 1])
{
    memset(out, 0, (LEN(rows) + 1) * sizeof(*out));
    for (size_t i = 0; i < LEN(rows); i++)
        out[i] =
            (struct option){rows[i].name, rows[i].kind == FLAG ? no_argument : required_argument,
                            NULL, FIRST_LONG + (int)i};
}

/* Words that are no options: a folder, or the fault of each --at. */
static int take_words(const struct bench_command *command, int argc, char **argv,
                      struct bench_options *out)
{
    size_t words = (size_t)(argc - optind);

    if (command->takes_folder && words == 0 && !out->help)
        return bench_fail(BENCH_USAGE, "%s: and in which folder?", command->name);
    if (command->takes_folder && words > 0) {
        out->folder = argv[optind++];
        words--;
    }
    if (words > out->fault_count)
        return bench_fail(BENCH_USAGE, "'%.60s' is one word too many",
                          argv[optind + (int)out->fault_count]);
    if (words < out->fault_count)
        return bench_fail(BENCH_USAGE, "--at %.60s: and which fault?", out->at[words]);
    for (size_t i = 0; i < words; i++)
        out->faults[i] = argv[optind + (int)i];
    return 0;
}

/* Which row getopt_long means; negative: none. */
static int row_of(int answer)
{
    if (answer == 'h') return BENCH_HELP;
    if (answer == 'w') return BENCH_WORKLOAD;
    if (answer == 'p') return BENCH_SETTING;
    return answer == 'P' ? BENCH_PROPERTIES : answer - FIRST_LONG;
}

/* getopt_long has not moved on within a word such as -xyz. */
static int refuse(const struct bench_command *command, int answer, const char *word)
{
    const char one[] = {'-', (char)optopt, '\0'};

    return bench_fail(BENCH_USAGE, "'%.60s' %s; see sherd-bench %s --help",
                      optopt > 0 && optopt < FIRST_LONG ? one : word,
                      answer == ':' ? "needs a value" : "is no option", command->name);
}

uint64_t bench_options_of(const struct bench_command *command)
{
    uint64_t credential = command->options & BENCH_TAKES(DIR) ? BENCH_TAKES(CREDENTIAL) : 0;

    return command->options | credential | BENCH_TAKES(HELP) |
           (command->takes_folder ? 0 : BENCH_TAKES(JSON));
}

bool bench_is_given(const struct bench_options *o, enum bench_option option)
{
    return (o->given >> option & 1) != 0;
}

/* YCSB writes these two options with a single dash. */
static void respell_ycsb_options(int argc, char **argv)
{
    static char names[][sizeof("--threads")] = {"--threads", "--target"};

    for (int i = 1; i < argc; i++)
        for (size_t j = 0; j < LEN(names); j++)
            if (strcmp(argv[i], names[j] + 1) == 0) argv[i] = names[j];
}

int bench_options_parse(const struct bench_command *command, int argc, char **argv,
                        struct bench_options *out)
{
    struct option longs[LEN(rows) + 1];
    uint64_t takes = bench_options_of(command);
    int answer;

    *out = (struct bench_options){.argc = argc,
                                  .argv = argv,
                                  .value_size = 1024,
                                  .key_size = BENCH_KEY_SIZE_MIN,
                                  .records = 100000,
                                  .operations = 100000,
                                  .depth = 64,
                                  .clients = 1,
                                  .runs = command->runs ? command->runs : 5,
                                  .timeout_ms = 5000,
                                  .node = 1,
                                  .servers = 6,
                                  .batch = 64,
                                  .record = 330,
                                  .answer = 40,
                                  .rounds = 1,
                                  .cell_ms = 200};
    make_long_options(longs);
    respell_ycsb_options(argc, argv);
    opterr = 0;
    while ((answer = getopt_long(argc, argv, ":hw:p:P:", longs, NULL)) != -1) {
        int row = row_of(answer), code;
        if (row < 0) return refuse(command, answer, argv[optind - 1]);
        if ((takes >> row & 1) == 0)
            return bench_fail(BENCH_USAGE, "%s takes no --%s", command->name, rows[row].name);
        code = take(&rows[row], optarg, out);
        if (code != 0) return code;
        out->given |= UINT64_C(1) << row;
    }
    /* The library reads it there, for every client of this process and of those that it starts. */
    if (out->credential != NULL && setenv("SHERD_CREDENTIAL", out->credential, 1) != 0)
        return bench_fail(BENCH_ENVIRONMENT, "no memory");
    return take_words(command, argc, argv, out);
}

void bench_options_print(uint64_t options)
{
    char left[48];

    for (size_t i = 0; i < LEN(rows); i++) {
        if ((options >> i & 1) == 0) continue;
        snprintf(left, sizeof(left), "--%s %s", rows[i].name, rows[i].argument);
        printf("  %-18s %s\n", left, rows[i].help);
    }
}
