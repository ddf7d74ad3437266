/* page.c - a page with pictures, from what commands of sherd-bench printed as JSON. */
#include <errno.h>
#include <glob.h>
#include <jansson.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "bench/bench.h"
#include "bench/host.h"
#include "bench/load/progress.h"
#include "bench/load/workload.h"

enum { POINTS_MIN = 3, CURVES_MAX = 8, TITLE_SIZE = 256 };

/* A line for all that differ only in x. */
static const struct picture {
    const char *name, *title;
    const char *x, *x_label, *y, *y_label;
    const char *same, *same_label; /* of a line, beside the workload; NULL: of which system */
} pictures[] = {
    {"depth",  "Throughput over operations in flight", "depth", "operations in flight", "ops_s",
     "operations a second",                                                                                                           "value", "bytes"    },
    {"size",   "Throughput over the size of values",   "value", "bytes of a value",     "mb_s",
     "MB/s of values",                                                                                                                "depth", "in flight"},
    {"memory", "Memory",                               "value", "bytes of a value",     "bytes_byte", "bytes held for a byte stored",
     NULL,                                                                                                                                     NULL       },
};

static double number_at(const json_t *line, const char *name)
{
    return json_number_value(json_object_get(line, name));
}

static const char *text_at(const json_t *line, const char *name)
{
    const char *text = json_string_value(json_object_get(line, name));

    return text ? text : "";
}

/* ---- What there is ---- */

/* What a folder has. */
struct input {
    json_t *lines;  /* of all *.json */
    json_t *series; /* names of the *.csv that have two points to draw */
};

/* Both readers return 0, or an exit code. */
static int read_lines(const char *name, FILE *file, struct input *in)
{
    for (size_t count = 1; fscanf(file, " ") != EOF && !feof(file); count++) {
        json_error_t error;

        if (json_array_append_new(in->lines, json_loadf(file, JSON_DISABLE_EOF_CHECK, &error)) != 0)
            return bench_fail(BENCH_USAGE, "%s, result %zu: %s", name, count, error.text);
    }
    return 0;
}

/* gnuplot reads the numbers again, but would complain in its own terms. */
static int read_series(const char *name, FILE *file, struct input *in)
{
    char line[256];
    size_t number = 1;

    if (!fgets(line, sizeof(line), file) || strcmp(line, BENCH_PROGRESS_HEAD) != 0)
        return bench_fail(BENCH_USAGE, "%s was not written by --csv", name);
    while (fgets(line, sizeof(line), file)) {
        int end = 0;

        number++;
        sscanf(line, "%*f,%*f,%*f,%*f,%*f,%*f,%*f %n", &end);
        if (end == 0 || line[end] != '\0')
            return bench_fail(BENCH_USAGE, "%s:%zu: seven numbers are expected", name, number);
    }
    if (number > 2) json_array_append_new(in->series, json_string_nocheck(name));
    return 0;
}

static int read_file(const char *name, struct input *in)
{
    bool is_json = strcmp(strrchr(name, '.'), ".json") == 0;
    FILE *file = fopen(name, "re");
    int code;

    if (!file) return bench_fail(BENCH_ENVIRONMENT, "%s: %s", name, strerror(errno));
    code = is_json ? read_lines(name, file, in) : read_series(name, file, in);
    if (code == 0 && ferror(file)) code = bench_fail(BENCH_ENVIRONMENT, "%s cannot be read", name);
    fclose(file);
    return code;
}

static void input_fini(struct input *in)
{
    json_decref(in->lines);
    json_decref(in->series);
}

/* Of the current folder. *in is to be ended in any case. */
static int read_input(struct input *in)
{
    glob_t files = {0};
    int code = 0, rc;

    *in = (struct input){json_array(), json_array()};
    rc = glob("*.{json,csv}", GLOB_BRACE | GLOB_MARK | GLOB_ERR, NULL, &files);
    if (rc != 0 && rc != GLOB_NOMATCH)
        code = bench_fail(BENCH_ENVIRONMENT, "the folder cannot be read");
    for (size_t i = 0; i < files.gl_pathc && code == 0; i++)
        if (!strchr(files.gl_pathv[i], '/')) /* GLOB_MARK ends the names of folders so */
            code = read_file(files.gl_pathv[i], in);
    globfree(&files);
    return code;
}

__attribute__((format(printf, 2, 3))) static void append(char out[TITLE_SIZE], const char *format,
                                                         ...)
{
    size_t size = strlen(out);
    va_list arguments;

    va_start(arguments, format);
    vsnprintf(out + size, TITLE_SIZE - size, format, arguments);
    va_end(arguments);
}

/* What differs from the built-in workload of its name. A file's name tells nothing. */
static void append_workload(char out[TITLE_SIZE], const json_t *line)
{
    const char *name = text_at(line, json_object_get(line, "of") ? "of" : "workload");
    const char *wanted = text_at(line, "wanted");
    struct bench_workload usual;

    if (wanted[0] == '\0' || strcmp(name, "load") == 0) return;
    if (!bench_workload_find(name, &usual))
        append(out, " (%s, %s)", text_at(line, "mix"), wanted);
    else if (strcmp(wanted, bench_wanted_names[usual.wanted]) != 0)
        append(out, ", %s", wanted);
}

/* `name`, and all else that makes runs differ. */
static void name_run(const char *name, const json_t *line, char out[TITLE_SIZE])
{
    snprintf(out, TITLE_SIZE, "%.60s", name);
    append_workload(out, line);
    if (number_at(line, "clients") > 1) append(out, ", %.0f clients", number_at(line, "clients"));
    if (number_at(line, "target") > 0) append(out, ", at %.0f/s", number_at(line, "target"));
    if (json_object_get(line, "dead_nodes")) append(out, ", with faults");
    if (json_is_true(json_object_get(line, "quorum"))) append(out, ", quorum");
    if (json_is_true(json_object_get(line, "verify"))) append(out, ", verified");
    if (json_is_true(json_object_get(line, "coalesce"))) append(out, ", coalesced");
}

/* What has one name is averaged. */
static void name_line(const struct picture *p, const json_t *line, char out[TITLE_SIZE])
{
    char name[TITLE_SIZE] = "";

    if (json_object_get(line, "record")) /* the ceiling has no values */
        snprintf(name, sizeof(name), "%s, records of %.0f", text_at(line, "workload"),
                 number_at(line, "record"));
    else if (p->same && json_object_get(line, "engine"))
        snprintf(name, sizeof(name), "%s, %s, %.0f %s", text_at(line, "engine"),
                 text_at(line, "of"), number_at(line, p->same), p->same_label);
    else if (p->same)
        snprintf(name, sizeof(name), "%s, %.0f %s", text_at(line, "workload"),
                 number_at(line, p->same), p->same_label);
    /* Larger values are fewer, if they are to fit. */
    if (strcmp(p->x, "value") != 0 && json_object_get(line, "records"))
        append(name, ", %.0f records", number_at(line, "records"));
    name_run(p->same ? name : text_at(line, "system"), line, out);
}

static size_t count_different(const json_t *points, const char *x)
{
    size_t count = 0;

    for (size_t i = 0; i < json_array_size(points); i++) {
        const json_t *mine = json_object_get(json_array_get(points, i), x);
        size_t j = 0;
        while (j < i && !json_equal(mine, json_object_get(json_array_get(points, j), x)))
            j++;
        count += j == i;
    }
    return count;
}

static void add_to(json_t *groups, const char *title, json_t *one)
{
    if (!json_object_get(groups, title)) json_object_set_new(groups, title, json_array());
    json_array_append(json_object_get(groups, title), one);
}

/* Name of a line of the picture -> what lies on it. Two points make no line. */
static json_t *choose_lines(const struct picture *p, json_t *all)
{
    json_t *chosen = json_object(), *points, *one;
    const char *name;
    char title[TITLE_SIZE];
    void *next;
    size_t i;

    json_array_foreach(all, i, one)
    {
        if (!json_object_get(one, p->x) || !json_object_get(one, p->y)) continue;
        name_line(p, one, title);
        add_to(chosen, title, one);
    }
    json_object_foreach_safe(chosen, next, name, points)
    {
        if (count_different(points, p->x) < POINTS_MIN) json_object_del(chosen, name);
    }
    return chosen;
}

static bool is_run(const json_t *line)
{
    return json_object_get(line, "ops_s") &&
           json_object_get(json_object_get(line, "latency_us"), "p99");
}

/* Adds the runs that are on none of the lines of `p`, as many to a group as can be told apart. */
static void add_other_runs(const struct picture *p, json_t *all, json_t *lines)
{
    json_t *one;
    char title[TITLE_SIZE];
    size_t i, count = 0;

    json_array_foreach(all, i, one)
    {
        name_line(p, one, title);
        if (!is_run(one) || json_object_get(lines, title)) continue;
        snprintf(title, sizeof(title), "single runs, part %zu", count++ / CURVES_MAX + 1);
        add_to(lines, title, one);
    }
}

/* ---- Pictures ---- */

/* Names of files and of workloads may have anything in them; after a newline gnuplot would take the
 * rest for a command. */
static void put_text(FILE *plot, const char *text)
{
    for (; *text; text++) {
        if (*text == '\'') fputc('\'', plot);
        fputc((unsigned char)*text < ' ' ? '?' : *text, plot);
    }
}

static void put_quoted(FILE *plot, const char *text)
{
    fputc('\'', plot);
    put_text(plot, text);
    fputc('\'', plot);
}

/* With a folder: a name that begins with '<' or '|' is a command of the shell. */
static void put_file(FILE *plot, const char *name, const char *ending)
{
    fputs("'./", plot);
    put_text(plot, name);
    fprintf(plot, "%s'", ending);
}

static void begin_picture(FILE *plot, const char *name, const char *title, const char *x,
                          const char *y)
{
    fputs("reset\nset terminal svg size 800,480 dynamic background 'white' font 'sans-serif,14'\n"
          "set output ",
          plot);
    put_file(plot, name, ".svg");
    fputs("\nset title ", plot);
    put_quoted(plot, title);
    fprintf(plot,
            "\nset xlabel '%s'\nset ylabel '%s'\n"
            "set key outside right\nset grid\nset yrange [0:*]\nset format y '%%.10g'\n",
            x, y);
}

static void draw_lines(FILE *plot, const struct picture *p, json_t *lines)
{
    const char *name;
    json_t *points, *one;
    size_t i, line = 0;

    json_object_foreach(lines, name, points)
    {
        fprintf(plot, "$line%zu << EOD\n", line++);
        json_array_foreach(points, i, one)
        {
            fprintf(plot, "%f %f\n", number_at(one, p->x), number_at(one, p->y));
        }
        fputs("EOD\n", plot);
    }
    begin_picture(plot, p->name, p->title, p->x_label, p->y_label);
    fputs("set logscale x 2\nset format x '%.0f'\nset xtics rotate by -45\nplot ", plot);
    line = 0;
    json_object_foreach(lines, name, points)
    {
        fprintf(plot, "%s$line%zu smooth unique with linespoints lw 2 pt 7 ps 0.6 title ",
                line == 0 ? "" : ", ", line);
        put_quoted(plot, name);
        line++;
    }
    fputc('\n', plot);
}

/* Of every run of a line: how late most of it was, and how late the rest. */
static void draw_latency(FILE *plot, const char *name, const char *title, json_t *points)
{
    static const char *const shares[] = {"p50", "p90", "p99", "p99_9", "max"};
    json_t *one;
    size_t i;

    json_array_foreach(points, i, one)
    {
        const json_t *latency = json_object_get(one, "latency_us");
        fprintf(plot, "$run%zu << EOD\n", i);
        for (size_t j = 0; j < LEN(shares); j++)
            fprintf(plot, "%s %f\n", j == 3 ? "p99.9" : shares[j], number_at(latency, shares[j]));
        fputs("EOD\n", plot);
    }
    begin_picture(plot, name, title, "share of the operations", "microseconds at most");
    fputs("set key below height 1 Left reverse font ',10'\nset logscale y\nset yrange [*:*]\nplot ",
          plot);
    json_array_foreach(points, i, one)
    {
        char run[TITLE_SIZE];

        fprintf(plot, "%s$run%zu using 2:xtic(1) with linespoints lw 2 pt 7 ps 0.6 title ",
                i == 0 ? "" : ", ", i);
        name_run(text_at(one, "workload"), one, run);
        append(run, ", %.0f B, depth %.0f", number_at(one, "value"), number_at(one, "depth"));
        put_quoted(plot, run);
    }
    fputc('\n', plot);
}

static void draw_seconds(FILE *plot, const char *name, const char *file)
{
    begin_picture(plot, name, name, "seconds", "operations a second");
    fputs("set datafile separator ','\nset y2label 'p99, microseconds'\nset y2tics\n"
          "set y2range [0:*]\nset format y2 '%.10g'\nplot ",
          plot);
    put_file(plot, file, "");
    fputs(" skip 1 using 2:3 with lines lw 2 title 'operations', "
          "'' skip 1 using 2:($5 > 0 ? $5 : NaN) axes x1y2 with lines title 'p99', "
          "'' skip 1 using 2:7 with impulses lw 3 title 'failed'\n",
          plot);
}

/* ---- The page ---- */

static void show(FILE *page, const char *name, const char *title)
{
    fprintf(page, "![%s](%s.svg)\n\n", title, name);
}

/* There is none if all operations have failed. */
static bool has_latency(json_t *runs)
{
    json_t *one;
    size_t i;

    json_array_foreach(runs, i, one)
    {
        if (number_at(json_object_get(one, "latency_us"), "p99") > 0) return true;
    }
    return false;
}

/* A picture for each group of runs. */
static void show_latencies(FILE *page, FILE *plot, json_t *lines)
{
    char name[32], title[TITLE_SIZE + 16];
    const char *line;
    json_t *points;
    unsigned i = 0;

    json_object_foreach(lines, line, points)
    {
        if (!has_latency(points)) continue;
        snprintf(name, sizeof(name), "latency-%u", ++i);
        snprintf(title, sizeof(title), "Latency: %s", line);
        draw_latency(plot, name, title, points);
        show(page, name, title);
    }
}

static void show_seconds(FILE *page, FILE *plot, json_t *series)
{
    char name[64];
    json_t *one;
    size_t i;

    json_array_foreach(series, i, one)
    {
        const char *file = json_string_value(one);

        snprintf(name, sizeof(name), "%.*s", (int)(strrchr(file, '.') - file), file);
        draw_seconds(plot, name, file);
        show(page, name, name);
    }
}

/* A picture needs several runs that differ in one thing. */
static void write_runs(FILE *page, json_t *all)
{
    bool begun = false;
    json_t *one;
    size_t i;

    json_array_foreach(all, i, one)
    {
        const json_t *latency = json_object_get(one, "latency_us");
        char name[TITLE_SIZE];

        if (!is_run(one)) continue;
        if (!begun)
            fputs("| run | records | bytes | in flight | operations a second | p50, us | p99, us | "
                  "failed |\n"
                  "| - | -: | -: | -: | -: | -: | -: | -: |\n",
                  page);
        begun = true;
        name_run(text_at(one, "workload"), one, name);
        if (number_at(one, "not_begun") > 0)
            append(name, ", **%.0f not begun**", number_at(one, "not_begun"));
        fprintf(page, "| %s | %.0f | %.0f | %.0f | %.0f | %.0f | %.0f | %.0f |\n", name,
                number_at(one, "records"), number_at(one, "value"),
                number_at(one, "depth") * number_at(one, "clients"), number_at(one, "ops_s"),
                number_at(latency, "p50"), number_at(latency, "p99"), number_at(one, "failed"));
    }
}

/* A row, if it has the figures of these names. */
static void write_comparison(FILE *page, const json_t *one, const char *workload, const char *rate,
                             const char *times)
{
    char name[TITLE_SIZE];

    if (!json_object_get(one, times)) return;
    name_run(workload, one, name);
    fprintf(page, "| %s | %s | %.0f | %.0f | %.0f | %.2f |\n", text_at(one, "system"), name,
            number_at(one, "value"), number_at(one, "depth"), number_at(one, rate),
            number_at(one, times));
}

static bool is_comparison(const json_t *line)
{
    return strcmp(text_at(line, "workload"), "compare") == 0;
}

static void write_comparisons(FILE *page, json_t *all)
{
    bool begun = false;
    json_t *one;
    size_t i;

    json_array_foreach(all, i, one)
    {
        if (!is_comparison(one)) continue;
        if (!begun)
            fputs("\n| store | sherd's run | bytes | in flight | operations a second | sherd, "
                  "times as many |\n"
                  "| - | - | -: | -: | -: | -: |\n",
                  page);
        begun = true;
        write_comparison(page, one, "write", "write_ops_s", "sherd_writes_times");
        write_comparison(page, one, "read", "read_ops_s", "sherd_reads_times");
        write_comparison(page, one, text_at(one, "of"), "their_ops_s", "sherd_times");
    }
}

static bool is_engine(const json_t *line) { return json_object_get(line, "engine") != NULL; }

static void write_engines(FILE *page, json_t *all)
{
    bool begun = false;
    json_t *one;
    size_t i;

    json_array_foreach(all, i, one)
    {
        if (!is_engine(one)) continue;
        if (!begun)
            fputs("\n| engine | run | bytes | in flight | operations a second | p50, us | p99, us | "
                  "servers' CPU, us an operation | client's | memory, MB |\n"
                  "| - | - | -: | -: | -: | -: | -: | -: | -: | -: |\n",
                  page);
        begun = true;
        fprintf(page, "| %s | %s | %.0f | %.0f | %.0f | %.0f | %.0f | %.0f | %.0f | %.0f |\n",
                text_at(one, "engine"), text_at(one, "of"), number_at(one, "value"),
                number_at(one, "depth"), number_at(one, "ops_s"), number_at(one, "p50_us"),
                number_at(one, "p99_us"), number_at(one, "server_cpu_us"),
                number_at(one, "client_cpu_us"), number_at(one, "resident_bytes") / 1e6);
    }
}

/* What has no table of its own is listed as it is, so that no result is missing from the page. */
static void write_others(FILE *page, json_t *all)
{
    bool begun = false;
    json_t *one;
    size_t i;

    json_array_foreach(all, i, one)
    {
        if (is_run(one) || is_engine(one) || is_comparison(one)) continue;
        fputs(begun ? "    " : "\nOther results:\n\n    ", page);
        begun = true;
        json_dumpf(one, page, JSON_ENCODE_ANY | JSON_REAL_PRECISION(10));
        fputc('\n', page);
    }
}

static void write_page(FILE *page, FILE *plot, const struct input *in)
{
    json_t *all = in->lines;

    fputs("# What was measured\n\n", page);
    bench_host_describe(page);
    for (size_t i = 0; i < LEN(pictures); i++) {
        json_t *lines = choose_lines(&pictures[i], all);
        if (json_object_size(lines) > 0) {
            draw_lines(plot, &pictures[i], lines);
            show(page, pictures[i].name, pictures[i].title);
        }
        if (i == 0) {
            add_other_runs(&pictures[i], all, lines);
            show_latencies(page, plot, lines);
        }
        json_decref(lines);
    }
    show_seconds(page, plot, in->series);
    write_runs(page, all);
    write_comparisons(page, all);
    write_engines(page, all);
    write_others(page, all);
}

static int check_gnuplot(void)
{
    if (system("gnuplot --version >/dev/null 2>&1") == 0) return 0;
    return bench_fail(BENCH_ENVIRONMENT,
                      "there is no gnuplot: conf/install-deps.sh --compare installs it");
}

/* Into the current folder, which has this name. */
static int write_files(const char *folder, const struct input *in)
{
    FILE *page, *plot;
    bool good;

    if (check_gnuplot() != 0) return BENCH_ENVIRONMENT;
    page = fopen("report.md", "we");
    if (!page) return bench_fail(BENCH_ENVIRONMENT, "%s/report.md: %s", folder, strerror(errno));
    plot = popen("gnuplot", "we");
    if (plot) write_page(page, plot, in);
    good = fclose(page) == 0;
    if (!plot || pclose(plot) != 0) return bench_fail(BENCH_ENVIRONMENT, "gnuplot failed");
    if (!good) return bench_fail(BENCH_ENVIRONMENT, "%s/report.md cannot be written", folder);
    printf("%s/report.md is written\n", folder);
    return 0;
}

static int write_folder(const char *folder)
{
    struct input in;
    int code;

    if (chdir(folder) < 0) return bench_fail(BENCH_ENVIRONMENT, "%s: %s", folder, strerror(errno));
    code = read_input(&in);
    if (code == 0 && json_array_size(in.lines) + json_array_size(in.series) == 0)
        code = bench_fail(BENCH_USAGE, "%s has no results in *.json or *.csv", folder);
    if (code == 0) code = write_files(folder, &in);
    input_fini(&in);
    return code;
}

static int run(const struct bench_options *o) { return write_folder(o->folder); }

const struct bench_command bench_report = {
    .name = "report",
    .summary = "a page with pictures, from the JSON that other commands printed into files",
    .help = "Reads all lines of DIR/*.json, and the seconds of runs in DIR/*.csv. Writes\n"
            "DIR/report.md: tables of what run, load and compare printed, the latencies of runs,\n"
            "and lines where three runs differ in --depth alone, or in --value (and maybe\n"
            "--records), or three of held in --value.\n\n"
            "  sherd-bench run --dir /tmp/six -w b --csv results/b.csv --json >results/b.json\n"
            "  sherd-bench report results\n",
    .takes_folder = true,
    .run = run,
};
