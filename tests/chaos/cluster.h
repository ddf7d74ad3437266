/* cluster.h - the processes of a chaos test: servers, clients and members of etcd, each in a
 * namespace of its own, started by us; and one that watches whether the cluster is whole.
 *
 * Main thread, but for what is said to be atomic. Whoever ends without having been told to fails
 * the test (chaos_check). */
#ifndef SHERD_TESTS_CHAOS_CLUSTER_H
#define SHERD_TESTS_CHAOS_CLUSTER_H

#include "tests/chaos/proxy.h"
#include "tests/chaos/worker.h"
#include "tests/cluster/harness/cluster.h"

enum { CHAOS_WORKERS = 3, CHAOS_SEEDS_SIZE = 40 * NET_HOSTS_MAX, CHAOS_ASK_MS = 1000 };
enum { CHAOS_PATH_SIZE = 256 };

#define CHAOS_STATE  "state" /* in our folder: what servers and the keeper have on disk */
#define CHAOS_KEEPER CHAOS_STATE "/keeper" /* keeper_dir */
#define CHAOS_MEMBER CHAOS_STATE "/etcd-"  /* and a number: the data of a member of etcd */

struct chaos_process {
    pid_t pid; /* 0: none */
    unsigned starts;
    bool stopped;        /* by SIGSTOP */
    bool dies_by_itself; /* a client that was told to, at some step */
};

struct chaos {
    uint64_t seed, began_us;
    bool durable; /* servers keep their state on disk */
    bool has_keys;
    bool has_moves; /* the second namespace has a data shard fewer, and its slots move (mover.h) */
    char conf[CHAOS_PATH_SIZE], node_confs[NET_HOSTS_MAX][CHAOS_PATH_SIZE];
    char member_folders[NET_HOSTS_MAX][CHAOS_PATH_SIZE]; /* with keys: where etcd.yaml is */
    char worker_credential[CHAOS_PATH_SIZE];             /* "": none */
    unsigned k, m, nodes, hosts;                         /* `hosts` counts servers and clients */
    unsigned members; /* of etcd, on the hosts after those; 0: the lease is in a folder */
    unsigned vacate_after_ms;
    unsigned partitions; /* of which every node has a slot */
    struct net net;
    struct proxy proxy;
    struct worker_control *control;
    char seeds[CHAOS_SEEDS_SIZE];
    struct chaos_process processes[NET_HOSTS_MAX]; /* by host */
    _Atomic int64_t *clocks[NET_HOSTS_MAX];        /* offsets in ms */
    uint32_t next_process;                         /* of the history */
    unsigned keepers_lost, rescuer; /* after a loss, that node is started with --keeper-lost */

    /* What the watching thread found last: of a look that began then. */
    pthread_t watcher;
    atomic_bool stop_watching;
    _Atomic uint64_t looked_us;
    _Atomic uint64_t heard_us; /* every node answers, and has heard the keeper just now */
    _Atomic uint64_t
        clean_us; /* every node votes, all it lost is rebuilt, no older epoch is open */
    _Atomic uint64_t whole_us; /* and nobody lacks anything, and nothing is undecided */
    _Atomic unsigned weak;     /* nodes that do not vote everywhere under the newest map */
    _Atomic uint64_t map_version;
    _Atomic unsigned keeper, terms;
    _Atomic uint64_t keeper_us; /* most nodes name that keeper, and have just heard it */
};

static inline bool chaos_is_up(const struct chaos *c, unsigned host)
{
    return c->processes[host].pid != 0 && !c->processes[host].stopped;
}

static inline bool chaos_are_up(const struct chaos *c, uint32_t hosts)
{
    for (unsigned i = 0; i < NET_HOSTS_MAX; i++)
        if ((hosts >> i & 1) && !chaos_is_up(c, i)) return false;
    return true;
}

/* Fills in what follows from seed, code and nodes; makes files, network and proxy. */
void chaos_make(struct chaos *c);

/* die_at: NULL, or where it is to die. */
void chaos_start(struct chaos *c, unsigned host, const char *const *argv, const char *die_at);
void chaos_start_node(struct chaos *c, unsigned node); /* with what is on its disk, if anything */
void chaos_start_worker(struct chaos *c, unsigned worker, const char *die_at); /* NULL: not */
void chaos_kill_set(struct chaos *c, uint32_t hosts); /* before any knows of another's end */
void chaos_kill(struct chaos *c, unsigned host);
void chaos_wipe(struct chaos *c, unsigned node);               /* what a dead one has on its disk */
void chaos_signal(struct chaos *c, unsigned host, int number); /* SIGSTOP, SIGCONT */
void chaos_signal_set(struct chaos *c, uint32_t hosts, int number);

/* Destroys the keeper's folder or all of etcd's data. The next start of `rescuer` recovers it. */
void chaos_wipe_keeper(struct chaos *c, unsigned rescuer);

/* Fails if somebody has ended by himself. A client that was told to has its pid set to 0. */
void chaos_check(struct chaos *c);

/* Fails if a server has found what it had on its disk to be damaged. */
void chaos_expect_intact(const struct chaos *c);

/* SIGTERM, and an exit code of 0 in time. */
void chaos_end(struct chaos *c, unsigned host);

void chaos_watch(struct chaos *c);
void chaos_unwatch(struct chaos *c);

/* For the functions of cluster.h that only ask. */
struct cluster chaos_cluster(const struct chaos *c);

/* A line with the time since the beginning. */
__attribute__((format(printf, 2, 3))) void chaos_say(const struct chaos *c, const char *format,
                                                     ...);

#endif
