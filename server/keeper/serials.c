#include "server/keeper/serials.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "client/base/log.h"
#include "coord/base/bytes.h"
#include "coord/membership/map_codec.h"

enum { HASHED_BYTES = 16, ENTRY_BYTES = 24 };

static uint64_t hash_of(const uint8_t entry[ENTRY_BYTES])
{
    return sherd_map_hash((struct sherd_bytes){entry, HASHED_BYTES});
}

static void warn_once(struct sherd_keeper_serials *s, int error)
{
    if (!s->has_warned)
        log_warn("keeper: its file `serials`: %s; an old copy of a store may not be noticed",
                 strerror(error));
    s->has_warned = true;
}

static void read_entry(struct sherd_keeper_serials *s, uint16_t node)
{
    uint8_t entry[ENTRY_BYTES];
    struct sherd_bytes_reader in = sherd_bytes_read((struct sherd_bytes){entry, sizeof(entry)});
    struct sherd_keeper_serial found = {.is_from_file = true};
    ssize_t got = pread(s->fd, entry, sizeof(entry), (off_t)node * ENTRY_BYTES);

    if (got < 0) warn_once(s, errno);
    if (got != ENTRY_BYTES) return;
    found.incarnation = sherd_bytes_take_u64(&in);
    found.serial = sherd_bytes_take_u64(&in);
    if (sherd_bytes_take_u64(&in) == hash_of(entry)) s->of[node] = found;
}

static void write_entry(struct sherd_keeper_serials *s, uint16_t node)
{
    uint8_t entry[ENTRY_BYTES], *at = entry;
    ssize_t written;

    at = sherd_bytes_put_u64(at, s->of[node].incarnation);
    at = sherd_bytes_put_u64(at, s->of[node].serial);
    sherd_bytes_put_u64(at, hash_of(entry));
    written = pwrite(s->fd, entry, sizeof(entry), (off_t)node * ENTRY_BYTES);
    if (written != ENTRY_BYTES) warn_once(s, written < 0 ? errno : ENOSPC);
}

void sherd_keeper_serials_open(struct sherd_keeper_serials *s, const char *directory)
{
    char path[PATH_MAX];

    snprintf(path, sizeof(path), "%s/serials", directory);
    *s = (struct sherd_keeper_serials){.fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0644)};
    if (s->fd < 0) {
        warn_once(s, errno);
        return;
    }
    for (uint16_t node = 0; node < SHERD_NODES_MAX; node++)
        read_entry(s, node);
}

void sherd_keeper_serials_close(struct sherd_keeper_serials *s)
{
    if (s->fd >= 0) close(s->fd);
    s->fd = -1;
}

uint64_t sherd_keeper_serials_heard(const struct sherd_keeper_serials *s,
                                    const struct sherd_report *r)
{
    return s->of[r->node].incarnation == r->incarnation ? s->of[r->node].serial : 0;
}

bool sherd_keeper_serials_has_followed(const struct sherd_keeper_serials *s,
                                       const struct sherd_report *r, bool is_own)
{
    const struct sherd_keeper_serial *known = &s->of[r->node];

    return known->incarnation == r->incarnation &&
           (known->has_grown || (is_own && known->is_from_file));
}

void sherd_keeper_serials_note(struct sherd_keeper_serials *s, const struct sherd_report *r)
{
    struct sherd_keeper_serial *known = &s->of[r->node];

    if (r->serial == 0) return;
    if (known->incarnation != r->incarnation)
        *known = (struct sherd_keeper_serial){.incarnation = r->incarnation};
    if (r->serial > known->serial) {
        known->serial = r->serial;
        known->has_grown = known->is_reported;
        if (s->fd >= 0) write_entry(s, r->node);
    }
    known->is_reported = true;
}
