#include "client/cli/local/etcd_plan.h"

#include <limits.h>
#include <string.h>

#include "client/base/conf_values.h"
#include "client/cli/local/text_file.h"

enum { CLIENT, PEER }; /* what is added to a member's port */

static void print_url(FILE *out, const struct cli_etcd_plan *plan, const char *host, unsigned port)
{
    (void)fprintf(out, "%s://%s:%u", plan->authority != NULL ? "https" : "http", host, port);
}

/* etcd listens only on an address, not on a name. */
static const char *listen_address(const char *host)
{
    if (host[0] == '[' || host[strspn(host, "0123456789.")] == '\0') return host;
    return strcmp(host, "localhost") == 0 ? "127.0.0.1" : "0.0.0.0";
}

static void print_side(FILE *out, const struct cli_etcd_plan *plan, unsigned member, unsigned side)
{
    const struct cli_etcd_member *m = &plan->members[member];
    const char *name = side == PEER ? "peer" : "client";

    (void)fprintf(out, "listen-%s-urls: \"", name);
    print_url(out, plan, listen_address(m->host), m->port + side);
    (void)fprintf(out, "\"\n%sadvertise-%s-urls: \"", side == PEER ? "initial-" : "", name);
    print_url(out, plan, m->host, m->port + side);
    (void)fputs("\"\n", out);
    if (plan->authority != NULL)
        (void)fprintf(out,
                      "%s-transport-security:\n  cert-file: etcd-%u.pem\n  key-file: etcd-%u.key\n"
                      "  trusted-ca-file: etcd-ca.pem\n  client-cert-auth: true\n",
                      name, member, member);
}

static void print_member(FILE *out, const struct cli_etcd_plan *plan, unsigned member)
{
    (void)fprintf(out,
                  "# Run 'etcd --config-file etcd-%u.yaml' in the folder of this file.\n"
                  "name: etcd-%u\ndata-dir: \"%s/etcd-%u%s\"\n",
                  member, member, plan->data_dir, member, plan->data_suffix);
    print_side(out, plan, member, CLIENT);
    print_side(out, plan, member, PEER);
    (void)fputs("initial-cluster: \"", out);
    for (unsigned i = 0; i < plan->count; i++) {
        (void)fprintf(out, "%setcd-%u=", i > 0 ? "," : "", i);
        print_url(out, plan, plan->members[i].host, plan->members[i].port + PEER);
    }
    (void)fprintf(out,
                  "\"\ninitial-cluster-token: \"%s\"\ninitial-cluster-state: new\n"
                  "# sherd's servers speak JSON to etcd.\nenable-grpc-gateway: true\n"
                  "# Without compaction, etcd keeps every old value until it is full.\n"
                  "auto-compaction-mode: periodic\nauto-compaction-retention: \"1m\"\n"
                  "snapshot-count: 10000\n"
                  "# A member that was cut off does not force an election when it returns.\n"
                  "pre-vote: true\n",
                  plan->cluster);
}

int cli_etcd_plan_write_member(const struct cli_etcd_plan *plan, unsigned member, const char *dir)
{
    char name[16], path[PATH_MAX];
    struct cli_text_file file;
    int rc = cli_text_file_begin(&file);

    if (rc != 0) return rc;
    (void)snprintf(name, sizeof(name), "etcd-%u", member);
    (void)snprintf(path, sizeof(path), "%s/%s.yaml", dir, name);
    print_member(file.out, plan, member);
    rc = cli_text_file_end(&file, path);
    if (rc != 0 || plan->authority == NULL) return rc;
    return cli_authority_issue(plan->authority, dir, name, plan->members[member].host);
}

int cli_etcd_plan_write_client(const struct cli_etcd_plan *plan, const char *dir, bool has_ca_key)
{
    if (plan->authority == NULL) return 0;

    int rc = cli_authority_write(plan->authority, dir, has_ca_key);
    return rc != 0 ? rc : cli_authority_issue(plan->authority, dir, "etcd-client", NULL);
}

void cli_etcd_plan_print_settings(const struct cli_etcd_plan *plan, FILE *out)
{
    (void)fputs("etcd = \"", out);
    for (unsigned i = 0; i < plan->count; i++) {
        if (i > 0) (void)fputc(',', out);
        print_url(out, plan, plan->members[i].host, plan->members[i].port + CLIENT);
    }
    (void)fputs("\"\n", out);
    if (plan->authority != NULL)
        (void)fputs("etcd_ca_path = \"etcd-ca.pem\"\netcd_cert_path = \"etcd-client.pem\"\n"
                    "etcd_key_path = \"etcd-client.key\"\n",
                    out);
}

/* Returns the end of the URL at `url`, or NULL if it is none. */
static const char *skip_url(const char *url)
{
    static const char allowed[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-:[]";
    char endpoint[SHERD_ENDPOINT_BYTES_MAX], host[CLI_HOST_SIZE];
    bool is_plain = strncasecmp(url, "http://", strlen("http://")) == 0;

    if (!is_plain && strncasecmp(url, "https://", strlen("https://")) != 0) return NULL;
    url = strchr(url, ':') + strlen("://");

    int size = (int)strspn(url, allowed);
    if (snprintf(endpoint, sizeof(endpoint), "tcp://%.*s", size, url) >= (int)sizeof(endpoint) ||
        !sherd_conf_is_endpoint(endpoint) ||
        (is_plain && !cli_etcd_is_loopback(cli_probe_host(endpoint, host))))
        return NULL;
    return url + size + (url[size] == '/');
}

bool cli_etcd_is_loopback(const char *host)
{
    return strcasecmp(host, "localhost") == 0 || strcmp(host, "[::1]") == 0 ||
           (strncmp(host, "127.", strlen("127.")) == 0 && listen_address(host) == host);
}

int cli_etcd_check_urls(const struct cli *cli, const char *urls)
{
    const char *at = strlen(urls) < CLI_PATH_SIZE ? urls : NULL;

    while (at != NULL && (at = skip_url(at + strspn(at, " "))) != NULL) {
        at += strspn(at, " ");
        if (*at == '\0') return 0;
        if (*at++ != ',') break;
    }
    return cli_fail(
        cli, CLI_USAGE,
        "--etcd-urls must be a list such as https://db1:2379,https://db2:2379, of fewer "
        "than %d bytes; http:// is only for loopback",
        CLI_PATH_SIZE);
}
