// Route: where the files of a copy come from and go to. Functions with a Filesystem run on the client's thread.
#pragma once

#include "client_cli/transfer/local/case_aliases.h"
#include "client_cli/transfer/packed_reads.h"
#include "client_cli/transfer/target/disk_tree.h"
#include "client_cli/transfer/transfer.h"

namespace gfs::transfer {

class Route {
 public:
  struct Settings {
    enum class Kind : std::uint8_t { upload, download, within_cluster } kind;
    bool replace = false;        // in a cluster, also a file or link that was not listed
    std::uint32_t replicas = 0;  // of uploads; 0: the default of the target
    Stop stop = {};              // of downloads
    LostByPath* lost = nullptr;  // as in copy_remote()
    // The sources in a cluster that are copied. With `growing`, a file that is not closed never replaces another one.
    client::Accept accept = client::Accept::growing;
  };
  using enum Settings::Kind;

  // The downloads of an update record their orders for the next update.
  Route(Host& host, Settings settings, bool is_update)
      : host_(host), settings_(std::move(settings)), is_update_(is_update) {}

  const Settings& settings() const { return settings_; }
  bool to_disk() const { return settings_.kind == download; }
  // It takes whole paths as names.
  Target& target(Filesystem& filesystem);
  DiskTree& disk() { return *disk_; }

  // Small files that are read together, when the first of them is needed.
  struct Group {
    std::vector<std::string> unread;
    std::uint64_t bytes = 0;
    PackedFiles files;
    Semaphore turn{1};
  };
  // Gets the files that are sent next, in their order. Returns null for a file that is read alone.
  std::shared_ptr<Group> join_group(const Step& step);
  Task<Moved> send(Filesystem& filesystem, ProgressSink& progress, Step step, Group* group);
  // See TreePlanner::Hooks.
  Result<Alias> find_alias(const Step& step);
  bool is_outdated(const Step& step, const Node& there) const;

 private:
  Host& host_;
  const Settings settings_;
  const bool is_update_;
  const std::shared_ptr<DiskTree> disk_ = std::make_shared<DiskTree>(settings_.stop);
  std::unique_ptr<Target> target_;
  std::weak_ptr<Group> last_group_;
  CaseAliases aliases_;
};

}  // namespace gfs::transfer
