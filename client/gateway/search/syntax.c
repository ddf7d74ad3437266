#include "client/gateway/search/syntax.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "client/base/utf8.h"

struct translation {
    const struct search_words *words;
    const char *at, *end;
    struct search_expression *expression;
    char *message;
    size_t size; /* of the expression */
    unsigned terms, phrases, depth;
    bool has_operand;    /* the expression ends with a term or a closing parenthesis */
    const char *pending; /* an operator that waits for its right side, or NULL */
};

__attribute__((format(printf, 2, 3))) static bool refuse(struct translation *t, const char *format,
                                                         ...)
{
    va_list arguments;

    va_start(arguments, format);
    vsnprintf(t->message, SEARCH_MESSAGE_SIZE, format, arguments);
    va_end(arguments);
    return false;
}

/* The limits on bytes, terms and depth keep the expression well below its size. */
static void emit(struct translation *t, const char *before, struct sherd_bytes text,
                 const char *after)
{
    t->size += (size_t)snprintf(t->expression->text + t->size, SEARCH_EXPRESSION_SIZE - t->size,
                                "%s%.*s%s", before, (int)text.size, (const char *)text.data, after);
}

static void emit_word(struct translation *t, const char *word)
{
    emit(t, word, (struct sherd_bytes){"", 0}, " ");
}

/* FTS5's implicit AND binds tighter than NOT, and refuses parentheses, so it is spelt out. */
static void begin_operand(struct translation *t)
{
    if (t->has_operand) emit_word(t, t->pending ? t->pending : "AND");
    t->pending = NULL;
}

static void emit_phrase(struct translation *t, struct sherd_bytes text, bool is_prefix)
{
    emit(t, "\"", text, is_prefix ? "\"* " : "\" ");
    t->expression->terms[t->phrases++] = (uint8_t)(t->terms - 1);
}

static bool emit_completions(struct translation *t, struct sherd_bytes prefix)
{
    struct search_completions found;

    search_words_complete(t->words, prefix, &found);
    for (size_t i = 0; i < found.count; i++) {
        emit_word(t, i == 0 ? "(" : "OR");
        emit_phrase(t, (struct sherd_bytes){found.all[i], strlen(found.all[i])}, false);
    }
    if (found.count > 0) emit_word(t, ")");
    return found.count > 0;
}

static bool add_term(struct translation *t, struct sherd_bytes text, bool is_prefix)
{
    if (!search_words_exist(t->words, text)) {
        if (!is_prefix) return true; /* punctuation is not indexed */
        return refuse(t, "A * must follow the beginning of a word, as in app*.");
    }
    if (++t->terms > SEARCH_TERMS_MAX)
        return refuse(t, "The query has more than %d words and phrases.", SEARCH_TERMS_MAX);
    begin_operand(t);
    if (!is_prefix || !emit_completions(t, text)) emit_phrase(t, text, is_prefix);
    t->has_operand = true;
    return true;
}

static bool add_operator(struct translation *t, const char *name)
{
    bool is_not = strcmp(name, "NOT") == 0;

    if (t->pending && !(is_not && strcmp(t->pending, "AND") == 0))
        return refuse(t, "%s cannot follow %s: a word or phrase must come between them.", name,
                      t->pending);
    if (!t->has_operand)
        return refuse(t, "%s needs a word or phrase before it, as in: apple %s red.", name, name);
    t->pending = name;
    return true;
}

static bool check_nothing_pending(struct translation *t)
{
    return !t->pending || refuse(t, "%s needs a word or phrase after it.", t->pending);
}

static bool read_parenthesis(struct translation *t)
{
    if (*t->at++ == '(') {
        if (++t->depth > SEARCH_DEPTH_MAX)
            return refuse(t, "Parentheses are nested more than %d deep.", SEARCH_DEPTH_MAX);
        begin_operand(t);
        emit_word(t, "(");
        t->has_operand = false;
        return true;
    }
    if (t->depth == 0) return refuse(t, "A closing parenthesis has no opening one.");
    if (!t->has_operand) return refuse(t, "A pair of parentheses has no word in it.");
    t->depth--;
    emit_word(t, ")");
    return check_nothing_pending(t);
}

static bool read_phrase(struct translation *t)
{
    const char *start = t->at + 1;
    const char *quote = memchr(start, '"', (size_t)(t->end - start));

    if (!quote) return refuse(t, "A phrase lacks its closing quotation mark.");

    bool is_followed = quote + 1 < t->end && quote[1] == '*';
    t->at = quote + 1 + is_followed;
    return add_term(t, (struct sherd_bytes){start, (size_t)(quote - start)},
                    is_followed || quote[-1] == '*');
}

static bool is_space(char c) { return (unsigned char)c <= ' '; }

static bool read_word(struct translation *t)
{
    static const char *const operators[] = {"AND", "OR", "NOT", NULL};
    const char *start = t->at;

    while (t->at < t->end && !is_space(*t->at) && !strchr("()\"", *t->at))
        t->at++;

    size_t size = (size_t)(t->at - start);
    for (const char *const *name = operators; *name; name++)
        if (strlen(*name) == size && memcmp(*name, start, size) == 0) return add_operator(t, *name);
    if (memchr(start, '*', size - 1))
        return refuse(t, "A * may stand only at the end of a word, as in app*.");
    return add_term(t, (struct sherd_bytes){start, size}, start[size - 1] == '*');
}

static bool read_all(struct translation *t)
{
    while (t->at < t->end) {
        bool is_good = true;

        if (is_space(*t->at))
            t->at++;
        else if (*t->at == '(' || *t->at == ')')
            is_good = read_parenthesis(t);
        else
            is_good = *t->at == '"' ? read_phrase(t) : read_word(t);
        if (!is_good) return false;
    }
    if (!check_nothing_pending(t)) return false;
    if (t->depth > 0) return refuse(t, "An opening parenthesis is not closed.");
    return t->terms > 0 || refuse(t, "The query has no letter or digit to search for.");
}

bool search_translate(const struct search_words *words, struct sherd_bytes query,
                      struct search_expression *expression, char message[SEARCH_MESSAGE_SIZE])
{
    struct translation t = {.words = words, .expression = expression, .message = message};

    *expression->text = *message = '\0';
    if (query.size == 0) return refuse(&t, "The query is empty.");
    if (query.size > SEARCH_QUERY_BYTES_MAX)
        return refuse(&t, "The query is longer than %d bytes.", SEARCH_QUERY_BYTES_MAX);
    if (!sherd_is_utf8(query) || memchr(query.data, '\0', query.size))
        return refuse(&t, "The query is not text in UTF-8.");
    t.at = query.data;
    t.end = t.at + query.size;
    return read_all(&t);
}
