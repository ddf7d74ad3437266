/* credentials.h - the file `origin_credentials` of a server.
 *
 * It is a JSON object whose names are origin URLs. An entry covers the origins with its scheme,
 * host and port whose path lies within its own, and the entry with the longest path counts. */
#ifndef SHERD_SERVER_ORIGIN_BACKEND_CREDENTIALS_H
#define SHERD_SERVER_ORIGIN_BACKEND_CREDENTIALS_H

#include <jansson.h>

#include "client/base/origin_url.h"
#include "server/origin/backend/backend.h"

/* The strings belong to `entry`, and are NULL if they are not given. */
struct sherd_origin_credentials {
    json_t *entry;
    const char *user, *password, *token, *ca_path;
    const char *endpoint, *region, *access_key, *secret_key, *session_token;
    struct sherd_origin_url endpoint_url;
};

/* Replaces *out, which is zero or loaded, by what the file has for `url`. An empty path stands for
 * an empty file. Returns false with a reason that quotes no value. Blocks on the disk. */
bool sherd_origin_credentials_load(const char *path, const struct sherd_origin_url *url,
                                   struct sherd_origin_credentials *out,
                                   char reason[SHERD_BACKEND_REASON_SIZE]);

void sherd_origin_credentials_fini(struct sherd_origin_credentials *credentials);

#endif
