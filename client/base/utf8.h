/* utf8.h - whether bytes are well-formed UTF-8. */
#ifndef SHERD_CLIENT_BASE_UTF8_H
#define SHERD_CLIENT_BASE_UTF8_H

#include <sherd/base.h>

static inline bool sherd_is_utf8(struct sherd_bytes text)
{
    static const uint32_t least[] = {0, 0x80, 0x800, 0x10000};
    const unsigned char *c = text.data;

    for (size_t i = 0; i < text.size;) {
        uint32_t point = c[i++];
        size_t more = (size_t)(point >= 0xc0) + (point >= 0xe0) + (point >= 0xf0);

        if (point < 0x80) continue;
        if (more == 0 || point >= 0xf8 || more > text.size - i) return false;
        point &= 0x3FU >> more;
        for (size_t end = i + more; i < end; i++) {
            if ((c[i] & 0xc0) != 0x80) return false;
            point = point << 6 | (c[i] & 0x3f);
        }
        if (point < least[more] || point > 0x10ffff || (point & ~0x7FFU) == 0xd800) return false;
    }
    return true;
}

#endif
