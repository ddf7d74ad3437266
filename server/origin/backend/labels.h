/* labels.h - what the headers of an HTTP response say of its value: the media type, and how long a
 * shared cache may keep it (RFC 9111, section 4.2). */
#ifndef SHERD_SERVER_ORIGIN_BACKEND_LABELS_H
#define SHERD_SERVER_ORIGIN_BACKEND_LABELS_H

#include <curl/curl.h>

#include "server/origin/backend/backend.h"

/* Fills `out` from the headers of the handle's response. The Cache-Control and Expires of an S3
 * object are meant for the browsers that get it, so of an object only `no-store` counts. */
void sherd_origin_read_labels(CURL *curl, bool is_object, struct sherd_backend_labels *out);

#endif
