/* security.h - decides before a server starts whether it may listen where it is configured to.
 *
 * With a node's credential it may listen anywhere. Without one it may listen only on loopback,
 * unless the configuration says `security = "none"`. */
#ifndef SHERD_SERVER_SECURITY_H
#define SHERD_SERVER_SECURITY_H

#include "client/access/credential.h"
#include "client/base/conf.h"

/* Loads the configured credential into *out, which stays zeroed if there is none. Host names are
 * looked up, and judged, only if `may_look_up`. Without conf->self, every endpoint is judged.
 * Returns 0, or a negative errno with one line in `error`; -ENXIO if a name has no address. */
int sherd_security_check(const struct sherd_conf *conf, bool may_look_up,
                         struct sherd_credential *out, char *error, size_t error_size);

#endif
