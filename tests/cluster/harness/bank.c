/* bank.c - a history of transactions as files of tellers have it, made into one that
 * history/order.h can judge.
 *
 * Each transfer writes what it has read, so the versions of an account are a chain: whoever has
 * read the balance that a transfer wrote, and wrote another, is the next one. Two who have read the
 * same are a lost update. */
#include "tests/cluster/harness/bank.h"

#include <errno.h>
#include <glob.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/cluster/harness/process.h"
#include "tests/cluster/harness/report.h"
#include "tests/history/order.h"

enum deal_state { OPEN, DONE, VOID };

struct touch {
    uint64_t seen; /* the transfer that wrote what was read; 0: the first balance */
    uint64_t version;
    uint8_t account;
    bool writes;
};

/* A transaction. */
struct deal {
    uint64_t id, start_us, end_us;
    int64_t sum;
    enum deal_state state;
    bool counts;
    uint8_t count;
    struct touch *touches;
};

struct book {
    struct deal *deals; /* by id */
    size_t count, room;
    uint64_t states[VOID + 1], audits;
};

/* ---- Reading ---- */

static struct touch *read_touches(char *text, uint8_t *count)
{
    struct touch touches[BANK_ACCOUNTS] = {0}, *copy;

    for (*count = 0; *text == ' '; ++*count) {
        struct touch *t = &touches[*count];
        TEST_CHECK(*count < BANK_ACCOUNTS);
        t->account = (uint8_t)strtoul(text + 1, &text, 10);
        TEST_CHECK(*text == ':' && t->account < BANK_ACCOUNTS);
        t->seen = strtoull(text + 1, &text, 16);
        t->writes = *text == '*';
        if (t->writes) text++;
    }
    copy = malloc(*count * sizeof(touches[0]) + 1);
    if (!copy) abort();
    return memcpy(copy, touches, *count * sizeof(touches[0]));
}

static void read_try(struct book *b, char *text)
{
    struct deal d = {.end_us = UINT64_MAX};

    if (b->count == b->room) {
        b->room = b->room ? 2 * b->room : 1024;
        b->deals = realloc(b->deals, b->room * sizeof(*b->deals));
        if (!b->deals) abort();
    }
    d.id = strtoull(text, &text, 16);
    d.start_us = strtoull(text, &text, 10);
    d.sum = strtoll(text, &text, 10);
    d.touches = read_touches(text, &d.count);
    b->deals[b->count++] = d;
}

/* Of the deal that was read last: a teller has one at a time. */
static void read_end(struct book *b, char *text)
{
    struct deal *d = &b->deals[b->count - 1];
    uint64_t id = strtoull(text, &text, 16), end_us = strtoull(text, &text, 10);

    TEST_CHECK(b->count > 0 && d->id == id);
    if (strcmp(text, " OK") == 0) {
        d->state = DONE;
        d->end_us = end_us;
    } else if (strcmp(text, " UNCERTAIN") != 0) {
        d->state = VOID;
    }
}

static void read_file(struct book *b, const char *path)
{
    FILE *file = fopen(path, "re");
    char *line = NULL;
    size_t room = 0;
    ssize_t size;

    if (!file) test_fail("%s: %s", path, strerror(errno));
    while ((size = getline(&line, &room, file)) > 0) {
        line[size - 1] = '\0';
        if (strncmp(line, "try ", 4) == 0)
            read_try(b, line + 4);
        else
            read_end(b, line + 4);
    }
    free(line);
    fclose(file);
}

static int compare_deals(const void *a, const void *b)
{
    const struct deal *x = a, *y = b;

    return (x->id > y->id) - (x->id < y->id);
}

static void read_all(struct book *b)
{
    char pattern[PROCESS_ROOT_SIZE + 16];
    glob_t found;

    snprintf(pattern, sizeof(pattern), "%s/*.bank", process_root());
    if (glob(pattern, 0, NULL, &found) != 0) test_fail("no teller has begun");
    for (size_t i = 0; i < found.gl_pathc; i++)
        read_file(b, found.gl_pathv[i]);
    globfree(&found);
    if (b->count == 0) test_fail("no teller has done anything");
    qsort(b->deals, b->count, sizeof(*b->deals), compare_deals);
}

/* ---- Versions ---- */

static struct deal *find_deal(const struct book *b, uint64_t id)
{
    const struct deal key = {.id = id};

    return bsearch(&key, b->deals, b->count, sizeof(*b->deals), compare_deals);
}

/* The write of an account by a transfer that somebody has read. */
static struct touch *find_write(const struct book *b, uint64_t id, unsigned account)
{
    struct deal *d = find_deal(b, id);

    for (uint8_t i = 0; d && i < d->count; i++)
        if (d->touches[i].account == account && d->touches[i].writes) return &d->touches[i];
    test_fail("account %u had a balance of %" PRIx64 ", which never wrote it", account, id);
}

/* Whatever a deal that counts has read counts, too. */
static void count_seen(struct book *b, struct deal *first)
{
    struct deal **left = calloc(b->count + 1, sizeof(struct deal *));
    size_t count = 0;

    if (!left) abort();
    if (!first->counts) left[count++] = first;
    first->counts = true;
    while (count > 0) {
        const struct deal *d = left[--count];
        for (uint8_t i = 0; i < d->count; i++) {
            struct deal *by = d->touches[i].seen ? find_deal(b, d->touches[i].seen) : NULL;
            if (!by || by->counts) continue;
            if (by->state == VOID)
                test_fail("%" PRIx64 " has read what %" PRIx64 " wrote, and that 'changed nothing'",
                          d->id, by->id);
            by->counts = true;
            left[count++] = by;
        }
    }
    free(left);
}

/* A write, by what it has read. */
struct link {
    uint64_t seen, id;
    struct touch *touch;
};

static int compare_links(const void *a, const void *b)
{
    const struct link *x = a, *y = b;

    if (x->touch->account != y->touch->account)
        return x->touch->account < y->touch->account ? -1 : 1;
    return (x->seen > y->seen) - (x->seen < y->seen);
}

static struct link *list_links(const struct book *b, size_t *count)
{
    struct link *links = calloc(2 * b->count + 1, sizeof(*links)); /* a transfer writes two */

    if (!links) abort();
    *count = 0;
    for (const struct deal *d = b->deals; d < b->deals + b->count; d++)
        for (uint8_t i = 0; d->counts && i < d->count; i++)
            if (d->touches[i].writes)
                links[(*count)++] = (struct link){d->touches[i].seen, d->id, &d->touches[i]};
    qsort(links, *count, sizeof(*links), compare_links);
    for (size_t i = 1; i < *count; i++)
        if (compare_links(&links[i - 1], &links[i]) == 0)
            test_fail("account %u: both %" PRIx64 " and %" PRIx64 " wrote after %" PRIx64,
                      links[i].touch->account, links[i - 1].id, links[i].id, links[i].seen);
    return links;
}

/* Numbers the writes of each account, in their order. */
static void number_writes(const struct book *b)
{
    size_t count = 0, numbered = 0;
    struct link *links = list_links(b, &count);

    for (unsigned account = 0; account < BANK_ACCOUNTS; account++) {
        struct touch touch = {.account = (uint8_t)account};
        struct link at = {.touch = &touch}, *next;
        uint64_t version = 0;
        while ((next = bsearch(&at, links, count, sizeof(*links), compare_links)) != NULL) {
            next->touch->version = ++version;
            at.seen = next->id;
            numbered++;
        }
    }
    if (numbered != count) test_fail("%zu writes have read what never was", count - numbered);
    free(links);
}

/* ---- The judgement ---- */

static void add_call(const struct book *b, const struct deal *d, struct order *o)
{
    uint32_t call = order_add(o, d->start_us, (uint32_t)(d->id >> 24));

    o->calls[call].end = d->end_us;
    for (const struct touch *t = d->touches; t < d->touches + d->count; t++) {
        uint64_t seen = t->seen ? find_write(b, t->seen, t->account)->version : 0;
        order_touch(o, call, t->account, false, (struct sherd_ballot){.clock = seen});
        if (t->writes)
            order_touch(o, call, t->account, true, (struct sherd_ballot){.clock = t->version});
    }
}

static void judge_sums(struct book *b)
{
    for (const struct deal *d = b->deals; d < b->deals + b->count; d++) {
        b->states[d->state]++;
        if (d->count != BANK_ACCOUNTS || d->state != DONE) continue;
        b->audits++;
        if (d->sum != BANK_ACCOUNTS * BANK_BALANCE)
            test_fail("%" PRIx64 " has seen a sum of %" PRId64, d->id, d->sum);
    }
}

static void judge_order(struct book *b)
{
    struct order order = {0};

    for (struct deal *d = b->deals; d < b->deals + b->count; d++)
        if (d->state == DONE) count_seen(b, d);
    number_writes(b);
    for (const struct deal *d = b->deals; d < b->deals + b->count; d++)
        if (d->counts) add_call(b, d, &order);
    if (!order_check(&order)) {
        order_print_left(&order, stdout);
        test_fail("the transactions fit no order");
    }
    order_free(&order);
}

static enum sherd_outcome set_all(void *context, struct sherd_txn *t)
{
    char name[BANK_NAME_SIZE], text[32];
    int size = snprintf(text, sizeof(text), "%d 0", BANK_BALANCE);

    (void)context;
    for (unsigned i = 0; i < BANK_ACCOUNTS; i++)
        if (sherd_txn_set(t, bank_account(i, name), (struct sherd_bytes){text, (size_t)size}, 0) <
            0)
            return SHERD_NO_MEMORY;
    return SHERD_OK;
}

void bank_open(struct sherd_client *client)
{
    enum sherd_outcome outcome = SHERD_NO_QUORUM;
    int rc = sherd_txn_run(client, 0, set_all, NULL, &outcome);

    if (rc < 0 || outcome != SHERD_OK) test_fail("no accounts: %s", sherd_outcome_name(outcome));
}

static enum sherd_outcome sum_all(void *context, struct sherd_txn *t)
{
    int64_t *sum = context;
    enum sherd_outcome outcome = SHERD_OK;
    char name[BANK_NAME_SIZE];

    *sum = 0;
    for (unsigned i = 0; i < BANK_ACCOUNTS && outcome == SHERD_OK; i++) {
        struct sherd_value value = {0};
        char text[64] = "";
        if (sherd_txn_get(t, bank_account(i, name), &outcome, &value) < 0) return SHERD_NO_MEMORY;
        if (value.size < sizeof(text)) memcpy(text, value.data ? value.data : "", value.size);
        *sum += strtoll(text, NULL, 10);
        sherd_value_fini(&value);
    }
    return outcome;
}

uint64_t bank_judge(struct sherd_client *client)
{
    enum sherd_outcome outcome = SHERD_NO_QUORUM;
    struct book b = {0};
    int64_t sum = 0;
    int rc = sherd_txn_run(client, 0, sum_all, &sum, &outcome);

    if (rc < 0 || outcome != SHERD_OK) test_fail("no last sum: %s", sherd_outcome_name(outcome));
    if (sum != BANK_ACCOUNTS * BANK_BALANCE) test_fail("the last sum is %" PRId64, sum);
    read_all(&b);
    judge_sums(&b);
    judge_order(&b);
    test_say("%" PRIu64 " transactions, %" PRIu64 " of them looks at all %d accounts; %" PRIu64
             " changed nothing, of %" PRIu64 " nobody knows; there is an order of all",
             b.states[DONE], b.audits, BANK_ACCOUNTS, b.states[VOID], b.states[OPEN]);
    TEST_CHECK(b.states[DONE] > b.audits);
    for (size_t i = 0; i < b.count; i++)
        free(b.deals[i].touches);
    free(b.deals);
    return b.audits;
}
