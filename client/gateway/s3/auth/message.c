#include "client/gateway/s3/auth/message.h"

#include <strings.h>

const char *s3_message_find(const struct s3_message *message, const char *name)
{
    for (size_t i = 0; i < message->field_count; i++)
        if (strcasecmp(message->fields[i].name, name) == 0) return message->fields[i].value;
    return NULL;
}
