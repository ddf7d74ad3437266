#include "client/gateway/memcached/meta.h"

#include <inttypes.h>
#include <sodium/utils.h>
#include <string.h>

#include "client/gateway/memcached/text.h"
#include "client/gateway/memcached/words.h"

#define BAD_KEY   "error decoding key"
#define BAD_TOKEN "bad token in command line format"

/* As in memcached, a command ignores the flags that only other commands use. */
static const char known_flags[] = "bcfhklqstuvCDFIJLMNOPRT";
static_assert(sizeof(known_flags) <= MEMCACHED_META_FLAGS_MAX, "each flag may be given once");

static bool is_one_of(char letter, const char *letters)
{
    return letter != '\0' && strchr(letters, letter) != NULL;
}

/* The functions that read a flag return what is wrong with it, or NULL. */

static const char *take_mode(struct sherd_bytes token, struct memcached_request *r)
{
    static const char stores[] = "SERAP";
    static const enum memcached_command modes[] = {MEMCACHED_SET, MEMCACHED_ADD, MEMCACHED_REPLACE,
                                                   MEMCACHED_APPEND, MEMCACHED_PREPEND};

    if (token.size != 1) return "incorrect length for M token";

    char mode = *(const char *)token.data;
    if (memcached_is_store(r->command)) {
        if (!is_one_of(mode, stores)) return "invalid mode for ms M token";
        r->command = modes[strchr(stores, mode) - stores];
    } else if (memcached_is_arithmetic(r->command)) {
        if (!is_one_of(mode, "I+D-")) return "invalid mode for ma M token";
        if (is_one_of(mode, "D-")) r->command = MEMCACHED_DECREMENT;
    }
    return NULL;
}

static const char *take_token(char flag, struct sherd_bytes token, struct memcached_request *r)
{
    uint64_t flags = 0;
    bool is_valid = true;

    switch (flag) {
    case 'C': is_valid = memcached_word_number(token, UINT64_MAX, &r->cas); break;
    case 'D': is_valid = memcached_word_number(token, UINT64_MAX, &r->delta); break;
    case 'J': is_valid = memcached_word_number(token, UINT64_MAX, &r->initial); break;
    case 'N': is_valid = memcached_word_exptime(token, &r->create_exptime); break;
    case 'R': is_valid = memcached_word_exptime(token, &r->recache_exptime); break;
    case 'T': is_valid = memcached_word_exptime(token, &r->exptime); break;
    case 'M': return take_mode(token, r);
    case 'F':
        if (!memcached_word_number(token, UINT32_MAX, &flags)) return MEMCACHED_BAD_LINE;
        r->flags = (uint32_t)flags;
        break;
    case 'O':
        if (token.size > MEMCACHED_OPAQUE_MAX) return "opaque token too long";
        memcpy(r->meta.opaque, token.data, token.size);
        break;
    case 'h': return "the flag h is not supported: sherd does not record reads";
    case 'l': return "the flag l is not supported: sherd does not record reads";
    default: break;
    }
    return is_valid ? NULL : BAD_TOKEN;
}

static const char *take_flags(struct sherd_bytes rest, struct memcached_request *r)
{
    bool is_vague = r->command == MEMCACHED_DELETE || r->command == MEMCACHED_INCREMENT;
    const char *vague = "invalid or duplicate flag"; /* memcached's wording for md and ma */
    struct sherd_bytes word;

    for (size_t count = 0; (word = memcached_word_next(&rest)).size != 0; count++) {
        char flag = *(const char *)word.data;

        if (!is_one_of(flag, known_flags)) return is_vague ? vague : "invalid flag";
        if (is_one_of(flag, r->meta.flags)) return is_vague ? vague : "duplicate flag";
        r->meta.flags[count] = flag;

        const char *fault = take_token(flag, memcached_skip(word, 1), r);
        if (fault) return is_vague && strcmp(fault, BAD_TOKEN) == 0 ? vague : fault;
    }
    return NULL;
}

static void apply_flags(struct memcached_request *r)
{
    const char *flags = r->meta.flags;

    r->meta.is_base64 = is_one_of('b', flags);
    r->wants_cas = r->meta.is_debug || is_one_of('c', flags);
    if (r->meta.is_debug) return;
    r->is_quiet = is_one_of('q', flags);
    r->wants_value = is_one_of('v', flags);
    r->has_exptime = is_one_of('T', flags);
    r->creates = is_one_of('N', flags);
    r->invalidates = is_one_of('I', flags);
    r->may_win = r->command == MEMCACHED_GET;
    switch (r->command) {
    case MEMCACHED_SET:
    case MEMCACHED_REPLACE:
    case MEMCACHED_DELETE: r->has_cas = is_one_of('C', flags); break;
    case MEMCACHED_GET:
    case MEMCACHED_ADD: break;
    default: r->has_cas = r->cas != 0;
    }
}

static const char *take_key(struct memcached_request *r)
{
    const struct memcached_key *given = &r->meta.given_key;

    if (!r->meta.is_base64) {
        r->key = *given;
        return NULL;
    }
    for (size_t i = 0; i < given->size; i++) /* libsodium 1.0.18 takes such bytes for digits */
        if ((unsigned char)given->data[i] > 0x7f) return BAD_KEY;

    int rc =
        sodium_base642bin((unsigned char *)r->key.data, sizeof(r->key.data), given->data,
                          given->size, NULL, &r->key.size, NULL, sodium_base64_VARIANT_ORIGINAL);
    return rc == 0 ? NULL : BAD_KEY;
}

bool memcached_meta_parse(struct sherd_bytes line, struct memcached_request *r)
{
    static const char letters[] = "gsdaen";
    static const enum memcached_command commands[] = {MEMCACHED_GET,    MEMCACHED_SET,
                                                      MEMCACHED_DELETE, MEMCACHED_INCREMENT,
                                                      MEMCACHED_GET,    MEMCACHED_NOOP};
    struct sherd_bytes word = memcached_word_next(&line), key = memcached_word_next(&line);
    const char *name = word.data, *fault = MEMCACHED_BAD_LINE;

    if (word.size != 2 || name[0] != 'm' || !is_one_of(name[1], letters)) return false;
    r->dialect = MEMCACHED_META;
    r->command = commands[strchr(letters, name[1]) - letters];
    r->meta.is_debug = name[1] == 'e';
    r->delta = 1;
    if (r->command == MEMCACHED_NOOP) return true;
    if (key.size == 0 && !r->meta.is_debug) memcached_refuse(r, MEMCACHED_UNKNOWN_COMMAND, NULL);
    if (r->command == MEMCACHED_SET) memcached_word_value_size(memcached_word_next(&line), r);
    if (key.size != 0 && memcached_word_key(key, &r->meta.given_key)) fault = take_flags(line, r);
    apply_flags(r);
    if (!fault) fault = take_key(r);
    if (fault) memcached_refuse(r, MEMCACHED_CLIENT_ERROR, fault);
    return true;
}

/* Replies */

static void write_number(char flag, int64_t number, struct gateway_buffer *out)
{
    gateway_buffer_add(out, (const char[]){' ', flag}, 2);
    gateway_buffer_add_number(out, number);
}

/* The flags that this reply can answer. */
static const char *answered_flags(const struct memcached_request *r, bool is_ok)
{
    if (memcached_is_store(r->command)) return "kOc";
    if (!is_ok || r->command == MEMCACHED_DELETE) return "kO";
    return r->command == MEMCACHED_GET ? "kOctfs" : "kOct";
}

static void write_flags(const struct memcached_request *r, const struct memcached_result *result,
                        struct gateway_buffer *out)
{
    bool is_ok = result->status == MEMCACHED_OK;

    for (const char *flag = r->meta.flags; *flag != '\0'; flag++) {
        if (!is_one_of(*flag, answered_flags(r, is_ok))) continue;
        switch (*flag) {
        case 'c': write_number('c', is_ok ? (int64_t)result->cas : 0, out); break;
        case 'f': write_number('f', result->flags, out); break;
        case 's': write_number('s', (int64_t)result->size, out); break;
        case 't': write_number('t', result->ttl_s, out); break;
        case 'O': gateway_buffer_printf(out, " O%s", r->meta.opaque); break;
        default:
            gateway_buffer_add_text(out, " k");
            gateway_buffer_add(out, r->meta.given_key.data, r->meta.given_key.size);
            if (r->meta.is_base64) gateway_buffer_add_text(out, " b");
        }
    }
    if (result->has_other_winner) gateway_buffer_add_text(out, " Z");
    if (result->is_stale) gateway_buffer_add_text(out, " X");
    if (result->has_won) gateway_buffer_add_text(out, " W");
    gateway_buffer_add_text(out, "\r\n");
}

static void write_debug(const struct memcached_request *r, const struct memcached_result *result,
                        struct gateway_buffer *out)
{
    gateway_buffer_add_text(out, "ME ");
    gateway_buffer_add(out, r->meta.given_key.data, r->meta.given_key.size);
    gateway_buffer_printf(out, " exp=%" PRId64 " cas=%" PRIu64 " size=%" PRIu64 "\r\n",
                          result->ttl_s, result->cas, result->size);
}

static const char *code_of(const struct memcached_request *r, enum memcached_status status)
{
    switch (status) {
    case MEMCACHED_NOT_FOUND: return r->command == MEMCACHED_GET ? "EN" : "NF";
    case MEMCACHED_NOT_STORED: return "NS";
    case MEMCACHED_EXISTS: return "EX";
    default: return r->command == MEMCACHED_NOOP ? "MN" : "HD";
    }
}

void memcached_meta_write(const struct memcached_request *r, const struct memcached_result *result,
                          struct gateway_buffer *out)
{
    bool is_get = r->command == MEMCACHED_GET, is_ok = result->status == MEMCACHED_OK;
    bool has_value = is_ok && r->wants_value && (is_get || memcached_is_arithmetic(r->command));

    if (result->status > MEMCACHED_EXISTS) {
        memcached_text_write(r, result, out);
    } else if (r->meta.is_debug && is_ok) {
        write_debug(r, result, out);
    } else if (r->is_quiet && (is_get ? !is_ok : is_ok && !result->is_created)) {
        return;
    } else if (has_value) {
        gateway_buffer_add_text(out, "VA ");
        gateway_buffer_add_number(out, (int64_t)result->value.size);
        write_flags(r, result, out);
        gateway_buffer_add(out, result->value.data, result->value.size);
        gateway_buffer_add_text(out, "\r\n");
    } else {
        gateway_buffer_add_text(out, code_of(r, result->status));
        write_flags(r, result, out);
    }
}
