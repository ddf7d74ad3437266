#include "client/gateway/http/json.h"

#include <sodium/utils.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "client/gateway/web/syntax.h"

enum { NAME_SIZE = 32 };

bool http_problem_set(struct http_problem *problem, enum sherd_outcome outcome, const char *format,
                      ...)
{
    va_list arguments;

    problem->outcome = outcome;
    va_start(arguments, format);
    (void)vsnprintf(problem->text, sizeof(problem->text), format, arguments);
    va_end(arguments);
    for (char *c = problem->text; *c != '\0'; c++) /* it may quote a part of the request */
        if (*c < ' ' || *c > '~') *c = '?';
    return false;
}

static bool is_within_limits(struct sherd_bytes text, struct http_problem *problem)
{
    const char *c = text.data;
    long depth = 0, elements = 0;
    bool is_in_string = false;

    for (size_t i = 0; i < text.size; i++) {
        if (c[i] == '"') is_in_string = !is_in_string;
        if (is_in_string) {
            i += c[i] == '\\';
            continue;
        }
        bool opens = c[i] == '[' || c[i] == '{';
        depth += opens - (c[i] == ']' || c[i] == '}');
        elements += opens || c[i] == ',';
        if (depth > HTTP_JSON_DEPTH_MAX)
            return http_problem_set(problem, SHERD_BAD_ARGUMENT,
                                    "the limit for the nesting of JSON is %d levels",
                                    HTTP_JSON_DEPTH_MAX);
        if (elements > HTTP_JSON_ELEMENTS_MAX)
            return http_problem_set(problem, SHERD_TOO_BIG,
                                    "the limit for a JSON body is %d elements",
                                    HTTP_JSON_ELEMENTS_MAX);
    }
    return true;
}

json_t *http_json_load(struct sherd_bytes text, struct http_problem *problem)
{
    json_error_t error;

    if (!is_within_limits(text, problem)) return NULL;

    json_t *json = json_loadb(text.size != 0 ? text.data : "", text.size,
                              JSON_REJECT_DUPLICATES | JSON_ALLOW_NUL, &error);
    if (json_is_object(json)) return json;
    http_problem_set(problem, SHERD_BAD_ARGUMENT, "the body must be a JSON object: %s",
                     json ? "it is an array" : error.text);
    json_decref(json);
    return NULL;
}

json_t *http_json_get(const json_t *object, const char *name)
{
    json_t *member = json_object_get(object, name);

    return json_is_null(member) ? NULL : member;
}

static bool is_among(const char *name, struct sherd_bytes names)
{
    while (names.size != 0)
        if (http_text_is(http_split(&names, ' '), name)) return true;
    return false;
}

bool http_json_has_only(json_t *object, const char *names, struct http_problem *problem)
{
    if (!json_is_object(object))
        return http_problem_set(problem, SHERD_BAD_ARGUMENT, "expected an object of: %s", names);
    for (void *i = json_object_iter(object); i; i = json_object_iter_next(object, i))
        if (!is_among(json_object_iter_key(i), http_text(names)))
            return http_problem_set(problem, SHERD_BAD_ARGUMENT,
                                    "the member '%.40s' is unknown; known are: %s",
                                    json_object_iter_key(i), names);
    return true;
}

bool http_json_get_bytes(const json_t *object, const char *name, struct gateway_buffer *out,
                         struct http_problem *problem)
{
    char coded_name[NAME_SIZE];

    (void)snprintf(coded_name, sizeof(coded_name), "%s_base64", name);

    const json_t *plain = http_json_get(object, name), *coded = http_json_get(object, coded_name);
    const json_t *given = plain ? plain : coded;
    if ((plain && coded) || !json_is_string(given))
        return http_problem_set(problem, SHERD_BAD_ARGUMENT,
                                "either '%s' or '%s' must be given, as a string", name, coded_name);

    struct sherd_bytes text = {json_string_value(given), json_string_length(given)};
    if (plain)
        gateway_buffer_add(out, text.data, text.size);
    else if (!http_base64_decode(text, false, out))
        return http_problem_set(problem, SHERD_BAD_ARGUMENT, "'%s' is not base64", coded_name);
    return !out->has_failed || http_problem_set(problem, SHERD_NO_MEMORY, "no memory is left");
}

bool http_json_set_bytes(json_t *object, const char *name, struct sherd_bytes bytes)
{
    json_t *string = json_stringn(bytes.size != 0 ? bytes.data : "", bytes.size);
    struct gateway_buffer coded = {0};
    char coded_name[NAME_SIZE];

    if (string) return json_object_set_new(object, name, string) == 0;
    (void)snprintf(coded_name, sizeof(coded_name), "%s_base64", name);
    http_base64_encode(bytes, false, &coded);

    bool is_set =
        !coded.has_failed && json_object_set_new(object, name, json_null()) == 0 &&
        json_object_set_new(object, coded_name, json_stringn(coded.data, coded.size)) == 0;
    gateway_buffer_fini(&coded);
    return is_set;
}

bool http_json_set_version(json_t *object, struct sherd_version version)
{
    char text[SHERD_VERSION_TEXT_SIZE];

    sherd_version_format(version, text);
    return json_object_set_new(object, "version", json_string(text)) == 0;
}

static int variant(bool is_for_url)
{
    return is_for_url ? sodium_base64_VARIANT_URLSAFE_NO_PADDING : sodium_base64_VARIANT_ORIGINAL;
}

void http_base64_encode(struct sherd_bytes bytes, bool is_for_url, struct gateway_buffer *out)
{
    size_t size = sodium_base64_encoded_len(bytes.size, variant(is_for_url)); /* with a zero */
    char *text = gateway_buffer_reserve(out, size);

    if (!text || bytes.size == 0) return;
    sodium_bin2base64(text, size, bytes.data, bytes.size, variant(is_for_url));
    out->size += size - 1;
}

bool http_base64_decode(struct sherd_bytes text, bool is_for_url, struct gateway_buffer *out)
{
    unsigned char *bytes = (unsigned char *)gateway_buffer_reserve(out, text.size);
    const unsigned char *digits = text.data;
    size_t size = 0;

    if (!bytes || text.size == 0) return true; /* has_failed tells of the former */
    for (size_t i = 0; i < text.size; i++)
        if (digits[i] > 'z') return false; /* libsodium 1.0.18 takes high bytes for digits */
    if (sodium_base642bin(bytes, text.size, text.data, text.size, NULL, &size, NULL,
                          variant(is_for_url)) < 0)
        return false;
    out->size += size;
    return true;
}
