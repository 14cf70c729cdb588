// Recovery, quarantine: lists the replicas in quarantine, and undoes moves that were interrupted.
//
//   metadata file in the chunk's folder     held: the move into quarantine was not completed, or the move back was
//   metadata file only in quarantine        in quarantine: its data file is moved there, too
//   only a data file in quarantine          removed: the rest of a replica that was being unlinked
#include "base/log.h"
#include "chunkserver/store/recovery.h"
#include "chunkserver/store/sparse_write.h"

namespace gfs::chunkserver {

Task<> Recovery::read_quarantine() {
  std::vector<Disk::Entry> entries = co_await store_.core_.disk.list(kQuarantineFolder);
  std::map<std::string, std::uint64_t> data;  // stored bytes by path, without suffix
  std::vector<Quarantined> found;
  for (const Disk::Entry& entry : entries) {
    if (entry.is_directory) continue;
    if (std::optional<Quarantined> one = quarantined_of(entry.name, ".meta")) {
      found.push_back(*one);
    } else if (std::optional<Quarantined> of = quarantined_of(entry.name, ".data")) {
      data[of->path()] = entry.stored;
    } else {
      log::warn("foreign_file_ignored", {{"path", kQuarantineFolder + "/" + entry.name}});
    }
  }
  for (Quarantined& entry : found) {
    last_lsn_ = std::max(last_lsn_, entry.lsn);
    auto file = data.find(entry.path());
    const bool has_data = file != data.end();
    Chunk* held = store_.chunks_.look_up(entry.handle);
    if (held != nullptr && held->meta_lsn <= entry.lsn) {
      co_await undo_quarantine(entry, has_data);
    } else {
      if (has_data) entry.bytes = file->second;
      if (!has_data) without_data_.push_back(entry);
      store_.core_.quarantine.add(entry);
    }
    if (has_data) data.erase(file);
  }
  for (const auto& [path, size] : data) {
    Quarantined alone = *quarantined_of(path.substr(kQuarantineFolder.size() + 1), "");
    Chunk* held = store_.chunks_.look_up(alone.handle);
    if (held != nullptr && held->meta_lsn <= alone.lsn) {
      co_await undo_quarantine(alone, true);
    } else if (broken_meta_.contains(alone.handle)) {
      log::warn("foreign_file_ignored", {{"path", path + ".data"}});
    } else {
      std::string rest = path + ".data";
      co_await store_.core_.disk.remove(rest);
    }
  }
}

Task<> Recovery::undo_quarantine(Quarantined entry, bool has_data) {
  std::string meta = entry.path() + ".meta";
  std::string data = entry.path() + ".data";
  std::string place = data_path(entry.handle);
  if (has_data) {
    const bool there = co_await store_.core_.disk.exists(place);
    // An interrupted rename may have left the file with two names.
    if (there) {
      co_await store_.core_.disk.remove(data);
    } else {
      co_await store_.core_.disk.rename(data, place);
    }
  }
  co_await remove_if_there(store_.core_.disk, std::move(meta));
  std::string folder = chunk_folder(entry.handle);
  co_await store_.moves_.sync_folders(folder);
}

// The move out of quarantine was interrupted after the data file. The chunk is not held, so its data file goes back.
Task<> Recovery::finish_quarantine() {
  for (Quarantined& entry : without_data_) {
    if (store_.chunks_.contains(entry.handle) || broken_meta_.contains(entry.handle)) continue;
    if (store_.core_.quarantine.void_through(entry.handle) != entry.lsn) continue;
    std::string place = data_path(entry.handle);
    const bool there = co_await store_.core_.disk.exists(place);
    if (!there) continue;
    std::string data = entry.path() + ".data";
    std::string folder = chunk_folder(entry.handle);
    co_await store_.moves_.move(place, data, folder);
    std::shared_ptr<File> file = co_await store_.core_.disk.open(data, Disk::Mode::read);
    store_.core_.quarantine.remove(entry);
    const std::uint64_t size = co_await file->size();
    entry.bytes = co_await stored_size(&store_.core_.disk, data, size);
    store_.core_.quarantine.add(entry);
  }
}

}  // namespace gfs::chunkserver
