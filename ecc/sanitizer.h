/* sanitizer.h - shows a sanitizer the bytes that ISA-L is given: it cannot look into assembler. */
#ifndef SHERD_ECC_SANITIZER_H
#define SHERD_ECC_SANITIZER_H

#include <stddef.h>

#ifdef SHERD_SANITIZED
/* Reads the first and the last byte of each buffer: that finds one that is too short, or freed. */
static inline void sherd_ecc_show_sanitizer(unsigned char *const buffers[], unsigned count,
                                            size_t size)
{
    for (unsigned i = 0; i < count && size > 0; i++) {
        const volatile unsigned char *bytes = buffers[i];

        (void)bytes[0];
        (void)bytes[size - 1];
    }
}
#else
#define sherd_ecc_show_sanitizer(buffers, count, size) ((void)0)
#endif

#endif
