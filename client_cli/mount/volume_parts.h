// Volume::Parts: what the calls of a Volume share. They are in three files:
//
//   volume.cc         start and end, names, attributes
//   volume_files.cc   open files and directories
//   volume_ranges.cc  punching and copying ranges
#pragma once

#include <map>
#include <memory>
#include <set>

#include "client_cli/mount/invalidator.h"
#include "client_cli/mount/kernel_sizes.h"
#include "client_cli/mount/leases/leased_cache.h"
#include "client_cli/mount/listing.h"
#include "client_cli/mount/padding_guard.h"
#include "client_cli/mount/volume.h"

namespace gfs::mount {

struct Volume::Parts final : Session::Observer {
  Parts(Executor& executor, Random& random, bus::Bus& bus, Kernel& its_kernel, Settings given);
  ~Parts() override { session.stop(); }

  // The node of a request. For the root, this waits until the directory has been found.
  Task<Node*> node(NodeId id);
  Task<DirectoryEntry> name_in(NodeId directory, std::string name);
  // Asks the master about a node, and keeps the record.
  Task<bus::MountLook::Reply> look(Node* node, std::uint32_t wants);
  // Returns what an open needs to know, from the master or under a lease.
  Task<bus::MountLook::Reply> look_for_open(const Node* file, std::vector<DirectoryEntry> names, bool writes,
                                            bool only_appends);
  Status status_of(const Node& node) const;
  // The same for a reply to the kernel.
  Status show(Node& node, ThreadId thread = 0);
  // Reads into the kernel's pages.
  Task<Bytes> read_pages(OpenFiles::Handle* open, std::uint64_t offset, std::uint64_t size, ThreadId thread);
  Task<> write(OpenFiles::Handle* open, std::uint64_t offset, std::string bytes, WriteMode mode);
  // Makes the file at least this long.
  Task<> extend(const OpenFiles::Handle* open, std::uint64_t size);
  Result<> check_writable() const;
  void drop_privileges(OpenFiles::Shared& shared, ThreadId thread);
  // Linux clears a set-group-ID bit without group-execute if a user outside the group changes the file. FUSE does not.
  bool loses_set_group_id(const Status& status, ThreadId thread) const;
  void drop_set_group_id(const Node& node, StatusChange& change, ThreadId thread) const;
  // Applies a step that gives a name, and counts a lookup.
  Task<Entry> add_name(MountStep step);
  // Commits a file that is about to be linked or renamed, and returns the flags for that step.
  Task<std::uint32_t> commit_for_new_name(InodeId inode);
  // Marks the file that loses this name as temporary, if this mount has just created it.
  void describe_victim(const DirectoryEntry& name, MountStep& step);
  // Fails with stale_version if a name by which the kernel may have found the node has moved.
  Result<> check_names(NodeId node, const std::vector<DirectoryEntry>& names, std::uint32_t moved, ThreadId thread);
  // A lookup has found this node, so a call that check_names() has failed may be repeated with it.
  void expect_retry(const DirectoryEntry& name, NodeId node);
  // Refreshes the root's record and the space in the background, and waits for that for a moment at most.
  Task<> glance_at_root();
  Task<> refresh_root();

  void batch_begins(bus::MountApply& batch) override { leased.batch_begins(batch); }
  void batch_applied(const bus::MountApply& batch, const bus::MountApply::Reply& reply, Instant asked) override {
    leased.batch_applied(batch, reply, asked);
  }
  void step_applied(const MountStep& step, const Session::Applied& applied, bool awaited) override;
  void step_unknown(const MountStep& step) override { invalidator.step_unknown(step); }
  void record_arrived(const InodeRecord& record, Stamp stamp) override { nodes.update(record, stamp); }
  Task<> give_back_token(InodeId file) override { return files.give_back_token(file); }
  void locks_lost() override { files.note_locks_lost(); }
  void fill_in(bus::MountCounters& counters) const override;

  const Settings settings;
  PaddingGuard kernel;
  Connection connection;
  NodeTable nodes;
  Session session;
  Services services;
  LeasedCache leased{services, settings.nodes_max / 2};
  OpenFiles files;
  KernelSizes sizes{files, kernel};
  Invalidator invalidator;
  std::map<HandleId, std::unique_ptr<Listing>> listings;
  HandleId last_handle = 0;
  // The threads that have just got ESTALE, and for which name.
  struct Retry {
    DirectoryEntry name;
    Instant until;
    std::set<NodeId> nodes = {};  // many threads share the id 0, so these identify the repeated call
  };
  std::multimap<ThreadId, Retry> retries;
  bus::MountLook::Space space;
  std::optional<Instant> root_asked;  // refresh_root() has been running since then
  WaitList<> root_refreshed;
  TaskGroup group;
};

}  // namespace gfs::mount
