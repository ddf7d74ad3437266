/* The service's part in freeing chunks: leases, and which steps are news of an upload. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "coord/operation/large/upload_news.h"
#include "server/node/leases.h"

enum { STAMP = 7 << 16, CLIENT = 5, NONE = -1 };

static void a_lease_lasts_until_it_lapses_or_all_readers_release_it(void **state)
{
    static struct sherd_leases leases;

    (void)state;
    assert_true(sherd_leases_set(&leases, 1, (struct sherd_lease){10, 100}, 0));
    assert_true(sherd_leases_set(&leases, 1, (struct sherd_lease){11, 100}, 0));
    assert_false(sherd_leases_has(&leases, 2, 0));
    assert_true(sherd_leases_set(&leases, 1, (struct sherd_lease){10, 0}, 1));
    assert_true(sherd_leases_has(&leases, 1, 99));
    assert_false(sherd_leases_has(&leases, 1, 100));
    assert_true(sherd_leases_set(&leases, 1, (struct sherd_lease){11, 100}, 50));
    assert_true(sherd_leases_has(&leases, 1, 149));
    assert_true(sherd_leases_set(&leases, 1, (struct sherd_lease){11, 0}, 60));
    assert_false(sherd_leases_has(&leases, 1, 60));
}

static void a_full_table_renews_leases_but_takes_no_new_ones(void **state)
{
    static struct sherd_leases leases;

    (void)state;
    for (uint64_t i = 0; i < SHERD_LEASES_MAX; i++)
        assert_true(sherd_leases_set(&leases, 1, (struct sherd_lease){i, 100}, 0));
    assert_false(sherd_leases_set(&leases, 2, (struct sherd_lease){0, 100}, 99));
    assert_true(sherd_leases_set(&leases, 1, (struct sherd_lease){0, 100}, 99));
    assert_true(sherd_leases_set(&leases, 2, (struct sherd_lease){0, 100}, 100));
}

static void bad_bodies_are_refused(void **state)
{
    const struct sherd_lease too_long = {1, SHERD_LEASE_MS + 1};
    const struct sherd_upload_name too_large = {STAMP, CLIENT, (1 << 18) + 1};
    uint8_t body[SHERD_UPLOAD_NAME_BYTES];
    struct sherd_bytes_reader in = sherd_bytes_read((struct sherd_bytes){body, sizeof(body)});
    struct sherd_lease lease;

    (void)state;
    assert_false(sherd_lease_decode(sherd_lease_encode(too_long, body), &lease));
    assert_false(sherd_lease_decode((struct sherd_bytes){body, SHERD_LEASE_BYTES - 1}, &lease));
    sherd_upload_name_put(body, &too_large);
    sherd_upload_name_take(&in);
    assert_true(in.broken);
}

static struct sherd_record record_of(uint64_t clock, uint64_t client, struct sherd_meta meta)
{
    const struct sherd_ballot ballot = {.clock = clock, .client = client, .epoch = 1};
    struct sherd_record record = {.count = 1};

    record.entries[0] =
        (struct sherd_entry){.ballot = ballot, .version = ballot, .meta = meta, .committed = true};
    return record;
}

static void only_another_value_ends_an_upload(void **state)
{
    enum { LARGE = SHERD_META_LARGE, GONE = SHERD_META_TOMBSTONE };
    static const struct {
        const char *what;
        uint64_t checksum, uploader, expires_ms;
        int flags, fate;
    } rows[] = {
        {"a small value",                STAMP,     0,      0, 0,                         SHERD_UPLOAD_DEAD   },
        {"another upload",               STAMP + 1, 0,      0, LARGE,                     SHERD_UPLOAD_DEAD   },
        {"another client's, same stamp", STAMP,     0,      0, LARGE,                     SHERD_UPLOAD_DEAD   },
        {"a delete",                     0,         0,      0, GONE,                      SHERD_UPLOAD_DEAD   },
        {"an eviction",                  0,         0,      0, GONE | SHERD_META_EVICTED, SHERD_UPLOAD_EVICTED},
        {"a touch",                      STAMP,     CLIENT, 9, LARGE,                     SHERD_UPLOAD_STANDS },
        {"a touch without expiry",       STAMP,     CLIENT, 0, LARGE,                     NONE                },
        {"a Finish after the expiry",    STAMP,     CLIENT, 9, LARGE | GONE,              SHERD_UPLOAD_STANDS },
        {"a loss",                       0,         0,      0, SHERD_META_LOST,           NONE                },
    };
    const struct sherd_record old = record_of(
        1, CLIENT, (struct sherd_meta){.checksum = STAMP, .size = 9 << 20, .flags = LARGE});
    const struct sherd_last_commit before = sherd_last_commit_of(&old);

    (void)state;
    assert_int_equal(before.upload.chunks, 3);
    for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++) {
        const struct sherd_meta meta = {.checksum = rows[i].checksum,
                                        .uploader = rows[i].uploader,
                                        .expires_ms = rows[i].expires_ms,
                                        .flags = (uint8_t)rows[i].flags};
        const struct sherd_record after = record_of(2, CLIENT + 1, meta);
        const struct sherd_ballot later = {.clock = 3, .epoch = 1};
        struct sherd_upload_news news[SHERD_UPLOAD_NEWS_A_STEP];
        int fate = sherd_upload_news_of_step(&before, &after, news) > 0 ? news[0].fate : NONE;

        if (fate != rows[i].fate) fail_msg("%s: fate %d", rows[i].what, fate);
        assert_int_equal(sherd_upload_is_dead(&before.upload, before.ballot, &after),
                         fate == SHERD_UPLOAD_DEAD || fate == SHERD_UPLOAD_EVICTED);
        /* This node has yet to hear of the upload's own commit. */
        assert_false(sherd_upload_is_dead(&before.upload, later, &after));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_lease_lasts_until_it_lapses_or_all_readers_release_it),
        cmocka_unit_test(a_full_table_renews_leases_but_takes_no_new_ones),
        cmocka_unit_test(bad_bodies_are_refused),
        cmocka_unit_test(only_another_value_ends_an_upload),
    };

    return cmocka_run_group_tests_name("large_values", tests, NULL, NULL);
}
