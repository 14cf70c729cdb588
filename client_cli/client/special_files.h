// FIFOs, sockets and devices. A mount creates them, and they have no content that a client could read or write.
#pragma once

#include <string_view>

#include "base/result.h"
#include "bus/messages/types.h"

namespace gfs::client {

// Returns the kind for use in a sentence, such as "a fifo". The text is empty for anything that is not special.
inline std::string_view special_text(bus::SpecialFile special) {
  if (special == bus::SpecialFile::none) return {};
  if (special == bus::SpecialFile::fifo) return "a fifo";
  return special == bus::SpecialFile::socket ? "a socket" : "a device";
}

inline Result<> refuse_special(const bus::FileInfo& info) {
  if (info.special == bus::SpecialFile::none) return {};
  return fail(Code::invalid_argument, "{} is {}, not a plain file", info.path, special_text(info.special));
}

}  // namespace gfs::client
