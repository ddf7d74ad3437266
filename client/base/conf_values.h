/* conf_values.h - what the values of a configuration may be. The inside of conf.c. */
#ifndef SHERD_CLIENT_BASE_CONF_VALUES_H
#define SHERD_CLIENT_BASE_CONF_VALUES_H

#include "client/base/conf.h"

/* Decimal digits, at least one; *text moves behind them. 0, -EINVAL, -ERANGE. */
int sherd_conf_parse_digits(const char **text, uint64_t *out);

/* "always": 0; "100ms": 100. 0 or -EINVAL. */
int sherd_conf_parse_sync(const char *text, uint32_t *ms);

/* Writes the IP address that `text` names: itself without brackets, 127.0.0.1 for "localhost", and
 * 0.0.0.0 for "*". Returns 0 or -EINVAL. */
int sherd_conf_parse_address(const char *text, char out[SHERD_CONF_ADDRESS_BYTES_MAX]);

/* Writes a list of http:// and https:// URLs as struct sherd_conf_etcd has it. 0 or -EINVAL. */
int sherd_conf_parse_urls(const char *text, char out[SHERD_CONF_PATH_BYTES_MAX]);

bool sherd_conf_is_address(const char *text);
bool sherd_conf_is_log_format(const char *text);
bool sherd_conf_is_store(const char *text);
bool sherd_conf_is_security(const char *text);
bool sherd_conf_is_code(const char *text);
bool sherd_conf_is_name(const char *text);
bool sherd_conf_is_zone(const char *text);
bool sherd_conf_is_path(const char *text);
bool sherd_conf_is_folder(const char *text);   /* a path that is not empty */
bool sherd_conf_is_folders(const char *text);  /* absolute paths with commas, or "" */
bool sherd_conf_is_endpoint(const char *text); /* tcp://host:port */
bool sherd_conf_is_keeper(const char *text);   /* or "" */

#endif
