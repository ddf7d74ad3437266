/* reader.h - one round of READs for one key: the first k answers that settle it (PROTOCOL 4).
 *
 * Pure. Asks k slots for their shards and as many others as the read quorum needs for metadata
 * only; asks further slots when one fails, when the hedging delay has passed, or when the answers
 * do not settle it. The parent starts further rounds, or a Finish. */
#ifndef SHERD_COORD_OPERATION_READER_H
#define SHERD_COORD_OPERATION_READER_H

#include "coord/operation/choose.h"
#include "coord/operation/effects.h"

enum sherd_reader_verdict {
    SHERD_READER_RUNNING,
    SHERD_READER_COMPLETE,  /* choice.seen, or NULL: the key has no value; shards as asked for */
    SHERD_READER_POSSIBLE,  /* every slot that answers has answered: read again, then Finish */
    SHERD_READER_AGAIN,     /* not enough answered in this epoch: read again soon */
    SHERD_READER_STALE,     /* a node knows a newer epoch: fetch the map */
    SHERD_READER_OVERTAKEN, /* those asked last hold a newer value than the first did */
    SHERD_READER_DENIED,    /* so many refused for lack of rights that no quorum is left */
};

struct sherd_reader {
    bool want_value; /* k shards are needed at hand, not only on the nodes */
    bool ask_all;    /* hear every holder that answers, not only a quorum (repair) */
    bool is_patient; /* ... however long it takes, while it is only behind, and not late */
    bool at_once;    /* ask every holder from the start, but wait for no more than are needed */
    bool is_retry;   /* after a pause: shards only once a quorum can be reached, or has answered */
    const struct sherd_partition *partition;

    enum sherd_reader_verdict verdict;
    uint32_t asked;    /* slots sent a READ, or passed by as late */
    uint32_t wanted;   /* ... for their shard */
    uint32_t again;    /* ... a second time */
    uint32_t answered; /* latest request answered, or known to stay unanswered */
    uint32_t failed;   /* STALE, connection lost, passed by */
    uint32_t stale;    /* know a newer epoch */
    uint32_t denied;   /* refused for lack of rights */
    uint32_t hot;      /* have a copy of their shard in memory (SHERD_ANSWER_HOT) */
    bool met_damage;   /* a shard may come the next time (SHERD_ANSWER_DAMAGED) */
    uint32_t paying;   /* asked first, and yet to serve it; all others get SHERD_FURTHER */
    /* These three last from round to round: zero them before the first. */
    bool was_served;                  /* a node has answered with its state */
    uint8_t stuck_rounds;             /* in a row, that only who was not heard could have settled */
    struct sherd_ballot last_highest; /* of the last round that ended AGAIN */
    struct sherd_answers answers;
    struct sherd_choice choice;
    uint64_t give_up_us, due_us;
    struct sherd_seen seen[SHERD_SEEN_MAX]; /* `answers` points here: a reader is not copied */
};

/* For env.favoured: a read quorum of the `good` slots whose nodes come first, going round from
 * `first_node`. Reads that agree on that leave out the same nodes, whatever their partitions. */
uint32_t sherd_reader_favoured(const struct sherd_partition *p, uint32_t good, uint16_t first_node);

void sherd_reader_start(struct sherd_reader *r, const struct sherd_env *env,
                        struct sherd_effects *out);
void sherd_reader_answer(struct sherd_reader *r, uint8_t slot, const struct sherd_answer *a,
                         const struct sherd_env *env, struct sherd_effects *out);
void sherd_reader_gone(struct sherd_reader *r, uint32_t slots, const struct sherd_env *env,
                       struct sherd_effects *out);
void sherd_reader_timer(struct sherd_reader *r, const struct sherd_env *env,
                        struct sherd_effects *out);

#endif
