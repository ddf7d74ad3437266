/* errors.h - the errors of S3, with the status and the default message of each. */
#ifndef SHERD_CLIENT_GATEWAY_S3_ERRORS_H
#define SHERD_CLIENT_GATEWAY_S3_ERRORS_H

#include <sherd/base.h>

/* X(name, code, status, message) */
/* clang-format off */
#define S3_ERROR_MAP(X) \
    X(ACCESS_DENIED, "AccessDenied", 403, "Access is denied.") \
    X(AUTHORIZATION_HEADER_MALFORMED, "AuthorizationHeaderMalformed", 400, "The Authorization header is malformed.") \
    X(AUTHORIZATION_QUERY_PARAMETERS_ERROR, "AuthorizationQueryParametersError", 400, "The parameters of the presigned URL are malformed.") \
    X(BAD_DIGEST, "BadDigest", 400, "The body does not match its digest or checksum.") \
    X(BUCKET_ALREADY_EXISTS, "BucketAlreadyExists", 409, "Another namespace has a bucket of this name.") \
    X(BUCKET_ALREADY_OWNED_BY_YOU, "BucketAlreadyOwnedByYou", 409, "The bucket exists already.") \
    X(BUCKET_NOT_EMPTY, "BucketNotEmpty", 409, "The bucket is not empty.") \
    X(CONDITIONAL_REQUEST_CONFLICT, "ConditionalRequestConflict", 409, "Another request has changed the object. Try again.") \
    X(ENTITY_TOO_LARGE, "EntityTooLarge", 400, "The upload is larger than the limit.") \
    X(ENTITY_TOO_SMALL, "EntityTooSmall", 400, "Each part but the last must have at least 5 MiB.") \
    X(INCOMPLETE_BODY, "IncompleteBody", 400, "The body does not have the announced length.") \
    X(INTERNAL_ERROR, "InternalError", 500, "The request has failed.") \
    X(INVALID_ACCESS_KEY_ID, "InvalidAccessKeyId", 403, "There is no such access key.") \
    X(INVALID_ARGUMENT, "InvalidArgument", 400, "An argument is not valid.") \
    X(INVALID_BUCKET_NAME, "InvalidBucketName", 400, "A bucket's name has 3 to 63 lowercase letters, digits, dots and hyphens.") \
    X(INVALID_DIGEST, "InvalidDigest", 400, "The Content-MD5 is not valid.") \
    X(INVALID_LOCATION_CONSTRAINT, "InvalidLocationConstraint", 400, "This namespace cannot hold buckets.") \
    X(INVALID_PART, "InvalidPart", 400, "A part was not uploaded, or has another ETag.") \
    X(INVALID_PART_NUMBER, "InvalidPartNumber", 416, "The object has no such part.") \
    X(INVALID_PART_ORDER, "InvalidPartOrder", 400, "The parts must be in ascending order.") \
    X(INVALID_RANGE, "InvalidRange", 416, "The range lies outside the object.") \
    X(INVALID_REQUEST, "InvalidRequest", 400, "The request is not valid.") \
    X(INVALID_STORAGE_CLASS, "InvalidStorageClass", 400, "The only storage class is STANDARD.") \
    X(INVALID_URI, "InvalidURI", 400, "The target is not correctly percent-encoded.") \
    X(KEY_TOO_LONG, "KeyTooLongError", 400, "The limit for a key is 1024 bytes.") \
    X(MALFORMED_TRAILER, "MalformedTrailerError", 400, "The trailer is malformed.") \
    X(MALFORMED_XML, "MalformedXML", 400, "The XML is not well-formed, or does not have the expected elements.") \
    X(MAX_MESSAGE_LENGTH_EXCEEDED, "MaxMessageLengthExceeded", 400, "The body is larger than the limit.") \
    X(METADATA_TOO_LARGE, "MetadataTooLarge", 400, "The metadata is larger than the limit.") \
    X(METHOD_NOT_ALLOWED, "MethodNotAllowed", 405, "This resource does not allow the method.") \
    X(MISSING_CONTENT_LENGTH, "MissingContentLength", 411, "The request must announce the length of its body.") \
    X(NO_SUCH_BUCKET, "NoSuchBucket", 404, "The bucket does not exist.") \
    X(NO_SUCH_KEY, "NoSuchKey", 404, "The key does not exist.") \
    X(NO_SUCH_UPLOAD, "NoSuchUpload", 404, "The upload does not exist. It may have been completed or aborted.") \
    X(NO_SUCH_VERSION, "NoSuchVersion", 404, "The only version of an object is null.") \
    X(NOT_IMPLEMENTED, "NotImplemented", 501, "This function is not implemented.") \
    X(OPERATION_ABORTED, "OperationAborted", 409, "Another request is changing this resource. Try again.") \
    X(PRECONDITION_FAILED, "PreconditionFailed", 412, "A condition of the request does not hold.") \
    X(REQUEST_TIME_TOO_SKEWED, "RequestTimeTooSkewed", 403, "The request's time is too far from the server's.") \
    X(REQUEST_TIMEOUT, "RequestTimeout", 400, "The client has paused for too long.") \
    X(SERVICE_UNAVAILABLE, "ServiceUnavailable", 503, "The cluster cannot serve the request at present.") \
    X(SHA256_MISMATCH, "XAmzContentSHA256Mismatch", 400, "The body does not match x-amz-content-sha256.") \
    X(SIGNATURE_DOES_NOT_MATCH, "SignatureDoesNotMatch", 403, "The signature does not match. Check the secret key.") \
    X(SLOW_DOWN, "SlowDown", 503, "The gateway has reached its limit for memory. Try again.") \
    X(NO_CREDIT, "PaymentRequired", 402, "The bucket's tenant has too little credit for this write.") \
    X(STORAGE_FULL, "InsufficientStorage", 507, "The cluster is full, or the namespace has reached its quota.")
/* clang-format on */

enum s3_error {
    S3_OK,
#define X(name, code, status, message) S3_##name,
    S3_ERROR_MAP(X)
#undef X
};

const char *s3_error_code(enum s3_error error);
const char *s3_error_message(enum s3_error error);
unsigned s3_error_status(enum s3_error error);

/* The error for a failure of the cluster. NOT_FOUND counts as a missing key. */
enum s3_error s3_error_of(enum sherd_outcome outcome);

#endif
