// The error codes of S3, and the translation of the cluster's errors into them. Pure.
#pragma once

#include "base/result.h"

namespace gfs::s3 {

struct ErrorCode {
  unsigned status = 0;
  std::string_view name;
};

inline constexpr ErrorCode kAuthorizationHeaderMalformed{400, "AuthorizationHeaderMalformed"};
inline constexpr ErrorCode kBadDigest{400, "BadDigest"};
inline constexpr ErrorCode kEntityTooLarge{400, "EntityTooLarge"};
inline constexpr ErrorCode kEntityTooSmall{400, "EntityTooSmall"};
inline constexpr ErrorCode kIncompleteBody{400, "IncompleteBody"};
inline constexpr ErrorCode kInvalidArgument{400, "InvalidArgument"};
inline constexpr ErrorCode kInvalidBucketName{400, "InvalidBucketName"};
inline constexpr ErrorCode kInvalidDigest{400, "InvalidDigest"};
inline constexpr ErrorCode kInvalidPart{400, "InvalidPart"};
inline constexpr ErrorCode kInvalidPartOrder{400, "InvalidPartOrder"};
inline constexpr ErrorCode kInvalidPolicyDocument{400, "InvalidPolicyDocument"};
inline constexpr ErrorCode kInvalidRequest{400, "InvalidRequest"};
inline constexpr ErrorCode kInvalidTag{400, "InvalidTag"};
inline constexpr ErrorCode kInvalidURI{400, "InvalidURI"};
inline constexpr ErrorCode kKeyTooLongError{400, "KeyTooLongError"};
inline constexpr ErrorCode kMalformedPOSTRequest{400, "MalformedPOSTRequest"};
inline constexpr ErrorCode kMalformedXML{400, "MalformedXML"};
inline constexpr ErrorCode kMetadataTooLarge{400, "MetadataTooLarge"};
inline constexpr ErrorCode kXAmzContentSHA256Mismatch{400, "XAmzContentSHA256Mismatch"};
inline constexpr ErrorCode kAccessDenied{403, "AccessDenied"};
inline constexpr ErrorCode kInvalidAccessKeyId{403, "InvalidAccessKeyId"};
inline constexpr ErrorCode kQuotaExceeded{403, "QuotaExceeded"};
inline constexpr ErrorCode kRequestTimeTooSkewed{403, "RequestTimeTooSkewed"};
inline constexpr ErrorCode kSignatureDoesNotMatch{403, "SignatureDoesNotMatch"};
inline constexpr ErrorCode kNoSuchBucket{404, "NoSuchBucket"};
inline constexpr ErrorCode kNoSuchKey{404, "NoSuchKey"};
inline constexpr ErrorCode kNoSuchUpload{404, "NoSuchUpload"};
inline constexpr ErrorCode kBucketNotEmpty{409, "BucketNotEmpty"};
inline constexpr ErrorCode kKeyConflict{409, "KeyConflict"};
inline constexpr ErrorCode kMissingContentLength{411, "MissingContentLength"};
inline constexpr ErrorCode kPreconditionFailed{412, "PreconditionFailed"};
inline constexpr ErrorCode kInvalidRange{416, "InvalidRange"};
inline constexpr ErrorCode kInternalError{500, "InternalError"};
inline constexpr ErrorCode kNotImplemented{501, "NotImplemented"};
inline constexpr ErrorCode kServiceUnavailable{503, "ServiceUnavailable"};
inline constexpr ErrorCode kSlowDown{503, "SlowDown"};
inline constexpr ErrorCode kInsufficientStorage{507, "InsufficientStorage"};

// The S3 code travels as the error's only reason, so that it passes through tasks like any other error.
std::unexpected<Error> with_code(ErrorCode code, Error error);

template <class... Args>
std::unexpected<Error> reject(ErrorCode code, fmt::format_string<Args...> format, Args&&... args) {
  return with_code(code, fail(Code::invalid_argument, format, std::forward<Args>(args)...).error());
}

// A change that may have happened never gets a 4xx status. The name may point into `error`.
ErrorCode code_of(const Error& error);

}  // namespace gfs::s3
