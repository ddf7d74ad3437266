/* conf.h - the configuration file: one file for servers, tools and clients of a cluster.
 *
 * conf/sherd.conf shows every option. What a loaded configuration promises: every field is within
 * the limits below, nodes[i].id == i, endpoints are distinct, and there are nodes for every slot of
 * the code. Any thread may load; loads wait for each other. */
#ifndef SHERD_CLIENT_BASE_CONF_H
#define SHERD_CLIENT_BASE_CONF_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "coord/base/limits.h"
#include "coord/map/settings.h"

enum {
    SHERD_CONF_CLUSTER_BYTES_MAX = 64, /* with the closing zero */
    SHERD_CONF_PATH_BYTES_MAX = 1024,  /* with the closing zero */
    SHERD_CONF_ADDRESS_BYTES_MAX = 64, /* with the closing zero */
    SHERD_CONF_SECRET_BYTES_MIN = 32,
    SHERD_CONF_SETTINGS_MAX = 64,
    SHERD_CONF_WEIGHT_MAX = 1000,
    SHERD_CONF_NO_SELF = -1,
};

enum sherd_conf_log { SHERD_CONF_ERROR, SHERD_CONF_WARN, SHERD_CONF_INFO, SHERD_CONF_DEBUG };

struct sherd_conf_node {
    uint16_t id;
    uint16_t weight;                         /* 1..1000, share of the data relative to the others */
    char endpoint[SHERD_ENDPOINT_BYTES_MAX]; /* tcp://host:port */
    char zone[SHERD_ZONE_BYTES_MAX];         /* "": none */
};

/* What gateways read. "": not set. */
struct sherd_conf_gateway {
    char tls_cert_path[SHERD_CONF_PATH_BYTES_MAX], tls_key_path[SHERD_CONF_PATH_BYTES_MAX];
    char jwt_secret[SHERD_CONF_PATH_BYTES_MAX]; /* see sherd_conf_is_secret() */
    char jwks_path[SHERD_CONF_PATH_BYTES_MAX];
    char oidc_issuer[SHERD_CONF_PATH_BYTES_MAX], jwt_audience[SHERD_CONF_PATH_BYTES_MAX];
};

/* Where a server or gateway serves its metrics and health checks. */
struct sherd_conf_metrics {
    uint16_t port;                              /* 0: nowhere */
    char address[SHERD_CONF_ADDRESS_BYTES_MAX]; /* numeric IPv4 or IPv6, without brackets */
};

/* How servers reach etcd. "": not set. */
struct sherd_conf_etcd {
    char urls[SHERD_CONF_PATH_BYTES_MAX]; /* http(s)://host:port of its members, separated by
 commas, without blanks or a closing '/' */
    char ca_path[SHERD_CONF_PATH_BYTES_MAX];
    char cert_path[SHERD_CONF_PATH_BYTES_MAX], key_path[SHERD_CONF_PATH_BYTES_MAX];
    char user[SHERD_CONF_PATH_BYTES_MAX], password[SHERD_CONF_PATH_BYTES_MAX];
};

/* What the origins of namespaces may use on a server. "": not set. */
struct sherd_conf_origin {
    char dirs[SHERD_CONF_PATH_BYTES_MAX]; /* see sherd_conf_take_folder() */
    char credentials[SHERD_CONF_PATH_BYTES_MAX];
};

struct sherd_conf {
    char cluster[SHERD_CONF_CLUSTER_BYTES_MAX];
    unsigned k, m;                         /* 1 <= k, k + m <= SHERD_SLOTS_MAX */
    char keeper[SHERD_ENDPOINT_BYTES_MAX]; /* a first guess at its endpoint, or "" */
    struct sherd_conf_node *nodes;         /* in order of id, without gaps */
    size_t node_count;                     /* k + m .. SHERD_NODES_MAX */
    uint32_t partitions;                   /* of `default`: 1..SHERD_DEFAULT_PARTITIONS */
    uint32_t straggler_ms;

    /* The paths of this group are absolute, or relative to the working folder. "": not set. */
    bool is_security_none; /* listening beyond loopback needs no keys */
    char credential[SHERD_CONF_PATH_BYTES_MAX];
    struct sherd_conf_gateway gateway;

    /* Servers and gateways read these, and log_level. */
    struct sherd_conf_metrics metrics;
    bool is_log_json;

    /* Only servers read the rest. */
    int self;                                   /* id of this node, or SHERD_CONF_NO_SELF */
    char keeper_dir[SHERD_CONF_PATH_BYTES_MAX]; /* "": not set */
    struct sherd_conf_etcd etcd;
    struct sherd_conf_origin origin;
    char state_dir[SHERD_CONF_PATH_BYTES_MAX];
    char store[16];         /* "memory" or "lmdb", however the file spells it */
    bool is_store_unchosen; /* the file sets neither `store` nor `state_dir` */
    bool has_state_dir;     /* it sets `state_dir`, or the store is on disk */
    bool saves_memory;      /* `save_memory`, and there is a state_dir to save it in */
    bool is_store_lost;     /* not in the file: --store-lost of sherd-server */
    bool is_keeper_lost;    /* likewise --keeper-lost */
    bool has_joined; /* ... --join: the cluster has supplied nodes, self, code and partitions. A
                        removed node has the weight 0 */
    bool accepts_old_store;       /* ... and --accept-old-store */
    uint32_t sync_ms;             /* lmdb: between two syncs; 0: one before each answer */
    uint64_t max_memory_bytes;    /* 0: the server's default */
    uint64_t max_disk_bytes;      /* 0: only the file system limits the disk store */
    uint64_t recovery_rate_bytes; /* a second; 0: unlimited */
    uint64_t scrub_rate_bytes;    /* a second; 0: no scrub */
    uint32_t vacate_after_ms;
    /* How long a node is unreachable before its data on disk moves to a spare. This is no option
     * of its own: it equals vacate_after_ms if the file sets that, and 10 minutes otherwise. */
    uint32_t move_after_ms;
    enum sherd_conf_log log_level;
    /* The run-time settings that the file or an override gives. The fields above hold the values
     * with which a server starts; server/settings has those that count. */
    struct sherd_settings settings;
};

/* Reads the file at `path` and what it includes. On success *out is the caller's, for
 * sherd_conf_fini; on failure *out is not touched and `error` holds one line for humans, with file
 * and line where a line is to blame; a fault of the whole is reported at the last line.
 * -ENOENT: cannot be opened; -EINVAL: anything wrong in it; -ENOMEM, -EMFILE. Blocks on the disk.
 */
int sherd_conf_load(const char *path, struct sherd_conf *out, char *error, size_t error_size);

/* A value that replaces the one in the file. A path in it is relative to the working folder. */
struct sherd_conf_override {
    const char *setting, *value;
    const char *origin; /* the option or variable that an error names */
};

struct sherd_conf_source {
    const char *path; /* NULL: there is no file */
    const struct sherd_conf_override *overrides;
    size_t override_count;
    bool is_partial; /* it need not describe a whole cluster, and may have no nodes */
};

/* Like sherd_conf_load(), with overrides. Returns -EDOM if the value of one is wrong. */
int sherd_conf_load_from(const struct sherd_conf_source *source, struct sherd_conf *out,
                         char *error, size_t error_size);

/* The names of all settings, and NULL after the last. "nodes" stands for the node sections. Its
 * value lists the endpoints in the order of their ids, separated by commas or blanks. "tcp://" is
 * optional there, and each endpoint may be followed by ";zone=NAME" and ";weight=N". */
const char *sherd_conf_setting_at(size_t index);

/* Does what only a server needs, once its command line has been applied to `conf`: refuses a
 * configuration that chooses no store or has half of etcd's credentials, and expands a leading '~'
 * in state_dir and keeper_dir. Returns 0, or -EINVAL with one line in `error`. */
int sherd_conf_prepare_server(struct sherd_conf *conf, char *error, size_t error_size);

/* NULL and a zeroed one are allowed. */
void sherd_conf_fini(struct sherd_conf *conf);

/* "4+2" -> 4, 2. Plain decimals, 1 <= k, k + m <= SHERD_SLOTS_MAX; -EINVAL. */
int sherd_parse_code(const char *text, unsigned *k, unsigned *m);

/* The store that `text` names: "lmdb" (also for "disk") or "memory". NULL if it names none. */
const char *sherd_conf_store_of(const char *text);

/* Whether `jwt_secret` may be that. A shorter one could be guessed from a token. */
bool sherd_conf_is_secret(const char *text);

/* Copies the next path of a list with commas to `out`, without blanks around it, and moves *list
 * behind it. Returns false at the end. The list must be shorter than `out`. */
bool sherd_conf_take_folder(const char **list, char out[SHERD_CONF_PATH_BYTES_MAX]);

/* Whether the option `sync` may be that. */
bool sherd_conf_is_sync(const char *text);

/* Parses "4096", "1G", "64MB", "1.5GiB" or "64 mib" into bytes. Every unit is a power of 1024, and
 * a fraction is rounded up. -EINVAL: anything else; -ERANGE: above 2^64 - 1. */
int sherd_parse_size(const char *text, uint64_t *bytes);

/* Parses "500ms", "30s", "1.5 h" or "1h30m" into milliseconds. A number without a unit counts in
 * units of `bare_ms`, and is refused if that is 0. Errors are those of sherd_parse_size. */
int sherd_parse_duration(const char *text, uint64_t bare_ms, uint64_t *ms);

/* Copies `path` to `out`, with a leading "~" or "~user" replaced by the home folder as a shell
 * does it. -ENOENT: that home folder is not known; -ENAMETOOLONG: the result does not fit. */
int sherd_expand_home(const char *path, char *out, size_t size);

#endif
