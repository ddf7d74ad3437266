#include "client/gateway/search/words.h"

#include <stdio.h>
#include <string.h>

struct visit {
    search_word_fn *each;
    void *context;
};

int search_words_init(struct search_words *words, sqlite3 *db)
{
    const char *arguments[] = {"remove_diacritics", "2"}; /* as in SEARCH_TOKENIZER */
    sqlite3_stmt *select = NULL;
    void *context = NULL;
    int rc = sqlite3_prepare_v2(db, "SELECT fts5(?1)", -1, &select, NULL);

    *words = (struct search_words){.db = db};
    if (rc != SQLITE_OK) return rc;
    sqlite3_bind_pointer(select, 1, (void *)&words->fts, "fts5_api_ptr", NULL);
    sqlite3_step(select);
    sqlite3_finalize(select);
    if (!words->fts) return SQLITE_ERROR;
    rc = words->fts->xFindTokenizer(words->fts, "unicode61", &context, &words->methods);
    return rc != SQLITE_OK ? rc : words->methods.xCreate(context, arguments, 2, &words->tokenizer);
}

void search_words_fini(struct search_words *words)
{
    if (words->tokenizer) words->methods.xDelete(words->tokenizer);
}

static int on_token(void *context, int flags, const char *token, int size, int start, int end)
{
    const struct visit *visit = context;

    (void)flags, (void)token, (void)size;
    return visit->each(visit->context, (size_t)start, (size_t)end) ? SQLITE_OK : SQLITE_DONE;
}

void search_words_each(const struct search_words *words, struct sherd_bytes text,
                       search_word_fn *each, void *context)
{
    struct visit visit = {each, context};

    words->methods.xTokenize(words->tokenizer, &visit, FTS5_TOKENIZE_DOCUMENT, text.data,
                             (int)text.size, on_token);
}

static bool note_word(void *context, size_t start, size_t end)
{
    *(bool *)context = end > start;
    return false;
}

bool search_words_exist(const struct search_words *words, struct sherd_bytes text)
{
    bool exists = false;

    search_words_each(words, text, note_word, &exists);
    return exists;
}

/* Keeps a word as the index spells it. A second one, or a long one, is an error. */
static int keep_only_token(void *context, int flags, const char *token, int size, int start,
                           int end)
{
    char *folded = context;

    (void)flags, (void)start, (void)end;
    if (*folded != '\0' || size >= SEARCH_COMPLETION_SIZE) return SQLITE_TOOBIG;
    snprintf(folded, SEARCH_COMPLETION_SIZE, "%.*s", size, token);
    return SQLITE_OK;
}

/* Each word takes a seek of its own, because a scan would visit all its occurrences. */
static bool list_completions(sqlite3_stmt *select, const char *prefix,
                             struct search_completions *out)
{
    char from[SEARCH_COMPLETION_SIZE + 1];
    int rc;

    snprintf(from, sizeof(from), "%s", prefix);
    while (sqlite3_bind_text(select, 1, from, -1, SQLITE_STATIC) == SQLITE_OK) {
        if ((rc = sqlite3_step(select)) != SQLITE_ROW) return rc == SQLITE_DONE;

        const char *word = (const char *)sqlite3_column_text(select, 0);
        if (!word) return false;
        if (strncmp(word, prefix, strlen(prefix)) != 0) return true;
        if (out->count == SEARCH_COMPLETIONS_MAX || strlen(word) >= SEARCH_COMPLETION_SIZE)
            return false;
        snprintf(out->all[out->count], SEARCH_COMPLETION_SIZE, "%s", word);
        sqlite3_reset(select);
        snprintf(from, sizeof(from), "%.*s\x01", SEARCH_COMPLETION_SIZE - 1,
                 out->all[out->count++]);
    }
    return false;
}

void search_words_complete(const struct search_words *words, struct sherd_bytes prefix,
                           struct search_completions *out)
{
    char folded[SEARCH_COMPLETION_SIZE] = "";
    sqlite3_stmt *select = NULL;

    out->count = 0;
    if (words->methods.xTokenize(words->tokenizer, folded, FTS5_TOKENIZE_QUERY, prefix.data,
                                 (int)prefix.size, keep_only_token) != SQLITE_OK ||
        sqlite3_prepare_v2(words->db, "SELECT term FROM vocabulary WHERE term >= ?1", -1, &select,
                           NULL) != SQLITE_OK ||
        !list_completions(select, folded, out))
        out->count = 0;
    sqlite3_finalize(select);
}
