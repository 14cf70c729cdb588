#include "client_cli/s3/protocol/errors.h"

#include "bus/dial_errors.h"
#include "client_cli/s3/protocol/text.h"

namespace gfs::s3 {

namespace {

constexpr std::string_view kStatusPrefix = "HTTP status ";

}  // namespace

std::unexpected<Error> with_code(ErrorCode code, Error error) {
  error.why = {{fmt::format("{}{}", kStatusPrefix, code.status), std::string(code.name)}};
  return fail(std::move(error));
}

ErrorCode code_of(const Error& error) {
  if (error.last_step == Code::no_space) return kInsufficientStorage;
  if (error.outcome() == Outcome::may_have_happened) return kServiceUnavailable;
  if (error.why.size() == 1 && error.why[0].server.starts_with(kStatusPrefix)) {
    const auto status = parse_number(error.why[0].server.substr(kStatusPrefix.size()));
    return {static_cast<unsigned>(status.value_or(kInternalError.status)), error.why[0].reason};
  }
  switch (error.code) {
    case Code::invalid_argument:
      return kInvalidArgument;
    case Code::too_large:
      return kEntityTooLarge;
    case Code::not_allowed:
      return bus::is_key_refused(error) ? kInvalidAccessKeyId : kAccessDenied;
    case Code::refused:
      return kAccessDenied;
    case Code::quota_exceeded:
      return kQuotaExceeded;
    case Code::not_empty:
      return kBucketNotEmpty;
    case Code::already_exists:
    case Code::not_a_directory:
    case Code::is_a_directory:
      return kKeyConflict;
    case Code::corrupt:
    case Code::malformed:
      return kInternalError;
    case Code::overloaded:
      return kSlowDown;
    case Code::no_space:
      return kInsufficientStorage;
    default:
      return kServiceUnavailable;
  }
}

}  // namespace gfs::s3
