#include "client/gateway/search/ranking.h"

#include <inttypes.h>
#include <math.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

enum { POSITION_NUMBERS = 5, NUMBER_DIGITS_MAX = 15 };
constexpr int WEIGHT_UNIT = 24;

static const double saturation = 1.2, length_share = 0.75; /* BM25's k1 and b */

void search_window_measure(struct search_window *window, const struct search_match *matches,
                           size_t count)
{
    size_t documents[SEARCH_TERMS_MAX] = {0};
    uint64_t length = 0;

    *window = (struct search_window){.newest = matches[0].id, .oldest = matches[count - 1].id};
    for (size_t i = 0; i < count; i++) {
        length += matches[i].length;
        for (size_t term = 0; term < SEARCH_TERMS_MAX; term++)
            documents[term] += matches[i].counts[term] != 0;
    }
    window->mean_length = (uint32_t)MAX(1, length / MAX(1, count));
    for (size_t term = 0; term < SEARCH_TERMS_MAX; term++) {
        if (documents[term] == 0) continue;
        window->weights[term] =
            (uint8_t)(WEIGHT_UNIT * log1p((double)count / (double)documents[term]));
        window->terms = term + 1;
    }
}

static uint32_t score_of(const struct search_window *window, const struct search_match *match)
{
    double damping =
        saturation * (1 - length_share + length_share * match->length / window->mean_length);
    double sum = 0;

    for (size_t term = 0; term < window->terms; term++)
        sum += window->weights[term] * (saturation + 1) * match->counts[term] /
               (match->counts[term] + damping);
    return (uint32_t)(sum / WEIGHT_UNIT * 1e6);
}

int search_rank_compare(const struct search_rank *a, const struct search_rank *b)
{
    if (a->score != b->score) return a->score > b->score ? -1 : 1;
    return (a->id < b->id) - (a->id > b->id);
}

static int compare(const void *a, const void *b) { return search_rank_compare(a, b); }

void search_window_rank(const struct search_window *window, const struct search_match *matches,
                        size_t count, struct search_rank *ranks)
{
    for (size_t i = 0; i < count; i++)
        ranks[i] = (struct search_rank){score_of(window, &matches[i]), matches[i].id, &matches[i]};
    qsort(ranks, count, sizeof(*ranks), compare);
}

/* It fits as long as ids stay below 2^56. */
void search_position_format(const struct search_window *window, const struct search_rank *rank,
                            char out[SEARCH_POSITION_SIZE])
{
    char weights[2 * SEARCH_TERMS_MAX + 1];

    sodium_bin2hex(weights, sizeof(weights), window->weights, window->terms);
    if (snprintf(out, SEARCH_POSITION_SIZE,
                 "%" PRIx64 "-%" PRIx64 "-%" PRIx64 "-%" PRIx32 "-%" PRIx32 "-%s",
                 (uint64_t)window->newest, (uint64_t)window->oldest, (uint64_t)rank->id,
                 rank->score, window->mean_length, weights) >= SEARCH_POSITION_SIZE)
        *out = '\0';
}

bool search_position_parse(const char *text, struct search_window *window, struct search_rank *rank)
{
    int64_t numbers[POSITION_NUMBERS];

    for (size_t i = 0; i < POSITION_NUMBERS; i++) {
        size_t digits = strspn(text, "0123456789abcdef");

        if (digits == 0 || digits > NUMBER_DIGITS_MAX || text[digits] != '-') return false;
        numbers[i] = strtoll(text, NULL, 16);
        text += digits + 1;
    }
    *window = (struct search_window){
        .newest = numbers[0], .oldest = numbers[1], .mean_length = (uint32_t)numbers[4]};
    *rank = (struct search_rank){.id = numbers[2], .score = (uint32_t)numbers[3]};
    return window->oldest <= rank->id && rank->id <= window->newest && window->mean_length > 0 &&
           sodium_hex2bin(window->weights, sizeof(window->weights), text, strlen(text), NULL,
                          &window->terms, NULL) == 0;
}
