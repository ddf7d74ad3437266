/* getpid.c - sherd-server asks the kernel once for its process id.
 *
 * libzmq looks for a fork each time that one of its threads wakes another or waits for it, and
 * glibc has not remembered the id since 2.25 (getpid(2), NOTES): a third of a server's system calls
 * for a small message were getpid(). The dynamic linker gives libzmq this one instead.
 *
 * Only in the program, which never forks: a library must not replace what its caller uses. */
#include <stdatomic.h>
#include <sys/syscall.h>
#include <unistd.h>

__attribute__((visibility("default"))) pid_t getpid(void)
{
    static _Atomic pid_t known;
    pid_t pid = known;

    if (pid == 0) known = pid = (pid_t)syscall(SYS_getpid);
    return pid;
}
