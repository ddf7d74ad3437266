/* The chain of blocks: what verification finds and names, and checkpoints. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>

#include "coord/ledger/checkpoint.h"
#include "tests/unit/coord/ledger/sample.h"

#define LEN(array) (sizeof(array) / sizeof((array)[0]))

#define NO_PINS ((struct sherd_chain_pins){0})

static struct sherd_bytes all_of(const struct sample *s)
{
    return (struct sherd_bytes){s->bytes, s->size};
}

static struct sherd_chain_verdict verify(const struct sample *s, struct sherd_bytes bytes,
                                         struct sherd_chain_pins pins)
{
    struct sherd_books *books = sample_empty_books();
    struct sherd_chain_verdict verdict = sherd_chain_verify(books, bytes, pins, s->crypto);

    free(books);
    return verdict;
}

static void assert_verdict(struct sherd_chain_verdict verdict, enum sherd_ledger_fault fault,
                           uint64_t height)
{
    assert_string_equal(sherd_ledger_fault_name(verdict.fault), sherd_ledger_fault_name(fault));
    assert_int_equal(verdict.height, height);
}

static void a_reader_gets_the_books_of_the_writer(void **state)
{
    struct sample *s = sample_new(1);
    struct sherd_books *books = sample_empty_books();

    (void)state;
    assert_verdict(sherd_chain_verify(books, all_of(s), NO_PINS, s->crypto), SHERD_LEDGER_SOUND,
                   SAMPLE_BLOCKS);
    assert_memory_equal(books, &s->books, sizeof(*books));
    free(books);
    free(s);
}

static void any_changed_byte_is_blamed_on_its_block(void **state)
{
    struct sample *s = sample_new(1);
    struct sherd_books *books = sample_empty_books();

    (void)state;
    for (size_t height = 0; height < SAMPLE_BLOCKS; height++) {
        struct sherd_bytes rest = {s->bytes + s->starts[height], s->size - s->starts[height]};

        for (size_t at = s->starts[height]; at < s->starts[height + 1]; at++) {
            s->bytes[at] ^= (uint8_t)(1U << at % 8);

            struct sherd_chain_verdict verdict =
                sherd_chain_verify(books, rest, NO_PINS, s->crypto);
            assert_true(verdict.fault == SHERD_LEDGER_CHANGED ||
                        verdict.fault == SHERD_LEDGER_MALFORMED);
            assert_int_equal(verdict.height, height);
            s->bytes[at] ^= (uint8_t)(1U << at % 8);
        }
        assert_int_equal(sherd_chain_accept(books, sample_block(s, height), s->crypto),
                         SHERD_LEDGER_SOUND);
    }
    free(books);
    free(s);
}

static void missing_and_moved_blocks_are_named(void **state)
{
    static const struct {
        const char *order;
        enum sherd_ledger_fault fault;
        uint64_t height;
    } cases[] = {
        {"",      SHERD_LEDGER_MISSING,   0},
        {"123",   SHERD_LEDGER_MISSING,   0},
        {"013",   SHERD_LEDGER_MISSING,   2},
        {"0213",  SHERD_LEDGER_REORDERED, 1},
        {"1230",  SHERD_LEDGER_REORDERED, 0},
        {"0132",  SHERD_LEDGER_REORDERED, 2},
        {"01213", SHERD_LEDGER_REPEATED,  1},
        {"012",   SHERD_LEDGER_SOUND,     3},
    };
    struct sample *s = sample_new(1);
    uint8_t bytes[SAMPLE_BYTES_MAX];

    (void)state;
    for (size_t i = 0; i < LEN(cases); i++) {
        uint8_t *end = bytes;

        for (const char *digit = cases[i].order; *digit != '\0'; digit++)
            end = sherd_bytes_put(end, sample_block(s, (size_t)(*digit - '0')));
        assert_verdict(verify(s, (struct sherd_bytes){bytes, (size_t)(end - bytes)}, NO_PINS),
                       cases[i].fault, cases[i].height);
    }
    assert_verdict(verify(s, (struct sherd_bytes){s->bytes, s->size - 1}, NO_PINS),
                   SHERD_LEDGER_MALFORMED, 3);
    assert_verdict(verify(s, (struct sherd_bytes){s->bytes, s->size + 1}, NO_PINS),
                   SHERD_LEDGER_MALFORMED, 4);
    free(s);
}

static void pins_reveal_truncation_and_replacement(void **state)
{
    struct sample *s = sample_new(1), *other = sample_new(9);
    uint8_t head[SHERD_LEDGER_HASH_BYTES];
    struct sherd_chain_pins pins = {s->authority.key, head};

    (void)state;
    memcpy(head, s->books.head, sizeof(head));
    assert_verdict(verify(s, (struct sherd_bytes){s->bytes, s->starts[3]}, pins),
                   SHERD_LEDGER_NO_HEAD, 3);
    assert_verdict(verify(s, all_of(other), pins), SHERD_LEDGER_OTHER_AUTHORITY, 0);
    sample_begin(s, &s->node);
    sample_seal(s);
    assert_verdict(verify(s, all_of(s), pins), SHERD_LEDGER_SOUND, 5);
    free(other);
    free(s);
}

/* Appends a block with one entry, checks the verdict, and takes the block away again. */
static void assert_forged(struct sample *s, struct sherd_block_header header,
                          const struct sherd_ledger_keys *keys,
                          const struct sherd_ledger_entry *entry, enum sherd_ledger_fault fault)
{
    uint8_t bytes[SHERD_LEDGER_ENTRY_BYTES_MAX];
    size_t size = s->size, entry_size = (size_t)(sherd_ledger_entry_put(bytes, entry) - bytes);

    sample_forge(s, header, keys, (struct sherd_bytes){bytes, entry_size});
    assert_verdict(verify(s, all_of(s), NO_PINS), fault,
                   header.height + (fault == SHERD_LEDGER_SOUND));
    s->size = size;
}

static const struct sherd_ledger_entry gift = SAMPLE_TRANSFER(PAY_IN, 5, WORLD, 0, BALANCE, BETA);

static void only_certified_keys_may_sign(void **state)
{
    struct sample *s = sample_new(1);
    struct sherd_ledger_keys keys = sample_keys(50);
    struct sherd_ledger_entry signer = {.kind = SHERD_ENTRY_SIGNER, .signer.node = 3};
    struct sherd_block_header next = sample_next_header(s), foreign = next;
    struct sherd_bytes block;

    (void)state;
    foreign.cluster++;
    memcpy(signer.signer.key, keys.key, sizeof(keys.key));
    assert_forged(s, sample_next_header(s), &keys, &gift, SHERD_LEDGER_UNAUTHORISED);
    sherd_block_certify(&signer.signer, &next, s->crypto, keys.secret);
    assert_forged(s, sample_next_header(s), &keys, &signer, SHERD_LEDGER_UNAUTHORISED);
    sherd_block_certify(&signer.signer, &foreign, s->crypto, s->authority.secret);
    assert_forged(s, sample_next_header(s), &keys, &signer, SHERD_LEDGER_UNAUTHORISED);

    sample_begin(s, &keys);
    sherd_block_certify(&signer.signer, &s->draft.header, s->crypto, s->authority.secret);
    assert_int_equal(sherd_draft_seal(&s->draft, &block), SHERD_LEDGER_UNAUTHORISED);
    assert_int_equal(sherd_draft_add(&s->draft, &signer), SHERD_LEDGER_SOUND);
    sample_seal(s);
    assert_forged(s, sample_next_header(s), &keys, &gift, SHERD_LEDGER_SOUND);
    assert_forged(s, sample_next_header(s), &s->node, &gift, SHERD_LEDGER_UNAUTHORISED);
    free(s);
}

static void a_replaced_key_cannot_return_with_its_old_certificate(void **state)
{
    struct sample *s = sample_new(1);
    struct sherd_ledger_keys keys = sample_keys(50);
    struct sherd_ledger_entry old, signer = {.kind = SHERD_ENTRY_SIGNER, .signer.node = 3};
    struct sherd_block block;

    (void)state;
    assert_true(sherd_block_parse(sample_block(s, 1), &block));

    struct sherd_bytes_reader in = sherd_bytes_read(block.entries);
    assert_true(sherd_ledger_entry_take(&in, &old));
    memcpy(signer.signer.key, keys.key, sizeof(keys.key));
    sample_begin(s, &keys);
    sherd_block_certify(&signer.signer, &s->draft.header, s->crypto, s->authority.secret);
    assert_int_equal(sherd_draft_add(&s->draft, &signer), SHERD_LEDGER_SOUND);
    sample_seal(s);
    assert_forged(s, sample_next_header(s), &s->node, &old, SHERD_LEDGER_UNAUTHORISED);
    free(s);
}

static void a_signature_does_not_excuse_a_broken_rule(void **state)
{
    struct sample *s = sample_new(1);
    const struct sherd_ledger_entry theft =
        SAMPLE_TRANSFER(REFUND, 61, ESCROW, ACME, BALANCE, ACME);
    const struct sherd_ledger_entry unknown = {.kind = SHERD_ENTRY_KINDS_END};
    struct sherd_block_header next = sample_next_header(s), early = next, fork = next,
                              foreign = next;

    (void)state;
    early.time_ms--;
    fork.previous[0]++;
    foreign.cluster++;
    assert_forged(s, next, &s->node, &theft, SHERD_LEDGER_UNCOVERED);
    assert_forged(s, next, &s->node, &unknown, SHERD_LEDGER_MALFORMED);
    assert_forged(s, early, &s->node, &gift, SHERD_LEDGER_BACKDATED);
    assert_forged(s, fork, &s->node, &gift, SHERD_LEDGER_UNLINKED);
    assert_forged(s, foreign, &s->node, &gift, SHERD_LEDGER_UNLINKED);
    free(s);
}

static void a_draft_survives_a_full_buffer_and_a_clock_that_goes_back(void **state)
{
    struct sample *s = sample_new(1);

    (void)state;
    sample_begin(s, &s->node);
    sherd_draft_begin(&s->draft, SAMPLE_CLUSTER, 1);
    s->draft.capacity = SHERD_BLOCK_BYTES_MIN + 10;
    assert_int_equal(sherd_draft_add(&s->draft, &gift), SHERD_LEDGER_SOUND);
    assert_int_equal(sherd_draft_add(&s->draft, &gift), SHERD_LEDGER_BLOCK_FULL);
    sample_seal(s);
    assert_int_equal(s->books.tenants[BETA].balance, 35);
    assert_verdict(verify(s, all_of(s), NO_PINS), SHERD_LEDGER_SOUND, 5);
    free(s);
}

static void a_checkpoint_restores_the_books_unless_it_is_damaged(void **state)
{
    struct sample *s = sample_new(1);
    struct sherd_books *books = sample_empty_books();
    uint8_t *bytes = malloc(sherd_checkpoint_bound(&s->books));
    size_t size = sherd_checkpoint_write(&s->books, s->crypto, bytes);

    (void)state;
    assert_false(sherd_checkpoint_read(books, s->crypto, (struct sherd_bytes){bytes, size - 1}));
    bytes[size / 2] ^= 1;
    assert_false(sherd_checkpoint_read(books, s->crypto, (struct sherd_bytes){bytes, size}));
    bytes[size / 2] ^= 1;
    assert_true(sherd_checkpoint_read(books, s->crypto, (struct sherd_bytes){bytes, size}));
    assert_memory_equal(books, &s->books, sizeof(*books));
    free(bytes);
    free(books);
    free(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_reader_gets_the_books_of_the_writer),
        cmocka_unit_test(any_changed_byte_is_blamed_on_its_block),
        cmocka_unit_test(missing_and_moved_blocks_are_named),
        cmocka_unit_test(pins_reveal_truncation_and_replacement),
        cmocka_unit_test(only_certified_keys_may_sign),
        cmocka_unit_test(a_replaced_key_cannot_return_with_its_old_certificate),
        cmocka_unit_test(a_signature_does_not_excuse_a_broken_rule),
        cmocka_unit_test(a_draft_survives_a_full_buffer_and_a_clock_that_goes_back),
        cmocka_unit_test(a_checkpoint_restores_the_books_unless_it_is_damaged),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
