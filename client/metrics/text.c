#include "client/metrics/text.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

static const struct definition {
    const char *type, *name, *labels, *help;
} table[] = {
#define X(id, type, name, labels, help) {#type, name, labels, help},
    SHERD_METRIC_MAP(X)
#undef X
};

static void write_label(FILE *out, bool is_first, const char *name, size_t name_size,
                        const char *value)
{
    fprintf(out, "%c%.*s=\"", is_first ? '{' : ',', (int)name_size, name);
    for (; *value; value++) {
        if (strchr("\\\"\n", *value)) fputc('\\', out);
        fputc(*value == '\n' ? 'n' : *value, out);
    }
    fputc('"', out);
}

/* Writes a line up to its value. Returns the stream for that, or NULL. `bound` may be NULL. */
static FILE *begin_sample(struct sherd_metrics *m, enum sherd_metric metric, const char *suffix,
                          const char *const *labels, const char *bound)
{
    struct sherd_metric_samples *samples = &m->of[metric];
    const char *names = table[metric].labels;
    size_t count = 0;

    if (!samples->stream) samples->stream = open_memstream(&samples->text, &samples->size);
    if (!samples->stream) m->has_failed = true;
    if (m->has_failed) return NULL;
    fprintf(samples->stream, "%s%s", table[metric].name, suffix);
    for (; labels && labels[count]; count++) {
        size_t size = strcspn(names, ",");

        assert(size > 0);
        write_label(samples->stream, count == 0, names, size, labels[count]);
        names += size + (names[size] == ',');
    }
    assert(*names == '\0');
    if (bound) write_label(samples->stream, count == 0, "le", strlen("le"), bound);
    fputs(count > 0 || bound ? "} " : " ", samples->stream);
    return samples->stream;
}

static void write_integer(FILE *out, uint64_t value)
{
    if (out) fprintf(out, "%" PRIu64 "\n", value);
}

static void write_real(FILE *out, double value)
{
    if (out) fprintf(out, "%.15g\n", value);
}

void sherd_metrics_add(struct sherd_metrics *m, enum sherd_metric metric, const char *const *labels,
                       uint64_t value)
{
    write_integer(begin_sample(m, metric, "", labels, NULL), value);
}

void sherd_metrics_add_real(struct sherd_metrics *m, enum sherd_metric metric,
                            const char *const *labels, double value)
{
    write_real(begin_sample(m, metric, "", labels, NULL), value);
}

void sherd_metrics_add_buckets(struct sherd_metrics *m, enum sherd_metric metric,
                               const char *const *labels,
                               const struct sherd_metric_buckets *buckets)
{
    uint64_t count = 0;

    for (size_t i = 0; i <= buckets->bound_count; i++) {
        char bound[32] = "+Inf";

        if (i < buckets->bound_count)
            snprintf(bound, sizeof(bound), "%.15g", (double)buckets->bounds_us[i] / 1e6);
        count += buckets->counts[i];
        write_integer(begin_sample(m, metric, "_bucket", labels, bound), count);
    }
    write_real(begin_sample(m, metric, "_sum", labels, NULL), (double)buckets->sum_us / 1e6);
    write_integer(begin_sample(m, metric, "_count", labels, NULL), count);
}

/* Returns whether everything was written. */
static bool close_stream(FILE *stream)
{
    bool is_whole = !ferror(stream);

    return fclose(stream) == 0 && is_whole;
}

char *sherd_metrics_finish(struct sherd_metrics *m)
{
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    bool is_whole = out && !m->has_failed;

    for (size_t i = 0; i < SHERD_METRICS; i++) {
        const struct definition *d = &table[i];

        if (!m->of[i].stream) continue;
        if (!close_stream(m->of[i].stream) || !m->of[i].text) is_whole = false;
        if (is_whole)
            fprintf(out, "# HELP %s %s\n# TYPE %s %s\n%s", d->name, d->help, d->name, d->type,
                    m->of[i].text);
        free(m->of[i].text);
    }
    *m = (struct sherd_metrics){0};
    if (out && close_stream(out) && is_whole) return text;
    free(text);
    return NULL;
}
