#include "server/access/handshakes.h"

#include <arpa/inet.h>
#include <string.h>
#include <sys/socket.h>

/* ZeroMQ RFC 23 and 26. A command has a header of two bytes, and its name a length of one. */
enum {
    GREETING_BYTES = 64,
    LONG_FLAG = 2, /* the size of the frame has eight bytes instead of one */
    WELCOMED_BYTES = GREETING_BYTES + 2 + 168,
    REFUSED_BYTES = WELCOMED_BYTES + 2 + 1 + 5 + 1 + 3, /* "ERROR", and a status of three digits */
};

enum { IPV4_AT = 12 }; /* within a mapped address */

static struct sherd_handshake *find(struct sherd_handshakes *set, int fd)
{
    for (size_t i = 0; i < set->count; i++)
        if (set->items[i].fd == fd) return &set->items[i];
    return NULL;
}

bool sherd_handshakes_has(struct sherd_handshakes *set, int fd) { return find(set, fd) != NULL; }

static void drop(struct sherd_handshakes *set, struct sherd_handshake *h)
{
    set->count--;
    memmove(h, h + 1, (size_t)(set->items + set->count - h) * sizeof(*h));
}

static void refuse(struct sherd_handshakes *set, struct sherd_handshake *h, const char *reason)
{
    char text[INET6_ADDRSTRLEN];

    if (IN6_IS_ADDR_V4MAPPED(&h->peer))
        inet_ntop(AF_INET, &h->peer.s6_addr[IPV4_AT], text, sizeof(text));
    else
        inet_ntop(AF_INET6, &h->peer, text, sizeof(text));
    sherd_refusals_add(set->refusals, "refused a connection from %s: %s", text, reason);
    drop(set, h);
}

static struct in6_addr address_of(const struct sockaddr *peer)
{
    struct in6_addr address = {
        .s6_addr = {[IPV4_AT - 2] = 0xff, [IPV4_AT - 1] = 0xff}
    };
    const struct sockaddr_in6 *v6 = (const void *)peer;
    const struct sockaddr_in *v4 = (const void *)peer;

    if (peer->sa_family == AF_INET6) return v6->sin6_addr;
    memcpy(&address.s6_addr[IPV4_AT], &v4->sin_addr, sizeof(v4->sin_addr));
    return address;
}

static struct sherd_handshake *choose_victim(struct sherd_handshakes *set,
                                             const struct in6_addr *newcomer)
{
    struct sherd_handshake *oldest_own = NULL;
    size_t own = 0;

    for (size_t i = 0; i < set->count; i++) {
        if (memcmp(&set->items[i].peer, newcomer, sizeof(*newcomer)) != 0) continue;
        if (own++ == 0) oldest_own = &set->items[i];
    }
    return oldest_own && own >= set->count / 4 ? oldest_own : &set->items[0];
}

void sherd_handshakes_add(struct sherd_handshakes *set, int fd, const struct sockaddr *peer,
                          size_t capacity)
{
    const struct sherd_handshake h = {
        .fd = fd, .peer = address_of(peer), .frame_at = GREETING_BYTES};

    while (set->count >= capacity) {
        struct sherd_handshake *victim = choose_victim(set, &h.peer);

        shutdown(victim->fd, SHUT_RDWR); /* libzmq sees the end, and closes the descriptor */
        refuse(set, victim, "too many connections have not finished their handshake");
    }
    set->items[set->count++] = h;
}

/* Returns false as soon as the peer has sent or announced more than a handshake needs. */
static bool take_byte(struct sherd_handshake *h, uint8_t byte)
{
    unsigned at = h->received++;

    if (h->size_bytes > 0) {
        unsigned size = h->size * 256U + byte;

        if (h->received + size > SHERD_HANDSHAKE_BYTES_MAX) return false;
        h->size = (uint16_t)size;
        h->size_bytes--;
        h->frame_at = (uint16_t)(h->received + size);
    } else if (at == h->frame_at) {
        h->size = 0;
        h->size_bytes = (byte & LONG_FLAG) ? 8 : 1;
    }
    return true;
}

bool sherd_handshakes_note_received(struct sherd_handshakes *set, int fd, const uint8_t *bytes,
                                    size_t size)
{
    struct sherd_handshake *h = find(set, fd);

    if (!h) return true;
    if (size == 0) h->has_hung_up = true;
    for (size_t i = 0; i < size; i++) {
        if (take_byte(h, bytes[i])) continue;
        refuse(set, h, "it sends more than a handshake needs");
        return false;
    }
    return true;
}

void sherd_handshakes_note_sent(struct sherd_handshakes *set, int fd, size_t size)
{
    struct sherd_handshake *h = find(set, fd);

    if (!h) return;
    if (h->sent + size > REFUSED_BYTES)
        drop(set, h);
    else
        h->sent = (uint16_t)(h->sent + size);
}

/* A peer that leaves by itself, such as a check of the port, has not been refused. */
void sherd_handshakes_note_closed(struct sherd_handshakes *set, int fd)
{
    struct sherd_handshake *h = find(set, fd);

    if (!h) return;
    if (h->sent == REFUSED_BYTES)
        refuse(set, h, "its key is unknown or revoked");
    else if (h->has_hung_up)
        drop(set, h);
    else
        refuse(set, h, "it has no credential of this cluster, or did not finish the handshake");
}
