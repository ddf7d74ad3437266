/* fault.h - the kinds of fault, and the description of one fault in progress. */
#ifndef SHERD_TESTS_CHAOS_FAULTS_FAULT_H
#define SHERD_TESTS_CHAOS_FAULTS_FAULT_H

#include <stdint.h>

/* From CLIENT_KILL to LEAP: nothing that troubles servers. KILL_ALL and RETURN need a store on
 * disk, and those after them need etcd; without, all is drawn as if they were not there. */
#define FAULTS_MAP(X)                                     \
    X(KILL, "a server killed", 24)                        \
    X(KILL_KEEPER, "the keeper's server killed", 4)       \
    X(STOP_KEEPER, "the keeper's server stopped", 4)      \
    X(ISOLATE_KEEPER, "the keeper's server isolated", 4)  \
    X(WIPE, "m servers killed at once", 6)                \
    X(STOP, "a server stopped", 14)                       \
    X(STOP_SOME, "several servers stopped", 5)            \
    X(HALVES, "the network in two halves", 7)             \
    X(ONE_WAY, "a one-way cut", 8)                        \
    X(LINK, "a single link cut", 8)                       \
    X(ISOLATE, "a server isolated", 7)                    \
    X(CLIENT_CUT, "a client cut from some servers", 8)    \
    X(SLOW, "slow links", 9)                              \
    X(CLIENT_KILL, "a client killed", 7)                  \
    X(CLIENT_STEP, "a client killed in mid-protocol", 14) \
    X(CLOCK, "a clock jumped", 8)                         \
    X(LEAP, "all servers' clocks a day ahead", 2)         \
    X(KILL_ALL, "all servers killed at once", 8)          \
    X(RETURN, "a disk lost while m were away", 1)         \
    X(KEEPER_NO_ETCD, "the keeper cut from etcd", 4)      \
    X(MEMBER_KILL, "members of etcd killed", 7)           \
    X(MEMBER_STOP, "members of etcd stopped", 7)          \
    X(MEMBER_CUT, "members of etcd cut off", 7)

enum fault_kind {
#define X(name, text, weight) FAULT_##name,
    FAULTS_MAP(X)
#undef X
        FAULT_KINDS
};

struct fault {
    enum fault_kind kind;
    bool active;
    uint64_t end_us;
    uint64_t deposed_us; /* since when it waits for the keeper's successor; 0: it does not */
    uint32_t a, b;       /* sets of hosts */
    bool both_ways;
    bool loses;    /* the state of a node */
    bool silences; /* the keeper may not hear some node meanwhile */
};

#endif
