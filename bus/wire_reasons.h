// The failed steps of an error (Error::why) as they travel in an envelope, or in the reply to a batch.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "base/result.h"

namespace gfs::bus {

struct WireReasons {
  std::vector<std::string> texts;     // the server and the text of each step, for people
  std::vector<std::uint32_t> fields;  // the code of each step, and its cause in the upper half
};

// Keeps the last eight steps, and shortens their texts.
WireReasons pack_reasons(const std::vector<Reason>& why);
std::vector<Reason> unpack_reasons(std::span<const std::string> texts, std::span<const std::uint32_t> fields);

// Shortens the text to at most `size` bytes, between two UTF-8 characters.
std::string cut_text(std::string text, std::size_t size);

}  // namespace gfs::bus
