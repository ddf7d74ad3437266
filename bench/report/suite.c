/* suite.c - sherd-bench suite: measures all goals, and writes a report. */
#include <errno.h>
#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "bench/baseline/rival.h"
#include "bench/cluster/lab.h"
#include "bench/program.h"
#include "bench/report/page.h"

enum { OURS, BESIDE, SIDES };

struct suite {
    const struct bench_options *options;
    struct bench_lab *lab;
    json_t *goals, *runs;   /* what is kept: a line each */
    json_t *outputs[SIDES]; /* of the last goal: an array for each side, a run each */
    double stolen;          /* meanwhile, a share of the processors' time */
    bool missed;
};

/* ---- One goal ---- */

static void stop_others(struct suite *s, enum bench_place one, enum bench_place other)
{
    for (unsigned i = BENCH_ALONE + 1; i < BENCH_PLACES; i++)
        if (i != one && i != other) bench_lab_stop(s->lab, (enum bench_place)i);
}

/* A cluster, with the records of a `run`: else its first one would need new memory. */
static int prepare(const struct suite *s, const struct bench_side *side)
{
    json_t *loaded;
    int code;

    if (!side->words) return 0;
    code = bench_lab_start(s->lab, side->place);
    if (code != 0 || strncmp(side->words, "run ", strlen("run ")) != 0) return code;
    loaded = bench_lab_ask(s->lab, side->place, "load", side->records);
    if (!loaded) return BENCH_FAILED;
    json_decref(loaded);
    return 0;
}

/* When everything is written. */
static int harm(const struct suite *s, const struct bench_side *side)
{
    int code;

    if (side->place == BENCH_ONE_FAR) return bench_lab_delay(s->lab, side->place, 3, 50);
    if (side->place != BENCH_TWO_DEAD) return 0;
    code = bench_lab_kill(s->lab, side->place, 1);
    return code != 0 ? code : bench_lab_kill(s->lab, side->place, 4);
}

static void forget(struct suite *s)
{
    for (unsigned i = 0; i < SIDES; i++) {
        json_decref(s->outputs[i]);
        s->outputs[i] = json_array();
    }
}

/* Both sides in turn, so that whatever else the machine does meets both. */
static int run_both(const struct suite *s, const struct bench_goal *g)
{
    const struct bench_side *const sides[SIDES] = {&g->ours, &g->beside};
    size_t runs = g->once ? 1 : (size_t)s->options->runs;
    int code = 0;

    for (unsigned i = 0; i < SIDES && code == 0; i++)
        code = prepare(s, sides[i]);
    for (unsigned i = 0; i < SIDES && code == 0; i++)
        code = harm(s, sides[i]);
    for (size_t i = 0; i < runs * SIDES && code == 0; i++) {
        const struct bench_side *side = sides[i % SIDES];
        if (side->words && json_array_append_new(
                               s->outputs[i % SIDES],
                               bench_lab_ask(s->lab, side->place, side->words, side->records)) != 0)
            code = BENCH_FAILED;
    }
    return code;
}

static bool is_same(const struct bench_side *a, const struct bench_side *b)
{
    if (!a->words || !b->words) return a->words == b->words;
    return a->place == b->place && !strcmp(a->words, b->words) && !strcmp(a->records, b->records);
}

/* Of all processors, since the machine was started; see /proc/stat in proc(5). */
struct ticks {
    uint64_t all, stolen;
};

static struct ticks read_ticks(void)
{
    enum { STEAL_COLUMN = 7 }; /* those after it are counted twice */
    FILE *in = fopen("/proc/stat", "re");
    struct ticks ticks = {0};
    uint64_t count;

    if (!in) return ticks;
    for (unsigned i = 0; i <= STEAL_COLUMN && fscanf(in, "%*[cpu ]%" SCNu64, &count) == 1; i++) {
        ticks.all += count;
        if (i == STEAL_COLUMN) ticks.stolen = count;
    }
    fclose(in);
    return ticks;
}

static double stolen_since(struct ticks then)
{
    struct ticks now = read_ticks();

    return now.all > then.all ? (double)(now.stolen - then.stolen) / (double)(now.all - then.all)
                              : 0;
}

/* `before`: the goal that was measured last, or NULL. */
static int measure(struct suite *s, const struct bench_goal *g, const struct bench_goal *before)
{
    struct ticks began = read_ticks();
    int code;

    if (before && is_same(&g->ours, &before->ours) && is_same(&g->beside, &before->beside))
        return json_array_size(s->outputs[OURS]) > 0 ? 0 : BENCH_FAILED; /* only another field */
    forget(s);
    stop_others(s, g->ours.place, g->beside.place);
    code = run_both(s, g);
    s->stolen = stolen_since(began);
    if (code == 0) return 0;
    forget(s);
    stop_others(s, BENCH_ALONE, BENCH_ALONE); /* who knows what state they are in */
    return code;
}

/* "latency_us.p50"; not a number: there is none. */
static double number_at(const json_t *object, const char *path)
{
    char copy[64], *rest = copy, *name;

    snprintf(copy, sizeof(copy), "%s", path);
    while ((name = strsep(&rest, ".")) != NULL)
        object = json_object_get(object, name);
    return json_is_number(object) ? json_number_value(object) : NAN;
}

/* What is judged, of one run, and what it is divided by. Who has failed operations is not fast. */
static void read_run(const struct suite *s, const struct bench_goal *g, size_t run, double *number,
                     double *by)
{
    const json_t *ours = json_array_get(s->outputs[OURS], run);
    const json_t *beside = json_array_get(s->outputs[BESIDE], run);
    bool has_failed = number_at(ours, "failed") > 0 || number_at(beside, "failed") > 0;

    *number = has_failed && g->sense != BENCH_IN_NO_RUN ? NAN : number_at(ours, g->field);
    if (g->rebuilds_s > 0 && number_at(ours, "protected_s") < g->rebuilds_s) {
        bench_fail(BENCH_FAILED, "%s: the rebuild ended before the run", g->what);
        *number = NAN;
    }
    if (g->beside.words)
        *by = number_at(beside, g->by ? g->by : g->field);
    else
        *by = g->by ? number_at(ours, g->by) : 1;
}

struct spread {
    bool valid;
    double median;      /* the ratio of the medians */
    double least, most; /* of the ratios within each run */
};

static struct spread spread_of(const struct suite *s, const struct bench_goal *g)
{
    size_t runs = json_array_size(s->outputs[OURS]);
    struct spread spread = {.valid = true, .least = INFINITY, .most = -INFINITY};
    double numbers[BENCH_RUNS_MAX], by[BENCH_RUNS_MAX];

    if (runs == 0) return (struct spread){0};
    for (size_t i = 0; i < runs; i++) {
        read_run(s, g, i, &numbers[i], &by[i]);
        if (!isfinite(numbers[i] / by[i])) return (struct spread){0};
        spread.least = fmin(spread.least, numbers[i] / by[i]);
        spread.most = fmax(spread.most, numbers[i] / by[i]);
    }
    spread.median = bench_ratio_of_medians(numbers, by, runs);
    return spread;
}

static const char *verdict_of(const struct bench_goal *g, struct spread spread)
{
    if (!spread.valid) return "failed";
    if (g->sense == BENCH_IN_NO_RUN) return spread.most == 0 ? "met" : "missed";
    if (g->sense == BENCH_AT_LEAST) return spread.median >= g->limit ? "met" : "missed";
    return spread.median <= g->limit ? "met" : "missed";
}

static void judge(struct suite *s, const struct bench_goal *g)
{
    struct spread spread = spread_of(s, g);
    const char *verdict = verdict_of(g, spread);
    char wanted[32];

    snprintf(wanted, sizeof(wanted), "at %s %g", g->sense == BENCH_AT_LEAST ? "least" : "most",
             g->limit);
    s->missed |= !spread.valid || strcmp(verdict, "missed") == 0;
    printf("%2u  %-72s %9.4g  (%.4g to %.4g)  %.0f %% stolen  %s  %s\n", g->number, g->what,
           spread.median, spread.least, spread.most, 100 * s->stolen, wanted, verdict);
    fflush(stdout);
    json_array_append_new(
        s->goals, json_pack("{s:i,s:s,s:f,s:f,s:f,s:f,s:s,s:s,s:O,s:O}", "goal", (int)g->number,
                            "what", g->what, "median", spread.median, "least", spread.least, "most",
                            spread.most, "stolen", s->stolen, "wanted", wanted, "verdict", verdict,
                            "ours", s->outputs[OURS], "beside", s->outputs[BESIDE]));
}

/* ---- What is only for the pictures ---- */

static int keep(struct suite *s, enum bench_place place, const char *words, const char *records)
{
    json_t *line = bench_lab_ask(s->lab, place, words, records);

    s->missed |= number_at(line, "failed") > 0;
    return json_array_append_new(s->runs, line) == 0 ? 0 : BENCH_FAILED;
}

static int draw_rates(struct suite *s)
{
    static const unsigned depths[] = {1, 4, 16, 64, 256};
    static const struct {
        const char *size;
        unsigned count;
    } values[] = {
        {"100",    100000},
        {"1KiB",   60000 },
        {"4KiB",   40000 },
        {"16KiB",  16000 },
        {"64KiB",  5000  },
        {"128KiB", 2500  },
        {"256KiB", 1500  },
        {"1MiB",   500   }
    };
    char words[64], records[64];
    int code = 0;

    for (size_t i = 0; i < 2 * LEN(depths) && code == 0; i++) {
        snprintf(words, sizeof(words), "run --runs 3 -w %s --depth %u", i % 2 ? "read" : "write",
                 depths[i / 2]);
        code = keep(s, BENCH_SIX, words, "--value 1KiB --records 20000");
    }
    for (size_t i = 0; i < 2 * LEN(values) && code == 0; i++) {
        snprintf(words, sizeof(words), "run --runs 3 -w %s", i % 2 ? "read" : "write");
        snprintf(records, sizeof(records), "--value %s --records %u", values[i / 2].size,
                 values[i / 2].count);
        code = keep(s, BENCH_SIX, words, records);
    }
    return code;
}

static int draw_memory(struct suite *s)
{
    static const char *const records[] = {
        "--key 24 --value 64 --records 40000", "--key 24 --value 256 --records 40000",
        "--key 24 --value 1KiB --records 40000", "--key 24 --value 4KiB --records 20000",
        "--key 24 --value 16KiB --records 10000"};
    int code = 0;

    for (size_t i = 0; i < LEN(records) && code == 0; i++) {
        code = keep(s, BENCH_SIX, "held", records[i]);
        if (code == 0) code = keep(s, BENCH_ALONE, "held --with redis-wait", records[i]);
    }
    return code;
}

static int draw(struct suite *s)
{
    int code;

    puts("now what is only for the pictures");
    stop_others(s, BENCH_ALONE, BENCH_ALONE); /* memory is told of records that are new */
    code = bench_lab_start(s->lab, BENCH_SIX);
    if (code == 0) code = draw_memory(s);
    if (code == 0) code = draw_rates(s);
    if (code == 0)
        code = keep(s, BENCH_SIX,
                    "run -w b --duration 20s --target 5000 --at 25% kill:3 --at 60% start-empty:3 "
                    "--csv \"$2/failure.csv\"",
                    "--value 1KiB --records 20000");
    return code;
}

/* ---- All of it ---- */

static int write_lines(const struct suite *s, const char *name, const json_t *lines)
{
    char path[BENCH_PATH_SIZE];
    const json_t *line;
    FILE *out;
    size_t i;
    int rc;

    if (snprintf(path, sizeof(path), "%s/%s", s->options->folder, name) >= BENCH_PATH_SIZE)
        return bench_fail(BENCH_USAGE, "the path is too long");
    out = fopen(path, "we");
    if (!out) return bench_fail(BENCH_ENVIRONMENT, "%s: %s", path, strerror(errno));
    json_array_foreach(lines, i, line)
    {
        json_dumpf(line, out, JSON_COMPACT | JSON_REAL_PRECISION(6));
        fputc('\n', out);
    }
    rc = ferror(out);
    return fclose(out) == 0 && rc == 0
               ? 0
               : bench_fail(BENCH_ENVIRONMENT, "%s: cannot be written", path);
}

static int measure_all(struct suite *s)
{
    const struct bench_options *o = s->options;
    const struct bench_goal *before = NULL;
    int code = 0;

    for (size_t i = 0; i < bench_goal_count && code == 0; i++) {
        const struct bench_goal *g = &bench_goals[i];
        if (o->goal != 0 && o->goal != g->number) continue;
        measure(s, g, before);
        judge(s, g);
        before = g;
        /* Each time: it takes long, and may be ended. One goal is no reason to replace them all. */
        if (o->goal == 0) code = write_lines(s, "goals.json", s->goals);
    }
    if (o->goal != 0 || code != 0) return code;
    if (draw(s) != 0) s->missed = true;
    code = write_lines(s, "runs.json", s->runs);
    return code != 0 ? code : bench_page_write(o->folder);
}

/* Before all that time is spent. */
static int check_needs(const char *folder)
{
    int code = bench_rival_check_build();

    if (code != 0) return code;
    if (mkdir(folder, 0777) < 0 && errno != EEXIST)
        return bench_fail(BENCH_ENVIRONMENT, "%s: %s", folder, strerror(errno));
    return bench_page_check();
}

static int run(const struct bench_options *o)
{
    struct suite s = {.options = o, .goals = json_array(), .runs = json_array()};
    int code = o->folder ? check_needs(o->folder) : 0;

    if (code == 0) code = bench_lab_open(o->folder, o->secure, &s.lab);
    if (code == 0) code = measure_all(&s);
    bench_lab_close(s.lab);
    for (unsigned i = 0; i < SIDES; i++)
        json_decref(s.outputs[i]);
    json_decref(s.goals);
    json_decref(s.runs);
    return code == 0 && s.missed ? BENCH_FAILED : code;
}

const struct bench_command bench_suite = {
    .name = "suite",
    .summary = "all goals, in clusters of its own: a table, and a report with pictures",
    .help =
        "Takes up to an hour, in which nothing else should run. DIR gets goals.json, with all\n"
        "that was measured, runs.json for the pictures, and what 'sherd-bench report' makes of\n"
        "them. With --goal there is no DIR: its lines of the table are only printed.\n"
        "'stolen' is the share of the processors' time that a hypervisor gave to others.\n"
        "Exit code 1: a goal was missed. conf/install-deps.sh --compare installs what it needs;\n"
        "run cmake again after that, and build: without etcd's library it does not begin.\n\n"
        "  sherd-bench suite bench/results\n"
        "  sherd-bench suite --goal 3 --runs 9\n",
    .options = BENCH_TAKES(RUNS) | BENCH_TAKES(GOAL) | BENCH_TAKES(SECURE),
    .takes_folder = true,
    .run = run,
};
