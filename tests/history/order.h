/* order.h - whether calls that touch several keys fit into one order, in keeping with real time:
 * strict serializability.
 *
 * That each key is linearizable (check.h) says nothing of several. Here versions tell: those of one
 * key ascend in the order in which they took effect, so any two calls that touch a key, one of them
 * writing, have their order, and so have two of which one ended before the other began. There is an
 * order of all if these do not go round in a circle (Adya's serialization graph; Elle, VLDB 2020,
 * finds it in the same way). */
#ifndef SHERD_TESTS_HISTORY_ORDER_H
#define SHERD_TESTS_HISTORY_ORDER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "coord/base/ballot.h"

#define ORDER_NONE UINT32_MAX

struct order_touch {
    struct sherd_ballot version; /* read, or written */
    uint32_t call, next;         /* another one of the call's, or ORDER_NONE */
    uint32_t key;
    bool writes;
};

struct order_call {
    uint64_t start, end; /* end: UINT64_MAX: nobody knows whether it took effect */
    uint32_t process;
    uint32_t first; /* of its touches; ORDER_NONE: it counts for nothing */
    bool left;      /* the checker's own */
};

/* Zero it before first use. Calls are known by their number. No memory: the program ends. */
struct order {
    struct order_call *calls;
    struct order_touch *touches;
    size_t call_count, call_room, touch_count, touch_room;
    struct order_work *work; /* the checker's own */
};

void order_clear(struct order *o); /* its memory is used again */
void order_free(struct order *o);

/* A call without an end and without touches. */
uint32_t order_add(struct order *o, uint64_t start, uint32_t process);
void order_touch(struct order *o, uint32_t call, uint32_t key, bool writes,
                 struct sherd_ballot version);
/* Forgets its touches: it certainly had no effect, or will be told anew. */
void order_remove(struct order *o, uint32_t call);

/* False: there is no order. The calls that have no place in one are `left`. Takes n log n. */
bool order_check(struct order *o);
void order_print_left(const struct order *o, FILE *out); /* the first of them */

#endif
