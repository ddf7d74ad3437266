/* ask.h - one request to the accountant, repeated until it has a final answer or time is over. */
#ifndef SHERD_CLIENT_API_ACCOUNTS_ASK_H
#define SHERD_CLIENT_API_ACCOUNTS_ASK_H

#include <sherd/accounts.h>

#include "coord/wire/account.h"

/* A request that gives no prices. `tenant` may be NULL. */
struct sherd_account_request sherd_account_request_of(uint8_t action, const char *tenant);

/* NULL is the empty text. */
struct sherd_bytes sherd_account_text(const char *text);

/* Gives a command its id, and sends it. After OK, out->json has the answer's content and a closing
 * zero, and *size, unless `size` is NULL, the content's size. 0, or a negative errno. */
int sherd_account_ask(struct sherd_client *c, struct sherd_account_request *request,
                      struct sherd_account_result *out, size_t *size);

/* Ends a call with BAD_ARGUMENT and this reason. Returns 0. */
int sherd_account_refuse(struct sherd_account_result *out, const char *why);

/* True, after it has ended the call, if `name` is NULL or empty. */
bool sherd_account_lacks_name(const char *name, struct sherd_account_result *out);

#endif
