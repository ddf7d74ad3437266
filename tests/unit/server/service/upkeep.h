/* upkeep.h - a service without a thread and without a socket, for tests of what it does by itself:
 * one partition, of which it has slot 1 of 2+1, in a store of 1 MiB. */
#ifndef SHERD_TESTS_UNIT_SERVER_SERVICE_UPKEEP_H
#define SHERD_TESTS_UNIT_SERVER_SERVICE_UPKEEP_H

#include "tests/unit/server/service/rig.h"

enum { CLUSTER = 5, SLOT = 1, EPOCH = 3, MINUTE_MS = 60000 };
#define WALL_MS UINT64_C(1700000000000)

extern struct rig *s;
extern struct sherd_signals signals;

/* For cmocka. */
int set_up(void **state);
int tear_down(void **state);

/* A request for the one key, "k"; its ballot was drawn so long ago. */
struct sherd_request request_of(enum sherd_message_kind kind, uint64_t age_ms);
void serve(struct sherd_request r); /* with the CRC of its shard */
void serve_as_it_is(struct sherd_request r);
void serve_then(struct sherd_request r); /* as when its ballot was drawn */

/* Key number i of the namespace with this number: written with a shard of this size, 40 000
 * at most, or deleted (0). */
void change_until(uint16_t ns, unsigned i, size_t size, uint64_t age_ms, uint64_t expires_ms);
void change_aged(uint16_t ns, unsigned i, size_t size, uint64_t age_ms);
void change_small(unsigned i, size_t size);

/* The namespace becomes a cache of 16 partitions, all with slot 0 here. */
void lead_a_cache(void);
uint64_t used_percent(void); /* of the room for values */

/* What is held under "k". */
struct sherd_record held(void);
void rot(void); /* a bit of its first shard flips in the store */

/* The answer to a LIST of so many records, without its body; *keys: how many that had. */
struct sherd_answer list(uint16_t records, unsigned *keys);

/* That which this node holds of key number i. */
uint8_t slot_of(uint16_t ns, unsigned i);

#endif
