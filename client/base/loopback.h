/* loopback.h - tells the addresses that only this machine can reach. */
#ifndef SHERD_CLIENT_BASE_LOOPBACK_H
#define SHERD_CLIENT_BASE_LOOPBACK_H

#include <netinet/in.h>

static inline bool sherd_is_loopback(const struct sockaddr *address)
{
    enum { MAPPED_IPV4_AT = 12 };
    const struct sockaddr_in *v4 = (const void *)address;
    const struct sockaddr_in6 *v6 = (const void *)address;

    if (address->sa_family == AF_INET)
        return ntohl(v4->sin_addr.s_addr) >> IN_CLASSA_NSHIFT == IN_LOOPBACKNET;
    if (address->sa_family != AF_INET6) return false;
    if (IN6_IS_ADDR_V4MAPPED(&v6->sin6_addr))
        return v6->sin6_addr.s6_addr[MAPPED_IPV4_AT] == IN_LOOPBACKNET;
    return IN6_IS_ADDR_LOOPBACK(&v6->sin6_addr);
}

#endif
