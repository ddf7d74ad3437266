/* syntax.h - translates a user's query into an expression of FTS5, or says what is wrong with it.
 *
 * Every word is quoted on the way, so that punctuation as in `e-mail` or `a@b.org` is text, and
 * nothing reaches FTS5's column filters or other operators. */
#ifndef SHERD_CLIENT_GATEWAY_SEARCH_SYNTAX_H
#define SHERD_CLIENT_GATEWAY_SEARCH_SYNTAX_H

#include "client/gateway/search/search.h"
#include "client/gateway/search/words.h"

enum {
    SEARCH_TERMS_MAX = 32, /* words and phrases */
    SEARCH_DEPTH_MAX = 8,  /* of parentheses */
    SEARCH_PHRASES_MAX = SEARCH_TERMS_MAX * SEARCH_COMPLETIONS_MAX,
    SEARCH_EXPRESSION_SIZE =
        4 * SEARCH_QUERY_BYTES_MAX + SEARCH_PHRASES_MAX * (SEARCH_COMPLETION_SIZE + 8),
};

struct search_expression {
    char text[SEARCH_EXPRESSION_SIZE];
    /* The user's term that each of its phrases stands for. A prefix may become several phrases. */
    uint8_t terms[SEARCH_PHRASES_MAX];
};

/* Returns false, with a sentence in `message`, if the query is malformed. */
bool search_translate(const struct search_words *words, struct sherd_bytes query,
                      struct search_expression *expression, char message[SEARCH_MESSAGE_SIZE]);

#endif
