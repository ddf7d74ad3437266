/* etcd.c - a client of etcd: gRPC on nghttp2. */
#include "bench/baseline/etcd.h"

#include <errno.h>
#include <nghttp2/nghttp2.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "bench/loopback.h"

enum {
    PREFIX = 5,      /* gRPC: not compressed, and the size of the message */
    ROOM_MORE = 512, /* beside the value: the key, and what else an answer says */
    INPUT_SIZE = 64 << 10,
    WINDOW_SIZE = 16 << 20, /* of a connection, and of each request on it */
};

/* Fields of KeyValue, PutRequest, RangeRequest and RangeResponse. */
enum { REQUEST_KEY = 1, REQUEST_VALUE = 2, ANSWER_KVS = 2, KV_VALUE = 5 };

struct request {
    unsigned char *body, *answer; /* each with the prefix of gRPC */
    size_t body_size, sent, answer_size, room;
};

struct bench_etcd {
    struct bench_link link;
    nghttp2_session *session;
    size_t depth, count, open; /* requests: that there may be, that there are, without an answer */
    struct request requests[];
};

const bool bench_etcd_is_built = true;

/* ---- Protocol Buffers ---- */

static size_t put_number(unsigned char *out, size_t number)
{
    size_t size = 0;

    for (; number >= 0x80; number >>= 7)
        out[size++] = (unsigned char)(number | 0x80);
    out[size++] = (unsigned char)number;
    return size;
}

static void put_field(struct request *r, unsigned field, const void *bytes, size_t size)
{
    r->body_size += put_number(r->body + r->body_size, field << 3 | 2);
    r->body_size += put_number(r->body + r->body_size, size);
    memcpy(r->body + r->body_size, bytes, size);
    r->body_size += size;
}

static bool take_number(const unsigned char **at, const unsigned char *end, size_t *number)
{
    *number = 0;
    for (unsigned shift = 0; *at < end && shift < 64; shift += 7) {
        unsigned char byte = *(*at)++;
        *number |= (size_t)(byte & 0x7f) << shift;
        if (byte < 0x80) return true;
    }
    return false;
}

/* The first field of this number, which has bytes: *at and *size become those. */
static bool find_field(const unsigned char **at, size_t *size, unsigned field)
{
    const unsigned char *end = *at + *size;
    size_t tag, number;

    while (take_number(at, end, &tag) && take_number(at, end, &number)) {
        if ((tag & 7) == 0) continue; /* a number, not the size of what follows */
        if ((tag & 7) != 2 || number > (size_t)(end - *at)) return false;
        *size = number;
        if (tag >> 3 == field) return true;
        *at += number;
    }
    return false;
}

/* ---- What nghttp2 asks for and tells ---- */

static ssize_t give_body(nghttp2_session *session, int32_t stream, uint8_t *out, size_t room,
                         uint32_t *flags, nghttp2_data_source *source, void *context)
{
    struct request *r = source->ptr;
    size_t size = r->body_size - r->sent;

    (void)session, (void)stream, (void)context;
    if (size > room) size = room;
    memcpy(out, r->body + r->sent, size);
    r->sent += size;
    if (r->sent == r->body_size) *flags |= NGHTTP2_DATA_FLAG_EOF;
    return (ssize_t)size;
}

static int take_answer(nghttp2_session *session, uint8_t flags, int32_t stream,
                       const uint8_t *bytes, size_t size, void *context)
{
    struct request *r = nghttp2_session_get_stream_user_data(session, stream);

    (void)flags, (void)context;
    if (!r || size > r->room - r->answer_size) return NGHTTP2_ERR_CALLBACK_FAILURE;
    memcpy(r->answer + r->answer_size, bytes, size);
    r->answer_size += size;
    return 0;
}

static int end_request(nghttp2_session *session, int32_t stream, uint32_t error, void *context)
{
    struct bench_etcd *e = context;

    (void)session, (void)stream, (void)error;
    e->open--;
    return 0;
}

/* ---- Requests ---- */

static struct request *begin(struct bench_etcd *e, const struct bench_key *key)
{
    struct request *r = &e->requests[e->count++];

    r->body_size = PREFIX;
    r->sent = r->answer_size = 0;
    put_field(r, REQUEST_KEY, key->text, key->size);
    return r;
}

static size_t size_at(const unsigned char *prefix)
{
    return (size_t)prefix[1] << 24 | (size_t)prefix[2] << 16 | (size_t)prefix[3] << 8 | prefix[4];
}

static nghttp2_nv header(const char *name, const char *value)
{
    return (nghttp2_nv){(uint8_t *)(uintptr_t)name, (uint8_t *)(uintptr_t)value, strlen(name),
                        strlen(value), NGHTTP2_NV_FLAG_NONE};
}

static void end(struct bench_etcd *e, struct request *r, const char *path)
{
    const nghttp2_nv headers[] = {header(":method", "POST"),
                                  header(":scheme", "http"),
                                  header(":path", path),
                                  header(":authority", "127.0.0.1"),
                                  header("content-type", "application/grpc"),
                                  header("te", "trailers")};
    const nghttp2_data_provider body = {{.ptr = r}, give_body};
    size_t size = r->body_size - PREFIX;
    const unsigned char prefix[PREFIX] = {0, (unsigned char)(size >> 24),
                                          (unsigned char)(size >> 16), (unsigned char)(size >> 8),
                                          (unsigned char)size};

    memcpy(r->body, prefix, PREFIX);
    if (nghttp2_submit_request(e->session, NULL, headers, sizeof(headers) / sizeof(headers[0]),
                               &body, r) >= 0)
        e->open++;
}

void bench_etcd_put(struct bench_etcd *e, const struct bench_key *key, const unsigned char *value,
                    size_t size)
{
    struct request *r = begin(e, key);

    put_field(r, REQUEST_VALUE, value, size);
    end(e, r, "/etcdserverpb.KV/Put");
}

void bench_etcd_get(struct bench_etcd *e, const struct bench_key *key)
{
    end(e, begin(e, key), "/etcdserverpb.KV/Range");
}

/* Sends what is due, and waits for more. */
static bool exchange(struct bench_etcd *e)
{
    static unsigned char input[INPUT_SIZE];
    const uint8_t *output;
    ssize_t size;

    while ((size = nghttp2_session_mem_send(e->session, &output)) > 0)
        fwrite(output, 1, (size_t)size, e->link.out);
    if (size < 0 || fflush(e->link.out) != 0) return false;
    size = read(fileno(e->link.in), input, sizeof(input));
    return size > 0 && nghttp2_session_mem_recv(e->session, input, (size_t)size) == size;
}

/* Who is refused gets no message, only a status. */
static bool is_answered(const struct request *r)
{
    return r->answer_size > PREFIX && size_at(r->answer) == r->answer_size - PREFIX;
}

bool bench_etcd_ask(struct bench_etcd *e)
{
    bool good = true;

    while (good && e->open > 0)
        good = exchange(e);
    for (size_t i = 0; i < e->count; i++)
        good &= is_answered(&e->requests[i]);
    e->count = 0;
    return good;
}

const unsigned char *bench_etcd_value(const struct bench_etcd *e, size_t n, size_t *size)
{
    const struct request *r = &e->requests[n];
    const unsigned char *at = r->answer + PREFIX;

    *size = r->answer_size - PREFIX;
    if (!find_field(&at, size, ANSWER_KVS) || !find_field(&at, size, KV_VALUE)) return NULL;
    return at;
}

/* ---- Its life ---- */

static int open_session(struct bench_etcd *e)
{
    const nghttp2_settings_entry settings = {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, WINDOW_SIZE};
    nghttp2_session_callbacks *callbacks = NULL;
    int rc = nghttp2_session_callbacks_new(&callbacks);

    if (rc != 0) return -ENOMEM;
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, take_answer);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, end_request);
    rc = nghttp2_session_client_new(&e->session, callbacks, e);
    nghttp2_session_callbacks_del(callbacks);
    if (rc == 0) rc = nghttp2_submit_settings(e->session, NGHTTP2_FLAG_NONE, &settings, 1);
    if (rc == 0)
        rc = nghttp2_session_set_local_window_size(e->session, NGHTTP2_FLAG_NONE, 0, WINDOW_SIZE);
    return rc == 0 ? 0 : -ENOMEM;
}

int bench_etcd_open(const char *port, size_t depth, size_t size, struct bench_etcd **out)
{
    struct bench_etcd *e = calloc(1, sizeof(*e) + depth * sizeof(e->requests[0]));
    int rc;

    if (!e) return -ENOMEM;
    e->depth = depth;
    rc = bench_link_open(port, size, &e->link);
    if (rc == 0) rc = open_session(e);
    for (size_t i = 0; i < depth && rc == 0; i++) {
        struct request *r = &e->requests[i];
        r->room = size + ROOM_MORE;
        r->body = malloc(r->room);
        r->answer = malloc(r->room);
        if (!r->body || !r->answer) rc = -ENOMEM;
    }
    if (rc == 0)
        *out = e;
    else
        bench_etcd_close(e);
    return rc;
}

void bench_etcd_close(struct bench_etcd *e)
{
    if (!e) return;
    for (size_t i = 0; i < e->depth; i++) {
        free(e->requests[i].body);
        free(e->requests[i].answer);
    }
    nghttp2_session_del(e->session);
    bench_link_close(&e->link);
    free(e);
}
