/* When a request counts as sent, if its client leaves before the gateway has heard of that. */
#include <netinet/in.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

#include "client/gateway/core/loop.h"
#include "client/gateway/core/sender.h"

static constexpr uint64_t HELD_UP_MS = 200;

/* Returns the client's end, which has sent a request. The gateway is then held up. */
static int send_and_hold_up(struct gateway_sender *s)
{
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof(at);
    int listener = socket(AF_INET, SOCK_STREAM, 0), client = socket(AF_INET, SOCK_STREAM, 0);

    assert_int_equal(bind(listener, (struct sockaddr *)&at, size), 0);
    assert_int_equal(listen(listener, 1), 0);
    assert_int_equal(getsockname(listener, (struct sockaddr *)&at, &size), 0);
    assert_int_equal(connect(client, (struct sockaddr *)&at, size), 0);
    *s = (struct gateway_sender){.fd = accept(listener, nullptr, nullptr)};
    close(listener);
    assert_int_equal(write(client, "x", 1), 1);
    usleep(HELD_UP_MS * 1000);
    return client;
}

static void a_client_that_stays_has_made_no_later_write(void **)
{
    struct gateway_sender s;
    int client = send_and_hold_up(&s);
    uint64_t read_ms = gateway_now_ms();

    assert_true(gateway_sender_stamp(&s, 1) >= read_ms);
    assert_false(s.has_left);
    close(client);
    close(s.fd);
}

static void the_request_of_one_that_left_counts_from_its_arrival(void **)
{
    struct gateway_sender s;

    close(send_and_hold_up(&s));
    gateway_sender_note_write(&s, 2); /* an earlier request ends only now */
    assert_true(gateway_sender_stamp(&s, 1) + HELD_UP_MS / 2 < gateway_now_ms());
    assert_true(s.has_left);
    gateway_sender_fini(&s);
    close(s.fd);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_client_that_stays_has_made_no_later_write),
        cmocka_unit_test(the_request_of_one_that_left_counts_from_its_arrival),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
