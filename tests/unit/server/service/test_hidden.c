/* Keys that a user may not see must not reach it as the cursor of a page, or inside another key. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>
#include <sherd/ecc.h>

#include "coord/map/decision.h"
#include "tests/unit/server/service/upkeep.h"

static const struct sherd_rights default_reader = {
    .role = SHERD_ROLE_READER, .is_limited = true, .ns_count = 1};

static void store_decisions(unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        struct sherd_request r = request_of(SHERD_PREPARE, 0);
        uint8_t name[SHERD_DECISION_KEY_BYTES];

        r.key = sherd_decision_key((struct sherd_ballot){.clock = i}, name);
        serve(r);
    }
}

/* Checks the items of a page, and moves the request's cursor. Returns how many keys it lists. */
static unsigned take_page(struct sherd_answer *a, struct sherd_request *r)
{
    static uint8_t cursor[SHERD_KEY_BYTES_MAX];
    struct sherd_ballot id;
    struct sherd_bytes key;
    unsigned keys = 0;
    size_t at = 0;

    while (sherd_wire_next_item(a->body, &at, &key, a->entries, &a->entry_count) == 0) {
        assert_false(sherd_decision_parse(key, &id));
        assert_true(r->key.size == 0 || sherd_hash_key(CLUSTER, key.data, key.size) >
                                            sherd_hash_key(CLUSTER, cursor, r->key.size));
        r->key = (struct sherd_bytes){memcpy(cursor, key.data, key.size), key.size};
        keys += a->entry_count > 0;
    }
    return keys;
}

static void pages_stay_short_and_name_no_decision_record(void **state)
{
    enum { KEYS = 5, DECISIONS = 1000 };
    struct sherd_request r = {.kind = SHERD_LIST, .epoch = EPOCH, .records = 10};
    unsigned keys = 0, pages = 0;

    (void)state;
    store_decisions(DECISIONS);
    for (unsigned i = 0; i < KEYS; i++)
        change_small(i, 1);
    for (bool is_over = false; !is_over; pages++) {
        struct sherd_answer a = {.kind = SHERD_PAGE};
        struct sherd_writer_buffer reply = {0};

        sherd_listing_answer(&s->listing, &r, &default_reader, &reply, &a);
        is_over = (a.flags & SHERD_ANSWER_END) != 0;
        assert_true(is_over || a.body.size > 0);
        keys += take_page(&a, &r);
        free(reply.data);
    }
    assert_int_equal(keys, KEYS);
    assert_in_range(pages, 4 * KEYS, DECISIONS); /* most of them end at a hidden key */
}

/* The user's own key contains what looks like the start of a longer one. */
static void no_position_reveals_a_foreign_change(void **state)
{
    static const char own[] = "x\100\0y", foreign[] = "\0\2\1\0secret";
    static uint8_t bytes[1 << 16];
    const struct sherd_entry entry = {.committed = true};
    const struct sherd_bytes all = {NULL, 0};
    struct sherd_writer_buffer page = {bytes, 0, sizeof(bytes)};
    uint64_t first;

    (void)state;
    assert_int_equal(sherd_changes_list(&s->changes, 0, all, &default_reader, 1024, 1, &page), 1);
    first = s->changes.end;
    for (unsigned i = 0; i < 40; i++) {
        sherd_changes_add(&s->changes, (struct sherd_bytes){own, sizeof(own) - 1}, &entry, 1);
        sherd_changes_add(&s->changes, (struct sherd_bytes){foreign, sizeof(foreign) - 1}, &entry,
                          1);
    }

    unsigned accepted = 0;

    for (uint64_t since = first; since < s->changes.end; since++) {
        struct sherd_bytes_reader head = sherd_bytes_read((struct sherd_bytes){bytes, 8});

        assert_true(sherd_changes_list(&s->changes, since, all, &default_reader, 70, 1, &page) >=
                    0);
        assert_null(memmem(bytes, page.size, "secret", 6));
        accepted += sherd_bytes_take_u64(&head) == since;
    }
    assert_int_equal(accepted, 2 * 40);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(pages_stay_short_and_name_no_decision_record, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(no_position_reveals_a_foreign_change, set_up, tear_down),
    };

    return cmocka_run_group_tests_name("hidden", tests, NULL, NULL);
}
