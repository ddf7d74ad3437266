#include "server/common/unread.h"

#include <linux/sockios.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/param.h>
#include <sys/socket.h>

#include "client/base/log.h"
#include "client/net/frame.h"

enum {
    TOTAL_BYTES_MIN = 8 << 20,
    CONNECTION_BYTES_MAX = 32 << 20, /* 10 Gbit/s for 25 ms */
    RECEIPT_BYTES = 128 << 10,       /* a receipt can cost a packet, so not every reply has one */
    MESSAGE_BYTES = 256,             /* what libzmq keeps beside a message, about */
    SMALL_BYTES = 64 << 10,          /* of a reply that the kernel is likely to take at once */
    /* A connection's share is passed by so much before its replies are dropped. */
    EXCESS_BYTES = 2 * SHERD_ANSWERS_BYTES_MAX,
    STALLED_MS = 2000,
    STALLED_URGENT_MS = 500, /* while other clients get no large answers */
};

struct account {
    _Atomic uint64_t bytes; /* of its receipts */
    uint64_t uncounted;     /* sent since its last receipt */
};

struct sherd_unread {
    _Atomic uint64_t bytes;
    atomic_size_t references; /* one for the owner, and one for each receipt */
    uint64_t bytes_max, urgent_bytes, connection_bytes_max;
    uint64_t peak;             /* of `bytes`, since stalled connections were last looked for */
    struct account **accounts; /* by descriptor; each is made when it is first needed */
    size_t capacity;
};

struct receipt {
    struct sherd_unread *unread;
    struct account *account;
    uint64_t bytes;
};

struct sherd_unread *sherd_unread_new(uint64_t bytes_max)
{
    struct sherd_unread *u = calloc(1, sizeof(*u));

    if (!u) return NULL;
    u->references = 1;
    sherd_unread_limit(u, bytes_max);
    return u;
}

void sherd_unread_limit(struct sherd_unread *u, uint64_t bytes_max)
{
    u->bytes_max = MAX(bytes_max, TOTAL_BYTES_MIN);
    u->urgent_bytes = u->bytes_max + u->bytes_max / 2;
    u->connection_bytes_max = MIN(u->bytes_max / 2, CONNECTION_BYTES_MAX);
}

void sherd_unread_free(struct sherd_unread *u)
{
    if (!u || atomic_fetch_sub(&u->references, 1) != 1) return;
    for (size_t i = 0; i < u->capacity; i++)
        free(u->accounts[i]);
    free(u->accounts);
    free(u);
}

uint64_t sherd_unread_bytes(const struct sherd_unread *u) { return u->bytes; }

static uint64_t bytes_of(const struct sherd_unread *u, size_t connection)
{
    return connection < u->capacity && u->accounts[connection] ? u->accounts[connection]->bytes : 0;
}

static uint64_t left_of(uint64_t limit, uint64_t used) { return limit - MIN(limit, used); }

struct sherd_router_allowance sherd_unread_allowance(const struct sherd_unread *u, int connection)
{
    uint64_t own = bytes_of(u, (size_t)connection), total = u->bytes;
    uint64_t bytes = MIN(left_of(u->connection_bytes_max, own), left_of(u->bytes_max, total));

    return (struct sherd_router_allowance){
        .is_limited = connection >= 0,
        .is_strict = total >= u->urgent_bytes,
        .bytes = own == 0 ? MAX(bytes, SMALL_BYTES) : bytes,
    };
}

/* Returns NULL if there is no memory. */
static struct account *account_of(struct sherd_unread *u, size_t connection)
{
    if (connection >= u->capacity) {
        size_t capacity = 2 * connection + 1;
        struct account **accounts = reallocarray(u->accounts, capacity, sizeof(struct account *));

        if (!accounts) return NULL;
        u->accounts = accounts;
        while (u->capacity < capacity)
            accounts[u->capacity++] = NULL;
    }
    if (!u->accounts[connection]) u->accounts[connection] = calloc(1, sizeof(struct account));
    return u->accounts[connection];
}

/* libzmq calls this in whichever thread lets go of the frame. */
static void on_receipt(void *data, void *hint)
{
    struct receipt *receipt = data;

    (void)hint;
    SHERD_TAKE_OVER(data);
    receipt->account->bytes -= receipt->bytes;
    receipt->unread->bytes -= receipt->bytes;
    sherd_unread_free(receipt->unread);
    free(receipt);
}

static bool add_receipt(struct sherd_unread *u, struct account *account,
                        struct sherd_router_reply *reply)
{
    struct receipt *receipt = malloc(sizeof(*receipt));
    zmq_msg_t frame;
    uint64_t total;
    int rc;

    if (!receipt) return false;
    *receipt = (struct receipt){u, account, account->uncounted};
    if (zmq_msg_init_data(&frame, receipt, 0, on_receipt, NULL) < 0) {
        free(receipt);
        return false;
    }
    u->references++;
    account->bytes += account->uncounted;
    total = atomic_fetch_add(&u->bytes, account->uncounted) + account->uncounted;
    account->uncounted = 0;
    u->peak = MAX(u->peak, total);
    rc = sherd_router_add_frame(reply, &frame);
    zmq_msg_close(&frame);
    return rc == 0;
}

bool sherd_unread_add(struct sherd_unread *u, int connection, struct sherd_router_reply *reply)
{
    struct account *account;

    if (connection < 0) return true;
    account = account_of(u, (size_t)connection);
    if (!account || account->bytes > u->connection_bytes_max + EXCESS_BYTES) return false;
    account->uncounted += sherd_router_reply_bytes(reply) + MESSAGE_BYTES;
    return account->uncounted < RECEIPT_BYTES || add_receipt(u, account, reply);
}

/* True if the kernel has data for the peer, and could send none for so long. The descriptor may
 * just have been closed and used again, but nothing that is new can have stalled. */
static bool has_stalled(int connection, uint32_t for_ms)
{
    struct tcp_info info;
    socklen_t size = sizeof(info);
    int waiting = 0;

    return getsockopt(connection, IPPROTO_TCP, TCP_INFO, &info, &size) == 0 &&
           info.tcpi_state == TCP_ESTABLISHED && info.tcpi_last_data_sent >= for_ms &&
           ioctl(connection, SIOCOUTQ, &waiting) == 0 && waiting > 0;
}

/* libzmq owns the descriptor. It sees the end of the stream, closes it, and frees the queue. With
 * no time to linger, the kernel drops its part too. */
static void end_connection(int connection)
{
    const struct linger at_once = {.l_onoff = 1, .l_linger = 0};

    setsockopt(connection, SOL_SOCKET, SO_LINGER, &at_once, sizeof(at_once));
    shutdown(connection, SHUT_RDWR);
}

unsigned sherd_unread_close_stalled(struct sherd_unread *u)
{
    uint64_t peak = u->peak;
    uint32_t for_ms = peak >= u->urgent_bytes ? STALLED_URGENT_MS : STALLED_MS;
    unsigned closed = 0;

    u->peak = u->bytes;
    if (peak < u->bytes_max) return 0;
    for (size_t i = 0; i < u->capacity; i++) {
        if (bytes_of(u, i) == 0 || !has_stalled((int)i, for_ms)) continue;
        end_connection((int)i);
        closed++;
    }
    if (closed > 0)
        log_warn("closed %u connection%s whose answers were not read, to free their memory", closed,
                 closed == 1 ? "" : "s");
    return closed;
}
