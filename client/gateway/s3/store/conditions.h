/* conditions.h - judges the conditional headers of a request by an object's head.
 *
 * These are pure functions, and accept any text. */
#ifndef SHERD_CLIENT_GATEWAY_S3_STORE_CONDITIONS_H
#define SHERD_CLIENT_GATEWAY_S3_STORE_CONDITIONS_H

#include "client/gateway/s3/store/head.h"

enum { S3_DATE_SIZE = 32 };

/* The values of the headers. NULL: there is no such header. */
struct s3_conditions {
    const char *if_match, *if_none_match, *if_modified_since, *if_unmodified_since;
};

enum s3_verdict { S3_VERDICT_GO_ON, S3_VERDICT_NOT_MODIFIED, S3_VERDICT_FAILED };

/* In the order of RFC 9110, 13.2.2. A date that cannot be parsed is ignored. */
enum s3_verdict s3_conditions_judge(const struct s3_conditions *conditions,
                                    const struct s3_head *head);

/* Whether a Range header applies, given the value of If-Range or NULL. */
bool s3_conditions_allow_range(const char *if_range, const struct s3_head *head);

/* Whether a list of entity tags, or "*", names `etag`. As at Amazon, one tag may lack its quotes.
 */
bool s3_etag_is_listed(const char *list, const char *etag, bool allows_weak);

/* HTTP's dates, as in "Sun, 06 Nov 1994 08:49:37 GMT". The two obsolete forms are parsed too. */
void s3_date_format(uint64_t wall_ms, char out[S3_DATE_SIZE]);
bool s3_date_parse(const char *text, int64_t *wall_s);

#endif
