/* web.h - one GET request to an HTTP gateway.
 *
 * It loads libcurl when it is called. Linking that library, and the thirty that it needs, would
 * slow down the start of every command. */
#ifndef SHERD_CLIENT_CLI_SEARCH_WEB_H
#define SHERD_CLIENT_CLI_SEARCH_WEB_H

#include "client/access/credential.h"
#include "client/cli/cli.h"

struct cli_web_request {
    const char *gateway; /* its URL, with http:// or https:// */
    const char *target;  /* the path and the query */
    const char *ca;      /* NULL: the system's authorities */
    /* Empty: no sign-in. Without TLS, a password is sent only to a loopback address. */
    struct sherd_login login;
    uint32_t timeout_ms;
};

/* Returns 0 with the status and the caller's JSON, which is NULL if the body is none; or an exit
 * code. */
int cli_web_get(const struct cli *cli, const struct cli_web_request *request, long *status,
                json_t **json);

#endif
