/* test_chaos.c - real servers and clients in network namespaces of their own, everything that may
 * happen to them, and a history that must be linearizable (tests/chaos/run.sh).
 *
 *   --minutes N   how long faults go on (0.2)     --code K+M, --nodes N   4+2, 6
 *   --seed N      everything that is drawn (1)    --store memory|lmdb     memory
 *   --tellers N   threads of each of the three clients that work in transactions (1)
 *   --security none|keys   with keys, `sherd cluster init` sets the cluster up (none)
 *   --lease folder|etcd    the back end of the keeper's lease (folder; with keys, etcd)
 *   --faults all|hosts     hosts: only whole hosts are lost (hosts.h), with spares too (all)
 *   --capture FILE         tcpdump writes all traffic between the hosts to FILE
 *
 * Then everything is mended, and within a minute the cluster must be healthy, every key readable,
 * nothing undecided, and on each node one shard of each value and no other. Exit code 0; 1, and a
 * folder with logs and history; 77: there can be no namespaces here. */
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "coord/base/limits.h"
#include "coord/map/map.h"
#include "tests/chaos/cache.h"
#include "tests/chaos/events.h"
#include "tests/chaos/faults/faults.h"
#include "tests/chaos/faults/hosts.h"
#include "tests/chaos/faults/keepers.h"
#include "tests/chaos/history.h"
#include "tests/chaos/members.h"
#include "tests/chaos/mover.h"
#include "tests/chaos/setup.h"
#include "tests/cluster/harness/bank.h"
#include "tests/cluster/harness/watcher.h"

enum {
    HEALTHY_MS = 60000,
    START_MS = 30000,
    TURN_MS = 5,
    READ_MS = 10000,
    RECORDS_MS = 30000, /* until those of transactions whose client died are gone */
    CHECK_MS = 1800000,
    FULL_MINUTES = 4, /* from here on, its figures must be within bounds */
    OVERTIME_S = 240,
    GAP_MAX_S = 45,   /* without a success: a pause for a loss of m, the loss, what comes on top */
    LONG_MINUTES = 5, /* longer runs have slower clients: the whole history is kept */
};

static const double MINUTES_MIN = 0.02, MINUTES_MAX = 1440;
static struct chaos chaos;
static struct faults faults;
static struct mover mover = {.chaos = &chaos};
static double minutes = 0.2;
static unsigned tellers = 1;
static struct watcher *watcher;  /* of all keys of `default` */
static const char *capture_path; /* NULL: none */
static bool loses_hosts, passed;

/* ---- Options ---- */

static void usage(int code)
{
    fprintf(code == 0 ? stdout : stderr,
            "usage: tests/chaos/run.sh [--minutes N] [--seed N] [--code K+M] [--nodes N] "
            "[--store memory|lmdb] [--tellers N] [--security none|keys] [--lease folder|etcd] "
            "[--moves no|yes] [--faults all|hosts] [--capture FILE]\n");
    exit(code);
}

static bool parse_code(const char *text)
{
    int end = 0;

    if (text[strspn(text, "0123456789+")] != '\0') return false; /* %u takes signs and blanks */
    return sscanf(text, "%2u+%2u%n", &chaos.k, &chaos.m, &end) == 2 && text[end] == '\0';
}

static bool parse_number(const char *text, uint64_t *out)
{
    char *end = NULL;

    errno = 0;
    *out = strtoull(text, &end, 10);
    return errno == 0 && *text >= '0' && *text <= '9' && *end == '\0';
}

static bool parse_minutes(const char *text)
{
    char *end = NULL;

    minutes = strtod(text, &end);
    return *text >= '0' && *text <= '9' && *end == '\0' && minutes >= MINUTES_MIN &&
           minutes <= MINUTES_MAX;
}

static bool parse_store(const char *text)
{
    chaos.durable = strcmp(text, "lmdb") == 0;
    return chaos.durable || strcmp(text, "memory") == 0;
}

static bool parse_security(const char *text)
{
    chaos.has_keys = strcmp(text, "keys") == 0;
    return chaos.has_keys || strcmp(text, "none") == 0;
}

static bool parse_lease(const char *text)
{
    chaos.members = strcmp(text, "etcd") == 0 ? MEMBERS_COUNT : 0;
    return chaos.members > 0 || strcmp(text, "folder") == 0;
}

static bool parse_moves(const char *text)
{
    chaos.has_moves = strcmp(text, "yes") == 0;
    return chaos.has_moves || strcmp(text, "no") == 0;
}

static bool parse_faults(const char *text)
{
    loses_hosts = strcmp(text, "hosts") == 0;
    return loses_hosts || strcmp(text, "all") == 0;
}

static bool parse_option(const char *name, const char *value)
{
    uint64_t number = 0;
    bool is_number = false;

    if (strcmp(name, "--minutes") == 0) return parse_minutes(value);
    if (strcmp(name, "--seed") == 0) return parse_number(value, &chaos.seed);
    if (strcmp(name, "--code") == 0) return parse_code(value);
    if (strcmp(name, "--store") == 0) return parse_store(value);
    if (strcmp(name, "--security") == 0) return parse_security(value);
    if (strcmp(name, "--lease") == 0) return parse_lease(value);
    if (strcmp(name, "--moves") == 0) return parse_moves(value);
    if (strcmp(name, "--faults") == 0) return parse_faults(value);
    if (strcmp(name, "--capture") == 0) return *(capture_path = value) != '\0';
    is_number = parse_number(value, &number);
    if (strcmp(name, "--tellers") == 0) {
        tellers = (unsigned)number;
        return is_number && number <= WORKER_TELLERS_MAX;
    }
    chaos.nodes = (unsigned)number;
    return strcmp(name, "--nodes") == 0 && is_number && number >= 1 && number <= NET_HOSTS_MAX;
}

static bool has_spares(void) { return chaos.nodes > chaos.k + chaos.m; }

static void parse(int argc, char **argv)
{
    chaos = (struct chaos){.seed = 1, .k = 4, .m = 2};
    for (int i = 1; i < argc; i += 2) {
        if (strcmp(argv[i], "--help") == 0) usage(0);
        if (!parse_option(argv[i], i + 1 < argc ? argv[i + 1] : "")) usage(2);
    }
    if (chaos.has_keys) chaos.members = MEMBERS_COUNT;
    if (chaos.nodes == 0) chaos.nodes = chaos.k + chaos.m;
    /* One shard on each node is checked at the end; and a node is lost again and again. */
    if (chaos.nodes < chaos.k + chaos.m || (has_spares() && !loses_hosts) ||
        (loses_hosts && chaos.has_moves) || chaos.nodes < 3 || chaos.m < 1 ||
        chaos.k < 1U + chaos.has_moves ||
        chaos.nodes + CHAOS_WORKERS + chaos.members > NET_HOSTS_MAX)
        usage(2);
}

static const char *store_name(void) { return chaos.durable ? "lmdb" : "memory"; }
static const char *lease_name(void) { return chaos.members > 0 ? "etcd" : "folder"; }

/* Where a run that failed leaves its folder, before the watchman removes it. */
static void keep_folder(void)
{
    char place[PROCESS_ROOT_SIZE + 64];
    const char *root = process_root();

    if (passed) return;
    /* Beside it: a rename does not get to another file system. */
    snprintf(place, sizeof(place), "%.*s/sherd-chaos-%llu-%ld", (int)(strrchr(root, '/') - root),
             root, (unsigned long long)chaos.seed, (long)getpid());
    if (rename(root, place) == 0)
        printf("logs and history: %s\n", place);
    else
        printf("logs and history are lost: %s: %s\n", place, strerror(errno));
    printf(
        "again: tests/chaos/run.sh --minutes %g --seed %llu --code %u+%u --store %s --tellers %u "
        "--security %s --lease %s --moves %s --nodes %u --faults %s\n",
        minutes, (unsigned long long)chaos.seed, chaos.k, chaos.m, store_name(), tellers,
        chaos.has_keys ? "keys" : "none", lease_name(), chaos.has_moves ? "yes" : "no", chaos.nodes,
        loses_hosts ? "hosts" : "all");
    fflush(stdout);
}

/* ---- Phases ---- */

static void make_namespace(void)
{
    struct sherd_ns ns = {
        .name = EVENTS_NAMESPACE, .k = (uint8_t)chaos.k, .m = (uint8_t)chaos.m, .compress = true};
    struct sherd_ns cache = {.name = CACHE_NAMESPACE, .k = ns.k, .m = ns.m, .kind = SHERD_NS_CACHE};
    char error[256] = "";
    struct sherd_options options = {.conf = chaos.conf, .timeout_ms = START_MS};
    enum sherd_outcome outcome = SHERD_OK;
    struct sherd_client *client = NULL;
    struct sherd_cluster_info info;

    if (sherd_open(&options, &client, error, sizeof(error)) < 0) test_fail("%s", error);
    if (chaos.has_moves) ns.k--;
    if (sherd_ns_create(client, &ns, &outcome) < 0 || outcome != SHERD_OK)
        test_fail("no second namespace: %s", sherd_outcome_name(outcome));
    chaos.control->has_cache = chaos.durable; /* by default it is in the memory tier */
    if (chaos.durable && (sherd_ns_create(client, &cache, &outcome) < 0 || outcome != SHERD_OK))
        test_fail("no cache: %s", sherd_outcome_name(outcome));
    if (sherd_cluster_describe(client, &outcome, &info) < 0 || outcome != SHERD_OK)
        test_fail("no map: %s", sherd_outcome_name(outcome));
    chaos.partitions = info.partitions;
    if (chaos.has_moves) chaos.partitions -= SHERD_NAMESPACE_PARTITIONS;
    sherd_close(client);
}

/* The last checks expect a slot of every partition on every node. */
static void drop_moving_namespace(void)
{
    struct sherd_options options = {.conf = chaos.conf, .timeout_ms = START_MS};
    enum sherd_outcome outcome = SHERD_OK;
    struct sherd_client *client = NULL;
    char error[256] = "";

    if (sherd_open(&options, &client, error, sizeof(error)) < 0) test_fail("%s", error);
    if (sherd_ns_drop(client, EVENTS_NAMESPACE, &outcome) < 0 || outcome != SHERD_OK)
        test_fail("the second namespace is not dropped: %s", sherd_outcome_name(outcome));
    sherd_close(client);
}

static void open_bank(const struct cluster *cluster)
{
    struct sherd_client *client = cluster_client(cluster, START_MS);

    chaos.control->tellers = tellers;
    bank_open(client);
    sherd_close(client);
}

static void start_all(void)
{
    struct cluster cluster;
    uint64_t ms;

    members_start(&chaos, all_members(&chaos));
    for (unsigned i = 0; i < chaos.nodes; i++)
        chaos_start_node(&chaos, i);
    cluster = chaos_cluster(&chaos);
    ms = cluster_wait_healthy(&cluster, START_MS);
    open_bank(&cluster);
    watcher = watcher_begin(cluster_client(&cluster, START_MS), "");
    sherd_close(cluster.client);
    make_namespace();
    if (chaos.has_keys) setup_writer(&chaos);
    chaos_say(&chaos, "%u nodes, code %u+%u, %u partitions, vacated after %u ms; healthy in %.1f s",
              chaos.nodes, chaos.k, chaos.m, chaos.partitions, chaos.vacate_after_ms,
              (double)ms / 1000);
    chaos.control->min_shards = MAX(chaos.k, 2);
    chaos.control->second_min_shards = MAX(chaos.k - chaos.has_moves, 2);
    chaos.control->quorum_percent = loses_hosts ? 0 : 20;
    chaos.control->began_us = test_now_us();
    chaos.control->think_us = minutes > LONG_MINUTES ? 120000 : 30000;
    for (unsigned i = 0; i < CHAOS_WORKERS; i++)
        chaos_start_worker(&chaos, i, NULL);
    chaos_watch(&chaos);
}

static bool is_full_run(void) { return minutes >= FULL_MINUTES && !loses_hosts; }

/* Some faults wait for calm, so a full run may need overtime to meet every kind. */
static bool goes_on(uint64_t until_us)
{
    bool needs_more = is_full_run() && faults_missing(&faults);

    return test_now_us() < until_us + (needs_more ? OVERTIME_S * UINT64_C(1000000) : 0);
}

static void run_faults(uint64_t until_us)
{
    faults_begin(&faults);
    if (chaos.has_moves) mover_start(&mover);
    if (loses_hosts) hosts_lose_until(&chaos, until_us);
    while (goes_on(until_us)) {
        faults_turn(&faults);
        test_pause_ms(TURN_MS);
    }
    chaos_say(&chaos, "everything is mended");
    faults_heal(&faults);
    if (chaos.has_moves) mover_stop(&mover);
    for (unsigned i = chaos.nodes; i < chaos.hosts; i++)
        chaos_end(&chaos, i);
}

struct reading {
    struct sherd_client *client, *packed;
    int file;
    uint32_t process, keys;
};

static void read_key(void *context, const char *key)
{
    struct reading *r = context;
    struct sherd_op op = {
        .kind = SHERD_OP_GET, .key = {key, strlen(key)}
    };
    struct event e = {r->process, EVENT_INVOKE, SHERD_OP_GET, key, "null", NULL};
    char json[EVENTS_NAME_SIZE + 2] = "null";
    int rc;

    events_write(r->file, &e);
    rc = sherd_run(events_namespace(key) ? r->packed : r->client, &op);
    if (rc < 0) test_fail("sherd_run: %s", strerror(-rc));
    if (op.outcome != SHERD_OK && op.outcome != SHERD_NOT_FOUND)
        test_fail("after everything is mended: get %s: %s", key, sherd_outcome_name(op.outcome));
    if (op.outcome == SHERD_OK) value_json(key, &op.result, json, sizeof(json));
    e.type = EVENT_OK;
    e.value = json;
    events_write(r->file, &e);
    sherd_value_fini(&op.result);
    r->keys++;
}

static void read_all(const struct cluster *cluster)
{
    struct reading r = {.process = chaos.next_process + WORKER_PROCESSES};
    char path[PROCESS_ROOT_SIZE + 32];
    struct chaos_history h;

    snprintf(path, sizeof(path), "%s/last.events", process_root());
    r.file = events_open(path);
    r.client = cluster_client(cluster, READ_MS);
    r.packed = cluster_client_of(cluster, EVENTS_NAMESPACE, READ_MS);
    if (r.file < 0) test_fail("%s: %s", path, strerror(errno));
    history_load(&h);
    history_keys(&h, read_key, &r);
    history_free(&h);
    sherd_close(r.client);
    sherd_close(r.packed);
    close(r.file);
    chaos_say(&chaos, "all %u keys are readable", r.keys);
}

static void judge_bank(const struct cluster *cluster)
{
    struct sherd_client *client = cluster_client(cluster, READ_MS);
    uint64_t looks = bank_judge(client);

    if (minutes >= FULL_MINUTES && looks == 0) test_fail("nobody has seen all accounts at once");
    sherd_close(client);
}

/* He was told all that there is now. */
static void judge_watcher(const struct cluster *cluster)
{
    struct sherd_client *client = cluster_client(cluster, READ_MS);
    uint64_t changes = 0, found = 0;

    watcher_expect_same(watcher, client);
    watcher_count(watcher, &changes, &found);
    test_say("who watches was told of %llu changes, and found %llu of them by looking",
             (unsigned long long)changes, (unsigned long long)found);
    watcher_end(watcher);
    sherd_close(client);
}

static bool has_keeper(void *since_us)
{
    return chaos.heard_us > *(uint64_t *)since_us && chaos.keeper_us > *(uint64_t *)since_us;
}

static bool is_clean(void *since_us) { return chaos.clean_us > *(uint64_t *)since_us; }

/* Returns how long it took, in ms. The bound is one of the product, whatever the build. */
static uint64_t wait_healthy(struct cluster *cluster)
{
    uint64_t began_us = test_now_us();

    if (!chaos.has_moves) return cluster_wait_healthy(cluster, HEALTHY_MS / test_patience());
    if (!test_wait(is_clean, &began_us, HEALTHY_MS)) test_fail("the cluster does not become clean");
    return (test_now_us() - began_us) / 1000;
}

static void end_all(void)
{
    struct cluster cluster = chaos_cluster(&chaos);
    uint64_t ms = wait_healthy(&cluster);

    chaos_say(&chaos, "healthy %.1f s after the last fault", (double)ms / 1000);
    if (!test_wait(has_keeper, &(uint64_t){test_now_us()}, HEALTHY_MS))
        test_fail("there is no keeper");
    read_all(&cluster);
    if (chaos.durable && chaos.control->cache_hits == 0) test_fail("the cache never had a hit");
    if (tellers > 0) judge_bank(&cluster);
    judge_watcher(&cluster);
    if (chaos.has_moves) drop_moving_namespace();
    if (!has_spares()) cluster_expect_quiet_in(&cluster, RECORDS_MS);
    sherd_close(cluster.client);
    chaos_unwatch(&chaos);
    TEST_CHECK(chaos.map_version / SHERD_TERM_GAP == chaos.keepers_lost); /* a takeover each */
    chaos_check(&chaos);
    for (unsigned i = 0; i < chaos.nodes; i++)
        chaos_end(&chaos, i);
    chaos_kill_set(&chaos, all_members(&chaos));
    keepers_expect_unique_maps(&chaos);
    proxy_stop(&chaos.proxy);
    chaos_expect_intact(&chaos);
    if (process_logs_have_findings()) test_fail("a sanitizer has spoken, or a shard was wrong");
}

static void judge(uint64_t from_us, uint64_t to_us)
{
    char path[PROCESS_ROOT_SIZE + 32];
    const char *argv[] = {CHECK_HISTORY, path, NULL};
    struct chaos_history h;
    uint64_t began_us = test_now_us(), gap_us;
    pid_t pid;
    int code;

    snprintf(path, sizeof(path), "%s/history.jsonl", process_root());
    history_load(&h);
    history_write(&h, path);
    if (!loses_hosts) faults_say(&faults);
    gap_us = history_say(&h, from_us, to_us);
    history_free(&h);
    pid = process_start("check", argv, NULL);
    code = process_wait(pid, CHECK_MS);
    if (code != 0) test_fail("check_history ended with %d: see check.out in the folder", code);
    test_say("linearizable (checked in %.1f s)", (double)(test_now_us() - began_us) / 1e6);
    if (!is_full_run()) return;
    if (faults_missing(&faults)) test_fail("this has never happened: %s", faults_missing(&faults));
    if (gap_us > GAP_MAX_S * 1000000ull)
        test_fail("more than %d s without a success", (int)GAP_MAX_S);
}

int main(int argc, char **argv)
{
    uint64_t from_us, to_us;
    pid_t capture = 0;

    if (argc > 1 && strcmp(argv[1], "--worker") == 0) return worker_main(argc - 2, argv + 2);
    setvbuf(stdout, NULL, _IOLBF, 0);
    parse(argc, argv);
    process_watch();
    if (chaos.members > 0) members_require_etcd();
    net_go_first();
    chaos.began_us = test_now_us();
    test_say("chaos: %g minutes, seed %llu, store %s, lease %s", minutes,
             (unsigned long long)chaos.seed, store_name(), lease_name());
    chaos_make(&chaos);
    atexit(keep_folder);
    faults_init(&faults, &chaos);
    if (capture_path != NULL) capture = net_capture_start(capture_path);
    start_all();
    from_us = test_now_us();
    to_us = from_us + (uint64_t)(minutes * 60e6);
    run_faults(to_us);
    to_us = MAX(to_us, test_now_us());
    end_all();
    if (capture != 0) net_capture_stop(capture);
    judge(from_us, to_us);
    passed = true;
    test_say("chaos: passed in %.1f s", (double)(test_now_us() - chaos.began_us) / 1e6);
    return 0;
}
