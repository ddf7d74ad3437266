/* clang-format off */
/* operation_script.h - one operation over 1+2 (q 3, r 2, f 3), told what happens by short words, and
 * what it asks for then, as short.
 *
 * Events, separated by spaces; digits are the slots, in the order in which they answer:
 *   !  start            t  its timer is due    E  its timer, too early
 *   3  three quarters of the time are over, and a moment more
 *   z  the deadline has passed                 w  it passes, and nobody looks at the clock
 *   u  never sent       g  gone                a  all nodes are reachable
 *   A  ack              N  nack(ballot 1000)   V  nack(version)     F  nack(full)
 *   U  nack(undecided)  Q  nack(locked)        K  nack(clock)       D  nack(different)
 *   Y  nack(bad)        H  nack(ballot of a clock that is too far ahead)
 *   S  STALE to the PREPARE, s to the ABORT (or to a READ or PROMISE): of a newer epoch
 *   Z  STALE(home lost) C  nack(damaged)     f  nack(store full)
 *   #  nack(denied) to the PREPARE, % to any other request
 *   B  aborted          X  aborted, exposed
 *   R  state            M  promised; both with =, what they hold
 *   e  encoded          d  decoded             x  corrupt
 *   k  computed         c  refused             m  a newer map
 *   L  the newest map says that the partition is lost
 *   o  the older epoch is closed               n0 the node of slot 0 has the newer map
 *   h  a cache, which makes space              q8 shut out what is below 8
 *   b10 no ballot from 10 on                   y5 version 5 is known
 *   v5 SHED or APPLY is for version 5          P  APPLY: its transaction was committed
 *   T7 the write of a transaction, at clock 7; of a look: who asks
 *   O2 only in epoch 2                         G  nodes may have forgotten what was as old as this
 *   I  ... all of its epoch                    p  one attempt, at clock 7, after a PROMISE
 *   J  what became of a transaction: c committed, a aborted, o neither yet, l lost
 *   W  a FINISH that gives way                 j  the code is 2+1 (q 2, r 2, f 3)
 *   i1 the node of slot 1 straggles: it is behind, and no longer within reach
 *   $  a FINISH that a client has asked for
 *   @  recalled, with the proposals after =    &  ... but the node may have forgotten some
 *   <  ... but it may still accept some        ~1 the node of slot 1 has restarted
 *   *  the client remembers, so it can queue   ^  ... and knows of a queue for the key
 *   l  slots 1 and 2 are learning              r  a REPAIR of the voters only
 *
 * Held: - nothing; 5 prepared, 5c committed, 5t a tombstone, 5l the marker of a loss, 5g a large
 * value, 5p provisional, 5x without an intact shard, 5s without since it was shed, 5e expired,
 * 5xd as it came damaged, 5o dense: a whole copy, and slot 1 was left out,
 * 5k the marker of the loss of version 5, 5f about to expire;
 * by commas. A digit is the clock of ballot and version; 9 is the own attempt, 8 its
 * own proposal.
 *
 * Effects; a group for each event, - for none:
 *   p PREPARE     r READ        m PROMISE  c COMMIT   a ABORT    i INSERT  s SHED
 *   t SETTLE      h RECALL      w QUEUE    l QUEUE, to leave
 *   n ENCODE_NEW  o ENCODE_OLD  d DECODE   k COMPUTE  f REFRESH  q RESOLVE
 *   ! ANSWER      . DONE */
/* clang-format on */
#ifndef SHERD_TESTS_UNIT_COORD_OPERATION_OPERATION_SCRIPT_H
#define SHERD_TESTS_UNIT_COORD_OPERATION_OPERATION_SCRIPT_H

#include "coord/operation/operation.h"

enum { DEADLINE_US = 5000000, EPOCH = 3 };

extern struct script {
    struct sherd_operation op;
    struct sherd_effects out;
    struct sherd_env env;
    struct sherd_hlc clock;
    struct sherd_ballot prepared; /* by the PREPARE before */
    struct sherd_ballot max;      /* the highest that a NACK named */
    struct sherd_ballot forgotten;
    struct sherd_met met;
    bool makes_room;
    uint32_t ahead; /* slots with the newer map */
    char trace[128], *at;
} script;

/* Anew, with a goal and the slots that can be reached. */
void script_begin(uint8_t goal, uint32_t reachable);

/* One event; what follows is added to script.trace. */
void script_happen(const char *word);

#endif
