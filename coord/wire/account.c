#include "coord/wire/account.h"

#include <errno.h>

#include "coord/base/assert.h"
#include "coord/base/bytes.h"

enum {
    NODES_BYTES = SHERD_NODES_MAX / 8,
    FIXED_BYTES = 1 + 1 + 6 * 8 + 4 + NODES_BYTES + 4 * 2,
    LISTS_ALL = SHERD_ACCOUNT_USERS | SHERD_ACCOUNT_NAMESPACES | SHERD_ACCOUNT_NODES,
};

static uint8_t *put_text(uint8_t *at, struct sherd_bytes text)
{
    SHERD_ASSERT(text.size <= SHERD_ACCOUNT_TEXT_BYTES_MAX);
    return sherd_bytes_put(sherd_bytes_put_u16(at, (uint16_t)text.size), text);
}

static struct sherd_bytes take_text(struct sherd_bytes_reader *in)
{
    uint16_t size = sherd_bytes_take_u16(in);

    sherd_bytes_require(in, size <= SHERD_ACCOUNT_TEXT_BYTES_MAX);
    return sherd_bytes_take(in, size);
}

static uint8_t *put_nodes(uint8_t *at, const bool *nodes)
{
    memset(at, 0, NODES_BYTES);
    for (unsigned node = 0; node < SHERD_NODES_MAX; node++)
        if (nodes[node]) at[node / 8] |= (uint8_t)(1U << node % 8);
    return at + NODES_BYTES;
}

static void take_nodes(struct sherd_bytes_reader *in, bool *nodes)
{
    const uint8_t *bits = sherd_bytes_take(in, NODES_BYTES).data;

    for (unsigned node = 0; node < SHERD_NODES_MAX; node++)
        nodes[node] = bits && (bits[node / 8] >> node % 8 & 1);
}

size_t sherd_account_request_bytes(const struct sherd_account_request *r)
{
    return FIXED_BYTES + r->tenant.size + r->users.size + r->namespaces.size + r->reference.size;
}

void sherd_account_request_encode(const struct sherd_account_request *r, uint8_t *out)
{
    uint8_t *at = sherd_bytes_put_u8(sherd_bytes_put_u8(out, r->action), r->lists);

    at = sherd_bytes_put_u64(at, r->id);
    at = sherd_bytes_put_u64(at, r->price_mib_hour);
    at = sherd_bytes_put_u64(at, r->price_read);
    at = sherd_bytes_put_u64(at, r->price_write);
    at = sherd_bytes_put_u64(at, r->amount);
    at = sherd_bytes_put_u64(at, r->height);
    at = sherd_bytes_put_u32(at, r->limit);
    at = put_nodes(at, r->nodes);
    at = put_text(at, r->tenant);
    at = put_text(at, r->users);
    at = put_text(at, r->namespaces);
    put_text(at, r->reference);
}

int sherd_account_request_decode(struct sherd_bytes body, struct sherd_account_request *out)
{
    if (body.size == 0) return -EBADMSG;

    struct sherd_bytes_reader in = sherd_bytes_read(body);

    out->action = sherd_bytes_take_u8(&in);
    out->lists = sherd_bytes_take_u8(&in);
    out->id = sherd_bytes_take_u64(&in);
    out->price_mib_hour = sherd_bytes_take_u64(&in);
    out->price_read = sherd_bytes_take_u64(&in);
    out->price_write = sherd_bytes_take_u64(&in);
    out->amount = sherd_bytes_take_u64(&in);
    out->height = sherd_bytes_take_u64(&in);
    out->limit = sherd_bytes_take_u32(&in);
    take_nodes(&in, out->nodes);
    out->tenant = take_text(&in);
    out->users = take_text(&in);
    out->namespaces = take_text(&in);
    out->reference = take_text(&in);
    sherd_bytes_require(&in, out->action < SHERD_ACCOUNT_ACTIONS &&
                                 (out->lists & ~LISTS_ALL) == 0 &&
                                 (out->id != 0 || !sherd_account_is_command(out->action)));
    return in.broken || sherd_bytes_left(&in) != 0 ? -EBADMSG : 0;
}

size_t sherd_account_answer_bytes(const struct sherd_account_answer *a)
{
    return 1 + a->content.size;
}

void sherd_account_answer_encode(const struct sherd_account_answer *a, uint8_t *out)
{
    sherd_bytes_put(sherd_bytes_put_u8(out, (uint8_t)a->outcome), a->content);
}

int sherd_account_answer_decode(struct sherd_bytes body, struct sherd_account_answer *out)
{
    const uint8_t *bytes = body.data;

    if (body.size == 0 || bytes[0] >= SHERD_OUTCOME_COUNT) return -EBADMSG;
    *out = (struct sherd_account_answer){
        (enum sherd_outcome)bytes[0], {bytes + 1, body.size - 1}
    };
    return 0;
}
