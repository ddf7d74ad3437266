/* verdict.h - what the response of a member says about a request. Only etcd.c uses it. */
#ifndef SHERD_SERVER_ETCD_VERDICT_H
#define SHERD_SERVER_ETCD_VERDICT_H

#include <jansson.h>

#include "server/etcd/http.h"

enum { SHERD_ETCD_REASON_SIZE = 256 };

struct sherd_etcd_verdict {
    int status;        /* as in etcd.h */
    bool needs_login;  /* with -EACCES: a fresh token may help */
    bool has_no_users; /* with -EACCES: this etcd has authentication turned off */
    json_t *reply;     /* with 0; the caller's */
    char reason[SHERD_ETCD_REASON_SIZE];
};

struct sherd_etcd_verdict sherd_etcd_verdict_of(const struct sherd_etcd_response *response);

/* The same for a request for the member's metrics. The reply is their text. */
struct sherd_etcd_verdict sherd_etcd_verdict_of_metrics(const struct sherd_etcd_response *response);

#endif
