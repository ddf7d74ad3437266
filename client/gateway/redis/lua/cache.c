#include "client/gateway/redis/lua/cache.h"

#include <bsd/sys/queue.h>
#include <pthread.h>
#include <search.h>
#include <sha1.h>
#include <stdlib.h>
#include <string.h>

struct script {
    struct redis_sha sha; /* first, so that a script can be compared as its SHA-1 */
    TAILQ_ENTRY(script) link;
    size_t size;
    char source[];
};

static struct {
    pthread_mutex_t lock;
    void *tree;
    TAILQ_HEAD(, script) by_use; /* the least recently used is first */
    size_t count, bytes;
} cache = {.lock = PTHREAD_MUTEX_INITIALIZER, .by_use = TAILQ_HEAD_INITIALIZER(cache.by_use)};

struct redis_sha redis_sha_of(struct sherd_bytes bytes)
{
    struct redis_sha sha;

    SHA1Data(bytes.data, bytes.size, sha.digits);
    return sha;
}

static char lower(char digit)
{
    return (char)(digit >= 'A' && digit <= 'F' ? digit + 'a' - 'A' : digit);
}

bool redis_sha_parse(struct sherd_bytes text, struct redis_sha *out)
{
    if (text.size != REDIS_SHA_DIGITS) return false;
    for (size_t i = 0; i < REDIS_SHA_DIGITS; i++)
        out->digits[i] = lower(((const char *)text.data)[i]);
    out->digits[REDIS_SHA_DIGITS] = '\0';
    return true;
}

static int compare(const void *a, const void *b) { return memcmp(a, b, REDIS_SHA_DIGITS); }

static struct script *use(const struct redis_sha *sha)
{
    struct script **node = tfind(sha, &cache.tree, compare);

    if (!node) return NULL;
    TAILQ_REMOVE(&cache.by_use, *node, link);
    TAILQ_INSERT_TAIL(&cache.by_use, *node, link);
    return *node;
}

static void evict(struct script *script)
{
    tdelete(script, &cache.tree, compare);
    TAILQ_REMOVE(&cache.by_use, script, link);
    cache.count--;
    cache.bytes -= script->size;
    free(script);
}

static void shrink_to(size_t count)
{
    for (struct script *script = TAILQ_FIRST(&cache.by_use), *next; script; script = next) {
        if (cache.count <= count && cache.bytes <= REDIS_SCRIPT_CACHE_BYTES_MAX) break;
        next = TAILQ_NEXT(script, link);
        evict(script);
    }
}

static bool insert(const struct redis_sha *sha, struct sherd_bytes source)
{
    struct script *script = malloc(sizeof(*script) + source.size);

    if (!script) return false;
    script->sha = *sha;
    script->size = source.size;
    if (source.size != 0) memcpy(script->source, source.data, source.size);
    if (!tsearch(script, &cache.tree, compare)) {
        free(script);
        return false;
    }
    TAILQ_INSERT_TAIL(&cache.by_use, script, link);
    cache.count++;
    cache.bytes += source.size;
    shrink_to(REDIS_SCRIPT_CACHE_COUNT_MAX);
    return true;
}

bool redis_script_cache_add(const struct redis_sha *sha, struct sherd_bytes source)
{
    pthread_mutex_lock(&cache.lock);

    bool is_known = use(sha) || insert(sha, source);
    pthread_mutex_unlock(&cache.lock);
    return is_known;
}

bool redis_script_cache_find(const struct redis_sha *sha, struct gateway_buffer *source)
{
    pthread_mutex_lock(&cache.lock);

    const struct script *script = use(sha);
    if (script && source) gateway_buffer_add(source, script->source, script->size);
    pthread_mutex_unlock(&cache.lock);
    return script != NULL;
}

void redis_script_cache_flush(void)
{
    pthread_mutex_lock(&cache.lock);
    shrink_to(0);
    pthread_mutex_unlock(&cache.lock);
}
