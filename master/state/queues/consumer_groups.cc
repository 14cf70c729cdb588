#include "master/state/queues/consumer_groups.h"

#include <algorithm>

#include "base/encoding/little_endian.h"

namespace gfs::master {

namespace {

constexpr std::size_t kPiece = 16 << 10;
// In the number of a group's ranges: each has its number of tries. Without it all were tried once, and programs that do
// not know the flag can read the group.
constexpr std::uint32_t kWithTries = 1u << 31;
constexpr std::uint32_t kWithSince = 1u << 30;

// What is left of a range, in its order, after parts of it are settled.
std::vector<TakenRange> split(TakenRange rest, const SettledParts& settled, WallMs now) {
  std::vector<TakenRange> pieces;
  for (const bus::SettledRecords& part : settled.parts) {
    const bus::RecordRange cut{std::max(part.range.from, rest.range.from), std::min(part.range.to, rest.range.to)};
    if (cut.from >= cut.to) continue;
    TakenRange before = rest;
    before.range.to = cut.from;
    if (before.range.from < before.range.to) pieces.push_back(before);
    if (part.fate == bus::Fate::again) {
      const auto wait = static_cast<WallMs>(std::min(part.wait_ms, ConsumerGroups::kWaitMax));
      pieces.push_back({cut, ClientId{}, now + wait, part.tries, rest.since});
    } else if (part.fate == bus::Fate::keep) {
      pieces.push_back({cut, rest.member, settled.until, rest.tries, rest.since});
    }
    rest.range.from = cut.to;
  }
  if (rest.range.from < rest.range.to) pieces.push_back(rest);
  return pieces;
}

}  // namespace

const ConsumerGroup* ConsumerGroups::find(InodeId inode, std::string_view name) const {
  auto found = groups_.find({inode, std::string(name)});
  return found == groups_.end() ? nullptr : &found->second;
}

Result<> ConsumerGroups::check(std::string_view name, bus::RecordRange range) {
  const bool control = std::ranges::any_of(name, [](unsigned char c) { return c < ' ' || c == 0x7f; });
  if (name.empty() || name.size() > kNameMax || control)
    return fail(Code::invalid_argument, "a group's name has 1 to {} bytes and no control characters", kNameMax);
  if (range.from > range.to) return fail(Code::invalid_argument, "records from {} to {}", range.from, range.to);
  return {};
}

void ConsumerGroups::settle(InodeId inode, std::string_view name, ClientId member,
                            const std::vector<std::uint64_t>& done) {
  auto group = groups_.find({inode, std::string(name)});
  if (group == groups_.end()) return;
  std::erase_if(group->second.taken, [&](const TakenRange& one) {
    return one.member == member && std::ranges::find(done, one.range.from) != done.end();
  });
}

void ConsumerGroups::settle(InodeId inode, std::string_view name, const SettledParts& settled, WallMs now,
                            Limits limits) {
  auto group = groups_.find({inode, std::string(name)});
  if (settled.parts.empty() || group == groups_.end()) return;
  std::vector<TakenRange>& taken = group->second.taken;
  const std::size_t most = limits == Limits::wide ? kRangesMax + kTakenMax : kPiecesMax;
  std::vector<TakenRange> after;
  after.reserve(taken.size());
  for (std::size_t i = 0; i < taken.size(); ++i) {
    if (taken[i].member != settled.member) {
      after.push_back(taken[i]);
      continue;
    }
    std::vector<TakenRange> pieces = split(taken[i], settled, now);
    const std::size_t later = taken.size() - i - 1;
    if (pieces.size() > 1 && after.size() + pieces.size() + later > most) pieces = {taken[i]};
    after.insert(after.end(), pieces.begin(), pieces.end());
  }
  taken = std::move(after);
}

Result<> ConsumerGroups::make(InodeId inode, std::string_view name, std::uint64_t generation,
                              const std::function<bool(InodeId)>& is_file) {
  if (find(inode, name) != nullptr) return {};
  if (groups_.size() >= kMost) std::erase_if(groups_, [&](const auto& one) { return !is_file(one.first.first); });
  if (groups_.size() >= kMost) return fail(Code::too_large, "there are {} groups of consumers already", groups_.size());
  groups_[{inode, std::string(name)}].generation = generation;
  return {};
}

Result<> ConsumerGroups::take(InodeId inode, std::string_view name, TakenRange wanted, std::uint64_t generation,
                              WallMs now, Limits limits) {
  auto at = groups_.find({inode, std::string(name)});
  if (at == groups_.end()) return fail(Code::conflict, "the group {} was removed", name);
  ConsumerGroup& group = at->second;
  auto there = std::ranges::find(group.taken, wanted.range, &TakenRange::range);
  const bool own = there != group.taken.end() && there->member == wanted.member;
  if (!own && generation != group.generation)
    return fail(Code::conflict, "the file was truncated, or the group was recreated, since these records were read");
  if (own || (there != group.taken.end() && there->until <= now)) {
    if (wanted.tries == 0) wanted.tries = there->tries;
    wanted.since = there->tries == 0 ? now : there->since;
    *there = wanted;
    return {};
  }
  if (there != group.taken.end() || wanted.range.from != group.frontier)
    return fail(Code::conflict, "the records from {} on were given to another consumer", wanted.range.from);
  const auto is_counted = [limits](const TakenRange& one) { return limits == Limits::released || !one.member.nil(); };
  if (group.taken.size() >= kRangesMax ||
      std::cmp_greater_equal(std::ranges::count_if(group.taken, is_counted), kTakenMax))
    return fail(Code::too_large, "{} ranges of records are already in flight", group.taken.size());
  wanted.tries = std::max(wanted.tries, 1u);
  wanted.since = now;
  group.frontier = wanted.range.to;
  group.taken.push_back(wanted);
  return {};
}

bool ConsumerGroups::remove(InodeId inode, std::string_view name) {
  return groups_.erase({inode, std::string(name)}) > 0;
}

void ConsumerGroups::cut(InodeId inode, std::uint64_t size, std::uint64_t generation) {
  for (auto one = groups_.lower_bound({inode, {}}); one != groups_.end() && one->first.first == inode; ++one) {
    ConsumerGroup& group = one->second;
    group.generation = generation;
    group.frontier = std::min(group.frontier, size);
    for (const TakenRange& taken : group.taken) {
      if (taken.range.to > size) group.frontier = std::min(group.frontier, taken.range.from);
    }
    std::erase_if(group.taken, [size](const TakenRange& taken) { return taken.range.to > size; });
  }
}

std::vector<std::string> ConsumerGroups::freeze() const {
  std::vector<std::string> pieces;
  for (const auto& [key, group] : groups_) {
    if (pieces.empty() || pieces.back().size() >= kPiece) pieces.emplace_back();
    std::string& text = pieces.back();
    put(text, key.first.value);
    put_text(text, key.second);
    put(text, group.frontier);
    put(text, group.generation);
    const bool plain = std::ranges::all_of(group.taken, [](const TakenRange& one) { return one.tries == 1; });
    put(text, static_cast<std::uint32_t>(group.taken.size()) | (plain ? 0 : kWithTries) | kWithSince);
    for (const TakenRange& one : group.taken) {
      put(text, one.range.from);
      put(text, one.range.to);
      put_uuid(text, one.member);
      put(text, static_cast<std::uint64_t>(one.until));
      if (!plain) put(text, one.tries);
      put(text, static_cast<std::uint64_t>(one.since));
    }
  }
  return pieces;
}

Result<> ConsumerGroups::load(std::string_view piece) {
  ByteReader taker(piece);
  while (!taker.done()) {
    const InodeId inode{taker.number<std::uint64_t>()};
    const std::string_view name = taker.text();
    ConsumerGroup group;
    group.frontier = taker.number<std::uint64_t>();
    group.generation = taker.number<std::uint64_t>();
    const auto number = taker.number<std::uint32_t>();
    const std::uint32_t count = number & ~(kWithTries | kWithSince);
    for (std::uint32_t i = 0; i < count && !taker.failed(); ++i) {
      TakenRange& one = group.taken.emplace_back();
      one.range.from = taker.number<std::uint64_t>();
      one.range.to = taker.number<std::uint64_t>();
      one.member = taker.uuid<ClientId>();
      one.until = static_cast<WallMs>(taker.number<std::uint64_t>());
      one.tries = (number & kWithTries) == 0 ? 1 : taker.number<std::uint32_t>();
      if ((number & kWithSince) != 0) one.since = static_cast<WallMs>(taker.number<std::uint64_t>());
    }
    const bool sound = !taker.failed() && check(name, {}) && count <= kRangesMax + kTakenMax;
    if (!sound || !groups_.emplace(Key{inode, std::string(name)}, std::move(group)).second)
      return fail(Code::malformed, "a consumer group is damaged, or comes twice");
  }
  return {};
}

std::string ConsumerGroups::dump() const {
  std::string text;
  for (const auto& [key, group] : groups_) {
    text += fmt::format("group {} {} {} {}", key.first, key.second, group.frontier, group.generation);
    for (const TakenRange& one : group.taken)
      text += fmt::format(" {}-{} {} {} x{}", one.range.from, one.range.to, one.member, one.until, one.tries);
    text += "\n";
  }
  return text;
}

}  // namespace gfs::master
