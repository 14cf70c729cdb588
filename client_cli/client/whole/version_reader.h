// VersionReader: reads one whole version of a file, or fails (docs/design/versions.md).
//
//   VersionReader reader(filesystem, path);
//   co_await reader.open({.path = path});
//   co_await reader.read_all(sink);
//
// The bytes are of one version only if confirm() succeeds after them. Until then, or until the reader is destroyed, the
// file is kept even if it is removed.
//
// Used on the Filesystem's thread. The Filesystem outlives it.
#pragma once

#include "base/runtime/task_group.h"
#include "bus/messages/client/mount.h"
#include "client_cli/client/filesystem.h"
#include "client_cli/client/whole/version_rules.h"

namespace gfs::client {

struct Context;

class VersionReader {
 public:
  using Sink = std::function<Result<>(const Bytes&)>;

  // `path` is for messages.
  VersionReader(Filesystem& filesystem, std::string path);
  // Ends the hold of a failed or abandoned read in the background.
  ~VersionReader();

  // Finds the file that `ask` names, and waits a moment for its writer. unavailable: it is being rewritten.
  // `following` is `content` for a reader that shows the file while it changes, and so takes it in any state.
  enum class Use : std::uint8_t { content, attributes, following };
  Task<> open(bus::MountLook ask, Use use = Use::content);
  // Takes the file in whatever state it is.
  Task<> open_now(bus::MountLook ask, Use use = Use::content);
  // The same for a file that was just looked up. file() gets its attributes.
  Task<> open_described(FileInfo info);
  // Unless the use is `attributes`.
  const std::shared_ptr<File>& file() const { return file_; }
  // With `writes.being_written`, it is only a part of a version.
  const bus::MountLook::Reply& found() const { return found_; }
  // With Use::content: the offset of the first byte that retention has kept.
  std::uint64_t begin() const { return found_.begin - found_.expired_gaps; }

  // For a log: lets read() include the appends that the master has not heard of yet. Returns the size with them.
  // unavailable: the end is in doubt.
  Task<std::uint64_t> include_unsynced();
  // Returns exactly this range. not_kept: some of it has expired.
  Task<Bytes> read(std::uint64_t offset, std::uint64_t size);
  // Ends the read. conflict: the file has changed, other than by growing, or is gone.
  Task<> confirm();
  // Reads everything from begin() on, and confirms it.
  Task<> read_all(Sink sink);

  // For a read with several steps. The first function returns the file's present state, and the second one also fails if
  // that has another version. not_found: the file is gone.
  enum class Hold : std::uint8_t { end, renew };
  Task<bus::MountLook::Reply> look_again(Hold hold);
  Task<bus::MountLook::Reply> confirm_now(Hold hold);
  // The hold lapses from now on, unless one of them renews it.
  void stop_renewing() { holding_.cancel(); }

 private:
  Task<> find(bus::MountLook ask, Use use, FileInfo info);
  Task<bus::MountLook::Reply> look(bus::MountLook ask);
  Task<> renew_hold();

  Filesystem& filesystem_;
  Context& context_;
  const std::weak_ptr<TaskGroup> releases_;
  const std::string path_;
  std::uint64_t id_ = 0;
  bool is_held_ = false;
  bus::MountLook::Reply found_;
  std::shared_ptr<File> file_;
  TaskGroup holding_;
};

// Waits until the master knows of the readers that have been destroyed. For a program that is about to exit.
Task<> wait_for_released_holds(Filesystem& filesystem);

}  // namespace gfs::client
