#include "master/cluster/repair/balance_planner.h"

#include <algorithm>
#include <cmath>
#include <set>

#include "master/cluster/repair/space_census.h"

namespace gfs::master {

namespace {

constexpr Duration kReportedWithin = 3s;  // a server's free space
constexpr Duration kQuickSwitch = 500ms;
constexpr std::size_t kStaleRowsPerTick = 20'000;
constexpr std::size_t kStaleRowsAtRest = 4000;  // a site of unequal machines may stay uneven forever
constexpr double kFullMost = 0.9;               // a fuller server takes nothing, even if that would use more racks

}  // namespace

void BalancePlanner::measure(Instant now, WallMs wall) {
  fills_.clear();
  std::map<std::string, std::size_t> numbers;
  std::set<std::size_t> racks;
  for (const auto& [id, server] : servers_.all()) {
    auto known = state_.servers().find(id);
    if (known == state_.servers().end() || !servers_.up(id, now) || !server.reported || server.capacity == 0) continue;

    Fill& fill = fills_[id];
    fill.rack = numbers.try_emplace(known->second.rack, numbers.size()).first->second;
    fill.capacity = server.capacity;
    const SpaceAccount account = server.account();
    fill.room = account.spare_now();
    fill.free = std::min(server.capacity, account.without_quarantine());
    fill.takes = !state_.directives().spared(id, wall) && !servers_.avoided(id, now);
    if (fill.takes) racks.insert(fill.rack);
  }
  racks_ = racks.size();
  find_mean();
  // A balanced cluster is spared the count.
  if (filling_ || furthest() > settings_.threshold / 2) {
    count_stale_bytes();
  } else {
    stale_.clear();
  }
  is_counted_ = std::ranges::all_of(stale_, [](const auto& one) { return one.second.bytes().has_value(); });
  if (is_counted_) filling_ = furthest() > (filling_ ? settings_.threshold / 2 : settings_.threshold);

  while (!arrived_.empty() && now - arrived_.front().first > kReportedWithin) arrived_.pop_front();
  for (const auto& [when, move] : arrived_) expect(move.to, static_cast<double>(move.length));
  for (const auto& [handle, move] : moves_) {
    expect(move.from, -static_cast<double>(move.length));
    expect(move.to, static_cast<double>(move.length));
  }
}

void BalancePlanner::count_stale_bytes() {
  std::erase_if(stale_, [this](const auto& one) { return !fills_.contains(one.first); });
  const std::size_t holdings = servers_.holdings() + 1;
  const std::size_t rows =
      is_counted_ && !stale_.empty() && moves_.empty() && arrived_.empty() ? kStaleRowsAtRest : kStaleRowsPerTick;
  for (auto& [id, fill] : fills_) {
    const Server& server = *servers_.find(id);
    stale_[id].advance(state_, id, server, rows * server.holdings.size() / holdings + 1);
    fill.free = std::min(fill.capacity, fill.free + stale_[id].bytes().value_or(0));
  }
  find_mean();
}

void BalancePlanner::find_mean() {
  double capacity = 0, free = 0;
  for (auto& [id, fill] : fills_) {
    fill.share = fill.expected = 1.0 - static_cast<double>(fill.free) / static_cast<double>(fill.capacity);
    if (!fill.takes) continue;
    capacity += static_cast<double>(fill.capacity);
    free += static_cast<double>(fill.free);
  }
  mean_ = capacity > 0 ? 1.0 - free / capacity : 0;
}

double BalancePlanner::furthest() const {
  double furthest = 0;
  for (const auto& [id, fill] : fills_) {
    if (fill.takes) furthest = std::max(furthest, std::abs(fill.share - mean_));
  }
  return furthest;
}

void BalancePlanner::expect(ServerId server, double bytes) {
  const auto found = fills_.find(server);
  if (found == fills_.end()) return;
  Fill& fill = found->second;
  fill.expected += bytes / static_cast<double>(fill.capacity);
  if (bytes > 0) fill.room -= std::min(fill.room, static_cast<std::uint64_t>(bytes));
}

bool BalancePlanner::busy(ServerId server) const {
  const auto found = loads_.find(server);
  return found != loads_.end() &&
         (found->second.moves >= per_server_ || found->second.bytes >= kPerServerLeast * settings_.chunk_size);
}

bool BalancePlanner::has_room() const {
  if (moves_.size() >= kMovesMost) return false;
  bool source = false, target = false, far = false;  // one end of a move must be far from the mean
  for (const auto& [id, fill] : fills_) {
    if (!fill.takes || busy(id)) continue;
    (fill.share > mean_ ? source : target) = true;
    far = far || std::abs(fill.expected - mean_) >= settings_.threshold / 2;
  }
  return moves_.empty() || !filling_ || (source && target && far);
}

bool BalancePlanner::avoided(ChunkHandle handle, Instant now) const {
  auto found = avoided_.find(handle);
  return found != avoided_.end() && now < found->second + kAvoided;
}

std::size_t BalancePlanner::in_rack(const Chunk& chunk, std::size_t rack) const {
  const auto in_it = [&](ServerId member) { return fills_.at(member).rack == rack; };
  return static_cast<std::size_t>(std::ranges::count_if(chunk.configuration.members, in_it));
}

std::size_t BalancePlanner::racks_of(const Chunk& chunk) const {
  const std::vector<ServerId>& members = chunk.configuration.members;
  std::size_t racks = 0;
  for (auto one = members.begin(); one != members.end(); ++one) {
    const std::size_t rack = fills_.at(*one).rack;
    racks += std::none_of(members.begin(), one, [&](ServerId other) { return fills_.at(other).rack == rack; });
  }
  return racks;
}

bool BalancePlanner::takes(ServerId server, const Fill& fill, const Chunk& chunk, std::uint64_t length) const {
  return fill.takes && !chunk.configuration.has(server) && fill.room >= length && !busy(server) &&
         state_.servers().contains(server);
}

std::optional<BalancePlanner::Move> BalancePlanner::spread(ChunkHandle handle, const Chunk& chunk) const {
  const std::vector<ServerId>& members = chunk.configuration.members;
  const std::size_t racks = racks_of(chunk);
  if (racks >= std::min(racks_, members.size())) return std::nullopt;
  // The fullest server of the rack that has most members.
  ServerId from;
  std::pair<std::size_t, double> worst{1, -1};
  for (ServerId member : members) {
    const Fill& fill = fills_.at(member);
    const std::pair<std::size_t, double> one{in_rack(chunk, fill.rack), fill.share};
    if (one.first < 2 || one <= worst || busy(member)) continue;
    worst = one;
    from = member;
  }
  const std::uint64_t length = size_of_copy(state_, servers_, handle, chunk);
  ServerId to;
  double least = 2;
  for (const auto& [id, fill] : fills_) {
    if (fill.expected >= least || !takes(id, fill, chunk, length) || in_rack(chunk, fill.rack) > 0) continue;
    if (fill.expected > kFullMost) continue;
    least = fill.expected;
    to = id;
  }
  if (from.nil() || to.nil()) return std::nullopt;
  return Move{
      handle, from, to,
      fmt::format("its {} members are in {} racks, none in {}", members.size(), racks, state_.servers().at(to).rack),
      length};
}

std::optional<BalancePlanner::Move> BalancePlanner::fill(ChunkHandle handle, const Chunk& chunk) const {
  // The rack rule may keep the fullest member in place.
  std::optional<Move> best;
  double fullest = mean_;
  for (ServerId member : chunk.configuration.members) {
    const Fill& fill = fills_.at(member);
    if (fill.expected <= fullest || fill.share <= mean_ || !fill.takes || busy(member)) continue;
    if (std::optional<Move> move = fill_from(member, handle, chunk)) {
      fullest = fill.expected;
      best = std::move(move);
    }
  }
  return best;
}

std::optional<BalancePlanner::Move> BalancePlanner::fill_from(ServerId from, ChunkHandle handle,
                                                              const Chunk& chunk) const {
  const Fill& source = fills_.at(from);
  const std::uint64_t length = size_of_copy(state_, servers_, handle, chunk);
  const bool over = source.expected > mean_ + settings_.threshold / 2;
  const bool alone = in_rack(chunk, source.rack) == 1;  // then a rack that has none must take it
  ServerId to;
  double least = mean_;
  for (const auto& [id, fill] : fills_) {
    if (fill.expected >= least || fill.share >= mean_ || !takes(id, fill, chunk, length)) continue;
    if (!over && fill.expected > mean_ - settings_.threshold / 2) continue;
    if (alone && fill.rack != source.rack && in_rack(chunk, fill.rack) > 0) continue;
    const double then = fill.expected + static_cast<double>(length) / static_cast<double>(fill.capacity);
    if (then > source.expected - static_cast<double>(length) / static_cast<double>(source.capacity)) continue;
    least = fill.expected;
    to = id;
  }
  if (to.nil()) return std::nullopt;
  return Move{handle, from, to,
              fmt::format("server {} is {:.0f} % full, server {} {:.0f} %, the mean is {:.0f} %", from,
                          100 * source.expected, to, 100 * least, 100 * mean_),
              length};
}

std::optional<BalancePlanner::Move> BalancePlanner::consider(ChunkHandle handle, const Chunk& chunk,
                                                             Instant now) const {
  const Configuration& configuration = chunk.configuration;
  if (configuration.unwritten || moves_.contains(handle) || avoided(handle, now)) return std::nullopt;
  // Repair takes care of a chunk that lacks members.
  if (configuration.members.empty() || configuration.members.size() > chunk.goal) return std::nullopt;
  for (ServerId member : configuration.members) {
    if (!fills_.contains(member) || state_.directives().drains(member)) return std::nullopt;
  }
  std::optional<Move> move = spread(handle, chunk);
  if (!move && filling_ && is_counted_) move = fill(handle, chunk);
  if (!move || !whole_(handle, chunk)) return std::nullopt;
  return move;
}

std::vector<BalancePlanner::Move> BalancePlanner::plan(Instant now, WallMs wall, bool may) {
  measure(now, wall);
  unwalked_ = may && (filling_ || racks_ >= 2) ? kPiece : 0;
  return refill(now);
}

std::vector<BalancePlanner::Move> BalancePlanner::refill(Instant now) {
  std::vector<Move> moves;
  bool goes_on = unwalked_ > 0 && has_room();
  if (!goes_on) return moves;
  bool at_end = true;
  state_.chunks().walk(at_, [&](ChunkHandle handle, const Chunk& chunk) {
    at_end = goes_on && unwalked_ > 0;
    if (!at_end) return false;
    --unwalked_;
    at_ = handle;
    std::optional<Move> move = consider(handle, chunk, now);
    if (!move) return true;
    expect(move->from, -static_cast<double>(move->length));
    expect(move->to, static_cast<double>(move->length));
    for (const ServerId server : {move->from, move->to}) {
      ++loads_[server].moves;
      loads_[server].bytes += move->length;
    }
    moves_.emplace(handle, *move);
    moves.push_back(std::move(*move));
    goes_on = has_room();
    return true;
  });
  if (at_end) at_ = {};
  return moves;
}

void BalancePlanner::note_switch(Duration took) {
  per_server_ = std::clamp(took < kQuickSwitch ? per_server_ + 1 : per_server_ - 1, kPerServerLeast, kPerServerMost);
}

void BalancePlanner::done(const Move& move, Ended how, Instant now) {
  if (moves_.erase(move.handle) == 0) return;
  for (const ServerId server : {move.from, move.to}) {
    loads_[server].bytes -= move.length;
    if (--loads_[server].moves == 0) loads_.erase(server);
  }
  if (how == Ended::not_tried) return;
  if (how == Ended::failed) {
    std::erase_if(avoided_, [&](const auto& one) { return one.second + kAvoided < now; });
    if (avoided_.size() >= kAvoidedMax) avoided_.erase(avoided_.begin());
    avoided_[move.handle] = now;
    return;
  }
  if (const auto stale = stale_.find(move.from); stale != stale_.end())
    stale->second.note_moved_away(move.handle, move.length);
  arrived_.emplace_back(now, move);
}

}  // namespace gfs::master
