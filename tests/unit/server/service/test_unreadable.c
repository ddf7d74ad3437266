/* A shard that the disk does not give: the fault may pass, and may be that of other nodes too. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/uio.h>

#include <cmocka.h>

#include "tests/support/folder.h"
#include "tests/unit/server/service/upkeep.h"

static const uint8_t shard[100000]; /* so large that it is read from a segment file */
static char folder[32];
static bool disk_fails;
static struct sherd_answer answered; /* its shards are gone */

ssize_t __real_preadv2(int fd, const struct iovec *parts, int count, off_t at, int flags);
ssize_t __wrap_preadv2(int fd, const struct iovec *parts, int count, off_t at, int flags);
int __wrap_sherd_router_add_answer(struct sherd_router_reply *reply, const struct sherd_answer *a,
                                   zmq_msg_t *const *framed);

ssize_t __wrap_preadv2(int fd, const struct iovec *parts, int count, off_t at, int flags)
{
    if (!disk_fails) return __real_preadv2(fd, parts, count, at, flags);
    errno = EIO;
    return -1;
}

int __wrap_sherd_router_add_answer(struct sherd_router_reply *reply, const struct sherd_answer *a,
                                   zmq_msg_t *const *framed)
{
    (void)reply;
    (void)framed;
    answered = *a;
    return 0;
}

static void ask(enum sherd_message_kind kind, uint8_t flags)
{
    struct sherd_request r = request_of(kind, kind == SHERD_PROMISE ? 0 : 1000);

    r.id = 1;
    r.flags = flags;
    r.meta.size = 2 * sizeof(shard);
    r.shard = (struct sherd_bytes){shard, sizeof(shard)};
    answered = (struct sherd_answer){0};
    serve(r);
}

static void assert_shown(bool has_shard, bool may_come)
{
    assert_int_equal(answered.entry_count, 1);
    assert_int_equal(answered.entries[0].has_shard, has_shard);
    assert_int_equal((answered.flags & SHERD_ANSWER_DAMAGED) != 0, may_come);
}

static int set_up_on_failing_disk(void **state)
{
    strcpy(folder, "/tmp/sherd-unreadable-XXXXXX");
    if (set_up(state) < 0 || !mkdtemp(folder)) return -1;
    s->node.stores.main->ops->close(s->node.stores.main);
    if (sherd_store_disk_open(&(struct sherd_store_disk_config){.directory = folder},
                              &s->node.stores.main) < 0)
        return -1;
    s->node.stores.main->hash_seed = CLUSTER;
    disk_fails = false;
    ask(SHERD_INSERT, SHERD_COMMITTED);
    disk_fails = true;
    return s->node.stores.main->ops->sync(s->node.stores.main);
}

static int tear_down_disk(void **state) { return tear_down(state) + folder_remove(folder); }

static void it_is_there_again_when_the_fault_has_passed(void **state)
{
    (void)state;
    ask(SHERD_READ, SHERD_WITH_SHARD);
    assert_shown(false, true);
    ask(SHERD_PROMISE, SHERD_WITH_SHARD); /* without the flag the value could be marked LOST */
    assert_shown(false, true);
    assert_int_equal(s->node.records.damage.shards, 1);
    disk_fails = false;
    ask(SHERD_READ, SHERD_WITH_SHARD);
    assert_shown(true, false);
}

static void a_repair_misses_and_replaces_it(void **state)
{
    (void)state;
    ask(SHERD_READ, SHERD_WITH_SHARD);
    assert_int_equal(s->node.queues.repair.count, 1);
    ask(SHERD_READ, SHERD_CHECK | SHERD_UNNOTICED);
    assert_shown(false, true);
    s->node.metadata.serial.has_changes = false;
    ask(SHERD_INSERT, SHERD_COMMITTED);
    assert_true(answered.kind == SHERD_ACK && s->node.metadata.serial.has_changes);
    assert_int_equal(s->node.queues.repair.count, 1); /* it asks for no further one */
}

static void repairs_of_one_message_have_only_so_much_loaded(void **state)
{
    struct sherd_router_reply reply = {.checked_bytes = SHERD_REPLY_FULL_BYTES + 1};
    struct sherd_request r = request_of(SHERD_INSERT, 1000);

    (void)state;
    ask(SHERD_READ, SHERD_WITH_SHARD);
    answered = (struct sherd_answer){0};
    r.id = 1;
    sherd_key_requests_locate(&s->keys, &r, 1);
    sherd_requests_serve(&s->requests, &r, &sherd_all_rights, false, NULL, &reply);
    assert_int_equal(s->node.counters.reply_full, 1);
    assert_int_equal(answered.kind, 0); /* a NACK would be taken for a full store */
}

static void it_is_given_up_when_the_fault_lasts(void **state)
{
    (void)state;
    for (unsigned minute = 0; minute <= 10; minute++, s->node.clock.now_ms += MINUTE_MS) {
        ask(SHERD_READ, SHERD_WITH_SHARD);
        assert_shown(false, true);
    }
    ask(SHERD_READ, SHERD_WITH_SHARD);
    assert_shown(false, false);
    assert_false(held().entries[0].has_shard);
}

static void a_later_fault_is_waited_for_anew(void **state)
{
    (void)state;
    ask(SHERD_READ, SHERD_WITH_SHARD);
    s->node.clock.now_ms += 11 * MINUTE_MS;
    ask(SHERD_READ, SHERD_WITH_SHARD);
    assert_true(held().entries[0].has_shard);
}

static void short_faults_do_not_add_up(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 60; i++, s->node.clock.now_ms += MINUTE_MS / 4) {
        disk_fails = i % 2 == 0;
        ask(SHERD_READ, SHERD_WITH_SHARD);
        assert_shown(!disk_fails, disk_fails);
    }
}

static void a_cache_has_a_miss_at_once(void **state)
{
    (void)state;
    s->node.partitions.namespaces.list[0].kind = SHERD_CACHE;
    ask(SHERD_READ, SHERD_WITH_SHARD);
    assert_shown(false, false);
}

static void a_key_keeps_its_place_while_it_fails(void **state)
{
    struct sherd_unreadable *u = &s->node.records.damage.unreadable;

    (void)state;
    for (uint64_t hash = 1; hash <= SHERD_UNREADABLE_WAYS; hash++)
        assert_int_equal(sherd_unreadable_note(u, hash, 1), SHERD_UNREADABLE_NEW);
    assert_int_equal(sherd_unreadable_note(u, 99, 2), SHERD_UNREADABLE_UNTIMED);
    sherd_unreadable_forget(u, 99);
    assert_int_equal(sherd_unreadable_note(u, 1, 3), SHERD_UNREADABLE_KNOWN);
    assert_int_equal(sherd_unreadable_note(u, 99, 2 * MINUTE_MS), SHERD_UNREADABLE_NEW);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up_on_failing_disk, tear_down_disk)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(it_is_there_again_when_the_fault_has_passed),
        TEST(a_repair_misses_and_replaces_it),
        TEST(repairs_of_one_message_have_only_so_much_loaded),
        TEST(it_is_given_up_when_the_fault_lasts),
        TEST(a_later_fault_is_waited_for_anew),
        TEST(short_faults_do_not_add_up),
        TEST(a_cache_has_a_miss_at_once),
        TEST(a_key_keeps_its_place_while_it_fails),
    };

    return cmocka_run_group_tests_name("unreadable", tests, NULL, NULL);
}
