#include "client/cli/data/pump.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

enum { SMALL_BYTES = 1 << 20, SMALL_FILL_MS = 20 };

void cli_pump_count(struct cli_pump *pump, int code)
{
    pump->finished++;
    if (code == 0) return;
    pump->failed++;
    if (pump->code == 0) pump->code = code;
}

static void empty(struct cli_pump_slot *slot)
{
    free(slot->key);
    free(slot->memory);
    sherd_value_fini(&slot->op.result);
    *slot = (struct cli_pump_slot){.pump = slot->pump};
}

/* Operations stand still meanwhile, and their deadlines do not. */
static int with_file(int (*work)(struct cli_pump *pump, struct cli_pump_slot *slot),
                     struct cli_pump_slot *slot)
{
    uint64_t began_ms = cli_now_ms();
    int code = work(slot->pump, slot);

    slot->pump->files_ms += cli_now_ms() - began_ms;
    return code;
}

static int submit(struct cli_pump_slot *slot)
{
    slot->files_before_ms = slot->pump->files_ms;
    return sherd_submit(slot->pump->session.client, &slot->op);
}

/* True if the operation ran out of time without any effect, and other files took more than half of
 * that time. An UNCERTAIN write may have had an effect, so it is never submitted again. */
static bool was_held_up(const struct cli_pump_slot *slot)
{
    enum sherd_outcome outcome = slot->op.outcome;
    bool is_late =
        outcome == SHERD_TIMEOUT || outcome == SHERD_NO_CLUSTER || outcome == SHERD_NO_QUORUM;

    return is_late &&
           slot->pump->files_ms - slot->files_before_ms > slot->pump->session.timeout_ms / 2;
}

/* Called from sherd_poll. */
static void on_done(struct sherd_op *op)
{
    struct cli_pump_slot *slot = op->context;

    slot->is_done = !was_held_up(slot) || submit(slot) != 0;
}

static int make_key(const struct cli *cli, struct cli_pump_slot *slot)
{
    const char *prefix = cli->options.prefix != NULL ? cli->options.prefix : "";

    if (asprintf(&slot->key, "%s%s", prefix, slot->file->name) < 0) {
        slot->key = NULL;
        return cli_fail_errno(cli, -ENOMEM);
    }
    return cli_key(cli, slot->key, &slot->op.key);
}

static size_t bytes_of(const struct cli_pump_slot *slot)
{
    return slot->op.kind == SHERD_OP_GET ? SHERD_VALUE_MAX : slot->op.value.size;
}

static int start(struct cli_pump *pump, struct cli_pump_slot *slot)
{
    int code, rc;

    slot->op.kind = SHERD_OP_GET;
    slot->op.done = on_done;
    slot->op.context = slot;
    code = make_key(pump->cli, slot);
    if (code == 0 && pump->prepare != NULL) code = with_file(pump->prepare, slot);
    if (code != 0) return code;
    rc = submit(slot);
    if (rc != 0) return cli_fail_errno(pump->cli, rc);
    slot->is_busy = true;
    pump->busy++;
    pump->busy_bytes += bytes_of(slot);
    return 0;
}

static bool needs_stream(const struct cli_pump *pump, const struct cli_file *file)
{
    struct stat status;

    return pump->stream != NULL && stat(file->name, &status) == 0 &&
           (!S_ISREG(status.st_mode) || status.st_size > SHERD_VALUE_MAX);
}

static int stream(struct cli_pump *pump, struct cli_pump_slot *slot)
{
    int code = make_key(pump->cli, slot);

    return code != 0 ? code : pump->stream(pump, slot);
}

/* Writes in flight stand still while files are read, so slow files keep the depth low. */
static bool takes_more(const struct cli_pump *pump, uint64_t files_before_ms)
{
    return pump->busy < CLI_PUMP_DEPTH ||
           (pump->busy_bytes < SMALL_BYTES && pump->files_ms - files_before_ms < SMALL_FILL_MS);
}

static void fill(struct cli_pump *pump)
{
    uint64_t files_before_ms = pump->files_ms;

    for (size_t i = 0; i < LEN(pump->slots); i++) {
        struct cli_pump_slot *slot = &pump->slots[i];
        while (!slot->is_busy && pump->next < pump->files->count) {
            if (!takes_more(pump, files_before_ms)) return;

            bool is_streamed = needs_stream(pump, &pump->files->items[pump->next]);

            /* A stream can take any time, and a write in flight would become UNCERTAIN meanwhile.
             */
            if (is_streamed && pump->busy > 0) return;
            slot->pump = pump;
            slot->file = &pump->files->items[pump->next++];
            int code = is_streamed ? stream(pump, slot) : start(pump, slot);
            if (slot->is_busy) break;
            cli_bar_clear(&pump->bar);
            cli_pump_count(pump, code);
            empty(slot);
            if (is_streamed) return; /* so that the bar is drawn between two streams */
        }
    }
}

static void drain(struct cli_pump *pump)
{
    for (size_t i = 0; i < LEN(pump->slots); i++) {
        struct cli_pump_slot *slot = &pump->slots[i];
        if (!slot->is_done) continue;
        pump->busy_bytes -= bytes_of(slot);
        if (slot->op.outcome != SHERD_OK) cli_bar_clear(&pump->bar);
        cli_pump_count(pump, with_file(pump->judge, slot));
        empty(slot);
        pump->busy--;
    }
}

int cli_pump_open(struct cli_pump *pump)
{
    return cli_session_open(pump->cli, CLI_TIMEOUT_MS, &pump->session);
}

void cli_pump_close(struct cli_pump *pump)
{
    cli_session_close(&pump->session);
    for (size_t i = 0; i < LEN(pump->slots); i++)
        empty(&pump->slots[i]);
}

int cli_pump_run(struct cli_pump *pump)
{
    uint64_t began_ms = cli_now_ms(), total = pump->finished + pump->files->count;
    int rc = 0;

    cli_bar_init(&pump->bar, pump->cli, pump->label, 0);
    do {
        fill(pump);
        if (pump->busy > 0) rc = sherd_poll(pump->session.client, 100);
        drain(pump);
        cli_bar_set(&pump->bar, pump->finished, total, pump->bytes);
    } while (rc >= 0 && (pump->busy > 0 || pump->next < pump->files->count));
    cli_bar_clear(&pump->bar);
    pump->took_ms = cli_now_ms() - began_ms;
    return rc < 0 ? cli_fail_errno(pump->cli, rc) : 0;
}

static int report_json(const struct cli_pump *pump, const char *what, uint64_t good,
                       uint64_t skipped)
{
    char text[CLI_COUNT_TEXT + 16], failed[CLI_COUNT_TEXT];
    const char *error = pump->failed > 0 ? text : NULL;

    snprintf(text, sizeof(text), "%s failed", cli_show_count(failed, pump->failed, "file"));
    cli_print_json(json_pack("{s:s, s:s*, s:I, s:I, s:I, s:I, s:f, s:i}", "outcome",
                             pump->failed == 0 ? "OK" : "FAILED", "error", error, what,
                             (json_int_t)good, "failed", (json_int_t)pump->failed, "skipped",
                             (json_int_t)skipped, "bytes", (json_int_t)pump->bytes, "seconds",
                             (double)pump->took_ms / 1000, "exit_code", pump->code));
    return pump->code;
}

int cli_pump_report(const struct cli_pump *pump, const char *what)
{
    uint64_t good = pump->finished - pump->failed - pump->gone, skipped = pump->files->skipped;
    double seconds = (double)(pump->took_ms > 0 ? pump->took_ms : 1) / 1000;
    char files[CLI_COUNT_TEXT], bytes[CLI_COUNT_TEXT], size[CLI_SIZE_TEXT], rate[CLI_SIZE_TEXT];

    if (pump->cli->options.json) return report_json(pump, what, good, skipped + pump->gone);
    printf("%s: %s, %s (%s) in %.1f s: %s/s", what, cli_show_count(files, good, "file"),
           cli_show_size(size, pump->bytes), cli_show_count(bytes, pump->bytes, "byte"), seconds,
           cli_show_size(rate, (uint64_t)((double)pump->bytes / seconds)));
    if (skipped > 0) printf("; skipped, as no regular files: %llu", (unsigned long long)skipped);
    if (pump->gone > 0) printf("; deleted meanwhile: %llu", (unsigned long long)pump->gone);
    if (pump->failed > 0) printf("; FAILED: %llu", (unsigned long long)pump->failed);
    putchar('\n');
    return pump->code;
}
