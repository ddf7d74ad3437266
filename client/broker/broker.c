#include "client/broker/broker.h"

#include <arpa/inet.h>
#include <bsd/stdlib.h>
#include <bsd/string.h>
#include <dlfcn.h>
#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <strings.h>
#include <unistd.h>

#include "client/base/loopback.h"

enum { PLAIN_PORT = 1883, TLS_PORT = 8883, KEEPALIVE_S = 10 };

/* Options */

static bool copy_part(char out[BROKER_TEXT_SIZE], const char *text, size_t size)
{
    if (size == 0 || size >= BROKER_TEXT_SIZE) return false;
    memcpy(out, text, size);
    out[size] = '\0';
    return true;
}

static bool skip_scheme(const char **url, const char *scheme)
{
    if (strncasecmp(*url, scheme, strlen(scheme)) != 0) return false;
    *url += strlen(scheme);
    return true;
}

static const char *parse_address(struct broker *broker, const char *text)
{
    bool is_bracketed = *text == '[';
    const char *host = text + is_bracketed;
    const char *rest = host + strcspn(host, is_bracketed ? "]" : ":/?# ");
    char port[BROKER_TEXT_SIZE];

    if (!copy_part(broker->host, host, (size_t)(rest - host)) || (is_bracketed && *rest++ != ']'))
        return "has no host";
    broker->port = broker->has_tls ? TLS_PORT : PLAIN_PORT;
    if (*rest == ':') {
        size_t size = strcspn(++rest, "/");

        broker->port = copy_part(port, rest, size) ? (int)strtonum(port, 1, UINT16_MAX, NULL) : 0;
        rest += size;
    }
    if (broker->port == 0) return "needs a port from 1 to 65535";
    return *rest == '\0' || strcmp(rest, "/") == 0 ? NULL : "must end after the host and the port";
}

static const char *parse_url(struct broker *broker, const char *url)
{
    broker->has_tls = skip_scheme(&url, "mqtts://");
    if (!broker->has_tls && !skip_scheme(&url, "mqtt://"))
        return "must begin with mqtt:// or mqtts://";

    const char *at = strrchr(url, '@');

    if (!at) return parse_address(broker, url);
    if (memchr(url, ':', (size_t)(at - url)))
        return "must not hold a password, which others could see; use --mqtt-password-file";
    if (!copy_part(broker->user, url, (size_t)(at - url))) return "needs a user of 1 to 255 bytes";
    return parse_address(broker, at + 1);
}

static bool is_loopback(const char *host)
{
    union {
        struct sockaddr any;
        struct sockaddr_in v4;
        struct sockaddr_in6 v6;
    } address = {.v6 = {0}};

    if (inet_pton(AF_INET, host, &address.v4.sin_addr) == 1)
        address.any.sa_family = AF_INET;
    else if (inet_pton(AF_INET6, host, &address.v6.sin6_addr) == 1)
        address.any.sa_family = AF_INET6;
    else
        return strcasecmp(host, "localhost") == 0;
    return sherd_is_loopback(&address.any);
}

static const char *read_password(struct broker *broker)
{
    FILE *file = fopen(broker->options.password_file, "re");
    char *password = broker->password;

    if (!file) return strerror(errno);
    if (!fgets(password, sizeof(broker->password), file)) *password = '\0';
    (void)fclose(file);
    password[strcspn(password, "\r\n")] = '\0';
    if (strlen(password) == sizeof(broker->password) - 1) return "the password is too long";
    return *password == '\0' ? "its first line must be the password" : NULL;
}

static const char *check_combination(const struct broker *broker)
{
    const struct broker_options *o = &broker->options;

    if (o->password_file && *broker->user == '\0')
        return "--mqtt-password-file needs a user in the URL, as in mqtts://USER@HOST";
    if (!o->cert != !o->key) return "give both --mqtt-cert and --mqtt-key";
    if ((o->ca || o->cert) && !broker->has_tls)
        return "--mqtt-ca and --mqtt-cert need a URL that begins with mqtts://";
    return NULL;
}

static bool read_files(struct broker *broker, char error[BROKER_ERROR_SIZE])
{
    const struct broker_options *o = &broker->options;
    const char *paths[] = {o->ca, o->cert, o->key}, *path = o->password_file;
    const char *fault = path ? read_password(broker) : NULL;

    for (size_t i = 0; !fault && i < sizeof(paths) / sizeof(paths[0]); i++) {
        path = paths[i];
        if (path && access(path, R_OK) < 0) fault = strerror(errno);
    }
    if (fault) (void)snprintf(error, BROKER_ERROR_SIZE, "cannot use %s: %s", path, fault);
    return !fault;
}

bool broker_init(struct broker *broker, const struct broker_options *options,
                 char error[BROKER_ERROR_SIZE])
{
    *broker = (struct broker){.options = *options};

    const char *fault = parse_url(broker, options->url);

    if (fault) {
        (void)snprintf(error, BROKER_ERROR_SIZE, "the broker's URL %s", fault);
        return false;
    }
    broker->is_loopback = is_loopback(broker->host);
    fault = check_combination(broker);
    if (fault) strlcpy(error, fault, BROKER_ERROR_SIZE);
    return !fault && read_files(broker, error);
}

/* The library */

static struct broker_library library;
static bool is_loaded;

static void *find(void *handle, const char *name)
{
    void *function = dlsym(handle, name);

    if (!function) is_loaded = false;
    return function;
}

static void load(void)
{
    void *handle = dlopen("libmosquitto.so.1", RTLD_LAZY);

    if (!handle) return;
    is_loaded = true;
#define X(name) *(void **)&library.name = find(handle, "mosquitto_" #name);
    BROKER_FUNCTION_MAP(X)
#undef X
    is_loaded = is_loaded && library.lib_init() == MOSQ_ERR_SUCCESS;
}

const struct broker_library *broker_library(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;

    pthread_once(&once, load);
    return is_loaded ? &library : NULL;
}

/* Links */

/* The first cause is the most precise one. */
static void note_failure(struct broker_link *link, const char *text)
{
    if (*link->failure == '\0') strlcpy(link->failure, text, sizeof(link->failure));
}

static bool check(struct broker_link *link, int rc)
{
    if (rc != MOSQ_ERR_SUCCESS) note_failure(link, library.strerror(rc));
    return *link->failure == '\0';
}

/* Only the log says what was wrong with a certificate. */
static void on_log(struct mosquitto *client, void *link, int level, const char *text)
{
    (void)client;
    if (level == MOSQ_LOG_ERR) note_failure(link, text);
}

static void on_connack(struct mosquitto *client, void *context, int reason, int flags,
                       const mosquitto_property *properties)
{
    struct broker_link *link = context;
    uint8_t can_share = 1;

    (void)client;
    (void)flags;
    library.property_read_byte(properties, MQTT_PROP_SHARED_SUB_AVAILABLE, &can_share, false);
    link->can_share = can_share != 0;
    link->is_accepted = reason == MQTT_RC_SUCCESS;
    if (!link->is_accepted) note_failure(link, library.reason_string(reason));
}

static int set_tls(struct mosquitto *client, const struct broker_options *o)
{
    if (o->ca) return library.tls_set(client, o->ca, NULL, o->cert, o->key, NULL);

    int rc = library.int_option(client, MOSQ_OPT_TLS_USE_OS_CERTS, 1);

    /* A client certificate can be set only together with a file or a folder of authorities. */
    if (rc != MOSQ_ERR_SUCCESS) return rc;
    return library.tls_set(client, NULL, "/etc/ssl/certs", o->cert, o->key, NULL);
}

static int configure(struct mosquitto *client, const struct broker *broker, const char *will_topic)
{
    int rc = library.int_option(client, MOSQ_OPT_PROTOCOL_VERSION, MQTT_PROTOCOL_V5);

    library.int_option(client, MOSQ_OPT_TCP_NODELAY, 1);
    library.log_callback_set(client, on_log);
    library.connect_v5_callback_set(client, on_connack);
    if (rc == MOSQ_ERR_SUCCESS && *broker->user != '\0')
        rc = library.username_pw_set(client, broker->user,
                                     *broker->password != '\0' ? broker->password : NULL);
    if (rc == MOSQ_ERR_SUCCESS && broker->has_tls) rc = set_tls(client, &broker->options);
    if (rc == MOSQ_ERR_SUCCESS && will_topic)
        rc = library.will_set(client, will_topic, 0, NULL, 0, true);
    return rc;
}

bool broker_link_open(struct broker_link *link, const struct broker *broker, const char *client_id,
                      const char *will_topic)
{
    *link = (struct broker_link){0};
    if (!broker_library()) {
        note_failure(link, "cannot load libmosquitto.so.1; install libmosquitto1");
        return false;
    }
    link->client = library.new(client_id, true, link);
    if (check(link, link->client ? configure(link->client, broker, will_topic) : MOSQ_ERR_NOMEM) &&
        check(link, library.connect(link->client, broker->host, broker->port, KEEPALIVE_S)))
        return true;
    broker_link_close(link);
    return false;
}

/* The parentheses keep a macro of that name from expanding. */
int broker_link_socket(const struct broker_link *link) { return (library.socket)(link->client); }

bool broker_link_step(struct broker_link *link, bool is_readable)
{
    struct mosquitto *client = link->client;

    if (is_readable && !check(link, library.loop_read(client, 1))) return false;
    if (library.want_write(client) && !check(link, library.loop_write(client, 1))) return false;
    if (!check(link, library.loop_misc(client))) return false;
    return broker_link_socket(link) >= 0 || check(link, MOSQ_ERR_CONN_LOST);
}

void broker_link_close(struct broker_link *link)
{
    if (!link->client) return;
    if (link->is_accepted)
        library.disconnect_v5(link->client, MQTT_RC_DISCONNECT_WITH_WILL_MSG, NULL);
    library.destroy(link->client);
    link->client = NULL;
    link->is_accepted = false;
}
