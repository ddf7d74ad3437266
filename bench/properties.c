/* properties.c - workloads as YCSB describes them: lines NAME=VALUE or NAME: VALUE, '#' begins a
 * comment. */
#include <sherd/sherd.h>

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "bench/bench.h"
#include "bench/workload.h"

enum { LINE_BYTES_MAX = 1024, SCAN_RECORDS_MAX = 1000 };

/* Numbers by their place in the table, until all are known. */
enum property {
    RECORDS,
    OPERATIONS,
    FIELDS,
    FIELD_BYTES,
    SCAN_RECORDS,
    SHARES, /* of the kinds, in their order */
    NUMBERS = SHARES + BENCH_KINDS,
};

static const struct {
    const char *name;
    bool whole;
    double min, max, otherwise;
} numbers[NUMBERS] = {
    [RECORDS] = {"recordcount",               true,  1, BENCH_RECORDS_MAX, 1000},
    [OPERATIONS] = {"operationcount",            true,  1, BENCH_RECORDS_MAX, 1000},
    [FIELDS] = {"fieldcount",                true,  1, SHERD_VALUE_MAX,   10  },
    [FIELD_BYTES] = {"fieldlength",               true,  0, SHERD_VALUE_MAX,   100 },
    [SCAN_RECORDS] = {"maxscanlength",             true,  1, SCAN_RECORDS_MAX,  1000},
    [SHARES + BENCH_READ] = {"readproportion",            false, 0, 1,                 0.95},
    [SHARES + BENCH_UPDATE] = {"updateproportion",          false, 0, 1,                 0.05},
    [SHARES + BENCH_INSERT] = {"insertproportion",          false, 0, 1,                 0   },
    [SHARES + BENCH_SCAN] = {"scanproportion",            false, 0, 1,                 0   },
    [SHARES + BENCH_CHANGE] = {"readmodifywriteproportion", false, 0, 1,                 0   },
};

/* Of fields, which a value here has none of, and of where YCSB keeps its figures. */
static const char *const without_effect[] = {
    "workload", "readallfields", "writeallfields",  "insertorder",
    "table",    "histogram",     "measurementtype",
};

/* What YCSB takes from a file too, and this only from the command line. */
static const struct {
    const char *name, *option;
} as_option[] = {
    {"threadcount",      "--clients" },
    {"target",           "--target"  },
    {"maxexecutiontime", "--duration"},
};

struct file {
    const char *path;
    unsigned line;
    double values[NUMBERS];
    enum bench_wanted wanted;
};

static int refuse(const struct file *f, const char *what, const char *name)
{
    return bench_fail(BENCH_USAGE, "%s:%u: %s '%.60s'", f->path, f->line, what, name);
}

static int take_wanted(struct file *f, const char *value)
{
    /* What YCSB calls so is scrambled. */
    if (strcmp(value, "zipfian") == 0) {
        f->wanted = BENCH_SCRAMBLED;
        return 0;
    }
    if (strcmp(value, "sequential") == 0) {
        f->wanted = BENCH_ORDERED;
        return 0;
    }
    return bench_wanted_find(value, &f->wanted) ? 0 : refuse(f, "no distribution here is", value);
}

static int take_number(struct file *f, unsigned property, const char *value)
{
    char *end = NULL;
    double number = strtod(value, &end);
    bool good = end != value && *end == '\0' && number >= numbers[property].min &&
                number <= numbers[property].max;

    if (!good || (numbers[property].whole && number != (double)(uint64_t)number))
        return bench_fail(BENCH_USAGE,
                          "%s:%u: %s must be a %snumber from %.0f to %.0f, not '%.60s'", f->path,
                          f->line, numbers[property].name, numbers[property].whole ? "whole " : "",
                          numbers[property].min, numbers[property].max, value);
    f->values[property] = number;
    return 0;
}

static int take_property(struct file *f, const char *name, const char *value)
{
    if (strcmp(name, "requestdistribution") == 0) return take_wanted(f, value);
    if (strcmp(name, "scanlengthdistribution") == 0)
        return strcmp(value, "uniform") == 0 ? 0 : refuse(f, "scans are uniform here, not", value);
    for (unsigned i = 0; i < NUMBERS; i++)
        if (strcmp(name, numbers[i].name) == 0) return take_number(f, i, value);
    for (size_t i = 0; i < LEN(without_effect); i++)
        if (strcmp(name, without_effect[i]) == 0) return 0;
    fprintf(stderr, "sherd-bench: %s:%u: '%.60s' has no effect here", f->path, f->line, name);
    for (size_t i = 0; i < LEN(as_option); i++)
        if (strcmp(name, as_option[i].name) == 0)
            fprintf(stderr, "; give %s instead", as_option[i].option);
    fputc('\n', stderr);
    return 0;
}

/* Without the white space around it. */
static char *trim(char *text)
{
    static const char white[] = " \t\r\n";
    size_t size;

    text += strspn(text, white);
    for (size = strlen(text); size > 0 && strchr(white, text[size - 1]); size--)
        text[size - 1] = '\0';
    return text;
}

static int take_line(struct file *f, char *line)
{
    bool is_whole = strchr(line, '\n') != NULL || strlen(line) < LINE_BYTES_MAX - 1;
    char *name = trim(line), *value = strpbrk(name, "=:");

    f->line++;
    if (!is_whole) return refuse(f, "too long is the line", name);
    if (name[0] == '\0' || name[0] == '#' || name[0] == '!') return 0;
    if (value == NULL) return refuse(f, "no NAME=VALUE is", name);
    *value++ = '\0';
    return take_property(f, trim(name), trim(value));
}

static int take_all(struct file *f, struct bench_workload *out)
{
    double sum = 0, bytes = f->values[FIELDS] * f->values[FIELD_BYTES];

    for (unsigned i = 0; i < BENCH_KINDS; i++)
        sum += f->values[SHARES + i];
    if (bytes > SHERD_VALUE_MAX)
        return bench_fail(BENCH_USAGE, "%s: records of more than %u bytes", f->path,
                          SHERD_VALUE_MAX);
    if (!(sum > 0)) return bench_fail(BENCH_USAGE, "%s: all proportions are 0", f->path);
    *out = (struct bench_workload){
        .name = strrchr(f->path, '/') ? strrchr(f->path, '/') + 1 : f->path,
        .wanted = f->wanted,
        .records = (uint64_t)f->values[RECORDS],
        .operations = (uint64_t)f->values[OPERATIONS],
        .value_size = (size_t)bytes,
        .scan_max = (unsigned)f->values[SCAN_RECORDS],
    };
    for (unsigned i = 0; i < BENCH_KINDS; i++)
        out->share[i] = f->values[SHARES + i] / sum;
    return 0;
}

static int read_file(struct file *f, const char *path)
{
    FILE *in = fopen(path, "re");
    char line[LINE_BYTES_MAX];
    int code = 0;

    if (in == NULL) return bench_fail(BENCH_USAGE, "%s: %s", path, strerror(errno));
    f->path = path;
    f->line = 0;
    while (code == 0 && fgets(line, sizeof(line), in) != NULL)
        code = take_line(f, line);
    if (code == 0 && ferror(in)) code = bench_fail(BENCH_USAGE, "%s: cannot be read", path);
    fclose(in);
    return code;
}

int bench_workload_read(const char *const *paths, struct bench_workload *out)
{
    struct file f = {.wanted = BENCH_UNIFORM};
    int code = 0;

    for (size_t i = 0; i < NUMBERS; i++)
        f.values[i] = numbers[i].otherwise;
    for (size_t i = 0; paths[i] != NULL && code == 0; i++)
        code = read_file(&f, paths[i]);
    f.path = paths[0]; /* it gives the workload its name */
    return code == 0 ? take_all(&f, out) : code;
}
