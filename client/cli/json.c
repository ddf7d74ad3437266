/* json.c - what --json prints: one object in one line, always valid UTF-8. */
#include <stdlib.h>
#include <string.h>

#include "client/cli/cli.h"
#include "client/report/text.h"

size_t cli_make_valid(char *out, size_t size_max, struct sherd_bytes bytes, size_t bytes_max)
{
    return report_make_valid(out, size_max, bytes, bytes_max);
}

json_t *cli_json_text(const char *text) { return report_json_text(text); }

int cli_print_json(json_t *object)
{
    /* Times are milliseconds as fractions of a second: 15 digits show them without noise. */
    enum { FLAGS = JSON_COMPACT | JSON_REAL_PRECISION(15) };
    bool is_made = object != NULL;

    if (!is_made) object = json_pack("{s:n, s:s}", "outcome", "error", "cannot make JSON of it");
    if (json_object_get(object, "outcome") == NULL)
        json_object_set_new(object, "outcome", json_string("OK"));
    if (json_object_get(object, "exit_code") == NULL)
        json_object_set_new(object, "exit_code", json_integer(is_made ? CLI_OK : CLI_ENVIRONMENT));
    json_dumpf(object, stdout, FLAGS);
    putchar('\n');
    json_decref(object);
    return is_made ? CLI_OK : CLI_ENVIRONMENT;
}

/* malloc'ed, or NULL. */
static char *base64_of(struct sherd_bytes bytes)
{
    static const char letters[] =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/=";
    enum { PADDING = 64 };
    const unsigned char *in = bytes.data;
    char *text = malloc((bytes.size + 2) / 3 * 4 + 1), *out = text;

    if (text == NULL) return NULL;
    for (size_t i = 0; i < bytes.size; i += 3) {
        size_t left = bytes.size - i;
        uint32_t group = (uint32_t)in[i] << 16;
        if (left > 1) group |= (uint32_t)in[i + 1] << 8;
        if (left > 2) group |= in[i + 2];
        *out++ = letters[group >> 18];
        *out++ = letters[group >> 12 & 63];
        *out++ = letters[left > 1 ? group >> 6 & 63 : PADDING];
        *out++ = letters[left > 2 ? group & 63 : PADDING];
    }
    *out = '\0';
    return text;
}

void cli_json_bytes(json_t *object, const char *name, struct sherd_bytes bytes)
{
    char other[64];
    char *text = NULL;

    if (json_object_set_new(object, name,
                            json_stringn(bytes.size > 0 ? bytes.data : "", bytes.size)) == 0)
        return;
    text = base64_of(bytes);
    snprintf(other, sizeof(other), "%s_base64", name);
    json_object_set_new(object, other, text != NULL ? json_string(text) : json_null());
    free(text);
}
