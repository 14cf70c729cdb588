// ScriptLines: splits a script into lines, and accepts the line endings and encodings of common editors. Pure.
//
// A leading byte-order mark is skipped. UTF-16 is recognized by that mark, or by zero bytes in the first characters.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"

namespace gfs::cli {

class ScriptLines {
 public:
  void add(std::string_view bytes);
  void end() { at_end_ = true; }  // marks the end of the input

  // Returns the next line in UTF-8 without its line ending, or nullopt at the end or if more input is needed. Fails
  // with too_large for a line over 1 MiB, and with malformed for invalid UTF-16.
  Result<std::optional<std::string>> next();
  std::size_t number() const { return number_; }  // the number of the last returned line, from 1

 private:
  enum class Encoding { unknown, utf8, utf16_little, utf16_big };

  void recognise();
  Result<> decode();  // decodes the complete characters in raw_

  Encoding encoding_ = Encoding::unknown;
  bool at_end_ = false;
  bool broken_ = false;          // the input is invalid UTF-16
  bool after_return_ = false;    // the last line ended with CR, so an LF that follows belongs to it
  bool has_line_feeds_ = false;  // once true, a lone CR does not end a line, as it may be part of a name
  std::string raw_;              // not decoded yet
  std::string text_;             // decoded; used up to used_
  std::size_t used_ = 0;
  std::size_t number_ = 0;
};

}  // namespace gfs::cli
