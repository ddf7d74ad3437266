/* life_users.c - what access control allocates: a user is stored and listed, a credential is read,
 * and the addresses of a server are examined. */
#include "tests/allocations/life.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <sherd/users.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include <zmq.h>

#include "client/access/credential.h"
#include "client/access/roster.h"
#include "client/net/greeting.h"
#include "server/common/address.h"

enum { WITHIN_MS = 3000, Z85_KEY_SIZE = 41 };

static const char seeds[] = "tcp://127.0.0.1:1";

/* The outcome is TIMEOUT if the list lacks the user. */
static int find_user(struct life *l, const char *name, enum sherd_outcome *outcome)
{
    struct sherd_user_list list = {0};
    int rc = sherd_user_list_update(l->client, &list, outcome);
    struct sherd_roster roster = {list.users, list.count};

    if (rc == 0 && *outcome == SHERD_OK && !sherd_roster_find(&roster, name))
        *outcome = SHERD_TIMEOUT;
    sherd_roster_fini(&roster);
    return rc;
}

/* Each attempt adds another user, because one that failed may have stored its own. */
static int add_user(struct life *l, enum sherd_outcome *outcome)
{
    static unsigned attempts;
    struct sherd_user user = {.role = SHERD_ROLE_READER, .password_hash = {1}};
    struct sherd_client *admin = NULL;
    bool is_behind[NODES];
    int rc = life_open_admin(l, &admin);

    if (rc < 0) return rc;
    snprintf(user.name, sizeof(user.name), "user-%u", attempts++);
    rc = sherd_user_store(admin, &user, outcome);
    sherd_close(admin);
    if (rc < 0 || *outcome != SHERD_OK) return rc;
    rc = sherd_user_await(l->client, &user, WITHIN_MS, is_behind, NODES);
    return rc < 0 ? rc : find_user(l, user.name, outcome);
}

static int write_credential(const char *path)
{
    char public_key[Z85_KEY_SIZE], secret_key[Z85_KEY_SIZE];
    int fd, written;

    if (zmq_curve_keypair(public_key, secret_key) < 0) return -errno;
    fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    if (fd < 0) return -errno;
    written = dprintf(fd,
                      "metadata\n user = ann\n cluster-key = \"%s\"\n seeds = \"%s\"\n"
                      " users = AAAA\ncurve\n public-key = \"%s\"\n secret-key = \"%s\"\n",
                      public_key, seeds, public_key, secret_key);
    close(fd);
    return written < 0 ? -EIO : 0;
}

static int read_credential(struct life *l)
{
    char path[NODES_PATH_SIZE + 16], error[256] = "";
    struct sherd_credential credential;
    int rc;

    snprintf(path, sizeof(path), "%s/ann.key", l->dir);
    rc = write_credential(path);
    if (rc < 0) return rc;
    rc = sherd_credential_load(path, &credential, error, sizeof(error));
    if (rc < 0) {
        if (!strstr(error, "memory")) life_fail(l, "the credential is refused with: %s", error);
        return rc;
    }
    if (!credential.seeds || strcmp(credential.seeds, seeds) != 0 || credential.users_size != 3)
        life_fail(l, "a part of the credential is missing");
    sherd_credential_fini(&credential);
    return 0;
}

/* sherd_greeting_ask() names no cause. Only a lack of memory keeps it from this listener. */
static int ask_for_greeting(void)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t size = sizeof(address);
    int listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0), rc = -EIO;

    if (listener < 0) return -errno;
    if (bind(listener, (struct sockaddr *)&address, size) == 0 && listen(listener, 1) == 0 &&
        getsockname(listener, (struct sockaddr *)&address, &size) == 0) {
        char endpoint[32];

        snprintf(endpoint, sizeof(endpoint), "tcp://127.0.0.1:%u", ntohs(address.sin_port));
        int fd = sherd_greeting_ask(endpoint);

        rc = fd < 0 ? -ENOMEM : close(fd);
    }
    close(listener);
    return rc;
}

static int merge_roster(size_t count)
{
    struct sherd_user user = {.name = "ann", .role = SHERD_ROLE_READER, .password_hash = {1}};
    struct sherd_roster roster = {0};
    void *encoded = NULL;
    size_t size = 0;
    int rc = sherd_roster_encode(&user, count, &encoded, &size);

    if (rc == 0) rc = sherd_roster_merge(&roster, (struct sherd_bytes){encoded, size});
    if (rc >= 0 && roster.count != count) rc = -EIO;
    sherd_roster_fini(&roster);
    free(encoded);
    return rc < 0 ? rc : 0;
}

static void expect_success(struct life *l, const char *what, int rc)
{
    if (!life_note(l, rc, SHERD_OK)) life_fail(l, "%s fails although there is memory", what);
}

void life_users(struct life *l)
{
    life_until_done(l, "a new user", add_user);
    expect_success(l, "reading a credential", read_credential(l));
    expect_success(l, "merging an empty roster", merge_roster(0));
    expect_success(l, "merging a roster", merge_roster(1));
    expect_success(l, "checking an address", sherd_address_check_loopback(seeds));
    expect_success(l, "asking for a greeting", ask_for_greeting());
}
