#include "coord/replica/history.h"

#include <string.h>

static void forget(struct sherd_history *h, const struct sherd_proposal *p)
{
    if (p->version.clock > h->forgotten_clock) h->forgotten_clock = p->version.clock;
}

static void add(struct sherd_history *h, const struct sherd_request *r)
{
    struct sherd_proposal *p = &h->ring[h->next];

    if (h->count == h->capacity)
        forget(h, p);
    else
        h->count++;
    *p = (struct sherd_proposal){r->key_hash, r->ballot, r->version, r->meta.left_out};
    h->next = (h->next + 1) % h->capacity;
}

/* An ABORT drops only what nobody can have relied on, so it is as if the node had never held it. */
static void withdraw(struct sherd_history *h, const struct sherd_request *r)
{
    for (struct sherd_proposal *p = h->ring; p < h->ring + h->count; p++)
        if (p->key_hash == r->key_hash && sherd_ballot_equal(p->ballot, r->ballot))
            *p = (struct sherd_proposal){0};
}

void sherd_history_note(struct sherd_history *h, const struct sherd_request *r,
                        const struct sherd_change *change)
{
    if (r->kind == SHERD_ABORT && change->dropped != 0)
        withdraw(h, r);
    else if (change->put && !sherd_ballot_equal(r->ballot, r->version))
        add(h, r);
}

void sherd_history_clear(struct sherd_history *h)
{
    for (size_t i = 0; i < h->count; i++)
        forget(h, &h->ring[i]);
    h->count = h->next = 0;
}

/* The node refuses every PREPARE below this ballot, now and later. */
static struct sherd_ballot lowest_acceptable(const struct sherd_record *record,
                                             struct sherd_ballot floor)
{
    struct sherd_ballot bound =
        sherd_ballot_max(sherd_record_promised(record, floor), sherd_record_refused(record, floor));

    if (record->count == 0) return bound;
    return sherd_ballot_max(bound, record->entries[record->count - 1].ballot);
}

void sherd_history_recall(const struct sherd_history *h, const struct sherd_request *r,
                          const struct sherd_record *record, struct sherd_ballot floor,
                          struct sherd_answer *answer)
{
    bool is_whole = r->ballot.clock > h->forgotten_clock;

    memset(answer, 0, offsetof(struct sherd_answer, entries));
    answer->kind = SHERD_RECALLED;
    answer->max = lowest_acceptable(record, floor);
    answer->body = (struct sherd_bytes){NULL, 0};
    for (const struct sherd_proposal *p = h->ring; p < h->ring + h->count; p++) {
        if (p->key_hash != r->key_hash || !sherd_ballot_equal(p->version, r->ballot)) continue;
        if (answer->entry_count == SHERD_ENTRIES_MAX) {
            is_whole = false;
            break;
        }
        answer->entries[answer->entry_count++] = (struct sherd_entry){
            .ballot = p->ballot, .version = p->version, .meta.left_out = p->left_out};
    }
    if (is_whole) answer->flags = SHERD_ANSWER_END;
}
