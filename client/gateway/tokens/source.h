/* source.h - gets the text of a key set from a file, or from an OpenID Connect issuer.
 *
 * Reading blocks, but its size and time are bounded. A function that returns false has logged why.
 */
#ifndef SHERD_CLIENT_GATEWAY_TOKENS_SOURCE_H
#define SHERD_CLIENT_GATEWAY_TOKENS_SOURCE_H

#include "client/gateway/core/buffer.h"

/* Whether keys may come from this URL: it has https, or http and a loopback host. */
bool jwks_url_is_safe(const char *url);

bool jwks_read_file(const char *path, struct gateway_buffer *out);

/* Finds the set by discovery. It gives up within about a second once *must_stop is set. */
bool jwks_fetch(const char *issuer, _Atomic bool *must_stop, struct gateway_buffer *out);

#endif
