/* broker.h - a connection to an MQTT 5 broker, for the gateway and for `sherd discover`.
 *
 * libmosquitto is loaded at the first use, because linking it would make every command of `sherd`
 * start more slowly. A connection has a clean session and is never resumed, so the broker does not
 * deliver a message to it twice. */
#ifndef SHERD_CLIENT_BROKER_BROKER_H
#define SHERD_CLIENT_BROKER_BROKER_H

#include <mosquitto.h>
#include <mqtt_protocol.h>

/* Each gateway keeps a retained message at sherd/NAME/gateways/ID. */
#define BROKER_ROOT     "sherd"
#define BROKER_GATEWAYS "gateways"

enum { BROKER_TEXT_SIZE = 256, BROKER_PASSWORD_SIZE = 4096, BROKER_ERROR_SIZE = 512 };

/* The values of the options --mqtt and --mqtt-*. All but `url` may be NULL. */
struct broker_options {
    const char *url, *password_file, *ca, *cert, *key;
};

struct broker {
    struct broker_options options;
    char host[BROKER_TEXT_SIZE], user[BROKER_TEXT_SIZE], password[BROKER_PASSWORD_SIZE];
    int port;
    bool has_tls;
    bool is_loopback; /* the host is `localhost` or a loopback address; no name is looked up */
};

/* Checks the options and reads the password. Returns false with a line in `error`, which never
 * repeats the URL, since that may hold a password. */
bool broker_init(struct broker *broker, const struct broker_options *options,
                 char error[BROKER_ERROR_SIZE]);

#define BROKER_FUNCTION_MAP(X) \
    X(lib_init)                \
    X(new)                     \
    X(destroy)                 \
    X(int_option)              \
    X(username_pw_set)         \
    X(tls_set)                 \
    X(will_set)                \
    X(connect)                 \
    X(disconnect_v5)           \
    X(socket)                  \
    X(want_write)              \
    X(loop_read)               \
    X(loop_write)              \
    X(loop_misc)               \
    X(subscribe)               \
    X(log_callback_set)        \
    X(connect_v5_callback_set) \
    X(subscribe_callback_set)  \
    X(message_callback_set)    \
    X(property_read_byte)      \
    X(strerror)                \
    X(reason_string)

struct broker_library {
/* NOLINTNEXTLINE(bugprone-macro-parentheses): the argument is the name of a member */
#define X(name) typeof(mosquitto_##name) *name;
    BROKER_FUNCTION_MAP(X)
#undef X
};

/* Returns NULL if libmosquitto is not installed. Any thread may call it. */
const struct broker_library *broker_library(void);

/* It is the `userdata` of libmosquitto's callbacks, which run only within broker_link_step(). */
struct broker_link {
    struct mosquitto *client; /* NULL: it is closed */
    bool is_accepted;         /* the broker has answered the CONNECT */
    bool can_share;           /* the broker has shared subscriptions */
    char failure[BROKER_ERROR_SIZE];
};

/* Blocks until the socket is connected. If `will_topic` is not NULL, the broker clears that topic's
 * retained message when the connection ends. Returns false with `failure` set. */
bool broker_link_open(struct broker_link *link, const struct broker *broker, const char *client_id,
                      const char *will_topic);

/* The descriptor to wait for, or -1 after a failure. */
int broker_link_socket(const struct broker_link *link);

/* Reads if the socket is readable, writes what is queued, and keeps the connection alive. Call it
 * at least once a second. Returns false with `failure` set, and the link must then be closed. */
bool broker_link_step(struct broker_link *link, bool is_readable);

/* The last will is published, too. A link that is closed already is allowed. */
void broker_link_close(struct broker_link *link);

#endif
