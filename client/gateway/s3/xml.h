/* xml.h - writes the XML of S3's replies, and parses that of its requests in bounded memory. */
#ifndef SHERD_CLIENT_GATEWAY_S3_XML_H
#define SHERD_CLIENT_GATEWAY_S3_XML_H

#include "client/gateway/core/buffer.h"
#include "client/gateway/s3/errors.h"

/* Writing. A lack of memory is remembered in the buffer. */

#define S3_XML_DECLARATION "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n"

/* Writes the declaration and opens the root, in S3's name space. s3_xml_close() ends it. */
void s3_xml_begin(struct gateway_buffer *out, const char *root);
void s3_xml_open(struct gateway_buffer *out, const char *name);
void s3_xml_close(struct gateway_buffer *out, const char *name);

/* Each writes one whole element, and escapes its text. */
void s3_xml_bytes(struct gateway_buffer *out, const char *name, struct sherd_bytes text);
void s3_xml_text(struct gateway_buffer *out, const char *name, const char *text);
void s3_xml_number(struct gateway_buffer *out, const char *name, uint64_t number);
void s3_xml_bool(struct gateway_buffer *out, const char *name, bool value);
void s3_xml_time(struct gateway_buffer *out, const char *name, uint64_t wall_ms);

/* As s3_xml_bytes(), but with `is_encoded` as encoding-type=url asks. */
void s3_xml_key(struct gateway_buffer *out, const char *name, struct sherd_bytes key,
                bool is_encoded);

/* An Owner or Initiator. Buckets and objects belong to no user, so there is only one. */
void s3_xml_owner(struct gateway_buffer *out, const char *name);

/* Parsing. Attributes and name spaces are ignored, and a DOCTYPE is refused. */

enum { S3_XML_BYTES_MAX = 8 << 20, S3_XML_ELEMENTS_MAX = 100000, S3_XML_DEPTH_MAX = 8 };

struct s3_xml {
    const char *name;
    struct sherd_bytes text;     /* a zero follows it; it is empty if there are children */
    struct s3_xml *child, *next; /* the first child, and the next sibling */
};

/* The root must be named `root`. Returns S3_OK, S3_MALFORMED_XML or S3_SLOW_DOWN. */
enum s3_error s3_xml_parse(struct sherd_bytes text, const char *root, struct s3_xml **out);
/* Frees a root with all below it. NULL is allowed. */
void s3_xml_free(struct s3_xml *root);

/* Returns the first child of this name, or NULL. `parent` may be NULL. */
const struct s3_xml *s3_xml_find(const struct s3_xml *parent, const char *name);

#endif
