#include "client/value/value.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

static void *copy_of(struct sherd_bytes from)
{
    void *copy = from.size != 0 ? malloc(from.size) : NULL;

    return copy ? memcpy(copy, from.data, from.size) : NULL;
}

int sherd_value_copy_bytes(struct sherd_value *to, struct sherd_bytes bytes,
                           struct sherd_bytes attributes)
{
    to->data = copy_of(bytes);
    to->size = bytes.size;
    to->attributes = (struct sherd_bytes){copy_of(attributes), attributes.size};
    if ((to->data || bytes.size == 0) && (to->attributes.data || attributes.size == 0)) return 0;
    sherd_value_fini(to);
    return -ENOMEM;
}

void sherd_value_fini(struct sherd_value *v)
{
    if (!v) return;

    /* The member is const because it is handed on to writes as it is. */
    union {
        const void *view;
        void *owned;
    } attributes = {v->attributes.data};

    free(attributes.owned);
    free(v->data);
    *v = (struct sherd_value){0};
}
