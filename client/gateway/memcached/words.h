/* words.h - the words, numbers and keys that memcached's requests are made of. */
#ifndef SHERD_CLIENT_GATEWAY_MEMCACHED_WORDS_H
#define SHERD_CLIENT_GATEWAY_MEMCACHED_WORDS_H

#include "client/gateway/memcached/request.h"

#define MEMCACHED_BAD_LINE "bad command line format"

/* The bytes behind the first `count`. */
struct sherd_bytes memcached_skip(struct sherd_bytes bytes, size_t count);

/* Takes the next word off *rest. It is empty at the end. */
struct sherd_bytes memcached_word_next(struct sherd_bytes *rest);

bool memcached_word_is(struct sherd_bytes word, const char *text);

/* These return false unless the whole word is a decimal number within the range. */
bool memcached_word_number(struct sherd_bytes word, uint64_t max, uint64_t *out);
bool memcached_word_exptime(struct sherd_bytes word, int64_t *out);

/* Copies a key. Returns false if it is too long. */
bool memcached_word_key(struct sherd_bytes word, struct memcached_key *out);

/* Reads the size of the block that follows a line, or refuses the request. */
void memcached_word_value_size(struct sherd_bytes word, struct memcached_request *r);

#endif
