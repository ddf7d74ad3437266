/* attributes.h - small named values that are stored atomically with a value, such as its content
 * type.
 *
 * The attributes of a value are one string of at most SHERD_ATTRIBUTES_MAX bytes, which these
 * functions build and read. A value without attributes has the empty string. */
#ifndef SHERD_ATTRIBUTES_H
#define SHERD_ATTRIBUTES_H

#include <sherd/sherd.h>

#ifdef __cplusplus
extern "C" {
#endif

/* The names that the gateway uses. All others are free for programs. */
#define SHERD_ATTRIBUTE_CONTENT_TYPE    "content-type"
#define SHERD_ATTRIBUTE_MEMCACHED_FLAGS "memcached-flags" /* in decimal; none stands for 0 */
#define SHERD_ATTRIBUTE_REDIS_TYPE      "redis-type"      /* "hash"; none stands for a string */

/* Appends one attribute to the *size bytes in `buffer`, and adds to *size. Returns 0, -EINVAL (the
 * name is empty or has more than 255 bytes), -EEXIST, or -EMSGSIZE (beyond `capacity` or
 * SHERD_ATTRIBUTES_MAX). An attribute takes 3 bytes beside its name and value. */
SHERD_API int sherd_attributes_add(void *buffer, size_t capacity, size_t *size, const char *name,
                                   struct sherd_bytes value);

/* Takes the first attribute off *rest. Returns false at the end. Both results borrow from it. */
SHERD_API bool sherd_attributes_next(struct sherd_bytes *rest, struct sherd_bytes *name,
                                     struct sherd_bytes *value);

/* Returns whether there is an attribute of this name, and sets *value only then. */
SHERD_API bool sherd_attributes_find(struct sherd_bytes attributes, const char *name,
                                     struct sherd_bytes *value);

#ifdef __cplusplus
}
#endif

#endif
