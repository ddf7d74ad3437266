#include "client/gateway/search/query.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/base/clock.h"
#include "client/base/utf8.h"
#include "client/gateway/search/index.h"
#include "client/gateway/search/ranking.h"

enum { PROGRESS_STEPS = 1000 }; /* of SQLite's machine, between two looks at the clock */

#define SELECT_MATCHES(filter)                                                       \
    "SELECT describe(words) FROM words WHERE words MATCH ?1 AND rowid <= ?2 " filter \
    " ORDER BY rowid DESC"

static const char select_all[] = SELECT_MATCHES("");
static const char select_prefixed[] = SELECT_MATCHES(
    "AND EXISTS (SELECT 1 FROM docs WHERE id = words.rowid AND substr(key, 1, length(?3)) = ?3)");

struct run {
    const struct search_query *query;
    struct search_result *result;
    uint64_t deadline_us;
    sqlite3 *db;
    struct search_words words;
    sqlite3_stmt *select_matches, *select_document;
    struct search_expression expression;

    struct search_window window;
    bool has_older; /* there are matches beyond the window */
    size_t count;
    struct search_match matches[SEARCH_WINDOW + 1];
    struct search_rank ranks[SEARCH_WINDOW];
};

static int is_late(void *context)
{
    return sherd_clock_now_us() >= ((const struct run *)context)->deadline_us;
}

/* The SQL function `describe`, which notes the current row as the next match. */
static void describe(const Fts5ExtensionApi *api, Fts5Context *row, sqlite3_context *call, int argc,
                     sqlite3_value **argv)
{
    struct run *r = api->xUserData(row);
    struct search_match *match = &r->matches[r->count];
    int length = 0, instances = 0;
    int rc = api->xColumnSize(row, 0, &length);

    (void)argc, (void)argv;
    *match = (struct search_match){.id = api->xRowid(row), .length = (uint32_t)length};
    if (rc == SQLITE_OK) rc = api->xInstCount(row, &instances);
    for (int i = 0; i < instances && rc == SQLITE_OK; i++) {
        int phrase = 0, column = 0, word = 0;

        rc = api->xInst(row, i, &phrase, &column, &word);

        uint8_t term = r->expression.terms[phrase];
        if (match->counts[term] < UINT8_MAX) match->counts[term]++;
        if (match->spots.count < SEARCH_MARKS_MAX)
            match->spots.all[match->spots.count++] =
                (struct search_spot){(uint32_t)word, (uint16_t)api->xPhraseSize(row, phrase), term};
    }
    if (rc != SQLITE_OK) sqlite3_result_error_code(call, rc);
}

static int prepare(struct run *r)
{
    struct sherd_bytes prefix = r->query->prefix;
    int rc = r->words.fts->xCreateFunction(r->words.fts, "describe", r, describe, NULL);

    if (rc == SQLITE_OK)
        rc = sqlite3_prepare_v2(r->db, "SELECT key, version, text FROM docs WHERE id = ?1", -1,
                                &r->select_document, NULL);
    if (rc == SQLITE_OK)
        rc = sqlite3_prepare_v2(r->db, prefix.size > 0 ? select_prefixed : select_all, -1,
                                &r->select_matches, NULL);
    if (rc == SQLITE_OK)
        rc = sqlite3_bind_text(r->select_matches, 1, r->expression.text, -1, SQLITE_STATIC);
    if (rc == SQLITE_OK && prefix.size > 0)
        rc = sqlite3_bind_blob(r->select_matches, 3, prefix.data, (int)prefix.size, SQLITE_STATIC);
    return rc;
}

/* Gathers a window's worth of the matches between two ids. */
static int gather(struct run *r, int64_t newest, int64_t oldest)
{
    int rc = sqlite3_bind_int64(r->select_matches, 2, newest);

    r->count = 0;
    r->has_older = false;
    while (rc == SQLITE_OK && (rc = sqlite3_step(r->select_matches)) == SQLITE_ROW) {
        rc = is_late(r) ? SQLITE_INTERRUPT : SQLITE_OK;
        r->has_older = r->count == SEARCH_WINDOW || r->matches[r->count].id < oldest;
        if (r->has_older) break;
        r->count++;
    }
    sqlite3_reset(r->select_matches);
    return rc == SQLITE_DONE ? SQLITE_OK : rc;
}

static struct sherd_bytes column(sqlite3_stmt *select, int number)
{
    const void *data = sqlite3_column_text(select, number);

    return (struct sherd_bytes){data, (size_t)sqlite3_column_bytes(select, number)};
}

static int add_hit(struct run *r, const struct search_rank *rank)
{
    struct search_hit *hit = &r->result->hits[r->result->count];
    sqlite3_stmt *select = r->select_document;

    if (is_late(r)) return SQLITE_INTERRUPT;
    sqlite3_reset(select);
    sqlite3_bind_int64(select, 1, rank->id);

    int rc = sqlite3_step(select);
    if (rc != SQLITE_ROW) return rc == SQLITE_DONE ? SQLITE_CORRUPT : rc;

    struct sherd_bytes key = column(select, 0), version = column(select, 1);
    struct sherd_bytes text = column(select, 2);
    if (sqlite3_errcode(r->db) == SQLITE_NOMEM) return SQLITE_NOMEM;
    if (key.size == 0 || !version.data || !text.data || !sherd_is_utf8(text) ||
        sherd_version_parse(version.data, &hit->version) < 0)
        return SQLITE_CORRUPT;

    void *copy = malloc(key.size);
    if (!copy) return SQLITE_NOMEM;
    hit->key = (struct sherd_bytes){memcpy(copy, key.data, key.size), key.size};
    hit->score = rank->score / 1e6;
    search_snippet(&r->words, text, &rank->match->spots, hit);
    search_position_format(&r->window, rank, hit->position);
    r->result->count++;
    return SQLITE_OK;
}

/* Adds the window's matches that come after `after`, which may be NULL, until the page is full. */
static int add_hits(struct run *r, const struct search_rank *after)
{
    struct search_result *result = r->result;
    int rc = SQLITE_OK;
    size_t i = 0;

    search_window_rank(&r->window, r->matches, r->count, r->ranks);
    while (after && i < r->count && search_rank_compare(&r->ranks[i], after) <= 0)
        i++;
    while (rc == SQLITE_OK && i < r->count && result->count < r->query->limit)
        rc = add_hit(r, &r->ranks[i++]);
    result->has_more = i < r->count || r->has_older;
    result->is_windowed |= r->has_older;
    return rc;
}

/* With `after`, r->window is the window of that rank. */
static int fill_page(struct run *r, const struct search_rank *after)
{
    struct search_result *result = r->result;
    int rc = prepare(r);

    result->hits = calloc(r->query->limit, sizeof(*result->hits));
    if (!result->hits) return SQLITE_NOMEM;
    result->has_more = true;
    if (after) {
        if (rc == SQLITE_OK) rc = gather(r, r->window.newest, r->window.oldest);
        if (rc == SQLITE_OK) rc = add_hits(r, after);
    } else {
        r->window.oldest = INT64_MAX;
    }
    while (rc == SQLITE_OK && result->has_more && result->count < r->query->limit) {
        rc = gather(r, r->window.oldest - 1, 0);
        if (r->count > 0) search_window_measure(&r->window, r->matches, r->count);
        if (rc == SQLITE_OK) rc = add_hits(r, NULL);
    }
    return rc;
}

static int answer(struct run *r, const char *path)
{
    const struct search_query *query = r->query;
    struct search_result *result = r->result;
    bool resumes = query->after && *query->after != '\0';
    struct search_rank after;
    int rc = sqlite3_open_v2(path ? path : ":memory:", &r->db,
                             SQLITE_OPEN_READONLY | SQLITE_OPEN_NOMUTEX, NULL);

    if (rc != SQLITE_OK) return rc;
    sqlite3_progress_handler(r->db, PROGRESS_STEPS, is_late, r);
    sqlite3_busy_timeout(r->db, (int)sherd_clock_ms_until(r->deadline_us));
    /* One read transaction lets the words, their matches and the documents agree. */
    rc = sqlite3_exec(r->db, "BEGIN", NULL, NULL, NULL);
    if (rc == SQLITE_OK) rc = search_words_init(&r->words, r->db);
    if (rc != SQLITE_OK) return rc;
    if (!search_translate(&r->words, query->text, &r->expression, result->message)) {
        result->status = SEARCH_BAD_QUERY;
    } else if (resumes && !search_position_parse(query->after, &r->window, &after)) {
        result->status = SEARCH_BAD_POSITION;
        snprintf(result->message, sizeof(result->message), "The cursor is not one of a search.");
    } else if (path) {
        rc = fill_page(r, resumes ? &after : NULL);
    }
    return rc;
}

static void fail(struct search_result *result, int rc, uint32_t timeout_ms)
{
    search_result_fini(result);
    result->status = rc == SQLITE_INTERRUPT ? SEARCH_TIMEOUT : SEARCH_FAILED;
    if (rc == SQLITE_INTERRUPT)
        snprintf(result->message, sizeof(result->message),
                 "The query took longer than %u ms. Use rarer words or longer prefixes.",
                 timeout_ms);
    else
        snprintf(result->message, sizeof(result->message), "The search index cannot be read: %s.",
                 sqlite3_errstr(rc));
}

bool search_query_file(const char *path, const struct search_query *query,
                       struct search_result *out)
{
    uint32_t timeout_ms = query->timeout_ms != 0 ? query->timeout_ms : SEARCH_TIMEOUT_MS;
    struct run *r = calloc(1, sizeof(*r));
    int rc = SQLITE_NOMEM;

    *out = (struct search_result){0};
    if (r) {
        r->query = query;
        r->result = out;
        r->deadline_us = sherd_clock_now_us() + (uint64_t)timeout_ms * 1000;
        rc = answer(r, path);
        if (rc != SQLITE_OK && is_late(r)) rc = SQLITE_INTERRUPT; /* FTS5 may call it otherwise */
        sqlite3_finalize(r->select_matches);
        sqlite3_finalize(r->select_document);
        search_words_fini(&r->words);
        sqlite3_close(r->db);
        free(r);
    }
    if (rc != SQLITE_OK) fail(out, rc, timeout_ms);
    if (rc == SQLITE_CANTOPEN && path) return access(path, F_OK) == 0;
    /* A generic error may come from the expression, and no query may cause a rebuild. */
    return rc == SQLITE_ERROR || !search_index_is_damaged(rc);
}

void search_result_fini(struct search_result *result)
{
    for (size_t i = 0; i < result->count; i++)
        free((void *)(uintptr_t)result->hits[i].key.data); /* NOLINT(performance-no-int-to-ptr) */
    free(result->hits);
    *result = (struct search_result){0};
}
