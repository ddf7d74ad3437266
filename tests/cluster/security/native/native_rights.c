/* native_rights.c - sends every kind of request to a node and to the keeper, as every kind of user.
 *
 * Usage: native_rights CLUSTER_FOLDER NODE_ENDPOINT KEEPER_ENDPOINT. native_rights.sh prepares the
 * cluster: the namespaces `red` and `blue`, the key "blue-secret" in `blue`, and the users below.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <cmocka.h>
#include <jansson.h>
#include <sherd/ecc.h>

#include "client/access/credential.h"
#include "client/access/roster.h"
#include "client/base/clock.h"
#include "coord/base/client_id.h"
#include "coord/map/decision.h"
#include "coord/wire/origin.h"
#include "coord/wire/raft.h"
#include "coord/wire/usage.h"
#include "server/common/map_new.h"
#include "tests/cluster/security/native/caller.h"

#define LEN(array)    (sizeof(array) / sizeof((array)[0]))
#define TEXT(literal) ((struct sherd_bytes){literal, sizeof(literal) - 1})

enum { NODE = 1 }; /* that is asked; the keeper is on another */
enum port { TO_NODE, TO_KEEPER, PORTS };
enum who { READER, WRITER, GATEWAY, ADMIN, SERVER, RED_READER, RED_WRITER, BLUE_WRITER, LEAVER };

static struct user {
    const char *name;
    enum sherd_role role;
    bool has_red;
    struct sherd_keys keys;
    struct caller to[PORTS];
} users[] = {
    [READER] = {.name = "reader",      .role = SHERD_ROLE_READER,  .has_red = true },
    [WRITER] = {.name = "writer",      .role = SHERD_ROLE_WRITER,  .has_red = true },
    [GATEWAY] = {.name = "gateway",     .role = SHERD_ROLE_GATEWAY, .has_red = true },
    [ADMIN] = {.name = "admin",       .role = SHERD_ROLE_ADMIN,   .has_red = true },
    [SERVER] = {.name = "node-2",      .role = SHERD_ROLE_NODE,    .has_red = true },
    [RED_READER] = {.name = "red-reader",  .role = SHERD_ROLE_READER,  .has_red = true },
    [RED_WRITER] = {.name = "red-writer",  .role = SHERD_ROLE_WRITER,  .has_red = true },
    [BLUE_WRITER] = {.name = "blue-writer", .role = SHERD_ROLE_WRITER,  .has_red = false},
    [LEAVER] = {.name = "leaver",      .role = SHERD_ROLE_ADMIN,   .has_red = true },
};

/* Each request that is `in_red` names a key, a partition or a prefix of that namespace. */
static const struct row {
    uint8_t kind, what, flags;
    uint8_t least; /* enum sherd_role */
    bool in_red;
} rows[] = {
    {SHERD_PING,         0,                    0,                SHERD_ROLE_READER, false},
    {SHERD_GET_MAP,      0,                    0,                SHERD_ROLE_READER, false},
    {SHERD_FIND_KEEPER,  0,                    0,                SHERD_ROLE_READER, false},
    {SHERD_STATS,        0,                    0,                SHERD_ROLE_READER, false},
    {SHERD_CONTEXT,      0,                    0,                SHERD_ROLE_READER, false},
    {SHERD_GET_USERS,    0,                    0,                SHERD_ROLE_READER, false},
    {SHERD_RESERVE,      0,                    0,                SHERD_ROLE_READER, false},
    {SHERD_USAGE,        0,                    0,                SHERD_ROLE_READER, false},
    {SHERD_ACCOUNT,      0,                    0,                SHERD_ROLE_READER, false},
    {SHERD_READ,         0,                    0,                SHERD_ROLE_READER, true },
    {SHERD_RAFT,         0,                    0,                SHERD_ROLE_READER, true },
    {SHERD_READ,         0,                    SHERD_WITH_SHARD, SHERD_ROLE_READER, true },
    {SHERD_LEASE,        0,                    0,                SHERD_ROLE_READER, true },
    {SHERD_SETTLE,       0,                    0,                SHERD_ROLE_READER, true },
    {SHERD_LIST,         SHERD_LIST_KEYS,      0,                SHERD_ROLE_READER, true },
    {SHERD_LIST,         SHERD_LIST_LOCKED,    0,                SHERD_ROLE_READER, true },
    {SHERD_LIST,         SHERD_LIST_CHANGES,   0,                SHERD_ROLE_READER, true },
    {SHERD_LIST_ORDERED, 0,                    0,                SHERD_ROLE_READER, true },
    {SHERD_PREPARE,      0,                    0,                SHERD_ROLE_WRITER, true },
    {SHERD_PROMISE,      0,                    0,                SHERD_ROLE_WRITER, true },
    {SHERD_COMMIT,       0,                    0,                SHERD_ROLE_WRITER, true },
    {SHERD_UPLOADED,     0,                    0,                SHERD_ROLE_WRITER, true },
    {SHERD_ABORT,        0,                    0,                SHERD_ROLE_WRITER, true },
    {SHERD_RECALL,       0,                    0,                SHERD_ROLE_WRITER, true },
    {SHERD_QUEUE,        0,                    0,                SHERD_ROLE_WRITER, true },
    {SHERD_ORIGIN,       SHERD_ORIGIN_FETCH,   0,                SHERD_ROLE_READER, true },
    {SHERD_ORIGIN,       SHERD_ORIGIN_REFRESH, 0,                SHERD_ROLE_WRITER, true },
    {SHERD_ORIGIN,       SHERD_ORIGIN_WRITE,   0,                SHERD_ROLE_WRITER, true },
    {SHERD_RAFT,         SHERD_RAFT_STAT,      0,                SHERD_ROLE_READER, true },
    {SHERD_RAFT,         SHERD_RAFT_LIST,      0,                SHERD_ROLE_READER, true },
    {SHERD_RAFT,         SHERD_RAFT_PUT,       0,                SHERD_ROLE_WRITER, true },
    {SHERD_RAFT,         SHERD_RAFT_DELETE,    0,                SHERD_ROLE_WRITER, true },
    {SHERD_RECOVER,      0,                    0,                SHERD_ROLE_ADMIN,  false},
    {SHERD_ACCEPT_LOSS,  0,                    0,                SHERD_ROLE_ADMIN,  false},
    {SHERD_NAMESPACE,    0,                    0,                SHERD_ROLE_ADMIN,  false},
    {SHERD_CONFIGURE,    0,                    0,                SHERD_ROLE_ADMIN,  false},
    {SHERD_MIGRATE,      0,                    0,                SHERD_ROLE_ADMIN,  false},
    {SHERD_POOL,         0,                    0,                SHERD_ROLE_ADMIN,  false},
    {SHERD_NODE,         0,                    0,                SHERD_ROLE_ADMIN,  false},
    {SHERD_REBALANCE,    0,                    0,                SHERD_ROLE_ADMIN,  false},
    {SHERD_PAUSE,        0,                    0,                SHERD_ROLE_ADMIN,  false},
    {SHERD_MIRROR,       0,                    0,                SHERD_ROLE_NODE,   true },
    {SHERD_METER,        0,                    0,                SHERD_ROLE_NODE,   true },
    {SHERD_SET_USER,     0,                    0,                SHERD_ROLE_ADMIN,  false},
    {SHERD_CONFIRM,      0,                    0,                SHERD_ROLE_NODE,   true },
    {SHERD_FORGET,       0,                    0,                SHERD_ROLE_NODE,   true },
    {SHERD_INSERT,       0,                    0,                SHERD_ROLE_NODE,   true },
    {SHERD_SHED,         0,                    0,                SHERD_ROLE_NODE,   true },
    {SHERD_DISCARD,      0,                    0,                SHERD_ROLE_NODE,   true },
    {SHERD_SEAL,         0,                    0,                SHERD_ROLE_NODE,   false},
    {SHERD_LIVE,         0,                    0,                SHERD_ROLE_NODE,   false},
    {SHERD_HEARTBEAT,    0,                    0,                SHERD_ROLE_NODE,   false},
    {SHERD_STARTING,     0,                    0,                SHERD_ROLE_NODE,   false},
    {SHERD_LIST,         SHERD_LIST_KEYS,      SHERD_SALVAGING,  SHERD_ROLE_NODE,   true },
    {SHERD_LIST,         SHERD_LIST_LOCKED,    SHERD_SALVAGING,  SHERD_ROLE_NODE,   true },
    {SHERD_LIST,         SHERD_LIST_DIGEST,    0,                SHERD_ROLE_NODE,   true },
    {SHERD_LIST,         SHERD_LIST_UNDECIDED, 0,                SHERD_ROLE_NODE,   false},
    {SHERD_LIST,         SHERD_LIST_ASKED,     0,                SHERD_ROLE_NODE,   false},
    {SHERD_LIST,         SHERD_LIST_REPAIR,    0,                SHERD_ROLE_NODE,   false},
    {SHERD_LIST,         SHERD_LIST_DEAD,      0,                SHERD_ROLE_NODE,   false},
    {SHERD_LIST,         SHERD_LIST_LEFTOVERS, 0,                SHERD_ROLE_NODE,   false},
    {SHERD_LIST,         SHERD_LIST_EVICT,     0,                SHERD_ROLE_NODE,   false},
    {SHERD_LIST,         SHERD_LIST_UPLOADS,   0,                SHERD_ROLE_NODE,   false},
    {SHERD_LIST,         SHERD_LIST_SHED,      0,                SHERD_ROLE_NODE,   false},
};

static const char *folder, *endpoints[PORTS];
static void *zmq_context;
static struct sherd_map *map;

/* ---- requests ---- */

static struct sherd_answer ask(enum who who, struct sherd_request r)
{
    return caller_ask(&users[who].to[TO_NODE], r);
}

/* It is valid until the next call. */
static struct sherd_bytes key_in(const char *ns, struct sherd_bytes within)
{
    static uint8_t key[SHERD_KEY_BYTES_MAX];
    char name[SHERD_NAMESPACE_BYTES_MAX] = "";

    snprintf(name, sizeof(name), "%s", ns);
    return (struct sherd_bytes){
        key, sherd_key_in(sherd_namespaces_named(&map->namespaces, name)->id, within, key)};
}

/* A request that the node takes for current. As a PREPARE it stores a tombstone. */
static struct sherd_request request_for(uint8_t kind, struct sherd_bytes key)
{
    uint16_t index =
        sherd_map_partition_of(map, key, sherd_hash_key(map->cluster, key.data, key.size));
    const struct sherd_partition *p = &map->partitions[index];
    struct sherd_ballot ballot = {sherd_clock_wall_ms_now() << 16, 1, p->epoch};

    return (struct sherd_request){.kind = kind,
                                  .slot = (uint8_t)sherd_partition_slot_of(p, NODE),
                                  .epoch = p->epoch,
                                  .partition = index,
                                  .key = key,
                                  .ballot = ballot,
                                  .version = ballot,
                                  .meta.flags = SHERD_META_TOMBSTONE};
}

/* A listing of the key's partition, from its start. */
static struct sherd_request listing_for(uint8_t what, struct sherd_bytes key)
{
    struct sherd_request r = request_for(SHERD_LIST, key);

    r.what = what;
    r.key.size = 0;
    return r;
}

/* Where it is permitted it has no effect, because its ballot, body or cluster is not valid. */
static struct sherd_request request_of(const struct row *row)
{
    struct sherd_bytes key = key_in("red", TEXT("key"));
    struct sherd_request r =
        row->kind == SHERD_LIST ? listing_for(row->what, key) : request_for(row->kind, key);

    r.flags = row->flags;
    r.ballot.epoch = ++r.version.epoch;
    if (row->kind == SHERD_LIST) r.body = key;
    if (row->kind == SHERD_RAFT || row->kind == SHERD_ORIGIN)
        r.body = (struct sherd_bytes){&row->what, 1}; /* the operation */
    return r;
}

static bool mentions(struct sherd_answer a, struct sherd_bytes text)
{
    return a.body.size > 0 && memmem(a.body.data, a.body.size, text.data, text.size) != NULL;
}

/* The caller releases it. */
static json_t *stats_of(enum port port)
{
    struct sherd_answer a =
        caller_ask(&users[RED_READER].to[port], (struct sherd_request){.kind = SHERD_STATS});

    assert_int_equal(a.kind, SHERD_STATS_ARE);
    return json_loadb(a.body.data, a.body.size, 0, NULL);
}

static json_int_t count_denials(enum port port)
{
    json_t *stats = stats_of(port), *counters = json_object_get(stats, "counters");
    json_int_t count = json_integer_value(json_object_get(
        port == TO_NODE ? json_object_get(counters, "refused") : counters, "denied"));

    assert_true(json_is_true(json_object_get(stats, "secure")));
    json_decref(stats);
    return count;
}

/* ---- the table ---- */

static bool has_row(unsigned kind, unsigned what)
{
    for (const struct row *row = rows; row < rows + LEN(rows); row++)
        if (row->kind == kind && row->what == what) return true;
    return false;
}

/* Whether the wire format has this request: the probe has zeros for all fields, and is tried
 * with and without a key. */
static bool is_on_the_wire(unsigned kind, unsigned what)
{
    enum { MASK_AT = 2, KEY_SIZE_BIT = 64, WHAT_AT = 5, FIELDS_MAX = 64 };
    const struct sherd_envelope e = {.type = SHERD_REQUESTS, .count = 1};
    uint8_t bytes[SHERD_ENVELOPE_BYTES + FIELDS_MAX] = {0}, *record = bytes + SHERD_ENVELOPE_BYTES;
    struct sherd_writer_buffer out = {bytes, 0, sizeof(bytes)};
    const struct sherd_bytes frame = {bytes, sizeof(bytes)};
    struct sherd_wire_reader in;
    struct sherd_envelope read;
    struct sherd_request r;

    assert_int_equal(sherd_wire_put_envelope(&out, &e), 0);
    record[0] = (uint8_t)kind;
    record[WHAT_AT] = (uint8_t)what;
    assert_int_equal(sherd_wire_open(&in, &frame, 1, &read), 0);
    if (sherd_wire_next_request(&in, &r) == 0) return true;
    if (kind == SHERD_LIST) return false;

    record[MASK_AT] = KEY_SIZE_BIT;
    record[MASK_AT + 1] = 2; /* the key is one byte longer than none */
    assert_int_equal(sherd_wire_open(&in, &frame, 1, &read), 0);
    return sherd_wire_next_request(&in, &r) == 0;
}

static void every_request_has_a_row(void **state)
{
    (void)state;
    for (unsigned i = 0; i <= UINT8_MAX; i++) {
        /* The higher kinds can all be read, and none is served on a port. */
        if (i < SHERD_KEY_KINDS && is_on_the_wire(i, 0) != has_row(i, 0))
            fail_msg("the table is wrong for kind %u", i);
        if (is_on_the_wire(SHERD_LIST, i) != has_row(SHERD_LIST, i))
            fail_msg("the table is wrong for LIST %u", i);
    }
}

/* Returns how many requests were denied. */
static json_int_t try_all_rows(struct user *user, enum port port)
{
    json_int_t denials = 0;

    for (const struct row *row = rows; row < rows + LEN(rows); row++) {
        bool may = user->role >= row->least && (user->has_red || !row->in_red);
        struct sherd_answer a = caller_ask(&user->to[port], request_of(row));

        if (is_denial(a) == may || (may && port == TO_NODE && a.kind == SHERD_STALE))
            fail_msg("%s, port %d, row %td: answer %u, reason %u", user->name, port, row - rows,
                     a.kind, a.reason);
        denials += !may;
    }
    return denials;
}

static void each_role_has_its_rights_and_denials_are_counted(void **state)
{
    (void)state;
    for (enum port port = 0; port < PORTS; port++) {
        json_int_t expected = count_denials(port);

        for (struct user *user = users; user < users + LEN(users); user++)
            expected += try_all_rows(user, port);
        assert_int_equal(count_denials(port), expected);
    }
}

static void expect_shut_out(const struct sherd_keys *keys)
{
    for (enum port port = 0; port < PORTS; port++) {
        struct caller c;

        caller_open(&c, zmq_context, endpoints[port], keys);
        for (const struct row *row = rows; row < rows + LEN(rows); row++)
            caller_send(&c, request_of(row));
        assert_false(caller_is_admitted(&c));
        assert_int_equal(zmq_msg_recv(&c.frame, c.socket, ZMQ_DONTWAIT), -1);
        caller_close(&c);
    }
}

static void nobody_gets_in_without_a_known_key(void **state)
{
    struct sherd_keys unknown = users[ADMIN].keys;
    char public_text[41], secret_text[41];

    (void)state;
    expect_shut_out(NULL);
    assert_int_equal(zmq_curve_keypair(public_text, secret_text), 0);
    zmq_z85_decode(unknown.public_key, public_text);
    zmq_z85_decode(unknown.secret_key, secret_text);
    expect_shut_out(&unknown);
}

/* ---- keys ---- */

static void a_denied_write_stores_nothing(void **state)
{
    struct sherd_bytes key = key_in("red", TEXT("untouched"));

    (void)state;
    assert_true(is_denial(ask(RED_READER, request_for(SHERD_PREPARE, key))));
    assert_true(is_denial(ask(BLUE_WRITER, request_for(SHERD_PREPARE, key))));
    assert_int_equal(ask(ADMIN, request_for(SHERD_READ, key)).entry_count, 0);
    assert_int_equal(ask(RED_WRITER, request_for(SHERD_PREPARE, key)).kind, SHERD_ACK);
    assert_int_equal(ask(ADMIN, request_for(SHERD_READ, key)).entry_count, 1);
}

#define CHUNK "\0\1stamp...client..indx"

static void a_key_hides_no_other_key(void **state)
{
    const struct {
        const char *ns;
        struct sherd_bytes within;
        bool may;
    } cases[] = {
        {"red",     TEXT(CHUNK "key"),                  true },
        {"red",     TEXT(""),                           false},
        {"red",     TEXT("\0\2\2\0key"),                false},
        {"red",     TEXT("\0\3clock...client.."),       false},
        {"red",     TEXT(CHUNK "\0\2\2\0key"),          false},
        {"default", TEXT(CHUNK "\0\2\2\0key"),          false},
        {"default", TEXT(CHUNK "\0\3clock...client.."), false},
        {"default", TEXT("\0\2\0\0key"),                false},
        {"default", TEXT("\0\11key"),                   false},
    };

    (void)state;
    for (size_t i = 0; i < LEN(cases); i++) {
        struct sherd_request r = request_for(SHERD_READ, key_in(cases[i].ns, cases[i].within));

        if (is_denial(ask(WRITER, r)) == cases[i].may) fail_msg("case %zu", i);
        assert_true(is_denial(ask(BLUE_WRITER, r)));
    }
}

/* The namespace may be the user's own, and newer than the node's map. */
static void an_unknown_namespace_is_stale(void **state)
{
    const struct sherd_request r = {.kind = SHERD_READ, .key = TEXT("\0\2\77\77key")};

    (void)state;
    assert_int_equal(ask(RED_READER, r).kind, SHERD_STALE);
}

static void a_decision_record_is_its_owners(void **state)
{
    struct sherd_ballot id = {
        .clock = sherd_clock_wall_ms_now() << 16,
        .client = sherd_client_id_make(users[RED_WRITER].keys.public_key, UINT64_MAX)};
    uint8_t name[SHERD_DECISION_KEY_BYTES];
    struct sherd_bytes key = sherd_decision_key(id, name);
    struct sherd_request shards = request_for(SHERD_READ, key);

    (void)state;
    shards.flags = SHERD_WITH_SHARD;
    assert_int_equal(ask(RED_WRITER, request_for(SHERD_PREPARE, key)).kind, SHERD_ACK);
    for (enum who who = 0; who < LEN(users); who++) {
        static const uint8_t writes[] = {SHERD_PREPARE, SHERD_PROMISE, SHERD_COMMIT, SHERD_ABORT};
        bool may = users[who].role >= SHERD_ROLE_WRITER && who != BLUE_WRITER;

        assert_int_not_equal(ask(who, request_for(SHERD_READ, key)).entry_count, 0);
        assert_int_equal(is_denial(ask(who, shards)), !may);
        assert_int_equal(mentions(ask(who, listing_for(SHERD_LIST_KEYS, key)), key),
                         users[who].role >= SHERD_ROLE_ADMIN);
        for (size_t i = 0; i < LEN(writes); i++) {
            struct sherd_request r = request_for(writes[i], key);

            r.ballot.epoch++; /* so that it changes nothing */
            assert_int_equal(is_denial(ask(who, r)), !may);
        }
    }
}

static void store_tombstone(struct sherd_bytes key)
{
    struct sherd_request r = request_for(SHERD_PREPARE, key);

    assert_int_equal(ask(ADMIN, r).kind, SHERD_ACK);
    r.kind = SHERD_COMMIT;
    assert_false(is_denial(ask(ADMIN, r)));
}

static void changes_show_nothing_foreign(void **state)
{
    struct sherd_request r = {.kind = SHERD_LIST, .what = SHERD_LIST_CHANGES};
    struct sherd_bytes_reader head = sherd_bytes_read(ask(ADMIN, r).body);
    uint8_t name[SHERD_DECISION_KEY_BYTES];
    struct sherd_bytes decision = sherd_decision_key((struct sherd_ballot){7, 7, 0}, name);

    (void)state;
    r.since = sherd_bytes_take_u64(&head);
    store_tombstone(key_in("red", TEXT("red-change")));
    store_tombstone(key_in("blue", TEXT("blue-change")));
    store_tombstone(decision);

    r.body = TEXT("\0"); /* begins the keys of all namespaces, and the decision records */
    assert_true(mentions(ask(ADMIN, r), decision));
    assert_true(mentions(ask(READER, r), TEXT("blue-change")));
    assert_false(mentions(ask(READER, r), decision));
    assert_true(is_denial(ask(RED_READER, r)));
    r.body = key_in("red", TEXT(""));
    assert_true(mentions(ask(RED_READER, r), TEXT("red-change")));
    assert_false(mentions(ask(RED_READER, r), TEXT("blue-change")));
}

static void statistics_show_nothing_foreign(void **state)
{
    const struct sherd_request stats = {.kind = SHERD_STATS};
    struct sherd_request suspect = request_for(SHERD_READ, key_in("blue", TEXT("blue-secret")));

    (void)state;
    suspect.flags = SHERD_SUSPECT; /* the node then names the key in its statistics */
    assert_int_equal(ask(BLUE_WRITER, suspect).entry_count, 1);
    for (enum who who = 0; who < LEN(users); who++) {
        assert_int_equal(mentions(ask(who, stats), TEXT("blue-secret")),
                         who != RED_READER && who != RED_WRITER);
        assert_false(mentions(caller_ask(&users[who].to[TO_KEEPER], stats), TEXT("blue")));
    }
}

static void a_user_reports_and_sees_only_its_own_namespaces(void **state)
{
    const struct sherd_request stats = {.kind = SHERD_STATS};
    struct sherd_usage usage = {.key_uses = 1, .samples = {{8, "blue-hot"}}};
    struct sherd_request report = {.kind = SHERD_USAGE};
    uint16_t blue = sherd_key_namespace(key_in("blue", TEXT("key")));
    uint8_t body[SHERD_USAGE_BYTES_MAX];

    (void)state;
    sherd_tally_count(&usage.tallies[SHERD_USAGE_PREPEND], SHERD_OK, 100);
    report.body = (struct sherd_bytes){body, sherd_usage_encode(&usage, blue, body)};
    ask(RED_WRITER, report);
    assert_false(mentions(ask(ADMIN, stats), TEXT("prepend")));
    assert_false(mentions(ask(ADMIN, stats), TEXT("blue-hot")));
    assert_int_equal(ask(BLUE_WRITER, report).kind, SHERD_ACK);
    for (enum who who = 0; who < LEN(users); who++) {
        bool has_blue = who != RED_READER && who != RED_WRITER;

        assert_int_equal(mentions(ask(who, stats), TEXT("prepend")), has_blue);
        assert_int_equal(mentions(ask(who, stats), TEXT("blue-hot")), has_blue);
    }
    report.body.size--;
    assert_int_equal(ask(BLUE_WRITER, report).reason, SHERD_REASON_BAD);
}

/* ---- sessions and users ---- */

static void a_session_is_its_users(void **state)
{
    const struct sherd_request ping = {.kind = SHERD_PING};
    struct sherd_envelope *thief = &users[READER].to[TO_NODE].envelope, own = *thief;

    (void)state;
    thief->session = users[WRITER].to[TO_NODE].envelope.session;
    thief->number = UINT64_MAX - 1;
    assert_int_equal(ask(READER, ping).reason, SHERD_REASON_SESSION);
    *thief = own;
    assert_int_equal(ask(WRITER, ping).kind, SHERD_PONG);
}

static void expect_no_say_in_the_clock(enum who who)
{
    const struct sherd_request ping = {.kind = SHERD_PING};
    uint64_t ahead = (sherd_clock_wall_ms_now() + 50000) << 16;

    for (enum port port = 0; port < PORTS; port++) {
        users[who].to[port].envelope.clock = ahead;
        caller_ask(&users[who].to[port], ping);
        users[who].to[port].envelope.clock = 0;
        caller_ask(&users[ADMIN].to[port], ping);
        assert_true(users[ADMIN].to[port].answered.clock < ahead);
    }
}

static void a_reader_moves_no_clock(void **state)
{
    (void)state;
    expect_no_say_in_the_clock(READER);
}

static struct sherd_roster roster_for(enum who who, enum port port)
{
    struct sherd_answer a =
        caller_ask(&users[who].to[port], (struct sherd_request){.kind = SHERD_GET_USERS});
    struct sherd_roster roster = {0};

    assert_int_equal(sherd_roster_merge(&roster, a.body), 1);
    return roster;
}

static void only_gateways_and_above_see_other_users(void **state)
{
    (void)state;
    for (enum who who = 0; who < LEN(users); who++) {
        for (enum port port = 0; port < PORTS; port++) {
            struct sherd_roster roster = roster_for(who, port);

            assert_non_null(sherd_roster_find(&roster, users[who].name));
            assert_int_equal(roster.count > 1, users[who].role >= SHERD_ROLE_GATEWAY);
            sherd_roster_fini(&roster);
        }
    }
}

/* Gives a role to a user, who is created if need be. Returns the reason of a refusal. */
static enum sherd_reason set_role(enum who by, const char *name, enum sherd_role role)
{
    struct sherd_roster roster = roster_for(ADMIN, TO_KEEPER);
    const struct sherd_user *known = sherd_roster_find(&roster, name);
    struct sherd_user user = known ? *known : (struct sherd_user){.public_key = {1}};
    struct sherd_request r = {.kind = SHERD_SET_USER};
    void *body = NULL;

    snprintf(user.name, sizeof(user.name), "%s", name);
    user.role = role;
    assert_int_equal(sherd_roster_encode(&user, 1, &body, &r.body.size), 0);
    r.body.data = body;

    struct sherd_answer a = caller_ask(&users[by].to[TO_KEEPER], r);

    free(body);
    sherd_roster_fini(&roster);
    return a.reason;
}

static void only_nodes_make_nodes(void **state)
{
    (void)state;
    assert_int_equal(set_role(ADMIN, "spare", SHERD_ROLE_NODE), SHERD_REASON_DENIED);
    assert_int_equal(set_role(ADMIN, "admin", SHERD_ROLE_NODE), SHERD_REASON_DENIED);
    assert_int_equal(set_role(SERVER, "spare", SHERD_ROLE_NODE), SHERD_REASON_NONE);
    assert_int_equal(set_role(ADMIN, "spare", SHERD_ROLE_NODE), SHERD_REASON_DENIED);
    assert_int_equal(set_role(ADMIN, "spare", SHERD_ROLE_READER), SHERD_REASON_DENIED);
    assert_int_equal(set_role(ADMIN, "spare", SHERD_ROLE_NONE), SHERD_REASON_NONE);
}

static void a_revoked_key_loses_its_connections(void **state)
{
    const struct sherd_request ping = {.kind = SHERD_PING};
    struct caller silent[PORTS];

    (void)state;
    for (enum port port = 0; port < PORTS; port++) {
        caller_open(&silent[port], zmq_context, endpoints[port], &users[LEAVER].keys);
        assert_true(caller_is_admitted(&silent[port]));
    }
    assert_int_equal(set_role(ADMIN, "leaver", SHERD_ROLE_NONE), SHERD_REASON_NONE);
    caller_send(&users[LEAVER].to[TO_KEEPER], ping); /* the keeper knows it at once */
    for (enum port port = 0; port < PORTS; port++) {
        zmq_pollitem_t other = {.socket = users[WRITER].to[port].monitor, .events = ZMQ_POLLIN};

        assert_false(caller_await_close(&users[LEAVER].to[port]));
        assert_false(caller_await_close(&silent[port]));
        caller_close(&silent[port]);
        assert_int_equal(zmq_poll(&other, 1, 0), 0);
    }
    assert_int_equal(ask(WRITER, ping).kind, SHERD_PONG);
    expect_shut_out(&users[LEAVER].keys);
}

/* libzmq sends a message only once it is complete, so this one is merely too large. The server must
 * close the connection before it has all of it. */
static void a_message_is_not_endless(void **state)
{
    static uint8_t frame[1 << 20];

    (void)state;
    for (enum port port = 0; port < PORTS; port++) {
        struct caller c;

        caller_open(&c, zmq_context, endpoints[port], &users[READER].keys);
        assert_true(caller_is_admitted(&c));
        for (size_t sent = 0; sent <= SHERD_MESSAGE_BYTES_MAX; sent += sizeof(frame))
            assert_true(zmq_send_const(c.socket, frame, sizeof(frame), ZMQ_SNDMORE) >= 0);
        assert_int_equal(zmq_send_const(c.socket, frame, 1, 0), 1);
        assert_false(caller_await_close(&c));
        caller_close(&c);
    }
}

static int connect_users(void **state)
{
    (void)state;
    zmq_context = zmq_ctx_new();
    for (struct user *user = users; user < users + LEN(users); user++) {
        struct sherd_credential credential;
        char path[1024], error[512];

        snprintf(path, sizeof(path), "%s/%s.key", folder, user->name);
        if (sherd_credential_load(path, &credential, error, sizeof(error)) < 0)
            fail_msg("%s", error);
        user->keys = credential.keys;
        sherd_credential_fini(&credential);
        for (enum port port = 0; port < PORTS; port++) {
            caller_open(&user->to[port], zmq_context, endpoints[port], &user->keys);
            assert_true(caller_is_admitted(&user->to[port]));
            caller_ask(&user->to[port], (struct sherd_request){.kind = SHERD_PING});
        }
    }
    return sherd_map_new(ask(ADMIN, (struct sherd_request){.kind = SHERD_GET_MAP}).body, &map);
}

static int disconnect_users(void **state)
{
    (void)state;
    for (struct user *user = users; user < users + LEN(users); user++)
        for (enum port port = 0; port < PORTS; port++)
            if (user->to[port].socket) caller_close(&user->to[port]);
    free(map);
    return 0; /* the context stays: a test that fails leaves sockets, for which it would wait */
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_request_has_a_row),
        cmocka_unit_test(a_denied_write_stores_nothing),
        cmocka_unit_test(a_key_hides_no_other_key),
        cmocka_unit_test(an_unknown_namespace_is_stale),
        cmocka_unit_test(a_decision_record_is_its_owners),
        cmocka_unit_test(changes_show_nothing_foreign),
        cmocka_unit_test(statistics_show_nothing_foreign),
        cmocka_unit_test(a_user_reports_and_sees_only_its_own_namespaces),
        cmocka_unit_test(each_role_has_its_rights_and_denials_are_counted),
        cmocka_unit_test(nobody_gets_in_without_a_known_key),
        cmocka_unit_test(a_session_is_its_users),
        cmocka_unit_test(a_reader_moves_no_clock),
        cmocka_unit_test(only_gateways_and_above_see_other_users),
        cmocka_unit_test(only_nodes_make_nodes),
        cmocka_unit_test(a_revoked_key_loses_its_connections),
        cmocka_unit_test(a_message_is_not_endless),
    };

    if (argc != 4) return 2;
    folder = argv[1];
    endpoints[TO_NODE] = argv[2];
    endpoints[TO_KEEPER] = argv[3];
    return cmocka_run_group_tests_name("native_rights", tests, connect_users, disconnect_users);
}
