#include "client/gateway/s3/store/conditions.h"

#include <string.h>
#include <time.h>

#include "client/gateway/web/syntax.h"

#define DATE_FORMAT "%a, %d %b %Y %H:%M:%S GMT"

void s3_date_format(uint64_t wall_ms, char out[S3_DATE_SIZE])
{
    time_t seconds = (time_t)(wall_ms / 1000);
    struct tm parts;

    if (!gmtime_r(&seconds, &parts) || strftime(out, S3_DATE_SIZE, DATE_FORMAT, &parts) == 0)
        out[0] = '\0';
}

bool s3_date_parse(const char *text, int64_t *wall_s)
{
    static const char *const formats[] = {DATE_FORMAT, "%A, %d-%b-%y %H:%M:%S GMT",
                                          "%a %b %d %H:%M:%S %Y"};

    for (size_t i = 0; text && i < sizeof formats / sizeof *formats; i++) {
        struct tm parts = {0};
        const char *end = strptime(text, formats[i], &parts);

        if (!end || end[strspn(end, " \t")] != '\0') continue;
        *wall_s = timegm(&parts);
        return true;
    }
    return false;
}

bool s3_etag_is_listed(const char *list, const char *etag, bool allows_weak)
{
    return strcmp(list, etag) == 0 || http_match_tags(list, etag, allows_weak) == HTTP_MATCH_YES;
}

static int64_t modified_s(const struct s3_head *head)
{
    return (int64_t)(head->modified_ms / 1000);
}

enum s3_verdict s3_conditions_judge(const struct s3_conditions *conditions,
                                    const struct s3_head *head)
{
    int64_t since_s = 0;

    if (conditions->if_match) {
        if (!s3_etag_is_listed(conditions->if_match, head->etag, false)) return S3_VERDICT_FAILED;
    } else if (s3_date_parse(conditions->if_unmodified_since, &since_s)) {
        if (modified_s(head) > since_s) return S3_VERDICT_FAILED;
    }
    if (conditions->if_none_match) {
        if (s3_etag_is_listed(conditions->if_none_match, head->etag, true))
            return S3_VERDICT_NOT_MODIFIED;
    } else if (s3_date_parse(conditions->if_modified_since, &since_s)) {
        if (modified_s(head) <= since_s) return S3_VERDICT_NOT_MODIFIED;
    }
    return S3_VERDICT_GO_ON;
}

bool s3_conditions_allow_range(const char *if_range, const struct s3_head *head)
{
    int64_t date_s = 0;

    if (!if_range) return true;
    if (s3_date_parse(if_range, &date_s)) return date_s == modified_s(head);
    return strcmp(if_range, "*") != 0 && s3_etag_is_listed(if_range, head->etag, false);
}
