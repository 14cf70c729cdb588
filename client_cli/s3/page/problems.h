// Turns an error into what the page tells its user: what happened, and what to do. Pure.
#pragma once

#include "client_cli/s3/protocol/errors.h"

namespace gfs::s3::page {

inline constexpr ErrorCode kWrongSecret{401, "WrongSecret"};
inline constexpr ErrorCode kTooManyAttempts{429, "TooManyAttempts"};

struct Problem {
  unsigned status = 0;
  std::string name, message, advice;
};

enum class Attempt : std::uint8_t { link, read, change };
Problem problem_of(const Error& error, Attempt attempt);

}  // namespace gfs::s3::page
