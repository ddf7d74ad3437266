/* layout.h - tables that describe the fields of a struct. Entries and checkpoints are encoded from
 * them, and entries are shown from them, so each field is listed once.
 *
 * A number is encoded as LEB128 in its shortest form, a text as its length and its characters, and
 * bytes as they are. Each value has exactly one encoding.
 */
#ifndef SHERD_COORD_LEDGER_LAYOUT_H
#define SHERD_COORD_LEDGER_LAYOUT_H

#include "coord/base/bytes.h"
#include "coord/ledger/price.h"

#include <stddef.h>

enum sherd_field_type {
    SHERD_FIELD_NUMBER,  /* of 1, 2, 4, 8 or 16 bytes; a signed one is taken as unsigned */
    SHERD_FIELD_NUMBERS, /* an array of uint64_t */
    SHERD_FIELD_ID,      /* a uint64_t that is shown in hexadecimal */
    SHERD_FIELD_FLAG,    /* a bool */
    SHERD_FIELD_ACCOUNT, /* a uint8_t with an enum sherd_ledger_account_kind */
    SHERD_FIELD_REASON,  /* a uint8_t with an enum sherd_ledger_reason */
    SHERD_FIELD_TEXT,    /* printable ASCII with a closing zero, in at most 128 bytes */
    SHERD_FIELD_BYTES,
};

struct sherd_field {
    const char *name;
    enum sherd_field_type type;
    size_t offset, size;
};

struct sherd_layout {
    const char *name;
    const struct sherd_field *fields;
    size_t count;
};

/* clang-format off */
#define SHERD_FIELD(record, name, type, member) \
    {name, SHERD_FIELD_##type, offsetof(record, member), sizeof(((record *)0)->member)}
#define SHERD_LAYOUT(name, fields) {name, fields, sizeof(fields) / sizeof((fields)[0])}
/* clang-format on */

/* Writes at most twice as many bytes as the fields take in memory. */
uint8_t *sherd_layout_put(uint8_t *at, const struct sherd_layout *layout, const void *record);
/* Breaks the reader at a value that does not fit its field. */
void sherd_layout_take(struct sherd_bytes_reader *in, const struct sherd_layout *layout,
                       void *record);

/* The value of a field that is one number of any type. */
sherd_wide sherd_field_number(const struct sherd_field *field, const void *record);

#endif
