#include "client/gateway/memcached/words.h"

#include <string.h>

struct sherd_bytes memcached_skip(struct sherd_bytes bytes, size_t count)
{
    return (struct sherd_bytes){(const char *)bytes.data + count, bytes.size - count};
}

struct sherd_bytes memcached_word_next(struct sherd_bytes *rest)
{
    const char *text = rest->data;
    size_t start = 0;

    while (start < rest->size && text[start] == ' ')
        start++;

    size_t end = start;
    while (end < rest->size && text[end] != ' ')
        end++;
    *rest = memcached_skip(*rest, end);
    return (struct sherd_bytes){text + start, end - start};
}

bool memcached_word_is(struct sherd_bytes word, const char *text)
{
    return word.size == strlen(text) && memcmp(word.data, text, word.size) == 0;
}

bool memcached_word_number(struct sherd_bytes word, uint64_t max, uint64_t *out)
{
    const char *text = word.data;
    uint64_t number = 0;

    if (word.size == 0) return false;
    for (size_t i = word.size > 1 && text[0] == '+'; i < word.size; i++) {
        uint64_t digit = (uint64_t)(text[i] - '0');

        if (digit > 9 || number > (max - digit) / 10) return false;
        number = number * 10 + digit;
    }
    *out = number;
    return true;
}

bool memcached_word_exptime(struct sherd_bytes word, int64_t *out)
{
    bool is_negative = word.size != 0 && *(const char *)word.data == '-';
    uint64_t seconds;

    if (!memcached_word_number(memcached_skip(word, is_negative), UINT32_MAX, &seconds))
        return false;
    *out = is_negative ? -(int64_t)seconds : (int64_t)seconds;
    return true;
}

bool memcached_word_key(struct sherd_bytes word, struct memcached_key *out)
{
    if (word.size > MEMCACHED_KEY_MAX) return false;
    memcpy(out->data, word.data, word.size);
    out->size = word.size;
    return true;
}

void memcached_word_value_size(struct sherd_bytes word, struct memcached_request *r)
{
    uint64_t size = 0;

    r->has_value = memcached_word_number(word, INT64_MAX, &size);
    r->value.size = size;
    if (!r->has_value) memcached_refuse(r, MEMCACHED_CLIENT_ERROR, MEMCACHED_BAD_LINE);
}
