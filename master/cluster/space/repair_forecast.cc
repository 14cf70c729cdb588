#include "master/cluster/space/repair_forecast.h"

#include <algorithm>
#include <functional>
#include <utility>

namespace gfs::master {

namespace {

constexpr std::uint64_t kServerRoomMax = std::uint64_t{1} << 52;  // keeps the sums in range, whatever servers report

using Taker = std::pair<const ServerId, std::uint64_t>;  // with its remaining space

// The copies that the chunks of one set need.
struct SetCopies {
  std::vector<Taker*> takers;  // the servers that have no replica
  std::uint64_t copies = 0, bytes = 0;
};

// Takes the space, and notes what does not fit. A server takes at most one replica of each byte.
void distribute(SetCopies set, RepairForecast& forecast) {
  std::ranges::sort(set.takers, std::greater(), [](const Taker* one) { return one->second; });
  double rooms_left = 0;
  for (const Taker* one : set.takers) rooms_left += static_cast<double>(one->second);
  std::uint64_t left = set.copies * set.bytes;
  for (Taker* one : set.takers) {
    std::uint64_t& room = one->second;
    const double share = static_cast<double>(room) / std::max(rooms_left, 1.0);
    rooms_left -= static_cast<double>(room);
    const auto wanted = static_cast<std::uint64_t>(share * static_cast<double>(left)) + 1;
    const std::uint64_t bytes = std::min({wanted, left, room, set.bytes});
    room -= bytes;
    left -= bytes;
  }
  forecast.missing += left;
  for (const Taker* one : set.takers) {
    if (left > 0 && one->second == 0) forecast.short_of_space.insert(one->first);
  }
}

}  // namespace

RepairForecast forecast_repair(const ReplicaSets& sets, RepairServers servers) {
  RepairForecast forecast;
  std::vector<SetCopies> all;
  for (const auto& [set, bytes] : sets) {
    const auto staying = static_cast<std::uint64_t>(
        std::ranges::count_if(set.holders, [&servers](ServerId one) { return servers.staying.contains(one); }));
    if (staying >= set.goal || bytes.kept == 0) continue;
    SetCopies copies{.takers = {}, .copies = 0, .bytes = bytes.kept};
    for (Taker& taker : servers.takers) {
      if (!std::ranges::binary_search(set.holders, taker.first)) copies.takers.push_back(&taker);
    }
    copies.copies = std::min<std::uint64_t>(set.goal - staying, copies.takers.size());
    forecast.needed += copies.copies * bytes.kept;
    forecast.unplaceable += (set.goal - staying - copies.copies) * bytes.kept;
    all.push_back(std::move(copies));
  }
  // The sets with the least choice come first.
  std::ranges::sort(all, {}, [](const SetCopies& one) { return one.takers.size() - one.copies; });
  for (SetCopies& one : all) distribute(std::move(one), forecast);
  return forecast;
}

// A server holds at most one replica of each byte, so X bytes fit if the sum of min(room, X) is at least replicas * X.
// That holds if, for each k below `replicas`, the servers without the k largest have room for the other replicas.
std::uint64_t replicated_room(std::vector<std::uint64_t> rooms, std::uint64_t replicas) {
  std::ranges::sort(rooms);
  replicas = std::min<std::uint64_t>(replicas, rooms.size());
  if (replicas == 0) return 0;
  std::uint64_t sum = 0, fits = UINT64_MAX;
  for (std::size_t i = 0; i < rooms.size(); ++i) {
    sum += std::min(rooms[i], kServerRoomMax);
    const std::uint64_t larger = rooms.size() - 1 - i;
    if (larger < replicas) fits = std::min(fits, sum / (replicas - larger));
  }
  return fits;
}

}  // namespace gfs::master
