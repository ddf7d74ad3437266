/* guest.h - whether the node runs inside another program (server/embed).
 *
 * A guest leaves alone what belongs to the whole process, such as signal handlers and the options
 * of malloc, and it cannot tell its own memory from the program's. */
#ifndef SHERD_SERVER_COMMON_GUEST_H
#define SHERD_SERVER_COMMON_GUEST_H

/* Before the node starts. It holds for the rest of the process. */
void sherd_guest_declare(void);

bool sherd_is_guest(void);

#endif
