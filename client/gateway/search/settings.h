/* settings.h - where a gateway keeps its full-text indexes, and which part of them. */
#ifndef SHERD_CLIENT_GATEWAY_SEARCH_SETTINGS_H
#define SHERD_CLIENT_GATEWAY_SEARCH_SETTINGS_H

struct search_settings {
    const char *dir; /* NULL: a temporary folder, which search_stop() removes */
    /* It indexes the partitions whose number leaves the remainder `share` when divided by `shares`.
     * Users count shares from 1, and this counts from 0. */
    unsigned share, shares;
    const char *peers, *ca; /* the URLs of all shares' gateways, and their authority; or NULL */
};

#endif
