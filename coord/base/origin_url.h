/* origin_url.h - which URLs a map may name as the origin of a namespace. */
#ifndef SHERD_COORD_BASE_ORIGIN_URL_H
#define SHERD_COORD_BASE_ORIGIN_URL_H

/* Why this cannot be the URL of an origin, as a static text. NULL: it can, or it is empty. */
const char *sherd_origin_url_fault(const char *url);

#endif
