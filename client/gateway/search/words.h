/* words.h - splits text into words exactly as the index does, with FTS5's own tokenizer. */
#ifndef SHERD_CLIENT_GATEWAY_SEARCH_WORDS_H
#define SHERD_CLIENT_GATEWAY_SEARCH_WORDS_H

#include <sherd/base.h>
#include <sqlite3.h>

#define SEARCH_TOKENIZER "unicode61 remove_diacritics 2"

enum { SEARCH_COMPLETIONS_MAX = 8, SEARCH_COMPLETION_SIZE = 48 };

struct search_completions {
    char all[SEARCH_COMPLETIONS_MAX][SEARCH_COMPLETION_SIZE];
    size_t count;
};

struct search_words {
    sqlite3 *db;
    fts5_api *fts;
    fts5_tokenizer methods;
    Fts5Tokenizer *tokenizer;
};

/* Gets the place of a word in bytes, and returns whether to go on. */
typedef bool search_word_fn(void *context, size_t start, size_t end);

/* Returns a result code of SQLite. search_words_fini() is due in any case, before `db` closes. */
int search_words_init(struct search_words *words, sqlite3 *db);
void search_words_fini(struct search_words *words);

void search_words_each(const struct search_words *words, struct sherd_bytes text,
                       search_word_fn *each, void *context);
bool search_words_exist(const struct search_words *words, struct sherd_bytes text);

/* Lists the indexed words that begin with `prefix`. FTS5 reads all of a long prefix's matches
 * before it returns one, but streams those of whole words. It lists none if there are too many, or
 * if `prefix` is not one word. */
void search_words_complete(const struct search_words *words, struct sherd_bytes prefix,
                           struct search_completions *out);

#endif
