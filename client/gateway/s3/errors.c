#include "client/gateway/s3/errors.h"

struct error {
    const char *code, *message;
    unsigned status;
};

/* clang-format off */
static const struct error errors[] = {
    [S3_OK] = {"OK", "", 200},
#define X(name, code, status, message) [S3_##name] = {code, message, status},
    S3_ERROR_MAP(X)
#undef X
};
/* clang-format on */

const char *s3_error_code(enum s3_error error) { return errors[error].code; }

const char *s3_error_message(enum s3_error error) { return errors[error].message; }

unsigned s3_error_status(enum s3_error error) { return errors[error].status; }

enum s3_error s3_error_of(enum sherd_outcome outcome)
{
    switch (outcome) {
    case SHERD_OK: return S3_OK;
    case SHERD_NOT_FOUND: return S3_NO_SUCH_KEY;
    case SHERD_NO_NAMESPACE: return S3_NO_SUCH_BUCKET;
    case SHERD_CONFLICT: return S3_OPERATION_ABORTED;
    case SHERD_TOO_BIG: return S3_ENTITY_TOO_LARGE;
    case SHERD_BAD_ARGUMENT: return S3_INVALID_ARGUMENT;
    case SHERD_FULL: return S3_STORAGE_FULL;
    case SHERD_NO_CREDIT: return S3_NO_CREDIT;
    case SHERD_NO_MEMORY: return S3_SLOW_DOWN;
    case SHERD_DISABLED:
    case SHERD_UNSUPPORTED: return S3_NOT_IMPLEMENTED;
    case SHERD_BAD_VALUE:
    case SHERD_LOST:
    case SHERD_UNCERTAIN: return S3_INTERNAL_ERROR;
    default: return S3_SERVICE_UNAVAILABLE;
    }
}
