// NodeTable: the inodes that the kernel knows, with their latest records and the names by which it found them.
//
// A record is fresh until an event about its inode arrives, and for kCacheTime at most. An event may arrive before a
// reply that was sent earlier, so the table also remembers which inodes have changed lately.
//
// Owned by Volume; one thread. A Node stays at its address while it has lookups.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <tuple>
#include <unordered_map>
#include <vector>

#include "base/runtime/task_group.h"
#include "client_cli/mount/requests.h"

namespace gfs::mount {

using bus::DirectoryEntry;
using bus::InodeRecord;
using bus::Stamp;

inline constexpr Duration kCacheTime = 60s;

// Changes with every reported write.
struct ContentVersion {
  std::int64_t ctime_ns = 0, mtime_ms = 0;
  std::uint64_t size = 0;
  bool operator==(const ContentVersion&) const = default;
  static ContentVersion of(const InodeRecord& record) {
    return {record.ctime_ns, record.attributes.mtime_ms, record.size};
  }
};

// Equal versions mean equal content, because a claim changes the revision before any write that is never reported.
struct PagesVersion {
  ContentVersion reported;
  std::uint32_t revision = 0;
  bool operator==(const PagesVersion&) const = default;
};

// The holes within the chunks of one version of a file, which only the chunkservers know.
struct CountedHoles {
  ContentVersion version;
  std::uint64_t bytes = 0;
  bool is_sparse = true;           // so later versions are counted too, even while the file is closed
  Instant retry = Instant::max();  // if the count has failed
};

struct Node {
  using Names = std::map<DirectoryEntry, NodeId>;

  NodeId id = 0;
  InodeRecord record;
  Stamp stamp = 0;    // of the record
  Stamp named = 0;    // the master has confirmed its only name at this stamp
  Instant expires{};  // the record is fresh until then
  Instant placed{};   // the record has had its position in a pack since then
  std::uint64_t lookups = 0;
  std::uint32_t users = 0;             // open files; the node is not evicted while it has any
  std::vector<Names::iterator> names;  // the latest one last
  std::optional<PagesVersion> pages;   // that the kernel has cached
  std::unique_ptr<CountedHoles> holes;
  std::uint64_t kernel_size = 0;            // an upper bound of the size that the kernel has (padding_guard.h)
  std::uint64_t kernel_floor = UINT64_MAX;  // a lower bound of it, once the kernel has a size
  bool padded = false;                      // the kernel may have cached the page with the end of the file
  std::uint8_t patches = 0;                 // stores in a row that changed only a small share of the file
  bool watched = false;                     // as in the last record in which the file had a name
  bool shown_set_id = false;                // the kernel may have a mode with which execve() changes the user or group
  std::optional<Instant> created;           // by this mount

  void note_hole() { holes = std::make_unique<CountedHoles>(); }
  bool has_counted_holes() const { return holes && holes->version == ContentVersion::of(record); }
};

class NodeTable {
 public:
  NodeTable(Executor& executor, Kernel& kernel, std::size_t nodes_max);

  // {0} until set_root().
  InodeId root() const { return nodes_.at(kRootNode).record.inode; }
  // The latest log epoch that the mount has heard of. It looks its root up again after each restore.
  std::uint64_t epoch() const { return bus::epoch_of(nodes_.at(kRootNode).stamp); }
  void set_root(const InodeRecord& record, Stamp stamp);
  NodeId id_of(InodeId inode) const { return inode == root() ? kRootNode : inode.value; }

  Node* find(NodeId id);
  Node* find(InodeId inode) { return inode.value == 0 ? nullptr : find(id_of(inode)); }
  Node* find(const DirectoryEntry& name);
  std::size_t size() const { return nodes_.size(); }
  // A path for log lines.
  std::string describe(NodeId id) const;

  // Counts a lookup of the inode under this name.
  Node& add(const DirectoryEntry& name, const InodeRecord& record, Stamp stamp);
  void forget(NodeId id, std::uint64_t lookups);
  // Keeps the record if its inode is known, and the table has no newer one.
  void update(const InodeRecord& record, Stamp stamp);
  void set_name(const DirectoryEntry& name, Node& node);
  // A reply with this stamp shows that the name refers to the node.
  void confirm_name(const DirectoryEntry& name, Node& node, Stamp stamp) const;
  void remove_name(const DirectoryEntry& name);
  // Removes a name once the kernel has invalidated it, unless it is set again first. Until then, an open may still come
  // through that name, and must be able to check it.
  void retire_name(const DirectoryEntry& name);
  // The latest names of a node, for the master to check.
  static std::vector<DirectoryEntry> names_of(const Node& node);

  // How much longer the record is fresh; zero: it is stale.
  Duration fresh_for(const Node& node) const { return std::max(node.expires - executor_.now(), Duration::zero()); }
  bool is_fresh(const Node& node) const { return node.expires > executor_.now(); }
  // Records a change, which makes older records stale.
  void note_change(InodeId inode, Stamp stamp, bool own);
  // Whether the inode may have changed after a reply with this stamp.
  bool is_overtaken(InodeId inode, Stamp stamp) const;
  // Whether an event about the inode may have arrived since last_event() had this value.
  Stamp last_event() const { return last_event_; }
  bool had_event(InodeId inode, Stamp since) const;
  // Everything before this stamp may have changed. Invalidates the kernel's caches, too.
  void invalidate_all(Stamp stamp);
  // The same for the attributes of files with at least this many names.
  void invalidate_files(Stamp stamp, std::uint32_t links_min);

 private:
  struct Change {
    Stamp any = 0, foreign = 0;
  };

  void store(Node& node, const InodeRecord& record, Stamp stamp);
  void drop_names(Node& node);
  Task<> remove_when_invalid(DirectoryEntry name, std::uint64_t ticket);
  // Asks the kernel to forget old nodes, if there are too many.
  void evict();

  // Set once.
  Executor& executor_;
  Kernel& kernel_;
  const std::size_t nodes_max_;

  // State.
  std::unordered_map<NodeId, Node> nodes_;  // walked only in the order of `by_age_`
  Node::Names names_;
  std::deque<NodeId> by_age_;                                          // may have forgotten nodes, and duplicates
  std::unordered_map<std::uint64_t, Change> changes_, older_changes_;  // by inode; never walked
  Change latest_, older_latest_;                                       // of these two tables
  Change forgotten_;                                                   // changes up to here are not in them
  Stamp last_event_ = 0;
  std::map<DirectoryEntry, std::uint64_t> retiring_;  // with the id of the task that removes the name
  TaskGroup group_;
};

}  // namespace gfs::mount
