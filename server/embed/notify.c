/* notify.c - takes the place of client/daemon/notify.c in libsherd-node. Only the program knows
 * when it is ready or stopping, so its node tells the service manager nothing. */
#include "client/daemon/notify.h"

void sherd_notify_starting(const char *status) { (void)status; }

void sherd_notify_ready(const char *status) { (void)status; }

void sherd_notify_stopping(void) {}
