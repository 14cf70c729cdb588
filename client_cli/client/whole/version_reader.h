// VersionReader: reads one whole version of a file, without gaps, or fails (docs/design/versions.md).
//
//   VersionReader reader(filesystem, path);
//   co_await reader.open({.path = path});
//   co_await reader.read_all(sink);
//
// The bytes are of one version only if confirm() succeeds after them. Until then the file is kept, even if it is removed.
//
// Used on the Filesystem's thread. The Filesystem outlives it.
#pragma once

#include "base/runtime/task_group.h"
#include "bus/messages/client/mount.h"
#include "client_cli/client/filesystem.h"

namespace gfs::client {

// Whether the file is between two versions, and its writer is still expected to close it.
bool is_being_rewritten(const bus::WriteState& writes);

class VersionReader {
 public:
  // A file that is being rewritten is read as it is once it has been quiet, or open, for this long.
  static constexpr Duration kQuietMax = 1min, kOpenMax = 15min;
  using Sink = std::function<Result<>(const Bytes&)>;

  // `path` is for messages.
  VersionReader(Filesystem& filesystem, std::string path) : filesystem_(filesystem), path_(std::move(path)) {}

  // Finds the file that `ask` names, and waits a moment for its writer. unavailable: it is being rewritten.
  enum class Use : std::uint8_t { content, attributes };
  Task<> open(bus::MountLook ask, Use use = Use::content);
  // Takes the file in whatever state it is.
  Task<> open_now(bus::MountLook ask, Use use = Use::content);
  // With `writes.being_written`, it is only a part of a version.
  const bus::MountLook::Reply& found() const { return found_; }

  // For a log: lets read() include the appends that the master has not heard of yet. Returns the size with them.
  Task<std::uint64_t> include_unsynced();
  // Returns exactly this range. Expired bytes are zeros.
  Task<Bytes> read(std::uint64_t offset, std::uint64_t size);
  // Ends the read. conflict: the file has changed, other than by growing, or is gone.
  Task<> confirm();
  // Reads everything, and confirms it.
  Task<> read_all(Sink sink);

 private:
  Task<bus::MountLook::Reply> look(bus::MountLook ask);
  Task<> renew_hold();

  Filesystem& filesystem_;
  const std::string path_;
  std::uint64_t id_ = 0;
  bus::MountLook::Reply found_;
  FileMap map_;
  std::shared_ptr<File> file_;
  TaskGroup holding_;
};

}  // namespace gfs::client
