// A chunk's handle as people type it: the 16 hex digits that chunk ls shows, with or without leading zeros. Pure.
#pragma once

#include <string_view>

#include "base/id.h"
#include "base/result.h"
#include "base/text.h"

namespace gfs::cli {

inline Result<ChunkHandle> parse_handle(std::string_view text) {
  const ChunkHandle handle{parse_integer<std::uint64_t>(text, 16).value_or(0)};
  if (text.size() > 16 || handle.value == 0) {
    return fail(Code::invalid_argument, "{} is not a chunk's handle: 16 hex digits, as chunk ls shows them",
                text.substr(0, 100));
  }
  return handle;
}

}  // namespace gfs::cli
