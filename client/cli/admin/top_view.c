#include "client/cli/admin/top_view.h"

#include <string.h>
#include <sys/param.h>
#include <time.h>

#include "client/cli/cli.h"

enum { SUMMARY_ROWS = 3, HEADING_ROWS = 2, FAIR_ROWS = 3, KEY_SHOWN_MAX = 200 };
enum unit { COUNT, BYTES, PERCENT, RATIO, MICROSECONDS };

/* A short text that can be returned by value. */
struct cell {
    char text[24];
};

/* The member of an object for a human, or "-" if it is not known. */
static struct cell show(const json_t *object, const char *name, enum unit unit)
{
    const json_t *member = json_object_get(object, name);
    double value = json_number_value(member);
    struct cell cell = {"-"};
    size_t size = sizeof(cell.text);

    if (!json_is_number(member) || value < 0) return cell;
    if (unit == BYTES)
        cli_show_size(cell.text, (uint64_t)value);
    else if (unit == PERCENT)
        snprintf(cell.text, size, "%.0f%%", value);
    else if (unit == RATIO)
        snprintf(cell.text, size, "%.1f%%", value * 100);
    else if (unit == MICROSECONDS)
        snprintf(cell.text, size, value < 1e5 ? "%.2f ms" : "%.0f ms", value / 1000);
    else if (value >= 1e6)
        snprintf(cell.text, size, "%.1fM", value / 1e6);
    else
        snprintf(cell.text, size, json_is_real(member) && value > 0 && value < 10 ? "%.1f" : "%.0f",
                 value);
    return cell;
}

static const char *show_text(char out[CLI_SHOWN_SIZE], const json_t *object, const char *name)
{
    const json_t *text = json_object_get(object, name);

    return cli_show(out, (struct sherd_bytes){json_string_value(text), json_string_length(text)},
                    KEY_SHOWN_MAX);
}

static struct cell show_fullness(const json_t *node, const char *used, const char *capacity)
{
    double limit = json_number_value(json_object_get(node, capacity));
    struct cell cell = {"-"};

    if (limit > 0)
        snprintf(cell.text, sizeof(cell.text), "%.0f%%",
                 100 * json_number_value(json_object_get(node, used)) / limit);
    return cell;
}

#define NODE_FORMAT      "%4s %-11s %7s %4s %8s %8s %4s %4s %7s %6s %7s\n"
#define OPERATION_FORMAT "%-12.12s %9s %12s %9s %10s %10s %10s\n"
#define KEY_FORMAT       "%10s  %-16s %s\n"

/* Each of these prints a row of its table, or the heading if `row` is NULL. */

static void print_node(FILE *out, const json_t *row)
{
    char state[CLI_SHOWN_SIZE];
    struct cell repair = show(row, "repair_percent", PERCENT);

    if (row == NULL) {
        fprintf(out, NODE_FORMAT, "NODE", "STATE", "REQ/S", "CPU", "MEMORY", "STORED", "FULL",
                "TIER", "KEYS", "CONNS", "REPAIRS");
        return;
    }
    if (strcmp(repair.text, "-") == 0) repair = show(row, "repairs_waiting", COUNT);
    fprintf(out, NODE_FORMAT, show(row, "id", COUNT).text, show_text(state, row, "state"),
            show(row, "requests_per_second", COUNT).text, show(row, "cpu_percent", PERCENT).text,
            show(row, "rss_bytes", BYTES).text, show(row, "bytes", BYTES).text,
            show_fullness(row, "bytes", "bytes_max").text,
            show_fullness(row, "memory_tier_bytes", "memory_tier_bytes_max").text,
            show(row, "keys", COUNT).text, show(row, "connections", COUNT).text, repair.text);
}

static void print_operation(FILE *out, const json_t *row)
{
    char kind[CLI_SHOWN_SIZE];

    if (row == NULL)
        fprintf(out, OPERATION_FORMAT, "OPERATION", "OPS/S", "CONFLICTS/S", "ERRORS/S", "P50",
                "P90", "P99");
    else
        fprintf(out, OPERATION_FORMAT, show_text(kind, row, "kind"),
                show(row, "per_second", COUNT).text, show(row, "conflicts_per_second", COUNT).text,
                show(row, "errors_per_second", COUNT).text, show(row, "p50_us", MICROSECONDS).text,
                show(row, "p90_us", MICROSECONDS).text, show(row, "p99_us", MICROSECONDS).text);
}

static void print_hot_key(FILE *out, const json_t *row)
{
    char ns[CLI_SHOWN_SIZE], key[CLI_SHOWN_SIZE];

    if (row == NULL)
        fprintf(out, KEY_FORMAT, "OPS/S", "NAMESPACE", "HOT KEY");
    else
        fprintf(out, KEY_FORMAT, show(row, "per_second", COUNT).text, show_text(ns, row, "ns"),
                show_text(key, row, "key"));
}

static bool is_troubled(const json_t *row)
{
    const char *state = json_string_value(json_object_get(row, "state"));

    return state != NULL && strcmp(state, "up") != 0;
}

static void print_summary(FILE *out, const json_t *snapshot)
{
    const json_t *nodes = json_object_get(snapshot, "nodes"),
                 *repairs = json_object_get(snapshot, "repairs");
    time_t seconds = (time_t)(json_integer_value(json_object_get(snapshot, "time_ms")) / 1000);
    bool has_trouble = false;
    char clock[16] = "";
    struct tm local;

    if (localtime_r(&seconds, &local) != NULL) strftime(clock, sizeof(clock), "%T", &local);
    for (size_t i = 0; i < json_array_size(nodes); i++)
        has_trouble = has_trouble || is_troubled(json_array_get(nodes, i));
    fprintf(out, "sherd top %s   %s of %zu nodes answer%s\n", clock,
            show(snapshot, "nodes_answering", COUNT).text, json_array_size(nodes),
            has_trouble ? "; 'sherd status' says what to do" : "");
    fprintf(out, "Load:    %s operations/s, hit ratio %s\n",
            show(snapshot, "per_second", COUNT).text, show(snapshot, "hit_ratio", RATIO).text);
    fprintf(out, "Repairs: %s partitions degraded, %s lost; %s keys/s repaired, %s/s rebuilt\n",
            show(repairs, "degraded_partitions", COUNT).text,
            show(repairs, "lost_partitions", COUNT).text,
            show(repairs, "keys_per_second", COUNT).text,
            show(repairs, "rebuilt_bytes_per_second", BYTES).text);
}

struct table {
    const json_t *rows;
    void (*print)(FILE *out, const json_t *row);
    size_t lines; /* that it may take below its heading */
};

/* In a table that is cut short, the nodes that are not up come first, so that they are seen. */
static void print_table(FILE *out, const struct table *table)
{
    size_t count = json_array_size(table->rows), printed = 0;
    bool is_cut = table->lines < count, has_note = is_cut && table->lines > 1;
    size_t limit = has_note ? table->lines - 1 : table->lines;
    const json_t *row;
    size_t i;

    fputc('\n', out);
    table->print(out, NULL);
    for (int pass = 0; pass < 2; pass++)
        json_array_foreach(table->rows, i, row)
        {
            bool is_urgent = is_cut && is_troubled(row);

            if (printed == limit || is_urgent != (pass == 0)) continue;
            table->print(out, row);
            printed++;
        }
    if (has_note) fprintf(out, "     ... and %zu more\n", count - printed);
}

void cli_top_view_print(FILE *out, const json_t *snapshot, size_t rows)
{
    struct table tables[] = {
        {json_object_get(snapshot, "nodes"),      print_node,      0},
        {json_object_get(snapshot, "operations"), print_operation, 0},
        {json_object_get(snapshot, "hot_keys"),   print_hot_key,   0}
    };
    size_t fixed = SUMMARY_ROWS + HEADING_ROWS * LEN(tables);
    size_t left = rows == 0 ? SIZE_MAX : MAX(rows, fixed + LEN(tables)) - fixed;
    size_t fair = left >= 5 * (size_t)FAIR_ROWS ? FAIR_ROWS : 1;

    /* Each table gets a few lines in turn, and the rest goes to the first that needs it. */
    for (size_t round = 0; round <= fair; round++)
        for (struct table *t = tables; t < tables + LEN(tables); t++) {
            size_t wanted = json_array_size(t->rows) - t->lines;
            size_t granted = MIN(wanted, left);

            if (round < fair) granted = MIN(granted, 1);
            t->lines += granted;
            left -= granted;
        }
    print_summary(out, snapshot);
    for (size_t i = 0; i < LEN(tables); i++)
        print_table(out, &tables[i]);
}
