/* mirror.h - the bodies of MIRROR, with which the target of a planned move copies the records of a
 * slot from its holder (PROTOCOL 7.15).
 *
 * The unit of copying is all that a node has under one key hash. The target lists what it has in a
 * range of hashes, the holder answers with a page of what differs, and the target stores that page.
 * Later pages bring what has changed at the holder since. Decoding trusts nothing, and its views
 * point into the body. */
#ifndef SHERD_COORD_WIRE_MIRROR_H
#define SHERD_COORD_WIRE_MIRROR_H

#include "coord/wire/wire.h"

/* The numbers are wire format. The comments give the request's payload, and the answer's body. */
enum sherd_mirror_step {
    SHERD_MIRROR_SUMMARIZE = 1, /* to the target: nothing; a summary from `from` on */
    SHERD_MIRROR_COMPARE = 2,   /* to the holder: that summary; a page. Hash 0 begins a run */
    SHERD_MIRROR_CHANGES = 3,   /* to the holder: nothing; a page */
    SHERD_MIRROR_STORE = 4,     /* to the target: a page; nothing */
};

enum {
    SHERD_MIRROR_REQUEST_BYTES = 25, /* before the payload */
    SHERD_MIRROR_PAGE_BYTES = 72,    /* before the items */
    SHERD_MIRROR_DIGEST_BYTES = 16,
    SHERD_MIRROR_DIGESTS_MAX = 960, /* of a summary: its request needs no credit */
    SHERD_MIRROR_SUMMARY_BYTES_MAX = 8 + SHERD_MIRROR_DIGESTS_MAX * SHERD_MIRROR_DIGEST_BYTES,
};

struct sherd_mirror_request {
    uint8_t step;         /* enum sherd_mirror_step */
    uint32_t incarnation; /* of the move */
    uint64_t run;         /* names one comparing pass and the changes after it; never 0 */
    uint64_t from;        /* SUMMARIZE, COMPARE: the first hash */
    uint32_t limit;       /* COMPARE, CHANGES: bytes of the page, about */
    struct sherd_bytes payload;
};

/* Writes SHERD_MIRROR_REQUEST_BYTES. The caller puts the payload after them. */
void sherd_mirror_put_request(uint8_t *out, const struct sherd_mirror_request *r);
bool sherd_mirror_take_request(struct sherd_bytes body, struct sherd_mirror_request *out);

struct sherd_mirror_digest {
    uint64_t hash; /* of a key */
    uint64_t sum;  /* of sherd_mirror_record_digest() over the records with that hash */
};

/* Covers all that a record says. A shard counts by its CRC, and need not be at hand. */
uint64_t sherd_mirror_record_digest(struct sherd_bytes key, const struct sherd_record *record);

/* What the target has up to the hash `last`, in ascending order. */
struct sherd_mirror_summary {
    uint64_t last;
    uint32_t count;
    struct sherd_mirror_digest digests[SHERD_MIRROR_DIGESTS_MAX];
};

/* Returns the size, which is at most SHERD_MIRROR_SUMMARY_BYTES_MAX. */
size_t sherd_mirror_put_summary(uint8_t *out, const struct sherd_mirror_summary *summary);

/* False also if a hash is out of order, or not between `from` and `last`. */
bool sherd_mirror_take_summary(struct sherd_bytes body, uint64_t from,
                               struct sherd_mirror_summary *out);

struct sherd_mirror_page {
    uint64_t reached;   /* the run has compared all hashes up to this one */
    uint32_t pending;   /* changed hashes that later pages will bring */
    uint32_t frozen_in; /* as the holder's durable map says */
    /* What the holder keeps for the partition as a whole. */
    struct sherd_ballot floor, collected;
    struct sherd_fence fence;
    uint64_t decision_clock;
    struct sherd_bytes items;
};

/* Writes SHERD_MIRROR_PAGE_BYTES. The caller puts the items after them. */
void sherd_mirror_put_page(uint8_t *out, const struct sherd_mirror_page *page);
bool sherd_mirror_take_page(struct sherd_bytes body, struct sherd_mirror_page *out);

enum sherd_mirror_item_kind {
    SHERD_MIRROR_GONE = 0,  /* the holder has nothing under this hash */
    SHERD_MIRROR_FIRST = 1, /* this record replaces all that the target has under its hash */
    SHERD_MIRROR_MORE = 2,  /* another record with the hash of the item before */
};

struct sherd_mirror_item {
    uint8_t kind; /* enum sherd_mirror_item_kind */
    uint64_t hash;
    struct sherd_bytes key;     /* not of GONE */
    struct sherd_record record; /* likewise. Exactly the entries that have a shard bring it */
};

size_t sherd_mirror_item_bytes(const struct sherd_mirror_item *item);

/* There must be space for it. */
void sherd_mirror_put_item(struct sherd_writer_buffer *out, const struct sherd_mirror_item *item);

/* 0, -ENODATA at the end, or -EBADMSG. `at` starts at 0, and only a good item moves it. */
int sherd_mirror_next_item(struct sherd_bytes items, size_t *at, struct sherd_mirror_item *out);

#endif
