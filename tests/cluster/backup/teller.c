/* teller.c - the load of backup_bank.sh, and its audit. The cluster is that of $SHERD_CONF.
 *
 *   backup_teller open            gives the accounts their first balance
 *   backup_teller work NAME STOP  makes transfers until the file STOP exists
 *   backup_teller audit NAME...   checks the sum, and prints how many transfers were made
 *
 * The accounts are in two namespaces, and an empty one is deleted. After each transfer a teller
 * counts it under its name with plain writes, first in the second namespace and then in the first,
 * so only a state of one instant has the two counts in step. */
#include <bsd/stdlib.h>
#include <sherd/sherd.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum { ACCOUNTS = 200, FIRST_BALANCE = 3, TEXT_SIZE = 32, TIMEOUT_MS = 30000 };

static struct sherd_client *client;
static uint32_t namespaces[2];

static void require(bool holds, const char *what)
{
    if (holds) return;
    fprintf(stderr, "teller: %s\n", what);
    exit(1);
}

static struct sherd_bytes text_of(long number, char out[TEXT_SIZE])
{
    return (struct sherd_bytes){out, (size_t)snprintf(out, TEXT_SIZE, "%ld", number)};
}

/* Frees the value. */
static long number_of(struct sherd_value *value)
{
    char text[TEXT_SIZE] = "";

    require(value->size < sizeof(text), "a value is no number");
    if (value->size > 0) memcpy(text, value->data, value->size);
    sherd_value_fini(value);
    return strtol(text, NULL, 10);
}

static enum sherd_outcome add(struct sherd_txn *t, long account, long *amount)
{
    char name[TEXT_SIZE], text[TEXT_SIZE];
    struct sherd_bytes key = text_of(account, name);
    struct sherd_value value = {0};
    enum sherd_outcome outcome = SHERD_OK;

    sherd_txn_use(t, namespaces[account % 2]);
    require(sherd_txn_get(t, key, &outcome, &value) == 0, "cannot read");
    if (outcome != SHERD_OK && outcome != SHERD_NOT_FOUND) return outcome;

    long balance = number_of(&value) + *amount;

    if (balance < 0) *amount -= balance;
    require((balance > 0 ? sherd_txn_set(t, key, text_of(balance, text), 0)
                         : sherd_txn_delete(t, key)) == 0,
            "cannot write");
    return SHERD_OK;
}

static enum sherd_outcome transfer(void *context, struct sherd_txn *t)
{
    long amount = -1 - (long)arc4random_uniform(FIRST_BALANCE);
    enum sherd_outcome outcome = add(t, arc4random_uniform(ACCOUNTS), &amount);

    (void)context;
    amount = -amount;
    return outcome == SHERD_OK ? add(t, arc4random_uniform(ACCOUNTS), &amount) : outcome;
}

static void set_number(uint32_t ns, struct sherd_bytes key, long number)
{
    char text[TEXT_SIZE];
    struct sherd_op op = {.kind = SHERD_OP_SET, .ns = ns, .key = key};

    op.value = text_of(number, text);
    do
        require(sherd_run(client, &op) == 0, "cannot set");
    while (op.outcome == SHERD_UNCERTAIN);
    require(op.outcome == SHERD_OK, sherd_outcome_name(op.outcome));
}

static long get_number(uint32_t ns, struct sherd_bytes key)
{
    struct sherd_op op = {.kind = SHERD_OP_GET, .ns = ns, .key = key};

    require(sherd_run(client, &op) == 0, "cannot get");
    require(op.outcome == SHERD_OK || op.outcome == SHERD_NOT_FOUND,
            sherd_outcome_name(op.outcome));
    return number_of(&op.result);
}

static void work(const char *name, const char *stop)
{
    const struct sherd_bytes key = {name, strlen(name)};

    for (long count = 1; access(stop, F_OK) != 0; count++) {
        enum sherd_outcome outcome = SHERD_OK;

        require(sherd_txn_run(client, TIMEOUT_MS, transfer, NULL, &outcome) == 0, "cannot commit");
        require(outcome == SHERD_OK || outcome == SHERD_UNCERTAIN, sherd_outcome_name(outcome));
        set_number(namespaces[1], key, count);
        set_number(namespaces[0], key, count);
    }
}

static void audit(char **names, int count)
{
    char text[TEXT_SIZE];
    long sum = 0, transfers = 0;

    for (long account = 0; account < ACCOUNTS; account++)
        sum += get_number(namespaces[account % 2], text_of(account, text));
    require(sum == (long)ACCOUNTS * FIRST_BALANCE, "the sum is wrong");
    for (int i = 0; i < count; i++) {
        const struct sherd_bytes key = {names[i], strlen(names[i])};
        long behind = get_number(namespaces[0], key), ahead = get_number(namespaces[1], key);

        require(ahead == behind || ahead == behind + 1, "the counts are of different moments");
        transfers += behind;
    }
    printf("%ld\n", transfers);
}

int main(int argc, char **argv)
{
    const struct sherd_options options = {.conf = getenv("SHERD_CONF"), .timeout_ms = TIMEOUT_MS};
    const char *names[] = {"east", "west"};
    char text[TEXT_SIZE];

    require(argc >= 2 && sherd_open(&options, &client, NULL, 0) == 0, "cannot open a client");
    for (size_t i = 0; i < 2; i++) {
        enum sherd_outcome outcome = SHERD_OK;

        require(sherd_ns_find(client, names[i], &namespaces[i], &outcome) == 0 &&
                    outcome == SHERD_OK,
                "a namespace is missing");
    }
    for (long account = 0; strcmp(argv[1], "open") == 0 && account < ACCOUNTS; account++)
        set_number(namespaces[account % 2], text_of(account, text), FIRST_BALANCE);
    if (strcmp(argv[1], "work") == 0 && argc == 4) work(argv[2], argv[3]);
    if (strcmp(argv[1], "audit") == 0) audit(argv + 2, argc - 2);
    sherd_close(client);
    return 0;
}
