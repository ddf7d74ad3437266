/* prefault.h - the kernel hands over the heap's new pages many at a time, before they are written.
 *
 * A store that grows meets each new page by a fault, which is a third of what that page costs.
 * So malloc takes more than it needs when the heap grows (M_TOP_PAD,
 * mallopt(3)), and that is populated (MADV_POPULATE_WRITE, madvise(2)). Before Linux 5.14, or with
 * an allocator that does not move the program break, nothing is populated. All calls belong to one
 * thread. */
#ifndef SHERD_SERVER_UPKEEP_PREFAULT_H
#define SHERD_SERVER_UPKEEP_PREFAULT_H

#include <stddef.h>
#include <stdint.h>

struct sherd_prefault {
    size_t ahead_bytes;
    uintptr_t done_to; /* the address from which the heap is new */
};

/* `ahead_bytes`: so many bytes may be resident before they are needed. */
void sherd_prefault_init(struct sherd_prefault *p, size_t ahead_bytes);

/* Populates about `bytes` at most, of what the heap has grown by. No system call if it has not. */
void sherd_prefault_step(struct sherd_prefault *p, size_t bytes);

#endif
