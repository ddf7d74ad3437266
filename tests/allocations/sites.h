/* sites.h - where in the executable allocations are called, and what these places are called: asked
 * of objdump and addr2line. */
#ifndef SHERD_TESTS_SITES_H
#define SHERD_TESTS_SITES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { SITE_NAME_SIZE = 200 };

/* The return addresses of all calls from the product's own sources; at most `max`. */
size_t sites_list(uintptr_t *out, size_t max);

/* "client/engine/maps.c:21 sherd_map_ref_decode" */
void sites_name(uintptr_t at, char out[SITE_NAME_SIZE]);

/* The compiler may emit one call of the source several times. Returns whether two sites are such
 * copies: they come from the same line, inlined through the same callers. */
bool sites_are_copies(uintptr_t a, uintptr_t b);

/* Sets is_exempt[i] for each of the sites that exempt.txt names. Returns false, and prints why, if
 * that file cannot be read or has a line that names none of them. */
bool sites_mark_exempt(const uintptr_t *sites, size_t count, bool *is_exempt);

#endif
