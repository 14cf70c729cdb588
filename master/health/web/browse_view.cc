#include "master/health/web/browse_view.h"

#include <algorithm>
#include <charconv>

#include "bus/monitoring/status_json.h"
#include "master/state/namespace/path.h"

namespace gfs::master {

namespace {

using BrowseJson = nlohmann::ordered_json;

constexpr std::size_t kBrowseRowsMax = 50, kLargestShown = 5;
constexpr std::size_t kLargestScanMax = 10'000;  // entries

std::string percent_encoded(std::string_view bytes) {
  std::string text;
  for (const char one : bytes) {
    if ((one >= 'a' && one <= 'z') || (one >= 'A' && one <= 'Z') || (one >= '0' && one <= '9') ||
        std::string_view("/._-").contains(one)) {
      text += one;
    } else {
      text += fmt::format("%{:02X}", static_cast<unsigned char>(one));
    }
  }
  return text;
}

BrowseJson browsed_inode(const MasterState& state, InodeId inode) {
  const bus::FileInfo info = state.info(inode, {});
  Usage usage = state.names().whole(inode);
  // Snapshots share their chunks with the files, so their sizes do not show where the space is.
  if (const InodeId snapshots = state.names().snapshots().directory();
      inode == Namespace::kRoot && snapshots.value != 0) {
    usage.bytes -= state.names().usage(snapshots).bytes;
    usage.files -= state.names().usage(snapshots).files;
  }
  return {{"type", info.type == FileType::directory ? "dir"
                   : info.type == FileType::link    ? "link"
                                                    : "file"},
          {"bytes", usage.bytes},
          {"files", usage.files},
          {"replicas", info.replicas},
          {"mtime_ms", info.mtime_ms},
          {"packed", info.packed},
          {"incomplete", info.incomplete},
          {"target", percent_encoded(info.target)}};
}

BrowseJson browsed_policy(const bus::GetPolicy::Reply& policy, std::string_view path) {
  // The rule of a file with several names may come from a directory that the viewer must not see.
  const auto limit = [path](std::int64_t ms, std::uint64_t bytes, const std::string& holder) -> BrowseJson {
    return {
        {"ms", ms}, {"bytes", bytes}, {"from", holder == "/" || is_in(holder, path) ? percent_encoded(holder) : ""}};
  };
  const bus::Policy& rules = policy.effective;
  return {{"replicas", rules.replicas},
          {"minimum_for_writing", rules.minimum_for_writing},
          {"ack", rules.ack == static_cast<std::int64_t>(bus::AckMode::primary) ? "primary" : "all"},
          {"trash_ms", rules.trash_ms},
          {"quota_files", rules.quota_files},
          {"quota_bytes", rules.quota_bytes},
          {"retention", limit(policy.keep_ms, policy.keep_bytes, policy.keep_from)},
          {"expiry", limit(policy.expire_ms, policy.expire_bytes, policy.expire_from)}};
}

BrowseJson browsed_entries(const MasterState& state, InodeId directory, const std::string& from) {
  BrowseJson entries = BrowseJson::array();
  std::string next;
  const auto add = [&](std::string_view name, InodeId inode) {
    if (entries.size() == kBrowseRowsMax) {
      next = percent_encoded(name);
      return false;
    }
    entries.emplace_back(browsed_inode(state, inode))["name"] = percent_encoded(name);
    return true;
  };
  if (const InodeId first = from.empty() ? InodeId() : state.names().child(directory, from); first.value != 0)
    add(from, first);
  state.names().list(directory, from, add);
  return {{"entries", std::move(entries)}, {"next", next}};
}

// Null if the directory has too many entries to rank them in one turn of the loop.
BrowseJson largest_entries(const Namespace& names, InodeId directory) {
  if (names.inode(directory)->size > kLargestScanMax) return {};
  std::multimap<std::uint64_t, std::string, std::greater<>> largest;
  names.list(directory, {}, [&](std::string_view name, InodeId inode) {
    const std::uint64_t bytes = inode == names.snapshots().directory() ? 0 : names.whole(inode).bytes;
    if (bytes > (largest.size() < kLargestShown ? 0 : largest.rbegin()->first)) largest.emplace(bytes, name);
    if (largest.size() > kLargestShown) largest.erase(std::prev(largest.end()));
    return true;
  });
  BrowseJson json = BrowseJson::array();
  for (const auto& [bytes, name] : largest) json.push_back({{"name", percent_encoded(name)}, {"bytes", bytes}});
  return json;
}

BrowseJson browsed_chunk(const MasterState& state, const bus::ListChunks::Chunk& chunk) {
  BrowseJson replicas = BrowseJson::array();
  for (const bus::ListChunks::Holder& one : chunk.members) {
    const auto known = state.servers().find(one.server);
    const bool named = known != state.servers().end() && !known->second.name.empty();
    replicas.push_back({{"machine", named ? known->second.name : one.address}, {"state", one.state}});
  }
  return {{"index", chunk.index},
          {"handle", hex(chunk.handle)},
          {"bytes", chunk.length},
          {"replicas", std::move(replicas)}};
}

Task<BrowseJson> browsed_chunks(BrowseSources sources, InodeId file, std::string path, std::string from) {
  std::uint32_t first = 0;
  const auto [end, error] = std::from_chars(from.data(), from.data() + from.size(), first);
  if (!from.empty() && (error != std::errc() || end != from.data() + from.size()))
    co_await fail(Code::invalid_argument, "the page of a file starts at the index of a chunk");
  // Sparse files and logs with retention have gaps, which must not become empty pages.
  std::vector<std::uint32_t> indexes;
  std::string next;
  sources.state.chunks().walk_file(file, first, [&](std::uint32_t index, ChunkHandle) {
    if (indexes.size() == kBrowseRowsMax) {
      next = std::to_string(index);
      return false;
    }
    indexes.push_back(index);
    return true;
  });
  BrowseJson chunks = BrowseJson::array();
  for (const std::uint32_t index : indexes) {
    const bus::ListChunks ask{path, index, 1};
    const bus::ListChunks::Reply found = co_await sources.admin.list_chunks(ask, {});
    for (const bus::ListChunks::Chunk& one : found.chunks) chunks.push_back(browsed_chunk(sources.state, one));
  }
  co_return BrowseJson{{"chunks", std::move(chunks)}, {"next", next}};
}

}  // namespace

Task<std::string> browse_view(BrowseSources sources, std::string top, std::string path, std::string from) {
  if (from.size() > kComponentMax) co_await fail(Code::invalid_argument, "a name has at most {} bytes", kComponentMax);
  const bus::GetPolicy ask{path};
  const bus::GetPolicy::Reply policy = co_await sources.policies.get_policy(ask, {});
  const Namespace& names = sources.state.names();
  const InodeId inode = co_await names.find(path);
  BrowseJson json = browsed_inode(sources.state, inode);
  json["top"] = percent_encoded(top);
  json["path"] = percent_encoded(path);
  json["file_pages"] = sources.gateways.pages_for(path);
  json["policy"] = browsed_policy(policy, path);
  if (const FileType type = names.inode(inode)->type; type == FileType::directory) {
    json.update(browsed_entries(sources.state, inode, from));
    json["largest"] = largest_entries(names, inode);
    json["has_snapshots"] = path == "/" && names.snapshots().size() > 0;
  } else if (type == FileType::file) {
    json.update(co_await browsed_chunks(sources, inode, path, from));
  }
  co_return bus::json_line(json);
}

}  // namespace gfs::master
