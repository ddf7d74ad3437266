#include "server/origin/backend/driver.h"

#include <stdarg.h>
#include <stdio.h>

#include "client/base/clock.h"

bool sherd_driver_end(struct sherd_driver_call *call, enum sherd_backend_status status,
                      const char *format, ...)
{
    va_list arguments;

    call->result.status = status;
    va_start(arguments, format);
    (void)vsnprintf(call->result.reason, sizeof(call->result.reason), format, arguments);
    va_end(arguments);
    /* A reason may quote the origin, and goes into logs and JSON. */
    for (char *c = call->result.reason; *c != '\0'; c++)
        if (*c < ' ' || *c > '~') *c = '?';
    return false;
}

bool sherd_driver_has_time(struct sherd_driver_call *call)
{
    return sherd_clock_now_us() < call->deadline_us ||
           sherd_driver_end(call, SHERD_BACKEND_TIMEOUT, "the origin did not answer in time");
}

bool sherd_driver_deliver(struct sherd_driver_call *call, const void *data, size_t size)
{
    return size == 0 || call->sink.write(call->sink.context, (struct sherd_bytes){data, size}) ||
           sherd_driver_end(call, SHERD_BACKEND_STOPPED, "the value could not be stored");
}

bool sherd_driver_take(struct sherd_driver_call *call, void *buffer, size_t size)
{
    return size == 0 || call->source.read(call->source.context, buffer, size) ||
           sherd_driver_end(call, SHERD_BACKEND_STOPPED, "the value could not be read");
}

const char *sherd_driver_check_path(struct sherd_bytes name)
{
    if (sherd_origin_is_plain_path(name)) return NULL;
    return "the origin needs a key without control characters, and without parts between slashes "
           "that are empty, '.' or '..'";
}
