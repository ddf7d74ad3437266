#include "server/store/lmdb/fault.h"

#include <setjmp.h>
#include <signal.h>
#include <stdatomic.h>
#include <string.h>

#include "server/common/guest.h"

static _Thread_local sigjmp_buf *volatile copying;

static void on_fault(int number)
{
    if (copying) siglongjmp(*copying, 1);
    signal(number, SIG_DFL);
    raise(number);
}

void sherd_lmdb_catch_faults(void)
{
    /* Not blocked in the handler, so that no copy needs a system call to save the mask. */
    const struct sigaction action = {.sa_handler = on_fault, .sa_flags = SA_NODEFER};

    if (!sherd_is_guest()) sigaction(SIGBUS, &action, NULL);
}

bool sherd_lmdb_try_copy(void *to, const void *from, size_t size)
{
    sigjmp_buf back;

    if (sigsetjmp(back, 0) != 0) {
        copying = NULL;
        return false;
    }
    copying = &back;
    atomic_signal_fence(memory_order_seq_cst); /* or the compiler may move the copy */
    memcpy(to, from, size);
    atomic_signal_fence(memory_order_seq_cst);
    copying = NULL;
    return true;
}
