/* text.h - the searchable text of a value. */
#ifndef SHERD_CLIENT_GATEWAY_SEARCH_TEXT_H
#define SHERD_CLIENT_GATEWAY_SEARCH_TEXT_H

#include "client/gateway/core/buffer.h"

enum { SEARCH_VALUE_BYTES_MAX = 1 << 20 };

/* Appends one line of UTF-8: the strings and numbers of JSON, or else the whole value, with each
 * run of white space and control characters as one space. A binary or oversized value has no text.
 */
void search_text_of(struct sherd_bytes value, struct gateway_buffer *out);

#endif
