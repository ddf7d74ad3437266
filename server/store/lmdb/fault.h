/* fault.h - reading from a mapping whose pages the disk may not give: that is a SIGBUS.
 */
#ifndef SHERD_SERVER_STORE_LMDB_FAULT_H
#define SHERD_SERVER_STORE_LMDB_FAULT_H

#include <stdbool.h>
#include <stddef.h>

/* Takes over SIGBUS, unless the node is a guest. One outside sherd_lmdb_try_copy() ends it as
 * before. */
void sherd_lmdb_catch_faults(void);

/* As memcpy. False: some of it cannot be read. Any thread that does not block SIGBUS. */
bool sherd_lmdb_try_copy(void *to, const void *from, size_t size);

#endif
