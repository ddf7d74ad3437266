/* library.c - sherd-bench-library: the library's side of bench/features.
 *
 *   sherd-bench-library CONF STEP FILE NUMBER
 *
 * It does one step for the records in FILE, checks every result, and prints the times of
 * CLOCK_MONOTONIC at which the step began and ended. A record is the sizes of its key and its value
 * as two uint32_t, and then their bytes. NUMBER is the number of operations in flight, or of
 * clients. Any failure ends the program with a message. */
#include <err.h>
#include <fcntl.h>
#include <sherd/sherd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

enum { NUMBER_MAX = 4096, PATIENCE_MS = 60000 };

struct record {
    struct sherd_bytes key, value;
};

struct slot {
    struct sherd_op op;
    struct record record;
    struct step *step;
};

struct step {
    struct sherd_options options;
    struct sherd_client *client;
    const char *at, *end; /* the records that are left */
    size_t number, in_flight;
    struct slot slots[NUMBER_MAX];
    struct sherd_client *others[NUMBER_MAX];
};

static void check(int rc)
{
    if (rc < 0) errx(1, "%s", strerror(-rc));
}

static void check_outcome(enum sherd_outcome outcome)
{
    if (outcome != SHERD_OK) errx(1, "an operation ended with %s", sherd_outcome_name(outcome));
}

static void check_value(struct sherd_value *got, struct sherd_bytes wanted)
{
    if (got->size != wanted.size || memcmp(got->data, wanted.data, wanted.size) != 0)
        errx(1, "a read returned a wrong value");
    sherd_value_fini(got);
}

static bool next_record(struct step *s, struct record *out)
{
    uint32_t sizes[2];

    if ((size_t)(s->end - s->at) < sizeof(sizes)) return false;
    memcpy(sizes, s->at, sizeof(sizes));
    s->at += sizeof(sizes);
    if ((uint64_t)sizes[0] + sizes[1] > (uint64_t)(s->end - s->at)) errx(1, "a record is cut off");
    out->key = (struct sherd_bytes){s->at, sizes[0]};
    out->value = (struct sherd_bytes){s->at + sizes[0], sizes[1]};
    s->at += (size_t)sizes[0] + sizes[1];
    return true;
}

static struct sherd_client *open_client(const struct step *s)
{
    struct sherd_client *client = NULL;
    char error[512];

    if (sherd_open(&s->options, &client, error, sizeof(error)) != 0) errx(1, "%s", error);
    return client;
}

/* Returns when the client has had an answer from the cluster. */
static void read_absent_key(struct sherd_client *client)
{
    struct sherd_op op = {.kind = SHERD_OP_GET};

    op.key = (struct sherd_bytes){"absent", strlen("absent")};
    check(sherd_run(client, &op));
    if (op.outcome != SHERD_NOT_FOUND) check_outcome(op.outcome);
    sherd_value_fini(&op.result);
}

/* ---- Single keys ---- */

static void submit_next(struct slot *slot)
{
    if (!next_record(slot->step, &slot->record)) return;
    slot->op.key = slot->record.key;
    if (slot->op.kind == SHERD_OP_SET) slot->op.value = slot->record.value;
    check(sherd_submit(slot->step->client, &slot->op));
    slot->step->in_flight++;
}

static void on_done(struct sherd_op *op)
{
    struct slot *slot = op->context;

    check_outcome(op->outcome);
    if (op->kind == SHERD_OP_GET) check_value(&op->result, slot->record.value);
    slot->step->in_flight--;
    submit_next(slot);
}

static void run_each(struct step *s, enum sherd_op_kind kind)
{
    for (struct slot *slot = s->slots; slot < s->slots + s->number; slot++) {
        slot->step = s;
        slot->op = (struct sherd_op){.kind = kind, .done = on_done, .context = slot};
        submit_next(slot);
    }
    while (s->in_flight > 0)
        check(sherd_poll(s->client, -1));
}

static void run_set(struct step *s) { run_each(s, SHERD_OP_SET); }

static void run_get(struct step *s) { run_each(s, SHERD_OP_GET); }

static void run_delete(struct step *s) { run_each(s, SHERD_OP_DELETE); }

/* ---- The other steps ---- */

static enum sherd_outcome rewrite_pair(void *context, struct sherd_txn *txn)
{
    const struct record *pair = context;

    for (const struct record *record = pair; record < pair + 2; record++) {
        enum sherd_outcome outcome = SHERD_OK;
        struct sherd_value value = {0};

        check(sherd_txn_get(txn, record->key, &outcome, &value));
        if (outcome != SHERD_OK) return outcome;
        check_value(&value, record->value);
        check(sherd_txn_set(txn, record->key, record->value, 0));
    }
    return SHERD_OK;
}

static void run_transact(struct step *s)
{
    struct record pair[2];

    while (next_record(s, &pair[0]) && next_record(s, &pair[1])) {
        enum sherd_outcome outcome = SHERD_OK;

        check(sherd_txn_run(s->client, 0, rewrite_pair, pair, &outcome));
        check_outcome(outcome);
    }
}

static bool match_key(void *context, struct sherd_bytes key, uint64_t size)
{
    struct record record;

    if (!next_record(context, &record) || record.key.size != key.size ||
        record.value.size != size || memcmp(record.key.data, key.data, key.size) != 0)
        errx(1, "the scan returned a wrong key");
    return true;
}

/* The records are those of the whole namespace, in order. */
static void run_scan(struct step *s)
{
    const struct sherd_bytes none = {"", 0};
    enum sherd_outcome outcome = SHERD_OK;

    check(sherd_scan(s->client, none, none, match_key, s, &outcome));
    check_outcome(outcome);
    if (s->at != s->end) errx(1, "the scan left keys out");
}

/* Prints a line for each event, until it is killed or nothing happens for a minute. */
static void run_watch(struct step *s)
{
    enum sherd_outcome outcome = SHERD_OK;
    struct sherd_watch *watch = NULL;
    struct sherd_watch_event event;

    check(sherd_watch_begin(s->client, (struct sherd_bytes){"", 0}, &watch, &outcome));
    check_outcome(outcome);
    for (;;) {
        int rc = sherd_watch_next(watch, 0, &event);

        if (rc == 0 && fflush(stdout) == 0) rc = sherd_watch_next(watch, PATIENCE_MS, &event);
        check(rc);
        if (rc == 0 || event.kind == SHERD_WATCH_END) errx(1, "the watch has ended");
        if (event.kind == SHERD_WATCH_SET) puts("set");
        if (event.kind == SHERD_WATCH_READY) puts("ready");
    }
}

static void run_open(struct step *s)
{
    for (size_t i = 0; i < s->number; i++) {
        s->others[i] = open_client(s);
        read_absent_key(s->others[i]);
    }
}

static const struct {
    const char *name;
    void (*run)(struct step *s);
} STEPS[] = {
    {"set",      run_set     },
    {"get",      run_get     },
    {"delete",   run_delete  },
    {"transact", run_transact},
    {"scan",     run_scan    },
    {"watch",    run_watch   },
    {"open",     run_open    },
};

static void map_records(struct step *s, const char *path)
{
    struct stat status;
    int fd = open(path, O_RDONLY | O_CLOEXEC);

    if (fd < 0 || fstat(fd, &status) != 0) err(1, "%s", path);
    s->at = mmap(NULL, (size_t)status.st_size, PROT_READ, MAP_PRIVATE | MAP_POPULATE, fd, 0);
    if (s->at == MAP_FAILED) err(1, "%s", path);
    s->end = s->at + status.st_size;
    close(fd);
}

static double now_s(void)
{
    struct timespec now;

    clock_gettime(CLOCK_MONOTONIC, &now);
    return (double)now.tv_sec + (double)now.tv_nsec / 1e9;
}

int main(int argc, char **argv)
{
    static struct step s;
    size_t which = 0;

    if (argc != 5) errx(2, "usage: sherd-bench-library CONF STEP FILE NUMBER");
    while (strcmp(STEPS[which].name, argv[2]) != 0)
        if (++which == sizeof(STEPS) / sizeof(*STEPS)) errx(2, "there is no step '%s'", argv[2]);
    s.number = strtoul(argv[4], NULL, 10);
    if (s.number < 1 || s.number > NUMBER_MAX) errx(2, "NUMBER must be 1 to %d", NUMBER_MAX);
    map_records(&s, argv[3]);
    s.options = (struct sherd_options){.conf = argv[1], .timeout_ms = PATIENCE_MS};
    s.client = open_client(&s);
    read_absent_key(s.client);

    double began_s = now_s();

    STEPS[which].run(&s);
    printf("%.6f %.6f\n", began_s, now_s());
    for (size_t i = 0; i < s.number; i++)
        sherd_close(s.others[i]);
    sherd_close(s.client);
    return 0;
}
