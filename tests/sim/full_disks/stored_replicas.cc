#include "tests/sim/full_disks/stored_replicas.h"

#include <algorithm>

namespace gfs::sim::full_disks {

std::string check_stored_replicas(Daemon& server, const ChunkWatch& watch, const LiveFiles& files) {
  // A replica that is moving may be in a quarantine directory.
  std::multimap<std::string, std::string> stored;  // by the handle in hex
  for (const SimDisk* disk : server.disks()) {
    for (const std::string& path : disk->files()) {
      if (!path.ends_with(".data")) continue;
      const std::string name = path.substr(path.rfind('/') + 1);
      stored.emplace(name.substr(0, name.find('.')), disk->read_now(path).value_or(""));
    }
  }
  for (const auto& [handle, chunk] : watch.live_chunks()) {
    const master::Configuration& configuration = chunk.configuration;
    if (!configuration.has(server.id) || configuration.settled != configuration.version) continue;
    const auto file = files.all().find(watch.state().names().path_of(chunk.inode));
    if (file == files.all().end() || !file->second.is_final) continue;
    const std::uint64_t size = watch.state().chunk_size();
    const std::string_view expected = std::string_view(file->second.content).substr(chunk.index * size, size);
    const auto [first, last] = stored.equal_range(hex(handle));
    if (std::any_of(first, last, [&](const auto& replica) { return replica.second == expected; })) continue;
    return fmt::format("after a power cut, {} has {} data files of chunk {} of {}, but none with its bytes",
                       server.name(), std::distance(first, last), handle, file->first);
  }
  return {};
}

}  // namespace gfs::sim::full_disks
