/* etcd_plan.h - the etcd members that sherd sets up, and the files that describe them.
 *
 * `cluster up` and `cluster init` both use it. Member N is called etcd-N. It runs as
 * `etcd --config-file FILE` in the folder that holds its files. */
#ifndef SHERD_CLIENT_CLI_LOCAL_ETCD_PLAN_H
#define SHERD_CLIENT_CLI_LOCAL_ETCD_PLAN_H

#include <stdio.h>

#include "client/cli/access/certificates.h"
#include "client/cli/place.h"
#include "client/cli/probe.h"

enum { CLI_MEMBER_PORTS = 2 }; /* one for clients, and the next for the other members */

struct cli_etcd_plan {
    unsigned count;
    struct cli_etcd_member {
        char host[CLI_HOST_SIZE];
        unsigned port;
    } members[CLI_MEMBERS_MAX];
    const char *cluster;
    const char *data_dir, *data_suffix;    /* member N keeps its data in DATA_DIR/etcd-NSUFFIX */
    const struct cli_authority *authority; /* NULL: no TLS, and everybody is admitted */
};

/* Writes the member's file as DIR/NAME.yaml, and with TLS etcd-N.pem and etcd-N.key. The member
 * also needs the authority's certificate there. Returns 0 or a negative errno. */
int cli_etcd_plan_write_member(const struct cli_etcd_plan *plan, unsigned member, const char *dir,
                               const char *name);

/* Writes the authority's certificate, and a client's certificate and key, into `dir`. It does
 * nothing without TLS. Returns 0 or a negative errno. */
int cli_etcd_plan_write_client(const struct cli_etcd_plan *plan, const char *dir, bool has_ca_key);

/* Prints the settings by which a server with those files reaches the members. */
void cli_etcd_plan_print_settings(const struct cli_etcd_plan *plan, FILE *out);

/* Whether a host is spelled as loopback. It asks no name server. */
bool cli_etcd_is_loopback(const char *host);

/* Checks the list of --etcd-urls, and spells it as a configuration does. 0, or an exit code. */
int cli_etcd_read_urls(const struct cli *cli, const char *text, char out[CLI_PATH_SIZE]);

/* Sets the members from a list that is spelled so. False if there are too many, or if one
 * lacks TLS. */
bool cli_etcd_plan_parse(struct cli_etcd_plan *plan, const char *urls);

#endif
