#include "master/state/namespace/retention.h"

#include <algorithm>

#include "base/encoding/little_endian.h"
#include "base/map_lookup.h"

namespace gfs::master {

Result<> check_rule(const Retention::Rule& rule) {
  if (rule.age < 0 || rule.age > Retention::kAgeMax)
    return fail(Code::invalid_argument, "a retention time of {} ms is invalid: the limit is ten years", rule.age);
  if (rule.bytes > Retention::kSizeMax)
    return fail(Code::invalid_argument, "{} bytes to keep: at most {}", rule.bytes, Retention::kSizeMax);
  return {};
}

const Retention::Rule* Retention::rule(InodeId inode) const { return find_or_null(rules_, inode); }

Result<> Retention::set_rule(InodeId inode, Rule rule) {
  Result<> sense = check_rule(rule);
  if (!sense) return sense;
  if (!rules_.contains(inode) && rules_.size() >= kRulesMax)
    return fail(Code::too_large, "{} files and directories already have a retention policy, which is the limit",
                kRulesMax);
  rules_[inode] = rule;
  return {};
}

std::uint64_t Retention::begin(InodeId file) const {
  auto found = heads_.find(file);
  return found == heads_.end() ? 0 : found->second.begin;
}

const std::vector<Retention::Mark>& Retention::marks(InodeId file) const {
  static const std::vector<Mark> kNone;
  auto found = heads_.find(file);
  return found == heads_.end() ? kNone : found->second.marks;
}

void Retention::set_begin(InodeId file, std::uint64_t begin) {
  Head& head = heads_[file];
  head.begin = begin;
  head.gaps = std::min(head.gaps, begin);
  if (head.empty()) heads_.erase(file);
}

std::uint64_t Retention::expired_gaps(InodeId file) const {
  const auto found = heads_.find(file);
  return found == heads_.end() ? 0 : found->second.gaps;
}

void Retention::add_expired_gaps(InodeId file, std::uint64_t bytes) {
  if (bytes > 0) heads_.at(file).gaps += bytes;
}

void Retention::mark(InodeId file, Mark mark) {
  std::vector<Mark>& marks = heads_[file].marks;
  if (!marks.empty() && marks.back().chunks >= mark.chunks) return;
  if (marks.size() >= kMarksMax) {
    std::vector<Mark> fewer;
    for (std::size_t i = 1; i < marks.size(); i += 2) fewer.push_back(marks[i]);
    marks = std::move(fewer);
  }
  marks.push_back(mark);
}

void Retention::cut(InodeId file, std::uint32_t chunks) {
  auto found = heads_.find(file);
  if (found == heads_.end()) return;
  std::erase_if(found->second.marks, [chunks](const Mark& mark) { return mark.chunks > chunks; });
  if (found->second.empty()) heads_.erase(found);
}

void Retention::erase(InodeId inode) {
  if (!rules_.empty()) rules_.erase(inode);
  if (!heads_.empty()) heads_.erase(inode);
}

std::string Retention::freeze() const {
  std::string piece;
  if (rules_.empty() && heads_.empty()) return piece;
  put(piece, static_cast<std::uint32_t>(rules_.size()));
  for (const auto& [inode, rule] : rules_) {
    put(piece, inode.value);
    put(piece, static_cast<std::uint64_t>(rule.age));
    put(piece, rule.bytes);
  }
  for (const auto& [file, head] : heads_) {
    put(piece, file.value);
    put(piece, head.begin);
    put(piece, static_cast<std::uint32_t>(head.marks.size()));
    for (const Mark& mark : head.marks) {
      put(piece, mark.chunks);
      put(piece, static_cast<std::uint64_t>(mark.time));
    }
  }
  return piece;
}

Result<> Retention::load(std::string_view piece) {
  ByteReader taker(piece);
  const auto rules = taker.number<std::uint32_t>();
  for (std::uint32_t i = 0; i < rules && !taker.failed(); ++i) {
    const InodeId inode{taker.number<std::uint64_t>()};
    Rule rule;
    rule.age = static_cast<WallMs>(taker.number<std::uint64_t>());
    rule.bytes = taker.number<std::uint64_t>();
    if (taker.failed() || rules_.contains(inode) || !set_rule(inode, rule))
      return fail(Code::malformed, "the rule for keeping {} is damaged, or comes twice", inode);
  }
  while (!taker.done() && !taker.failed()) {
    const InodeId file{taker.number<std::uint64_t>()};
    Head head;
    head.begin = taker.number<std::uint64_t>();
    const auto marks = taker.number<std::uint32_t>();
    for (std::uint32_t i = 0; i < marks && !taker.failed(); ++i) {
      const auto chunks = taker.number<std::uint32_t>();
      head.marks.push_back({chunks, static_cast<WallMs>(taker.number<std::uint64_t>())});
    }
    const bool rising = std::ranges::is_sorted(head.marks, std::ranges::less_equal{}, &Mark::chunks);
    const bool sound = !taker.failed() && marks <= kMarksMax && rising && !head.empty();
    if (!sound || !heads_.emplace(file, std::move(head)).second)
      return fail(Code::malformed, "where file {} begins is damaged, or comes twice", file);
  }
  if (taker.failed()) return fail(Code::malformed, "the rules for keeping are cut off");
  return {};
}

std::string Retention::freeze_gaps() const {
  std::string piece;
  for (const auto& [file, head] : heads_) {
    if (head.gaps == 0) continue;
    put(piece, file.value);
    put(piece, head.gaps);
  }
  return piece;
}

Result<> Retention::load_gaps(std::string_view piece) {
  for (ByteReader reader(piece); !reader.done();) {
    const InodeId file{reader.u64()};
    const std::uint64_t bytes = reader.u64();
    if (reader.failed() || bytes > begin(file) || expired_gaps(file) != 0)
      return fail(Code::malformed, "the expired gaps of file {} are damaged", file);
    add_expired_gaps(file, bytes);
  }
  return {};
}

std::string Retention::dump() const {
  std::string text;
  for (const auto& [inode, rule] : rules_) text += fmt::format("keep {} {} {}\n", inode, rule.age, rule.bytes);
  for (const auto& [file, head] : heads_) {
    text += fmt::format("begin {} {}", file, head.begin);
    if (head.gaps > 0) text += fmt::format(" gaps {}", head.gaps);
    for (const Mark& mark : head.marks) text += fmt::format(" {}@{}", mark.chunks, mark.time);
    text += '\n';
  }
  return text;
}

}  // namespace gfs::master
