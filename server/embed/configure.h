/* configure.h - makes a node's configuration from the options of sherd_embedded_start(). */
#ifndef SHERD_SERVER_EMBED_CONFIGURE_H
#define SHERD_SERVER_EMBED_CONFIGURE_H

#include <sherd/embedded.h>

#include "client/base/conf.h"

/* *out must be zeroed, and is the caller's for sherd_conf_fini() whatever the result. Returns 0, or
 * a negative errno with one line in `error`. */
int sherd_embed_configure(const struct sherd_embedded_options *options, struct sherd_conf *out,
                          char *error, size_t error_size);

#endif
