/* cluster.h - one whole cluster in one thread: nodes, their daemons, keepers, clients, a
 * network.
 *
 * All of it runs the very objects of coord/ and ecc/; what the simulator adds is what the processes
 * add in real life (sockets, threads, stores, clocks), and faults. Everybody has an address:
 *   0 .. nodes-1  shard servers     SIM_KEEPER  the keepers
 *   SIM_DAEMON+i  what node i does as a client of others     SIM_CLIENT+i  callers */
#ifndef SHERD_TESTS_SIMULATION_CLUSTER_H
#define SHERD_TESTS_SIMULATION_CLUSTER_H

#include <sherd/ecc.h>

#include "coord/base/cluster_time.h"
#include "coord/membership/map_codec.h"
#include "coord/membership/membership.h"
#include "coord/operation/operation.h"
#include "coord/replica/collect.h"
#include "coord/replica/read_lease.h"
#include "coord/wire/wire.h"
#include "server/common/digest.h"
#include "server/service/sessions.h"
#include "tests/history/check.h"
#include "tests/history/order.h"
#include "tests/simulation/actors/contention.h"
#include "tests/simulation/world.h"

enum {
    SIM_NODES_MAX = 12,
    SIM_CLIENTS_MAX = 8,
    SIM_KEYS_MAX = 4,
    SIM_RECORDS_MAX = 12, /* of transactions */
    SIM_NAMES_MAX = SIM_KEYS_MAX + SIM_RECORDS_MAX,
    SIM_HISTORY_MAX = 120, /* calls of one key */
    SIM_PARTITIONS_MAX = 3,
    SIM_SLOTS_MAX = 11,
    SIM_DEPOSED_MAX = 2,
    SIM_MAPS_MAX = 256, /* versions of one schedule */
    SIM_CLUSTER_ID = 77,
    SIM_VALUE_BYTES_MAX = 48,
    SIM_KEEPER = SIM_NODES_MAX,
    SIM_CLIENT,
    SIM_ADDRESSES = SIM_CLIENT + SIM_CLIENTS_MAX,
    SIM_DAEMON = 32,
    SIM_MESSAGE_BYTES_MAX = 16384,
    SIM_MARKERS_MAX = 32,
    SIM_SCAN_US = 7 * SIM_SECOND, /* and the map that follows it */
    SIM_SKIPS_MAX = 4096,         /* calls and faults that can be left out, each */
};

/* Wall clocks when the time of the world is 0. */
#define SIM_WALL_BASE_MS UINT64_C(1700000000000)

/* How rough one schedule is; drawn anew for each. X(name, unit or meaning, what it is); each can be
 * turned off by itself when a schedule is made shorter (shrink.h). */
#define SIM_WEATHER_MAP(X)                                                                 \
    X(loss, "per million", "messages lost")                                                \
    X(repeat, "per million", "messages repeated")                                          \
    X(late, "per million", "messages late")                                                \
    X(bad, "per million", "requests of one kind lost")                                     \
    X(stop, "weight", "servers stop, and come back with their state")                      \
    X(wipe, "weight", "servers stop, and come back without their state")                   \
    X(pause, "weight", "servers paused")                                                   \
    X(cut, "weight", "links cut, one way, both ways, or all of a machine")                 \
    X(halves, "weight", "the network falls into two halves")                               \
    X(freeze, "weight", "clients and daemons paused")                                      \
    X(die, "weight", "clients die")                                                        \
    X(jump, "weight", "clocks jump")                                                       \
    X(fill, "weight", "stores full for a while")                                           \
    X(keeper, "weight", "the keeper stops")                                                \
    X(keeper_dies, "per million", "the keeper stops between a map's SEAL and its LIVE")    \
    X(keeper_slow, "us", "... or says LIVE late")                                          \
    X(keeper_lost, "per million", "keepers that stop, and lose their file")                \
    X(full, "per million", "PREPAREs that find no room")                                   \
    X(no_memory, "per million", "allocations that fail")                                   \
    X(rot, "per million", "shards read from one node that come with a flipped bit")        \
    X(corrupt, "per million", "values that come out with a wrong checksum")                \
    X(shed, "per million", "chance that parity of a value goes, ten times a second")       \
    X(evict, "per million", "chance that a node evicts a value, ten times a second")       \
    X(pressed, "per million", "... or frees one early that has expired")                   \
    X(skew_ms, "ms", "clocks differ by up to this")                                        \
    X(quorum, "per million", "writes answered at q ACKs")                                  \
    X(damage, "weight", "what a server remembers of a partition is damaged")               \
    X(crowded, "per million", "READs and PROMISEs that find no room in the reply")         \
    X(patient, "per million", "steps that take a silent node for one with a long queue")   \
    X(garble, "per million", "shards of which a bit flips on their way")                   \
    X(namespaces, "weight", "namespaces are made and dropped")                             \
    X(keeper_deposed, "weight", "the keeper loses its lease, and does not know")           \
    X(keeper_doubts, "per million", "swaps of the keeper's record with an unknown result") \
    X(drain, "weight", "nodes are drained, or get their share back")

enum sim_weather_kind {
#define X(name, unit, text) SIM_WEATHER_##name,
    SIM_WEATHER_MAP(X)
#undef X
        SIM_WEATHER_COUNT
};

struct sim_weather {
#define X(name, unit, text) uint32_t name;
    SIM_WEATHER_MAP(X)
#undef X
    uint8_t bad_kind;           /* requests of this kind are lost, with the chance `bad` */
    uint8_t rotten;             /* the node with `rot` */
    uint64_t delay_us, late_us; /* usual and late delay */
    uint64_t gap_us;            /* mean time between calls */
    uint64_t fault_us;          /* mean time between faults */
    uint64_t jump_ms;           /* of clocks, at most */
    bool gentle;                /* losses of state stay within what can lose no value */
    bool ruin;                  /* ... leave too few to rebuild anything */
    bool sessions;              /* links keep the order, nodes check the numbers of messages; else
                                   any order, and no PREPARE comes twice */
};

/* Streams of random numbers: of each weather, call, fault (world.h: sim_enter). */
#define SIM_STREAM_WEATHER UINT64_C(0x100000000)
#define SIM_STREAM_CALLS   UINT64_C(0x200000000)
#define SIM_STREAM_FAULTS  UINT64_C(0x300000000)

/* What one schedule leaves out of what its seed says: for shrink.h. */
struct sim_skips {
    uint64_t calls[SIM_SKIPS_MAX / 64], faults[SIM_SKIPS_MAX / 64];
    uint64_t begun[SIM_SKIPS_MAX / 64]; /* calls that came to something when nothing was left out */
    uint32_t call_count, fault_count;   /* what comes after these is left out too */
    uint64_t weather;                   /* bits of enum sim_weather_kind */
    uint64_t jitter; /* other delays and chances of messages; 0: the seed's own */
};

static inline bool sim_has_bit(const uint64_t *bits, uint32_t number)
{
    return number < SIM_SKIPS_MAX && (bits[number / 64] >> number % 64 & 1);
}

struct sim_code {
    uint8_t k, m;
    struct sherd_ecc *ecc[SIM_SLOTS_MAX + 1]; /* by the number of data shards, up to k */
};

struct sim_config {
    uint64_t seed;
    struct sim_code code, other; /* of `default`, and of some other namespaces */
    bool large;                  /* more keys, clients, nodes and partitions, and longer */
    bool takeover;               /* keepers lose their file */
    bool rack;                   /* several nodes are cut off until they may be vacated (audit.h) */
    bool straddle;               /* transactions are under way when epochs begin (straddle.h) */
    bool expiry;                 /* values expire (expiry.h) */
    bool full_cache;             /* ... in a cache that is short of room (daemon.c, expiry.h) */
    bool namespaces;             /* are made and dropped (namespaces.h) */
    bool uploads;                /* some values are large ones (uploads.h) */
    bool rights;                 /* clients have limited rights, which change (rights.h) */
    bool moves;                  /* slots move in every schedule, not just in some (moves.h) */
    bool reboots; /* node after node stays down until it is parked (coord/map/stand_in.h) */
    bool host;    /* a whole host is lost while it writes (host.h) */
    bool trace;
    bool quiet;                    /* prints no history of a failure */
    const struct sim_skips *skips; /* NULL: none */
    struct history_checker *checker;
};

/* A published map, decoded once for everybody. */
struct sim_map {
    const struct sherd_map *map;
    struct sherd_bytes bytes;
    uint64_t hash;
};

/* A caller's key, or that of a transaction's record. */
struct sim_key {
    char text[24];
    uint8_t size;
    uint16_t partition;
    uint64_t hash;
    const struct sim_code *code;
    struct sherd_ballot decided; /* the newest version but a marker that any node has committed */
    bool was_collected; /* some node has dropped a tombstone of it */
    /* Of a decision record. */
    uint64_t known_version; /* a loss up to this map was known when its transaction began */
    bool is_marked;         /* as lost */
};

/* What one node has of one key. Shards lie in `room`. */
struct sim_cell {
    struct sherd_record record;
    bool repair;      /* on the repair list */
    bool was_on_list; /* until a restart; only a catch-up that lists the keys finds it again */
    bool is_asked;    /* a client wants it finished */
    uint64_t repair_at_us;
    struct sherd_answers listed; /* by the voters, if the job has it as `shown` */
    struct sherd_seen seen[SHERD_SEEN_MAX];
    uint8_t room[SHERD_ENTRIES_MAX + 1][SIM_VALUE_BYTES_MAX];
};

struct sim_cluster;
struct sim_op;
struct sim_feed;
struct sim_expiry;
struct sim_uploads;

/* What a client knows of the cluster's time (clocks.h). */
struct sim_time {
    struct sherd_node_clock nodes[SIM_NODES_MAX];
    struct sherd_cluster_time estimate;
    uint64_t asked_us;
    uint64_t answered_us[SIM_NODES_MAX]; /* when the newest PING that a node answered was sent */
    bool is_misled;
};

/* A client handle: of a caller, or of a node's daemon. */
struct sim_client {
    struct sim_cluster *cluster;
    uint8_t address;
    bool up;
    uint64_t life; /* goes up with each death; what is addressed to an earlier life is dropped */
    uint64_t client, tag;
    struct sherd_hlc clock;
    struct sherd_met met;
    struct sim_time time;
    int64_t skew_ms; /* how far its time is off */
    uint64_t frozen_until_us;
    uint64_t no_map_until_us; /* answers that bring one are lost */
    const struct sim_map *map;
    uint64_t map_asked_us;                                  /* because a newer one was told of */
    bool connected[SIM_NODES_MAX];                          /* and greeted: its PONG came */
    uint64_t session[SIM_NODES_MAX], number[SIM_NODES_MAX]; /* session 0: no connection */
    uint8_t waiting[SIM_NODES_MAX];                         /* requests since the last answer */
    uint64_t pinged_us[SIM_NODES_MAX];
    uint64_t incarnation[SIM_NODES_MAX];
    struct sim_op *ops;
    uint8_t role; /* enum sim_role */
    /* callers: what was read last under each key */
    struct sherd_ballot known[SIM_KEYS_MAX];
    int64_t known_value[SIM_KEYS_MAX];
};

struct sim_piece {
    struct sim_piece *next;
    uint8_t slot;
    uint8_t size, k;
    struct sherd_ballot version;
    uint8_t bytes[SIM_VALUE_BYTES_MAX];
};

struct sim_shards {
    size_t size;
    uint8_t bytes[SIM_SLOTS_MAX][SIM_VALUE_BYTES_MAX];
    uint32_t crc[SIM_SLOTS_MAX];
};

/* Called when the outcome is known, and again (over) when nothing more will be asked. */
typedef void (*sim_op_done)(struct sim_op *o);
/* Makes the new value from the current one (SHERD_EFFECT_COMPUTE); returns the event. */
typedef struct sherd_event (*sim_op_compute)(struct sim_op *o);

/* One operation in the hands of its engine. */
struct sim_op {
    struct sherd_operation op;
    struct sim_client *client;
    struct sim_op *next;
    uint64_t life; /* of the client */
    bool over;
    uint8_t key;
    uint64_t timer_us; /* the earliest timer that is set */
    int64_t value;     /* new value; GET, COMPUTE with want_value: see `current` */
    int64_t current;   /* decoded */
    struct sim_shards shards, old_shards;
    uint16_t pieces_round;
    struct sim_piece *pieces;
    sim_op_compute compute;
    sim_op_done done;
    /* callers */
    uint8_t kind; /* enum history_kind */
    bool evicts;  /* a CAS, by a daemon */
    bool existed; /* its last new value was computed from a value */
    int64_t delta;
    int64_t expect_value;
    struct sherd_ballot expect;
    struct history_call *call;
    uint64_t began_order, began_ms; /* world.order, and by its client's clock */
    bool answered, told;
    /* daemons */
    uint8_t task;
    void *context; /* of whoever asked */
};

/* One round about a tombstone that may go (PROTOCOL 8). */
struct sim_forget {
    bool active;
    uint64_t id, due_us;
    uint32_t epoch, number, pause_ms;
    uint32_t unconfirmed; /* slots */
    struct sherd_entry tombstone;
};

/* Rebuild or scan of one partition, by one daemon. */
struct sim_job {
    bool active, scan, salvage;
    uint32_t epoch, incarnation;
    uint64_t id, give_up_us;
    uint32_t asked, listed; /* slots */
    uint32_t shown, keys;   /* that some page had; still to do */
    uint32_t tries;         /* keys whose repair may fail */
    uint32_t discarding;    /* requests that are not answered yet */
    bool running;           /* an operation is */
};

/* The comparison of summaries with which a restarted voter begins to catch up on a partition. */
struct sim_catch_up {
    bool is_over, differs;
    uint32_t epoch, heard; /* slots */
    struct sherd_digest first;
    /* For the judge: what listings would have shown at the moments of the summaries. */
    struct sherd_ballot newest[SIM_NAMES_MAX];
    uint32_t uneven; /* keys */
};

/* A move's target copies the records of a partition, one at a time (actors/mirror.h). */
struct sim_mirror {
    uint64_t id; /* of the request under way; 0: none */
    uint64_t give_up_us;
    uint32_t incarnation, frozen_in; /* of the move, when the pass began */
    uint8_t key;                     /* the next one of the pass */
};

/* A large table, of which a schedule uses little: only that is cleared. */
struct sim_sessions {
    struct sherd_sessions table;
    uint64_t used[SHERD_SESSION_SETS / 64]; /* sets of the table */
};

struct sim_node {
    struct sim_cluster *cluster;
    uint8_t id;
    bool up;
    uint64_t incarnation;
    uint64_t started; /* counts starts: a tick of an earlier one stops */
    int64_t skew_ms;
    uint64_t frozen_until_us, full_until_us;
    uint64_t slow_us;    /* so long its disk holds up each answer; it does not count as late */
    bool cannot_write;   /* while it is full: not even what is due to the reserve, nor a map */
    bool has_no_reserve; /* while it is full: for any shard */
    struct sherd_hlc clock;
    struct sim_sessions *sessions; /* NULL: numbers of messages are not looked at */
    struct sherd_partitions all;
    struct sherd_partition_state states[SIM_PARTITIONS_MAX];
    const struct sim_map *map;
    uint8_t rebuilt[SHERD_PARTITIONS / 8], scanned[SHERD_PARTITIONS / 8];
    uint32_t offered_in[SIM_PARTITIONS_MAX];   /* the epoch of its last offer of retained shards */
    uint8_t was_rebuilt[SHERD_PARTITIONS / 8]; /* of these, only this outlasts a stop */
    uint8_t roles[SIM_CLIENTS_MAX];            /* enum sim_role, as far as this node has heard */
    uint8_t calm_role;                         /* of the first client, in the calm */
    struct sim_contention contention;
    struct sherd_read_lease read_lease;
    uint64_t read_lease_until_ms;
    struct sherd_pause pause; /* of the garbage collection */
    /* the daemon */
    struct sim_client daemon;
    struct sim_job jobs[SIM_PARTITIONS_MAX];
    struct sim_catch_up catch_ups[SIM_PARTITIONS_MAX];
    struct sim_mirror mirrors[SIM_PARTITIONS_MAX];
    struct sim_forget forgets[SIM_NAMES_MAX];
    uint64_t swept_us[SIM_NAMES_MAX];     /* when to look after a record again */
    struct sim_cell cells[SIM_NAMES_MAX]; /* the last: those of records are cleared when used */
};

/* What a keeper stores behind the lease (actors/lease.h). */
struct sim_record {
    struct sherd_bytes bytes; /* of a map, which may never be published */
    uint64_t live;
    uint8_t action; /* what that map does to a namespace, for the judges */
};

struct sim_tenure {
    uint64_t term, revision; /* of the lease, and of the record */
};

struct sim_lease {
    struct sim_tenure current;
    struct sim_record record;
};

struct sim_keeper {
    struct sim_cluster *cluster;
    bool up;
    uint64_t started;
    uint64_t slow_until_us; /* thinks and hears nothing until then */
    struct sherd_map *map, *next;
    struct sherd_report last[SIM_NODES_MAX]; /* heard from each node */
    const struct sim_map *held;              /* `map` as it was published; NULL: none */
    uint64_t live;                           /* how far `held` is durably live */
    struct sim_tenure tenure;                /* as it believes */
    /* Of a deposed one: the nodes that report to it, and those that report to no other. */
    uint32_t hears, hears_alone;
    /* The last map that was published. The judges go by it, even when the record is lost. */
    const struct sim_map *file;
    bool is_file_lost;
    uint64_t lost_start;             /* `started` of the last one that lost it */
    bool may_hang;                   /* the takeover since then, in a way that PROTOCOL 10 admits */
    struct sherd_membership machine; /* the last: it is large, and its init zeroes it */
};

struct sim_network {
    struct sim_message *spare[2];                        /* small, large */
    uint64_t cut_until_us[SIM_ADDRESSES][SIM_ADDRESSES]; /* [from][to] */
    uint64_t busy_until_us[SIM_DAEMON + SIM_NODES_MAX][SIM_DAEMON + SIM_NODES_MAX]; /* in order */
};

/* X(name, what is counted) */
#define SIM_COUNT_MAP(X)                                            \
    X(schedules, "schedules")                                       \
    X(events, "steps")                                              \
    X(seconds, "seconds of virtual time")                           \
    X(calls, "calls")                                               \
    X(messages, "messages delivered")                               \
    X(lost, "messages lost")                                        \
    X(repeated, "messages repeated")                                \
    X(stops, "servers stopped")                                     \
    X(wipes, "losses of state")                                     \
    X(lost_many, "losses of m states at once")                      \
    X(hosts, "hosts lost")                                          \
    X(went_on, "... keys that were written meanwhile")              \
    X(further, "... further losses after that")                     \
    X(dense, "dense shards stored")                                 \
    X(ruins, "partitions given up")                                 \
    X(away, "calms with a bare quorum")                             \
    X(damages, "losses of a partition's state")                     \
    X(pauses, "servers paused")                                     \
    X(cuts, "cuts")                                                 \
    X(halves, "networks in two halves")                             \
    X(freezes, "clients and daemons paused")                        \
    X(died, "clients died")                                         \
    X(jumps, "clocks jumped")                                       \
    X(leaps, "... an hour ahead and back")                          \
    X(fills, "stores full for a while")                             \
    X(disks, "... that could keep nothing at all")                  \
    X(refused, "PREPAREs without room")                             \
    X(crowded, "replies without room")                              \
    X(no_memory, "allocations failed")                              \
    X(rotten, "shards read with a flipped bit")                     \
    X(garbled, "shards that arrived with a flipped bit")            \
    X(corrupt, "values with a wrong checksum")                      \
    X(set_back, "times that all clocks were set back by a day")     \
    X(keeper_stops, "keepers stopped")                              \
    X(keeper_died, "... between SEAL and LIVE")                     \
    X(keeper_lost, "... that lost their file")                      \
    X(deposed, "keepers deposed unawares")                          \
    X(deposed_heard, "... heartbeats that they heard")              \
    X(stale_swaps, "swaps refused")                                 \
    X(doubtful_swaps, "swaps with an unknown result")               \
    X(inherited, "... whose map a successor published")             \
    X(takeovers, "takeovers of the map")                            \
    X(takeovers_behind, "... that missed the newest")               \
    X(orphans, "servers wiped for a map that was missed")           \
    X(epochs, "maps")                                               \
    X(drains, "nodes drained or let in")                            \
    X(moves, "moves begun")                                         \
    X(moves_frozen, "... frozen")                                   \
    X(moves_thawed, "... thawed")                                   \
    X(moves_done, "... handed over")                                \
    X(moves_in_storm, "... while faults went on")                   \
    X(made, "namespaces made")                                      \
    X(dropped, "namespaces dropped")                                \
    X(judged, "judged in all respects")                             \
    X(partly, "judged but for the order of all")                    \
    X(unjudged, "not judged")                                       \
    X(with_many, "judged with transactions")                        \
    X(several, "transactions of several keys")                      \
    X(watched, "keys of which all must be told")                    \
    X(transactions, "transactions committed")                       \
    X(aborted, "... that came to nothing")                          \
    X(resolved, "... that others looked after")                     \
    X(turns, "turns on contended keys")                             \
    X(recalls, "overtaken writers that asked the history")          \
    X(recalled_done, "... and had taken effect")                    \
    X(recalled_dead, "... and had not")                             \
    X(denials, "requests denied")                                   \
    X(settles, "keys finished for a client")                        \
    X(sessions, "sessions refused")                                 \
    X(catch_ups, "catch-ups after a restart")                       \
    X(agreed, "... that ended because the summaries agreed")        \
    X(spared, "... and repairs that were dropped for that")         \
    X(discards, "retained entries discarded")                       \
    X(stood_in, "entries that a stand-in took")                     \
    X(salvages, "partitions salvaged")                              \
    X(audits, "audits")                                             \
    X(audits_failed, "... that failed")                             \
    X(lost_markers, "values lost beyond the code")                  \
    X(revived, "... that came back")                                \
    X(misses, "values that a cache lost")                           \
    X(early_misses, "misses of values freed too early for a clock") \
    X(shed, "parity shards shed")                                   \
    X(expired, "calls that found a value expired")                  \
    X(evicted, "values evicted")                                    \
    X(evicted_expired, "... that had expired")                      \
    X(freed_early, "shards of expired values freed early")          \
    X(stripped, "shards of expired values freed")                   \
    X(touched, "large values touched")                              \
    X(uploads, "large values")                                      \
    X(collected, "... whose chunks were collected")                 \
    X(forgotten, "tombstones gone")                                 \
    X(fenced, "requests refused by a fence")                        \
    X(too_hard, "histories too hard for the checker")

struct sim_counts {
#define X(name, text) uint64_t name;
    SIM_COUNT_MAP(X)
#undef X
    uint64_t outcomes[SHERD_OUTCOME_COUNT];
};

/* What a schedule consists of. */
struct sim_plan {
    bool moves; /* nodes are drained and let in, and slots move (scenarios/moves.h) */
    bool pause; /* a first storm, and minutes of nothing before the second */
    bool lose;  /* a first storm, and then as many lose their state at once as may (PROTOCOL 9.2) */
    bool away;  /* after a storm first only as many nodes come back as are needed (PROTOCOL 9.3) */
    uint64_t first_ms, pause_us, storm_ms;
};

/* A value that was marked as lost, and what the key's history has of that. */
struct sim_marker {
    struct sherd_ballot version;
    uint8_t key;
    struct history_call *call;
};

struct sim_cluster {
    struct sim_config config;
    struct sim_plan plan;
    struct sim_world world;
    struct sim_weather weather;
    struct sim_network network;
    struct sim_lease lease;
    uint8_t nodes, keys, clients;
    uint8_t names;                           /* keys, and records after them */
    uint16_t partitions, default_partitions; /* all, and the first of them */
    struct sim_key key[SIM_NAMES_MAX];
    uint32_t vacate_ms;
    uint8_t deaf;           /* no FORGET reaches this node: it alone keeps its tombstones */
    bool calm;              /* faults are over ... */
    uint64_t calm_us;       /* ... since then */
    uint64_t held_until_us; /* but a scene has held messages up until then */
    bool idle;              /* and nothing happens for minutes */
    bool accepts_no_loss;   /* the operator waits for nodes to return */
    bool is_staged;         /* a scene is played, which bad luck and other scenes would spoil */
    uint8_t wipes;
    uint32_t draining;                         /* nodes, as the operator wants it */
    uint32_t away;                             /* nodes that are not back yet, in the calm */
    uint32_t call_count, fault_count;          /* drawn so far: their numbers */
    uint64_t begun[SIM_SKIPS_MAX / 64];        /* calls that came to something */
    bool lost[SIM_PARTITIONS_MAX];             /* told so by the map */
    uint64_t lost_version[SIM_PARTITIONS_MAX]; /* the map that last began to tell so */
    bool salvage[SIM_PARTITIONS_MAX];          /* likewise */
    bool lossy;                                /* state was lost beyond what can lose no value */
    bool shed;  /* parity has gone: any loss of state may lose a value */
    bool was_lenient; /* a write did without some of its members: fewer losses may lose it */
    bool cache; /* what is lost is a miss */
    uint32_t data_learner[SIM_PARTITIONS_MAX][SHERD_SLOTS_MAX]; /* incarnations; 0: none learns */
    bool has_lost_data_learner;
    bool has_transactions;
    bool undone; /* records were given up with their partition: what was committed under them, and
                    not known to be everywhere, is as if it had not been */
    struct sim_feed *feed;       /* NULL: nobody watches */
    struct sim_expiry *expiry;   /* NULL: nothing expires */
    struct sim_uploads *uploads; /* NULL: no value is large */
    int64_t ahead_ms;            /* no clock has been further ahead */
    uint64_t clock_set_order;    /* world.order when one was last set */
    struct sim_marker markers[SIM_MARKERS_MAX];
    uint8_t marker_count;
    int64_t next_value;
    uint32_t map_count;
    struct sim_map maps[SIM_MAPS_MAX]; /* as they were published */
    struct sim_client client[SIM_CLIENTS_MAX];
    struct history history[SIM_KEYS_MAX];
    struct sim_counts *counts;
    /* From here on only what a schedule uses is cleared for it: zeroing takes time. */
    struct history_call history_room[SIM_KEYS_MAX][SIM_HISTORY_MAX];
    struct order order; /* of all calls, if has_transactions */
    struct sim_node node[SIM_NODES_MAX];
    struct sim_keeper keeper, deposed[SIM_DEPOSED_MAX];
    struct sim_sessions *sessions[SIM_NODES_MAX]; /* NULL: not needed so far */
};

/* Runs one schedule from start to judgement. world.failed and world.failure say what was wrong.
 * A cluster is zeroed before its first schedule, and runs any number of them until fini. */
void sim_cluster_run(struct sim_cluster *c, const struct sim_config *config,
                     struct sim_counts *counts);
void sim_cluster_fini(struct sim_cluster *c);

void sim_run_for(struct sim_cluster *c, uint64_t time_us);
/* Runs until nothing is left to do (scenarios/settled.h), and fails if that takes too long. */
void sim_settle(struct sim_cluster *c);

/* A call of the first client in the calm, with the least rights that will do. NULL: the history has
 * no room for it, or the key no namespace. */
const struct sim_op *sim_call(struct sim_cluster *c, enum history_kind kind, uint8_t key);
/* Likewise, but it must succeed. It may be made again until `until_us`. */
void sim_ask(struct sim_cluster *c, enum history_kind kind, uint8_t key, uint64_t until_us);

static inline uint64_t sim_wall_ms(const struct sim_cluster *c, int64_t skew_ms)
{
    return (uint64_t)((int64_t)(SIM_WALL_BASE_MS + c->world.now_us / 1000) + skew_ms);
}

/* Of `default`: k in half of the schedules, so that epochs with k voters are written too. */
static inline uint8_t sim_min_shards(const struct sim_cluster *c)
{
    return c->config.seed / 2 % 2 ? c->config.code.k : 0;
}

/* Whether the next chance of this kind comes true, outside the calm and scenes. */
static inline bool sim_bad_luck(struct sim_cluster *c, uint32_t per_million)
{
    return !c->calm && !c->is_staged && sim_chance(&c->world, per_million);
}

static inline bool sim_client_is_running(const struct sim_client *cl)
{
    return cl->up && cl->map && cl->frozen_until_us <= cl->cluster->world.now_us;
}

/* The number of a key, or -1. */
int sim_key_of(const struct sim_cluster *c, struct sherd_bytes key);
static inline struct sherd_bytes sim_key_bytes(const struct sim_cluster *c, uint8_t key)
{
    return (struct sherd_bytes){c->key[key].text, c->key[key].size};
}
/* Gives it this name, as nodes know it, and its partition and code in `ns`. */
void sim_key_set(struct sim_cluster *c, uint8_t key, struct sherd_bytes name,
                 const struct sherd_namespace *ns);
/* One more, of `default`; there is room for it. */
uint8_t sim_key_add(struct sim_cluster *c, struct sherd_bytes key);
static inline uint16_t sim_partition_of(const struct sim_cluster *c, uint8_t key)
{
    return c->key[key].partition;
}

static inline const struct sim_code *sim_op_code(const struct sim_op *o)
{
    return o->client->cluster->key[o->key].code;
}

/* The one copy of an encoded map; NULL, and a failure, when it is broken or another of the same
 * term and version was published. */
const struct sim_map *sim_map_of(struct sim_cluster *c, struct sherd_bytes bytes);
/* The last one that was published under this version; NULL: none. */
const struct sherd_map *sim_map_find(const struct sim_cluster *c, uint64_t version);

#endif
