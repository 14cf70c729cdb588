#include "client_cli/cli/session/script_lines.h"

#include <algorithm>
#include <utility>

namespace gfs::cli {

namespace {

constexpr std::size_t kLineMax = 1 << 20;
constexpr std::size_t kEncodingProbeSize = 4;  // bytes needed to detect the encoding

void append_utf8(std::string& text, char32_t code) {
  const auto tail = [&](int shift) { text += static_cast<char>(0x80 | (code >> shift & 0x3f)); };
  if (code < 0x80) {
    text += static_cast<char>(code);
  } else if (code < 0x800) {
    text += static_cast<char>(0xc0 | code >> 6);
    tail(0);
  } else if (code < 0x10000) {
    text += static_cast<char>(0xe0 | code >> 12);
    tail(6);
    tail(0);
  } else {
    text += static_cast<char>(0xf0 | code >> 18);
    tail(12);
    tail(6);
    tail(0);
  }
}

}  // namespace

void ScriptLines::add(std::string_view bytes) {
  raw_ += bytes;
  if (encoding_ == Encoding::unknown) recognise();
}

void ScriptLines::recognise() {
  const bool enough = raw_.size() >= kEncodingProbeSize || raw_.find_first_of("\r\n") != std::string::npos || at_end_;
  if (!enough) return;
  const auto begins = [this](std::string_view mark) { return raw_.starts_with(mark); };
  const auto is_zero = [this](std::size_t i) { return i < raw_.size() && raw_[i] == '\0'; };
  if (begins("\xff\xfe") || (is_zero(1) && !is_zero(0))) {
    encoding_ = Encoding::utf16_little;
  } else if (begins("\xfe\xff") || (is_zero(0) && !is_zero(1))) {
    encoding_ = Encoding::utf16_big;
  } else {
    encoding_ = Encoding::utf8;
  }
  if (begins("\xef\xbb\xbf")) raw_.erase(0, 3);
  if (begins("\xff\xfe") || begins("\xfe\xff")) raw_.erase(0, 2);
}

Result<> ScriptLines::decode() {
  if (encoding_ == Encoding::unknown) return {};
  if (encoding_ == Encoding::utf8) {
    text_ += std::exchange(raw_, {});
    return {};
  }
  const auto unit = [this](std::size_t at) {
    const auto first = static_cast<unsigned char>(raw_[at]), second = static_cast<unsigned char>(raw_[at + 1]);
    return static_cast<char32_t>(encoding_ == Encoding::utf16_big ? first << 8 | second : second << 8 | first);
  };
  std::size_t at = 0;
  bool whole = true;
  while (whole && at + 2 <= raw_.size()) {
    char32_t code = unit(at);
    const bool high = code >= 0xd800 && code < 0xdc00;
    if (high && at + 4 > raw_.size() && !at_end_) break;
    const char32_t low = high && at + 4 <= raw_.size() ? unit(at + 2) : 0;
    if (high && low >= 0xdc00 && low < 0xe000) {
      code = 0x10000 + ((code - 0xd800) << 10) + (low - 0xdc00);
      at += 2;
    } else if (code >= 0xd800 && code < 0xe000) {
      whole = false;
    }
    at += 2;
    append_utf8(text_, code);
  }
  raw_.erase(0, at);
  broken_ = broken_ || !whole || (at_end_ && !raw_.empty());
  if (!broken_) return {};
  return fail(Code::malformed, "the script is not valid UTF-16; save it as UTF-8");
}

Result<std::optional<std::string>> ScriptLines::next() {
  if (encoding_ == Encoding::unknown) recognise();
  Result<> decoded = decode();
  if (!decoded) return fail(std::move(decoded));
  if (after_return_ && used_ < text_.size()) {
    after_return_ = false;
    has_line_feeds_ = text_[used_] == '\n';
    if (has_line_feeds_) ++used_;
  }
  const std::size_t end = text_.find_first_of(has_line_feeds_ ? "\n" : "\r\n", used_);
  const bool unfinished = end == std::string::npos;
  const std::size_t size = std::min(end, text_.size()) - used_;
  if (size > kLineMax) return fail(Code::too_large, "a line of the script is longer than 1 MiB");
  if (unfinished && (!at_end_ || size == 0)) {
    text_.erase(0, std::exchange(used_, 0));
    return std::optional<std::string>();
  }
  ++number_;
  std::string line = text_.substr(used_, size);
  used_ += size + (unfinished ? 0 : 1);
  after_return_ = !unfinished && text_[end] == '\r';
  has_line_feeds_ = !after_return_;
  return std::optional(std::move(line));
}

}  // namespace gfs::cli
