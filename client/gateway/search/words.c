#include "client/gateway/search/words.h"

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

    *words = (struct search_words){0};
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
