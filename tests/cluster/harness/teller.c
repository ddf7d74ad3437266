#include "tests/cluster/harness/teller.h"

#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "tests/cluster/harness/report.h"

enum {
    TIMEOUT_MS = 2000, /* of an operation */
    WITHIN_MS = 6000,  /* of a transaction */
    EVERY_MS = 4000,   /* so often it is closed */
    CLOSED_MS = 1000,  /* for so long */
    CLOSED_OF = 1000,  /* of so many who could begin something then one moves money */
    CLOSED_LOOKS = 20, /* ... and so many look at all accounts */
    AMOUNT_MAX = 100,
    LINE_SIZE = 4096,
    POLL_MS = 5,
};

struct work {
    const struct teller *teller;
    struct sherd_client *client;
    int file;
    uint64_t random, id; /* of the transaction */
    uint64_t start_us;
    size_t size;
    char line[LINE_SIZE]; /* what it read so far */
};

bool bank_is_closed(void) { return test_now_ms() % EVERY_MS < CLOSED_MS; }

struct sherd_bytes bank_account(unsigned account, char name[BANK_NAME_SIZE])
{
    return (struct sherd_bytes){
        name, (size_t)snprintf(name, BANK_NAME_SIZE, "account-%u", account % BANK_ACCOUNTS)};
}

/* "BALANCE ID", as it was read. */
static bool parse(const struct sherd_value *value, int64_t *balance, uint64_t *id)
{
    char text[64] = "", *rest = text;

    if (value->size >= sizeof(text)) return false;
    memcpy(text, value->data, value->size);
    *balance = strtoll(text, &rest, 10);
    if (*rest != ' ') return false;
    *id = strtoull(rest + 1, &rest, 16);
    return *rest == '\0';
}

static enum sherd_outcome read_balance(struct work *w, struct sherd_txn *t, unsigned account,
                                       bool writes, int64_t *balance)
{
    enum sherd_outcome outcome = SHERD_NO_MEMORY;
    struct sherd_value value = {0};
    char name[BANK_NAME_SIZE];
    uint64_t seen = 0;

    if (sherd_txn_get(t, bank_account(account, name), &outcome, &value) < 0) return SHERD_NO_MEMORY;
    if (outcome == SHERD_OK && !parse(&value, balance, &seen)) abort(); /* nobody wrote that */
    sherd_value_fini(&value);
    w->size += (size_t)snprintf(w->line + w->size, sizeof(w->line) - w->size, " %u:%llx%s", account,
                                (unsigned long long)seen, writes ? "*" : "");
    return outcome;
}

static void write_balance(const struct work *w, struct sherd_txn *t, unsigned account,
                          int64_t balance)
{
    char name[BANK_NAME_SIZE], text[64];
    int size =
        snprintf(text, sizeof(text), "%lld %llx", (long long)balance, (unsigned long long)w->id);
    int rc =
        sherd_txn_set(t, bank_account(account, name), (struct sherd_bytes){text, (size_t)size}, 0);

    if (rc < 0) abort();
}

static enum sherd_outcome transfer(struct work *w, struct sherd_txn *t)
{
    unsigned from = test_below(&w->random, BANK_ACCOUNTS);
    unsigned to = (from + 1 + test_below(&w->random, BANK_ACCOUNTS - 1)) % BANK_ACCOUNTS;
    int64_t amount = test_below(&w->random, AMOUNT_MAX), had = 0, has = 0;
    enum sherd_outcome outcome = read_balance(w, t, from, true, &had);

    if (outcome == SHERD_OK) outcome = read_balance(w, t, to, true, &has);
    if (outcome != SHERD_OK) return outcome;
    write_balance(w, t, from, had - amount);
    write_balance(w, t, to, has + amount);
    return SHERD_OK;
}

static enum sherd_outcome audit(struct work *w, struct sherd_txn *t, int64_t *sum)
{
    enum sherd_outcome outcome = SHERD_OK;
    int64_t balance = 0;

    for (unsigned i = 0; i < BANK_ACCOUNTS && outcome == SHERD_OK; i++) {
        outcome = read_balance(w, t, i, false, &balance);
        *sum += balance;
    }
    return outcome;
}

/* With the kernel before anybody hears of it: this process may be killed at any moment. */
__attribute__((format(printf, 2, 3))) static void note(const struct work *w, const char *format,
                                                       ...)
{
    char line[LINE_SIZE + 128];
    va_list arguments;
    int size;

    va_start(arguments, format);
    size = vsnprintf(line, sizeof(line), format, arguments);
    va_end(arguments);
    if (size >= (int)sizeof(line) || write(w->file, line, (size_t)size) != size) abort();
}

static void run_one(struct work *w, bool looks)
{
    enum sherd_outcome outcome = SHERD_NO_MEMORY;
    struct sherd_txn *t = NULL;
    int64_t sum = 0;

    w->id++;
    w->size = 0;
    w->start_us = test_now_us();
    if (sherd_txn_begin(w->client, WITHIN_MS, &t) < 0) abort();
    outcome = looks ? audit(w, t, &sum) : transfer(w, t);
    if (outcome == SHERD_OK) {
        note(w, "try %llx %llu %lld%s\n", (unsigned long long)w->id,
             (unsigned long long)w->start_us, (long long)sum, w->line);
        if (sherd_txn_commit(t, &outcome, NULL) < 0) outcome = SHERD_UNCERTAIN;
        note(w, "end %llx %llu %s\n", (unsigned long long)w->id, (unsigned long long)test_now_us(),
             sherd_outcome_name(outcome));
    }
    sherd_txn_end(t);
}

enum task { NOTHING, MOVE, LOOK };

static enum task choose(struct work *w)
{
    unsigned draw;

    if (!bank_is_closed()) return MOVE;
    draw = test_below(&w->random, CLOSED_OF);
    return draw == 0 ? MOVE : draw <= CLOSED_LOOKS ? LOOK : NOTHING;
}

static void work(struct work *w)
{
    const struct teller *teller = w->teller;
    uint64_t next_us = 0;

    while (!*teller->stop) {
        enum task task = choose(w);
        bool waits =
            task == NOTHING || next_us > test_now_us() || (teller->pause && *teller->pause);
        /* What comes after a commit moves on meanwhile. */
        if (sherd_poll(w->client, waits ? POLL_MS : 0) < 0) abort();
        if (waits) continue;
        if (teller->busy) ++*teller->busy; /* first: whoever set `pause` may look now */
        if (!teller->pause || !*teller->pause) run_one(w, task == LOOK);
        if (teller->busy) --*teller->busy;
        if (teller->think_us)
            next_us = test_now_us() + test_below(&w->random, *teller->think_us + 1);
    }
}

void *teller_work(void *context)
{
    const struct teller *teller = context;
    struct sherd_options options = {.seeds = teller->seeds, .timeout_ms = TIMEOUT_MS};
    struct work *w = calloc(1, sizeof(*w));
    char error[256] = "";

    if (!w) abort();
    w->teller = teller;
    w->random = teller->random;
    w->id = (uint64_t)teller->number << 24;
    w->file = open(teller->file, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    if (w->file < 0 || sherd_open(&options, &w->client, error, sizeof(error)) < 0) {
        fprintf(stderr, "teller: %s: %s\n", teller->file, error);
        exit(1);
    }
    work(w);
    sherd_close(w->client);
    close(w->file);
    free(w);
    return NULL;
}
