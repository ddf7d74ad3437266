#include "coord/ledger/layout.h"

enum { DIGIT_BITS = 7, DIGIT_MASK = 0x7f, MORE = 0x80 };

static uint8_t *put_number(uint8_t *at, sherd_wide number)
{
    for (; number > DIGIT_MASK; number >>= DIGIT_BITS)
        *at++ = (uint8_t)((number & DIGIT_MASK) | MORE);
    return sherd_bytes_put_u8(at, (uint8_t)number);
}

/* The result is 0 unless the number is well-formed and has at most `bits` bits. */
static sherd_wide take_number(struct sherd_bytes_reader *in, size_t bits)
{
    sherd_wide number = 0;
    uint8_t byte = MORE;

    for (size_t shift = 0; (byte & MORE) != 0; shift += DIGIT_BITS) {
        byte = sherd_bytes_take_u8(in);

        unsigned digit = byte & DIGIT_MASK;
        bool fits = shift < bits && (bits - shift >= DIGIT_BITS || digit >> (bits - shift) == 0);
        sherd_bytes_require(in, fits && (byte != 0 || shift == 0));
        if (in->broken) return 0;
        number |= (sherd_wide)digit << shift;
    }
    return number;
}

/* Where the low `size` bytes of a wide number lie in memory. */
static uint8_t *low_bytes(sherd_wide *number, size_t size)
{
    return (uint8_t *)number + (BYTE_ORDER == BIG_ENDIAN ? sizeof(*number) - size : 0);
}

static sherd_wide load(const uint8_t *member, size_t size)
{
    sherd_wide number = 0;

    memcpy(low_bytes(&number, size), member, size);
    return number;
}

static void store(uint8_t *member, size_t size, sherd_wide number)
{
    memcpy(member, low_bytes(&number, size), size);
}

sherd_wide sherd_field_number(const struct sherd_field *field, const void *record)
{
    return load((const uint8_t *)record + field->offset, field->size);
}

/* A text without its closing zero is written whole, and take_text() then refuses it. */
static uint8_t *put_text(uint8_t *at, const uint8_t *text, size_t capacity)
{
    size_t length = 0;

    while (length < capacity && text[length] != '\0')
        length++;
    return sherd_bytes_put(put_number(at, length), (struct sherd_bytes){text, length});
}

static void take_text(struct sherd_bytes_reader *in, uint8_t *text, size_t capacity)
{
    size_t length = (size_t)take_number(in, DIGIT_BITS);

    memset(text, 0, capacity);
    sherd_bytes_require(in, length < capacity);
    for (size_t i = 0; i < length && !in->broken; i++) {
        text[i] = sherd_bytes_take_u8(in);
        sherd_bytes_require(in, text[i] >= ' ' && text[i] <= '~');
    }
}

/* The size of each number in a field that has one or more. */
static size_t number_size(const struct sherd_field *field)
{
    return field->type == SHERD_FIELD_NUMBERS ? sizeof(uint64_t) : field->size;
}

static uint8_t *put_field(uint8_t *at, const struct sherd_field *field, const uint8_t *member)
{
    size_t size = number_size(field);

    if (field->type == SHERD_FIELD_TEXT) return put_text(at, member, field->size);
    if (field->type == SHERD_FIELD_BYTES)
        return sherd_bytes_put(at, (struct sherd_bytes){member, field->size});
    for (size_t i = 0; i < field->size; i += size)
        at = put_number(at, load(member + i, size));
    return at;
}

static void take_field(struct sherd_bytes_reader *in, const struct sherd_field *field,
                       uint8_t *member)
{
    size_t size = number_size(field);

    if (field->type == SHERD_FIELD_TEXT) {
        take_text(in, member, field->size);
    } else if (field->type == SHERD_FIELD_BYTES) {
        sherd_bytes_take_number(in, member, field->size);
    } else {
        size_t bits = field->type == SHERD_FIELD_FLAG ? 1 : size * 8;

        for (size_t i = 0; i < field->size; i += size)
            store(member + i, size, take_number(in, bits));
    }
}

uint8_t *sherd_layout_put(uint8_t *at, const struct sherd_layout *layout, const void *record)
{
    for (size_t i = 0; i < layout->count; i++)
        at = put_field(at, &layout->fields[i], (const uint8_t *)record + layout->fields[i].offset);
    return at;
}

void sherd_layout_take(struct sherd_bytes_reader *in, const struct sherd_layout *layout,
                       void *record)
{
    for (size_t i = 0; i < layout->count; i++)
        take_field(in, &layout->fields[i], (uint8_t *)record + layout->fields[i].offset);
}
