// after_effects: the error of an operation of several steps, when a later step failed after earlier ones had effects.
//
// The outcome "did not happen" would apply only to the last step. A caller that retried because of it would execute the
// earlier steps twice.
#pragma once

#include <string_view>
#include <utility>

#include "base/result.h"

namespace gfs {

// `effects` describes what was done before the failure, such as "3 of 4 parts were applied".
inline Error after_effects(Error error, std::string_view effects) {
  if (error.outcome() == Outcome::may_have_happened) return error;
  error.message += fmt::format("; {} at the end, but {}", name_of(error.code), effects);
  error.last_step = std::exchange(error.code, Code::replica_failed);
  return error;
}

}  // namespace gfs
