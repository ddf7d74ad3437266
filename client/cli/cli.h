/* cli.h - what every command of `sherd` shares: its row in the table, the options, the reports.
 *
 * A command's run() returns the exit code of the process. Whoever finds a mistake reports it, with
 * cause and remedy in one line, and returns the code; callers only pass it on. */
#ifndef SHERD_CLI_H
#define SHERD_CLI_H

#include <jansson.h>
#include <sherd/sherd.h>
#include <stdio.h>

#define LEN(array) (sizeof(array) / sizeof((array)[0]))

enum cli_exit {
    CLI_OK = 0,
    CLI_NOT_FOUND = 1,
    CLI_USAGE = 2,
    CLI_UNHEALTHY = 5,   /* with NO_QUORUM: something does not answer, or is not whole */
    CLI_ENVIRONMENT = 6, /* no cluster, port in use, a file that cannot be read, a bad link */
};

/* ---- Options (options.c has their table) ---- */

enum cli_option {
    CLI_JSON,
    CLI_HELP,
    CLI_VERSION,
    CLI_DIR,
    CLI_CONF,
    CLI_SEEDS,
    CLI_NAME,
    CLI_CREDENTIAL,
    CLI_NS,
    CLI_TIMEOUT,
    CLI_FILE,
    CLI_OUT,
    CLI_RANGE,
    CLI_TTL,
    CLI_LIMIT,
    CLI_LIST,
    CLI_SUMS,
    CLI_PREFIX,
    CLI_NODES,
    CLI_CODE,
    CLI_BASE_PORT,
    CLI_ZONES,
    CLI_MAX_MEMORY,
    CLI_MAX_DISK,
    CLI_RECOVERY_RATE,
    CLI_SCRUB_RATE,
    CLI_STORE,
    CLI_SYNC,
    CLI_GATEWAY,
    CLI_SECURE,
    CLI_HOSTS,
    CLI_FROM,
    CLI_STATE_DIR,
    CLI_YES,
    CLI_PURGE,
    CLI_WATCH,
    CLI_ACCEPT_LOSS,
    CLI_WAIT,
    CLI_MAX_VALUE,
    CLI_DEFAULT_TTL,
    CLI_COMPRESS,
    CLI_KIND,
    CLI_EVICT,
    CLI_SHED_PARITY,
    CLI_EXISTING,
    CLI_AFTER,
    CLI_TIER,
    CLI_MIN_SHARDS,
    CLI_LOST,
    CLI_NUL,
    CLI_VERBOSE,
    CLI_ATTR,
    CLI_VERIFY,
    CLI_ROLE,
    CLI_S3,
    CLI_TABLES,
    CLI_METRICS,
    CLI_INTERVAL,
    CLI_LAST,
    CLI_QUOTA,
    CLI_ETCD,
    CLI_ETCD_URLS,
    CLI_NODE,
    CLI_ZONE,
    CLI_WEIGHT,
    CLI_ENDPOINT,
    CLI_ACTIVE,
    CLI_NO_WAIT,
    CLI_POOL,
    CLI_POLICY,
    CLI_ORIGIN,
    CLI_ORIGIN_DIRS,
    CLI_ORIGIN_CREDENTIALS,
    CLI_WRITE,
    CLI_HOT,
    CLI_ENGINE,
    CLI_ORDERED,
    CLI_DELIMITER,
    CLI_SEARCH,
    CLI_URL,
    CLI_CURSOR,
    CLI_CA,
    CLI_MQTT,
    CLI_MQTT_PASSWORD_FILE,
    CLI_MQTT_CA,
    CLI_MQTT_CERT,
    CLI_MQTT_KEY,
    CLI_PRICE_MIB_HOUR,
    CLI_PRICE_READ,
    CLI_PRICE_WRITE,
    CLI_USERS,
    CLI_NAMESPACES,
    CLI_REFERENCE,
    CLI_SIZE,
    CLI_TENANT,
    CLI_BY_KEY,
    CLI_AUTHORITY,
    CLI_HEAD,
    CLI_BUCKET,
    CLI_AS,
};

/* A set of options, with one bit for each. options.c asserts that it is wide enough. */
#ifdef __SIZEOF_INT128__
__extension__ typedef unsigned __int128 cli_option_set;
#else
typedef uint64_t cli_option_set;
#endif

#define CLI_TAKES(option) ((cli_option_set)1 << CLI_##option)

struct cli_attributes {
    size_t size;
    char bytes[SHERD_ATTRIBUTES_MAX]; /* see sherd/attributes.h */
};

struct cli_options {
    bool json, help, version, watch, accept_loss, gateway, purge, existing, lost, verify;
    bool null, s3;
    unsigned questions; /* how often -h, --help or --version was given */
    bool verbose;
    cli_option_set given;                       /* CLI_TAKES() of what the command line has */
    const char *dir, *conf, *seeds, *name, *ns; /* NULL: not given */
    const char *file, *out, *range, *list, *sums, *prefix, *after; /* NULL: not given */
    const char *code, *store, *sync, *compress, *kind, *evict, *shed_parity, *tier;
    const char *origin_dirs, *origin_credentials;         /* NULL: not given */
    const char *origin, *write, *hot;                     /* NULL: not given */
    const char *credential, *hosts, *from, *state_dir;    /* NULL: not given */
    const char *etcd_urls, *engine, *ordered, *delimiter; /* NULL: not given */
    bool secure, yes, tables, metrics, etcd;
    uint64_t timeout_ms; /* 0: not given */
    uint64_t ttl_ms, limit, wait_s, default_ttl_s, interval_ms, last_ms;
    uint64_t node, nodes, base_port, zones, min_shards;
    uint64_t max_memory_bytes, recovery_rate_bytes, scrub_rate_bytes, max_value_bytes;
    uint64_t max_disk_bytes, quota_bytes;
    const char *zone; /* NULL: not given */
    uint64_t weight;
    const char *endpoint;                   /* NULL: not given */
    const char *pool, *policy;              /* NULL: not given */
    const char *node_ids;                   /* the text of --nodes, which is a list for a pool */
    const char *search, *url, *cursor, *ca; /* NULL: not given */
    const char *users, *namespace_list;     /* NULL: not given */
    const char *reference, *tenant;         /* NULL: not given */
    uint64_t price_mib_hour, price_read, price_write, size_bytes;
    bool by_key;
    const char *authority, *head; /* NULL: not given */
    const char *bucket, *as;      /* NULL: not given */
    bool active;
    bool no_wait;
    const char *mqtt, *mqtt_password_file, *mqtt_ca, *mqtt_cert, *mqtt_key; /* NULL: not given */
    struct cli_attributes attributes;
    const char *role;                     /* NULL: not given */
    const char *namespaces[SHERD_NS_MAX]; /* of each --ns; `ns` is the last one */
    size_t namespace_count;               /* counts those that did not fit, too */
};

/* ---- Commands ---- */

struct cli;

struct cli_command {
    const char *name; /* one word, or two: "cluster up" */
    const char
        *arguments; /* of the usage line; the first `words_min` words name what must be there */
    const char *summary;    /* a line */
    const char *help;       /* examples, and what the usage line cannot say */
    cli_option_set options; /* CLI_TAKES() of what it takes besides the global ones */
    bool takes_no_ns;       /* -n would be ignored, and may have been meant as --name */
    bool only_reads;        /* values: its reports need not say that nothing changed */
    int words_min, words_max;
    int (*run)(struct cli *cli);
};

struct cli {
    const struct cli_command *command; /* NULL: not known yet */
    struct cli_options options;
    char **words; /* what follows the command's name: a part of word_memory */
    int count;
    char **word_memory; /* malloc'ed */
    int *output_error;  /* why stdout cannot be written; 0: it can */
    /* The client of the open session, if any. Reports ask it why servers refuse it. */
    struct sherd_client **client;
};

/* Reads the command line: options into cli->options, all other words into cli->words.
 * cli->word_memory is the caller's to free. 0, or an exit code. */
int cli_options_parse(struct cli *cli, int argc, char **argv);

/* Refuses what was given but the command does not take. 0, or an exit code. */
int cli_options_check(const struct cli *cli);

/* The lines of --help for the options of a command (NULL: those of every command). */
void cli_options_print(FILE *out, const struct cli_command *command);

/* The same options as records of the listing that conf/manual/README.md describes. */
void cli_options_list(FILE *out, const struct cli_command *command);

/* What --ttl says, for the library: 0 when it is not given. */
uint64_t cli_ttl_ms(const struct cli *cli);

/* What all --attr options say, for the library. */
struct sherd_bytes cli_attributes(const struct cli *cli);

/* Decimal numbers with an optional '-' or '+'. 0, or an exit code; `what` names it in the report.
 */
int cli_number(const struct cli *cli, const char *what, const char *text, int64_t min, int64_t max,
               int64_t *out);

/* ---- Reports ---- */

enum { CLI_LINE_SIZE = 8192 };

/* "sherd set: ..." on stderr, one line, control characters escaped; with --json also an object with
 * `error` on stdout. Returns `code`. */
__attribute__((format(printf, 3, 4))) int cli_fail(const struct cli *cli, int code,
                                                   const char *format, ...);

/* The same for what became of an operation; `subject` may be empty. Returns its exit code. */
int cli_fail_outcome(const struct cli *cli, struct sherd_bytes subject, enum sherd_outcome outcome);

/* ... of one operation of several: with --json the object names its key. */
int cli_fail_key(const struct cli *cli, struct sherd_bytes key, enum sherd_outcome outcome);

/* The same with a text of the caller's. `more` has further members of the object, or is NULL; takes
 * the reference. */
int cli_report(const struct cli *cli, enum sherd_outcome outcome, json_t *more, const char *text);

/* The parts of cli_fail_outcome: what it says, and the line on stderr alone. Return the buffer. */
const char *cli_outcome_text(const struct cli *cli, struct sherd_bytes subject,
                             enum sherd_outcome outcome, char out[CLI_LINE_SIZE]);
const char *cli_complain(const struct cli *cli, const char *text, char line[CLI_LINE_SIZE]);

/* For a negative errno of the library. Returns the exit code. */
int cli_fail_errno(const struct cli *cli, int rc);

/* One line of JSON on stdout; takes the reference. What lacks `outcome` and `exit_code` is of a
 * success. Returns CLI_OK; NULL (no memory) is reported as such. */
int cli_print_json(json_t *object);

/* Lets what was written to stdout reach its reader; to be called right after writing, while errno
 * tells why it cannot. False: it cannot, and main() says so. */
bool cli_flush(const struct cli *cli);

/* A text that may have bytes that are not UTF-8: these become \xNN. */
json_t *cli_json_text(const char *text);

/* Sets object[name] to the bytes as text, or object[name_base64] if they are not UTF-8. */
void cli_json_bytes(json_t *object, const char *name, struct sherd_bytes bytes);

/* At most `bytes_max` of the bytes as valid UTF-8 with a closing zero, other bytes as \xNN. What
 * does not fit is left out. Returns the size. */
size_t cli_make_valid(char *out, size_t size_max, struct sherd_bytes bytes, size_t bytes_max);

enum { CLI_SHOWN_SIZE = 4 * SHERD_KEY_MAX + 8 };
/* The bytes for a human: control characters escaped, at most `bytes_max` of them. */
const char *cli_show(char out[CLI_SHOWN_SIZE], struct sherd_bytes bytes, size_t bytes_max);

/* The key, and the end of its line. For a pipe as it is, unless it would make more lines. */
void cli_print_key_line(struct sherd_bytes key, bool is_terminal);

/* "1.5 MiB"; `out` is returned. */
enum { CLI_SIZE_TEXT = 16 };
const char *cli_show_size(char out[CLI_SIZE_TEXT], uint64_t bytes);

/* "1 key", "2 keys"; `out` is returned. */
enum { CLI_COUNT_TEXT = 64 };
const char *cli_show_count(char out[CLI_COUNT_TEXT], uint64_t count, const char *noun);

uint64_t cli_now_ms(void);  /* monotonic */
uint64_t cli_wall_ms(void); /* since 1970 */
void cli_sleep_ms(unsigned ms);

#endif
