/* life_large.c - a value in chunks, put and read again. */
#include <sherd/async.h>
#include <sherd/attributes.h>
#include <stdlib.h>
#include <string.h>

#include "tests/allocations/life.h"

enum { SIZE = SHERD_VALUE_MAX + 100000, PART = 1 << 20, AGAIN_MS = 10000 };

static const struct sherd_bytes key = {"film", 4};
static uint8_t bytes[SIZE], part[PART];

static int put(struct life *l, enum sherd_outcome *outcome)
{
    struct sherd_upload *upload = NULL;
    uint8_t attributes[32];
    struct sherd_op write = {.kind = SHERD_OP_SET, .key = key, .attributes.data = attributes};
    struct sherd_op result;
    int rc = sherd_attributes_add(attributes, sizeof(attributes), &write.attributes.size, "a", key);

    if (rc == 0) rc = sherd_put_open(l->client, &write, 0, &upload);
    if (rc == 0) rc = sherd_put_write(upload, (struct sherd_bytes){bytes, SIZE}, outcome);
    if (rc == 0 && *outcome == SHERD_OK) {
        rc = sherd_put_commit(upload, &result);
        *outcome = result.outcome;
    }
    sherd_put_end(upload);
    return rc;
}

static int take_last_byte(struct life *l, struct sherd_download *download,
                          enum sherd_outcome *outcome)
{
    struct sherd_value last;
    int rc;

    sherd_get_seek(download, SIZE - 1);
    rc = sherd_get_take(download, &last, outcome);
    if (last.size != (rc == 0 && *outcome == SHERD_OK)) life_fail(l, "not one byte was taken");
    sherd_value_fini(&last);
    return rc;
}

static int get(struct life *l, enum sherd_outcome *outcome)
{
    struct sherd_download *download = NULL;
    struct sherd_op look = {0};
    int rc = sherd_get_begin(l->client, key, &look, &download);
    size_t got = 1;

    *outcome = look.outcome;
    sherd_value_fini(&look.result);
    for (size_t at = 0; rc == 0 && *outcome == SHERD_OK && got > 0; at += got) {
        rc = sherd_get_read(download, part, PART, &got, outcome);
        if (at + got > SIZE || memcmp(part, bytes + at, got) != 0)
            life_fail(l, "a large value is not what was written");
    }
    if (rc == 0 && *outcome == SHERD_OK) rc = take_last_byte(l, download, outcome);
    sherd_get_end(download);
    return rc;
}

void life_until_done(struct life *l, const char *what,
                     int (*act)(struct life *, enum sherd_outcome *))
{
    uint64_t since_ms = life_now_ms();
    enum sherd_outcome outcome;
    int rc;

    do {
        outcome = SHERD_OK;
        rc = act(l, &outcome);
        if (life_now_ms() - since_ms > AGAIN_MS)
            life_fail(l, "%s: %s", what, sherd_outcome_name(outcome));
    } while (!life_note(l, rc, rc < 0 ? SHERD_OK : outcome) && !l->failed);
}

void life_large(struct life *l)
{
    for (size_t i = 0; i < SIZE; i++)
        bytes[i] = (uint8_t)(i * i >> 8);
    life_until_done(l, "a large value up", put);
    life_until_done(l, "a large value down", get);
}
