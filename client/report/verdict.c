#include "client/report/verdict.h"

#define ANSWER(word, text) ((struct report_answer){word, text})

static struct report_answer judge_data(const struct report_health *h, unsigned effects)
{
    if (effects & REPORT_EFFECT_LOSS)
        return ANSWER("lost", "Some is lost, unless the missing shards come back.");
    if (!h->has_info || h->possible_outage.unreadable > 0)
        return ANSWER("unknown", "Unknown. It depends on nodes that are missing or not serving.");
    if (effects & REPORT_EFFECT_RISK)
        return ANSWER("at_risk", "At risk. Some values may not survive one more failure.");
    if (effects & REPORT_EFFECT_FEWER_SHARDS)
        return ANSWER("reduced", "No loss is known, but it survives fewer failures than usual.");
    return ANSWER("safe", "Safe. No shard is known to be missing.");
}

/* For reads or for writes, given in how many partitions they fail, and whether they may fail. */
static struct report_answer judge_service(const struct report_health *h, unsigned failing,
                                          bool may_fail)
{
    failing += h->info.lost;
    if (!h->has_info) return ANSWER("fail", "Fail.");
    if (failing >= h->info.partitions) return ANSWER("fail", "Fail.");
    if (failing > 0) return ANSWER("some_fail", "Fail for some keys.");
    if (may_fail) return ANSWER("may_fail", "May fail, because not all nodes accept them.");
    return ANSWER("work", "Work.");
}

static const char *level_of(const struct report_health *h, unsigned effects)
{
    if (report_health_is_good(h)) return "healthy";
    if (effects & REPORT_EFFECT_LOSS) return "data_lost";
    if (!h->has_info || h->outage.unwritable > 0) return "unavailable";
    return effects & REPORT_EFFECT_NEEDS_HELP ? "needs_action" : "recovering";
}

struct report_verdict report_verdict_of(const struct report_health *h)
{
    unsigned effects = report_problems_effects(&h->problems);
    struct report_verdict verdict = {
        .level = level_of(h, effects),
        .summary =
            report_health_is_good(h) ? "no problem was found" : report_problems_title(&h->problems),
        .data = judge_data(h, effects),
        .reads = judge_service(h, h->outage.unreadable, h->possible_outage.unreadable > 0),
        .writes =
            judge_service(h, h->outage.unwritable,
                          h->possible_outage.unwritable > 0 || (effects & REPORT_EFFECT_REFUSALS)),
    };

    if (h->losses.values > 0 && h->info.lost == 0 && h->possible_outage.unreadable == 0)
        verdict.reads = ANSWER("some_fail", "Work, except for the lost values.");
    return verdict;
}
