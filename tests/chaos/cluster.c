#include "tests/chaos/cluster.h"

#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "coord/base/limits.h"
#include "tests/chaos/dice.h"
#include "tests/chaos/events.h"
#include "tests/chaos/members.h"
#include "tests/chaos/setup.h"
#include "tests/support/folder.h"

enum {
    PATH_SIZE = PROCESS_ROOT_SIZE + 64,
    END_MS = 15000,
    GONE_MS = 20000,
    LOOK_PAUSE_MS = 100,
    HEARD_MS = 1500
};

void chaos_say(const struct chaos *c, const char *format, ...)
{
    va_list arguments;

    printf("%9.3f  ", (double)(test_now_us() - c->began_us) / 1e6);
    va_start(arguments, format);
    vprintf(format, arguments);
    va_end(arguments);
    putchar('\n');
    fflush(stdout);
}

/* ---- Files ---- */

static void path_of(const char *name, unsigned number, char out[PATH_SIZE])
{
    snprintf(out, PATH_SIZE, "%s/%s%u", process_root(), name, number);
}

static void store_of(const struct chaos *c, unsigned node, char out[PATH_SIZE])
{
    if (c->has_keys)
        snprintf(out, PATH_SIZE, "%s/" CHAOS_STATE "/node-%u/store-%u", process_root(), node, node);
    else
        path_of(CHAOS_STATE "/store-", node, out);
}

static void list_seeds(struct chaos *c)
{
    char address[NET_ADDRESS_SIZE];
    size_t size = 0;

    for (unsigned i = 0; i < c->nodes; i++) {
        net_address(i, address);
        size += (size_t)snprintf(c->seeds + size, sizeof(c->seeds) - size, "%stcp://%s:%u",
                                 i > 0 ? "," : "", address, NET_PORT);
    }
}

/* Without keys, one file serves all servers and clients. */
static void write_conf(struct chaos *c)
{
    char *path = c->conf, address[NET_ADDRESS_SIZE], state[PATH_SIZE], urls[MEMBERS_URLS_SIZE];
    FILE *file;

    snprintf(state, sizeof(state), "%s/" CHAOS_STATE, process_root());
    if (mkdir(state, 0700) != 0) test_fail("%s: %s", state, strerror(errno));
    snprintf(path, sizeof(c->conf), "%s/chaos.conf", process_root());
    file = fopen(path, "we");
    if (file == NULL) test_fail("%s: %s", path, strerror(errno));
    fprintf(file,
            "cluster = \"chaos\"\ncode = \"%u+%u\"\n"
            "partitions = %u\nvacate_after_ms = %u\nmax_memory = \"256MiB\"\n"
            "security = \"none\"\n",
            c->k, c->m, c->partitions, c->vacate_after_ms);
    members_urls(c, urls);
    if (c->members > 0)
        fprintf(file, "etcd = \"%s\"\n", urls);
    else
        fprintf(file, "keeper_dir = \"%s/" CHAOS_KEEPER "\"\n", process_root());
    if (c->durable)
        fprintf(file, "store = \"lmdb\"\nsync = \"always\"\nstate_dir = \"%s\"\n", state);
    else
        fputs("store = \"memory\"\n", file);
    for (unsigned i = 0; i < c->nodes; i++) {
        net_address(i, address);
        fprintf(file, "node %u { endpoint = \"tcp://%s:%u\" }\n", i, address, NET_PORT);
        memcpy(c->node_confs[i], c->conf, sizeof(c->conf));
    }
    if (fclose(file) != 0) test_fail("%s: %s", path, strerror(errno));
}

static void make_clock(struct chaos *c, unsigned host)
{
    char path[PATH_SIZE];
    void *at = MAP_FAILED;
    int fd;

    path_of("clock-", host, path);
    fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (fd >= 0 && ftruncate(fd, sizeof(int64_t)) == 0)
        at = mmap(NULL, sizeof(int64_t), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    if (at == MAP_FAILED) test_fail("%s: %s", path, strerror(errno));
    close(fd);
    c->clocks[host] = at;
}

void chaos_make(struct chaos *c)
{
    uint64_t random = c->seed ^ 0x5eed;
    char path[PATH_SIZE];
    static const unsigned partitions[] = {16, 64, 256};

    c->hosts = c->nodes + CHAOS_WORKERS;
    c->vacate_after_ms = 6000 + test_below(&random, 4000);
    c->partitions = partitions[test_below(&random, LEN(partitions))];
    list_seeds(c);
    if (c->has_keys) {
        c->partitions = SHERD_DEFAULT_PARTITIONS;
        setup_with_keys(c);
    } else {
        write_conf(c);
    }
    snprintf(path, sizeof(path), "%s/control", process_root());
    c->control = worker_control_map(path, true);
    if (c->control == NULL) test_fail("%s: %s", path, strerror(errno));
    for (unsigned i = 0; i < c->hosts; i++)
        make_clock(c, i);
    net_make(&c->net, c->hosts + c->members, c->nodes);
    proxy_start(&c->proxy, &c->net, random);
}

/* ---- Starting and ending ---- */

static const char *name_of(const struct chaos *c, unsigned host, char out[48])
{
    const char *kind = host < c->nodes ? "node" : host < c->hosts ? "client" : "etcd";
    unsigned first = host < c->nodes ? 0 : host < c->hosts ? c->nodes : c->hosts;

    snprintf(out, 48, "%s-%u-%u", kind, host - first, c->processes[host].starts);
    return out;
}

void chaos_start(struct chaos *c, unsigned host, const char *const *argv, const char *die_at)
{
    char name[48], path[PATH_SIZE], clock[PATH_SIZE + 32], step[64];
    char credential[CHAOS_PATH_SIZE + 32];
    const char *more[] = {clock, credential, die_at != NULL ? step : NULL, NULL};
    struct chaos_process *p = &c->processes[host];

    TEST_CHECK(p->pid == 0);
    path_of("clock-", host, path);
    snprintf(clock, sizeof(clock), "SHERD_CLOCK_FILE=%s", path);
    if (die_at != NULL) snprintf(step, sizeof(step), "SHERD_DIE_AT=%s", die_at);
    snprintf(credential, sizeof(credential), "SHERD_CREDENTIAL=%s",
             host < c->nodes ? "" : c->worker_credential);
    p->starts++;
    p->stopped = false;
    p->dies_by_itself = die_at != NULL;
    p->pid = net_start(&c->net, host, name_of(c, host, name), argv, more);
}

void chaos_start_node(struct chaos *c, unsigned node)
{
    char number[16];
    const char *argv[9] = {SHERD_SERVER, "--config", c->node_confs[node]}, **more = argv + 3;

    snprintf(number, sizeof(number), "%u", node);
    if (!c->has_keys) {
        *more++ = "--self";
        *more++ = number;
    }
    if (node == 0 && c->processes[0].starts == 0) *more = "--init";
    if (node == c->rescuer && c->keepers_lost > 0) *more = "--keeper-lost";
    chaos_start(c, node, argv, NULL);
}

void chaos_start_worker(struct chaos *c, unsigned worker, const char *die_at)
{
    char self[PATH_SIZE * 4] = "", events[PATH_SIZE], control[PATH_SIZE];
    char host[16], process[16], seed[24];
    const char *argv[] = {self, "--worker", events, control, c->seeds, host, process, seed, NULL};
    unsigned h = c->nodes + worker;

    if (readlink("/proc/self/exe", self, sizeof(self) - 1) < 0) test_fail("no /proc");
    snprintf(events, sizeof(events), "%s/client-%u-%u.events", process_root(), worker,
             c->processes[h].starts + 1);
    snprintf(control, sizeof(control), "%s/control", process_root());
    snprintf(host, sizeof(host), "%u", h);
    c->next_process += WORKER_PROCESSES;
    snprintf(process, sizeof(process), "%u", c->next_process);
    snprintf(seed, sizeof(seed), "%llu", (unsigned long long)(c->seed + c->next_process));
    c->control->busy[h] = 0;
    chaos_start(c, h, argv, die_at);
}

static void wait_killed(struct chaos *c, unsigned host)
{
    struct chaos_process *p = &c->processes[host];
    int code = process_wait(p->pid, GONE_MS);
    char name[48];

    if (code != -SIGKILL)
        test_fail("%s had ended before it was killed: %d", name_of(c, host, name), code);
    p->pid = 0;
    p->stopped = false;
    c->control->busy[host] = 0;
}

void chaos_kill_set(struct chaos *c, uint32_t hosts)
{
    for (unsigned i = 0; i < c->net.hosts; i++) {
        if (!(hosts >> i & 1)) continue;
        TEST_CHECK(c->processes[i].pid > 0);
        kill(c->processes[i].pid, SIGKILL);
    }
    for (unsigned i = 0; i < c->net.hosts; i++)
        if (hosts >> i & 1) wait_killed(c, i);
}

void chaos_kill(struct chaos *c, unsigned host) { chaos_kill_set(c, 1u << host); }

static void remove_folder(const char *path)
{
    TEST_CHECK(access(path, F_OK) == 0);
    folder_remove(path);
    if (access(path, F_OK) == 0) test_fail("%s cannot be removed", path);
}

void chaos_wipe(struct chaos *c, unsigned node)
{
    char path[PATH_SIZE];

    TEST_CHECK(c->processes[node].pid == 0);
    store_of(c, node, path);
    remove_folder(path);
}

void chaos_wipe_keeper(struct chaos *c, unsigned rescuer)
{
    char path[PATH_SIZE], lost[PATH_SIZE];

    path_of("lost-", c->keepers_lost++, lost);
    snprintf(path, sizeof(path), "%s/" CHAOS_KEEPER, process_root());
    if (c->members == 0) TEST_CHECK(rename(path, lost) == 0); /* at once: servers are using it */
    chaos_kill_set(c, all_members(c));
    for (unsigned i = 0; i < c->members; i++) {
        path_of(CHAOS_MEMBER, i, path);
        remove_folder(path);
    }
    members_start(c, all_members(c));
    c->rescuer = rescuer;
}

/* A server moves a damaged store aside (server/node/local_node.c). */
void chaos_expect_intact(const struct chaos *c)
{
    char path[PATH_SIZE];

    for (unsigned i = 0; i < c->nodes; i++) {
        store_of(c, i, path);
        strncat(path, ".damaged", sizeof(path) - strlen(path) - 1);
        if (access(path, F_OK) == 0) test_fail("%s: the server found its store damaged", path);
    }
}

void chaos_signal(struct chaos *c, unsigned host, int number)
{
    TEST_CHECK(c->processes[host].pid > 0);
    c->processes[host].stopped = number == SIGSTOP;
    if (kill(c->processes[host].pid, number) != 0)
        test_fail("host %u cannot be signalled: %s", host, strerror(errno));
}

void chaos_signal_set(struct chaos *c, uint32_t hosts, int number)
{
    for (unsigned i = 0; i < c->net.hosts; i++)
        if ((hosts & bit(i)) && c->processes[i].pid != 0) chaos_signal(c, i, number);
}

void chaos_check(struct chaos *c)
{
    char name[48];

    for (unsigned i = 0; i < c->net.hosts; i++) {
        struct chaos_process *p = &c->processes[i];
        int code = p->pid == 0 ? PROCESS_LOST : process_wait(p->pid, 0);
        if (code == PROCESS_LOST) continue;
        if (!p->dies_by_itself || code != -SIGKILL)
            test_fail("%s has ended by itself: %d", name_of(c, i, name), code);
        p->pid = 0;
        c->control->busy[i] = 0;
    }
}

void chaos_end(struct chaos *c, unsigned host)
{
    struct chaos_process *p = &c->processes[host];
    char name[48];
    int code;

    if (p->pid == 0) return;
    kill(p->pid, SIGTERM);
    code = process_wait(p->pid, END_MS * test_patience());
    if (host >= c->nodes && code == -SIGTERM) code = 0; /* it had hardly begun */
    if (code != 0 && !(p->dies_by_itself && code == -SIGKILL))
        test_fail("%s ended with %d, not 0, after SIGTERM", name_of(c, host, name), code);
    p->pid = 0;
}

/* ---- Watching ---- */

struct cluster chaos_cluster(const struct chaos *c)
{
    struct cluster out = {.k = c->k, .m = c->m, .nodes = c->nodes, .seeds = c->seeds};

    out.client = cluster_client(&out, CHAOS_ASK_MS);
    return out;
}

/* What a node knows of the keeper. */
struct witness {
    bool has_heard;
    unsigned holder;
    uint64_t term; /* 0: no keeper has announced itself */
};

static uint64_t hex_of(const json_t *text)
{
    return json_is_string(text) ? strtoull(json_string_value(text), NULL, 16) : 0;
}

static struct witness ask_witness(struct cluster *cluster, unsigned node)
{
    enum sherd_outcome outcome = SHERD_NO_QUORUM;
    char *text = NULL;
    bool has_answered = sherd_node_stats(cluster->client, (uint16_t)node, &outcome, &text) == 0 &&
                        outcome == SHERD_OK;
    json_t *stats = has_answered ? json_loads(text, 0, NULL) : NULL;
    json_t *lease = json_object_get(stats, "lease"),
           *ago = json_object_get(stats, "keeper_heard_ms_ago");
    struct witness w = {
        .has_heard = ago != NULL && json_integer_value(ago) < HEARD_MS,
        .holder = (unsigned)json_integer_value(json_object_get(lease, "holder")),
    };

    if (json_string_length(json_object_get(lease, "endpoint")) > 0)
        w.term = hex_of(json_object_get(lease, "term"));
    json_decref(stats);
    free(text);
    return w;
}

static void note_keeper(struct chaos *c, const struct witness *witnesses, uint64_t began_us)
{
    static uint64_t term;

    for (const struct witness *w = witnesses; w < witnesses + c->nodes; w++) {
        unsigned agreeing = 0;

        for (unsigned i = 0; i < c->nodes; i++)
            agreeing += witnesses[i].has_heard && witnesses[i].term == w->term;
        if (w->term == 0 || 2 * agreeing <= c->nodes) continue;
        c->terms += w->term != term;
        term = w->term;
        c->keeper = w->holder;
        c->keeper_us = began_us;
        return;
    }
}

static void look(struct chaos *c, struct cluster *cluster)
{
    struct cluster_node_stats stats[NET_HOSTS_MAX] = {0};
    struct witness witnesses[NET_HOSTS_MAX] = {0};
    uint64_t began_us = test_now_us(), version = 0, votes = 0;
    unsigned weak = 0;
    bool clean = true, whole = true, heard = true;

    for (unsigned i = 0; i < c->nodes; i++) {
        if (!cluster_node_stats(cluster, i, &stats[i])) stats[i] = (struct cluster_node_stats){0};
        if (stats[i].map_version > version) version = stats[i].map_version;
    }
    for (unsigned i = 0; i < c->nodes; i++) {
        const struct cluster_node_stats *s = &stats[i];
        if (s->map_version > 0) witnesses[i] = ask_witness(cluster, i);
        heard = heard && witnesses[i].has_heard;
        bool is_current = s->learning == 0 && s->live == version && version > 0;
        weak += !is_current || s->voting < c->partitions;
        votes += s->voting;
        clean = clean && is_current && s->learning + s->sealing + s->unclean + s->lost == 0 &&
                s->rescan + s->backlog == 0;
        whole = whole && s->repair_list + s->undecided + s->undecided_queue == 0;
    }
    clean = clean && (weak == 0 ||
                      (c->nodes > c->k + c->m && votes >= (uint64_t)c->partitions * (c->k + c->m)));
    note_keeper(c, witnesses, began_us);
    c->weak = weak;
    c->map_version = version;
    c->looked_us = began_us;
    if (heard) c->heard_us = began_us;
    if (clean) c->clean_us = began_us;
    if (clean && whole) c->whole_us = began_us;
}

static void *watch(void *context)
{
    struct chaos *c = context;
    struct cluster cluster = chaos_cluster(c);

    while (!c->stop_watching) {
        look(c, &cluster);
        test_pause_ms(LOOK_PAUSE_MS);
    }
    sherd_close(cluster.client);
    return NULL;
}

void chaos_watch(struct chaos *c) { TEST_CHECK(pthread_create(&c->watcher, NULL, watch, c) == 0); }

void chaos_unwatch(struct chaos *c)
{
    c->stop_watching = true;
    pthread_join(c->watcher, NULL);
}
