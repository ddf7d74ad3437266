/* message.h - the head of a request as authentication sees it, and the reasons for a refusal. */
#ifndef SHERD_CLIENT_GATEWAY_S3_AUTH_MESSAGE_H
#define SHERD_CLIENT_GATEWAY_S3_AUTH_MESSAGE_H

#include <stddef.h>

struct s3_field {
    const char *name; /* in any letter case */
    const char *value;
};

/* It borrows all its text. */
struct s3_message {
    const char *method;
    const char *target;            /* path and query, exactly as they were sent */
    const struct s3_field *fields; /* all headers, in the order in which they were sent */
    size_t field_count;
};

/* An S3 error. The functions of this folder return a static one, or NULL for success. */
struct s3_refusal {
    unsigned status;
    const char *code; /* such as "SignatureDoesNotMatch" */
    const char *message;
};

/* Defines a static refusal in place, and returns it from the function. */
#define S3_REFUSE(status, code, message)                                   \
    do {                                                                   \
        static const struct s3_refusal refusal_ = {status, code, message}; \
        return &refusal_;                                                  \
    } while (0)

/* The value of the first header of that name, or NULL. */
const char *s3_message_find(const struct s3_message *message, const char *name);

#endif
