// FileEvents: drafts the events of changes to names and files, for ops by path and the steps of mounts alike.
//
// A draft has the paths that are valid at the moment of its change. EventBuilder adds the position and the time.
//
// Pure. Owned by StateUpdate.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "bus/messages/events.h"
#include "master/state/namespace/namespace.h"

namespace gfs::master {

// Bounds the events that one op repeats for hard links, because all its events must fit into one block.
inline constexpr std::size_t kRepeatedBytesMax = 6 << 20;

class FileEvents {
 public:
  explicit FileEvents(const Namespace& names) : names_(names) {}

  // For a hard link, `name` is the further name.
  void created(const NamePlace& at, InodeId name);
  void removed(const NamePlace& at, InodeId inode, bool replaced);
  void renamed(const NamePlace& from, const NamePlace& to, InodeId inode);
  void exchanged(const NamePlace& one, const NamePlace& other);
  // A complete file has got this name.
  void completed_as(std::string_view path, InodeId file);
  // One event for each live name, starting with `path` if it is given. `what` follows "file." or "dir.".
  void changed(InodeId inode, std::string_view what, std::string_view path = {});
  bus::Event& add(std::string kind, std::string_view path, InodeId inode);

  // Marks all drafts as those of a mount.
  void attribute_to(std::uint64_t mount, const std::string& key);
  // Gives all drafts this reason.
  void give_reason(std::string_view reason);
  std::vector<bus::Event> take() { return std::exchange(drafts_, {}); }

 private:
  bus::Event& add_of_entry(std::string_view what, const NamePlace& at, InodeId inode);

  const Namespace& names_;
  std::vector<bus::Event> drafts_;
  std::size_t repeat_budget_ = kRepeatedBytesMax;
};

// "file." or "dir.", followed by `what`.
std::string event_kind_of(const Namespace& names, InodeId inode, std::string_view what);
// Repeats the last event for the other live names of its file, and deducts their size from `budget`.
void repeat_for_other_names(const Namespace& names, std::vector<bus::Event>& events, std::size_t& budget);

}  // namespace gfs::master
