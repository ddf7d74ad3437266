#include "client/cli/data/pump.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

static void note(struct cli_pump *pump, int code)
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
    return 0;
}

/* Reading a pipe can take any time, and a write in flight would become UNCERTAIN meanwhile. */
static bool must_wait_for_writes(const struct cli_pump *pump, const struct cli_file *file)
{
    struct stat status;

    return pump->prepare != NULL && pump->busy > 0 && stat(file->name, &status) == 0 &&
           !S_ISREG(status.st_mode);
}

static void fill(struct cli_pump *pump)
{
    for (size_t i = 0; i < LEN(pump->slots); i++) {
        struct cli_pump_slot *slot = &pump->slots[i];
        while (!slot->is_busy && pump->next < pump->files->count) {
            if (must_wait_for_writes(pump, &pump->files->items[pump->next])) return;
            slot->pump = pump;
            slot->file = &pump->files->items[pump->next++];
            int code = start(pump, slot);
            if (code == 0) break;
            cli_bar_clear(&pump->bar);
            note(pump, code);
            empty(slot);
        }
    }
}

static void drain(struct cli_pump *pump)
{
    for (size_t i = 0; i < LEN(pump->slots); i++) {
        struct cli_pump_slot *slot = &pump->slots[i];
        if (!slot->is_done) continue;
        note(pump, with_file(pump->judge, slot));
        empty(slot);
        pump->busy--;
    }
}

int cli_pump_run(struct cli_pump *pump)
{
    int code = cli_session_open(pump->cli, CLI_TIMEOUT_MS, &pump->session);
    uint64_t began_ms = cli_now_ms();
    int rc = 0;

    if (code != 0) return code;
    cli_bar_init(&pump->bar, pump->cli, pump->label, 0);
    do {
        fill(pump);
        if (pump->busy > 0) rc = sherd_poll(pump->session.client, 100);
        drain(pump);
        cli_bar_set(&pump->bar, pump->finished, pump->files->count + pump->files->failed,
                    pump->bytes);
    } while (rc >= 0 && (pump->busy > 0 || pump->next < pump->files->count));
    cli_bar_clear(&pump->bar);
    pump->took_ms = cli_now_ms() - began_ms;
    cli_session_close(&pump->session);
    for (size_t i = 0; i < LEN(pump->slots); i++)
        empty(&pump->slots[i]);
    return rc < 0 ? cli_fail_errno(pump->cli, rc) : 0;
}
