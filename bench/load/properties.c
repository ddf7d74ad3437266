/* properties.c - workloads as the properties of YCSB describe them. */
#include <sherd/sherd.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "bench/bench.h"
#include "bench/load/java_properties.h"
#include "bench/load/workload.h"

enum { WHERE_SIZE = 1100, SHOWN_SIZE = 61, SCAN_RECORDS_MAX = 1000, WEIGHT_MAX = 1000000000 };

/* Numbers by their place in the table, until all are known. */
enum property {
    RECORDS,
    OPERATIONS,
    FIELDS,
    FIELD_BYTES,
    SCAN_RECORDS,
    THREADS,
    TARGET,
    SECONDS,
    SHARES, /* the weights of the kinds, in their order */
    NUMBERS = SHARES + BENCH_KINDS,
};

static const struct {
    const char *name;
    bool whole;
    double min, max, otherwise;
} numbers[NUMBERS] = {
    [RECORDS] = {"recordcount",               true,  1, BENCH_RECORDS_MAX, 1000},
    [OPERATIONS] = {"operationcount",            true,  0, BENCH_RECORDS_MAX, 0   },
    [FIELDS] = {"fieldcount",                true,  1, SHERD_VALUE_MAX,   10  },
    [FIELD_BYTES] = {"fieldlength",               true,  0, SHERD_VALUE_MAX,   100 },
    [SCAN_RECORDS] = {"maxscanlength",             true,  1, SCAN_RECORDS_MAX,  1000},
    [THREADS] = {"threadcount",               true,  1, BENCH_CLIENTS_MAX, 0   },
    [TARGET] = {"target",                    true,  0, BENCH_TARGET_MAX,  0   },
    [SECONDS] = {"maxexecutiontime",          true,  0, BENCH_DAY_S,       0   },
    [SHARES + BENCH_READ] = {"readproportion",            false, 0, WEIGHT_MAX,        0.95},
    [SHARES + BENCH_UPDATE] = {"updateproportion",          false, 0, WEIGHT_MAX,        0.05},
    [SHARES + BENCH_INSERT] = {"insertproportion",          false, 0, WEIGHT_MAX,        0   },
    [SHARES + BENCH_SCAN] = {"scanproportion",            false, 0, WEIGHT_MAX,        0   },
    [SHARES + BENCH_CHANGE] = {"readmodifywriteproportion", false, 0, WEIGHT_MAX,        0   },
};

/* What cannot be chosen here. */
static const struct {
    const char *name, *value; /* NULL: whichever */
    bool is_needed;           /* another value would be another load: refused, not only warned of */
} fixed[] = {
    {"workload",                "CoreWorkload", true },
    {"fieldlengthdistribution", "constant",     true },
    {"scanlengthdistribution",  "uniform",      true },
    {"minscanlength",           "1",            true },
    {"insertstart",             "0",            true },
    {"insertcount",             "recordcount",  false},
    {"insertorder",             "hashed",       false},
    {"readallfields",           "true",         false},
    {"writeallfields",          "true",         false},
    {"measurementtype",         "hdrhistogram", false},
    {"table",                   NULL,           false},
};

struct file {
    const char *path;
    char where[WHERE_SIZE]; /* what is being read, for reports */
    double values[NUMBERS];
    enum bench_wanted wanted;
    bool verifies;
    char others[LEN(fixed)][SHOWN_SIZE]; /* what was last said instead of a fixed value, or "" */
};

static int refuse(const struct file *f, const char *what, const char *name)
{
    return bench_fail(BENCH_USAGE, "%s: %s '%.60s'", f->where, what, name);
}

static int take_wanted(struct file *f, const char *value)
{
    /* What YCSB calls so is scrambled. */
    if (strcasecmp(value, "zipfian") == 0) {
        f->wanted = BENCH_SCRAMBLED;
        return 0;
    }
    if (strcasecmp(value, "sequential") == 0) {
        f->wanted = BENCH_ORDERED;
        return 0;
    }
    return bench_wanted_find(value, &f->wanted) ? 0 : refuse(f, "no distribution here is", value);
}

static int take_integrity(struct file *f, const char *value)
{
    f->verifies = strcasecmp(value, "true") == 0;
    return f->verifies || strcasecmp(value, "false") == 0
               ? 0
               : refuse(f, "dataintegrity must be true or false, not", value);
}

static int take_number(struct file *f, unsigned property, const char *value)
{
    char *end = NULL;
    double number = strtod(value, &end);
    bool good = end != value && *end == '\0' && number >= numbers[property].min &&
                number <= numbers[property].max;

    if (!good || (numbers[property].whole && number != (double)(uint64_t)number))
        return bench_fail(BENCH_USAGE, "%s: %s must be a %snumber from %.0f to %.0f, not '%.60s'",
                          f->where, numbers[property].name, numbers[property].whole ? "whole " : "",
                          numbers[property].min, numbers[property].max, value);
    f->values[property] = number;
    return 0;
}

static int take_fixed(struct file *f, size_t i, const char *value)
{
    bool is_same = fixed[i].value == NULL || strcasecmp(value, fixed[i].value) == 0;

    snprintf(f->others[i], SHOWN_SIZE, "%s", is_same ? "" : value);
    return 0;
}

/* When all is read: something later may have overridden it. */
static int check_fixed(const struct file *f)
{
    for (size_t i = 0; i < LEN(fixed); i++) {
        if (f->others[i][0] == '\0') continue;
        fprintf(stderr, "sherd-bench: %s is always %s here, not '%s'\n", fixed[i].name,
                fixed[i].value, f->others[i]);
        if (fixed[i].is_needed) return BENCH_USAGE;
    }
    return 0;
}

static int take_property(struct file *f, const char *name, const char *value)
{
    if (strcasecmp(name, "requestdistribution") == 0) return take_wanted(f, value);
    if (strcasecmp(name, "dataintegrity") == 0) return take_integrity(f, value);
    if (strcasecmp(name, "workload") == 0 && strrchr(value, '.'))
        value = strrchr(value, '.') + 1; /* the package of YCSB's classes has been renamed */
    for (unsigned i = 0; i < NUMBERS; i++)
        if (strcasecmp(name, numbers[i].name) == 0) return take_number(f, i, value);
    for (size_t i = 0; i < LEN(fixed); i++)
        if (strcasecmp(name, fixed[i].name) == 0) return take_fixed(f, i, value);
    fprintf(stderr, "sherd-bench: %s: '%.60s' has no effect here\n", f->where, name);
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

static int take_from_file(void *context, unsigned line, char *name, char *value)
{
    struct file *f = context;

    snprintf(f->where, sizeof(f->where), "%s:%u", f->path, line);
    return take_property(f, name, trim(value));
}

static int take_all(const struct file *f, const char *path, struct bench_workload *out)
{
    double sum = 0, bytes = f->values[FIELDS] * f->values[FIELD_BYTES];

    for (unsigned i = 0; i < BENCH_KINDS; i++)
        sum += f->values[SHARES + i];
    if (bytes > SHERD_VALUE_MAX)
        return bench_fail(BENCH_USAGE, "%s: records of more than %u bytes", path, SHERD_VALUE_MAX);
    if (!(sum > 0)) return bench_fail(BENCH_USAGE, "%s: all proportions are 0", path);
    *out = (struct bench_workload){
        .name = strrchr(path, '/') ? strrchr(path, '/') + 1 : path,
        .wanted = f->wanted,
        .records = (uint64_t)f->values[RECORDS],
        .operations = (uint64_t)f->values[OPERATIONS],
        .value_size = (size_t)bytes,
        .scan_max = (unsigned)f->values[SCAN_RECORDS],
        .verifies = f->verifies,
        .threads = (unsigned)f->values[THREADS],
        .target = (uint64_t)f->values[TARGET],
        .duration_ms = (uint64_t)f->values[SECONDS] * 1000,
    };
    for (unsigned i = 0; i < BENCH_KINDS; i++)
        out->share[i] = f->values[SHARES + i] / sum;
    return 0;
}

static int read_setting(struct file *f, const char *setting)
{
    char *name = strdup(setting), *value;
    int code;

    if (name == NULL) return bench_fail(BENCH_ENVIRONMENT, "no memory");
    strcpy(f->where, "-p");
    value = strpbrk(name, "=:");
    if (value != NULL) *value++ = '\0';
    code = value != NULL ? take_property(f, trim(name), trim(value))
                         : refuse(f, "no NAME=VALUE is", name);
    free(name);
    return code;
}

int bench_workload_read(const char *const *paths, const char *const *settings,
                        struct bench_workload *out)
{
    struct file f = {.wanted = BENCH_UNIFORM};
    int code = 0;

    for (size_t i = 0; i < NUMBERS; i++)
        f.values[i] = numbers[i].otherwise;
    for (size_t i = 0; paths[i] != NULL && code == 0; i++) {
        f.path = paths[i];
        code = bench_java_properties_read(paths[i], take_from_file, &f);
    }
    for (size_t i = 0; settings[i] != NULL && code == 0; i++)
        code = read_setting(&f, settings[i]);
    if (code == 0) code = check_fixed(&f);
    /* The first file gives the workload its name. */
    return code == 0 ? take_all(&f, paths[0] != NULL ? paths[0] : "properties", out) : code;
}
