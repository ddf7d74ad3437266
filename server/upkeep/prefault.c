#include "server/upkeep/prefault.h"

#include <malloc.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <unistd.h>

void sherd_prefault_init(struct sherd_prefault *p, size_t ahead_bytes)
{
    mallopt(M_TOP_PAD, (int)ahead_bytes);
    *p = (struct sherd_prefault){.ahead_bytes = ahead_bytes, .done_to = (uintptr_t)sbrk(0)};
}

/* Another thread may shrink the heap meanwhile: then madvise() fails, and nothing is lost. */
void sherd_prefault_step(struct sherd_prefault *p, size_t bytes)
{
    if (p->ahead_bytes == 0) return;

    uintptr_t end = (uintptr_t)sbrk(0), from;

    p->done_to = MIN(p->done_to, end);
    if (p->done_to == end) return;
    from = MAX(p->done_to, end - p->ahead_bytes); /* what lies below was handed out at once */
    p->done_to = from + MIN(bytes, end - from);
    from -= from % (uintptr_t)sysconf(_SC_PAGESIZE);
    madvise((void *)from, p->done_to - from, MADV_POPULATE_WRITE);
}
