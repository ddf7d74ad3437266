/* socket.h - what the kernel knows of a client's socket, and can do to notice a dead client. */
#ifndef SHERD_CLIENT_GATEWAY_CORE_SOCKET_H
#define SHERD_CLIENT_GATEWAY_CORE_SOCKET_H

#include <stdint.h>

/* Makes TCP probe the idle connections that this listener accepts. */
void gateway_socket_probe_idle(int listener);

/* Makes TCP end the connection if bytes stay unacknowledged for GATEWAY_STALL_MS. */
void gateway_socket_limit_stall(int fd);

/* How long ago the last bytes arrived. It is 0 for a Unix socket. */
uint64_t gateway_socket_silent_ms(int fd);

/* Whether the bytes that wait in the kernel have changed since the last call with this `queued`.
 * A socket takes more only when a third of its buffer is free, which can take a slow client
 * minutes, so this is how its progress shows. */
bool gateway_socket_has_moved(int fd, int *queued);

#endif
