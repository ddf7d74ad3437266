/* usage.h - what a client has done in one namespace, and the body of the USAGE request that tells
 * a node of it (docs/formats.md).
 *
 * A node sees requests for shards, and only a client knows the outcome and the latency of a whole
 * operation. Each client therefore reports its increments to one node, and the sums over all nodes
 * are those of the cluster. */
#ifndef SHERD_COORD_WIRE_USAGE_H
#define SHERD_COORD_WIRE_USAGE_H

#include <sherd/base.h>

/* X(enumerator, name). The numbers are wire format, and begin with those of enum sherd_op_kind. */
#define SHERD_USAGE_KIND_MAP(X)   \
    X(GET, "get")                 \
    X(LOOK, "stat")               \
    X(EXPLAIN, "explain")         \
    X(SET, "set")                 \
    X(DELETE, "delete")           \
    X(CAS, "cas")                 \
    X(ADD, "add")                 \
    X(REPLACE, "replace")         \
    X(INCREMENT, "increment")     \
    X(APPEND, "append")           \
    X(REMOVE, "remove")           \
    X(TOUCH, "touch")             \
    X(PREPEND, "prepend")         \
    X(TAKE, "take")               \
    X(TRANSACTION, "transaction") \
    X(SCAN, "scan")               \
    X(UPLOAD, "upload")           \
    X(DOWNLOAD, "download")

enum sherd_usage_kind {
#define X(enumerator, name) SHERD_USAGE_##enumerator,
    SHERD_USAGE_KIND_MAP(X)
#undef X
        SHERD_USAGE_KINDS
};

enum {
    SHERD_LATENCY_BOUNDS = 17,
    SHERD_LATENCY_BUCKETS = SHERD_LATENCY_BOUNDS + 1, /* the last is for everything above */
    SHERD_USAGE_SOURCES = 4,                          /* those of enum sherd_read_source */
    SHERD_USAGE_SAMPLES_MAX = 32,
    SHERD_USAGE_KEY_BYTES_MAX = 250, /* a longer key is sampled as its beginning */
    SHERD_USAGE_BYTES_MAX = 16 << 10,
};

/* The highest latency in each bucket. */
extern const uint32_t sherd_latency_bounds_us[SHERD_LATENCY_BOUNDS];

/* The operations of one kind. Each is in one outcome and in one bucket. */
struct sherd_tally {
    uint64_t latency_us_sum;
    uint64_t outcomes[SHERD_OUTCOME_COUNT];
    uint64_t buckets[SHERD_LATENCY_BUCKETS];
};

/* A key as it is within its namespace. */
struct sherd_sampled_key {
    uint8_t size;
    uint8_t bytes[SHERD_USAGE_KEY_BYTES_MAX];
};

struct sherd_usage {
    struct sherd_tally tallies[SHERD_USAGE_KINDS];
    uint64_t reads[SHERD_USAGE_SOURCES]; /* the gets, by how they were answered */
    uint64_t key_uses;                   /* how often a key was used */
    struct sherd_sampled_key samples[SHERD_USAGE_SAMPLES_MAX]; /* drawn uniformly from those uses */
};

static inline unsigned sherd_usage_sample_count(const struct sherd_usage *u)
{
    return u->key_uses < SHERD_USAGE_SAMPLES_MAX ? (unsigned)u->key_uses : SHERD_USAGE_SAMPLES_MAX;
}

const char *sherd_usage_kind_name(enum sherd_usage_kind kind);

void sherd_tally_count(struct sherd_tally *t, enum sherd_outcome outcome, uint64_t latency_us);

/* Each figure stops at INT64_MAX, which JSON still holds. */
void sherd_usage_add_reads(uint64_t sums[SHERD_USAGE_SOURCES], const struct sherd_usage *more);
void sherd_tally_add(struct sherd_tally *t, const struct sherd_tally *more);

uint64_t sherd_tally_total(const struct sherd_tally *t);

/* Returns the size of the body. `ns` is the namespace's number. */
size_t sherd_usage_encode(const struct sherd_usage *u, uint16_t ns,
                          uint8_t out[SHERD_USAGE_BYTES_MAX]);

/* Takes only what sherd_usage_encode() can have made. Returns 0 or -EBADMSG. */
int sherd_usage_decode(struct sherd_bytes body, struct sherd_usage *out, uint16_t *ns);

#endif
