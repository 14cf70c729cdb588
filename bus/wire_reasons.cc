#include "bus/wire_reasons.h"

#include <algorithm>

namespace gfs::bus {

namespace {

constexpr std::size_t kReasonsMax = 8, kReasonMax = 128;
constexpr unsigned kCauseShift = 16;

}  // namespace

WireReasons pack_reasons(const std::vector<Reason>& why) {
  WireReasons wire;
  for (const Reason& step : std::span(why).last(std::min(why.size(), kReasonsMax))) {
    wire.texts.push_back(cut_text(step.server, kReasonMax));
    wire.texts.push_back(cut_text(step.text(), kReasonMax));
    wire.fields.push_back(std::to_underlying(step.code) | std::uint32_t{std::to_underlying(step.cause)} << kCauseShift);
  }
  return wire;
}

std::vector<Reason> unpack_reasons(std::span<const std::string> texts, std::span<const std::uint32_t> fields) {
  std::vector<Reason> why(std::min(texts.size() / 2, kReasonsMax));
  for (std::size_t i = 0; i < why.size(); ++i) {
    Reason& step = why[i];
    if (i < fields.size()) {
      step.code = static_cast<Code>(fields[i]);
      step.cause = static_cast<Cause>(fields[i] >> kCauseShift);
    }
    step.server = cut_text(texts[2 * i], kReasonMax);
    step.reason = cut_text(texts[2 * i + 1], kReasonMax);
    if (step.code != Code::ok)
      step.reason.erase(0, name_of(step.code).size() + 2);  // Reason::text() has added "CODE: "
  }
  return why;
}

std::string cut_text(std::string text, std::size_t size) {
  if (text.size() <= size) return text;
  while (size > 0 && (static_cast<unsigned char>(text[size]) & 0xc0) == 0x80) --size;
  text.resize(size);
  return text;
}

}  // namespace gfs::bus
