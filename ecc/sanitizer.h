/* sanitizer.h - shows a sanitizer the bytes that ISA-L is given: it cannot look into assembler. */
#ifndef SHERD_ECC_SANITIZER_H
#define SHERD_ECC_SANITIZER_H

#include <stddef.h>

#ifdef SHERD_SANITIZED
/* Reads the first and the last of them, which finds a buffer that is too short or was freed. */
static inline void sherd_ecc_show_sanitizer(const volatile unsigned char *bytes, size_t size)
{
    if (size == 0) return;
    (void)bytes[0];
    (void)bytes[size - 1];
}
#else
#define sherd_ecc_show_sanitizer(bytes, size) ((void)0)
#endif

#endif
