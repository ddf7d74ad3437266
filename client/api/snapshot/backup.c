/* backup.c - sherd_backup(): the state of namespaces at one instant (PROTOCOL 12).
 *
 * It copies all keys, and then again those that the nodes have logged as written. Once the logs are
 * empty after the last read, no key has changed since it was copied, so the archive shows that
 * moment. A pause of writes only helps to get there. The result is right even if it lapses. */
#include <errno.h>
#include <sherd/async.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>

#include "client/api/completion.h"
#include "client/api/scanner.h"
#include "client/api/snapshot/buckets.h"
#include "client/api/snapshot/state.h"
#include "client/base/clock.h"
#include "coord/base/assert.h"
#include "coord/wire/account.h"

enum {
    BEGINNINGS_MAX = 6,
    ENDINGS_MAX = 3, /* for buckets that are deleted just then */
    PAGE_KEYS = 4 * SHERD_DUMPER_KEYS,
    PAUSES_MAX = 8,
    SHORT_PAUSES = 4,
    SHORT_PAUSE_US = 1000000,
    BETWEEN_PAUSES_US = 500000, /* for the writers that have waited */
    ROUNDS_MAX = 8,             /* before each pause */
    QUICK_ROUND_US = 100000,
};

struct backup {
    struct sherd_client *client;
    struct sherd_ledger ledger;
    struct sherd_follower follower;
    struct sherd_dumper dumper;
    bool has_lost_partitions[SHERD_NS_MAX];
    struct sherd_ns listed[SHERD_NS_MAX];
    size_t listed_count;
    struct sherd_catalog buckets;
    uint64_t instant_ms;
};

static int write_mark(struct backup *b, enum sherd_archive_kind kind)
{
    return sherd_dumper_write(&b->dumper,
                              (struct sherd_archive_record){.kind = kind, .ms = b->instant_ms});
}

static bool is_of_whole_cluster(const struct backup *b)
{
    return b->ledger.options->name_count == 0;
}

static bool has_accounts(const struct backup *b)
{
    return sherd_dumper_has(&b->dumper, SHERD_LEDGER_NAMESPACE);
}

/* ---- namespaces ---- */

static bool has_keys(const struct backup *b, uint16_t place)
{
    return b->dumper.ns_numbers[place] != 0;
}

static int list_namespaces(struct backup *b)
{
    enum sherd_outcome outcome = SHERD_OK;
    int rc = sherd_ns_list(b->client, b->listed, &b->listed_count, &outcome);

    return sherd_ledger_check(&b->ledger, rc, outcome, NULL);
}

static int write_rules(struct backup *b, uint16_t place, const struct sherd_ns *ns)
{
    return sherd_dumper_write(&b->dumper,
                              (struct sherd_archive_record){
                                  .kind = SHERD_ARCHIVE_NAMESPACE,
                                  .ns = place,
                                  .size = has_keys(b, place) ? 0 : SHERD_ARCHIVE_ONLY_RULES,
                                  .rules = ns,
                              });
}

static const struct sherd_namespace *in_map(const struct backup *b, uint32_t number)
{
    const struct sherd_map *map = sherd_engine_map(sherd_client_engine(b->client));

    return sherd_namespaces_numbered(&map->namespaces, (uint16_t)(number - 1));
}

static int add_namespace(struct backup *b, const struct sherd_ns *ns)
{
    enum sherd_outcome outcome = SHERD_OK;
    uint16_t place = b->dumper.ns_count++;
    uint32_t *number = &b->dumper.ns_numbers[place];
    int rc = sherd_ns_find(b->client, ns->name, number, &outcome);

    rc = sherd_ledger_check(&b->ledger, rc, outcome, ns->name);
    if (rc < 0) return rc;

    const struct sherd_namespace *rules = in_map(b, *number);

    b->dumper.namespaces[place] = *ns;
    /* The list says MEMORY for any namespace of a cluster without disks. */
    if (rules && rules->tier == SHERD_TIER_DISK) b->dumper.namespaces[place].tier = SHERD_NS_DISK;
    if (is_of_whole_cluster(b) && ns->kind == SHERD_NS_CACHE) {
        sherd_ledger_notice(&b->ledger, ns->name,
                            "a cache is left out unless it is named; the archive has its rules");
        *number = 0;
        return write_rules(b, place, &b->dumper.namespaces[place]);
    }
    if (rules && rules->tenant != 0 && !sherd_ledger_is_chosen(&b->ledger, SHERD_LEDGER_NAMESPACE))
        sherd_ledger_notice(&b->ledger, ns->name, "the archive has its data, but not its tenant");
    b->ledger.report->namespaces++;
    if (ns->engine == SHERD_NS_RAFT)
        sherd_ledger_notice(
            &b->ledger, ns->name,
            "the keys of a Raft namespace are copied one by one, not at one instant");
    else
        b->follower.ns_ids[b->follower.ns_count++] = (uint16_t)(*number - 1);
    return write_rules(b, place, &b->dumper.namespaces[place]);
}

static int choose_namespaces(struct backup *b)
{
    int rc = list_namespaces(b);

    if (rc == 0)
        rc = sherd_ledger_check_names(&b->ledger, b->listed, b->listed_count, nullptr, "cluster");
    for (size_t i = 0; rc == 0 && i < b->listed_count; i++)
        if (sherd_ledger_is_chosen(&b->ledger, b->listed[i].name))
            rc = add_namespace(b, &b->listed[i]);
    return rc;
}

/* Writes the rules as they are at the end, and which namespaces have lost partitions. */
static int close_namespaces(struct backup *b)
{
    int rc = list_namespaces(b);

    for (uint16_t place = 0; rc == 0 && place < b->dumper.ns_count; place++) {
        const struct sherd_ns *ns = &b->dumper.namespaces[place];

        for (size_t i = 0; i < b->listed_count; i++)
            if (strcmp(b->listed[i].name, ns->name) == 0) ns = &b->listed[i];
        rc = write_rules(b, place, ns);
        if (rc == 0 && has_keys(b, place) && (ns->lost > 0 || b->has_lost_partitions[place]))
            rc = sherd_dumper_write(
                &b->dumper, (struct sherd_archive_record){.kind = SHERD_ARCHIVE_LOST, .ns = place});
    }
    return rc;
}

/* ---- the first pass ---- */

static int copy_page(struct backup *b, uint16_t place, struct sherd_scanner *scanner,
                     struct sherd_scan_page *page)
{
    struct sherd_completion scan = {0};
    int rc = sherd_scan_submit(scanner, PAGE_KEYS, page, sherd_completion_done, &scan);

    if (rc == 0) rc = sherd_engine_poll_until(sherd_client_engine(b->client), &scan.is_done);
    if (scan.outcome == SHERD_LOST)
        b->has_lost_partitions[place] = true;
    else
        rc = sherd_ledger_check(&b->ledger, rc, scan.outcome, b->dumper.namespaces[place].name);
    if (rc == 0) rc = sherd_follower_keep_up(&b->follower);
    for (size_t i = 0; rc == 0 && i < page->count; i++)
        rc = sherd_dumper_add(&b->dumper, sherd_scanner_namespace(scanner), page->keys[i].key,
                              page->keys[i].size);
    return rc < 0 ? rc : sherd_dumper_flush(&b->dumper);
}

static int copy_key_space(struct backup *b, uint16_t place, uint32_t ns)
{
    const struct sherd_scan_options options = {.ns = ns};
    struct sherd_scan_page page = {.position = 1};
    struct sherd_scanner *scanner = NULL;
    int rc = sherd_scan_begin(b->client, &options, 0, &scanner);

    while (rc == 0 && page.position != 0)
        rc = copy_page(b, place, scanner, &page);
    sherd_scan_end(scanner);
    return rc;
}

static int copy_namespace(struct backup *b, uint16_t place)
{
    uint32_t number = b->dumper.ns_numbers[place];

    b->has_lost_partitions[place] = b->dumper.has_losses[place] = false;
    if (!has_keys(b, place)) return 0;

    int rc = copy_key_space(b, place, number);

    return rc < 0 ? rc : copy_key_space(b, place, number | SHERD_NS_RESERVED);
}

/* ---- changes ---- */

static int copy_written(struct backup *b)
{
    struct sherd_key_set keys = b->follower.written;
    int rc = 0;

    if (keys.count == 0) return 0;
    b->follower.written = (struct sherd_key_set){0};

    struct sherd_bytes_reader in = sherd_bytes_read((struct sherd_bytes){keys.bytes, keys.size});

    while (rc == 0 && sherd_bytes_left(&in) > 0) {
        struct sherd_written written = sherd_written_take(&in);

        SHERD_ASSERT(written.key.data != NULL);
        rc = sherd_dumper_add(&b->dumper,
                              sherd_ns_of_key(sherd_key_namespace(written.key) + 1U, written.key),
                              sherd_key_of_caller(written.key), written.size);
    }
    if (rc == 0) rc = sherd_dumper_flush(&b->dumper);
    sherd_key_set_clear(&keys);
    return rc;
}

/* Copies what was written, and asks for more. If there is none, the archive shows this moment. */
static int run_round(struct backup *b)
{
    int rc = copy_written(b);

    b->instant_ms = sherd_now_ms(b->client);
    return rc < 0 ? rc : sherd_follower_collect(&b->follower);
}

static bool is_at_rest(const struct backup *b) { return b->follower.written.count == 0; }

/* Runs rounds until one is so quick that the next fits into a pause. */
static int catch_up(struct backup *b)
{
    int rc = sherd_follower_collect(&b->follower);

    for (unsigned round = 0; rc == 0 && round < ROUNDS_MAX; round++) {
        uint64_t began_us = sherd_clock_now_us();

        rc = run_round(b);
        if (is_at_rest(b) || sherd_clock_now_us() - began_us < QUICK_ROUND_US) break;
    }
    return rc;
}

static int copy_in_pause(struct backup *b, uint64_t pause_us, bool *is_done)
{
    struct sherd_follower *f = &b->follower;
    uint64_t began_us = sherd_clock_now_us();

    f->pause_end_us = began_us + pause_us;
    b->dumper.writer.is_holding = true;

    int rc = sherd_follower_collect(f);

    while (rc == 0 && !is_at_rest(b) && sherd_clock_now_us() < f->pause_end_us)
        rc = run_round(b);

    bool was_at_rest = is_at_rest(b);
    uint32_t paused_ms = (uint32_t)(MIN(sherd_clock_now_us() - began_us, pause_us) / 1000);

    b->ledger.report->paused_ms = MAX(b->ledger.report->paused_ms, paused_ms);
    b->dumper.writer.is_holding = false;
    b->dumper.has_put_back = false;
    f->pause_end_us = 0;
    if (rc == 0) rc = sherd_follower_collect(f); /* ends the pause */
    if (rc == 0) rc = sherd_dumper_flush(&b->dumper);
    *is_done = was_at_rest && !b->dumper.has_put_back;
    return rc;
}

static int let_writers_go_on(struct backup *b)
{
    uint64_t end_us = sherd_clock_now_us() + BETWEEN_PAUSES_US;
    int rc = 0;

    while (rc >= 0 && sherd_clock_now_us() < end_us)
        rc = sherd_poll(b->client, SHERD_POLL_MS);
    return MIN(rc, 0);
}

static int copy_changes(struct backup *b)
{
    int rc = write_mark(b, SHERD_ARCHIVE_CHANGES);

    for (unsigned pauses = 0; rc == 0 && pauses < PAUSES_MAX; pauses++) {
        bool is_done = false;

        rc = catch_up(b);
        if (rc < 0 || is_at_rest(b)) return rc;
        rc = copy_in_pause(
            b, pauses < SHORT_PAUSES ? SHORT_PAUSE_US : SHERD_PAUSE_LONGEST_MS * 1000, &is_done);
        if (rc < 0 || is_done) return rc;
        rc = let_writers_go_on(b);
    }
    if (rc < 0) return rc;
    return sherd_ledger_fail(
        &b->ledger, SHERD_TIMEOUT,
        "keys change faster than they can be copied; try again with less load");
}

/* The records of buckets are in `default`, whose writes are followed only if it is in the archive.
 * So a list from before the instant and one from after it must agree that no bucket was deleted. */
static int copy_changes_and_buckets(struct backup *b)
{
    bool has_lost_one = true;
    int rc = sherd_buckets_refresh(&b->dumper, &b->buckets, &has_lost_one);

    for (unsigned endings = 0; rc == 0 && endings < ENDINGS_MAX; endings++) {
        rc = copy_changes(b);
        if (rc == 0) rc = sherd_buckets_refresh(&b->dumper, &b->buckets, &has_lost_one);
        if (!has_lost_one) break;
    }
    return rc;
}

/* ---- the whole ---- */

/* It is called before anything is written. A pipe has no permissions that outlast it. */
static int keep_private(struct backup *b)
{
    struct stat status;

    if (fstat(b->dumper.writer.fd, &status) < 0) return -errno;
    if (S_ISREG(status.st_mode) && (status.st_mode & (S_IRWXG | S_IRWXO)) != 0 &&
        fchmod(b->dumper.writer.fd, status.st_mode & S_IRWXU) < 0)
        sherd_ledger_notice(&b->ledger, "", "other users may read the archive's secrets: %s",
                            strerror(errno));
    return 0;
}

static int write_beginning(struct backup *b)
{
    int rc = sherd_ledger_is_chosen(&b->ledger, SHERD_LEDGER_NAMESPACE) ? keep_private(b) : 0;

    if (rc == 0) rc = choose_namespaces(b);
    return rc == 0 && is_of_whole_cluster(b) ? sherd_state_write_layout(&b->dumper) : rc;
}

/* Users come last, so that the archive has what was revoked meanwhile. */
static int write_end(struct backup *b)
{
    int rc = close_namespaces(b);

    if (rc == 0) rc = sherd_buckets_write(&b->dumper, &b->buckets);
    if (rc == 0 && has_accounts(b)) rc = sherd_state_write_numbers(&b->dumper);
    if (rc == 0 && is_of_whole_cluster(b)) rc = sherd_state_write_users(&b->dumper);
    b->ledger.report->has_secrets = b->ledger.report->users > 0 || has_accounts(b);
    return rc < 0 ? rc : write_mark(b, SHERD_ARCHIVE_END);
}

static int copy_all(struct backup *b)
{
    int rc = sherd_follower_begin(&b->follower);

    if (rc == 0) rc = write_mark(b, SHERD_ARCHIVE_BEGIN);
    for (uint16_t place = 0; rc == 0 && place < b->dumper.ns_count; place++)
        rc = copy_namespace(b, place);
    if (rc == 0) rc = copy_changes_and_buckets(b);
    sherd_dumper_reset(&b->dumper);
    return rc;
}

static int take_backup(struct backup *b)
{
    int rc = write_beginning(b);

    if (rc < 0) return rc;
    for (unsigned beginnings = 1;; beginnings++) {
        rc = copy_all(b);

        unsigned node = b->follower.gap_node;
        bool has_gap = rc == -ESTALE && b->follower.has_gap;

        sherd_follower_end(&b->follower);
        if (!has_gap) break;
        if (beginnings == BEGINNINGS_MAX)
            return sherd_ledger_fail(&b->ledger, SHERD_NO_QUORUM,
                                     "nodes keep coming and going, the last one node %u", node);
        sherd_ledger_notice(&b->ledger, "", "beginning again: node %u cannot tell all its writes",
                            node);
    }
    return rc < 0 ? rc : write_end(b);
}

int sherd_backup(struct sherd_client *c, const struct sherd_archive_options *options,
                 struct sherd_archive_report *report)
{
    int rc = sherd_engine_check_poll(sherd_client_engine(c));
    struct backup *b = rc == 0 ? calloc(1, sizeof(*b)) : NULL;

    *report = (struct sherd_archive_report){0};
    if (!b) return rc < 0 ? rc : -ENOMEM;
    b->client = b->follower.client = b->dumper.client = c;
    b->ledger = (struct sherd_ledger){.options = options, .report = report, .names_objects = true};
    b->follower.ledger = b->dumper.ledger = &b->ledger;
    b->dumper.follower = &b->follower;
    b->dumper.writer.fd = options->fd;
    rc = sherd_ledger_end(&b->ledger, take_backup(b));
    sherd_archive_writer_fini(&b->dumper.writer);
    sherd_catalog_fini(&b->buckets);
    free(b);
    return rc;
}
