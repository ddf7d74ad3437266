/* notify.h - tells a service manager such as systemd how a daemon is doing.
 *
 * Without NOTIFY_SOCKET in the environment, these functions do nothing. Any thread may call them.
 */
#ifndef SHERD_CLIENT_DAEMON_NOTIFY_H
#define SHERD_CLIENT_DAEMON_NOTIFY_H

/* The daemon is starting or stopping, and makes progress: that must not time out within a minute.
 */
void sherd_notify_starting(const char *status);

/* The daemon listens on all its ports. `status` is the line that `systemctl status` shows. */
void sherd_notify_ready(const char *status);

void sherd_notify_stopping(void);

#endif
