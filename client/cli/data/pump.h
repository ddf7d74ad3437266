/* pump.h - one operation for each file of a list, several at a time, with a progress bar. */
#ifndef SHERD_CLIENT_CLI_DATA_PUMP_H
#define SHERD_CLIENT_CLI_DATA_PUMP_H

#include "client/cli/bar.h"
#include "client/cli/data/files.h"
#include "client/cli/session.h"

struct cli_pump;

enum {
    CLI_PUMP_DEPTH = 16,        /* 64 MiB of the largest values */
    CLI_PUMP_SMALL_DEPTH = 256, /* for writes of small values, which then share the nodes' syncs */
};

struct cli_pump_slot {
    struct sherd_op op;
    struct cli_pump *pump;
    const struct cli_file *file;
    char *key;                /* malloc'ed */
    void *memory;             /* malloc'ed value, or NULL */
    uint64_t files_before_ms; /* the pump's `files_ms` when it began */
    bool is_busy, is_done;
};

struct cli_pump {
    const struct cli *cli;
    const struct cli_files *files;
    const char *label;
    /* Fills op.kind and op.value (in slot->memory) for slot->file. 0, or an exit code: reported,
     * the file is left out. NULL: a plain get. */
    int (*prepare)(struct cli_pump *pump, struct cli_pump_slot *slot);
    /* Judges a finished operation. 0, or an exit code: reported. Adds to `bytes`. */
    int (*judge)(struct cli_pump *pump, struct cli_pump_slot *slot);

    /* If set, does all the work for a file that is too large for one operation, or is a pipe, while
     * no operation is in flight. Returns as `judge`. */
    int (*stream)(struct cli_pump *pump, struct cli_pump_slot *slot);
    void *context; /* the caller's */

    /* Results. */
    uint64_t finished, failed, bytes;
    uint64_t gone; /* finished without a failure, because the key was deleted meanwhile */
    uint64_t took_ms;
    int code; /* of the first failure, or 0 */

    struct cli_session session;
    struct cli_bar bar;
    uint64_t files_ms; /* spent in `prepare` and `judge`, so far */
    size_t next;
    unsigned busy;
    size_t busy_bytes; /* of the busy slots; a read counts as the largest value */
    struct cli_pump_slot slots[CLI_PUMP_SMALL_DEPTH];
};

/* Opens the session. 0, or an exit code: then there is nothing to close. */
int cli_pump_open(struct cli_pump *pump);
void cli_pump_close(struct cli_pump *pump);

/* Counts a file as finished with this exit code. Callers use it for what is not in the list. */
void cli_pump_count(struct cli_pump *pump, int code);

/* Runs it to the end, over failures. 0, or an exit code when it cannot go on. */
int cli_pump_run(struct cli_pump *pump);

/* Prints the summary, in which `what` names the successes. Returns the exit code. */
int cli_pump_report(const struct cli_pump *pump, const char *what);

#endif
