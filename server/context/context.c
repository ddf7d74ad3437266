#include "server/context/context.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

enum {
    SECOND_US = 1000000,
    SHORTEST_US = SECOND_US / 2, /* the kernel counts processor time in steps of 10 ms */
};

bool sherd_context_is_due(const struct sherd_context *c, uint64_t now_us)
{
    uint64_t last_us = c->last.service.now_us;

    return now_us / SECOND_US > last_us / SECOND_US && now_us - last_us >= SHORTEST_US;
}

void sherd_context_sample(struct sherd_context *c, const struct sherd_service_reading *service)
{
    struct sherd_reading reading = {.service = *service};

    sherd_host_read(&c->host, &reading.host);
    if (c->last.service.now_us != 0) {
        c->now = sherd_sampler_compare(&c->last, &reading);
        c->busy_percents[c->count++ % SHERD_STRAIN_SAMPLES] = (uint8_t)c->now.busy_percent;
        sherd_timeline_add(&c->timeline, service->now_us / 1000, &c->now);
    }
    c->last = reading;
}

struct sherd_strain sherd_context_strain(const struct sherd_context *c)
{
    unsigned sum = 0;

    for (size_t i = 0; i < SHERD_STRAIN_SAMPLES; i++)
        sum += c->busy_percents[i];
    return (struct sherd_strain){.busy_percent = (uint8_t)(sum / SHERD_STRAIN_SAMPLES),
                                 .full_percent = c->last.service.full_percent};
}

json_t *sherd_context_now_json(const struct sherd_context *c)
{
    json_t *out = c->count != 0 ? json_pack("{s:I}", "time_ms", (json_int_t)c->now.time_ms) : NULL;

    if (!out) return NULL;
#define X(name) json_object_set_new(out, #name, json_integer((json_int_t)c->now.name));
    SHERD_SAMPLE_MAP(X)
#undef X
    return out;
}

/* A history has thousands of numbers, and clients wait meanwhile, so it is not built as a tree. */
struct printer {
    FILE *out;
    const char *separator;
};

static void print_sample(void *context, const struct sherd_sample *s)
{
    struct printer *p = context;

    fprintf(p->out, "%s{\"time_ms\":%" PRIu64, p->separator, s->time_ms);
#define X(name) fprintf(p->out, ",\"" #name "\":%" PRIu64, s->name);
    SHERD_SAMPLE_MAP(X)
#undef X
    fputc('}', p->out);
    p->separator = ",";
}

char *sherd_context_text(const struct sherd_context *c, uint64_t last_ms)
{
    char *text = NULL;
    size_t size = 0;
    struct printer p = {open_memstream(&text, &size), ""};
    bool has_failed;

    if (!p.out) return NULL;
    fputs(c->count != 0 ? "{\"now\":" : "{\"now\":null", p.out);
    if (c->count != 0) print_sample(&p, &c->now);
    fprintf(p.out, ",\"step_ms\":%" PRIu64 ",\"history\":[", sherd_timeline_step_ms(last_ms));
    p.separator = "";
    sherd_timeline_each(&c->timeline, c->last.service.now_us / 1000, last_ms, print_sample, &p);
    fputs("]}", p.out);
    has_failed = ferror(p.out) != 0;
    if (fclose(p.out) == 0 && !has_failed) return text;
    free(text);
    return NULL;
}
