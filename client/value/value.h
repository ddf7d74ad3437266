/* value.h - fills a struct sherd_value, which sherd_value_fini() frees. */
#ifndef SHERD_CLIENT_VALUE_VALUE_H
#define SHERD_CLIENT_VALUE_VALUE_H

#include <sherd/sherd.h>

/* Gives `to` copies of the bytes and the attributes, in place of any that it points to. Returns 0,
 * or -ENOMEM, after which `to` is zeroed. */
int sherd_value_copy_bytes(struct sherd_value *to, struct sherd_bytes bytes,
                           struct sherd_bytes attributes);

#endif
