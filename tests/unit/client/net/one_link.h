/* one_link.h - a socket with a single link, for the tests of links.h. Include after cmocka.h. */
#ifndef SHERD_TESTS_UNIT_CLIENT_NET_ONE_LINK_H
#define SHERD_TESTS_UNIT_CLIENT_NET_ONE_LINK_H

#include <string.h>

#include "client/base/clock.h"
#include "client/net/links.h"

struct one_link {
    struct sherd_links all;
    struct sherd_link *link;
};

static inline void open_link(struct one_link *d, void *context, const char *endpoint)
{
    assert_int_equal(sherd_links_open(&d->all, context), 0);
    assert_int_equal(sherd_link_open(&d->all, endpoint, d, &d->link), 0);
}

/* Sleeps on the epoll, as a client does. Fails after 10 s. */
static inline enum sherd_link_news next_news(struct one_link *d)
{
    uint64_t end_us = sherd_clock_now_us() + 10000000;

    for (;;) {
        enum sherd_link_news news;

        sherd_links_gather_news(&d->all);
        news = sherd_link_take_news(d->link);
        if (news != SHERD_LINK_NO_NEWS) return news;
        assert_true(sherd_clock_now_us() < end_us);
        assert_int_equal(sherd_links_wait(&d->all, 100), 0);
    }
}

static inline void wait_for_news(struct one_link *d, enum sherd_link_news wanted)
{
    assert_int_equal(next_news(d), wanted);
}

/* As after a pause, in which late news of the last attempt has come and gone. */
static inline bool reconnect(struct one_link *d, uint64_t now_us)
{
    sherd_links_tidy(&d->all);
    sherd_links_gather_news(&d->all);
    return sherd_link_reconnect(d->link, now_us);
}

static inline void send_text(struct one_link *d, const char *text)
{
    assert_true(zmq_send(d->all.socket, d->link->route.id, SHERD_ROUTE_ID_BYTES, ZMQ_SNDMORE) > 0);
    assert_true(zmq_send(d->all.socket, text, strlen(text), 0) > 0);
}

#endif
