#include "master/cluster/servers/cluster_space.h"

#include <algorithm>
#include <span>
#include <vector>

namespace gfs::master {

ClusterSpace measure_space(const ServerTable& servers, std::size_t needed, std::size_t replicas, std::uint64_t deleted,
                           Instant now, std::uint64_t expected, const std::set<ServerId>& spared) {
  ClusterSpace all;
  std::size_t fits = 0, fits_well = 0;
  std::vector<std::pair<std::uint64_t, ServerId>> due;
  for (const auto& [id, server] : servers.all()) {
    if (!servers.up(id, now)) continue;
    const ServerSpace& space = server.space;
    if (space.full()) {
      ++all.full;
    } else if (space.nearly_full()) {
      ++all.nearly_full;
    }
    const bool takes_a_chunk = space.space().capacity == 0 || server.fits_on_a_disk(space.space().chunk);
    fits += takes_a_chunk;
    fits_well += takes_a_chunk && !space.nearly_full();
    // The quarantine is purged before the trash.
    const SpaceAccount account = server.account();
    const FreeSpace& disk = space.space();
    const std::uint64_t wanted = disk.capacity == 0 ? 0 : disk.less(disk.free).due_from_trash() + expected;
    const std::uint64_t missing = wanted - std::min(wanted, account.without_quarantine());
    // So is garbage, which may wait for readers. Some garbage stays, so a server in its reserve does not count on it.
    const std::uint64_t coming = account.garbage - std::min(account.garbage, server.refused_garbage_bytes);
    const bool can_wait = coming >= missing && !space.full() && !space.nearly_full();
    due.emplace_back(can_wait ? 0 : missing, id);
  }
  if (due.size() < needed || due.empty()) return all;  // too few servers are up, so free space would not help
  all.no_chunk_fits = fits < needed;
  all.few_fit = fits_well < needed;
  // A server that awaits its upgrade may have the missing space. Only writers that would stop justify a purge then.
  const bool awaits_space = servers.any_other_version(now);
  if (awaits_space && !all.no_chunk_fits && !(all.few_fit && expected > 0)) return all;
  // The space of a server that gets no chunks helps no writer and no copy.
  const auto is_spared = [&spared](const auto& one) { return spared.contains(one.second); };
  if (due.size() - std::ranges::count_if(due, is_spared) >= std::max<std::size_t>(needed, 1))
    std::erase_if(due, is_spared);
  std::ranges::sort(due);
  all.due_from_trash =
      due[std::max<std::size_t>(needed, 1) - 1].first * due.size() / std::max<std::size_t>(replicas, 1);
  if (awaits_space) return all;
  for (const auto& [bytes, id] : std::span(due).first(std::min(replicas, due.size()))) {
    const SpaceAccount account = servers.find(id)->account();
    const bool could_take_a_chunk = account.without_quarantine() + deleted >= account.now.chunk;
    if (bytes > 0 && could_take_a_chunk) all.due_for_replicas[id] = bytes;
  }
  return all;
}

}  // namespace gfs::master
