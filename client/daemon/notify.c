#include "client/daemon/notify.h"

#include <string.h>
#include <systemd/sd-daemon.h>

#include "client/base/log.h"

enum { EXTENSION_US = 60 * 1000 * 1000 };

static void check(int rc)
{
    if (rc < 0) log_warn("the service manager cannot be notified: %s", strerror(-rc));
}

void sherd_notify_starting(const char *status)
{
    check(sd_notifyf(0, "EXTEND_TIMEOUT_USEC=%d\nSTATUS=%s", EXTENSION_US, status));
}

void sherd_notify_ready(const char *status) { check(sd_notifyf(0, "READY=1\nSTATUS=%s", status)); }

void sherd_notify_stopping(void) { check(sd_notify(0, "STOPPING=1\nSTATUS=stopping")); }
