/* members.h - reads the JSON objects of tokens, key sets and issuers. All functions accept NULL. */
#ifndef SHERD_CLIENT_GATEWAY_TOKENS_MEMBERS_H
#define SHERD_CLIENT_GATEWAY_TOKENS_MEMBERS_H

#include <jansson.h>
#include <sherd/base.h>
#include <string.h>

/* Refuses repeated members, and strings with a zero byte. */
static inline json_t *jose_load(struct sherd_bytes text)
{
    return text.size != 0 ? json_loadb(text.data, text.size, JSON_REJECT_DUPLICATES, NULL) : NULL;
}

static inline bool jose_is(const json_t *member, const char *text)
{
    return json_is_string(member) && strcmp(json_string_value(member), text) == 0;
}

/* Whether the member is this string, or an array that holds it. */
static inline bool jose_has(const json_t *member, const char *text)
{
    for (size_t i = 0; i < json_array_size(member); i++)
        if (jose_is(json_array_get(member, i), text)) return true;
    return jose_is(member, text);
}

#endif
