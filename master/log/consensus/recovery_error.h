// The errors after which an operator must follow docs/operations/recovery.md.
#pragma once

#include <utility>

#include "base/result.h"

namespace gfs::master {

template <class... Args>
Error recovery_error(fmt::format_string<Args...> format, Args&&... args) {
  return {Code::refused, fmt::format(format, std::forward<Args>(args)...), {}, Cause::needs_recovery};
}

}  // namespace gfs::master
