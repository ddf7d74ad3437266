#include "server/store/disk/upgrade/names.h"

#include <errno.h>
#include <sherd/ecc.h>

void sherd_stored_db_key(struct sherd_stored_name name, uint8_t out[SHERD_STORED_DB_KEY_BYTES])
{
    name.partition = htobe16(name.partition);
    name.generation = htobe32(name.generation);
    name.hash = htobe64(name.hash);
    memcpy(out, &name.partition, sizeof(name.partition));
    memcpy(out + 2, &name.generation, sizeof(name.generation));
    memcpy(out + 6, &name.hash, sizeof(name.hash));
}

int sherd_stored_split(struct sherd_bytes db_key, struct sherd_stored_name *name)
{
    const uint8_t *at = db_key.data;

    if (db_key.size != SHERD_STORED_DB_KEY_BYTES) return -EBADMSG;
    memcpy(&name->partition, at, sizeof(name->partition));
    memcpy(&name->generation, at + 2, sizeof(name->generation));
    memcpy(&name->hash, at + 6, sizeof(name->hash));
    name->partition = be16toh(name->partition);
    name->generation = be32toh(name->generation);
    name->hash = be64toh(name->hash);
    return name->partition < SHERD_PARTITIONS ? 0 : -EBADMSG;
}

int sherd_stored_split_numbered(struct sherd_bytes key, uint64_t *number,
                                struct sherd_stored_name *name)
{
    const uint8_t *at = key.data;

    if (key.size != SHERD_STORED_NUMBERED_KEY_BYTES) return -EBADMSG;
    memcpy(number, at, sizeof(*number));
    *number = be64toh(*number);
    if (*number == 0 || *number > INT64_MAX) return -EBADMSG;
    return sherd_stored_split((struct sherd_bytes){at + sizeof(*number), SHERD_STORED_DB_KEY_BYTES},
                              name);
}

int sherd_stored_split_piece(struct sherd_bytes key, uint64_t *id, struct sherd_stored_name *name,
                             uint16_t *piece)
{
    *piece = 0;
    if (key.size == SHERD_STORED_PIECE_KEY_BYTES) {
        key.size = SHERD_STORED_NUMBERED_KEY_BYTES;
        memcpy(piece, (const uint8_t *)key.data + key.size, sizeof(*piece));
        *piece = be16toh(*piece);
        if (*piece == 0) return -EBADMSG;
    }
    return sherd_stored_split_numbered(key, id, name);
}

uint32_t sherd_stored_crc(struct sherd_bytes db_key, struct sherd_bytes bytes)
{
    return sherd_crc32c(bytes.data, bytes.size) ^ sherd_crc32c(db_key.data, db_key.size);
}

int sherd_stored_check(struct sherd_bytes db_key, struct sherd_bytes value,
                       struct sherd_bytes *bytes)
{
    struct sherd_bytes_reader crc;

    if (value.size < SHERD_STORED_CRC_BYTES) return -EBADMSG;
    *bytes = (struct sherd_bytes){value.data, value.size - SHERD_STORED_CRC_BYTES};
    crc = sherd_bytes_read(
        (struct sherd_bytes){(const uint8_t *)value.data + bytes->size, SHERD_STORED_CRC_BYTES});
    return sherd_bytes_take_u32(&crc) == sherd_stored_crc(db_key, *bytes) ? 0 : -EBADMSG;
}

int sherd_stored_check_named(struct sherd_stored_name name, struct sherd_bytes value,
                             struct sherd_bytes *bytes)
{
    uint8_t db_key[SHERD_STORED_DB_KEY_BYTES];

    sherd_stored_db_key(name, db_key);
    return sherd_stored_check((struct sherd_bytes){db_key, sizeof(db_key)}, value, bytes);
}
