/* security.h - decides from the options and the configuration whether clients must sign in, whether
 * they speak TLS, and whether the gateway may listen beyond loopback. */
#ifndef SHERD_CLIENT_GATEWAY_SECURITY_H
#define SHERD_CLIENT_GATEWAY_SECURITY_H

#include "client/gateway/options.h"

/* Fills in `users`, `tokens`, `tls` and `is_exposed` of the gateway. Returns false
 * after it has logged the reason. */
bool gateway_security_start(struct gateway_options *options);

/* Reads the certificate and the keys of tokens again. */
void gateway_security_reload(struct gateway *gateway);

void gateway_security_stop(struct gateway *gateway);

#endif
