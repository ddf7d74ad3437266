#include "client/gateway/s3/xml.h"

#include <ctype.h>
#include <expat.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

/* Writing */

void s3_xml_begin(struct gateway_buffer *out, const char *root)
{
    gateway_buffer_add_text(out, S3_XML_DECLARATION "<");
    gateway_buffer_add_text(out, root);
    gateway_buffer_add_text(out, " xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\">");
}

static void add_tag(struct gateway_buffer *out, const char *start, const char *name)
{
    gateway_buffer_add_text(out, start);
    gateway_buffer_add_text(out, name);
    gateway_buffer_add(out, ">", 1);
}

void s3_xml_open(struct gateway_buffer *out, const char *name) { add_tag(out, "<", name); }

void s3_xml_close(struct gateway_buffer *out, const char *name) { add_tag(out, "</", name); }

static bool needs_reference(unsigned char c)
{
    return c < ' ' || c == '&' || c == '<' || c == '>' || c == '"';
}

/* XML 1.0 cannot hold most control characters. Amazon sends references to them all the same. */
static void add_reference(struct gateway_buffer *out, unsigned char c)
{
    switch (c) {
    case '&': gateway_buffer_add_text(out, "&amp;"); break;
    case '<': gateway_buffer_add_text(out, "&lt;"); break;
    case '>': gateway_buffer_add_text(out, "&gt;"); break;
    case '"': gateway_buffer_add_text(out, "&quot;"); break;
    default: gateway_buffer_printf(out, "&#x%x;", c);
    }
}

static bool needs_percent(unsigned char c)
{
    return !isalnum(c) && c != '/' && c != '-' && c != '_' && c != '.' && c != '*';
}

static void add_percent(struct gateway_buffer *out, unsigned char c)
{
    static const char digits[] = "0123456789ABCDEF";

    if (c == ' ')
        gateway_buffer_add(out, "+", 1);
    else
        gateway_buffer_add(out, (char[]){'%', digits[c >> 4], digits[c & 15]}, 3);
}

void s3_xml_key(struct gateway_buffer *out, const char *name, struct sherd_bytes key,
                bool is_encoded)
{
    const unsigned char *c = key.data;
    size_t start = 0;

    s3_xml_open(out, name);
    for (size_t i = 0; i < key.size; i++) {
        if (is_encoded ? !needs_percent(c[i]) : !needs_reference(c[i])) continue;
        gateway_buffer_add(out, c + start, i - start);
        (is_encoded ? add_percent : add_reference)(out, c[i]);
        start = i + 1;
    }
    if (start < key.size) gateway_buffer_add(out, c + start, key.size - start);
    s3_xml_close(out, name);
}

void s3_xml_bytes(struct gateway_buffer *out, const char *name, struct sherd_bytes text)
{
    s3_xml_key(out, name, text, false);
}

void s3_xml_text(struct gateway_buffer *out, const char *name, const char *text)
{
    s3_xml_bytes(out, name, (struct sherd_bytes){text, strlen(text)});
}

void s3_xml_number(struct gateway_buffer *out, const char *name, uint64_t number)
{
    s3_xml_open(out, name);
    gateway_buffer_printf(out, "%" PRIu64, number);
    s3_xml_close(out, name);
}

void s3_xml_bool(struct gateway_buffer *out, const char *name, bool value)
{
    s3_xml_text(out, name, value ? "true" : "false");
}

/* Clients compare it with Last-Modified, which has whole seconds. */
void s3_xml_time(struct gateway_buffer *out, const char *name, uint64_t wall_ms)
{
    time_t seconds = (time_t)(wall_ms / 1000);
    struct tm t = {0};

    gmtime_r(&seconds, &t);
    s3_xml_open(out, name);
    gateway_buffer_printf(out, "%04d-%02d-%02dT%02d:%02d:%02d.000Z", t.tm_year + 1900, t.tm_mon + 1,
                          t.tm_mday, t.tm_hour, t.tm_min, t.tm_sec);
    s3_xml_close(out, name);
}

void s3_xml_owner(struct gateway_buffer *out, const char *name)
{
    s3_xml_open(out, name);
    gateway_buffer_add_text(out, "<ID>sherd</ID><DisplayName>sherd</DisplayName>");
    s3_xml_close(out, name);
}

/* Parsing */

struct parser {
    XML_Parser expat;
    enum s3_error error;
    struct s3_xml *root;
    struct s3_xml *open[S3_XML_DEPTH_MAX];
    struct s3_xml **tails[S3_XML_DEPTH_MAX + 1]; /* where the next element of each depth goes */
    size_t depth, count;
    struct gateway_buffer text; /* since the last start tag */
};

static void refuse(struct parser *p, enum s3_error error)
{
    p->error = error;
    XML_StopParser(p->expat, XML_FALSE);
}

static void on_start(void *context, const char *name, const char **attributes)
{
    struct parser *p = context;
    const char *colon = strrchr(name, ':');

    (void)attributes;
    if (p->depth == S3_XML_DEPTH_MAX || p->count++ == S3_XML_ELEMENTS_MAX) {
        refuse(p, S3_MALFORMED_XML);
        return;
    }
    if (colon) name = colon + 1;

    size_t size = strlen(name) + 1;
    struct s3_xml *e = malloc(sizeof(*e) + size);
    if (!e) {
        refuse(p, S3_SLOW_DOWN);
        return;
    }
    *e = (struct s3_xml){
        .name = memcpy(e + 1, name, size), .text = {"", 0}
    };
    *p->tails[p->depth] = e;
    p->tails[p->depth] = &e->next;
    p->open[p->depth++] = e;
    p->tails[p->depth] = &e->child;
    p->text.size = 0;
}

static void on_end(void *context, const char *name)
{
    struct parser *p = context;

    (void)name;
    if (p->error != S3_OK) return; /* expat still ends an empty element whose start was refused */

    struct s3_xml *e = p->open[--p->depth];
    if (e->child || p->text.size == 0) return;

    char *text = strndup(p->text.data, p->text.size);
    if (text)
        e->text = (struct sherd_bytes){text, p->text.size};
    else
        refuse(p, S3_SLOW_DOWN);
}

static void on_text(void *context, const char *text, int size)
{
    struct parser *p = context;

    gateway_buffer_add(&p->text, text, (size_t)size);
    if (p->text.has_failed) refuse(p, S3_SLOW_DOWN);
}

static void on_doctype(void *context, const char *name, const char *system, const char *public,
                       int has_subset)
{
    (void)name, (void)system, (void)public, (void)has_subset;
    refuse(context, S3_MALFORMED_XML);
}

enum s3_error s3_xml_parse(struct sherd_bytes text, const char *root, struct s3_xml **out)
{
    struct parser p = {.tails = {&p.root}};

    *out = NULL;
    if (text.size > S3_XML_BYTES_MAX) return S3_MALFORMED_XML;
    p.expat = XML_ParserCreate(NULL);
    if (!p.expat) return S3_SLOW_DOWN;
    XML_SetUserData(p.expat, &p);
    XML_SetElementHandler(p.expat, on_start, on_end);
    XML_SetCharacterDataHandler(p.expat, on_text);
    XML_SetStartDoctypeDeclHandler(p.expat, on_doctype);

    bool is_parsed = XML_Parse(p.expat, text.data, (int)text.size, XML_TRUE) == XML_STATUS_OK;
    if (p.error == S3_OK && (!is_parsed || !p.root || strcmp(p.root->name, root) != 0))
        p.error = S3_MALFORMED_XML;
    XML_ParserFree(p.expat);
    gateway_buffer_fini(&p.text);
    if (p.error == S3_OK)
        *out = p.root;
    else
        s3_xml_free(p.root);
    return p.error;
}

/* The children of each element are moved ahead of it, which needs no recursion. */
void s3_xml_free(struct s3_xml *root)
{
    while (root) {
        struct s3_xml *e = root, *child = e->child;

        if (child) {
            e->child = child->next;
            child->next = e;
            root = child;
            continue;
        }
        root = e->next;
        if (e->text.size != 0) free((void *)(uintptr_t)e->text.data); /* NOLINT: it is ours */
        free(e);
    }
}

const struct s3_xml *s3_xml_find(const struct s3_xml *parent, const char *name)
{
    const struct s3_xml *e = parent ? parent->child : NULL;

    while (e && strcmp(e->name, name) != 0)
        e = e->next;
    return e;
}
