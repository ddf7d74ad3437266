#include "client/gateway/search/index.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/gateway/search/text.h"
#include "client/gateway/search/words.h"

enum { FORMAT = 1, BUSY_MS = 2000 }; /* raise FORMAT when the schema or the text changes */

/* FTS5 writes a segment whenever a row id is not above the one before. So a batch gathers what it
 * deletes in `gone`, and the commit hands FTS5 all changes in the order of their ids. */
static const char schema[] =
    "CREATE TABLE docs(id INTEGER PRIMARY KEY, key BLOB NOT NULL UNIQUE, version TEXT, text TEXT);"
    "CREATE INDEX unread ON docs(id) WHERE version IS NULL;"
    "CREATE TABLE gone(id INTEGER PRIMARY KEY, text TEXT);"
    "CREATE VIRTUAL TABLE words USING fts5(text, content='', prefix='1 2 3',"
    " tokenize='" SEARCH_TOKENIZER "');"
    "CREATE VIRTUAL TABLE vocabulary USING fts5vocab(words, instance);";

static const char pragmas[] = "PRAGMA journal_mode=WAL; PRAGMA synchronous=NORMAL;"
                              "PRAGMA journal_size_limit=67108864; PRAGMA wal_autocheckpoint=8192;"
                              "PRAGMA cache_size=-32768; PRAGMA temp_store=MEMORY;";

enum statement { FIND, RETIRE, DELETE, INSERT, UNREAD, OLD, UNINDEX, FORGET, INDEX, STATEMENTS };

static const char *const sql[STATEMENTS] = {
    [FIND] = "SELECT id, version FROM docs WHERE key = ?1",
    [RETIRE] = "INSERT INTO gone SELECT id, text FROM docs WHERE id = ?1 AND text NOT NULL",
    [DELETE] = "DELETE FROM docs WHERE id = ?1",
    [INSERT] = "INSERT INTO docs VALUES(?1, ?2, ?3, ?4)",
    [UNREAD] = "SELECT key FROM docs WHERE version IS NULL ORDER BY id LIMIT ?1",
    [OLD] = "SELECT id FROM docs WHERE id <= ?1 ORDER BY id",
    [UNINDEX] = "INSERT INTO words(words, rowid, text) SELECT 'delete', id, text FROM gone",
    [FORGET] = "DELETE FROM gone",
    [INDEX] = ("INSERT INTO words(rowid, text) SELECT id, text FROM docs"
               " WHERE id > ?1 AND text NOT NULL"),
};

struct search_index {
    sqlite3 *db;
    sqlite3_stmt *statements[STATEMENTS];
    int rc;
    int64_t last_id, committed_id, keys;
    int64_t resync_id;          /* the last id when the resync began; 0: none is under way */
    struct gateway_buffer seen; /* the ids up to that one whose keys are unchanged */
};

static void check(struct search_index *x, int rc)
{
    if (x->rc == SQLITE_OK && rc != SQLITE_ROW && rc != SQLITE_DONE) x->rc = rc;
}

static void execute(struct search_index *x, const char *text)
{
    if (x->rc == SQLITE_OK) check(x, sqlite3_exec(x->db, text, NULL, NULL, NULL));
}

/* Returns whether there is a row. If not, the statement is reset. */
static bool step(struct search_index *x, sqlite3_stmt *statement)
{
    int rc = x->rc == SQLITE_OK ? sqlite3_step(statement) : x->rc;

    check(x, rc);
    if (rc != SQLITE_ROW) sqlite3_reset(statement);
    return rc == SQLITE_ROW;
}

static sqlite3_stmt *with_number(struct search_index *x, enum statement which, int64_t number)
{
    check(x, sqlite3_bind_int64(x->statements[which], 1, number));
    return x->statements[which];
}

static int64_t select_number(struct search_index *x, const char *text)
{
    sqlite3_stmt *select = NULL;

    check(x, sqlite3_prepare_v2(x->db, text, -1, &select, NULL));

    int64_t number = step(x, select) ? sqlite3_column_int64(select, 0) : 0;
    sqlite3_finalize(select);
    return number;
}

static void begin(struct search_index *x)
{
    if (sqlite3_get_autocommit(x->db)) execute(x, "BEGIN");
}

static void set_up(struct search_index *x, const struct search_settings *settings)
{
    unsigned identity = FORMAT << 16 | settings->shares << 8 | settings->share;
    char text[sizeof("PRAGMA user_version=4294967295; COMMIT")];

    sqlite3_busy_timeout(x->db, BUSY_MS);
    execute(x, pragmas);
    if (select_number(x, "SELECT count(*) FROM sqlite_schema") == 0) {
        snprintf(text, sizeof(text), "PRAGMA user_version=%u; COMMIT", identity);
        begin(x);
        execute(x, schema);
        execute(x, text);
    }
    if (select_number(x, "PRAGMA user_version") != identity) check(x, SQLITE_NOTADB);
    for (size_t i = 0; i < STATEMENTS; i++)
        check(x, sqlite3_prepare_v2(x->db, sql[i], -1, &x->statements[i], NULL));
    x->last_id = x->committed_id = select_number(x, "SELECT max(id) FROM docs");
    x->keys = select_number(x, "SELECT count(*) FROM docs");
}

int search_index_open(const char *path, const struct search_settings *settings,
                      struct search_index **out)
{
    struct search_index *x = calloc(1, sizeof(*x));
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600); /* SQLite's mode is 0644 */

    *out = NULL;
    if (fd >= 0) close(fd);
    if (!x) return SQLITE_NOMEM;
    check(x, sqlite3_open_v2(path, &x->db, SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX, NULL));
    if (x->rc == SQLITE_OK) set_up(x, settings);

    int rc = x->rc;
    if (rc == SQLITE_OK)
        *out = x;
    else
        search_index_close(x);
    return rc;
}

void search_index_close(struct search_index *index)
{
    if (!index) return;
    for (size_t i = 0; i < STATEMENTS; i++)
        sqlite3_finalize(index->statements[i]);
    sqlite3_close(index->db);
    gateway_buffer_fini(&index->seen);
    free(index);
}

/* The statements are fixed, so a generic error or a violated constraint is the file's fault. */
bool search_index_is_damaged(int rc)
{
    rc &= 0xff;
    return rc == SQLITE_CORRUPT || rc == SQLITE_NOTADB || rc == SQLITE_ERROR ||
           rc == SQLITE_CONSTRAINT;
}

void search_index_remove(const char *path)
{
    static const char *const suffixes[] = {"-wal", "-shm", "", NULL};
    char name[PATH_MAX];

    for (const char *const *suffix = suffixes; *suffix; suffix++)
        if (snprintf(name, sizeof(name), "%s%s", path, *suffix) < (int)sizeof(name)) unlink(name);
}

/* Returns the id of a key's row if it has this version, or if `version` is NULL. 0: none. */
static int64_t find(struct search_index *x, struct sherd_bytes key, const char *version)
{
    sqlite3_stmt *select = x->statements[FIND];

    begin(x);
    check(x, sqlite3_bind_blob(select, 1, key.data, (int)key.size, SQLITE_STATIC));
    if (!step(x, select)) return 0;

    const char *stored = (const char *)sqlite3_column_text(select, 1);
    bool is_match = !version || (stored && strcmp(stored, version) == 0);
    int64_t id = is_match ? sqlite3_column_int64(select, 0) : 0;

    sqlite3_reset(select);
    return id;
}

static void delete_row(struct search_index *x, int64_t id)
{
    if (id <= x->committed_id) step(x, with_number(x, RETIRE, id));
    step(x, with_number(x, DELETE, id));
    x->keys--;
}

void search_index_begin_resync(struct search_index *index)
{
    index->resync_id = index->last_id;
    gateway_buffer_fini(&index->seen);
}

static int compare_ids(const void *a, const void *b)
{
    int64_t left = *(const int64_t *)a, right = *(const int64_t *)b;

    return (left > right) - (left < right);
}

void search_index_end_resync(struct search_index *index)
{
    sqlite3_stmt *old = with_number(index, OLD, index->resync_id);
    int64_t *seen = (void *)index->seen.data;
    size_t count = index->seen.size / sizeof(*seen), next = 0;

    if (index->seen.has_failed) check(index, SQLITE_NOMEM);
    if (count > 0) qsort(seen, count, sizeof(*seen), compare_ids);
    begin(index);
    while (step(index, old)) { /* SQLite allows a query's current row to be deleted */
        int64_t id = sqlite3_column_int64(old, 0);

        while (next < count && seen[next] < id)
            next++;
        if (next == count || seen[next] != id) delete_row(index, id);
    }
    index->resync_id = 0;
    gateway_buffer_fini(&index->seen);
}

bool search_index_has(struct search_index *index, struct sherd_bytes key,
                      struct sherd_version version)
{
    char text[SHERD_VERSION_TEXT_SIZE];

    sherd_version_format(version, text);

    int64_t id = find(index, key, text);
    if (id != 0 && id <= index->resync_id) gateway_buffer_add(&index->seen, &id, sizeof(id));
    return id != 0;
}

void search_index_put(struct search_index *index, struct sherd_bytes key,
                      const struct sherd_version *version, struct sherd_bytes value)
{
    char version_text[SHERD_VERSION_TEXT_SIZE];
    struct gateway_buffer text = {0};
    sqlite3_stmt *insert = with_number(index, INSERT, ++index->last_id);

    search_index_delete(index, key);
    search_text_of(value, &text);
    if (text.has_failed) check(index, SQLITE_NOMEM);
    if (version) sherd_version_format(*version, version_text);
    check(index, sqlite3_bind_blob(insert, 2, key.data, (int)key.size, SQLITE_STATIC));
    check(index, sqlite3_bind_text(insert, 3, version ? version_text : NULL, -1, SQLITE_STATIC));
    check(index,
          sqlite3_bind_text(insert, 4, (const char *)text.data, (int)text.size, SQLITE_STATIC));
    step(index, insert);
    sqlite3_clear_bindings(insert);
    gateway_buffer_fini(&text);
    index->keys++;
}

void search_index_delete(struct search_index *index, struct sherd_bytes key)
{
    int64_t id = find(index, key, NULL);

    if (id != 0) delete_row(index, id);
}

void search_index_each_unread(struct search_index *index, int limit,
                              void (*each)(void *context, struct sherd_bytes key), void *context)
{
    sqlite3_stmt *select = with_number(index, UNREAD, limit);

    while (step(index, select)) {
        const void *key = sqlite3_column_blob(select, 0);
        size_t size = (size_t)sqlite3_column_bytes(select, 0);

        if (!key || size > SHERD_KEY_MAX)
            check(index, SQLITE_CORRUPT);
        else
            each(context, (struct sherd_bytes){key, size});
    }
}

int search_index_commit(struct search_index *index)
{
    if (sqlite3_get_autocommit(index->db)) return index->rc;
    step(index, index->statements[UNINDEX]);
    step(index, index->statements[FORGET]);
    step(index, with_number(index, INDEX, index->committed_id));
    execute(index, "COMMIT");
    index->committed_id = index->last_id;
    return index->rc;
}

uint64_t search_index_keys(const struct search_index *index) { return (uint64_t)index->keys; }
