/* discover.c - `sherd discover`: lists the gateways that announce themselves at an MQTT broker. */
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/time.h>

#include "client/broker/broker.h"
#include "client/cli/commands.h"

enum {
    TIMEOUT_MS = 5000,
    QUIET_MS = 300, /* MQTT does not mark the last retained message, so this pause stands for it */
    POLL_MS = 50,
    ANNOUNCEMENT_BYTES_MAX = 4096,
    GATEWAYS_MAX = 10000,
    FIELD_BYTES_MAX = 80,
    REASON_FAILURE_MIN = 0x80,
};

struct discovery {
    struct broker_link link; /* first, so that libmosquitto's callbacks find the rest */
    const struct broker_library *mosquitto;
    json_t *gateways;  /* by the topic of the announcement */
    uint64_t quiet_ms; /* 0: the subscription is not confirmed yet */
};

static void note_failure(struct discovery *d, const char *text)
{
    (void)snprintf(d->link.failure, sizeof(d->link.failure), "%s", text);
}

static void on_subscribed(struct mosquitto *client, void *context, int id, int count,
                          const int *reasons)
{
    struct discovery *d = context;

    (void)client;
    (void)id;
    d->quiet_ms = cli_now_ms() + QUIET_MS;
    if (count > 0 && *reasons >= REASON_FAILURE_MIN)
        note_failure(d, d->mosquitto->reason_string(*reasons));
}

/* Anybody may have published it. A gateway counts only under the topic that it names. */
static bool is_announcement(json_t *object, const char *topic)
{
    const char *service = NULL, *gateway = NULL, *version = NULL;
    char expected[BROKER_TEXT_SIZE];
    int needs_sign_in = 0;

    if (json_unpack(object, "{ss ss ss sb}", "topic", &service, "gateway", &gateway, "version",
                    &version, "sign_in", &needs_sign_in) != 0)
        return false;

    int size = snprintf(expected, sizeof(expected), "%s/" BROKER_GATEWAYS "/%s", service, gateway);

    return size < (int)sizeof(expected) && strcmp(expected, topic) == 0;
}

static void on_message(struct mosquitto *client, void *context, const struct mosquitto_message *m)
{
    struct discovery *d = context;
    json_t *object = m->payloadlen > 0 && m->payloadlen <= ANNOUNCEMENT_BYTES_MAX
                         ? json_loadb(m->payload, (size_t)m->payloadlen, 0, NULL)
                         : NULL;

    (void)client;
    if (m->retain && d->quiet_ms != 0) d->quiet_ms = cli_now_ms() + QUIET_MS;
    if (!is_announcement(object, m->topic))
        json_object_del(d->gateways, m->topic);
    else if (json_object_size(d->gateways) >= GATEWAYS_MAX)
        note_failure(d, "it announces more than 10000 gateways");
    else if (json_object_set(d->gateways, m->topic, object) != 0)
        note_failure(d, strerror(ENOMEM));
    json_decref(object);
}

static void on_alarm(int number) { (void)number; }

/* libmosquitto's connect has no timeout, so a timer interrupts it. */
static bool open_link(struct discovery *d, const struct broker *broker, uint64_t timeout_ms)
{
    struct sigaction action = {.sa_handler = on_alarm}, before;
    struct itimerval earlier;
    struct itimerval timer = {
        .it_value = {(time_t)(timeout_ms / 1000), (suseconds_t)(timeout_ms % 1000 * 1000)},
        .it_interval = {.tv_usec = POLL_MS * 1000L}, /* for the host's further addresses */
    };

    sigaction(SIGALRM, &action, &before);
    setitimer(ITIMER_REAL, &timer, &earlier);

    bool is_open = broker_link_open(&d->link, broker, NULL, NULL);

    setitimer(ITIMER_REAL, &earlier, NULL);
    sigaction(SIGALRM, &before, NULL);
    return is_open;
}

static bool collect(struct discovery *d, uint64_t end_ms)
{
    const struct broker_library *mosquitto = d->mosquitto;
    struct mosquitto *client = d->link.client;
    bool has_subscribed = false;

    mosquitto->subscribe_callback_set(client, on_subscribed);
    mosquitto->message_callback_set(client, on_message);
    while (cli_now_ms() < end_ms) {
        struct pollfd socket = {.fd = broker_link_socket(&d->link), .events = POLLIN};
        bool is_readable = poll(&socket, 1, POLL_MS) > 0;

        if (!broker_link_step(&d->link, is_readable)) return false;
        if (!is_readable && d->quiet_ms != 0 && cli_now_ms() >= d->quiet_ms) return true;
        if (!d->link.is_accepted || has_subscribed) continue;
        has_subscribed = mosquitto->subscribe(client, NULL, BROKER_ROOT "/+/" BROKER_GATEWAYS "/+",
                                              0) == MOSQ_ERR_SUCCESS;
    }
    return false;
}

static const char *show(char out[CLI_SHOWN_SIZE], json_t *gateway, const char *name)
{
    json_t *text = json_object_get(gateway, name);

    return cli_show(out, (struct sherd_bytes){json_string_value(text), json_string_length(text)},
                    FIELD_BYTES_MAX);
}

static void print_row(json_t *gateway)
{
    char shown[CLI_SHOWN_SIZE];
    json_int_t mib_hour = 0, read = 0, write = 0;

    printf("%-20s  ", show(shown, gateway, "topic"));
    printf("%-16s  ", show(shown, gateway, "gateway"));
    printf("%-7s  ", show(shown, gateway, "version"));
    printf("%-7s  ", json_is_true(json_object_get(gateway, "sign_in")) ? "yes" : "no");
    if (json_unpack(gateway, "{s{sIsIsI}}", "prices", "mib_hour", &mib_hour, "read", &read, "write",
                    &write) == 0)
        printf("%lld per MiB-hour, %lld per read, %lld per write\n", mib_hour, read, write);
    else
        puts(json_is_false(json_object_get(gateway, "accounting")) ? "free" : "unknown");
}

static int compare_topics(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

/* Returns NULL if there is no memory. */
static json_t *sorted(json_t *gateways)
{
    const char **topics = calloc(json_object_size(gateways) + 1, sizeof(*topics));
    json_t *list = topics ? json_array() : NULL;
    size_t count = 0;

    for (void *at = json_object_iter(gateways); list && at;
         at = json_object_iter_next(gateways, at))
        topics[count++] = json_object_iter_key(at);
    if (list) qsort(topics, count, sizeof(*topics), compare_topics);
    for (size_t i = 0; i < count; i++)
        json_array_append(list, json_object_get(gateways, topics[i]));
    free(topics);
    if (json_array_size(list) == count) return list;
    json_decref(list);
    return NULL;
}

static int print(const struct cli *cli, json_t *gateways)
{
    json_t *list = sorted(gateways);

    if (!list) return cli_fail_errno(cli, -ENOMEM);
    if (cli->options.json) return cli_print_json(json_pack("{so}", "gateways", list));
    if (json_array_size(list) == 0)
        puts("no gateway announces itself at this broker");
    else
        printf("%-20s  %-16s  %-7s  %-7s  %s\n", "TOPIC", "GATEWAY", "VERSION", "SIGN-IN",
               "PRICES");
    for (size_t i = 0; i < json_array_size(list); i++)
        print_row(json_array_get(list, i));
    json_decref(list);
    return CLI_OK;
}

static int discover(const struct cli *cli, const struct broker *broker)
{
    uint64_t timeout_ms = cli->options.timeout_ms != 0 ? cli->options.timeout_ms : TIMEOUT_MS;
    uint64_t end_ms = cli_now_ms() + timeout_ms + QUIET_MS;
    struct discovery d = {.mosquitto = broker_library(), .gateways = json_object()};
    int code;

    if (!d.gateways) return cli_fail_errno(cli, -ENOMEM);
    if (open_link(&d, broker, timeout_ms) && collect(&d, end_ms))
        code = print(cli, d.gateways);
    else
        code = cli_fail(cli, CLI_ENVIRONMENT, "the broker %s:%d: %s", broker->host, broker->port,
                        cli_now_ms() + QUIET_MS >= end_ms ? "no answer within the timeout"
                                                          : d.link.failure);
    broker_link_close(&d.link);
    json_decref(d.gateways);
    return code;
}

static int run(struct cli *cli)
{
    const struct cli_options *o = &cli->options;
    struct broker_options options = {o->mqtt, o->mqtt_password_file, o->mqtt_ca, o->mqtt_cert,
                                     o->mqtt_key};
    char error[BROKER_ERROR_SIZE];
    struct broker broker;

    if (!o->mqtt) return cli_fail(cli, CLI_USAGE, "name the broker, as in --mqtt mqtt://localhost");
    if (!broker_init(&broker, &options, error)) return cli_fail(cli, CLI_USAGE, "%s", error);
    if (*broker.password != '\0' && !broker.has_tls && !broker.is_loopback)
        return cli_fail(cli, CLI_USAGE,
                        "%s would get the password in clear text; beyond loopback, use mqtts://",
                        broker.host);
    return discover(cli, &broker);
}

const struct cli_command cli_discover = {
    .name = "discover",
    .arguments = "",
    .summary = "lists the gateways at an MQTT broker, with their prices",
    .help = "Prints the topic under which each gateway takes requests. It needs no cluster.\n\n"
            "  sherd discover --mqtt mqtt://localhost\n"
            "  sherd discover --mqtt mqtts://alice@broker.example.com --mqtt-password-file pw\n",
    .options = CLI_TAKES(MQTT) | CLI_TAKES(MQTT_PASSWORD_FILE) | CLI_TAKES(MQTT_CA) |
               CLI_TAKES(MQTT_CERT) | CLI_TAKES(MQTT_KEY),
    .takes_no_ns = true,
    .run = run,
};
