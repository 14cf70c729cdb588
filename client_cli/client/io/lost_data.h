// The error for bytes that no server has any more.
#pragma once

#include <string>
#include <utility>

#include "base/result.h"

namespace gfs::client {

inline Error lost_data_error(std::string message) {
  return {
      .code = Code::corrupt,
      .message = std::move(message),
      .why = {},
      .advice =
          "restore the file from a copy, or run `get --salvage`; `find / --health unreadable` lists all such files"};
}

}  // namespace gfs::client
