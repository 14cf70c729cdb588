// after_effects: the error of an operation of several steps, when a later step failed after earlier ones had effects.
//
// "Did not happen" is true of the last step only. Whoever repeats the operation because of it does the rest twice.
#pragma once

#include <string_view>
#include <utility>

#include "base/result.h"

namespace gfs {

// `effects`: what is there all the same: "3 of 4 parts were applied".
inline Error after_effects(Error error, std::string_view effects) {
  if (error.outcome() == Outcome::may_have_happened) return error;
  error.message += fmt::format("; {} at the end, but {}", name_of(error.code), effects);
  error.last_step = std::exchange(error.code, Code::replica_failed);
  return error;
}

}  // namespace gfs
