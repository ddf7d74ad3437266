/* test_async.c - transactions, scans and lookups of namespaces that never wait (async.h). */
#include <poll.h>
#include <sherd/async.h>
#include <sherd/attributes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/cluster/harness/cluster.h"

enum {
    CLIENT_MS = 20000,
    KEYS = 1500,
    NAME_BYTES = 24,
    PAGE_KEYS = 7,
    STOPPED = 070, /* nodes 3 to 5 */
    ROUNDS = 100,
};

struct call {
    bool is_done;
    enum sherd_outcome outcome;
    struct sherd_txn *txn; /* is ended from within `done` */
};

static struct sherd_bytes text(const char *s) { return (struct sherd_bytes){s, strlen(s)}; }

static void must(int rc, const char *what)
{
    if (rc < 0) test_fail("%s: %s", what, strerror(-rc));
}

static void on_done(void *context, enum sherd_outcome outcome)
{
    struct call *call = context;

    if (call->is_done) test_fail("a call ended twice");
    sherd_txn_end(call->txn);
    *call = (struct call){.is_done = true, .outcome = outcome};
}

/* Waits as an event loop does, so a call that the timeout does not cover would hang. */
static void expect(struct sherd_client *client, struct call *call, enum sherd_outcome outcome)
{
    while (!call->is_done) {
        struct pollfd fd = {.fd = sherd_fd(client), .events = POLLIN};
        int timeout_ms = sherd_next_timeout_ms(client);

        if (timeout_ms < 0) test_fail("a call is under way, but no poll is asked for");
        (void)poll(&fd, 1, timeout_ms);
        must(sherd_poll(client, 0), "poll");
    }
    if (call->outcome != outcome)
        test_fail("%s, not %s", sherd_outcome_name(call->outcome), sherd_outcome_name(outcome));
    call->is_done = false;
}

static void run(struct sherd_client *client, struct sherd_op *op)
{
    must(sherd_run(client, op), "run");
    if (op->outcome != SHERD_OK)
        test_fail("an operation ended %s", sherd_outcome_name(op->outcome));
}

static uint32_t find_namespace(struct sherd_client *client, const char *name,
                               enum sherd_outcome outcome)
{
    struct call call = {0};
    uint32_t ns = UINT32_MAX;

    must(sherd_ns_find_submit(client, name, &ns, on_done, &call), "find");
    if (call.is_done) test_fail("the lookup ended within its call");
    expect(client, &call, outcome);
    if ((ns != 0) != (outcome == SHERD_OK)) test_fail("'%s' has the number %u", name, ns);
    return ns;
}

/* Writes "a" and "b" as `write` says, if `read`, which may be NULL, still holds. */
static void submit_pair(struct sherd_client *client, const struct sherd_op *read,
                        struct sherd_op write, struct call *call)
{
    must(sherd_txn_begin(client, 0, &call->txn), "begin");
    if (read) must(sherd_txn_expect(call->txn, read), "expect");
    write.kind = SHERD_OP_SET;
    write.key = text("a");
    must(sherd_txn_write(call->txn, &write), "write");
    write.key = text("b");
    must(sherd_txn_write(call->txn, &write), "write");
    must(sherd_txn_submit(call->txn, on_done, call), "submit");
    if (call->is_done) test_fail("the commit ended within its call");
}

static void check_commits(struct sherd_client *client)
{
    struct sherd_op read = {.kind = SHERD_OP_LOOK, .key = text("a"), .tell_deletion = true};
    struct sherd_op get = {.kind = SHERD_OP_GET, .key = text("b")};
    char attributes[NAME_BYTES];
    struct sherd_op write = {.value = text("first"), .attributes.data = attributes};
    struct sherd_bytes type;
    struct call call = {0};

    must(sherd_run(client, &read), "stat");
    must(sherd_attributes_add(attributes, sizeof(attributes), &write.attributes.size, "type",
                              text("x")),
         "attribute");
    write.expires_ms = sherd_now_ms(client) + UINT64_C(3600000);
    submit_pair(client, &read, write, &call);
    expect(client, &call, SHERD_OK);
    submit_pair(client, &read, (struct sherd_op){.value = text("stale")}, &call);
    expect(client, &call, SHERD_CONFLICT);
    run(client, &get);
    if (get.result.size != write.value.size || memcmp(get.result.data, "first", 5) != 0 ||
        get.result.expires_ms != write.expires_ms ||
        !sherd_attributes_find(get.result.attributes, "type", &type))
        test_fail("the value, its expiry or its attributes are not those of the first commit");
    sherd_value_fini(&get.result);
}

static void write_keys(struct sherd_client *client, uint32_t ns)
{
    static struct sherd_op ops[KEYS];
    static char names[KEYS][NAME_BYTES];

    for (unsigned i = 0; i < KEYS; i++) {
        (void)snprintf(names[i], NAME_BYTES, "key/%u", i);
        ops[i] = (struct sherd_op){.kind = SHERD_OP_SET, .ns = ns, .key = text(names[i])};
    }
    must(sherd_run_all(client, ops, KEYS), "write");
    for (unsigned i = 0; i < KEYS; i++)
        if (ops[i].outcome != SHERD_OK) test_fail("%s was not written", names[i]);
}

static void note_keys(const struct sherd_scan_page *page, bool seen[KEYS])
{
    for (const struct sherd_scanned *k = page->keys; k && k < page->keys + page->count; k++) {
        char name[NAME_BYTES];

        (void)snprintf(name, sizeof(name), "%.*s", (int)k->key.size, (const char *)k->key.data);

        unsigned long i = strtoul(name + strlen("key/"), NULL, 10);

        if (i >= KEYS || seen[i]) test_fail("%s was never written, or came twice", name);
        seen[i] = true;
    }
}

/* Each page comes from a new scanner, and from the two clients in turn. */
static void check_positions(struct sherd_client *clients[2], uint32_t ns)
{
    const struct sherd_scan_options options = {.ns = ns, .prefix = text("key/")};
    struct sherd_scan_page page = {0};
    bool seen[KEYS] = {false};
    size_t count = 0, pages = 0;

    do {
        struct sherd_client *client = clients[pages++ % 2];
        uint64_t position = page.position;
        struct sherd_scanner *scanner = NULL;
        struct call call = {0};

        must(sherd_scan_begin(client, &options, position, &scanner), "scan");
        must(sherd_scan_submit(scanner, PAGE_KEYS, &page, on_done, &call), "page");
        expect(client, &call, SHERD_OK);
        if (page.position >> 53 != 0 || (page.position != 0 && page.position <= position))
            test_fail("a position is too large, or does not advance");
        if (page.count > PAGE_KEYS + 1) test_fail("a page has %zu keys", page.count);
        note_keys(&page, seen);
        count += page.count;
        sherd_scan_end(scanner);
    } while (page.position != 0);
    if (count != KEYS) test_fail("%zu keys were scanned, not %d", count, KEYS);
}

/* Makes `name` a key that has no shard on the nodes that will be stopped. */
static void choose_spared_key(struct sherd_client *client, uint32_t ns, char name[NAME_BYTES])
{
    for (unsigned i = 0; i < KEYS; i++) {
        uint32_t nodes = 0;

        (void)snprintf(name, NAME_BYTES, "key/%u", i);

        struct sherd_op op = {.kind = SHERD_OP_EXPLAIN, .ns = ns, .key = text(name)};

        run(client, &op);
        for (uint8_t slot = 0; slot < op.slot_count; slot++)
            nodes |= 1U << op.slots[slot].node;
        if ((nodes & STOPPED) == 0) return;
    }
    test_fail("each key has a shard on a node that is to be stopped");
}

static void check_that_nothing_stalls(struct cluster *c, struct sherd_client *client, uint32_t ns)
{
    struct sherd_scanner *scanner = NULL, *abandoned = NULL;
    const struct sherd_scan_options options = {0};
    struct call commit = {0}, scan = {0}, never = {0};
    struct sherd_scan_page page, other_page;
    char name[NAME_BYTES];

    choose_spared_key(client, ns, name);
    cluster_stop_set(c, STOPPED);
    submit_pair(client, NULL, (struct sherd_op){.value = text("late")}, &commit);
    must(sherd_scan_begin(client, &options, 0, &scanner), "scan");
    must(sherd_scan_submit(scanner, 1, &page, on_done, &scan), "page");
    must(sherd_scan_begin(client, &options, 0, &abandoned), "scan");
    must(sherd_scan_submit(abandoned, 1, &other_page, on_done, &never), "page");
    for (unsigned i = 0; i < ROUNDS; i++)
        run(client, &(struct sherd_op){.kind = i % 2 == 0 ? SHERD_OP_SET : SHERD_OP_LOOK,
                                       .ns = ns,
                                       .key = text(name)});
    if (commit.is_done || scan.is_done) test_fail("the commit or the scan was not stuck");
    sherd_scan_end(abandoned);
    cluster_continue_set(c, STOPPED);
    expect(client, &commit, SHERD_OK);
    expect(client, &scan, SHERD_OK);
    if (never.is_done) test_fail("a scan that was ended has called back");
    sherd_scan_end(scanner);
}

int main(int argc, char **argv)
{
    const struct sherd_ns narrow = {.name = "narrow", .k = 1, .m = 1};
    enum sherd_outcome outcome = SHERD_OK;
    struct cluster c;
    struct test test;

    test_begin(&test, "async", argc, argv);
    cluster_up(&c, "4+2", NULL);

    struct sherd_client *clients[2] = {cluster_client_by_conf(&c, NULL, CLIENT_MS),
                                       cluster_client(&c, CLIENT_MS)};

    find_namespace(clients[0], "no name", SHERD_NO_NAMESPACE);
    find_namespace(clients[0], narrow.name, SHERD_NO_NAMESPACE);
    must(sherd_ns_create(clients[0], &narrow, &outcome), "create");

    uint32_t ns = find_namespace(clients[1], narrow.name, SHERD_OK);

    check_commits(clients[0]);
    write_keys(clients[0], ns);
    check_positions(clients, ns);
    check_that_nothing_stalls(&c, clients[1], ns);
    sherd_close(clients[0]);
    sherd_close(clients[1]);
    cluster_down(&c);
    return test_end(&test);
}
