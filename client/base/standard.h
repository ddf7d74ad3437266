/* standard.h - descriptors 0 to 2, for every main(): whoever starts a program may have closed them,
 * and then a socket or a database would get the number that messages are written to. */
#ifndef SHERD_CLIENT_BASE_STANDARD_H
#define SHERD_CLIENT_BASE_STANDARD_H

#include <fcntl.h>
#include <unistd.h>

/* Before anything is opened. What was closed cannot be read or written, as before. */
static inline void sherd_hold_standard(void)
{
    for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++)
        if (fcntl(fd, F_GETFD) < 0) open("/dev/null", fd == STDIN_FILENO ? O_WRONLY : O_RDONLY);
}

#endif
