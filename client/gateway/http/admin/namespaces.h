/* namespaces.h - the rules of one namespace, as `sherd ns show --json` prints them. */
#ifndef SHERD_CLIENT_GATEWAY_HTTP_ADMIN_NAMESPACES_H
#define SHERD_CLIENT_GATEWAY_HTTP_ADMIN_NAMESPACES_H

#include <jansson.h>
#include <sherd/sherd.h>

/* It blocks. With OK it sets *out, which is NULL if there was no memory. */
enum sherd_outcome http_namespace_describe(struct sherd_client *client, const char *name,
                                           json_t **out);

#endif
