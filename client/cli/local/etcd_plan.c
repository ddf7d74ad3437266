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
    (void)fprintf(
        out,
        "# Give this file to 'etcd --config-file', with its folder as the working folder.\n"
        "name: etcd-%u\ndata-dir: \"%s/etcd-%u%s\"\n",
        member, plan->data_dir, member, plan->data_suffix);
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
                  "# etcd keeps so many writes in memory, and 5000 more, of up to 256 KiB each.\n"
                  "snapshot-count: 1000\n"
                  "# A member that was cut off does not force an election when it returns.\n"
                  "pre-vote: true\n",
                  plan->cluster);
}

int cli_etcd_plan_write_member(const struct cli_etcd_plan *plan, unsigned member, const char *dir,
                               const char *name)
{
    char own[16], path[PATH_MAX];
    struct cli_text_file file;
    int rc = cli_text_file_begin(&file);

    if (rc != 0) return rc;
    (void)snprintf(own, sizeof(own), "etcd-%u", member);
    (void)snprintf(path, sizeof(path), "%s/%s.yaml", dir, name);
    print_member(file.out, plan, member);
    rc = cli_text_file_end(&file, path);
    if (rc != 0 || plan->authority == NULL) return rc;
    return cli_authority_issue(plan->authority, dir, own, plan->members[member].host);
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

/* Reads the URL at *at in a list from sherd_conf_parse_urls(), and moves *at to the next one, or
 * sets it to NULL after the last. Returns whether the URL has TLS. */
static bool read_url(const char **at, struct cli_etcd_member *out)
{
    char endpoint[2 * SHERD_ENDPOINT_BYTES_MAX];
    const char *url = *at, *rest = strchr(url, ':');
    int size = (int)strcspn(rest, ",");

    (void)snprintf(endpoint, sizeof(endpoint), "tcp%.*s", size, rest);
    cli_probe_host(endpoint, out->host);
    out->port = cli_probe_port(endpoint);
    *at = rest[size] == ',' ? rest + size + 1 : NULL;
    return rest[-1] == 's';
}

bool cli_etcd_plan_parse(struct cli_etcd_plan *plan, const char *urls)
{
    bool has_tls = true;

    for (plan->count = 0; urls != NULL && has_tls && plan->count < CLI_MEMBERS_MAX; plan->count++)
        has_tls = read_url(&urls, &plan->members[plan->count]);
    return urls == NULL && has_tls;
}

bool cli_etcd_is_loopback(const char *host)
{
    return strcasecmp(host, "localhost") == 0 || strcmp(host, "[::1]") == 0 ||
           (strncmp(host, "127.", strlen("127.")) == 0 && listen_address(host) == host);
}

int cli_etcd_read_urls(const struct cli *cli, const char *text, char out[CLI_PATH_SIZE])
{
    bool is_good = sherd_conf_parse_urls(text, out) == 0 && out[0] != '\0';
    struct cli_etcd_member member;

    for (const char *at = out; is_good && at != NULL;)
        is_good = read_url(&at, &member) || cli_etcd_is_loopback(member.host);
    if (is_good) return 0;
    return cli_fail(
        cli, CLI_USAGE,
        "--etcd-urls must be a list such as https://db1:2379,https://db2:2379, of fewer "
        "than %d bytes; http:// is only for loopback",
        CLI_PATH_SIZE);
}
