#include "master/state/alerts.h"

#include "base/encoding/little_endian.h"

namespace gfs::master {

WallMs Alerts::muted(std::string_view code, WallMs now) const {
  const auto found = entries_.find(code);
  return found == entries_.end() ? 0 : std::max<WallMs>(found->second.muted_until - now, 0);
}

Result<> Alerts::note(const NoteAlertOp& op, WallMs now, Limits limits) {
  const std::size_t codes_max = limits == Limits::wide ? kWideCodesMax : kCodesMax;
  const std::size_t code_max = limits == Limits::wide ? kWideCodeMax : kCodeMax;
  if (op.code.size() > code_max || (entries_.size() >= codes_max && !entries_.contains(op.code)))
    return fail(Code::too_large, "alerts are kept for {} health codes of {} bytes", codes_max, code_max);
  Entry& entry = entries_[op.code];
  if (op.told >= 0) entry.told = op.told;
  if (op.muted_until >= 0) entry.muted_until = op.muted_until;
  if (entry.muted_until <= now) entry.muted_until = 0;
  if (entry.told == 0 && entry.muted_until == 0) entries_.erase(op.code);
  return {};
}

std::string Alerts::freeze() const {
  std::string text;
  for (const auto& [code, entry] : entries_) {
    put_text(text, code);
    put(text, static_cast<std::uint64_t>(entry.told));
    put(text, static_cast<std::uint64_t>(entry.muted_until));
  }
  return text;
}

Result<> Alerts::load(std::string_view piece) {
  ByteReader reader(piece);
  while (!reader.done()) {
    NoteAlertOp op;
    op.code = reader.text();
    op.told = static_cast<WallMs>(reader.number<std::uint64_t>());
    op.muted_until = static_cast<WallMs>(reader.number<std::uint64_t>());
    if (reader.failed() || !note(op, 0, Limits::wide)) return fail(Code::malformed, "the alerts are damaged");
  }
  return {};
}

std::string Alerts::dump() const {
  std::string text;
  for (const auto& [code, entry] : entries_)
    text += fmt::format("alert {} {} {}\n", code, entry.told, entry.muted_until);
  return text;
}

}  // namespace gfs::master
